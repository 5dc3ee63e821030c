//! How many servers JetStream needs: the cluster has a Raft group, and so has each stream.

use super::JetStream;
use super::peers::NatsStatus;
use crate::driver::Members;
use crate::driver::quorum::{Quorum, Quorums};
use crate::driver::redundancy::PeerStatus;
use async_trait::async_trait;

#[async_trait]
impl Quorums for JetStream {
    async fn find(&self, members: Members<'_>, peers: PeerStatus<'_>) -> Result<Vec<Quorum>, String> {
        let status = NatsStatus::parse(&peers.await?)?;
        let of_cluster =
            Quorum::from_majority(members.pods(), self.servers as usize, "a majority has to elect a leader");
        Ok(vec![with_streams(of_cluster, self.servers, &status)])
    }
}

/// Raises the quorum to that of the smallest stream that can spare a replica: a budget does not know where those are.
fn with_streams(of_cluster: Quorum, servers: u32, status: &NatsStatus) -> Quorum {
    let smallest = (3..servers).find_map(|size| Some((size, status.application_streams(size..size + 1).pop()?)));
    let Some((replicas, stream)) = smallest else { return of_cluster };
    let because = format!("the stream {stream} needs a majority of its {replicas} replicas");
    Quorum { needed: (servers - (replicas - 1) / 2) as usize, because, ..of_cluster }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_stream_of_the_application_on_fewer_servers_raises_the_quorum() {
        for (servers, name, replicas, expected) in [
            (3, "ORDERS", 3, 2),
            (3, "ORDERS", 1, 2),
            (5, "ORDERS", 5, 3),
            (5, "ORDERS", 3, 4),
            (5, "GAUNTLET_A", 3, 3),
        ] {
            let status = json!({"servers": [], "streams": [{"name": name, "replicas": replicas}]}).to_string();
            let of_cluster = Quorum::from_majority(vec![], servers as usize, "");
            let quorum = with_streams(of_cluster, servers, &NatsStatus::parse(&status).unwrap());
            assert_eq!(quorum.needed, expected, "{name} on {replicas} of {servers}");
        }
    }
}
