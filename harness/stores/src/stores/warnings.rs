//! Reports servers that look like a store with replicas, but do not replicate. The result is a warning if the servers
//! may be intended as a one-time copy or as shards of a cache. It is a failure if the manifests declare continuous
//! replication.

use super::{candidates, redis};
use crate::clients::inferred;
use crate::driver::stated::Stated;
use crate::driver::{Members, addresses};
use gauntlet_cluster::live::LiveContext;
use gauntlet_findings::{Finding, findings};
use gauntlet_manifests::{Manifest, Manifests};
use gauntlet_model::contract::store::Store;
use k8s_openapi::api::core::v1::{Pod, Service};

findings! {
    NoReplica { store: String, primary: String } = "no-replica"
        => format!("{store} is configured as a replica of {primary}, but runs as a primary and replicates nothing")
        => "{finding}";
    LonePrimaries { store: String } = "lone-primaries"
        => format!("{store} has primaries without a replica, whose keys are unavailable while their pod is down");
}

/// The settings that declare continuous replication. Without them, `pg_basebackup` makes a one-time copy.
const REPLICATION: &str = concat!(
    r"replicaof|slaveof|standby\.signal|primary_conninfo",
    r"|pg_basebackup(?:[^\n;&|]|\\\n)*\s(?:-[NPvwW]*R|--write-recovery-conf)",
);
/// The commands that end replication on purpose.
const PROMOTION: &str =
    r"(?i:(?:replicaof|slaveof) no one)|pg_promote|pg_ctl\b.*\bpromote|\brm\s[^\n;&|]*standby\.signal";

/// Detects a store that runs as a primary although its manifests configure it as a replica. Returns the host that it
/// should replicate from, provided that this host leads only to pods outside the store.
pub(super) fn stated_primary(ctx: &LiveContext, store: &Store, services: &[Service]) -> Option<String> {
    let host = candidates::followed_host(ctx, store)?;
    let is_host_pod = |pod: &Pod| addresses::leads_to(&host, pod, services);
    let leads_to_own_pod = Members::new(ctx, store).ok()?.pods().iter().any(|pod| is_host_pod(pod));
    (!leads_to_own_pod && ctx.view().snapshot().pods.iter().any(|pod| is_host_pod(pod))).then_some(host)
}

/// The store's problems with replication.
pub fn of(store: &Store) -> Vec<Finding> {
    let name = || store.name.value.clone();
    let mut problems = Vec::new();
    if let Some(primary) = store.inferred.as_ref().and_then(|inferred| inferred.stated_primary.clone()) {
        problems.push(NoReplica { store: name(), primary }.into());
    }
    if redis::has_lone_primaries(store) {
        problems.push(LonePrimaries { store: name() }.into());
    }
    problems
}

/// Whether a problem of the store is a failure, and not only a warning.
pub fn is_defect(ctx: &LiveContext, store: &Store, problem: &Finding) -> bool {
    problem.is::<NoReplica>() && must_replicate(ctx, store)
}

/// Whether the store is declared as a replica, and neither a manager nor its own script may have promoted it.
fn must_replicate(ctx: &LiveContext, store: &Store) -> bool {
    let has_managers = |other: &Store| other.inferred.as_ref().is_some_and(|inferred| !inferred.managers.is_empty());
    let is_managed = ctx.overlay_contract().failover(&store.name.value).is_some()
        || ctx
            .overlay_contract()
            .stores()
            .any(|other| candidates::is_same_protocol(other, store) && has_managers(other));
    let deployed = Manifest::rendered(ctx.deployed_objects());
    let manifests = Manifests::new(&deployed);
    let stated = inferred::server(&manifests, store).map(|server| Stated::from_server(&server));
    !is_managed && stated.is_some_and(|stated| stays_replica(|pattern| stated.has(pattern)))
}

/// Whether a server's settings start replication and never end it. `has` searches them for a regular expression.
fn stays_replica(has: impl Fn(&str) -> bool) -> bool {
    has(REPLICATION) && !has(PROMOTION)
}

#[cfg(test)]
mod tests {
    use super::*;
    use regex::Regex;

    #[test]
    fn a_copy_or_a_promoted_server_need_not_replicate() {
        for (script, expected) in [
            ("redis-server --replicaof cart 6379", true),
            ("slaveof cart 6379", true),
            ("redis-server --replicaof cart 6379 & redis-cli REPLICAOF NO ONE", false),
            ("pg_basebackup -h orders -D /data -R", true),
            ("pg_basebackup -h orders \\\n  -PR -D /data", true),
            ("pg_basebackup -h orders --write-recovery-conf", true),
            ("pg_basebackup -h orders; touch /data/standby.signal", true),
            ("pg_basebackup -h orders; postgres -c primary_conninfo=host=orders", true),
            ("pg_basebackup -h orders -D /data", false),
            ("pg_basebackup -h orders -D /data && chown -R postgres /data", false),
            ("pg_basebackup -h orders -D /data\nchmod -R 700 /data", false),
            ("pg_basebackup -h orders -R; pg_ctl -D /data promote", false),
            ("pg_basebackup -h orders; rm -f /data/standby.signal", false),
        ] {
            assert_eq!(stays_replica(|pattern| Regex::new(pattern).unwrap().is_match(script)), expected, "{script}");
        }
    }
}
