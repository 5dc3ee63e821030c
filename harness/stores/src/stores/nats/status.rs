//! Builds the status of a JetStream cluster. The cluster itself, each stream and each consumer have their own Raft
//! group.

use super::JetStream;
use super::peers::{Peers, Server};
use crate::driver::replicated::{Budget, Election, Obstacle, Question, Replicated, RunningClients};
use async_trait::async_trait;
use gauntlet_findings::findings;
use gauntlet_findings::words::plural;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::status::{Group, Holds, Member, Quorum, Role, Settings, Status};
use std::collections::BTreeSet;
use std::time::Duration;

findings! {
    TooFewStreamReplicas { replicas: u32 } = "too-few-stream-replicas"
        => format!("streams with {} cannot survive losing one", plural(*replicas as usize, "replica"));
    StreamsNotOnEveryServer = "streams-not-on-every-server"
        => "not every server has every stream, so some streams may keep their quorum";
}

/// The longest time that an election takes. Followers become candidates 4 to 9 s after the last heartbeat (nats-server,
/// `raft.go`).
const SLOWEST_ELECTION: Duration = Duration::from_secs(9);

/// The default if the contract promises no times. `gauntlet init` proposes the same values.
const DEFAULT_BUDGET: Budget = Budget { resume: Duration::from_secs(24), restore: Duration::from_secs(40) };

/// The name prefix of the streams that Gauntlet's clients create.
const TEST_STREAM_PREFIX: &str = "GAUNTLET_";

#[async_trait]
impl Replicated for JetStream {
    fn election(&self, _: OverlayContract<'_>, _: &Store) -> Election {
        Election::ByMembers
    }

    async fn status(&self, question: Question<'_>) -> Status {
        let test_stream = question.clients.map(RunningClients::test_stream).unwrap_or_default();
        match question.peers().await.and_then(|text| Peers::parse(&text)) {
            Ok(peers) => status_of(self, &peers, &test_stream, question.members.names()),
            Err(why) => Status::unknown(why.to_string()),
        }
    }

    fn budget(&self, deployment: OverlayContract<'_>, store: &Store, _: &Settings) -> Budget {
        deployment
            .consensus(&store.name)
            .map_or(DEFAULT_BUDGET, |objective| Budget::of_consensus(objective, SLOWEST_ELECTION))
    }

    fn obstacle(&self, _: OverlayContract<'_>, _: &Store, loses_quorum: bool) -> Option<Obstacle> {
        match self.stream_replicas {
            replicas @ ..3 => Some(Obstacle::Impossible(TooFewStreamReplicas { replicas }.into())),
            replicas if loses_quorum && replicas != self.servers => {
                Some(Obstacle::Untestable(StreamsNotOnEveryServer.into()))
            }
            _ => None,
        }
    }
}

/// Builds the status from `peers`. Ignores test streams that earlier Gauntlet clients have left behind.
fn status_of(jet_stream: &JetStream, peers: &Peers, test_stream: &str, pods: Vec<String>) -> Status {
    let mut groups = vec![servers(peers)];
    for stream in &peers.streams {
        match stream.own.name.as_str() {
            name if name == test_stream => groups.extend(peers.groups(stream, Holds::TestStream)),
            name if name.starts_with(TEST_STREAM_PREFIX) => {}
            name => groups.extend(peers.groups(stream, Holds::Stream(name.to_owned()))),
        }
    }
    let expected = jet_stream.streams.iter().map(String::as_str).chain([test_stream]);
    for name in expected.filter(|name| peers.streams.iter().all(|stream| stream.own.name != *name)) {
        let problem = Some("there is no such stream".to_owned());
        let holds = Holds::Stream(name.to_owned());
        groups.push(Group { name: format!("stream {name}"), holds, problem, ..Group::default() });
    }
    Status {
        error: endpoint_mismatch(peers, &pods),
        certificates: [peers.not_covered(), jet_stream.misnamed.clone()].concat(),
        quorums: vec![quorum(jet_stream, pods, &groups)],
        groups,
        ..Status::default()
    }
}

