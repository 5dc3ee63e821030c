//! The settings of one step: how results describe it, and which limits apply.

use crate::clients::StatedLimits;
use crate::experiments::eviction::EMPTY_WITHIN;
use crate::experiments::schedule::{
    Calls, CallsAre, Fault, Limits, Placeholder, Step, StepCheck, WorkloadSet, without_namespace,
};
use gauntlet_findings::words::list;
use gauntlet_model::Situation;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::objective::Drain;
use std::collections::BTreeMap;
use std::time::Duration;

pub const DRAINED: Situation =
    Situation::planned("nodes-drained", "while nodes are drained", "while nodes are drained");
pub const MEMBER_DOWN: Situation = Situation::unplanned(
    "drained-with-member-down",
    "during a drain that began with a member down",
    "after a drain that began with a member down",
);
pub const REAPPLIED: Situation =
    Situation::planned("reapplied", "while the release is applied again", "after the release was applied again");
const API_AWAY: Situation =
    Situation::unplanned("api-away", "while the API server is down", "after the API server was down");
const DNS_AWAY: Situation = Situation::unplanned("dns-away", "during the DNS outage", "after the DNS outage");
const RELEASE_FAILED: Situation =
    Situation::planned("release-failed", "while bad releases are rolled out", "after the rollback of a bad release");
const RENEWED: Situation =
    Situation::planned("renewed", "while certificates are renewed", "after certificates were renewed");
const WORKERS_KILLED: Situation =
    Situation::unplanned("workers-killed", "while workers are killed", "after the loss of workers");
const ROLLED_BACK: Situation = Situation::planned("rolled-back", "during `helm rollback`", "after `helm rollback`");
const POWER_LOSS: Situation = Situation::unplanned("power-loss", "after a power loss", "after a power loss");

pub struct StepSettings {
    /// The id of the promise that the system recovers.
    pub promise: String,
    /// The situation with which the step's results are labelled, such as a node drain.
    pub situation: Situation,
    /// A more precise situation for the steady-state check, if there is one.
    pub recovers_from: Option<Situation>,
    pub recovers_within: Duration,
    pub drains_within: Duration,
    /// Limits in place of the judge's defaults.
    pub limits: Vec<StatedLimits>,
    /// The names of the pods that were chosen in advance as each fault's target, by the index of the fault.
    pub victims: BTreeMap<usize, Vec<String>>,
    /// What happens if a fault finds no target or has no proven effect. If `true`, only the step's remaining faults are
    /// skipped. If `false`, the whole experiment ends.
    pub may_skip_faults: bool,
}

impl StepSettings {
    pub fn new(deployment: OverlayContract<'_>, step: &Step, promise: &str, situation: Situation) -> Self {
        let steady_within = deployment.contract.steady_state.within;
        Self {
            promise: promise.to_owned(),
            recovers_from: None,
            recovers_within: step.recovers_within.unwrap_or(steady_within).0,
            // A drain that is blocked by a member that is down must also wait for that member to start again.
            drains_within: if situation == MEMBER_DOWN { EMPTY_WITHIN.max(steady_within.0) } else { EMPTY_WITHIN },
            situation,
            limits: stated(&step.services, promise),
            victims: BTreeMap::new(),
            may_skip_faults: false,
        }
    }

    /// Applies the contract's drain objective to the step. The objective's limits for clients assume a healthy system,
    /// so they are not applied to a drain that begins with a member down.
    pub(super) fn keep_to(&mut self, objective: &Drain) {
        if self.situation == DRAINED {
            let allowed = objective.unavailable_at_most.iter();
            self.limits.extend(
                allowed.map(|limit| StatedLimits::unavailability(&limit.of, &objective.promise, limit.window.0)),
            );
        } else if self.situation != MEMBER_DOWN {
            return;
        }
        self.promise.clone_from(&objective.promise);
        self.recovers_within = objective.within.0;
        self.drains_within = objective.within.0;
    }
}

