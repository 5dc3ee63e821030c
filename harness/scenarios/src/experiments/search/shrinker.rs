//! Proposes ever smaller schedules: fewer steps, fewer faults, fewer targets, shorter times. Does no I/O.

use crate::experiments::schedule::Step;
use gauntlet_faults::target::Target;
use gauntlet_findings::duration::HumanDuration;
use serde_json::json;
use std::collections::BTreeSet;

/// The ways to make a schedule smaller. All candidates of one pass are tried before the next pass begins.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Pass {
    Steps,
    Faults,
    Targets,
    Times,
}

const PASSES: [Pass; 4] = [Pass::Steps, Pass::Faults, Pass::Targets, Pass::Times];

/// A smaller schedule that may show the same failure.
#[derive(Debug, Clone)]
pub struct Candidate {
    pub steps: Vec<Step>,
    /// How many times in a row the candidate must reproduce the failure. With a single try, durations would shrink
    /// until the failure shows only by luck.
    pub required_reproductions: usize,
}

/// What has been proposed so far.
#[derive(Debug, Default)]
pub struct Shrinker {
    pass: usize,
    /// The candidates that were already proposed, as JSON.
    proposed: BTreeSet<String>,
}

impl Shrinker {
    /// The next candidate, or `None` if all were proposed. `best` is the smallest schedule that has shown the failure,
    /// and `suspect` is the index of the step that most likely caused it.
    pub fn next(&mut self, best: &[Step], suspect: usize) -> Option<Candidate> {
        while let Some(pass) = PASSES.get(self.pass) {
            let mut candidates =
                candidates(*pass, best, suspect).into_iter().filter(|candidate| candidate.iter().all(Step::can_run));
            if let Some(steps) = candidates.find(|steps| self.proposed.insert(json!(steps).to_string())) {
                return Some(Candidate { steps, required_reproductions: if *pass == Pass::Times { 2 } else { 1 } });
            }
            self.pass += 1;
        }
        None
    }
}

fn candidates(pass: Pass, steps: &[Step], suspect: usize) -> Vec<Vec<Step>> {
    let smaller = match pass {
        Pass::Steps => return fewer_steps(steps, suspect),
        Pass::Faults => fewer_faults,
        Pass::Targets => fewer_targets,
        Pass::Times => shorter_times,
    };
    let with_step_replaced = |(index, step): (usize, Step)| [&steps[..index], &[step], &steps[index + 1..]].concat();
    let changes = steps.iter().enumerate().flat_map(|(index, step)| std::iter::repeat(index).zip(smaller(step)));
    changes.map(with_step_replaced).collect()
}

/// Candidates with fewer steps: the suspect step alone, then each pair of consecutive steps, then all steps but one.
/// Pairs are tried because a step often sets up the failure of the next, for example by leaving a cold cache or a
/// backlog.
fn fewer_steps(steps: &[Step], suspect: usize) -> Vec<Vec<Step>> {
    let mut neighbours: Vec<(usize, &[Step])> = steps.windows(2).enumerate().collect();
    neighbours.sort_by_key(|(first, _)| (first + 1 < suspect, first.abs_diff(suspect)));
    let parts = steps.get(suspect..=suspect).into_iter().chain(neighbours.into_iter().map(|(_, pair)| pair));
    let without = (0..steps.len()).map(|index| [&steps[..index], &steps[index + 1..]].concat());
    parts.map(<[Step]>::to_vec).chain(without).filter(|candidate| (1..steps.len()).contains(&candidate.len())).collect()
}

fn fewer_faults(step: &Step) -> Vec<Step> {
    (0..step.faults.len()).rev().filter(|_| step.faults.len() > 1).map(|index| without_fault(step, index)).collect()
}

/// The step without the fault at `index`. The other faults keep their timing, unless it depends on the removed fault.
fn without_fault(step: &Step, index: usize) -> Step {
    let mut step = step.clone();
    let removed = step.faults.remove(index).value;
    if let Some(next) = step.faults.get_mut(index) {
        let timing = &mut next.value.timing;
        let delay = [removed.timing.plus, timing.plus].into_iter().flatten().map(|time| time.0).reduce(|a, b| a + b);
        timing.plus = delay.filter(|_| index > 0).map(HumanDuration);
        timing.after.clone_from(&removed.timing.after);
    }
    for other in &mut step.faults {
        let Some((targets, removed_targets)) = other.value.fault.pods_mut().zip(removed.fault.pods()) else { continue };
        if removed.timing.id.clone().is_some_and(|id| targets.0 == [Target::SamePod(id)]) {
            targets.clone_from(removed_targets);
        }
    }
    without_unused_ids(step)
}

