//! Placeholders are names with a `$`, such as `$all`, that stand for workloads, nodes or other parts of the deployment
//! under test. A step with a placeholder expands into *turns*: copies of the step with real names.

use super::step::Step;
use super::subject::STORE;
use super::timing::Condition;
use gauntlet_faults::Fault;
use gauntlet_faults::kinds::calls::Calls;
use gauntlet_faults::target::{Target, Targets};

/// Everything that the fault can hit, at once.
const ALL: &str = "$all";
/// Everything that the fault can hit, one after the other.
pub const EACH: &str = "$each";

const OF_WORKLOADS: [(&str, WorkloadSet); 6] = [
    (ALL, WorkloadSet::All),
    (EACH, WorkloadSet::Each),
    ("$each-application", WorkloadSet::EachApplication),
    ("$replicated", WorkloadSet::Replicated),
    ("$workers", WorkloadSet::Workers),
    ("$durable-stores", WorkloadSet::DurableStores),
];

const OF_NODES: [(&str, Placeholder); 6] = [
    (ALL, Placeholder::AllNodes),
    (EACH, Placeholder::EachNode),
    ("$each-with-quorum", Placeholder::EachQuorumNode),
    ("$busiest", Placeholder::BusiestNode),
    ("$busiest-zone", Placeholder::BusiestZone),
    ("$other-member", Placeholder::MemberAndNode),
];

const OF_PODS: [(&str, Placeholder); 1] = [("$member", Placeholder::MemberAndNode)];
const OF_OBJECTS: [(&str, Placeholder); 2] = [(ALL, Placeholder::AllObjects), (EACH, Placeholder::EachObject)];
const OF_CALLS: [(&str, Placeholder); 2] = [(ALL, Placeholder::Dependencies), (EACH, Placeholder::Dependencies)];

/// What a step is repeated for. It follows from the name and from its place, such as `node`, and not from the kind of
/// fault.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Placeholder {
    /// `{each: WORKLOAD}`
    EachPod(String),
    /// A set in the place of a workload, with any role but `replica`.
    Workloads(WorkloadSet),
    /// `{replica: SET}`
    Replicas(WorkloadSet),
    /// `$all` in the place of a Secret or a CronJob
    AllObjects,
    /// `$each` in that place
    EachObject,
    /// `$all` or `$each` at an end of `calls`
    Dependencies,
    AllNodes,
    EachNode,
    EachQuorumNode,
    BusiestNode,
    BusiestZone,
    /// `{pod: $member}` and `{node: $other-member}`
    MemberAndNode,
}

/// The workloads that a placeholder stands for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum WorkloadSet {
    All,
    Each,
    EachApplication,
    Replicated,
    Workers,
    DurableStores,
}

/// Why a placeholder does not fit where it is written.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum Misplaced {
    #[error("`{name}` is no placeholder for {place}; those are {}", known.join(", "))]
    Unknown { name: String, place: &'static str, known: Vec<&'static str> },
    #[error("a placeholder is the only target of its fault")]
    AmongOthers,
    #[error("`most-sentinels` takes `$store` or the name of a store's workload")]
    Sentinels,
    #[error("a partition has its placeholder in `of`")]
    OtherSide,
    #[error("the ports of calls to a placeholder are those that are called, so leave out `ports`")]
    Ports,
}

/// What `name` stands for among the placeholders of one place. `None` for an ordinary name.
fn look_up<T: Clone>(name: &str, place: &'static str, known: &[(&'static str, T)]) -> Result<Option<T>, Misplaced> {
    if !is_placeholder(name) {
        return Ok(None);
    }
    match known.iter().find(|(word, _)| *word == name) {
        Some((_, meaning)) => Ok(Some(meaning.clone())),
        None => {
            let known = known.iter().map(|(word, _)| *word).collect();
            Err(Misplaced::Unknown { name: name.to_owned(), place, known })
        }
    }
}

impl Placeholder {
    /// # Errors
    /// The fault has a placeholder that does not fit its place.
    pub(super) fn of(fault: &Fault) -> Result<Option<Self>, Misplaced> {
        let is_unresolved = |target: &Target| matches!(target, Target::Each(_)) || is_placeholder(target.name());
        match fault {
            Fault::RenewCertificate(secret) => return look_up(&secret.0, "a Secret", &OF_OBJECTS),
            Fault::StartCronJob(cron_job) => return look_up(&cron_job.0, "a CronJob", &OF_OBJECTS),
            Fault::Calls(calls) => return Self::of_calls(calls),
            Fault::Partition(sides) if sides.from.0.iter().any(is_unresolved) => return Err(Misplaced::OtherSide),
            _ => {}
        }
        match fault.own_targets().map(|targets| &targets.0[..]) {
            Some([target]) => Self::of_target(target),
            Some(several) if several.iter().any(is_unresolved) => Err(Misplaced::AmongOthers),
            _ => Ok(None),
        }
    }

    fn of_calls(Calls { from, to, ports, .. }: &Calls) -> Result<Option<Self>, Misplaced> {
        let of_end = |end: &Targets, place| match &end.0[..] {
            [target] => look_up(target.name(), place, &OF_CALLS),
            several if several.iter().any(|target| is_placeholder(target.name())) => Err(Misplaced::AmongOthers),
            _ => Ok(None),
        };
        let of_caller = of_end(from, "a caller")?;
        let of_callee = of_end(to, "a callee")?;
        if of_callee.is_some() && !ports.is_empty() {
            return Err(Misplaced::Ports);
        }
        Ok(of_caller.or(of_callee))
    }

    fn of_target(target: &Target) -> Result<Option<Self>, Misplaced> {
        Ok(match target {
            Target::Node(name) => look_up(name, "a node", &OF_NODES)?,
            Target::Pod(name) => look_up(name, "a pod", &OF_PODS)?,
            // An id, which is looked up among the faults of the step.
            Target::SamePod(_) => None,
            Target::MostSentinels(name) if is_placeholder(name) => return Err(Misplaced::Sentinels),
            Target::Each(name) if !is_placeholder(name) => Some(Self::EachPod(name.clone())),
            Target::Replica(name) => look_up(name, "a workload", &OF_WORKLOADS)?.map(Self::Replicas),
            _ => look_up(target.name(), "a workload", &OF_WORKLOADS)?.map(Self::Workloads),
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

    /// The faults that have the step's placeholder.
    pub fn faults_with_placeholder(&self) -> impl Iterator<Item = &Fault> {
        let faults = self.faults.iter().map(|timed| &timed.fault);
        faults.filter(|fault| matches!(Placeholder::of(fault), Ok(Some(_))))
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

    /// A copy of the step with these workloads in place of its placeholder. Each gets the placeholder's role. A
    /// `ready` condition with a placeholder gets the first workload.
    #[must_use]
    pub fn with_workloads(&self, names: &[String]) -> Self {
        let mut step = self.with_targets(|target| names.iter().map(|name| target.of_workload(name)).collect());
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
    use crate::experiments::schedule::testing::step;
    use serde_json::json;

    #[test]
    fn workloads_take_the_role_and_the_conditions_of_their_placeholder() {
        let written = step("dns-outage, {crash: {all: $workers}}, {kill: db, after: {ready: $workers}}");
        let expected = step("dns-outage, {crash: [{all: a}, {all: b}]}, {kill: db, after: {ready: a}}");
        assert_eq!(json!(written.with_workloads(&["a".to_owned(), "b".to_owned()])), json!(expected));
    }
}
