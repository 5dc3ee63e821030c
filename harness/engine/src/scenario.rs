//! The [`Scenario`] trait.

use crate::context::ScenarioContext;
use futures::future::BoxFuture;
use gauntlet_cluster::host::programs::Tool;
use gauntlet_core::contract::Deployment;
use gauntlet_core::lint::Refusals;
use gauntlet_core::{CheckResult, Error, Finding, Info};
use serde_json::Value;

/// One experiment, generic over contracts: it knows no system by name.
pub trait Scenario: RunBoxed + Send + Sync {
    fn info(&self) -> Info;

    /// Checks whether this scenario applies to the deployment.
    ///
    /// # Errors
    /// The reason why it does not apply, with which the scenario is skipped.
    fn applies(&self, deployment: Deployment<'_>) -> Result<(), Finding>;

    /// Whether the scenario needs a contract. Other scenarios also run on plain manifests.
    fn needs_contract(&self) -> bool {
        true
    }

    /// Whether the scenario is part of the smoke test: it is quick, and most broken deployments fail it.
    fn is_smoke_test(&self) -> bool {
        false
    }

    /// Whether runs without a contract, which should finish within minutes, omit the scenario unless it is selected.
    fn takes_long(&self) -> bool {
        false
    }

    /// Whether it expects pods to move to another worker node. It is skipped on a cluster with only one.
    fn needs_second_node(&self, _deployment: Deployment<'_>) -> bool {
        false
    }

    /// Whether it runs the contract's migration, whose source overlay is then the default of `--from`.
    fn migrates(&self) -> bool {
        false
    }

    /// Whether the scenario only observes the deployment: it injects no fault, and replaces and loads no pod.
    fn disturbs_nothing(&self) -> bool {
        false
    }

    /// The programs that it runs beside the system. A run installs only those of its scenarios.
    fn tools(&self) -> &'static [Tool] {
        &[]
    }

    /// Whether [`Self::check_manifests`] uses its `refusals`, for which an API server is started.
    fn asks_api_server(&self) -> bool {
        false
    }

    /// Checks the rendered manifests alone. A scenario that returns results needs no cluster and is never run on one.
    fn check_manifests(
        &self,
        _deployment: Deployment<'_>,
        _objects: &[Value],
        _refusals: &Refusals,
    ) -> Option<Vec<CheckResult>> {
        None
    }

    /// Runs the scenario. Observations are recorded in the context and determine the verdict. The system starts in its
    /// steady state. The engine heals faults that are still open at the end.
    ///
    /// # Errors
    /// The scenario could not be judged. A broken promise is a result, not an error.
    fn run(&self, ctx: &ScenarioContext) -> impl Future<Output = Result<(), Error>> + Send
    where
        Self: Sized;
}

/// [`Scenario::run`] for trait objects; every scenario has it.
///
/// `#[async_trait]` would do the same, but its lifetime bounds keep the compiler from remembering which types are `Send`
/// (rust-lang/rust#87012), which doubles the time in which scenarios are compiled.
pub trait RunBoxed {
    fn run_boxed<'a>(&'a self, ctx: &'a ScenarioContext) -> BoxFuture<'a, Result<(), Error>>;
}

impl<S: Scenario> RunBoxed for S {
    fn run_boxed<'a>(&'a self, ctx: &'a ScenarioContext) -> BoxFuture<'a, Result<(), Error>> {
        Box::pin(self.run(ctx))
    }
}
