//! The chart data of one scenario. Times are in milliseconds since the *zero point*, which is the first fault or,
//! without faults, the start of the scenario. Each series has one value per second.

use crate::lists::grouped;
use crate::text;
use crate::timeline::{At, FaultWindow, ScenarioTimeline, moments, since};
use gauntlet_checks::findings::HistoryChecked;
use gauntlet_histories::history::OperationGroup;
use gauntlet_recording::timeline::{KubernetesEvent, PodObservation, PodState, Series};
use gauntlet_recording::{CheckResult, Subject, check};
use serde::Serialize;
use std::collections::BTreeMap;

#[derive(Serialize)]
pub struct Timeline {
    /// The zero point of all other times, in Unix milliseconds.
    zero_ms: u64,
    from: i64,
    to: i64,
    phases: Vec<Span>,
    faults: Vec<Span>,
    /// The periods during which the system acknowledged writes that it later lost.
    losses: Vec<Span>,
    pods: Vec<Pod>,
    events: Vec<Tick>,
    actions: Vec<Tick>,
    moments: Vec<Moment>,
    /// The x-axis of all clients' series, in seconds.
    seconds: Vec<f64>,
    clients: Vec<Client>,
}

#[derive(Serialize)]
struct Span {
    from: i64,
    to: i64,
    text: String,
}

#[derive(Serialize)]
struct Pod {
    name: String,
    namespace: String,
    /// Whether the pod's state ever changed.
    changed: bool,
    spans: Vec<PodSpan>,
}

#[derive(Serialize)]
struct PodSpan {
    from: i64,
    to: i64,
    state: PodState,
    title: &'static str,
    detail: Option<String>,
    node: Option<String>,
}

#[derive(Serialize)]
struct Tick {
    at: i64,
    text: String,
    warning: bool,
}

#[derive(Serialize)]
struct Moment {
    at: i64,
    text: String,
    /// Whether `at` is when the promise failed, rather than when that was detected.
    exact: bool,
}

#[derive(Serialize)]
pub struct Client {
    pub name: String,
    groups: Vec<Group>,
    /// For each second, the number of writes that were acknowledged in that second and later lost. Empty if no write
    /// was lost.
    lost: Vec<Option<u32>>,
    /// Whether a failed check is about this client's failed operations.
    is_blamed: bool,
}

/// The series of one client or operation group. `None` means that no client ran in that second.
#[derive(Serialize)]
struct Group {
    name: Option<String>,
    ok: Vec<Option<u32>>,
    failed: Vec<Option<u32>>,
    unknown: Vec<Option<u32>>,
    p50: Vec<Option<f64>>,
    p95: Vec<Option<f64>>,
    p99: Vec<Option<f64>>,
}

const SECOND: u64 = 1000;

impl Timeline {
    /// Builds the chart data. `results` are the scenario's final check results, and `last_ms` is the time of the run's
    /// last event.
    pub fn new(timeline: &ScenarioTimeline, results: &[CheckResult], last_ms: u64) -> Self {
        let end_ms = timeline.to_ms.unwrap_or(last_ms).max(timeline.from_ms + SECOND);
        let axis = Axis { zero_ms: timeline.zero_ms(), end_ms };
        let (first, count) = axis.seconds(timeline);
        let seconds = (0..count).map(|n| axis.at(first + n as u64 * SECOND) as f64 / 1000.0).collect();
        let mut clients = clients(&timeline.series, first, count);
        clients.iter_mut().for_each(|client| client.mark_failures(results, &timeline.series, (first, count)));
        Self {
            zero_ms: axis.zero_ms,
            from: axis.at(timeline.from_ms),
            to: axis.at(end_ms),
            phases: axis.phases(timeline),
            faults: axis.faults(timeline),
            losses: axis.losses(results),
            pods: timeline.pods.iter().map(|((namespace, name), seen)| axis.pod(namespace, name, seen)).collect(),
            events: axis.events(timeline),
            actions: axis.actions(timeline),
            moments: axis.moments(timeline, results),
            seconds,
            clients,
        }
    }
}

struct Axis {
    zero_ms: u64,
    end_ms: u64,
}

impl Axis {
    /// Converts a Unix time in milliseconds to an offset from the zero point.
    fn at(&self, ms: u64) -> i64 {
        since(ms, self.zero_ms)
    }

