//! What a scenario is.

use crate::context::ScenarioContext;
use futures::future::BoxFuture;
use gauntlet_core::contract::Deployment;
use gauntlet_core::{CheckResult, Error, Info};
use serde_json::Value;

/// One experiment, generic over contracts: it knows no system by name.
pub trait Scenario: RunBoxed + Send + Sync {
    fn info(&self) -> Info;

    /// Whether the deployment has what this is about.
    ///
    /// # Errors
    /// Why it does not apply; the scenario is skipped with these words.
    fn applies(&self, deployment: Deployment<'_>) -> Result<(), String>;

    /// Whether it checks what only a contract can promise. Others judge also deployments that have none.
    fn needs_contract(&self) -> bool {
        true
    }

    /// Whether it is a part of the smoke test: quick, and most deployments that are broken fail it.
    fn is_smoke_test(&self) -> bool {
        false
    }

    /// Whether runs of manifests without a contract leave it out unless it is asked for: they are to end within minutes.
    fn takes_long(&self) -> bool {
        false
    }

    /// Whether it runs the contract's migration, whose source overlay is then the default of `--from`.
    fn migrates(&self) -> bool {
        false
    }

    /// Whether it only looks at the deployment as it is: it injects no fault, and replaces and loads no pod.
    fn disturbs_nothing(&self) -> bool {
        false
    }

    /// What the rendered manifests alone decide. A scenario that returns results needs no cluster and is never run on one.
    fn check_manifests(&self, _deployment: Deployment<'_>, _objects: &[Value]) -> Option<Vec<CheckResult>> {
        None
    }

    /// Runs it. What is seen goes into the context, and the verdict follows from it. The system is in its steady state when
    /// this begins. Faults still open when it ends are healed by the engine.
    ///
    /// # Errors
    /// What keeps it from being judged. A broken promise is no error but a result.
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
