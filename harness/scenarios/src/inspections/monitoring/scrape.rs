//! `monitoring.scrape`: a Prometheus scrapes the targets of the deployment's monitors. Every target must serve metrics,
//! including the promised ones. No alert may be active on a healthy system, and target-down alerts must reach an
//! Alertmanager when all targets are unreachable. A replay checks that each alert fires once its cause has lasted the
//! promised time.

use super::alerts::ALERT_SILENT;
use super::inconclusive::{Failure, LeftOutRelabelings, not_applied};
use super::judge::{Judge, SEEN_WITHIN};
use super::kube_state;
use super::prometheus::{Prometheus, Settings, Side, monitor_targets};
use super::relabelings::{self, Changes, LeftOut};
use super::targets::{Live, rules, targets, unimplemented_settings, without_monitor, without_waiting};
use crate::clients::component_pod::PodIdentity;
use crate::clients::{Client, Fleet, Load, SERVED, SERVED_WITHIN};
use crate::inspections::unimplemented;
use gauntlet_cluster::host::programs::Tool;
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::{not_yet, ready};
use gauntlet_engine::{InspectionContext, Plan, Scenario};
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::error::WithContext;
use gauntlet_findings::finding::AsExpected;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_manifests::selector::Labels;
use gauntlet_manifests::{Manifest, Manifests, list};
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::policy::{Alert, Monitoring, words};
use gauntlet_model::contract::workload::ImageSource;
use gauntlet_recording::event::Phase;
use gauntlet_recording::{Check, CheckResult, Info, check_kinds};
use k8s_openapi::api::discovery::v1::EndpointSlice;
use kube::Api;
use kube::api::ListParams;
use parking_lot::Mutex;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::atomic::{AtomicBool, Ordering};

check_kinds! {
    METRIC_THERE = "metric-there", "the metric {subject} exists";
    TARGET_SCRAPED = "target-scraped", "Prometheus scrapes every target of {subject}";
}

findings! {
    MetricOfStub { metric: String } = "metric-of-stub"
        => format!("a stub without metrics runs in place of the program that exports {metric}");
    NoMonitoringPromised = "no-monitoring-promised" => "the contract has no promise about monitoring";
}

pub struct MonitoringScrape;

impl Scenario for MonitoringScrape {
    fn info(&self) -> Info {
        Info {
            name: "monitoring.scrape",
            summary: "runs Prometheus, and checks that metrics exist and alerts fire only when they should",
            deadline: HumanDuration::from_secs(600),
            disturbs_nothing: true,
            expected: HumanDuration::from_secs(90),
            ..Info::USUAL
        }
    }

    fn tools(&self) -> &'static [Tool] {
        &[Tool::Prometheus]
    }

    fn plan<'a>(&'a self, deployment: OverlayContract<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let monitoring = deployment.monitoring().ok_or(NoMonitoringPromised)?;
        Ok(vec![Plan::inspection(run).judges(&monitoring.promise)])
    }
}

async fn run(ctx: &InspectionContext) -> Result<(), Error> {
    ctx.without_fault();
    let deployment = ctx.overlay_contract();
    let monitoring = deployment.monitoring().ok_or_else(|| Error::harness("no monitoring"))?;
    let all = Manifest::rendered(ctx.deployed_objects());
    let monitoring = &gauntlet_checks::conformance::identity::monitoring(&Manifests::new(&all), monitoring);
    let rules = rules(ctx.deployed_objects());
    let settings = settings(ctx, monitoring, &rules).await?;
    let identity = identity(deployment, monitoring);
    let has_targets = |name: &str| settings.targets.iter().any(|target| target.monitor == name);
    let in_use = monitors(ctx.deployed_objects()).filter(|(name, _)| has_targets(name));
    let left_out_relabelings = LeftOutRelabelings::new(
        in_use.flat_map(|(_, relabelings)| relabelings::left_out(relabelings)).collect(),
        &rules,
    );
    let judge = Judge { ctx, monitoring, left_out_relabelings };
    let rejected = rejected(ctx.deployed_objects());
    for (monitor, finding) in &rejected {
        ctx.record(judge.check(TARGET_SCRAPED, monitor).failed(finding.clone()));
    }
    let prometheus = match Prometheus::start(ctx, identity, &settings).await? {
        Ok(prometheus) => prometheus,
        Err(rule_error) => {
            for alert in &monitoring.alerts {
                ctx.record(judge.check(ALERT_SILENT, &alert.name).failed(rule_error.clone()));
            }
            return Ok(());
        }
    };
    // Many metrics exist only after the first event that they count, so clients write some data first.
    let writers = if monitoring.metrics.is_empty() { vec![] } else { Client::for_data(ctx.overlay_contract()) };
    let fleet = Fleet::writing(ctx, "events", Load::LIGHT, writers).await?;
    fleet.await_writers(SERVED, SERVED_WITHIN).await?;
    ctx.phase(Phase::Observe);
    judge.targets(&prometheus, &rejected).await;
    judge.metrics(&prometheus).await;
    let active = judge.silent_alerts(&prometheus).await?;
    judge.firing_alerts(&prometheus, &active).await;
    fleet.finish().await?;
    let live_targets = judge.labelled_targets(&prometheus).await?;
    prometheus.remove().await?;
    judge.replay_alerts(&rules, live_targets.as_ref()).await
}

