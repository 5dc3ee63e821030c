//! Compares the timelines of two runs of a scenario. Both are aligned at their first fault, since everything before it
//! is setup.

use super::names::stable_name;
use crate::timeline::{FaultWindow, ScenarioTimeline, moments, offset, since};
use gauntlet_histories::history::OperationGroup;
use gauntlet_recording::CheckResult;
use gauntlet_recording::check::pairs as pair_results;
use gauntlet_recording::timeline::{Action, PodState};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

/// Times within this tolerance count as equal, since timing varies between runs.
const TOLERANCE_MS: i64 = 1000;

/// Maximum number of actions and pod changes to list. The rest are counted.
const MAX_LISTED: usize = 40;

/// Renders all faults, failed promises and unavailability, and the actions and pod changes that differ.
pub fn render(text: &mut String, before: Side<'_>, after: Side<'_>) {
    failures(text, before, after);
    let before = before.timeline;
    let after = after.timeline;
    faults(text, before, after);
    unserved(text, before, after);
    let mut all = pairs(&actions(before), &actions(after));
    all.extend(pairs(&changes(before), &changes(after)));
    all.sort_by_key(|pair| pair.before.or(pair.after));
    let (same, differing): (Vec<Pair>, Vec<Pair>) = all.into_iter().partition(Pair::is_same);
    for pair in differing.iter().take(MAX_LISTED) {
        let _ = writeln!(text, "  {}", pair.describe());
    }
    if differing.len() > MAX_LISTED {
        let _ = writeln!(text, "  and {} more actions and pod changes that differ", differing.len() - MAX_LISTED);
    }
    if !same.is_empty() {
        let _ = writeln!(text, "  {} actions and pod changes occurred at the same time, within 1 s", same.len());
    }
}

/// One run's timeline and check results.
#[derive(Clone, Copy)]
pub struct Side<'a> {
    pub timeline: &'a ScenarioTimeline,
    pub results: &'a [CheckResult],
}

/// Writes the time at which each check failed, for the checks that failed in at least one of the runs.
fn failures(text: &mut String, before: Side<'_>, after: Side<'_>) {
    for (old, new) in pair_results(before.results, after.results) {
        let at = |side: Side<'_>, result: Option<&CheckResult>| {
            let moment = result.and_then(|result| moments(std::slice::from_ref(result)).next());
            moment.map(|(_, moment)| since(moment.at_ms, side.timeline.zero_ms()))
        };
        let pair = (at(before, old), at(after, new));
        if let Some(result) = new.or(old)
            && (pair.0.is_some() || pair.1.is_some())
        {
            let pair = Pair { name: result.check.title(), before: pair.0, after: pair.1 };
            let _ = writeln!(text, "  failed: {}", pair.describe());
        }
    }
}

/// Pairs the faults of both runs by position, regardless of their target.
fn faults(text: &mut String, before: &ScenarioTimeline, after: &ScenarioTimeline) {
    let describe_window = |timeline: &ScenarioTimeline, fault: Option<&FaultWindow>| {
        let at = |ms| offset(ms, timeline.zero_ms());
        fault.map_or("none".to_owned(), |fault| {
            format!("{} to {}", at(fault.from_ms), fault.healed_ms.map_or("the end".to_owned(), at))
        })
    };
    for n in 0..before.faults.len().max(after.faults.len()) {
        let old = before.faults.get(n);
        let new = after.faults.get(n);
        let mut names: Vec<String> = [old, new].into_iter().flatten().map(|fault| fault.description.clone()).collect();
        names.dedup();
        let _ = writeln!(
            text,
            "  fault: {}: {} → {}",
            names.join(" → "),
            describe_window(before, old),
            describe_window(after, new)
        );
    }
}

/// An event that can be matched across runs. Pod names have no generated suffixes: see [`stable_name`].
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum ComparableEvent {
    Action(Action),
    Pod(String, PodState),
}

impl ComparableEvent {
    fn describe(&self) -> String {
        match self {
            Self::Action(action) => crate::text::action::action(action),
            Self::Pod(pod, state) => format!("pod {pod} {}", state.title()),
        }
    }
}

/// The times of each event, in milliseconds since the first fault.
type Moments = BTreeMap<ComparableEvent, Vec<i64>>;

/// The times of one event in both runs.
#[derive(Debug, PartialEq)]
struct Pair {
    name: String,
    before: Option<i64>,
    after: Option<i64>,
}

impl Pair {
    fn is_same(&self) -> bool {
        self.before.zip(self.after).is_some_and(|(old, new)| (new - old).abs() < TOLERANCE_MS)
    }

    fn describe(&self) -> String {
        let at = |ms: Option<i64>| ms.map_or("never".to_owned(), offset_of);
        format!("{}: {} → {}", self.name, at(self.before), at(self.after))
    }
}

