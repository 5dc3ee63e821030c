//! Experiments that a contract describes: faults, what happens while they last, and what must hold.

use gauntlet_core::contract::check::Validation;
use gauntlet_core::contract::model::ManifestName;
use gauntlet_core::contract::objective::Percent;
use gauntlet_core::contract::reference::{OverlayFilter, Ref};
use gauntlet_core::contract::section::Entry;
use gauntlet_core::contract::user_test::passes_own_tests;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::yaml::Located;
use serde::Deserialize;
use std::time::Duration;

/// The longest delay of calls.
const LONGEST_DELAY: Duration = Duration::from_secs(600);

/// Half of the time limit of an experiment.
const LONGEST_WAIT: Duration = Duration::from_secs(1800);

/// Steps of faults under the load of all clients. After each step, pods and clients must recover.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(rename = "Experiment")]
pub struct Described {
    /// The name in reports.
    pub name: Located<String>,
    /// The steps, in order.
    pub steps: Vec<Step>,
    /// The id of the promise that this entry is checked for. Without it, it counts for a built-in expectation.
    #[serde(default = "passes_own_tests")]
    pub promise: Ref,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}

/// Faults that are in effect together.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(rename = "ExperimentStep")]
pub struct Step {
    /// They are injected in order, and healed after the last entry of `meanwhile`.
    pub faults: Vec<Fault>,
    /// Waits and tests while the faults are in effect, in order.
    #[serde(default)]
    pub meanwhile: Vec<Action>,
    /// Limits for Services from the first fault until pods and clients have recovered.
    #[serde(default)]
    pub services: Vec<Limits>,
    /// The time for the steady state to return after healing. Defaults to `steadyState.within`.
    #[serde(default)]
    pub recovers_within: Option<HumanDuration>,
}

/// One fault. Where it hits one pod of a workload, the seed chooses it.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[schemars(rename = "ExperimentFault")]
pub enum Fault {
    /// Deletes a pod of this workload without a grace period.
    Kill(Ref),
    /// Kills the main container in a pod of this workload, and keeps it down.
    Hold(Ref),
    /// Begins a rolling restart of this workload.
    Restart(Ref),
    /// Powers off the node of a pod of this workload.
    StopNodeOf(Ref),
    /// Freezes the node of a pod of this workload.
    FreezeNodeOf(Ref),
    /// Takes the node of a pod of this workload off the network.
    IsolateNodeOf(Ref),
    /// Disturbs the calls of one workload to another.
    Calls(Calls),
    /// Names do not resolve.
    DnsOutage,
    /// The API server is down. Nothing but `wait` can happen meanwhile.
    ApiOutage,
}

/// The calls from all pods of one workload to all pods of another.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Calls {
    /// The workload that calls.
    pub from: Ref,
    /// The workload that is called, on any of its ports.
    pub to: Ref,
    /// What happens to them.
    pub are: CallsAre,
}

/// What happens to calls.
#[derive(Debug, Clone, Copy, Deserialize, schemars::JsonSchema)]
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

/// What happens while faults are in effect.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case", rename_all_fields = "camelCase")]
#[schemars(rename = "ExperimentAction")]
pub enum Action {
    /// Lets the faults last for this time.
    Wait(HumanDuration),
    /// Checks that a workload has enough ready pods in time.
    AwaitReady {
        /// The workload.
        workload: Ref,
        /// How many of its pods. Defaults to all, of its current template.
        #[serde(default)]
        pods: Option<usize>,
        /// The time limit.
        within: HumanDuration,
    },
    /// Runs this entry of `tests` once.
    Test(Ref),
}

/// What clients of a Service may notice.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(rename = "ExperimentLimits")]
pub struct Limits {
    /// The name of a Service, or of an entry of `endpoints`.
    pub name: Located<String>,
    /// The share of requests that may fail.
    #[serde(default)]
    pub errors_at_most: Option<Percent>,
    /// The longest time without an answer.
    #[serde(default)]
    pub unavailable_at_most: Option<HumanDuration>,
}

impl Entry for Described {
    const KEY: &'static str = "experiments";
    const DESCRIPTION: &'static str = "The system's own experiments, which combine faults, waits and checks.";

    fn promise(&self) -> Option<&Ref> {
        Some(&self.promise).filter(|id| id.is_written())
    }

    fn overlays(&self) -> &OverlayFilter {
        &self.overlays
    }

    fn manifest_names(&self) -> Vec<ManifestName> {
        let mut names = Vec::new();
        for step in &self.steps {
            let awaited = step.meanwhile.iter().filter_map(Action::workload);
            let workloads = step.faults.iter().flat_map(Fault::workloads).chain(awaited);
            names.extend(workloads.cloned().map(ManifestName::Workload));
            names.extend(step.services.iter().map(|limits| ManifestName::Endpoint(limits.name.clone())));
        }
        names
    }

