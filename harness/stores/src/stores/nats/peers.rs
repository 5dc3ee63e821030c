//! Parses the JetStream client's report on the servers, and on each stream and consumer as seen by its leader. Does no
//! I/O.

use gauntlet_cluster::exec::Unanswered;
use gauntlet_model::contract::store_settings::NameNotCovered;
use gauntlet_recording::status::{Group, Health, Holds, Member, Role};
use serde::Deserialize;

/// The lag, in Raft entries, that writes in flight may cause. Clients keep only a few in flight;
/// lags of 1 and 2 are usual.
const MAX_LAG: u64 = 8;

/// The answer to the command `peers`.
#[derive(Debug, Clone, Deserialize)]
pub struct Peers {
    pub servers: Vec<Server>,
    pub streams: Vec<Stream>,
}

#[derive(Debug, Clone, Deserialize)]
pub struct Server {
    pub endpoint: String,
    pub name: Option<String>,
    /// The names in the server's certificate, in rustls's format. Set only if the endpoint's name is not among them.
    #[serde(default)]
    other_names: Option<Vec<String>>,
}

impl Server {
    fn host(&self) -> &str {
        let address = self.endpoint.rsplit("//").next().unwrap_or_default();
        address.rsplit_once(':').map_or(address, |(host, _)| host)
    }

    /// The first label of the host name, which is the pod name in a StatefulSet.
    pub fn pod(&self) -> &str {
        self.host().split('.').next().unwrap_or_default()
    }
}

#[derive(Debug, Clone, Deserialize)]
pub struct Stream {
    /// The Raft group of the stream itself.
    #[serde(flatten)]
    pub own: RaftGroup,
    #[serde(default)]
    consumers: Vec<RaftGroup>,
}

/// The replicas of a stream or a consumer.
#[derive(Debug, Clone, Deserialize)]
pub struct RaftGroup {
    pub name: String,
    /// The configured number of replicas. For a consumer, 0 means as many as its stream has.
    #[serde(default)]
    pub replicas: usize,
    /// The leader and replicas; `None` on a server that is not in a cluster.
    group: Option<Leadership>,
    error: Option<String>,
}

#[derive(Debug, Clone, Deserialize)]
struct Leadership {
    leader: Option<String>,
    followers: Vec<Follower>,
}

#[derive(Debug, Clone, Deserialize)]
struct Follower {
    name: String,
    current: bool,
    offline: bool,
    lag: u64,
}

impl Follower {
    fn health(&self) -> Health {
        match self {
            Self { offline: true, lag, .. } => Health::Detached(format!("it is offline (lag {lag})")),
            Self { current: true, lag: 0, .. } => Health::InSync,
            Self { lag: 1..=MAX_LAG, .. } => Health::Lagging,
            Self { lag, .. } => Health::Detached(format!("it is not current (lag {lag})")),
        }
    }
}

impl Peers {
    /// # Errors
    /// The text cannot be parsed.
    pub fn parse(text: &str) -> Result<Self, Unanswered> {
        serde_json::from_str(text)
            .map_err(|error| Unanswered::Unexpected(format!("cannot parse the peer state: {error}")))
    }

    /// Members whose certificates lack the host names that clients use.
    pub fn not_covered(&self) -> Vec<NameNotCovered> {
        let servers = self.servers.iter().filter_map(|server| Some((server, server.other_names.as_ref()?)));
        servers.map(|(server, names)| NameNotCovered::new(server.pod(), server.host(), names)).collect()
    }

    /// The Raft groups of a stream and of its consumers. `holds` says what the stream contains.
    pub fn groups(&self, stream: &Stream, holds: Holds) -> Vec<Group> {
        let Stream { own, consumers } = stream;
        let consumer_group = |consumer: &RaftGroup| Group {
            name: format!("consumer {} of {}", consumer.name, own.name),
            holds: Holds::Consumer,
            size: if consumer.replicas == 0 { own.replicas } else { consumer.replicas },
            ..self.group(consumer)
        };
        let first = Group { name: format!("stream {}", own.name), holds, size: own.replicas, ..self.group(own) };
        std::iter::once(first).chain(consumers.iter().map(consumer_group)).collect()
    }

    fn group(&self, raft: &RaftGroup) -> Group {
        let members = match (&raft.group, &raft.error) {
            (_, Some(_)) => vec![],
            (None, None) => Vec::from_iter(self.servers.first().map(|only| Member::new(only.pod(), Role::Primary))),
            (Some(Leadership { leader, followers }), None) => {
                let leader = leader.iter().filter(|name| !name.is_empty());
                let leader = leader.map(|name| self.member(name, Role::Primary, Health::InSync));
                let followers = followers.iter().map(|peer| self.member(&peer.name, Role::Replica, peer.health()));
                leader.chain(followers).collect()
            }
        };
        Group { members, problem: raft.error.clone(), ..Group::default() }
    }

    /// Builds the member for the server called `name`. The pod of a server that did not answer is unknown, so `name` is
    /// used in its place.
    fn member(&self, name: &str, role: Role, health: Health) -> Member {
        let server = self.servers.iter().find(|server| server.name.as_deref() == Some(name));
        Member { health, ..Member::new(server.map_or(name, Server::pod), role) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_follower_is_in_sync_lags_or_is_detached() {
        let detached = |why: &str| Health::Detached(why.to_owned());
        for (current, offline, lag, expected) in [
            (true, false, 0, Health::InSync),
            (false, false, 2, Health::Lagging),
            (true, false, 90, detached("it is not current (lag 90)")),
            (false, false, 0, detached("it is not current (lag 0)")),
            (false, true, 1, detached("it is offline (lag 1)")),
        ] {
            assert_eq!(Follower { name: String::new(), current, offline, lag }.health(), expected);
        }
    }

    #[test]
    fn a_stream_and_its_consumers_are_groups_of_pods() {
        let text = json!({
            "servers": [{"endpoint": "tls://n-0.n:1", "name": "a"}, {"endpoint": "tls://n-1.n:1", "error": "dead"}],
            "streams": [{
                "name": "S",
                "replicas": 3,
                "group": {"leader": "a", "followers": [{"name": "b", "current": true, "offline": false, "lag": 0}]},
                "consumers": [{"name": "c", "group": {"leader": "", "followers": []}}, {"name": "d", "error": "late"}],
            }],
        });
        let peers = Peers::parse(&text.to_string()).unwrap();
        let groups = peers.groups(&peers.streams[0], Holds::TestStream);
        assert_eq!(groups[0].members, [Member::new("n-0", Role::Primary), Member::new("b", Role::Replica)]);
        assert_eq!((groups[1].name.as_str(), groups[1].size, groups[1].primary()), ("consumer c of S", 3, None));
        assert_eq!(groups[2].problem.as_deref(), Some("late"));
    }

    #[test]
    fn certificate_name_mismatch_is_distinguished_from_no_response() {
        let text = r#"{"streams": [], "servers": [
            {"endpoint": "tls://n-0.n.svc:4222", "name": "zero"},
            {"endpoint": "tls://n-1.n.svc:4222", "error": "no answer in time"},
            {"endpoint": "tls://n-2.n.svc:4222", "error": "no answer", "other_names": ["DnsName(\"redis\")"]},
            {"endpoint": "tls://n-3.n.svc:4222", "error": "no answer", "other_names": null}
        ]}"#;
        let server = "n-2".to_owned();
        let name = "n-2.n.svc".to_owned();
        let covers = vec!["redis".to_owned()];
        assert_eq!(Peers::parse(text).unwrap().not_covered(), [NameNotCovered { server, name, covers }]);
    }
}