/// Pairs the nth occurrence of each event in one run with the nth in the other.
fn pairs(before: &Moments, after: &Moments) -> Vec<Pair> {
    let nth_moment = |moments: &Moments, event: &ComparableEvent, n: usize| moments.get(event)?.get(n).copied();
    let all: BTreeSet<&ComparableEvent> = before.keys().chain(after.keys()).collect();
    let mut pairs: Vec<Pair> = Vec::new();
    for event in all {
        let count = |moments: &Moments| moments.get(event).map_or(0, Vec::len);
        pairs.extend((0..count(before).max(count(after))).map(|n| Pair {
            name: event.describe(),
            before: nth_moment(before, event, n),
            after: nth_moment(after, event, n),
        }));
    }
    pairs
}

fn moments_of(timeline: &ScenarioTimeline, list: impl Iterator<Item = (u64, ComparableEvent)>) -> Moments {
    let mut moments = Moments::new();
    for (at_ms, event) in list {
        moments.entry(event).or_default().push(since(at_ms, timeline.zero_ms()));
    }
    moments.values_mut().for_each(|times| times.sort_unstable());
    moments
}

fn actions(timeline: &ScenarioTimeline) -> Moments {
    let stable = |action: &Action| match action {
        Action::Eviction { namespace, pod, granted } => {
            Action::Eviction { namespace: namespace.clone(), pod: stable_name(pod), granted: *granted }
        }
    };
    moments_of(
        timeline,
        timeline.actions.iter().map(|(at_ms, action)| (*at_ms, ComparableEvent::Action(stable(action)))),
    )
}

/// The times at which pods changed state. The first observation of a pod counts as a change only if the pod is pending
/// or starting. Gauntlet's client pods are excluded.
fn changes(timeline: &ScenarioTimeline) -> Moments {
    let is_new = |state| matches!(state, PodState::Pending | PodState::Starting);
    let mut changes = Vec::new();
    for ((_, pod), seen) in timeline.pods.iter().filter(|((_, pod), _)| !pod.starts_with("gauntlet-")) {
        let mut last = None;
        for (at_ms, seen) in seen {
            if last.map_or(is_new(seen.state), |last| last != seen.state) {
                changes.push((*at_ms, ComparableEvent::Pod(stable_name(pod), seen.state)));
            }
            last = Some(seen.state);
        }
    }
    moments_of(timeline, changes.into_iter())
}

/// A client's longest unavailability since the first fault: how long it lasted and when it began. If it affected only
/// one group of operations, that group is recorded too.
#[derive(Debug, Clone, PartialEq)]
struct Unavailability {
    ms: u64,
    from: i64,
    group: Option<OperationGroup>,
}

impl Unavailability {
    fn describe(&self) -> String {
        let group = self.group.as_ref().map_or(String::new(), |name| format!(" ({})", name.title()));
        format!("{} s from {}{group}", self.ms / 1000, offset_of(self.from))
    }
}

/// Writes the longest unavailability of each client in both runs.
fn unserved(text: &mut String, before: &ScenarioTimeline, after: &ScenarioTimeline) {
    let old = longest(before);
    let new = longest(after);
    let clients: BTreeSet<&String> = old.keys().chain(new.keys()).collect();
    for client in clients {
        let describe_longest = |longest: &BTreeMap<String, Unavailability>| {
            longest.get(client).map_or("none".to_owned(), Unavailability::describe)
        };
        let _ = writeln!(
            text,
            "  longest unavailability, {client}: {} → {}",
            describe_longest(&old),
            describe_longest(&new)
        );
    }
}

/// The longest period without a successful operation after the first fault, for each client.
fn longest(timeline: &ScenarioTimeline) -> BTreeMap<String, Unavailability> {
    let zero_ms = timeline.zero_ms();
    let mut longest: BTreeMap<String, Unavailability> = BTreeMap::new();
    for series in &timeline.series {
        let mut ms = 0;
        for (n, ok) in series.ok.iter().enumerate() {
            let end_ms = series.from_ms + (n as u64 + 1) * series.step_ms;
            ms = if *ok > 0 || end_ms <= zero_ms { 0 } else { ms + series.step_ms };
            if ms > longest.get(&series.client).map_or(0, |so_far| so_far.ms) {
                let found = Unavailability { ms, from: since(end_ms - ms, zero_ms), group: series.group.clone() };
                longest.insert(series.client.clone(), found);
            }
        }
    }
    longest
}

