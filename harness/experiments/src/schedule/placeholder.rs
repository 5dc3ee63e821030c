//! Placeholders are names with a `$`, such as `$all`, that stand for workloads, nodes or other parts of the deployment
//! under test. A step with a placeholder expands into *turns*: copies of the step with real names.

use super::step::Step;
use super::subject::STORE;
use super::timing::Condition;
use crate::fault::{Calls, Fault};
use crate::fault::{Target, Targets};

/// What a step is repeated for. Each variant shows how it is written in a file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Placeholder {
    /// `{each: WORKLOAD}`
    EachPod(String),
    /// `kill: $all`
    Serving,
    /// `kill: {replica: $all}`
    Replicas,
    /// `restart: $all`
    Rolling,
    /// `bad-release: {of: $all}`
    Deployments,
    /// `$all` in a fault that simulates load
    Autoscaled,
    /// `renew-certificate: $all`
    Certificates,
    /// `fill-volumes-of: $each`
    EachWithVolumes,
    /// `calls: {from: $all, to: $each}`
    Dependencies,
    /// `$each-application`
    EachApplication,
    /// `$replicated`
    Replicated,
    /// `$workers`
    Workers,
    /// `$durable-stores`
    DurableStores,
    /// `{node: $busiest}`
    BusiestNode,
    /// `{node: $busiest-zone}`
    BusiestZone,
    /// `{node: $each}`
    EachNode,
    /// `{node: $each-with-quorum}`
    EachQuorumNode,
    /// `{pod: $member}` and `{node: $other-member}`
    MemberAndNode,
}

impl Placeholder {
    /// # Errors
    /// The fault has a placeholder that is not valid for it.
    pub(super) fn of(fault: &Fault) -> Result<Option<Self>, String> {
        let targets: Vec<&Target> = fault.targets().collect();
        let is_unresolved = |target: &&Target| matches!(target, Target::Each(_)) || is_placeholder(target.name());
        let found = match (fault, &targets[..]) {
            (Fault::RenewCertificate(secret), _) if secret == "$all" => Some(Self::Certificates),
            (Fault::Calls(Calls { from, to, ports, .. }), _) if from == "$all" && to == "$each" && ports.is_empty() => {
                Some(Self::Dependencies)
            }
            (_, [target]) => Self::of_target(fault, target),
            _ if targets.iter().any(is_unresolved) => {
                return Err("a placeholder is the only target of its fault".to_owned());
            }
            _ => None,
        };
        let secret = if let Fault::RenewCertificate(secret) = fault { Some(secret.as_str()) } else { None };
        let mut names = targets.iter().map(|target| target.name()).chain(fault.workloads()).chain(secret);
        match names.find(|name| is_placeholder(name)).filter(|_| found.is_none()) {
            Some(name) => {
                Err(format!("`{name}` is no placeholder that this `{}` can have; see `gauntlet explain`", fault.key()))
            }
            None => Ok(found),
        }
    }

    fn of_target(fault: &Fault, target: &Target) -> Option<Self> {
        use Target::{All, Each, Node, One, Pod, Replica};
        Some(match (fault, target, target.name()) {
            (_, Each(_), name) if !is_placeholder(name) => Self::EachPod(name.to_owned()),
            (Fault::Kill(_), One(_), "$all") => Self::Serving,
            (Fault::Kill(_), Replica(_), "$all") => Self::Replicas,
            (Fault::Restart(_), One(_), "$all") => Self::Rolling,
            (Fault::BadRelease(_), One(_), "$all") => Self::Deployments,
            (_, One(_), "$all") if fault.is_load() => Self::Autoscaled,
            (Fault::FillVolumesOf(_), One(_), "$each") => Self::EachWithVolumes,
            (_, One(_) | All(_), "$each-application") => Self::EachApplication,
            (_, One(_) | All(_), "$replicated") => Self::Replicated,
            (_, One(_) | All(_), "$workers") => Self::Workers,
            (_, One(_) | All(_), "$durable-stores") => Self::DurableStores,
            (_, Node(_), "$busiest") => Self::BusiestNode,
            (_, Node(_), "$busiest-zone") => Self::BusiestZone,
            (_, Node(_), "$each") => Self::EachNode,
            (_, Node(_), "$each-with-quorum") => Self::EachQuorumNode,
            (_, Pod(_), "$member") | (_, Node(_), "$other-member") => Self::MemberAndNode,
            _ => return None,
        })
    }
}

/// Whether the name is a placeholder. `$store` does not count: it is replaced earlier, and a step may use it together
/// with a placeholder.
pub(super) fn is_placeholder(name: &str) -> bool {
    name.contains('$') && name != STORE
}

impl Step {
    /// The placeholder that the step's faults use, if any.
    pub fn placeholder(&self) -> Option<Placeholder> {
        self.faults.iter().find_map(|timed| Placeholder::of(&timed.fault).ok().flatten())
    }

    /// A copy of the step in which each placeholder target is replaced by the targets that `resolve` returns for it.
    #[must_use]
    pub fn with_targets(&self, resolve: impl Fn(&Target) -> Vec<Target>) -> Self {
        let mut step = self.clone();
        for timed in &mut step.faults {
            let has_placeholder = matches!(Placeholder::of(&timed.fault), Ok(Some(_)));
            if let Some(targets) = timed.value.fault.targets_mut().filter(|_| has_placeholder) {
                *targets = Targets(targets.0.iter().flat_map(&resolve).collect());
            }
        }
        step
    }

    /// A copy of the step with these workloads in place of its placeholder. An `all` target stays `all`, and any other
    /// target becomes `one`. A `ready` condition with a placeholder gets the first workload.
    #[must_use]
    pub fn with_workloads(&self, names: &[String]) -> Self {
        let role = |target: &Target| if matches!(target, Target::All(_)) { Target::All } else { Target::One };
        let mut step = self.with_targets(|target| names.iter().cloned().map(role(target)).collect());
        let timings = step.faults.iter_mut().map(|timed| &mut timed.value.timing);
        for condition in timings.flat_map(|timing| timing.after.iter_mut().chain(&mut timing.until)) {
            if let Condition::Ready(name) = condition
                && let Some(first) = names.first()
                && is_placeholder(name)
            {
                name.clone_from(first);
            }
        }
        step
    }

    /// A copy of the step in which `faults` replace the fault that has the placeholder.
    #[must_use]
    pub fn with_faults_in_place(&self, faults: &[Fault]) -> Self {
        let mut step = Self { faults: vec![], ..self.clone() };
        for timed in &self.faults {
            let has_placeholder = matches!(Placeholder::of(&timed.fault), Ok(Some(_)));
            for fault in if has_placeholder { faults } else { std::slice::from_ref(&timed.fault) } {
                let mut copy = timed.clone();
                copy.value.fault = fault.clone();
                step.faults.push(copy);
            }
        }
        step
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn step(faults: &str) -> Step {
        gauntlet_core::yaml::parse("step", &format!("faults: [{faults}]")).unwrap()
    }

    #[test]
    fn workloads_take_the_role_and_the_conditions_of_their_placeholder() {
        let written = step("dns-outage, {crash: {all: $workers}}, {kill: db, after: {ready: $workers}}");
        let expected = step("dns-outage, {crash: [{all: a}, {all: b}]}, {kill: db, after: {ready: a}}");
        assert_eq!(json!(written.with_workloads(&["a".to_owned(), "b".to_owned()])), json!(expected));
    }
}
