//! Known data in a PostgreSQL, and digests of what else it holds.

use crate::backup::dataset::TestDataset;
use crate::workload::tool::Tool;
use async_trait::async_trait;
use gauntlet_core::Error;
use gauntlet_core::dataset::Compared;
use gauntlet_core::dataset::postgres::{PostgresDump, RecoveryMoment};
use std::time::Duration;

const ANSWERS_WITHIN: Duration = Duration::from_secs(90);

pub struct PostgresDataset<'a> {
    pub keeper: Tool<'a>,
    /// Whether tables of others are compared, too: only where nobody works meanwhile.
    pub everything: bool,
}

#[async_trait]
impl TestDataset for PostgresDataset<'_> {
    type Dump = PostgresDump;

    async fn fill(&self, cycle: u32) -> Result<String, Error> {
        let cycle = cycle.to_string();
        let words = ["dataset", "postgres-fill", "--cycle", &cycle];
        let filled = self.keeper.tell(&words, ANSWERS_WITHIN).await;
        filled.map_err(|why| Error::harness(format!("the database does not take known data: {why}")))?;
        let dump = self.dump().await.map_err(|why| Error::harness(format!("known data cannot be read: {why}")))?;
        if dump.ours() == 0 {
            return Err(Error::harness("the database has none of the tables that were just written"));
        }
        Ok(self.summary(&dump))
    }

    async fn dump(&self) -> Result<PostgresDump, String> {
        let words = ["dataset", "postgres-dump", "--everything"];
        let words = if self.everything { &words[..] } else { &words[..2] };
        let text = self.keeper.ask(words, ANSWERS_WITHIN).await?;
        serde_json::from_str(&text).map_err(|error| format!("what was read cannot be understood: {error}"))
    }

    fn summary(&self, dump: &PostgresDump) -> String {
        dump.summary()
    }

    /// Programs of the system may have made their tables anew.
    fn is_empty(&self, dump: &PostgresDump) -> bool {
        dump.ours() == 0
    }

    fn compared(&self, before: PostgresDump, now: PostgresDump) -> Compared {
        Compared::Postgres { before, now }
    }

    async fn wipe(&self) -> Result<(), Error> {
        let wiped = self.keeper.tell(&["dataset", "postgres-wipe"], ANSWERS_WITHIN).await;
        wiped.map(drop).map_err(|why| Error::harness(format!("the tables cannot be deleted: {why}")))
    }

    async fn takes_data(&self) -> Result<(), String> {
        self.keeper.tell(&["dataset", "postgres-probe"], ANSWERS_WITHIN).await.map(drop)
    }

    /// A server that still replays its log takes no data.
    async fn is_at_rest(&self) -> Result<(), String> {
        self.takes_data().await
    }

    async fn moment(&self, within: Duration) -> Result<RecoveryMoment, Error> {
        let seconds = within.as_secs().to_string();
        let words = ["dataset", "postgres-moment", "--within-seconds", &seconds];
        let said = self.keeper.tell(&words, within + ANSWERS_WITHIN).await;
        let moment = said.and_then(|said| serde_json::from_str(&said).map_err(|error| error.to_string()));
        moment.map_err(|why| Error::harness(format!("the database does not say how far its log is archived: {why}")))
    }
}
