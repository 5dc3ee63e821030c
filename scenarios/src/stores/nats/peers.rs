//! Parses and evaluates the replica state reported by the leaders of streams and consumers. Pure.

use crate::certificate_names::NameNotCovered;
use crate::driver::redundancy::Copies;
use serde::Deserialize;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// The lag, in Raft entries, that writes in flight may cause. Clients keep only a few in flight;
/// lags of 1 and 2 are usual.
const IN_FLIGHT: u64 = 8;

/// The members with their server names, and every stream as its leader reports it.
#[derive(Debug, Clone, Deserialize)]
pub struct NatsStatus {
    pub servers: Vec<Server>,
    pub streams: Vec<Stream>,
}

#[derive(Debug, Clone, Deserialize)]
pub struct Server {
    pub endpoint: String,
    pub name: Option<String>,
    /// The names in its certificate, in rustls's format. Set only if the endpoint's name is not among them.
    #[serde(default)]
    pub other_names: Option<Vec<String>>,
}

impl Server {
    /// The host of its endpoint.
    pub fn host(&self) -> &str {
        let address = self.endpoint.rsplit("//").next().unwrap_or_default();
        address.rsplit_once(':').map_or(address, |(host, _)| host)
    }
}

#[derive(Debug, Clone, Deserialize)]
pub struct Stream {
    pub name: String,
    /// The configured replica count.
    #[serde(default)]
    pub replicas: u32,
    pub group: Option<Group>,
    #[serde(default)]
    pub consumers: Vec<Consumer>,
    pub error: Option<String>,
}

#[derive(Debug, Clone, Deserialize)]
pub struct Consumer {
    pub name: String,
    /// The configured replica count; 0 means the same as its stream.
    #[serde(default)]
    pub replicas: u32,
    pub group: Option<Group>,
    pub error: Option<String>,
}

/// A Raft group of replicas.
#[derive(Debug, Clone, Deserialize)]
pub struct Group {
    pub leader: Option<String>,
    pub followers: Vec<Peer>,
}

#[derive(Debug, Clone, Deserialize)]
pub struct Peer {
    pub name: String,
    pub current: bool,
    pub offline: bool,
    pub lag: u64,
}

impl NatsStatus {
    /// # Errors
    /// The text cannot be parsed.
    pub fn parse(text: &str) -> Result<Self, String> {
        serde_json::from_str(text).map_err(|error| format!("cannot parse the peer state: {error}"))
    }

    /// Members whose certificates lack the host names that clients use.
    pub fn not_covered(&self) -> Vec<NameNotCovered> {
        let servers = self.servers.iter().filter_map(|server| Some((server.host(), server.other_names.as_ref()?)));
        servers.map(|(host, names)| NameNotCovered::new(label(host), host, names)).collect()
    }

    fn stream(&self, name: &str) -> Option<&Stream> {
        self.streams.iter().find(|stream| stream.name == name)
    }

    pub fn leader_of(&self, stream: &str) -> Option<&str> {
        self.stream(stream)?.group.as_ref()?.leader.as_deref()
    }

    /// The servers that have each stream, apart from the writes in flight.
    pub fn copies(&self) -> Copies {
        let is_in_sync = |peer: &&Peer| !peer.is_behind() || (!peer.offline && (1..=IN_FLIGHT).contains(&peer.lag));
        let count = |stream: &Stream| {
            let led = stream.group.as_ref().filter(|group| group.leader.as_ref().is_some_and(|it| !it.is_empty()));
            led.map_or(0, |group| 1 + group.followers.iter().filter(is_in_sync).count())
        };
        self.streams.iter().map(|stream| (format!("stream {}", stream.name), count(stream))).collect()
    }

    /// The streams with so many replicas that are not Gauntlet's.
    pub fn application_streams(&self, replicas: Range<u32>) -> Vec<String> {
        let found =
            self.streams.iter().filter(|it| !it.name.starts_with("GAUNTLET_") && replicas.contains(&it.replicas));
        found.map(|stream| stream.name.clone()).collect()
    }

    /// The streams that a peer leads.
    pub fn led_by(&self, peer: &str) -> Vec<&str> {
        self.streams.iter().map(|s| s.name.as_str()).filter(|name| self.leader_of(name) == Some(peer)).collect()
    }

    /// The configured replica count of each of `streams`; `None` for a missing stream.
    pub fn replicas(&self, streams: &[String]) -> BTreeMap<String, Option<u32>> {
        streams.iter().map(|name| (name.clone(), self.stream(name).map(|stream| stream.replicas))).collect()
    }

