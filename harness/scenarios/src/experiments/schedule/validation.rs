//! Validates a step before a cluster starts: finds faults and actions that cannot be run.

use super::action::Action;
use super::action_validation::{self, LONGEST_WAIT};
use super::order::Moment::{Began, Ended};
use super::placeholder::{Placeholder, WorkloadSet, is_placeholder};
use super::step::Step;
use super::timing::{Condition, TimedFault};
use gauntlet_faults::Fault;
use gauntlet_faults::target::{ONLY_NAMES, Target};
use gauntlet_model::contract::check::Validation;

pub fn check(step: &Step, validation: &mut Validation<'_>) {
    for (index, timed) in step.faults.iter().enumerate() {
        if let Some(problem) = step.problem(index) {
            validation.add(timed, problem);
        }
    }
    for action in &step.meanwhile {
        action_validation::problem(action).into_iter().for_each(|problem| validation.add(action, problem));
    }
}

impl Step {
    /// Why the fault with this index cannot be injected, whatever the deployment is.
    pub fn problem(&self, index: usize) -> Option<String> {
        let timed = &self.faults[index];
        let problem = settings_problem(&timed.fault).or_else(|| timing_problem(timed)).map(str::to_owned);
        let problem = problem.or_else(|| placeholder_problem(self, timed));
        problem.or_else(|| reference_problem(self, index)).or_else(|| conflict(self, index))
    }

    /// Whether none of the step's faults has a [`Self::problem`].
    pub fn can_run(&self) -> bool {
        (0..self.faults.len()).all(|index| self.problem(index).is_none())
    }
}

fn settings_problem(fault: &Fault) -> Option<&'static str> {
    let has = |is_such: fn(&Target) -> bool| fault.targets().any(is_such);
    if has(|target| matches!(target, Target::MostSentinels(_))) && !matches!(fault, Fault::Crash(_)) {
        Some("`most-sentinels` is a target only for `crash`")
    } else if has(|target| !target.may_be_whole()) && fault.whole_workloads().is_some() {
        Some(ONLY_NAMES)
    } else if has(|target| matches!(target, Target::Node(_))) && fault.nodes().is_none() {
        Some("`node` is a target only for faults on nodes")
    } else {
        fault.kind().problem()
    }
}

fn timing_problem(timed: &TimedFault) -> Option<&'static str> {
    let timing = &timed.timing;
    if timed.has_own_end() && !timed.fault.lasts() {
        Some("this fault has nothing to heal, so it takes neither `for` nor `until`")
    } else if timing.after == Some(Condition::Settled) {
        Some("`settled` ends a fault: give the earlier one `until: settled`, and begin this one after it has `ended`")
    } else if timing.length.is_some() && timing.until.is_some() {
        Some("a fault ends either after `for` or at `until`")
    } else if timing.at_most.is_some()
        && timed.conditions().all(|condition| matches!(condition, Condition::Began(_) | Condition::Ended(_)))
    {
        Some("`atMost` limits the wait for a condition other than `began` and `ended`, and this fault has none")
    } else if [timing.plus, timing.length, timing.at_most].into_iter().flatten().any(|time| time.0 > LONGEST_WAIT) {
        Some("a time is at most 30m")
    } else {
        None
    }
}

fn placeholder_problem(step: &Step, timed: &TimedFault) -> Option<String> {
    match Placeholder::of(&timed.fault) {
        Err(problem) => Some(problem.to_string()),
        Ok(Some(placeholder)) if step.placeholder().as_ref() != Some(&placeholder) => {
            Some("a step has one placeholder".to_owned())
        }
        Ok(Some(Placeholder::Dependencies | Placeholder::AllObjects | Placeholder::EachObject))
            if timed.timing.id.is_some() || step.faults_with_placeholder().count() > 1 =>
        {
            Some("this placeholder stands for several faults: its step has it once, and without an `id`".to_owned())
        }
        Ok(_) => {
            let stray =
                timed.conditions().filter(|condition| !can_await(step, condition)).find_map(Condition::workload)?;
            Some(format!(
                "a condition cannot wait for `{stray}`: only `ready` can, for the one workload that its step hits"
            ))
        }
    }
}

