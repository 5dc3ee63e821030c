//! The test dataset in JetStream, and the loss of peers during a backup.

use super::JetStream;
use super::peers::Peers;
use crate::driver::Members;
use crate::driver::test_data::{Agent, Outage, PartialOutages, TestData};
use async_trait::async_trait;
use gauntlet_core::dataset::Snapshot;
use gauntlet_core::status::{Group, Health, Holds};
use gauntlet_core::{Error, Seed, Situation};

/// A member of a store that votes was down, and the others were a quorum.
const PEER_DOWN: Situation = Situation::unplanned("peer-down", "while a peer is down", "after the loss of a peer");

#[async_trait]
impl TestData for JetStream {
    fn arguments(&self, command: &str, _: &str) -> Vec<String> {
        let streams = self.streams.iter().filter(|_| command != "probe");
        streams.flat_map(|stream| ["--stream".to_owned(), stream.clone()]).collect()
    }

    fn gap(&self, filled: &Snapshot) -> Option<String> {
        let Snapshot::Streams(dump) = filled else { return None };
        (dump.streams.len() < self.streams.len()).then(|| "not every stream could be read".to_owned())
    }

    /// Missing streams are ignored: they will not appear later.
    async fn is_at_rest(&self, agent: &dyn Agent) -> Result<(), String> {
        let peers = Peers::parse(&agent.peers().await?)?;
        let streams = peers.streams.iter().filter(|stream| self.streams.contains(&stream.own.name));
        let mut groups = streams.flat_map(|stream| peers.groups(stream, Holds::Stream(stream.own.name.clone())));
        let lag = |group: Group| {
            let lagging = group.members.iter().find(|member| member.health == Health::Lagging);
            group.shortfall().or(lagging.map(|member| format!("{}: {} lags", group.name, member.pod)))
        };
        groups.find_map(lag).map_or(Ok(()), Err)
    }

    fn after_migration(&self, before: &mut Snapshot) {
        if let Snapshot::Streams(dump) = before {
            dump.streams.values_mut().for_each(|stream| stream.replicas = u64::from(self.stream_replicas));
        }
    }

    fn streams(&self) -> &[String] {
        &self.streams
    }

    fn partial_outages(&self) -> Option<&dyn PartialOutages> {
        Some(self)
    }
}

/// Two outages: a minority of the peers, then one more peer so that quorum is lost.
#[async_trait]
impl PartialOutages for JetStream {
    async fn choose(&self, members: Members<'_>) -> Result<Vec<Outage>, Error> {
        let pods = members.names();
        let outages = peers(&pods, self.stream_replicas >= self.servers, members.ctx.seed);
        let chosen: Vec<&str> = outages.iter().flat_map(|outage| &outage.pods).map(String::as_str).collect();
        members.ctx.report_choice(&chosen.join(" and "), &pods);
        Ok(outages)
    }
}

/// `copied` says whether every peer has everything.
fn peers(pods: &[String], copied: bool, seed: Seed) -> Vec<Outage> {
    let mut left = pods.to_vec();
    let mut lost = Vec::new();
    while left.len() * 2 > pods.len() {
        let Some(next) = seed.choose(&format!("peer {}", lost.len()), &left).cloned() else { break };
        left.retain(|pod| *pod != next);
        lost.push(next);
    }
    // Losing the last of them breaks the quorum.
    let Some(last) = lost.pop() else { return vec![] };
    let quorum = Outage { situation: PEER_DOWN, word: "peer", pods: lost, readable: true, copied: true };
    let none = Outage { situation: Situation::QuorumLost, word: "quorum", pods: vec![last], readable: false, copied };
    if quorum.pods.is_empty() { vec![none] } else { vec![quorum, none] }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn stopping_the_last_peer_breaks_the_quorum() {
        for (count, with_quorum, without) in [(1, 0, 1), (2, 0, 1), (3, 1, 1), (5, 2, 1)] {
            let pods: Vec<String> = (0..count).map(|number| format!("n-{number}")).collect();
            let outages = peers(&pods, true, Seed(1));
            let down = |readable| -> Vec<usize> {
                outages.iter().filter(|outage| outage.readable == readable).map(|outage| outage.pods.len()).collect()
            };
            assert_eq!(down(true), if with_quorum == 0 { vec![] } else { vec![with_quorum] }, "{count}");
            assert_eq!(down(false), [without], "{count}");
        }
    }
}