    /// The start of the axis in Unix milliseconds, rounded down to a second, and its length in seconds. The axis covers
    /// every series.
    fn seconds(&self, timeline: &ScenarioTimeline) -> (u64, usize) {
        let from =
            timeline.series.iter().map(|s| s.from_ms).chain([timeline.from_ms]).min().unwrap_or(0) / SECOND * SECOND;
        let end_of = |s: &Series| s.from_ms + s.ok.len() as u64 * s.step_ms;
        let to = timeline.series.iter().map(end_of).chain([self.end_ms]).max().unwrap_or(from);
        (from, usize::try_from((to - from).div_ceil(SECOND)).unwrap_or(0))
    }

    fn phases(&self, timeline: &ScenarioTimeline) -> Vec<Span> {
        let ends = timeline.phases.iter().skip(1).map(|(at, _)| *at).chain([self.end_ms]);
        let span = |((at, phase), end): (&At<_>, u64)| Span {
            from: self.at(*at),
            to: self.at(end),
            text: gauntlet_recording::event::Phase::title(*phase).to_owned(),
        };
        timeline.phases.iter().zip(ends).map(span).collect()
    }

    fn faults(&self, timeline: &ScenarioTimeline) -> Vec<Span> {
        let span = |fault: &FaultWindow| Span {
            from: self.at(fault.from_ms),
            to: self.at(fault.end_ms(self.end_ms)),
            text: fault.description.clone(),
        };
        timeline.faults.iter().map(span).collect()
    }

    fn losses(&self, results: &[CheckResult]) -> Vec<Span> {
        let span = |(_, moment): (&CheckResult, &check::Moment)| {
            let (loss, client) = moment.loss.as_ref().zip(moment.client.as_ref())?;
            Some(Span {
                from: self.at(loss.from_ms),
                to: self.at(loss.to_ms),
                text: format!("{} writes to {client}", loss.count()),
            })
        };
        let mut spans: Vec<Span> = moments(results).filter_map(span).collect();
        spans.dedup_by(|next, first| next.text == first.text);
        spans
    }

    fn pod(&self, namespace: &str, name: &str, observations: &[At<PodObservation>]) -> Pod {
        let ends = observations.iter().skip(1).map(|(at, _)| *at).chain([self.end_ms]);
        let span = |((at, observations), end): (&At<PodObservation>, u64)| PodSpan {
            from: self.at(*at),
            to: self.at(end),
            state: observations.state,
            title: observations.state.title(),
            detail: observations.detail.clone(),
            node: observations.node.clone(),
        };
        Pod {
            name: name.to_owned(),
            namespace: namespace.to_owned(),
            changed: observations.len() > 1,
            spans: observations.iter().zip(ends).map(span).collect(),
        }
    }

    fn events(&self, timeline: &ScenarioTimeline) -> Vec<Tick> {
        let tick = |(at, event): &At<KubernetesEvent>| {
            let times = if event.count > 1 { format!(" (×{})", event.count) } else { String::new() };
            let text = format!("{} {}: {}{times}", event.about, event.reason, event.message);
            Tick { at: self.at(*at), text, warning: event.warning }
        };
        timeline.events.iter().map(tick).collect()
    }

    /// The time at which each failed check failed. If that time is unknown, the time at which the failure was detected
    /// is used.
    fn moments(&self, timeline: &ScenarioTimeline, results: &[CheckResult]) -> Vec<Moment> {
        let exact = moments(results).filter(|(_, moment)| moment.loss.is_none()).map(|(result, moment)| Moment {
            at: self.at(moment.at_ms),
            text: format!("{} ({})", text::check::moment(result), result.check.title()),
            exact: true,
        });
        let failed = results.iter().filter(|result| result.is_failed() && result.moment.is_none());
        let detected = failed.filter_map(|result| {
            let at_ms = timeline.recorded_ms(&result.check)?;
            Some(Moment { at: self.at(at_ms), text: result.check.title(), exact: false })
        });
        exact.chain(detected).collect()
    }

    fn actions(&self, timeline: &ScenarioTimeline) -> Vec<Tick> {
        let name = |fault: &FaultWindow| fault.description.clone();
        let injected = timeline.faults.iter().map(|fault| (fault.from_ms, format!("inject: {}", name(fault))));
        let healed = timeline.faults.iter().filter_map(|f| Some((f.healed_ms?, format!("healed: {}", name(f)))));
        let actions = timeline.actions.iter().map(|(at_ms, action)| (*at_ms, crate::text::action::action(action)));
        let mut all: Vec<At<String>> = injected.chain(healed).chain(actions).collect();
        all.sort();
        all.into_iter().map(|(at, text)| Tick { at: self.at(at), text, warning: false }).collect()
    }
}