/// The harness Prometheus's configuration for the deployment's current state.
async fn settings(ctx: &InspectionContext, monitoring: &Monitoring, rules: &Value) -> Result<Settings, Error> {
    let slices: Api<EndpointSlice> = Api::all(ctx.access().client.clone());
    let slices = slices.list(&ListParams::default()).await.with_context(|| "cannot list EndpointSlices")?;
    let deployment = ctx.overlay_contract();
    let snapshot = ctx.view().snapshot();
    let mut targets = targets(ctx.deployed_objects(), &Live { slices: &slices.items, pods: &snapshot.pods });
    for promised in &monitoring.targets {
        let workload = deployment.workload(promised.workload.as_str());
        let pods = workload.into_iter().flat_map(|workload| ready::pods_of(workload, &snapshot));
        targets.extend(pods.filter(|pod| ready::is_ready(pod)).flat_map(|pod| without_monitor(promised, &pod)));
    }
    let expressions =
        list(rules, "groups").flat_map(|group| list(group, "rules")).filter_map(|rule| rule["expr"].as_str());
    let namespaces = deployment.workloads().map(|workload| workload.namespace.as_str()).collect();
    Ok(Settings {
        targets,
        rules: without_waiting(rules),
        state: kube_state::metrics(&snapshot, &namespaces, &expressions.flat_map(words).collect()),
        loses_targets: monitoring.alerts.iter().any(Alert::is_about_targets),
    })
}

/// The namespace and labels that the deployment expects Prometheus's pod to have.
fn identity(deployment: OverlayContract<'_>, monitoring: &Monitoring) -> PodIdentity {
    let from = monitoring.from.as_ref().map(|from| from.value.as_str());
    let workload = from.and_then(|name| deployment.workload(name));
    let mut peers = deployment.contract.network.iter().flat_map(|network| &network.peers);
    let peer = peers.find(|peer| from == Some(peer.name.value.as_str()));
    match (workload, peer) {
        (Some(workload), _) => {
            PodIdentity { namespace: workload.namespace.value.clone(), labels: workload.labels.clone() }
        }
        (None, Some(peer)) => PodIdentity { namespace: peer.namespace.clone(), labels: peer.labels.clone() },
        // The contract does not say where Prometheus runs, so assume the usual namespace.
        (None, None) => PodIdentity { namespace: "monitoring".to_owned(), labels: Labels::new() },
    }
}