    /// Which of `streams` and their consumers have no leader or a replica that is not current.
    pub fn not_current(&self, streams: &[&str]) -> Vec<String> {
        streams
            .iter()
            .flat_map(|name| match self.stream(name) {
                None => vec![format!("there is no stream {name}")],
                Some(stream) => stream.not_current(),
            })
            .collect()
    }
}

impl Stream {
    fn not_current(&self) -> Vec<String> {
        let own = lacking(&self.name, self.group.as_ref(), self.error.as_deref(), self.replicas);
        let of_consumers = self.consumers.iter().filter_map(|consumer| {
            let name = format!("consumer {} of {}", consumer.name, self.name);
            let replicas = if consumer.replicas == 0 { self.replicas } else { consumer.replicas };
            lacking(&name, consumer.group.as_ref(), consumer.error.as_deref(), replicas)
        });
        own.into_iter().chain(of_consumers).collect()
    }
}

/// The followers that were current at some time during one wait, by stream, consumer and server. Under load each falls
/// behind by the writes in flight, so that all of them are rarely current at once.
#[derive(Debug, Default)]
pub struct CaughtUp(BTreeSet<(String, Option<String>, String)>);

impl CaughtUp {
    /// Marks followers as current that have caught up before, and have lacked only writes in flight since.
    pub fn apply(&mut self, status: &mut NatsStatus) {
        let before = std::mem::take(&mut self.0);
        for stream in &mut status.streams {
            let of_consumers = stream.consumers.iter_mut().map(|it| (Some(it.name.clone()), &mut it.group));
            for (consumer, group) in of_consumers.chain([(None, &mut stream.group)]) {
                for peer in group.iter_mut().flat_map(|group| &mut group.followers) {
                    let key = (stream.name.clone(), consumer.clone(), peer.name.clone());
                    if before.contains(&key) && (1..=IN_FLIGHT).contains(&peer.lag) {
                        (peer.current, peer.lag) = (true, 0);
                    }
                    if !peer.is_behind() {
                        self.0.insert(key);
                    }
                }
            }
        }
    }
}

/// The first label of a host name, which is the pod name in a StatefulSet.
pub fn label(host: &str) -> &str {
    host.split('.').next().unwrap_or_default()
}

/// Why a group does not have a leader and at least `replicas` current replicas, if so.
fn lacking(name: &str, group: Option<&Group>, error: Option<&str>, replicas: u32) -> Option<String> {
    if let Some(error) = error {
        return Some(format!("{name}: {error}"));
    }
    // A standalone server reports no group.
    let Some(group) = group else { return (replicas > 1).then(|| format!("{name} is in no cluster")) };
    if group.leader.as_deref().is_none_or(str::is_empty) {
        return Some(format!("{name} has no leader"));
    }
    let behind: Vec<String> = group.followers.iter().filter(|peer| peer.is_behind()).map(Peer::describe).collect();
    if !behind.is_empty() {
        return Some(format!("{name}: {}", behind.join(", ")));
    }
    let copies = group.followers.len() + 1;
    (copies < replicas as usize).then(|| format!("{name} is on {copies} of {replicas} peers"))
}

impl Peer {
    fn is_behind(&self) -> bool {
        !self.current || self.offline || self.lag > 0
    }