fn clients(series: &[Series], first_ms: u64, count: usize) -> Vec<Client> {
    let client = |(name, parts): (&String, Vec<&Series>)| {
        let mut groups: BTreeMap<Option<&OperationGroup>, Group> = BTreeMap::new();
        for part in parts {
            groups.entry(part.group.as_ref()).or_insert_with(|| Group::new(part, count)).merge_series(part, first_ms);
        }
        Client { name: name.clone(), groups: groups.into_values().collect(), lost: vec![], is_blamed: false }
    };
    grouped(series.iter().map(|part| (&part.client, part))).into_iter().map(client).collect()
}

impl Client {
    /// Marks this client's lost writes, and whether a failed check is about the client. The axis has `count` seconds
    /// from `first_ms`.
    fn mark_failures(&mut self, results: &[CheckResult], series: &[Series], (first_ms, count): (u64, usize)) {
        let is_client_name = |name: &str| series.iter().any(|series| series.client == name);
        for result in results.iter().filter(|result| result.is_failed()) {
            let moment = result.moment.as_ref();
            let client = moment.and_then(|moment| moment.client.as_deref());
            if let Some(loss) = moment.and_then(|moment| moment.loss.as_ref()) {
                if client == Some(&self.name) {
                    let start = usize::try_from(loss.from_ms.saturating_sub(first_ms) / SECOND).unwrap_or(count);
                    self.lost = (0..count).map(|at| loss.per_second.get(at.checked_sub(start)?).copied()).collect();
                }
            } else if result.finding.is::<HistoryChecked>() {
                // A check that found wrong data is not about the client's failed requests, so do not highlight them.
            } else if let Some(name) = client.or_else(|| result.check.subject.as_ref()?.name()) {
                // One client, called `services`, sends requests to all Services. A check of a single Service has the
                // Service's name as its subject, but is about that client.
                let is_about_service =
                    matches!(result.check.subject, Some(Subject::Client(_))) && !is_client_name(name);
                self.is_blamed |= name == self.name || (is_about_service && self.name == "services");
            }
        }
    }
}

impl Group {
    fn new(series: &Series, count: usize) -> Self {
        Self {
            name: series.group.as_ref().map(OperationGroup::title),
            ok: vec![None; count],
            failed: vec![None; count],
            unknown: vec![None; count],
            p50: vec![None; count],
            p95: vec![None; count],
            p99: vec![None; count],
        }
    }

    /// Adds the series from one part of the scenario, such as `control` or `fault`. If two parts overlap in a second,
    /// their counts are summed and the later part's latency is used.
    fn merge_series(&mut self, series: &Series, first_ms: u64) {
        for n in 0..series.ok.len() {
            let ms = series.from_ms + n as u64 * series.step_ms;
            let Ok(at) = usize::try_from(ms.saturating_sub(first_ms) / SECOND) else { continue };
            for (to, from) in
                [(&mut self.ok, &series.ok), (&mut self.failed, &series.failed), (&mut self.unknown, &series.unknown)]
            {
                if let Some(to) = to.get_mut(at)
                    && let Some(from) = from.get(n)
                {
                    *to = Some(to.unwrap_or(0) + from);
                }
            }
            for (to, from) in
                [(&mut self.p50, &series.p50_ms), (&mut self.p95, &series.p95_ms), (&mut self.p99, &series.p99_ms)]
            {
                if let Some(to) = to.get_mut(at)
                    && let Some(from) = from.get(n).copied().flatten()
                {
                    *to = Some(from);
                }
            }
        }
    }
}

/// One row for each client in each part of the scenario, such as `control` or `fault`. A row has the client, the part,
/// and the numbers of successful, failed and unknown operations.
pub fn totals(series: &[Series]) -> Vec<(String, String, u64, u64, u64)> {
    let sum = |list: &[u32]| list.iter().map(|n| u64::from(*n)).sum::<u64>();
    let ungrouped = series.iter().filter(|series| series.group.is_none());
    ungrouped.map(|s| (s.client.clone(), s.part.clone(), sum(&s.ok), sum(&s.failed), sum(&s.unknown))).collect()
}