/// Computes how many pods must stay up. Usually that is a majority of the servers. A stream with fewer replicas
/// (but at least three) may need more, since a PDB cannot tell which pods hold that stream's replicas.
fn quorum(jet_stream: &JetStream, pods: Vec<String>, groups: &[Group]) -> Quorum {
    let servers = jet_stream.servers as usize;
    let cluster_quorum = Quorum::from_majority(pods, servers, "a majority has to elect a leader");
    let is_smaller = |group: &&Group| matches!(group.holds, Holds::Stream(_)) && (3..servers).contains(&group.size);
    let Some(smallest) = groups.iter().filter(is_smaller).min_by_key(|group| group.size) else {
        return cluster_quorum;
    };
    let because = format!("the {} needs a majority of its {} replicas", smallest.name, smallest.size);
    Quorum { needed: servers - (smallest.size - 1) / 2, because, ..cluster_quorum }
}

fn servers(peers: &Peers) -> Group {
    let member = |server: &Server| match server.name {
        Some(_) => Member::new(server.pod(), Role::Replica),
        None => Member::silent(server.pod(), format!("{} does not report its name", server.endpoint)),
    };
    let members = peers.servers.iter().map(member).collect();
    Group { name: "the cluster".to_owned(), holds: Holds::Nothing, members, ..Group::default() }
}

/// Describes the problem if the endpoints cannot be matched one to one with the pods.
fn endpoint_mismatch(peers: &Peers, pods: &[String]) -> Option<String> {
    if let Some(server) = peers.servers.iter().find(|server| !pods.iter().any(|pod| pod == server.pod())) {
        return Some(format!("the endpoint {} matches no pod", server.endpoint));
    }
    let names: BTreeSet<&String> = peers.servers.iter().map(|server| server.name.as_ref()).collect::<Option<_>>()?;
    (names.len() < pods.len()).then(|| format!("{} pods report {} distinct names", pods.len(), names.len()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{Value, json};

    fn status(servers: u32, answer: &Value, pods: &[&str]) -> Status {
        let streams = vec!["ORDERS".to_owned()];
        let store = JetStream { servers, stream_replicas: servers, streams, sync_interval: None, misnamed: vec![] };
        let pods = pods.iter().map(|pod| (*pod).to_owned()).collect();
        status_of(&store, &Peers::parse(&answer.to_string()).unwrap(), "GAUNTLET_A", pods)
    }

    #[test]
    fn a_stream_of_the_application_on_fewer_servers_raises_the_quorum() {
        for (servers, name, replicas, expected) in [
            (3, "ORDERS", 3, 2),
            (3, "ORDERS", 1, 2),
            (5, "ORDERS", 5, 3),
            (5, "ORDERS", 3, 4),
            (5, "GAUNTLET_A", 3, 3),
        ] {
            let answer = json!({"servers": [], "streams": [{"name": name, "replicas": replicas}]});
            assert_eq!(status(servers, &answer, &[]).quorums[0].needed, expected, "{name} on {replicas} of {servers}");
        }
    }

    #[test]
    fn a_promised_stream_that_is_missing_is_a_group_with_a_problem() {
        let answer = json!({"servers": [], "streams": [{"name": "GAUNTLET_A"}, {"name": "GAUNTLET_OLD"}]});
        let groups = status(3, &answer, &[]).groups;
        let found: Vec<_> = groups.iter().map(|group| (group.name.as_str(), group.problem.is_some())).collect();
        assert_eq!(found, [("the cluster", false), ("stream GAUNTLET_A", false), ("stream ORDERS", true)]);
    }

    #[test]
    fn the_endpoints_must_name_every_pod() {
        let servers = json!([{"endpoint": "tls://n-0.n.ns.svc:1", "name": "a"}, {"endpoint": "n-1.n:1", "name": "b"}]);
        let answer = json!({"servers": servers, "streams": []});
        for (pods, is_complete) in [(&["n-0", "n-1"][..], true), (&["n-0"], false), (&["n-0", "n-1", "n-2"], false)] {
            assert_eq!(status(3, &answer, pods).error.is_none(), is_complete, "{pods:?}");
        }
    }
}
