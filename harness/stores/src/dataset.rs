//! Writes, reads and deletes the *test dataset* in a store of any kind. This is known data with which a restore is
//! checked. Each version of the dataset is a numbered *cycle*.

use crate::clients::Client;
use crate::clients::client::Session;
use crate::clients::tool::ToolPod;
use crate::driver::test_data::{Agent, TestData};
use crate::driver::{self, Members};
use async_trait::async_trait;
use gauntlet_cluster::exec::Unanswered;
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::poll::NotYet;
use gauntlet_findings::Error;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::dataset::Snapshot;
use gauntlet_recording::dataset::tables::RecoveryMoment;
use serde::de::DeserializeOwned;
use std::fmt::Display;
use std::time::Duration;

const ANSWERS_WITHIN: Duration = Duration::from_secs(90);

/// Writes, reads and deletes the test dataset, from a pod of its own.
pub struct TestDataset<'a> {
    members: Members<'a>,
    tool: ToolPod<'a>,
    data: &'a dyn TestData,
}

impl<'a> TestDataset<'a> {
    /// # Errors
    /// The store has no workload, or the pod does not start.
    pub async fn open(ctx: &'a LiveContext, store: &'a Store) -> Result<Self, Error> {
        let members = Members::new(ctx, store)?;
        let tool = ToolPod::client(ctx, &Client::Store(store)).await?;
        Ok(Self { members, tool, data: driver::for_store(store).test_data() })
    }

    /// The agent's arguments for a command.
    fn agent_args(&self, command: &str, options: &[&str]) -> Vec<String> {
        let args = ["store", driver::for_store(self.members.store).protocol(), command]
            .into_iter()
            .chain(options.iter().copied());
        let load = Session::prefix(&format!("{}-load", self.members.ctx.slug));
        args.map(str::to_owned).chain(self.data.arguments(command, &load)).collect()
    }

    async fn run_agent(&self, command: &str, options: &[&str], within: Duration) -> Result<String, Unanswered> {
        let args = self.agent_args(command, options);
        self.tool.exec(&args.iter().map(String::as_str).collect::<Vec<_>>(), within).await
    }

    fn error(&self, doing: &str, why: impl Display) -> Error {
        Error::harness(format!("cannot {doing} {}: {why}", self.members.store.name.value))
    }

    /// Writes the data of a cycle to every part of the store. Returns a summary.
    ///
    /// # Errors
    /// The write fails, or the store lacks some of the data afterwards.
    pub async fn fill(&self, cycle: u32) -> Result<String, Error> {
        let failed = |why: String| self.error("write the test dataset to", why);
        self.run_agent("fill", &["--cycle", &cycle.to_string()], ANSWERS_WITHIN)
            .await
            .map_err(|why| failed(why.to_string()))?;
        let filled = self.read().await?;
        let is_empty = filled.is_empty().then(|| "it has none of what was just written".to_owned());
        is_empty.or_else(|| self.data.gap(&filled)).map_or_else(|| Ok(filled.summary()), |why| Err(failed(why)))
    }

    /// Reads the test dataset.
    ///
    /// # Errors
    /// Part of the test dataset could not be read. The error is the message of the store's client.
    pub async fn dump(&self) -> Result<Snapshot, Unanswered> {
        let args = self.agent_args("dump", &[]);
        parsed(&self.tool.exec_read_only(&args.iter().map(String::as_str).collect::<Vec<_>>(), ANSWERS_WITHIN).await?)
    }

    /// Reads the test dataset like [`Self::dump`], but treats a failure as an error of Gauntlet. Use this when no fault
    /// could explain a failure.
    ///
    /// # Errors
    /// Part of the test dataset could not be read.
    pub async fn read(&self) -> Result<Snapshot, Error> {
        self.dump().await.map_err(|why| self.error("read the data of", why))
    }

    /// Deletes all data with the store's own commands.
    pub async fn wipe(&self) -> Result<(), Error> {
        self.run("wipe").await.map(drop).map_err(|why| self.error("delete the data of", why))
    }

    /// Succeeds if every part of the store accepts writes.
    ///
    /// # Errors
    /// A part of the store accepts no writes.
    pub async fn takes_data(&self) -> Result<(), NotYet> {
        self.data.takes_data(self).await
    }

    /// Succeeds if the store has finished loading and catching up after a restore.
    ///
    /// # Errors
    /// The store is still loading or catching up, or its state could not be read. The message says which.
    pub async fn is_at_rest(&self) -> Result<(), NotYet> {
        self.data.is_at_rest(self).await
    }

    /// Returns the store's current time, for use as the target of a point-in-time recovery. Waits up to `within` for
    /// the store to archive its log up to that time.
    ///
    /// # Errors
    /// The store does not report its time or the state of its log.
    pub async fn moment(&self, within: Duration) -> Result<RecoveryMoment, Error> {
        let printed = self
            .run_agent("moment", &["--within-seconds", &within.as_secs().to_string()], within + ANSWERS_WITHIN)
            .await;
        printed.and_then(|text| parsed(&text)).map_err(|why| self.error("determine the archived log of", why))
    }
}

#[async_trait]
impl Agent for TestDataset<'_> {
    fn members(&self) -> Members<'_> {
        self.members
    }

    async fn run(&self, command: &str) -> Result<String, Unanswered> {
        self.run_agent(command, &[], ANSWERS_WITHIN).await
    }

    async fn peers(&self) -> Result<String, Unanswered> {
        self.tool.exec_read_only(&["control", "peers"], ANSWERS_WITHIN).await
    }
}

fn parsed<T: DeserializeOwned>(text: &str) -> Result<T, Unanswered> {
    serde_json::from_str(text)
        .map_err(|error| Unanswered::Unexpected(format!("cannot parse the agent's output: {error}")))
}