impl Judge<'_> {
    async fn targets(&self, prometheus: &Prometheus<'_>, rejected: &BTreeMap<String, Finding>) {
        for target in &self.monitoring.targets {
            if rejected.contains_key(&target.name) {
                continue;
            }
            // On a busy machine scrapes time out occasionally, so one success per target is enough.
            let answered = Mutex::new(BTreeSet::new());
            let has_targets = AtomicBool::new(false);
            let poll = async || {
                let seen = prometheus.get(Side::Live, "targets?state=active").await?;
                has_targets.store(!monitor_targets(&seen, &target.name).is_empty(), Ordering::Relaxed);
                let silent = unscraped(&seen, &target.name, &mut answered.lock());
                let silent: Vec<String> = silent.into_iter().map(|(of, why)| format!("{of}: {why}")).collect();
                if silent.is_empty() { Ok(()) } else { Err(NotYet(silent.join("; "))) }
            };
            let what = format!("the targets of {}", target.name);
            let check = self.check(TARGET_SCRAPED, &target.name);
            let failure = self.ctx.poll_until(&what, SEEN_WITHIN, poll).await.err().map(|late| late.finding(None));
            let matching_monitors = monitors(self.ctx.deployed_objects()).filter(|(name, _)| *name == target.name);
            let left_out: Vec<LeftOut> =
                matching_monitors.flat_map(|(_, monitor)| relabelings::left_out(monitor)).collect();
            let has_answers = !answered.into_inner().is_empty();
            let found = Found { has_targets: has_targets.into_inner(), has_answers };
            let matching_monitors = monitors(self.ctx.deployed_objects()).filter(|(name, _)| *name == target.name);
            // Scrape settings cannot explain why a monitor has no targets.
            let settings = matching_monitors
                .flat_map(|(_, monitor)| unimplemented_settings(monitor))
                .filter(|_| found.has_targets);
            let result = scraped(&check, failure, found, &left_out);
            self.ctx.record(unimplemented::qualified(result, "the Prometheus Operator", settings));
        }
    }

    async fn metrics(&self, prometheus: &Prometheus<'_>) {
        let images = &self.ctx.overlay_contract().contract.images;
        let has_only_stubs =
            !images.is_empty() && images.iter().all(|image| matches!(image.runs, ImageSource::Listener(_)));
        for metric in &self.monitoring.metrics {
            let poll = async || {
                let names = prometheus.get(Side::Live, "label/__name__/values").await?;
                let names_metric =
                    |name: &Value| name.as_str().is_some_and(|name| belongs_to_metric(name, &metric.name));
                let has_series = names.as_array().is_some_and(|names| names.iter().any(names_metric));
                if has_series { Ok(()) } else { Err(not_yet!("no series")) }
            };
            let seen = self.ctx.poll_until(&format!("the metric {}", metric.name), SEEN_WITHIN, poll).await;
            let check = self.check(METRIC_THERE, &metric.name);
            self.ctx.record(match seen {
                Ok(()) => check.passed(AsExpected),
                Err(_) if has_only_stubs => check.skipped(MetricOfStub { metric: metric.name.clone() }),
                Err(late) => self.left_out_relabelings.judge(&check, Failure::MissingMetric, late.finding(None)),
            });
        }
    }
}

/// The ServiceMonitors and PodMonitors, each with its name.
fn monitors(objects: &[Value]) -> impl Iterator<Item = (&str, &Value)> {
    let monitors = objects.iter().filter(|object| object["kind"] == "ServiceMonitor" || object["kind"] == "PodMonitor");
    monitors.map(|monitor| (monitor["metadata"]["name"].as_str().unwrap_or_default(), monitor))
}

/// The names of the monitors that the operator rejects, each with the reason.
fn rejected(objects: &[Value]) -> BTreeMap<String, Finding> {
    monitors(objects).filter_map(|(name, monitor)| Some((name.to_owned(), relabelings::rejection(monitor)?))).collect()
}

/// Whether a monitor has any target, and whether any answered.
#[derive(Debug, Clone, Copy)]
struct Found {
    has_targets: bool,
    has_answers: bool,
}

/// The result for the scrapes of one monitor. If relabeling rules were left out, a success proves nothing, so the check
/// is skipped. A failure is skipped too if those rules might have dropped or redirected the failing target.
fn scraped(check: &Check, failure: Option<Finding>, found: Found, left_out: &[LeftOut]) -> CheckResult {
    let may_be_caused = left_out.iter().any(|rule| match rule.changes {
        // The left-out filter can explain the failure only if some target answers. Otherwise the filter would keep only
        // failing targets, or no targets, and the check would still fail.
        Changes::Targets => found.has_answers,
        Changes::Url => found.has_targets,
        Changes::Samples | Changes::Label(_) | Changes::UnknownLabels => false,
    });
    match failure {
        Some(finding) if !may_be_caused => check.failed(finding),
        None if left_out.is_empty() => check.passed(AsExpected),
        _ => check.skipped(not_applied(left_out)),
    }
}

/// Whether a series belongs to a metric: a histogram has several.
fn belongs_to_metric(series: &str, metric: &str) -> bool {
    series.strip_prefix(metric).is_some_and(|rest| ["", "_bucket", "_sum", "_count", "_total"].contains(&rest))
}