fn can_await(step: &Step, condition: &Condition) -> bool {
    let Some(name) = condition.workload().filter(|name| is_placeholder(name)) else { return true };
    use WorkloadSet::{Each, EachApplication, Replicated};
    matches!(condition, Condition::Ready(_))
        && matches!(step.placeholder(), Some(Placeholder::Workloads(Each | EachApplication | Replicated)))
        && step.faults.iter().any(|timed| timed.fault.workloads().contains(&name))
}

fn reference_problem(step: &Step, index: usize) -> Option<String> {
    let timed = &step.faults[index];
    if let Some(id) = timed.timing.id.as_ref().filter(|id| step.position(id) != Some(index)) {
        return Some(format!("two faults of the step have the id `{id}`"));
    }
    for condition in timed.conditions() {
        match (condition, condition.fault().and_then(|id| step.position(id)).map(|other| &step.faults[other].fault)) {
            (Condition::Stalled(_), Some(other)) if !matches!(other, Fault::DrainNodeOf(_)) => {
                return Some("`stalled` needs the `id` of a `drain-node-of`".to_owned());
            }
            (Condition::Unready(_), Some(other)) if other.pods().is_none() || other.nodes().is_some() => {
                return Some("`unready` needs the `id` of a fault on pods, such as `crash`".to_owned());
            }
            _ => {}
        }
    }
    if let Some(id) = timed.references().find(|id| step.position(id).is_none()) {
        return Some(format!("no fault of the step has the id `{id}`"));
    }
    if step.precedes(Began(index), Began(index)) || (timed.has_own_end() && step.precedes(Ended(index), Ended(index))) {
        return Some(
            "this fault waits for a moment that waits for it; one without `for` or `until` ends last".to_owned(),
        );
    }
    let has_hit_pods =
        |other: usize| step.faults[other].fault.pods().is_some() && step.precedes(Began(other), Began(index));
    let id = timed.same_pods().find(|id| !step.position(id).is_some_and(has_hit_pods))?;
    Some(format!(
        "`same-pod` needs `{id}` to be a fault that hits pods, and to come first: use `after: {{began: {id}}}`"
    ))
}

/// Why another fault of the step keeps this one from being injected.
fn conflict(step: &Step, index: usize) -> Option<String> {
    let fault = &step.faults[index].fault;
    if fault.is_api_outage() && needs_api(step, index) {
        return Some(
            "nothing but `wait` can happen while the API may be down: no other fault, condition or check".to_owned(),
        );
    }
    if (0..step.faults.len()).any(|other| undo_each_other(step, index, other)) {
        return Some("a `pause` and a `freeze-node-of` that overlap must both end with the step".to_owned());
    }
    if awaits_crashed_pod(step, index) {
        return Some(
            "it waits until pods are ready that the fault before it keeps down; give that one a `for`".to_owned(),
        );
    }
    let is_in_place =
        |other: &usize| step.precedes(Began(*other), Began(index)) && !step.precedes(Ended(*other), Began(index));
    let is_in_the_way = |other: &usize| {
        let earlier = &step.faults[*other];
        (earlier.fault.is_node_outage() || (earlier.fault.suspends() && fault.suspends()))
            && shares_pods(earlier, &step.faults[index])
    };
    let other = (0..step.faults.len()).filter(is_in_place).find(is_in_the_way)?;
    Some(format!("its target is still down by fault {} of the step; begin it `after` that has `ended`", other + 1))
}

fn awaits_crashed_pod(step: &Step, index: usize) -> bool {
    let Some(Condition::Ready(workload)) = &step.faults[index].timing.after else { return false };
    let Some(Began(before)) = step.trigger(index) else { return false };
    let fault = &step.faults[before].fault;
    matches!(fault, Fault::Crash(_) | Fault::CrashSidecar(_))
        && fault.targets().any(|target| target.workload() == Some(workload.as_str()))
        && step.precedes(Began(index), Ended(before))
}

