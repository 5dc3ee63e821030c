//! The test dataset in JetStream.

use super::dataset::TestDataset;
use super::take::Target;
use crate::nats::peers::NatsStatus;
use crate::workload::tool::Tool;
use async_trait::async_trait;
use gauntlet_core::Error;
use gauntlet_core::contract::store::StoreKind;
use gauntlet_core::dataset::Compared;
use gauntlet_core::dataset::nats::NatsDump;
use std::time::Duration;

const READS_WITHIN: Duration = Duration::from_secs(90);

pub struct NatsDataset<'a> {
    streams: &'a [String],
    tool: Tool<'a>,
}

impl<'a> NatsDataset<'a> {
    pub fn new(target: Target<'a>, tool: Tool<'a>) -> Self {
        let streams = match &target.store.kind {
            StoreKind::NatsJetstream { streams, .. } => streams.as_slice(),
            _ => &[],
        };
        Self { streams, tool }
    }

    fn words<'b>(&'b self, word: &'b str, more: &[&'b str]) -> Vec<&'b str> {
        let streams = self.streams.iter().flat_map(|stream| ["--stream", stream.as_str()]);
        ["dataset", word].into_iter().chain(streams).chain(more.iter().copied()).collect()
    }
}

#[async_trait]
impl TestDataset for NatsDataset<'_> {
    type Dump = NatsDump;

    async fn fill(&self, cycle: u32) -> Result<String, Error> {
        let filled = self.tool.tell(&self.words("nats-fill", &["--cycle", &cycle.to_string()]), READS_WITHIN).await;
        filled.map_err(|why| Error::harness(format!("cannot write the test dataset to the streams: {why}")))?;
        let dump = self.dump().await.map_err(|why| Error::harness(format!("cannot read the test dataset: {why}")))?;
        if dump.streams.len() < self.streams.len() {
            return Err(Error::harness("not every stream could be read"));
        }
        Ok(self.summary(&dump))
    }

    async fn dump(&self) -> Result<NatsDump, String> {
        let text = self.tool.ask(&self.words("nats-dump", &[]), READS_WITHIN).await?;
        serde_json::from_str(&text).map_err(|error| format!("cannot parse the dump: {error}"))
    }

    fn summary(&self, dump: &NatsDump) -> String {
        dump.summary()
    }

    fn is_empty(&self, dump: &NatsDump) -> bool {
        dump.dataset_len() == 0 && dump.consumers() == 0
    }

    fn compared(&self, before: NatsDump, now: NatsDump) -> Compared {
        Compared::Nats { before, now }
    }

    async fn wipe(&self) -> Result<(), Error> {
        let wiped = self.tool.tell(&self.words("nats-wipe", &[]), READS_WITHIN).await;
        wiped.map(drop).map_err(|why| Error::harness(format!("the streams cannot be deleted: {why}")))
    }

    async fn takes_data(&self) -> Result<(), String> {
        self.tool.tell(&["dataset", "nats-probe"], READS_WITHIN).await.map(drop)
    }

    /// Missing streams are ignored: they will not appear later.
    async fn is_at_rest(&self) -> Result<(), String> {
        let answer = self.tool.ask(&["control", "peers"], READS_WITHIN).await?;
        let answer = NatsStatus::parse(&answer)?;
        let is_in_dataset = |name: &&str| self.streams.iter().any(|stream| stream == name);
        let there: Vec<&str> = answer.streams.iter().map(|stream| stream.name.as_str()).filter(is_in_dataset).collect();
        let lacking = answer.not_current(&there);
        if lacking.is_empty() { Ok(()) } else { Err(lacking.join("; ")) }
    }
}
