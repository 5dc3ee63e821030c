//! The DNS cache, like CoreDNS's `cache` plugin. It also caches NXDOMAIN. Clients therefore see a new pod or a changed
//! address with a delay.

use std::collections::HashMap;
use std::net::{IpAddr, Ipv4Addr};
use std::sync::Arc;
use std::time::{Duration, Instant};

use embedded_apimachinery::Store;
use embedded_apimachinery::delays::{Delay, DelayKind, MetDelays};
use embedded_apimachinery::object::{self, Object, bool_at, str_at};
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
pub struct Answers {
    store: Arc<Store>,
    /// How long an answer is cached; zero queries the API each time.
    lasts: Duration,
    /// Records the pods that get a stale answer.
    met: MetDelays,
    cache: Cache,
    egress: Egress,
    diverted: Diverted,
    misses: Misses,
}

/// The cached answers. Cheap to clone: clones share the same data.
#[derive(Clone, Default)]
pub struct Cache {
    kept: Arc<Mutex<HashMap<(String, RecordType), Kept>>>,
}

impl Cache {
    /// Forgets every answer, as a restart of CoreDNS does.
    pub fn flush(&self) {
        self.kept.lock().clear();
    }
}

struct Kept {
    answer: Answer,
    since: Instant,
}

impl Answers {
    pub fn new(store: Arc<Store>, cache: Cache, lasts: Duration, met: MetDelays) -> Self {
        let (egress, diverted, misses) = Default::default();
        Self { store, lasts, met, cache, egress, diverted, misses }
    }

    /// Lets the resolver answer for allowed hosts outside of the cluster, and record queries for other hosts.
    #[must_use]
    pub fn with_egress(self, egress: Egress) -> Self {
        Self { egress, ..self }
    }

    /// Lets the resolver answer for diverted hosts.
    #[must_use]
    pub fn with_diverted(self, diverted: Diverted) -> Self {
        Self { diverted, ..self }
    }

    /// Lets the resolver record the queries for names that do not exist.
    #[must_use]
    pub fn with_misses(self, misses: Misses) -> Self {
        Self { misses, ..self }
    }

    /// The answer to a client at this address, and its TTL.
    pub fn lookup(&self, client: IpAddr, name: &str, kind: RecordType) -> (Answer, Duration) {
        let mut right = zone::resolve(self.store.as_ref(), name, kind);
        if let Some(name) = unknown_name(name, &right) {
            if let Some(service) = self.replacement(&name) {
                let records = zone::resolve(self.store.as_ref(), &service, kind).answers.into_iter();
                right.exists = true;
                right.answers.extend(records.map(|record| Record { name: name.clone(), ..record }));
            } else if self.is_diverted(client, &name) {
                // Other pods get another answer, so it is not cached.
                complete(&mut right, name, kind, diversion::ADDRESS);
                return (right, TTL);
            } else {
                self.look_outside(client, name, kind, &mut right);
            }
        }
        if !right.exists && kind == RecordType::A {
            self.misses.note(client, name);
        }
        if self.lasts.is_zero() {
            return (right, TTL);
        }
        let (given, age) = self.keep(name, kind, &right, Instant::now());
        if given != right {
            self.note(client, name, age);
        }
        (given, self.lasts.saturating_sub(age))
    }

    /// The answer at this time and its age: the cached one, or else the up-to-date answer `right`, which is then
    /// cached.
    fn keep(&self, name: &str, kind: RecordType, right: &Answer, now: Instant) -> (Answer, Duration) {
        let mut kept = self.cache.kept.lock();
        let key = (name.to_owned(), kind);
        let age = |known: &Kept| now.saturating_duration_since(known.since);
        if let Some(known) = kept.get(&key).filter(|known| age(known) < self.lasts) {
            return (known.answer.clone(), age(known));
        }
        if kept.len() >= CAPACITY {
            kept.retain(|_, known| age(known) < self.lasts);
        }
        // Bounds memory use when a client queries ever new names.
        if kept.len() < CAPACITY {
            kept.insert(key, Kept { answer: right.clone(), since: now });
        }
        (right.clone(), Duration::ZERO)
    }

    /// The DNS name of the Service that replaces a host.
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

    /// Completes the answer for an allowed host, and notes other names outside of the cluster.
    fn look_outside(&self, client: IpAddr, name: String, kind: RecordType, answer: &mut Answer) {
        if let Some(address) = self.egress.address(&name) {
            complete(answer, name, kind, address);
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
        let has_ended = |pod: &Object| matches!(str_at(pod, "/status/phase"), "Succeeded" | "Failed");
        let has_address = |pod: &Object| {
            str_at(pod, "/status/podIP") == address && !bool_at(pod, "/spec/hostNetwork") && !has_ended(pod)
        };
        pods.into_iter().find(has_address)
    }
}

/// The name, or the target of its last alias, if the cluster's zone does not have it.
fn unknown_name(name: &str, answer: &Answer) -> Option<String> {
    match answer.answers.last().map(|record| &record.data) {
        Some(Data::Cname(target)) => Some(target.to_lowercase()),
        None if !answer.exists => Some(name.to_owned()),
        _ => None,
    }
}

fn complete(answer: &mut Answer, name: String, kind: RecordType, address: Ipv4Addr) {
    answer.exists = true;
    answer.answers.extend((kind == RecordType::A).then_some(Record { name, data: Data::A(address) }));
}

#[cfg(test)]
mod tests {
    use embedded_apimachinery::replacement::ANNOTATION;
    use serde_json::json;

    use super::*;

    const NAME: &str = "db.ns.svc.cluster.local";

    fn answers(lasts: Duration) -> (Arc<Store>, Answers) {
        let store = Arc::new(Store::default());
        let pod = json!({"metadata": {"name": "web"}, "status": {"phase": "Running", "podIP": "10.244.1.2"}});
        store.add(&PODS, "ns", pod);
        (store.clone(), Answers::new(store, Cache::default(), lasts, MetDelays::default()))
    }

    #[test]
    fn a_pod_gets_a_cached_nxdomain_for_a_new_service_until_the_cache_is_flushed() {
        for (lasts, is_late) in [(Duration::from_secs(30), true), (Duration::ZERO, false)] {
            let (store, answers) = answers(lasts);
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
        let ask =
            |number: usize, now| answers.keep(&format!("{number}.{NAME}"), RecordType::A, &Answer::default(), now);
        (0..CAPACITY + 5).for_each(|number| drop(ask(number, start)));
        assert_eq!(answers.cache.kept.lock().len(), CAPACITY);
        ask(CAPACITY + 5, start + Duration::from_secs(30));
        assert_eq!(answers.cache.kept.lock().len(), 1, "others have expired");
    }

    #[test]
    fn an_answer_is_given_until_it_expires() {
        let (_, answers) = answers(Duration::from_secs(30));
        let start = Instant::now();
        let there = Answer { exists: true, ..Answer::default() };
        for (seconds, right, exists, age) in
            [(0, &Answer::default(), false, 0), (29, &there, false, 29), (30, &there, true, 0), (31, &there, true, 1)]
        {
            let given = answers.keep(NAME, RecordType::A, right, start + Duration::from_secs(seconds));
            assert_eq!((given.0.exists, given.1), (exists, Duration::from_secs(age)), "{seconds}");
        }
    }
}
