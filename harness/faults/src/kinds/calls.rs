//! `calls`: disturbs the calls of one workload to another. The module [`traffic`](crate::traffic) injects, proves and
//! heals that, as for all faults of the network.

use crate::kind::{Hits, Injection, Kind, Properties, Site};
use crate::target::{ONLY_NAMES, Target, Targets};
use crate::traffic::DisturbTraffic;
use crate::victims::{self, without_namespace};
use async_trait::async_trait;
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_cluster::live::LiveContext;
use gauntlet_cluster::ready::is_finished;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::traffic::{self, Party, TrafficFault};
use gauntlet_findings::Error;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::words::list;
use gauntlet_manifests::{Manifest, Manifests};
use gauntlet_model::contract::objective::Percent;
use gauntlet_model::{Capability, Situation};
use kube::ResourceExt;
use schemars::JsonSchema;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::time::Duration;

/// The longest delay that a `calls` fault may add.
const LONGEST_DELAY: Duration = Duration::from_secs(600);

/// The calls from all pods of some workloads to all pods of others, including pods that start during the fault.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Calls {
    /// The workloads that call.
    pub from: Targets,
    /// The workloads that are called.
    pub to: Targets,
    /// The ports of the called pods. Defaults to all ports that they declare.
    #[serde(default)]
    pub ports: Vec<u16>,
    /// What happens to the calls.
    pub are: CallsAre,
}

/// What happens to calls.
#[derive(Debug, Clone, Copy, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
pub enum CallsAre {
    /// New connections are refused, and open ones reset.
    Refused,
    /// All packets are dropped.
    Unanswered,
    /// Connections are reset when they are used.
    Reset,
    /// Each packet is delayed by this time.
    Delayed(HumanDuration),
    /// This share of the packets is dropped, from 1% to 100%.
    Lossy(Percent),
}

#[async_trait]
impl Kind for Calls {
    fn properties(&self) -> Properties {
        let needs =
            if matches!(self.are, CallsAre::Delayed(_)) { Capability::DelayTraffic } else { Capability::ShapeNetwork };
        Properties::new(Hits::Other).has(Effect::CallsDisturbed).needs(needs).during(self.situation_with(&[]))
    }

    fn workloads(&self) -> Vec<&str> {
        self.ends().filter_map(Target::workload).collect()
    }

    fn problem(&self) -> Option<&'static str> {
        match self.are {
            _ if !self.ends().all(Target::may_be_whole) => Some(ONLY_NAMES),
            CallsAre::Delayed(delay) if delay.0.is_zero() || delay.0 > LONGEST_DELAY => {
                Some("a delay is from 1ms to 10m")
            }
            _ if self.ports.contains(&0) => Some("a port is from 1 to 65535"),
            CallsAre::Lossy(share) if share.0 < 1.0 => Some("a loss is from 1% to 100%"),
            _ => None,
        }
    }

    async fn prepare(&self, site: Site<'_>) -> Result<Injection, Error> {
        let parts = self.pairs().map(|(from, to)| self.between(site.ctx, from, to));
        Ok(Injection::of(parts.collect::<Result<Vec<_>, _>>()?))
    }
}

impl Calls {
    pub fn new(from: String, to: String, ports: Vec<u16>, are: CallsAre) -> Self {
        Self { from: Target::One(from).into(), to: Target::One(to).into(), ports, are }
    }

    fn ends(&self) -> impl Iterator<Item = &Target> {
        self.from.0.iter().chain(&self.to.0)
    }

    /// The name of each caller with that of each callee.
    pub fn pairs(&self) -> impl Iterator<Item = (&str, &str)> {
        self.from.names().flat_map(|from| self.to.names().map(move |to| (from, to)))
    }

    fn between(&self, ctx: &LiveContext, from: &str, to: &str) -> Result<DisturbTraffic, Error> {
        let caller = victims::workload(ctx, from)?;
        let callee = victims::workload(ctx, to)?;
        let effect = match self.are {
            CallsAre::Refused => traffic::Effect::Refuse,
            CallsAre::Unanswered => traffic::Effect::Partition,
            CallsAre::Reset => traffic::Effect::Reset,
            CallsAre::Delayed(delay) => traffic::Effect::Delay { ms: delay.0.as_millis() as u32 },
            CallsAre::Lossy(share) => traffic::Effect::Loss { percent: share.0.round() as u8 },
        };
        // A refusal or reset applies in both directions, so that both ends of a connection are reset.
        let both_ways = matches!(self.are, CallsAre::Refused | CallsAre::Reset);
        let ports =
            if self.ports.is_empty() { declared_ports(ctx, &callee) } else { self.ports.iter().copied().collect() };
        let fault = TrafficFault {
            from: parties(ctx, &caller),
            to: parties(ctx, &callee),
            both_ways,
            ports: Vec::from_iter(ports),
            effect,
        };
        Ok(DisturbTraffic::new(fault).following(vec![caller], vec![callee]))
    }

    /// The situation while these calls and `others` are disturbed. It names only what happens to these.
    pub fn situation_with(&self, others: &[&Self]) -> Situation {
        let ends = |(from, to)| format!("from {} to {}", without_namespace(from), without_namespace(to));
        let ends = list(&[self].iter().chain(others).flat_map(|calls| calls.pairs()).map(ends).collect::<Vec<_>>());
        let (kind, what, how) = match self.are {
            CallsAre::Delayed(delay) => ("dependency-slow", "calls", format!("delayed by {delay}")),
            CallsAre::Lossy(_) => ("dependency-slow", "connections", "lossy".to_owned()),
            CallsAre::Refused => ("dependency-away", "connections", "refused".to_owned()),
            CallsAre::Unanswered => ("dependency-away", "connections", "unanswered".to_owned()),
            CallsAre::Reset => ("dependency-away", "connections", "reset".to_owned()),
        };
        Situation::described(kind, format!("while {what} {ends} are {how}"), format!("after {what} {ends} were {how}"))
    }
}

/// All ports that the pods of a workload declare.
pub fn declared_ports(ctx: &LiveContext, callee: &WorkloadRef) -> BTreeSet<u16> {
    let all = Manifest::rendered(ctx.deployed_objects());
    let manifests = Manifests::new(&all);
    let found = manifests
        .workloads
        .iter()
        .filter(|workload| (workload.namespace, workload.name) == (&callee.namespace, &callee.name));
    found.flat_map(|workload| manifests.ports(workload)).map(|(_, port)| port).collect()
}

/// The current pods of a workload.
pub(super) fn parties(ctx: &LiveContext, workload: &WorkloadRef) -> Vec<Party> {
    let snapshot = ctx.view().snapshot();
    let staying = workload.pods(&snapshot).filter(|pod| pod.metadata.deletion_timestamp.is_none() && !is_finished(pod));
    staying.map(|pod| Party::pod(&workload.namespace, pod.name_any())).collect()
}
