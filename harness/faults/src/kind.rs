//! What each kind of fault says about itself, and how it becomes disturbances of a cluster.

use crate::Disturbance;
use crate::pods::{ContainerId, PodId};
use crate::target::Targets;
use crate::victims::{Victim, ready_workloads};
use async_trait::async_trait;
use futures::future::BoxFuture;
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::traffic::Party;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_model::{Capability, Situation};
use gauntlet_stores::clients::tool::ToolPod;
use std::collections::BTreeSet;
use std::sync::Arc;

findings! {
    pub NoReadyWorkload = "no-ready-workload" => "no workload has long-running pods that are ready";
}

/// One kind of fault. The type that implements this is what follows the fault's key in a file.
#[async_trait]
pub trait Kind: Sync {
    fn properties(&self) -> Properties;

    /// The targets that the fault hits. [`targets_in`] implements this method and the next.
    fn targets(&self) -> Option<&Targets> {
        None
    }

    fn targets_mut(&mut self) -> Option<&mut Targets> {
        None
    }

    /// The targets from which the fault separates its own.
    fn other_side(&self) -> Option<&Targets> {
        None
    }

    /// The workloads that the fault names without a target.
    fn workloads(&self) -> Vec<&str> {
        vec![]
    }

    /// Why these keys cannot work on any deployment.
    fn problem(&self) -> Option<&'static str> {
        None
    }

    /// The workloads that the fault can hit, which `$all` and `$each` stand for.
    async fn reach(&self, ctx: &LiveContext) -> Result<Reach, Error> {
        Ok(some(ready_workloads(ctx), NoReadyWorkload))
    }

    /// Does what has to precede all faults of the step. A pod that it returns is removed after them.
    async fn before_step<'a>(&self, _ctx: &'a LiveContext) -> Result<Option<ToolPod<'a>>, Error> {
        Ok(None)
    }

    /// Says what is injected, now that the victims are chosen.
    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error>;
}

/// Implements [`Kind::targets`] and [`Kind::targets_mut`] with this field.
macro_rules! targets_in {
    ($field:tt) => {
        fn targets(&self) -> Option<&Targets> {
            Some(&self.$field)
        }

        fn targets_mut(&mut self) -> Option<&mut Targets> {
            Some(&mut self.$field)
        }
    };
}
pub(crate) use targets_in;

/// What the targets of a fault stand for.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Hits {
    Pods,
    Nodes,
    Workloads,
    /// The fault has no targets.
    Other,
}

/// What is known of a fault without a cluster.
pub struct Properties {
    pub hits: Hits,
    pub effect: Effect,
    /// Whether the fault stays in place until it is healed.
    pub lasts: bool,
    /// Whether the fault keeps the main process of its pods from running.
    pub suspends: bool,
    pub needs: Option<Capability>,
    /// How results describe a step that begins with this fault.
    pub situation: Option<Situation>,
}

impl Properties {
    pub fn new(hits: Hits) -> Self {
        Self { hits, effect: Effect::Other, lasts: true, suspends: false, needs: None, situation: None }
    }

    pub fn suspends(self) -> Self {
        Self { suspends: true, ..self }
    }

    pub fn during(self, situation: Situation) -> Self {
        Self { situation: Some(situation), ..self }
    }

    /// What the fault does, as checks see it.
    pub fn has(self, effect: Effect) -> Self {
        Self { effect, ..self }
    }

    /// The fault happens once, and leaves nothing to heal.
    pub fn at_once(self) -> Self {
        Self { lasts: false, ..self }
    }

    /// The fault is possible only on a cluster with this capability.
    pub fn needs(self, capability: Capability) -> Self {
        Self { needs: Some(capability), ..self }
    }
}

/// Workloads, or why there are none. The list may be empty if results already give the reason.
pub type Reach = Result<Vec<WorkloadRef>, Finding>;

/// The workloads, or the reason if there are none.
pub fn some(workloads: Vec<WorkloadRef>, reason: impl Into<Finding>) -> Reach {
    if workloads.is_empty() { Err(reason.into()) } else { Ok(workloads) }
}

/// Where a fault is about to be injected.
#[derive(Clone, Copy)]
pub struct Site<'a> {
    pub ctx: &'a LiveContext,
    pub runner: &'a dyn Runner,
    pub chosen: &'a Chosen,
}

impl Site<'_> {
    pub(crate) fn pods(self) -> Vec<PodId> {
        self.chosen.victims.iter().map(|victim| PodId::from_pod(&victim.pod)).collect()
    }

    /// The main container of each victim.
    pub(crate) fn containers(self) -> impl Iterator<Item = ContainerId> {
        self.chosen.victims.iter().map(|victim| victim.main_container(self.ctx))
    }
}

/// What the targets of a fault stand for when it begins.
#[derive(Clone)]
pub struct Chosen {
    pub victims: Vec<Victim>,
    /// The pods of [`Kind::other_side`].
    pub other_side: Vec<Victim>,
    pub nodes: Vec<String>,
    pub workloads: Vec<WorkloadRef>,
}

/// What only the runner of an experiment knows or can do.
#[async_trait]
pub trait Runner: Sync {
    /// The workloads that these workloads call.
    async fn callees(&self, callers: &BTreeSet<WorkloadRef>) -> Result<Vec<WorkloadRef>, Error>;

    /// The pods of Gauntlet's clients.
    fn clients(&self) -> Vec<Party>;

    /// Creates what a release needs, and returns how to apply it.
    async fn release(&self, which: WhichRelease) -> Result<PreparedRelease, Error>;
}

#[derive(Clone, Copy)]
pub enum WhichRelease {
    Deployed,
    /// The revision of the charts before the last time that the deployed release was applied.
    RolledBack,
    Next,
}

pub struct PreparedRelease {
    /// Applies the release, and returns whether that has succeeded.
    pub apply: Box<dyn Fn() -> BoxFuture<'static, bool> + Send + Sync>,
    pub workloads: Vec<WorkloadRef>,
}

/// The parts of a fault, which are injected together, and the work that follows.
#[derive(Default)]
pub struct Injection {
    pub parts: Vec<Arc<dyn Disturbance>>,
    pub work: Option<Work>,
    /// The namespace and the name of each Deployment whose rollout is undone before the parts are healed.
    pub rolled_back: Vec<(String, String)>,
}

impl Injection {
    pub(crate) fn of(parts: impl IntoIterator<Item = impl Disturbance + 'static>) -> Self {
        let parts = parts.into_iter().map(|part| Arc::new(part) as Arc<dyn Disturbance>);
        Self { parts: parts.collect(), ..Self::default() }
    }

    pub(crate) fn then(self, work: Work) -> Self {
        Self { work: Some(work), ..self }
    }
}

/// The work that follows the injection of some faults, such as the evictions of a drain. The fault lasts until its work
/// is done.
pub enum Work {
    /// Evict the pods from these cordoned nodes.
    Evictions(Vec<String>),
    /// Evict pods until every PDB refuses a further eviction.
    Exhaustion,
    /// Wait until the deployed release is up again.
    Release,
    /// Make the next release the deployed release, and wait until it is up.
    Upgrade,
    /// Wait until this Job has finished. The Job is allowed to fail, since other faults may be in place.
    Job { namespace: String, name: String },
}