/// Converts the limits in an experiment file to the judge's form.
pub(super) fn stated(services: &[Limits], promise: &str) -> Vec<StatedLimits> {
    let stated = |limits: &Limits| StatedLimits {
        subject: limits.name.value.clone(),
        promise: promise.to_owned(),
        unavailable_at_most: limits.unavailable_at_most.map(|limit| limit.0),
        errors_at_most: limits.errors_at_most,
    };
    services.iter().map(stated).collect()
}

/// The situation that a step's checks or its `placeholder` imply. Other steps are identified only by their number.
pub(super) fn situation(step: &Step, placeholder: Option<&Placeholder>) -> Option<Situation> {
    let fault = &step.faults.first()?.fault;
    let names =
        || list(&fault.workloads().into_iter().map(|name| without_namespace(name).to_owned()).collect::<Vec<_>>());
    Some(match (fault, placeholder) {
        (Fault::ExhaustPdbs, _) => DRAINED,
        (_, Some(Placeholder::MemberAndNode)) => MEMBER_DOWN,
        (Fault::Kill(_), Some(Placeholder::Workloads(WorkloadSet::All))) => Situation::PodsKilled,
        (Fault::Kill(_), Some(Placeholder::Workloads(WorkloadSet::EachApplication))) => Situation::described(
            "crashes",
            format!("while {} crashes", names()),
            format!("after crashes of {}", names()),
        ),
        _ if step.has(StepCheck::InterruptedRunsRepeated) => WORKERS_KILLED,
        _ if step.has(StepCheck::SyncedWritesKept) => POWER_LOSS,
        (_, None) if step.checks.is_empty() && step.faults.len() > 1 => return None,
        (Fault::Reapply, _) => REAPPLIED,
        (Fault::Upgrade, _) => Situation::Upgraded,
        (Fault::HelmRollback, _) => ROLLED_BACK,
        (_, None) if step.checks.is_empty() => return None,
        (Fault::ApiOutage | Fault::ApiOutageAfterKill(_), _) => API_AWAY,
        (Fault::DnsOutage, _) => DNS_AWAY,
        (Fault::Calls(_), _) => of_calls(&step.calls().collect::<Vec<_>>())?,
        (Fault::FillVolumesOf(_), _) => {
            let volumes = format!("the volumes of {}", names());
            Situation::described(
                "volumes-full",
                format!("while {volumes} are full"),
                format!("after {volumes} were full"),
            )
        }
        (Fault::Restart(_), _) => Situation::Restarted,
        (Fault::BadRelease(_) | Fault::FailMigrations, _) => RELEASE_FAILED,
        (Fault::RenewCertificate(_), _) => RENEWED,
        (Fault::CpuLoad(_) | Fault::LoadBelowTarget(_), _) => crate::experiments::autoscaler::LOADED,
        (Fault::ModerateCpuLoad(_), _) => crate::experiments::autoscaler::SCALED_DOWN,
        _ => return None,
    })
}

/// The situation for disturbed calls. The first entry decides which kind of disturbance is named.
pub(super) fn of_calls(calls: &[&Calls]) -> Option<Situation> {
    let ends = |calls: &&Calls| format!("from {} to {}", without_namespace(&calls.from), without_namespace(&calls.to));
    let ends = list(&calls.iter().map(ends).collect::<Vec<_>>());
    let (kind, what, how) = match calls.first()?.are {
        CallsAre::Delayed(delay) => ("dependency-slow", "calls", format!("delayed by {delay}")),
        CallsAre::Lossy(_) => ("dependency-slow", "connections", "lossy".to_owned()),
        CallsAre::Refused => ("dependency-away", "connections", "refused".to_owned()),
        CallsAre::Unanswered => ("dependency-away", "connections", "unanswered".to_owned()),
        CallsAre::Reset => ("dependency-away", "connections", "reset".to_owned()),
    };
    Some(Situation::described(
        kind,
        format!("while {what} {ends} are {how}"),
        format!("after {what} {ends} were {how}"),
    ))
}
