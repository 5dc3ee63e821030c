//! The supported kinds of stores. Each kind has a directory that contains its [driver](crate::driver).
//!
//! `candidates` lists the possible servers on a cluster, `joining` groups them, and `confirmation` tests each group.
//! `proxies` finds the proxies in front of the servers. `splits` finds servers that should form one store but are not
//! connected. [`warnings`] reports servers that appear to have replicas but do not replicate.

mod access;
mod candidates;
pub mod confirmation;
mod described;
pub mod etcd;
mod joining;
pub mod mysql;
pub mod nats;
#[cfg(test)]
mod needs_tests;
pub mod postgres;
mod proxies;
#[cfg(test)]
mod recognition_tests;
pub mod redis;
mod section;
mod splits;
pub mod warnings;

pub use proxies::may_have_proxy;
pub use section::SECTION;

use gauntlet_manifests::container::Container;
use gauntlet_model::contract::candidate::Candidate;

/// Returns a candidate for each kind of store whose server this container may be running.
fn recognise(server: &Container<'_>) -> Vec<Candidate> {
    let kinds = [redis::recognise, nats::recognise, etcd::recognise, postgres::recognise, mysql::recognise];
    let mut candidates: Vec<Candidate> = kinds.into_iter().filter_map(|recognise| recognise(server)).collect();
    for candidate in candidates.iter_mut().filter(|candidate| candidate.redundancy.is_none()) {
        if let Some(primary) = primary_elsewhere(server) {
            candidate.doubt = Some(format!("it replicates {primary}, with which a run tests it"));
        }
    }
    candidates
}

/// The host from which a server is configured to replicate; `None` if that host is a Service of the server's own
/// workload.
fn primary_elsewhere(server: &Container<'_>) -> Option<String> {
    let (host, _) = needs(server)?.follows?;
    let mut services = server.manifests.services(server.workload);
    let is_own = services.any(|service| host.split('.').any(|label| label == service.name()));
    (!is_own).then_some(host)
}

/// What a container needs from its manifests, if it is the server of a store.
pub fn needs(server: &Container<'_>) -> Option<gauntlet_model::lint::Needs> {
    [redis::needs, nats::needs, etcd::needs, postgres::needs, mysql::needs].into_iter().find_map(|needs| needs(server))
}
