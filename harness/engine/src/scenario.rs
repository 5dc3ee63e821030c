//! The [`Scenario`] trait, and the [`Plan`]s that a scenario makes for a deployment.

use crate::context::{InspectionContext, ScenarioContext};
use crate::trials::Trials;
use futures::future::BoxFuture;
use gauntlet_cluster::host::programs::Tool;
use gauntlet_findings::{Error, Finding};
use gauntlet_manifests::admission::Answers;
use gauntlet_model::Capability;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::section::Section;
use gauntlet_recording::scenario::ClusterNeed;
use gauntlet_recording::{CheckResult, Info, Subject};
use serde_json::Value;
use std::collections::BTreeSet;

/// One kind of test. A scenario works from the contract, and has no code that is specific to one system.
pub trait Scenario: Send + Sync {
    fn info(&self) -> Info;

    /// Returns one plan for each subject that the scenario tests in the deployment, such as each store. The plans run
    /// one after the other.
    ///
    /// # Errors
    /// The reason why there is no subject. The scenario is skipped with this reason.
    fn plan<'a>(&'a self, deployment: OverlayContract<'a>) -> Result<Vec<Plan<'a>>, Finding>;

    /// Whether the scenario may find something to test once the running stores have been queried, although the
    /// manifests show nothing. If so, the scenario gets a cluster even without a plan, and is planned again with the
    /// confirmed stores.
    fn awaits_answers(&self, _deployment: OverlayContract<'_>) -> bool {
        false
    }

    /// Returns `Some` if the scenario runs repeatedly with a different plan each time, as a search does.
    fn trials(&self) -> Option<&dyn Trials> {
        None
    }

    /// The section of the contract that configures this scenario.
    fn section(&self) -> Option<Section> {
        None
    }

    /// Optional capabilities that some plans use on this deployment. The scenario is not skipped if they are missing.
    fn further_needs(&self, _deployment: OverlayContract<'_>) -> Vec<Capability> {
        vec![]
    }

    /// The cluster that the scenario needs for this deployment, given whether the run has a previous release.
    fn cluster(&self, _deployment: OverlayContract<'_>, _has_previous: bool) -> ClusterNeed {
        self.info().cluster
    }

    /// Whether [`Self::cluster`] can ask for the previous release, so that `--from` affects the scenario.
    fn may_upgrade(&self) -> bool {
        self.info().cluster == ClusterNeed::PreviousRelease
    }

    /// Describes state left by earlier, healed faults that would affect this scenario's result, such as changed roles
    /// of store members. If there is any, the system is deployed again. Results recorded in the context are discarded.
    fn leftover<'a>(&'a self, _ctx: &'a ScenarioContext) -> BoxFuture<'a, Option<String>> {
        Box::pin(async { None })
    }

    /// Whether the scenario expects pods to move to another worker node. If so, it is skipped on a cluster with one
    /// worker.
    fn needs_second_node(&self, _deployment: OverlayContract<'_>) -> bool {
        false
    }

    /// The programs that the scenario runs alongside the system. A run installs only the tools of its scenarios.
    fn tools(&self) -> &'static [Tool] {
        &[]
    }

    /// Whether [`Self::check_manifests`] needs an API server. If so, the engine starts one.
    fn asks_api_server(&self, _deployment: OverlayContract<'_>, _objects: &[Value]) -> bool {
        false
    }

    /// Whether [`Self::check_manifests`] gets the objects of charts as Helm has installed them.
    /// A system with a chart is then deployed first.
    fn checks_installed_charts(&self) -> bool {
        false
    }

    /// Checks the rendered manifests alone. A scenario that returns results is never run on a cluster.
    fn check_manifests(
        &self,
        _deployment: OverlayContract<'_>,
        _objects: &[Value],
        _answers: &Answers,
    ) -> Option<Vec<CheckResult>> {
        None
    }
}

type Work<'a> = Box<dyn FnOnce(&'a ScenarioContext) -> BoxFuture<'a, Result<(), Error>> + Send + 'a>;

/// What a scenario will do to one subject, and which promises it checks by doing so.
pub struct Plan<'a> {
    /// `None` stands for the whole deployment.
    pub subject: Option<Subject>,
    /// The promises that the plan checks. A promise passes only once every scenario that plans to check it has passed
    /// it.
    pub promises: BTreeSet<String>,
    pub(crate) work: Result<Work<'a>, Finding>,
    pub(crate) is_untestable: bool,
}

impl<'a> Plan<'a> {
    /// A plan that runs `work`, which records its observations in the context. The system starts in its steady state,
    /// and the engine heals faults that are still active at the end. `work` returns an error only if it could not test
    /// the subject; a failed check is recorded as a result.
    pub fn new<F>(work: impl FnOnce(&'a ScenarioContext) -> F + Send + 'a) -> Self
    where
        F: Future<Output = Result<(), Error>> + Send + 'a,
    {
        Self {
            subject: None,
            promises: BTreeSet::new(),
            is_untestable: false,
            work: Ok(Box::new(|ctx| Box::pin(work(ctx)))),
        }
    }

    /// As [`Self::new`], for `work` that injects no fault and rolls out no release.
    pub fn inspection<F>(work: impl FnOnce(&'a InspectionContext) -> F + Send + 'a) -> Self
    where
        F: Future<Output = Result<(), Error>> + Send + 'a,
    {
        Self::new(|ctx| work(ctx))
    }

    /// A plan for a subject to which the scenario applies, but which cannot be tested: see
    /// [`crate::ResultContext::cannot_test`].
    pub fn untestable(why: impl Into<Finding>) -> Self {
        Self { is_untestable: true, ..Self::impossible(why) }
    }

    /// A plan for a subject that lacks what the scenario tests, such as replicas. Its promises are not evaluated.
    pub fn impossible(why: impl Into<Finding>) -> Self {
        Self { subject: None, promises: BTreeSet::new(), is_untestable: false, work: Err(why.into()) }
    }

    #[must_use]
    pub fn about(self, subject: Subject) -> Self {
        Self { subject: Some(subject), ..self }
    }

    /// Adds the ids of promises that the plan checks.
    #[must_use]
    pub fn judges(mut self, promises: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        self.promises.extend(promises.into_iter().map(|promise| promise.as_ref().to_owned()));
        self
    }

    /// Why the subject cannot be tested, if it is [impossible](Self::impossible) or [untestable](Self::untestable).
    pub fn obstacle(&self) -> Option<&Finding> {
        self.work.as_ref().err()
    }
}

/// Collects plans into the result of [`Scenario::plan`].
///
/// # Errors
/// If there is no plan, the error is the argument `none`. If all plans are impossible, it is the first plan's obstacle.
pub fn any_of<'a>(
    plans: impl IntoIterator<Item = Plan<'a>>,
    none: impl Into<Finding>,
) -> Result<Vec<Plan<'a>>, Finding> {
    let plans: Vec<Plan<'a>> = plans.into_iter().collect();
    if plans.iter().any(|plan| plan.obstacle().is_none() || plan.is_untestable) {
        return Ok(plans);
    }
    Err(plans.first().and_then(Plan::obstacle).cloned().unwrap_or_else(|| none.into()))
}