fn offset_of(ms: i64) -> String {
    if ms < 0 { offset(0, ms.unsigned_abs()) } else { offset(ms.unsigned_abs(), 0) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::RunModel;
    use gauntlet_findings::finding::AsExpected;
    use gauntlet_recording::Check;
    use gauntlet_recording::event::{Event, Phase, Record};
    use gauntlet_recording::timeline::{PodObservation, Series};
    use gauntlet_recording::verdict::FaultId;

    const A: &str = "a";

    fn pod(name: &str, state: PodState) -> Event {
        let seen = PodObservation { namespace: "n".into(), pod: name.into(), node: None, state, detail: None };
        Event::PodChanged { scenario: Some(A.into()), seen }
    }

    fn eviction(pod: &str) -> Event {
        let action = Action::Eviction { namespace: "n".into(), pod: pod.into(), granted: true };
        Event::Action { scenario: Some(A.into()), action }
    }

    fn series(from_ms: u64, group: Option<&str>, ok: &[u32]) -> Event {
        let series = Series {
            client: "redis".into(),
            part: "fault".into(),
            group: group.map(|name| OperationGroup::Service(name.to_owned())),
            from_ms,
            step_ms: 1000,
            ok: ok.to_vec(),
            failed: vec![0; ok.len()],
            unknown: vec![0; ok.len()],
            p50_ms: vec![],
            p95_ms: vec![],
            p99_ms: vec![],
        };
        Event::ClientSeries { scenario: A.into(), series }
    }

    /// A scenario that starts at `from_ms` and injects its fault two seconds later. Times in `more` are relative to the
    /// fault.
    fn run(from_ms: u64, healed: u64, more: Vec<(u64, Event)>) -> RunModel {
        let zero = from_ms + 2_000;
        let fault = || FaultId::new("kill", 1);
        let mut records = vec![
            Record::new(from_ms, Event::PhaseStarted { scenario: A.into(), phase: Phase::Inject }),
            Record::new(from_ms + 1, pod("db-0", PodState::Ready)),
            Record::new(from_ms + 1, pod("web-98d69bb67-8kcb4", PodState::Ready)),
            Record::new(
                zero,
                Event::FaultInjecting { scenario: A.into(), fault: fault(), description: "kill db-0".into() },
            ),
        ];
        records.extend(more.into_iter().map(|(at, event)| Record::new(zero + at, event)));
        let proof = gauntlet_recording::Proof::Shown(gauntlet_findings::Finding::quote("seen"));
        records.push(Record::new(zero + healed, Event::FaultHealed { scenario: A.into(), fault: fault(), proof }));
        RunModel::from_records(&records)
    }

    /// Renders the diff of two runs. If a run comes with a time, a promise fails in that run this many milliseconds
    /// after the fault.
    fn compared((before, old_ms): (&RunModel, Option<u64>), (after, new_ms): (&RunModel, Option<u64>)) -> String {
        let failures = |run: &RunModel, at_ms: Option<u64>| -> Vec<CheckResult> {
            let zero_ms = run.timeline(A).unwrap().zero_ms();
            at_ms.map(|ms| Check::new(A, "served", "p").failed(AsExpected).at(zero_ms + ms)).into_iter().collect()
        };
        let old = failures(before, old_ms);
        let new = failures(after, new_ms);
        let mut text = String::new();
        let before = before.timeline(A).unwrap();
        let after = after.timeline(A).unwrap();
        render(&mut text, Side { timeline: before, results: &old }, Side { timeline: after, results: &new });
        text
    }

    #[test]
    fn both_runs_are_aligned_at_their_first_fault() {
        let one = |from: u64, late: u64, healed, ok: &[u32]| {
            let more = vec![
                (300, pod("db-0", PodState::Failing)),
                (12_000 + late, eviction("web-98d69bb67-8kcb4")),
                (13_000 + late, pod("db-0", PodState::Ready)),
                (15_000, series(from + 1_000, None, &[9; 20])),
                (15_000, series(from + 1_000, Some("shard 1"), ok)),
            ];
            run(from, healed, more)
        };
        let before = one(50_000, 0, 37_700, &[9, 0, 0, 0, 9]);
        let after = one(900_000, 19_400, 12_100, &[9, 0, 9, 9, 9]);
        let expected = "  failed: served: +5.0 s → +24.4 s
  fault: kill db-0: +0.0 s to +37.7 s → +0.0 s to +12.1 s
  longest unavailability, redis: 3 s from +0.0 s (shard 1) → 1 s from +0.0 s (shard 1)
  eviction of n/web-*: granted: +12.0 s → +31.4 s
  pod db-0 ready: +13.0 s → +32.4 s
  1 actions and pod changes occurred at the same time, within 1 s
";
        assert_eq!(compared((&before, Some(5_000)), (&after, Some(24_400))), expected);
    }

    #[test]
    fn events_are_paired_by_occurrence_and_unmatched_ones_reported() {
        let twice = |second| {
            vec![
                (1_000, eviction("web-98d69bb67-8kcb4")),
                (second, eviction("web-58bd6f4856-z7dcv")),
                (7_000, pod("web-58bd6f4856-z7dcv", PodState::Pending)),
            ]
        };
        let before = run(0, 4_000, twice(5_000));
        let after = run(0, 4_000, twice(9_000));
        let text = compared((&before, None), (&after, None));
        assert!(text.contains("  eviction of n/web-*: granted: +5.0 s → +9.0 s\n"), "{text}");
        assert!(text.contains("2 actions and pod changes occurred at the same time"), "{text}");
        let text = compared((&before, None), (&run(0, 4_000, vec![]), None));
        for expected in
            ["web-*: granted: +1.0 s → never\n", "web-*: granted: +5.0 s → never\n", "web-* pending: +7.0 s"]
        {
            assert!(text.contains(expected), "{expected} is not in {text}");
        }
    }

    #[test]
    fn times_before_the_fault_are_negative() {
        for (ms, expected) in [(0, "+0.0 s"), (31_400, "+31.4 s"), (-1_500, "−1.5 s")] {
            assert_eq!(offset_of(ms), expected);
        }
    }
}