    fn describe(&self) -> String {
        let state = if self.offline { "offline" } else { "not current" };
        format!("{} is {state} (lag {})", self.name, self.lag)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn follower(name: &str, current: bool, offline: bool, lag: u64) -> Value {
        json!({"name": name, "current": current, "offline": offline, "lag": lag})
    }

    fn answer(leader: Option<&str>, followers: &[Value], consumer: &[Value]) -> NatsStatus {
        let text = json!({
            "servers": [{"endpoint": "tls://a:1", "name": "a"}, {"endpoint": "tls://b:1", "error": "dead"}],
            "streams": [{
                "name": "S", "replicas": 3, "group": {"leader": leader, "followers": followers},
                "consumers": [{"name": "c", "replicas": 1, "group": {"leader": "a", "followers": consumer}}],
            }],
        });
        NatsStatus::parse(&text.to_string()).unwrap()
    }

    fn fine(name: &str) -> Value {
        follower(name, true, false, 0)
    }

    #[test]
    fn a_stream_needs_a_leader_and_every_replica_current() {
        let b = fine("b");
        let c = fine("c");
        for (leader, followers, consumer, expected) in [
            (Some("a"), vec![b.clone(), c.clone()], vec![], None),
            (None, vec![b.clone(), c.clone()], vec![], Some("S has no leader")),
            (Some(""), vec![b.clone(), c.clone()], vec![], Some("S has no leader")),
            (Some("a"), vec![b.clone()], vec![], Some("S is on 2 of 3 peers")),
            (Some("a"), vec![b.clone(), follower("c", false, true, 9)], vec![], Some("S: c is offline (lag 9)")),
            (Some("a"), vec![b.clone(), follower("c", true, false, 2)], vec![], Some("S: c is not current (lag 2)")),
            (
                Some("a"),
                vec![b, c],
                vec![follower("b", false, false, 0)],
                Some("consumer c of S: b is not current (lag 0)"),
            ),
        ] {
            let found = answer(leader, &followers, &consumer).not_current(&["S"]);
            assert_eq!(found.first().map(String::as_str), expected);
        }
    }

    #[test]
    fn a_follower_that_has_caught_up_may_lack_writes_in_flight() {
        let lags = |lag| follower("c", false, false, lag);
        for (polls, is_current) in [
            (vec![fine("c"), lags(2), lags(1)], true),
            (vec![lags(1), lags(1)], false),
            (vec![fine("c"), lags(90)], false),
            (vec![fine("c"), lags(90), lags(1)], false),
            (vec![fine("c"), follower("c", false, true, 1)], false),
            // The leader has not heard from it.
            (vec![fine("c"), lags(0)], false),
        ] {
            let mut caught_up = CaughtUp::default();
            let mut lacking = vec![];
            for peer in &polls {
                // The same server is current in another group, which must not count.
                let mut status = answer(Some("a"), &[fine("b"), peer.clone()], &[fine("c")]);
                caught_up.apply(&mut status);
                lacking = status.not_current(&["S"]);
            }
            assert_eq!(lacking.is_empty(), is_current, "{polls:?}");
        }
    }

    #[test]
    fn consumer_that_lists_no_peers_is_not_current_unless_it_has_one_copy() {
        for (replicas, expected) in [(0, Some("consumer c of S is on 1 of 3 peers")), (1, None)] {
            let mut answer = answer(Some("a"), &[fine("b"), fine("c")], &[]);
            answer.streams[0].consumers[0].replicas = replicas;
            assert_eq!(answer.not_current(&["S"]).first().map(String::as_str), expected);
        }
    }

    #[test]
    fn a_stream_that_is_missing_or_silent_is_not_current() {
        let answer = answer(Some("a"), &[], &[]);
        assert_eq!(answer.not_current(&["T"]), ["there is no stream T"]);
        let silent = r#"{"servers": [], "streams": [{"name": "S", "error": "no answer"}]}"#;
        assert_eq!(NatsStatus::parse(silent).unwrap().not_current(&["S"]), ["S: no answer"]);
    }

    #[test]
    fn each_stream_has_its_own_number_of_replicas() {
        let answer = answer(Some("a"), &[fine("b"), fine("c")], &[]);
        let replicas = answer.replicas(&["S".to_owned(), "T".to_owned()]);
        assert_eq!(replicas, [("S".to_owned(), Some(3)), ("T".to_owned(), None)].into());
    }

    #[test]
    fn certificate_name_mismatch_is_distinguished_from_no_response() {
        let text = r#"{"streams": [], "servers": [
            {"endpoint": "tls://n-0.n.svc:4222", "name": "zero"},
            {"endpoint": "tls://n-1.n.svc:4222", "error": "no answer in time"},
            {"endpoint": "tls://n-2.n.svc:4222", "error": "nats does not answer", "other_names": ["DnsName(\"redis\")"]},
            {"endpoint": "tls://n-3.n.svc:4222", "error": "nats does not answer", "other_names": null}
        ]}"#;
        let server = "n-2".to_owned();
        let name = "n-2.n.svc".to_owned();
        let covers = vec!["redis".to_owned()];
        assert_eq!(NatsStatus::parse(text).unwrap().not_covered(), [NameNotCovered { server, name, covers }]);
    }

    #[test]
    fn streams_are_found_by_their_leader() {
        let answer = answer(Some("a"), &[], &[]);
        assert_eq!(answer.leader_of("S"), Some("a"));
        assert_eq!(answer.led_by("a"), ["S"]);
        assert!(answer.led_by("b").is_empty());
    }
}
