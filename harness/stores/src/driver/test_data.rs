//! Store-specific behavior of the agent's test dataset commands: `fill`, `dump` and `probe`.

use super::members::Members;
use async_trait::async_trait;
use gauntlet_cluster::exec::Unanswered;
use gauntlet_cluster::poll::NotYet;
use gauntlet_findings::Finding;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::dataset::Snapshot;

/// A pod that runs Gauntlet's agent, and connects to a store in the same way as the store's clients.
#[async_trait]
pub trait Agent: Sync {
    fn members(&self) -> Members<'_>;

    /// Runs a command of the store's protocol once, with the driver's [arguments](TestData::arguments),
    /// and returns its output.
    async fn run(&self, command: &str) -> Result<String, Unanswered>;

    /// The store's view of its voting peers.
    async fn peers(&self) -> Result<String, Unanswered>;
}

/// The test dataset in one kind of store. Errors are what the store or its client reported.
#[async_trait]
pub trait TestData: Sync {
    /// Why the dataset cannot be used in this store.
    fn obstacle(&self, _store: &Store) -> Option<Finding> {
        None
    }

    /// Extra arguments for an agent command. `load` is the prefix of the names of the scenario's clients.
    fn arguments(&self, _command: &str, _load: &str) -> Vec<String> {
        vec![]
    }

    /// Inspects the dataset right after it was written. Describes what is missing if the dataset is too incomplete for
    /// a meaningful comparison later.
    fn gap(&self, _filled: &Snapshot) -> Option<String> {
        None
    }

    /// Checks that every part of the store accepts writes.
    async fn takes_data(&self, agent: &dyn Agent) -> Result<(), NotYet> {
        Ok(agent.run("probe").await.map(drop)?)
    }

    /// Checks that the store has settled after a restore: no member is loading, replaying a log or catching up.
    async fn is_at_rest(&self, agent: &dyn Agent) -> Result<(), NotYet> {
        self.takes_data(agent).await
    }

    /// The names of the streams that replace the placeholder `{stream}` in the file names of a backup.
    fn streams(&self) -> &[String] {
        &[]
    }

    /// Whether the store supports point-in-time recovery. If so, the agent has the command `moment` for it.
    fn recovers_to_moment(&self) -> bool {
        false
    }
}
