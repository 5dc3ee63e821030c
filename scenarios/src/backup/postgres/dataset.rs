//! The test dataset in PostgreSQL, and digests of the other tables.

use crate::backup::dataset::TestDataset;
use crate::workload::tool::Tool;
use async_trait::async_trait;
use gauntlet_core::Error;
use gauntlet_core::dataset::Compared;
use gauntlet_core::dataset::postgres::{PostgresDump, RecoveryMoment};
use std::time::Duration;

const ANSWERS_WITHIN: Duration = Duration::from_secs(90);

pub struct PostgresDataset<'a> {
    pub tool: Tool<'a>,
    /// Whether the system's own tables are compared too; only valid while no client is writing.
    pub everything: bool,
}

#[async_trait]
impl TestDataset for PostgresDataset<'_> {
    type Dump = PostgresDump;

    async fn fill(&self, cycle: u32) -> Result<String, Error> {
        let cycle = cycle.to_string();
        let words = ["dataset", "postgres-fill", "--cycle", &cycle];
        let filled = self.tool.tell(&words, ANSWERS_WITHIN).await;
        filled.map_err(|why| Error::harness(format!("cannot write the test dataset to the database: {why}")))?;
        let dump = self.dump().await.map_err(|why| Error::harness(format!("cannot read the test dataset: {why}")))?;
        if dump.dataset_len() == 0 {
            return Err(Error::harness("the database has none of the tables that were just written"));
        }
        Ok(self.summary(&dump))
    }

    async fn dump(&self) -> Result<PostgresDump, String> {
        let words = ["dataset", "postgres-dump", "--everything"];
        let words = if self.everything { &words[..] } else { &words[..2] };
        let text = self.tool.ask(words, ANSWERS_WITHIN).await?;
        serde_json::from_str(&text).map_err(|error| format!("cannot parse the dump: {error}"))
    }

    fn summary(&self, dump: &PostgresDump) -> String {
        dump.summary()
    }

    /// Only the test tables count: the system may have recreated its own.
    fn is_empty(&self, dump: &PostgresDump) -> bool {
        dump.dataset_len() == 0
    }

    fn compared(&self, before: PostgresDump, now: PostgresDump) -> Compared {
        Compared::Postgres { before, now }
    }

    async fn wipe(&self) -> Result<(), Error> {
        let wiped = self.tool.tell(&["dataset", "postgres-wipe"], ANSWERS_WITHIN).await;
        wiped.map(drop).map_err(|why| Error::harness(format!("the tables cannot be deleted: {why}")))
    }

    async fn takes_data(&self) -> Result<(), String> {
        self.tool.tell(&["dataset", "postgres-probe"], ANSWERS_WITHIN).await.map(drop)
    }

    /// A server that is still replaying its WAL accepts no writes.
    async fn is_at_rest(&self) -> Result<(), String> {
        self.takes_data().await
    }

    async fn moment(&self, within: Duration) -> Result<RecoveryMoment, Error> {
        let seconds = within.as_secs().to_string();
        let words = ["dataset", "postgres-moment", "--within-seconds", &seconds];
        let output = self.tool.tell(&words, within + ANSWERS_WITHIN).await;
        let moment = output.and_then(|output| serde_json::from_str(&output).map_err(|error| error.to_string()));
        moment.map_err(|why| Error::harness(format!("cannot determine how far the database's WAL is archived: {why}")))
    }
}