/// Whether a pause and a node freeze could undo each other. Nodes without cgroups are frozen with the same signal as a
/// pause, so ending one fault would end the other. Which pod runs on which node is not known in advance.
fn undo_each_other(step: &Step, pause: usize, freeze: usize) -> bool {
    matches!((&step.faults[pause].fault, &step.faults[freeze].fault), (Fault::Pause(_), Fault::FreezeNodeOf(_)))
        && (step.faults[pause].has_own_end() || step.faults[freeze].has_own_end())
        && !step.precedes(Ended(pause), Began(freeze))
        && !step.precedes(Ended(freeze), Began(pause))
}

/// Whether the later fault certainly hits pods of the earlier one.
fn shares_pods(earlier: &TimedFault, later: &TimedFault) -> bool {
    let covers = |first: &Target, second: &Target| match first {
        Target::All(name) => second.workload() == Some(name.as_str()),
        Target::Pod(_) | Target::Node(_) => first == second,
        _ => false,
    };
    let is_referenced = later.same_pods().any(|id| earlier.timing.id.as_ref() == Some(id));
    let is_covered = earlier.fault.targets().any(|first| later.fault.targets().any(|second| covers(first, second)));
    is_referenced || (is_covered && later.fault.pods().is_some())
}

/// Whether the step does anything but wait during the `outage`.
fn needs_api(step: &Step, outage: usize) -> bool {
    let does_not_overlap = |other: usize| {
        let is_brief = matches!(step.faults[other].fault, Fault::Kill(_) | Fault::Stop(_) | Fault::Restart(_));
        let done = if is_brief { Began(other) } else { Ended(other) };
        other == outage || step.precedes(done, Began(outage)) || step.precedes(Ended(outage), Began(other))
    };
    step.faults[outage].timing.until.is_some()
        || !(0..step.faults.len()).all(does_not_overlap)
        || step.meanwhile.iter().any(|action| !matches!(action.value, Action::Wait(_) | Action::AwaitSettled))
}

#[cfg(test)]
mod tests {
    use crate::experiments::schedule::testing;

