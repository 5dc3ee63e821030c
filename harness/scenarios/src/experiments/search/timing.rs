//! Randomly chooses how long each fault lasts, and when the next fault begins. Does no I/O.

use super::space::{SearchSpace, Workload};
use crate::experiments::schedule::{Condition, Step, TimedFault};
use gauntlet_faults::Fault;
use gauntlet_faults::target::Target;
use gauntlet_findings::duration::HumanDuration;
use rand::Rng;
use rand::rngs::StdRng;
use std::ops::RangeInclusive;
use std::time::Duration;

/// During an outage of this many seconds, most clients only wait or retry.
const SHORT: RangeInclusive<u64> = 0..=3;
/// After this many seconds, most clients have noticed an outage and act on it.
const MEDIUM: RangeInclusive<u64> = 7..=13;
/// The deployment's longest timeout is clamped to this range of seconds. Many clients default to 30 s.
const TIMEOUTS: RangeInclusive<u64> = 30..=90;
/// The start-up time of a pod is clamped to this range of seconds.
const STARTS: RangeInclusive<u64> = 2..=30;
/// How many seconds a fault continues after the next one has begun.
const OVERLAP: RangeInclusive<u64> = 2..=4;

/// The time between a fault and the next.
pub struct Gap<'a> {
    pub space: &'a SearchSpace,
    /// The workload that the earlier fault hits.
    pub workload: Option<&'a Workload>,
    /// The workload whose pods the later fault starts, if the earlier fault takes away something that those pods need.
    pub starting: Option<&'a Workload>,
    /// Whether this pair of faults is tried for the first time.
    pub is_new: bool,
}

impl Gap<'_> {
    /// Sets the end of the fault with this index, and the start of the next fault.
    pub fn draw(&self, faults: &mut [TimedFault], index: usize, rng: &mut StdRng) {
        let Some([earlier, later]) = faults.get_mut(index..=index + 1) else { return };
        let start = start_of(self.workload);
        let hits_primary = earlier.fault.targets().any(|target| matches!(target, Target::Primary(_)));
        let delay = if !earlier.fault.lasts() || matches!(earlier.fault, Fault::DrainNodeOf(_)) {
            // The next fault begins while pods end and start, or while a Job runs.
            let delay = within_start(start, rng);
            earlier.timing.length = earlier.fault.lasts().then(|| HumanDuration::from_secs(delay + 1));
            delay
        } else if hits_primary && rng.random_bool(0.3) {
            self.at_election(earlier, later, index);
            0
        } else if !self.is_new && rng.random_bool(0.25) {
            // The next fault begins while the pods return.
            earlier.timing.length = Some(any_length(self.space, rng));
            later.timing.after = Some(Condition::Ended(id_of(earlier, index)));
            0
        } else {
            // Try a new pair with a fairly long outage first: it also reveals the defects that a shorter outage would.
            let delay = if self.is_new { rng.random_range(MEDIUM) } else { any_length(self.space, rng).0.as_secs() };
            let overlap = rng.random_range(OVERLAP) + self.start_under_fault();
            earlier.timing.length = Some(HumanDuration::from_secs(delay + overlap));
            delay
        };
        later.timing.plus = (delay > 0).then(|| HumanDuration::from_secs(delay));
    }

    /// How many seconds new pods need to start, and then to give up their first attempts to reach a dependency.
    fn start_under_fault(&self) -> u64 {
        self.starting.map_or(0, |workload| start_of(Some(workload)).min(*MEDIUM.end()) + MEDIUM.start())
    }

    /// Makes the later fault begin when the old primary returns after a new one was elected.
    fn at_election(&self, earlier: &mut TimedFault, later: &mut TimedFault, index: usize) {
        earlier.timing.until = earlier.fault.workloads().first().map(|name| Condition::NewPrimary((*name).to_owned()));
        earlier.timing.at_most = Some(HumanDuration::from_secs(2 * *TIMEOUTS.start()));
        later.timing.after = Some(Condition::Ended(id_of(earlier, index)));
    }
}

/// A random moment during a pod start that takes `seconds`. The distribution is logarithmic, because a start that was
/// measured on a busy machine, or while the pod waited for others, is much longer than the next one will be.
fn within_start(seconds: u64, rng: &mut StdRng) -> u64 {
    if rng.random_bool(0.15) { 0 } else { (seconds as f64).powf(rng.random()).round() as u64 }
}

/// The start-up time of the workload's pods, in seconds.
fn start_of(workload: Option<&Workload>) -> u64 {
    workload.map_or(0, |workload| workload.starts_in.as_secs()).clamp(*STARTS.start(), *STARTS.end())
}

/// A random length for a fault, from an instant to beyond the deployment's timeouts. Long faults are rare, since they
/// leave less time for others.
pub fn any_length(space: &SearchSpace, rng: &mut StdRng) -> HumanDuration {
    let longest = space.workloads.values().map(|workload| workload.longest_timeout.as_secs()).max().unwrap_or(0);
    let longest = longest.clamp(*TIMEOUTS.start(), *TIMEOUTS.end());
    let seconds = match rng.random_range(0..10) {
        0..6 => SHORT,
        6..9 => MEDIUM,
        _ => longest + 3..=longest + 8,
    };
    HumanDuration::from_secs(rng.random_range(seconds))
}

/// Returns the fault's id. A fault without an id is first given one from its index: `a`, `b` and so on.
pub fn id_of(timed: &mut TimedFault, index: usize) -> String {
    let letter = ('a'..='z').nth(index).unwrap_or('z');
    timed.timing.id.get_or_insert_with(|| letter.to_string()).clone()
}

/// About how long the faults of a step take, without the recovery.
pub fn length(step: &Step) -> Duration {
    let delays = step.faults.iter().filter_map(|timed| timed.timing.plus);
    delays.chain(step.faults.last().and_then(|last| last.timing.length)).map(|time| time.0).sum()
}
