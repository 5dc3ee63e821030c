//! The names that pods have queried and that did not resolve.

use std::collections::BTreeSet;
use std::net::IpAddr;
use std::sync::Arc;

use embedded_apimachinery::Store;
use embedded_apimachinery::object::{self, str_at};
use embedded_apimachinery::resource::{NAMESPACES, PODS};
use hickory_server::proto::rr::RecordType;
use parking_lot::Mutex;

use super::zone;
use crate::address::CLUSTER_DOMAIN;

/// The maximum number of recorded queries. It bounds memory use when a client keeps querying new names.
const CAPACITY: usize = 10_000;

/// Queries that got NXDOMAIN, each with its client. Cheap to clone: clones share the same data.
#[derive(Clone, Default)]
pub struct Misses {
    queries: Arc<Mutex<BTreeSet<(IpAddr, String)>>>,
}

impl Misses {
    pub(super) fn note(&self, client: IpAddr, name: &str) {
        let mut queries = self.queries.lock();
        if queries.len() < CAPACITY {
            queries.insert((client, name.to_owned()));
        }
    }

    pub fn forget(&self) {
        self.queries.lock().clear();
    }

    /// The cluster-internal names that pods have failed to resolve, and that still do not resolve with any suffix of
    /// the search path. Each name is as the program wrote it, without the suffix that its resolver added.
    pub fn unresolved(&self, store: &Store) -> BTreeSet<(IpAddr, String)> {
        let queries = self.queries.lock().clone();
        let pods = store.list(&PODS, None);
        let unresolved = |(client, query): &(IpAddr, String)| {
            let address = client.to_string();
            let namespace = object::namespace(pods.iter().find(|pod| str_at(pod, "/status/podIP") == address)?);
            let namespace_suffix = format!(".{namespace}.svc.{CLUSTER_DOMAIN}");
            let name = query.strip_suffix(&namespace_suffix)?;
            // A lookup of `db.shop` also queries `db.shop.svc.cluster.local`, which looks like a lookup of `db` by a
            // pod in the namespace `shop`. Skip such a query if the client has also looked up the longer name.
            let longer = [format!(".{namespace}"), format!(".{namespace}.svc"), namespace_suffix.clone()];
            let is_search_path_variant =
                longer.iter().any(|rest| queries.contains(&(*client, format!("{name}{rest}{namespace_suffix}"))));
            let path =
                [namespace_suffix, format!(".svc.{CLUSTER_DOMAIN}"), format!(".{CLUSTER_DOMAIN}"), String::new()];
            let exists =
                path.iter().any(|suffix| zone::resolve(store, &format!("{name}{suffix}"), RecordType::A).exists);
            (!is_search_path_variant && !exists && !is_outside(store, name)).then(|| (*client, name.to_owned()))
        };
        queries.iter().filter_map(unresolved).collect()
    }
}

/// Whether a name belongs to a host outside of the cluster. Resolvers also query short Service names such as `db` and
/// `db.shop` without a search suffix; these names count as internal.
pub(super) fn is_outside(store: &Store, name: &str) -> bool {
    let Some((_, last)) = name.rsplit_once('.') else { return false };
    !["local", "svc", "arpa"].contains(&last) && !name.contains(".svc.") && store.get(&NAMESPACES, "", last).is_none()
}

#[cfg(test)]
mod tests {
    use embedded_apimachinery::resource::SERVICES;
    use serde_json::json;

    use super::*;

    #[test]
    fn steps_of_the_search_path_and_external_hosts_are_not_unresolved_names() {
        let store = Store::default();
        let misses = Misses::default();
        store.add(&PODS, "ns", json!({"metadata": {"name": "web"}, "status": {"podIP": "10.244.1.2"}}));
        store.add(&SERVICES, "ns", json!({"metadata": {"name": "db"}, "spec": {"clusterIP": "10.96.0.20"}}));
        for name in ["db", "db.ns.svc", "example.com", "cart", "mq.ns.svc", "mq"] {
            misses.note("10.244.1.2".parse().unwrap(), &format!("{name}.ns.svc.cluster.local"));
        }
        assert_eq!(Vec::from_iter(misses.unresolved(&store).into_iter().map(|(_, name)| name)), ["cart", "mq.ns.svc"]);
    }
}
