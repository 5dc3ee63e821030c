//! The DNS cache, like CoreDNS's `cache` plugin. It also caches NXDOMAIN. Clients therefore see a new pod or a changed
//! address with a delay.

use std::collections::HashMap;
use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;
use std::time::{Duration, Instant};

use embedded_apimachinery::Store;
use embedded_apimachinery::delays::{Delay, DelayKind, MetDelays};
use embedded_apimachinery::object::{self, Object, bool_at, pod_is_terminal, str_at};
use embedded_apimachinery::replacement::closeness;
use embedded_apimachinery::resource::{PODS, SERVICES};
use embedded_traffic::diversion;
use hickory_server::proto::rr::RecordType;
use parking_lot::Mutex;

use super::misses::{Misses, is_outside};
use super::zone::{self, Answer, Data, Record};
use crate::address::CLUSTER_DOMAIN;
use crate::diverted::Diverted;
use crate::egress::Egress;

/// The maximum number of entries, as in CoreDNS.
const CAPACITY: usize = 9984;

/// The TTL of answers when the cache is disabled: CoreDNS's default.
const TTL: Duration = Duration::from_secs(5);

/// The caching resolver.
#[derive(Clone, Default)]
pub struct Answers {
    /// Whether this is the resolver of the nodes, which does not serve the zone of the cluster.
    pub is_for_nodes: bool,
    pub store: Arc<Store>,
    /// How long an answer is cached. With zero, each answer is computed from the current API objects.
    pub cache_time: Duration,
    /// Records the pods that get a stale answer.
    pub met: MetDelays,
    pub cache: Cache,
    /// Has the addresses of allowed hosts outside of the cluster, and records queries for other hosts.
    pub egress: Egress,
    pub diverted: Diverted,
    /// Records the queries for names that do not exist.
    pub misses: Misses,
}

/// The cached answers. Cheap to clone: clones share the same data.
#[derive(Clone, Default)]
pub struct Cache {
    entries: Arc<Mutex<HashMap<(String, RecordType), CachedAnswer>>>,
}

impl Cache {
    /// Forgets every answer, as a restart of CoreDNS does.
    pub fn flush(&self) {
        self.entries.lock().clear();
    }
}

struct CachedAnswer {
    answer: Answer,
    since: Instant,
}

impl Answers {
    /// The resolver of the nodes, which knows the same hosts outside of the cluster, but no name inside.
    #[must_use]
    pub fn for_nodes(&self) -> Self {
        Self { is_for_nodes: true, cache_time: Duration::ZERO, ..self.clone() }
    }

    /// Answers a query from the address `client`. Returns the answer and its TTL.
    pub fn lookup(&self, client: IpAddr, name: &str, kind: RecordType) -> (Answer, Duration) {
        let mut current =
            if self.is_for_nodes { Answer::default() } else { zone::resolve(self.store.as_ref(), name, kind) };
        if let Some(name) = unknown_name(name, &current) {
            if let Some(service) = self.replacement(&name) {
                let records = zone::resolve(self.store.as_ref(), &service, kind).answers.into_iter();
                current.exists = true;
                current.answers.extend(records.map(|record| Record { name: name.clone(), ..record }));
            } else if self.is_diverted(client, &name) {
                // Only pods with the diversion's label get this answer, so it must not be cached for other pods.
                add_address(&mut current, name, kind, diversion::ADDRESS);
                return (current, TTL);
            } else {
                self.resolve_outside(client, name, kind, &mut current);
            }
        }
        if !current.exists && kind == RecordType::A {
            self.misses.note(client, name);
        }
        if self.cache_time.is_zero() {
            return (current, TTL);
        }
        let (served, age) = self.through_cache(name, kind, &current, Instant::now());
        if served != current {
            self.note(client, name, age);
        }
        (served, self.cache_time.saturating_sub(age))
    }

    /// Returns the cached answer and its age. If none is cached or it has expired, caches and returns `current`.
    fn through_cache(&self, name: &str, kind: RecordType, current: &Answer, now: Instant) -> (Answer, Duration) {
        let mut entries = self.cache.entries.lock();
        let key = (name.to_owned(), kind);
        let age = |entry: &CachedAnswer| now.saturating_duration_since(entry.since);
        if let Some(entry) = entries.get(&key).filter(|entry| age(entry) < self.cache_time) {
            return (entry.answer.clone(), age(entry));
        }
        if entries.len() >= CAPACITY {
            entries.retain(|_, entry| age(entry) < self.cache_time);
        }
        // A full cache takes no more entries, so that a client that keeps querying new names cannot exhaust memory.
        if entries.len() < CAPACITY {
            entries.insert(key, CachedAnswer { answer: current.clone(), since: now });
        }
        (current.clone(), Duration::ZERO)
    }

    /// The DNS name of the Service whose annotation says that it answers in place of this external host. If several
    /// Services match, the one with the most specific domain is chosen.
    fn replacement(&self, host: &str) -> Option<String> {
        let services = self.store.list(&SERVICES, None);
        let covering = services.iter().filter_map(|service| Some((closeness(service, host)?, service)));
        let (_, service) = covering.max_by_key(|(closeness, _)| *closeness)?;
        Some(format!("{}.{}.svc.{CLUSTER_DOMAIN}", object::name(service), object::namespace(service)))
    }

    fn is_diverted(&self, client: IpAddr, name: &str) -> bool {
        let has_label = |pod: Object| pod["metadata"]["labels"][diversion::LABEL].is_string();
        self.diverted.covers(name) && self.pod_at(client).is_some_and(has_label)
    }