/// A monitor's targets that have never been scraped successfully, each with the reason. If the monitor has no targets,
/// the only entry is the monitor's own name.
fn unscraped(response: &Value, monitor: &str, answered: &mut BTreeSet<String>) -> BTreeMap<String, String> {
    let targets = monitor_targets(response, monitor);
    if targets.is_empty() {
        return [(monitor.to_owned(), "it selects no pod, or its relabelings drop all".to_owned())].into();
    }
    let mut silent = BTreeMap::new();
    for target in targets {
        let labels = &target["labels"];
        let name = labels["pod"].as_str().filter(|pod| !pod.is_empty()).or(labels["instance"].as_str());
        let name = name.unwrap_or_default().to_owned();
        // A pod may have several targets, each in its own pool.
        let key = format!("{} {name}", target["scrapePool"]);
        if target["health"] == "up" {
            answered.insert(key);
        } else if !answered.contains(&key) {
            let why = target["lastError"].as_str().filter(|error| !error.is_empty()).unwrap_or("not scraped yet");
            silent.insert(name, why.to_owned());
        }
    }
    silent
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::Outcome;
    use serde_json::json;

    #[test]
    fn targets_that_do_not_answer_are_named_with_the_reason() {
        let target = |pool: &str, pod: &str, health: &str, error: &str| {
            json!({
                "scrapePool": pool,
                "labels": {"pod": pod},
                "health": health,
                "lastError": error,
            })
        };
        let seen = json!({"activeTargets": [
            target("web/0", "web-1", "up", ""),
            target("web/1", "web-2", "down", "connection refused"),
            target("web-db/2", "db-1", "unknown", ""),
        ]});
        let one = |name: &str, why: &str| BTreeMap::from([(name.to_owned(), why.to_owned())]);
        let unscraped = |monitor| unscraped(&seen, monitor, &mut BTreeSet::new());
        assert_eq!(unscraped("web"), one("web-2", "connection refused"));
        assert_eq!(unscraped("web-db"), one("db-1", "not scraped yet"));
        assert_eq!(unscraped("other"), one("other", "it selects no pod, or its relabelings drop all"));
    }

    #[test]
    fn a_target_has_to_answer_once() {
        let mut answered = BTreeSet::new();
        let mut left = |healths: &[(&str, &str)]| {
            let target =
                |(pod, health): &(&str, &str)| json!({"scrapePool": "web/0", "labels": {"pod": pod}, "health": health});
            let seen = json!({"activeTargets": healths.iter().map(target).collect::<Vec<_>>()});
            unscraped(&seen, "web", &mut answered).into_keys().collect::<Vec<_>>()
        };
        assert_eq!(left(&[("a", "up"), ("b", "down")]), ["b"]);
        assert_eq!(left(&[("a", "down"), ("b", "down"), ("c", "down")]), ["b", "c"], "a has answered");
        assert!(left(&[("a", "down"), ("b", "up"), ("c", "up")]).is_empty());
        let target = |pool: &str, health: &str| json!({"scrapePool": pool, "labels": {"pod": "a"}, "health": health});
        let two = json!({"activeTargets": [target("web/0", "up"), target("web/1", "down")]});
        assert_eq!(unscraped(&two, "web", &mut BTreeSet::new()).len(), 1, "one of its endpoints never answers");
    }

    #[test]
    fn a_histogram_has_several_series() {
        assert!(
            belongs_to_metric("jobs_seconds_bucket", "jobs_seconds")
                && !belongs_to_metric("jobs_seconds_other", "jobs_seconds")
        );
    }

    #[test]
    fn a_rule_that_is_left_out_explains_only_the_failures_that_it_may_cause() {
        let check = Check::new("monitoring.scrape", TARGET_SCRAPED, "monitoring");
        let rule = |changes: Changes| vec![LeftOut { label: "zone".to_owned(), changes }];
        let [none, silent, answering] = [(false, false), (true, false), (true, true)]
            .map(|(has_targets, has_answers)| Found { has_targets, has_answers });
        for (fails, found, left_out, expected) in [
            (false, answering, vec![], Outcome::Passed),
            (true, answering, vec![], Outcome::Failed),
            (false, answering, rule(Changes::Samples), Outcome::Skipped),
            (true, answering, rule(Changes::Samples), Outcome::Failed),
            (true, answering, rule(Changes::Targets), Outcome::Skipped),
            (true, silent, rule(Changes::Targets), Outcome::Failed),
            (true, silent, rule(Changes::Url), Outcome::Skipped),
            (true, none, rule(Changes::Url), Outcome::Failed),
        ] {
            let result = scraped(&check, fails.then(|| Finding::quote("refused")), found, &left_out);
            assert_eq!(result.outcome, expected, "{fails} {found:?} {left_out:?}");
        }
    }
}