    fn validate(&self, validation: &mut Validation<'_>) {
        validation.not_empty(&self.name);
        if self.steps.is_empty() || self.steps.iter().any(|step| step.faults.is_empty()) {
            validation.add(&self.name, "an experiment needs steps, each with a fault");
        }
        for step in &self.steps {
            step.faults.iter().for_each(|fault| fault.validate(validation));
            step.meanwhile.iter().for_each(|action| action.validate(validation));
            step.check_replaced_pods(validation);
            if step.meanwhile.iter().any(|it| matches!(it, Action::Wait(time) if time.0 > LONGEST_WAIT)) {
                validation.add(&self.name, "a `wait` is at most 30m");
            }
            let has_api = !step.faults.iter().any(|fault| matches!(fault, Fault::ApiOutage));
            if !has_api && (step.faults.len() > 1 || step.meanwhile.iter().any(|it| !matches!(it, Action::Wait(_)))) {
                validation
                    .add(&self.name, "a step with `api-outage` has no other fault, and only `wait` under `meanwhile`");
            }
            for limits in
                step.services.iter().filter(|it| it.errors_at_most.is_none() && it.unavailable_at_most.is_none())
            {
                validation.add(&limits.name, "the Service needs `errorsAtMost` or `unavailableAtMost`");
            }
        }
    }
}

impl Step {
    /// A fault on calls holds for the pods that exist when it is injected, so a new pod would be tested without it.
    fn check_replaced_pods(&self, validation: &mut Validation<'_>) {
        let is_end = |name: &Ref| {
            let is_it = |calls: &Calls| [&calls.from, &calls.to].iter().any(|end| end.value == name.value);
            self.faults.iter().any(|fault| matches!(fault, Fault::Calls(calls) if is_it(calls)))
        };
        for fault in &self.faults {
            if let Fault::Kill(name) | Fault::Restart(name) = fault
                && is_end(name)
            {
                let hint = "to start a pod without its dependency, use `hold` on the dependency in place of `calls`";
                validation.add_hinted(name, "`calls` would not hold for the pods that this fault creates", hint);
            }
        }
    }
}

impl Fault {
    fn workloads(&self) -> Vec<&Ref> {
        match self {
            Self::Kill(name) | Self::Hold(name) | Self::Restart(name) => vec![name],
            Self::StopNodeOf(name) | Self::FreezeNodeOf(name) | Self::IsolateNodeOf(name) => vec![name],
            Self::Calls(Calls { from, to, .. }) => vec![from, to],
            Self::DnsOutage | Self::ApiOutage => vec![],
        }
    }

    fn validate(&self, validation: &mut Validation<'_>) {
        let Self::Calls(Calls { from, are, .. }) = self else { return };
        match are {
            CallsAre::Delayed(by) if by.0.is_zero() || by.0 > LONGEST_DELAY => {
                validation.add(from, "a delay is from 1ms to 10m")
            }
            CallsAre::Lossy(share) if share.0 < 1.0 => validation.add(from, "a loss is from 1% to 100%"),
            _ => {}
        }
    }
}

impl Action {
    fn workload(&self) -> Option<&Ref> {
        match self {
            Self::AwaitReady { workload, .. } => Some(workload),
            Self::Wait(_) | Self::Test(_) => None,
        }
    }

    fn validate(&self, validation: &mut Validation<'_>) {
        if let Self::Test(name) = self {
            let known: Vec<&str> = validation.contract.tests.iter().map(|test| test.name.as_str()).collect();
            validation.require_known("test", name, &known);
        }
    }
}

#[cfg(test)]
mod tests {
    #[test]
    fn experiments_that_cannot_be_run_are_refused() {
        for (step, expected) in [
            ("faults: [{kill: web}, dns-outage], meanwhile: [{wait: 5s}]", ""),
            ("faults: [{calls: {from: web, to: web, are: {delayed: 1s}}}]", ""),
            ("faults: []", "each with a fault"),
            ("faults: [{calls: {from: web, to: web, are: {lossy: 0%}}}]", "from 1% to 100%"),
            ("faults: [{kill: web}], meanwhile: [{test: smoke}]", "no test is called"),
            ("faults: [api-outage, {kill: web}]", "no other fault"),
            ("faults: [{kill: web}], services: [{name: web}]", "needs `errorsAtMost`"),
        ] {
            let text = format!(
                "name: a\noverlays: {{a: {{path: a}}}}\npromises: [{{id: p, says: it lasts}}]\n\
                 workloads: [{{name: web, kind: Deployment, namespace: shop, labels: {{app: web}}}}]\n\
                 experiments: [{{name: one, promise: p, steps: [{{{step}}}]}}]"
            );
            let problems =
                crate::registry::parse("system.yaml", &text).err().map(|it| it.to_string()).unwrap_or_default();
            assert!(problems.contains(expected) && problems.is_empty() == expected.is_empty(), "{step}: {problems}");
        }
    }
}