    /// Adds the address of `name` to the answer if pods are allowed to reach that external host. For any other external
    /// host, records that the client's pod failed to resolve it.
    fn resolve_outside(&self, client: IpAddr, name: String, kind: RecordType, answer: &mut Answer) {
        if let Some(address) = self.egress.address(&name) {
            add_address(answer, name, kind, address);
        } else if is_outside(&self.store, &name)
            && let Some(pod) = self.pod_at(client)
        {
            self.egress.note_missed(object::namespace(&pod), object::name(&pod), &name);
        }
    }

    fn note(&self, client: IpAddr, name: &str, age: Duration) {
        if let Some(pod) = self.pod_at(client) {
            self.met.note(object::namespace(&pod), object::name(&pod), Delay::new(DelayKind::DnsCache, name, age));
        }
    }

    fn pod_at(&self, client: IpAddr) -> Option<Object> {
        let address = client.to_string();
        let pods = self.store.list(&PODS, None);
        let has_address = |pod: &Object| {
            str_at(pod, "/status/podIP") == address && !bool_at(pod, "/spec/hostNetwork") && !pod_is_terminal(pod)
        };
        pods.into_iter().find(has_address)
    }
}

/// Returns the name that the cluster's zone could not resolve: the target of the answer's last alias, or the queried
/// name if it does not exist. `None` if the zone has resolved the query.
fn unknown_name(name: &str, answer: &Answer) -> Option<String> {
    match answer.answers.last().map(|record| &record.data) {
        Some(Data::Cname(target)) => Some(target.to_lowercase()),
        None if !answer.exists => Some(name.to_owned()),
        _ => None,
    }
}

fn add_address(answer: &mut Answer, name: String, kind: RecordType, address: Ipv4Addr) {
    answer.exists = true;
    answer.answers.extend((kind == RecordType::A).then_some(Record { name, data: Data::A(address) }));
}

#[cfg(test)]
mod tests {
    use embedded_apimachinery::replacement::ANNOTATION;
    use serde_json::json;

    use super::*;

    const NAME: &str = "db.ns.svc.cluster.local";

    fn answers(cache_time: Duration) -> (Arc<Store>, Answers) {
        let store = Arc::new(Store::default());
        let pod = json!({"metadata": {"name": "web"}, "status": {"phase": "Running", "podIP": "10.244.1.2"}});
        store.add(&PODS, "ns", pod);
        (store.clone(), Answers { store, cache_time, ..Answers::default() })
    }

    #[test]
    fn a_pod_gets_a_cached_nxdomain_for_a_new_service_until_the_cache_is_flushed() {
        for (cache_time, is_late) in [(Duration::from_secs(30), true), (Duration::ZERO, false)] {
            let (store, answers) = answers(cache_time);
            let ask = || answers.lookup("10.244.1.2".parse().unwrap(), NAME, RecordType::A).0.exists;
            assert!(!ask());
            let service = json!({"metadata": {"name": "db"}, "spec": {"clusterIP": "10.96.0.20"}});
            store.add(&SERVICES, "ns", service);
            assert_eq!(ask(), !is_late);
            let met: Vec<String> = answers.met.for_pod("ns", "web").into_iter().map(|delay| delay.of).collect();
            assert_eq!(met, if is_late { vec![NAME.to_owned()] } else { vec![] });
            answers.cache.flush();
            assert!(ask());
        }
    }

    #[test]
    fn a_replaced_host_its_subdomains_and_its_aliases_have_the_address_of_the_service() {
        let (store, answers) = answers(Duration::ZERO);
        let metadata = json!({"name": "own", "annotations": {ANNOTATION: "db.example"}});
        store.add(&SERVICES, "ns", json!({"metadata": metadata, "spec": {"clusterIP": "10.96.0.20"}}));
        let alias = json!({"type": "ExternalName", "externalName": "db.example"});
        store.add(&SERVICES, "ns", json!({"metadata": {"name": "db"}, "spec": alias}));
        for (name, expected) in [("db.example", true), ("a.db.example", true), (NAME, true), ("adb.example", false)] {
            let (answer, _) = answers.lookup("10.244.1.2".parse().unwrap(), name, RecordType::A);
            assert_eq!(
                answer.answers.iter().any(|answer| answer.data == Data::A([10, 96, 0, 20].into())),
                expected,
                "{name}"
            );
        }
    }

    #[test]
    fn the_cache_does_not_exceed_its_capacity() {
        let (_, answers) = answers(Duration::from_secs(30));
        let start = Instant::now();
        let ask = |number: usize, now| {
            answers.through_cache(&format!("{number}.{NAME}"), RecordType::A, &Answer::default(), now)
        };
        (0..CAPACITY + 5).for_each(|number| drop(ask(number, start)));
        assert_eq!(answers.cache.entries.lock().len(), CAPACITY);
        ask(CAPACITY + 5, start + Duration::from_secs(30));
        assert_eq!(answers.cache.entries.lock().len(), 1, "others have expired");
    }

    #[test]
    fn an_answer_is_given_until_it_expires() {
        let (_, answers) = answers(Duration::from_secs(30));
        let start = Instant::now();
        let there = Answer { exists: true, ..Answer::default() };
        for (seconds, current, exists, age) in
            [(0, &Answer::default(), false, 0), (29, &there, false, 29), (30, &there, true, 0), (31, &there, true, 1)]
        {
            let served = answers.through_cache(NAME, RecordType::A, current, start + Duration::from_secs(seconds));
            assert_eq!((served.0.exists, served.1), (exists, Duration::from_secs(age)), "{seconds}");
        }
    }
}