    #[test]
    fn experiments_that_cannot_be_run_are_refused() {
        for (step, expected) in [
            ("faults: [{kill: web}, dns-outage], meanwhile: [{wait: 5s}]", ""),
            ("faults: [{calls: {from: web, to: web, are: {delayed: 1s}}}]", ""),
            ("faults: [{calls: {from: web, to: web, are: refused}}, {kill: web}]", ""),
            ("faults: [{kill: web}, {api-outage, id: a, for: 5s}, {crash: web, after: {ended: a}}]", ""),
            ("faults: [{crash: web, until: {began: b}}, {kill: web, id: b, plus: 1s}]", ""),
            ("faults: [{crash: web, id: a, for: 1s}, {crash: {same-pod: a}, after: {ended: a}}]", ""),
            ("faults: [{crash: web, id: a}, {pause: {of: {same-pod: a}}}]", "still down by fault 1"),
            ("faults: [{stop-node-of: {all: web}}, {kill: web}]", "still down by fault 1"),
            ("faults: [{crash: web, id: a}, {kill: web, after: {ended: a}}]", "waits for a moment that waits for it"),
            ("faults: [{kill: web, after: {began: b}}, {kill: web, id: b}]", "waits for a moment that waits for it"),
            ("faults: [{kill: web, after: {began: a}}]", "no fault of the step has the id `a`"),
            ("faults: [{kill: web, id: a}, {kill: web, id: a}]", "two faults"),
            ("faults: [{dns-outage, id: a}, {kill: {same-pod: a}}]", "hits pods"),
            ("faults: [{kill: web, for: 1s}]", "nothing to heal"),
            ("faults: [{kill: web, aftr: {ready: web}}]", "aftr"),
            ("faults: [{kill: web, crash: web}]", "one fault"),
            ("faults: [{partition: {of: {all: web}, from: {all: web}}}]", "the same pods"),
            ("faults: [{for: 1s}]", "names no fault"),
            ("faults: [{damage-files: {of: web, named: ../db}}]", "within the volume"),
            ("faults: [{stress-cpu: {of: web, workers: 0}}]", "from 1 to 64"),
            ("faults: [{stress-memory: {of: web, size: 200m}}]", "at least 1Mi"),
            ("faults: [{skew-clock: {of: web, offset: -1d}}]", "such as 10m or -1h"),
            ("faults: [{skew-clock: {of: web, offset: -500ms}}, {stress-memory: {of: web, size: 1G}}]", ""),
            ("faults: [{pause: {of: web}}, {freeze-node-of: web}]", ""),
            ("faults: [{pause: {of: web}, id: a, for: 1s}, {freeze-node-of: web, after: {ended: a}}]", ""),
            ("faults: [{pause: {of: web}}, {freeze-node-of: web, for: 1s}]", "both end with the step"),
            ("faults: [{crash: web}, {kill: web, after: {ready: web}}]", "the fault before it keeps down"),
            ("faults: [{crash: web, for: 1s}, {kill: web, after: {ready: web}}]", ""),
            ("faults: [dns-outage, {kill: {replica: $all}}]", ""),
            ("faults: [{crash: $any}]", "`$any` is no placeholder for a workload; those are $all, $each, "),
            ("faults: [{kill: $each}, {kill: $each, after: {ready: $each}}]", ""),
            ("faults: [{partition: {of: web, from: $all}}]", "placeholder in `of`"),
            ("faults: [{calls: {from: web, to: $all, ports: [80], are: reset}}]", "leave out `ports`"),
            ("faults: [{kill: [$all, web]}]", "the only target"),
            ("faults: [{kill: $all}, {restart: $all}]", ""),
            ("faults: [{kill: $all}, {restart: $each}]", "one placeholder"),
            ("faults: [{kill: web, after: {ready: $workers}}]", "cannot wait for `$workers`"),
            ("faults: [{crash: web, until: {stalled: a}}, {kill: web, id: a}]", "the `id` of a `drain-node-of`"),
            ("faults: [{kill: web}], checks: [rollback-possible]", "needs a release to roll back"),
            ("faults: [{restart: $all}, {kill: web, after: {ready: $all}}]", "cannot wait for `$all`"),
            ("faults: [{kill: web}], meanwhile: [{await-ready: {workload: $typo, within: 1s}}]", "name of a workload"),
            ("faults: [{dns-outage, id: a}, {kill: web, after: {unready: a}}]", "a fault on pods"),
            ("faults: [{calls: {from: web, to: web, are: reset}, for: 1s}], checks: [speed-returns]", ""),
            ("faults: [{stop-node-of: web}], checks: [synced-writes-kept]", "`stop-node-of: {all: db}`"),
            ("faults: [dns-outage], checks: [new-pods-start]", "replaces pods"),
            ("wait: 1s, checks: [none-left-over]", ""),
            ("checks: [one-primary], await-steady: null", ""),
            ("wait: 1s, checks: [served-again]", "needs a step with `faults`"),
            ("scale: {workload: web, replicas: 1}, checks: [graceful-shutdown, new-pods-start]", ""),
            ("wait: 1s, checks: [one-primary], recoversWithin: 1s", "only for a step with `faults`"),
            ("faults: [{partition: {of: {all: web}, from: web}}]", "the same pods"),
            ("faults: [{calls: {from: web, to: web, ports: [0], are: reset}}]", "a port is from 1"),
            ("checks: [one-primary]", "needs `faults` or an action"),
            ("helm-uninstalls: null, checks: [one-primary]", "leaves nothing to check"),
            ("faults: []", "`faults` is empty"),
            ("faults: [{calls: {from: web, to: web, are: {lossy: 0%}}}]", "from 1% to 100%"),
            ("scale: {workload: web, replicas: 3}", ""),
            ("wait: 1s", "do or check something"),
            ("run: {command: [ls], expect: {stdout: null}}", "an expectation needs a value"),
            ("asert: {}", "did you mean `assert`"),
            ("assert: {resource: {kind: Pod}}, timeout: 1m", "`timeout` belongs under `assert`"),
            ("faults: [api-outage, {kill: web}]", "no other fault"),
            ("faults: [{kill: web}], services: [{name: web}]", "needs `errorsAtMost`"),
        ] {
            let contract = "name: a\noverlays: {a: {path: a}}\n\
                workloads: [{name: web, kind: Deployment, namespace: shop, labels: {app: web}}]";
            let problems = testing::problems(contract, &format!("steps: [{{{step}}}]"));
            assert!(problems.contains(expected) && problems.is_empty() == expected.is_empty(), "{step}: {problems}");
        }
    }
}
