//! The test dataset in JetStream.

use super::JetStream;
use super::peers::Peers;
use crate::driver::test_data::{Agent, TestData};
use async_trait::async_trait;
use gauntlet_cluster::poll::NotYet;
use gauntlet_recording::dataset::Snapshot;
use gauntlet_recording::status::{Group, Health, Holds};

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

    /// Checks that no replica of the system's streams is missing or lagging. Streams that do not exist are ignored,
    /// since waiting would not make them appear.
    async fn is_at_rest(&self, agent: &dyn Agent) -> Result<(), NotYet> {
        let peers = Peers::parse(&agent.peers().await?)?;
        let streams = peers.streams.iter().filter(|stream| self.streams.contains(&stream.own.name));
        let mut groups = streams.flat_map(|stream| peers.groups(stream, Holds::Stream(stream.own.name.clone())));
        let lag = |group: Group| {
            let lagging = group.members.iter().find(|member| member.health == Health::Lagging);
            group.shortfall().or(lagging.map(|member| format!("{}: {} lags", group.name, member.pod)))
        };
        groups.find_map(lag).map(NotYet).map_or(Ok(()), Err)
    }

    fn streams(&self) -> &[String] {
        &self.streams
    }
}
