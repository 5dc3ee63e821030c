//! A *source* is a store that a CronJob may back up. This module writes test data to it, and reads its contents.

use super::pod::WITHIN;
use crate::clients::Client;
use crate::clients::tool::ToolPod;
use gauntlet_cluster::exec::Unanswered;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::dataset::Snapshot;
use gauntlet_stores::driver::restore::{Contents, Restores};
use gauntlet_stores::driver::{self, Members};
use gauntlet_stores::inventory::{self, READ_WITHIN};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicU32, Ordering};

/// Each test dataset is generated from a unique *cycle* number. So the test data in a dump shows from which database
/// and in which round the dump was taken.
static NEXT_CYCLE: AtomicU32 = AtomicU32::new(100);

/// How many cycle numbers each call of `seed` reserves. The agent uses one number for each database of the store.
const CYCLES_PER_STORE: u32 = 50;

pub struct Source<'a> {
    pub members: Members<'a>,
    /// How the store's driver recognises and restores dumps.
    pub restores: &'a dyn Restores,
    tool: ToolPod<'a>,
}

impl<'a> Source<'a> {
    pub async fn open(ctx: &'a ScenarioContext, store: &'a Store) -> Result<Self, Error> {
        let tool = ToolPod::client(ctx, &Client::Store(store)).await?;
        Ok(Self { members: Members::new(ctx, store)?, restores: driver::for_store(store).restores(), tool })
    }

    pub fn name(&self) -> &'a str {
        &self.members.store.name.value
    }

    pub fn protocol(&self) -> &'static str {
        driver::for_store(self.members.store).protocol()
    }

    async fn run_agent(&self, command: &[&str]) -> Result<String, Unanswered> {
        self.tool.exec(&[&["store", self.protocol()], command].concat(), WITHIN).await
    }

    /// Writes a new test dataset, and then returns the store's contents.
    pub async fn seed(&self) -> Result<Contents, Unanswered> {
        let cycle = NEXT_CYCLE.fetch_add(CYCLES_PER_STORE, Ordering::Relaxed);
        self.run_agent(&["seed", "--cycle", &cycle.to_string()]).await?;
        self.contents().await
    }

    pub async fn contents(&self) -> Result<Contents, Unanswered> {
        let datasets = self.parse(&self.run_agent(&["contents"]).await?)?;
        // Ignore an inventory that cannot be read, since the backup procedure reports that error itself. Here the
        // inventory only helps to tell databases apart.
        let inventory = inventory::read(self.members.ctx, self.members.store, READ_WITHIN).await.unwrap_or_default();
        Ok(Contents { datasets, inventory })
    }

    /// Parses the output of the agent's command `contents` into the test dataset of each database. A kind of store
    /// without databases gets one entry with an empty name.
    pub fn parse(&self, printed: &str) -> Result<BTreeMap<String, Snapshot>, Unanswered> {
        let parsed = match self.restores.databases() {
            Some(_) => serde_json::from_str(printed),
            None => serde_json::from_str(printed).map(|only| [(String::new(), only)].into()),
        };
        parsed.map_err(|error| Unanswered::Unexpected(format!("cannot parse the agent's output: {error}")))
    }

    /// Runs the agent's command `supply`, which creates the objects, such as streams, that a backup Job did not find.
    /// Returns their names.
    pub async fn supply(&self, options: &[&str]) -> Result<Vec<String>, Error> {
        let printed = self.run_agent(&[&["supply"], options].concat()).await;
        let created = printed
            .and_then(|text| serde_json::from_str(&text).map_err(|error| Unanswered::Unexpected(error.to_string())));
        created.map_err(|why| Error::harness(format!("cannot create what the backup asks {} for: {why}", self.name())))
    }
}