fn without_unused_ids(mut step: Step) -> Step {
    let used: BTreeSet<String> = step.faults.iter().flat_map(|timed| timed.references()).cloned().collect();
    for timed in &mut step.faults {
        timed.value.timing.id.take_if(|id| !used.contains(id));
    }
    step
}

fn fewer_targets(step: &Step) -> Vec<Step> {
    let with_one_pod = |index: usize| {
        let mut step = step.clone();
        let targets = step.faults[index].value.fault.pods_mut()?;
        let [Target::All(name) | Target::Majority(name)] = &targets.0[..] else { return None };
        *targets = Target::One(name.clone()).into();
        Some(step)
    };
    (0..step.faults.len()).filter_map(with_one_pod).collect()
}

/// Candidates with shorter delays and durations: first with all of them halved, then with one halved at a time.
fn shorter_times(step: &Step) -> Vec<Step> {
    let count = 2 * step.faults.len();
    let halved = |is_selected: &dyn Fn(usize) -> bool| {
        let mut shorter = step.clone();
        let timings = shorter.faults.iter_mut().map(|timed| &mut timed.value.timing);
        let times = timings.flat_map(|timing| [&mut timing.plus, &mut timing.length]).enumerate();
        let mut is_shorter = false;
        for time in times.filter(|(index, _)| is_selected(*index)).filter_map(|(_, time)| time.as_mut()) {
            // Do not halve short times. That would save about a second, which is less than it takes to prove a fault.
            if time.0.as_secs() >= 4 {
                *time = HumanDuration::from_secs(time.0.as_secs().div_ceil(2));
                is_shorter = true;
            }
        }
        is_shorter.then_some(shorter)
    };
    let each = (0..count).filter_map(|selected| halved(&|index| index == selected));
    halved(&|_| true).into_iter().chain(each).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::experiments::schedule::testing::step;

    #[test]
    fn the_other_faults_keep_their_moments_and_targets_when_one_is_removed() {
        for (faults, index, expected) in [
            (
                "{crash: a, for: 9s}, {kill: b, plus: 2s}, {kill: c, plus: 3s}",
                1,
                "{crash: a, for: 9s}, {kill: c, plus: 5s}",
            ),
            ("{crash: a, for: 9s}, {kill: b, plus: 2s}", 0, "{kill: b}"),
            ("{kill: {primary: a}, id: a}, {kill: {same-pod: a}, plus: 1s}", 0, "{kill: {primary: a}}"),
            ("{kill: a, id: a}, {kill: {same-pod: a}, plus: 1s}", 1, "{kill: a}"),
            ("{crash: a, id: a, for: 1s}, {kill: b, after: {ended: a}}", 0, "{kill: b}"),
            (
                "{crash: a, id: a, for: 1s}, {kill: b, after: {ended: a}}, {kill: c, plus: 1s}",
                1,
                "{crash: a, id: a, for: 1s}, {kill: c, after: {ended: a}, plus: 1s}",
            ),
        ] {
            assert_eq!(json!(without_fault(&step(faults), index)), json!(step(expected)), "{faults}");
        }
    }

    #[test]
    fn the_suspected_step_is_tried_alone_first_and_then_with_the_next() {
        let steps = ["{kill: a}", "{kill: b}", "{kill: c}"].map(step);
        let mut shrinker = Shrinker::default();
        for expected in [&steps[1..2], &steps[1..], &steps[..2]] {
            assert_eq!(json!(shrinker.next(&steps, 1).unwrap().steps), json!(expected));
        }
    }

    #[test]
    fn one_short_fault_on_one_pod_cannot_be_shrunk() {
        assert!(Shrinker::default().next(&[step("{crash: a, for: 3s}")], 0).is_none());
    }
}
