//! `monitoring.scrape`: a Prometheus follows the monitors of the deployment. Every target has to answer with metrics, those that are
//! promised among them; no alert may be on while nothing is wrong, and those about lost targets have to come on when all are gone.
//! Each has to fire once its cause has lasted as long as promised, which is replayed.

use super::prometheus::{Prometheus, Side};
use super::targets::{Live, evaluated_often, rules, targets};
use super::waits;
use crate::workload::guest::Place;
use crate::workload::{Load, start_load};
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::model::Labels;
use gauntlet_core::contract::policy::Monitoring;
use gauntlet_core::contract::workload::ImageSource;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::error::WithContext;
use gauntlet_core::event::Phase;
use gauntlet_core::finding::AlertState;
use gauntlet_core::manifests::list;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Check, Error, Finding, Info, Situation, Subject, names};
use gauntlet_engine::{Scenario, ScenarioContext};
use k8s_openapi::api::discovery::v1::EndpointSlice;
use kube::Api;
use kube::api::ListParams;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, PoisonError};
use std::time::Duration;

/// Targets are asked and rules evaluated every 5 s; policies follow a new pod with a delay.
const SEEN_WITHIN: Duration = Duration::from_secs(45);

pub struct MonitoringScrape;

impl Scenario for MonitoringScrape {
    fn info(&self) -> Info {
        Info {
            name: "monitoring.scrape",
            summary: "a Prometheus follows the monitors: targets and metrics are there, alerts are on when they should be",
            needs: &[],
            cluster: ClusterNeed::Shared,
            deadline: HumanDuration::from_secs(600),
        }
    }

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), String> {
        deployment.monitoring().map(drop).ok_or_else(|| "the contract promises no monitoring".to_owned())
    }

    fn disturbs_nothing(&self) -> bool {
        true
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        ctx.without_fault();
        let deployment = ctx.deployment();
        let monitoring = deployment.monitoring().ok_or_else(|| Error::harness("no monitoring"))?;
        let slices: Api<EndpointSlice> = Api::all(ctx.access().client.clone());
        let slices = slices.list(&ListParams::default()).await.with_context(|| "cannot list EndpointSlices")?;
        let snapshot = ctx.view().snapshot();
        let live = Live { slices: &slices.items, pods: &snapshot.pods };
        let objects = ctx.deployed_objects();
        let targets = targets(objects, &live);
        let rules = rules(objects);
        let place = place(deployment, monitoring);
        let judge = Judge { ctx, monitoring };
        let prometheus = match Prometheus::start(ctx, place, &targets, &evaluated_often(&rules).to_string()).await? {
            Ok(prometheus) => prometheus,
            Err(complaint) => {
                for alert in &monitoring.alerts {
                    ctx.record(judge.check(names::ALERT_SILENT, &alert.name).broken(Finding::message(&complaint)));
                }
                return Ok(());
            }
        };
        // Many metrics appear with the first event that they count.
        let fleet =
            if monitoring.metrics.is_empty() { None } else { Some(start_load(ctx, Load::every_ms(50)).await?.1) };
        ctx.phase(Phase::Observe);
        judge.targets(&prometheus).await;
        judge.metrics(&prometheus).await;
        judge.alerts(&prometheus).await?;
        if let Some(fleet) = fleet {
            fleet.finish().await?;
        }
        prometheus.remove().await?;
        for alert in &monitoring.alerts {
            ctx.record(waits::judge(&judge.check(names::ALERT_WAITS, &alert.name), alert, &rules).await?);
        }
        Ok(())
    }
}

/// Where the deployment expects Prometheus.
fn place(deployment: Deployment<'_>, monitoring: &Monitoring) -> Place {
    let from = monitoring.from.as_ref().map(|from| from.value.as_str());
    let workload = from.and_then(|name| deployment.workload(name));
    let mut peers = deployment.contract.network.iter().flat_map(|network| &network.peers);
    let peer = peers.find(|peer| from == Some(peer.name.value.as_str()));
    match (workload, peer) {
        (Some(workload), _) => Place { namespace: workload.namespace.value.clone(), labels: workload.labels.clone() },
        (None, Some(peer)) => Place { namespace: peer.namespace.clone(), labels: peer.labels.clone() },
        // Where most clusters have it.
        (None, None) => Place { namespace: "monitoring".to_owned(), labels: Labels::new() },
    }
}

struct Judge<'a> {
    ctx: &'a ScenarioContext,
    monitoring: &'a Monitoring,
}

impl Judge<'_> {
    fn check(&self, name: &str, subject: &str) -> Check {
        let promise = self.monitoring.promise.as_ref().map_or("", |promise| promise.as_str());
        self.ctx.check(name, promise).when(Situation::NoFault).about(Subject::workload(subject))
    }

    async fn targets(&self, prometheus: &Prometheus<'_>) {
        for target in &self.monitoring.targets {
            // On a busy machine some answer too late now and then, so that each has to be seen only once.
            let answered = Mutex::new(BTreeSet::new());
            let look = async || {
                let seen = prometheus.get(Side::Live, "targets?state=active").await?;
                let silent = {
                    let mut answered = answered.lock().unwrap_or_else(PoisonError::into_inner);
                    unscraped(&seen, &target.name, &mut answered)
                };
                match silent {
                    silent if silent.is_empty() => Ok(()),
                    silent => {
                        Err(silent.into_iter().map(|(of, why)| format!("{of}: {why}")).collect::<Vec<_>>().join("; "))
                    }
                }
            };
            let what = format!("the targets of {}", target.name);
            let check = self.check(names::TARGET_SCRAPED, &target.name);
            self.ctx.record(match self.ctx.poll_until(&what, SEEN_WITHIN, look).await {
                Ok(()) => check.held(Finding::AsExpected),
                Err(late) => check.broken(late.finding(None)),
            });
        }
    }

    async fn metrics(&self, prometheus: &Prometheus<'_>) {
        let images = &self.ctx.deployment().contract.images;
        for metric in &self.monitoring.metrics {
            let look = async || {
                let names = prometheus.get(Side::Live, "label/__name__/values").await?;
                let is_it = |name: &Value| name.as_str().is_some_and(|name| is_of(name, &metric.name));
                names
                    .as_array()
                    .is_some_and(|names| names.iter().any(is_it))
                    .then_some(())
                    .ok_or_else(|| "no series".to_owned())
            };
            let seen = self.ctx.poll_until(&format!("the metric {}", metric.name), SEEN_WITHIN, look).await;
            let check = self.check(names::METRIC_THERE, &metric.name);
            match seen {
                Ok(()) => self.ctx.record(check.held(Finding::AsExpected)),
                // What only answers has no metrics of the program in whose place it is.
                Err(_)
                    if !images.is_empty()
                        && images.iter().all(|image| matches!(image.runs, ImageSource::Listener(_))) => {}
                Err(late) => self.ctx.record(check.broken(late.finding(None))),
            }
        }
    }

    /// Those that are on while all is well, and those about lost targets that stay off while there are none.
    async fn alerts(&self, prometheus: &Prometheus<'_>) -> Result<(), Error> {
        let on = async |side: Side| -> Result<BTreeSet<String>, String> {
            Ok(alerts(&prometheus.get(side, "alerts").await?))
        };
        let live = on(Side::Live).await.map_err(Error::harness)?;
        let rules = prometheus.get(Side::Live, "rules?type=alert").await.map_err(Error::harness)?;
        for alert in &self.monitoring.alerts {
            let check = self.check(names::ALERT_SILENT, &alert.name);
            self.ctx.record(match live.contains(&alert.name) {
                true => check.broken(Finding::Alert { state: AlertState::On { expression: alert.expression.clone() } }),
                false if !has_rule(&rules, &alert.name) => check.broken(Finding::Alert { state: AlertState::NoRule }),
                false => check.held(Finding::AsExpected),
            });
            if !is_about_targets(&alert.expression) {
                continue;
            }
            let look = async || match on(Side::Gone).await? {
                on if on.contains(&alert.name) => Ok(()),
                _ => Err(format!("it stays off: {}", alert.expression)),
            };
            let check = self.check(names::ALERT_FIRES, &alert.name);
            let seen = self.ctx.poll_until(&format!("the alert {}", alert.name), SEEN_WITHIN, look).await;
            self.ctx.record(match seen {
                Ok(()) => check.held(Finding::AsExpected),
                Err(late) => check.broken(late.finding(None)),
            });
        }
        Ok(())
    }
}

/// Whether an expression is about targets that answer or not.
fn is_about_targets(expression: &str) -> bool {
    let parts = expression.split(|c: char| !(c.is_alphanumeric() || c == '_'));
    parts.into_iter().any(|part| part == "up")
}

/// Whether a series belongs to a metric: a histogram has several.
fn is_of(series: &str, metric: &str) -> bool {
    series.strip_prefix(metric).is_some_and(|rest| ["", "_bucket", "_sum", "_count", "_total"].contains(&rest))
}

/// The targets of a monitor that do not answer with metrics and never have, and why. One that has no target at all is its own.
fn unscraped(seen: &Value, monitor: &str, answered: &mut BTreeSet<String>) -> BTreeMap<String, String> {
    let is_of_monitor = |target: &&Value| {
        let pool = target["scrapePool"].as_str().unwrap_or_default();
        pool.rsplit_once('/').is_some_and(|(name, _)| name == monitor)
    };
    let targets: Vec<&Value> = list(seen, "activeTargets").filter(is_of_monitor).collect();
    if targets.is_empty() {
        return [(monitor.to_owned(), "it leads to no pod".to_owned())].into();
    }
    let mut silent = BTreeMap::new();
    for target in targets {
        let labels = &target["labels"];
        let name = labels["pod"].as_str().filter(|pod| !pod.is_empty()).or(labels["instance"].as_str());
        let name = name.unwrap_or_default().to_owned();
        // A pod may have several, each in a pool of its own.
        let asked = format!("{} {name}", target["scrapePool"]);
        if target["health"] == "up" {
            answered.insert(asked);
        } else if !answered.contains(&asked) {
            let why = target["lastError"].as_str().filter(|error| !error.is_empty()).unwrap_or("not asked yet");
            silent.insert(name, why.to_owned());
        }
    }
    silent
}

/// Whether Prometheus has a rule for an alert: one without a rule is never on.
fn has_rule(seen: &Value, alert: &str) -> bool {
    list(seen, "groups").flat_map(|group| list(group, "rules")).any(|rule| rule["name"] == alert)
}

/// The names of alerts that are pending or firing.
fn alerts(seen: &Value) -> BTreeSet<String> {
    list(seen, "alerts").filter_map(|alert| alert["labels"]["alertname"].as_str().map(str::to_owned)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn targets_that_do_not_answer_are_named_with_the_reason() {
        let target = |pool: &str, pod: &str, health: &str, error: &str| json!({"scrapePool": pool, "labels": {"pod": pod}, "health": health, "lastError": error});
        let seen = json!({"activeTargets": [
            target("web/0", "web-1", "up", ""),
            target("web/1", "web-2", "down", "connection refused"),
            target("web-db/2", "db-1", "unknown", ""),
        ]});
        let one = |name: &str, why: &str| BTreeMap::from([(name.to_owned(), why.to_owned())]);
        let unscraped = |monitor| unscraped(&seen, monitor, &mut BTreeSet::new());
        assert_eq!(unscraped("web"), one("web-2", "connection refused"));
        assert_eq!(unscraped("web-db"), one("db-1", "not asked yet"));
        assert_eq!(unscraped("other"), one("other", "it leads to no pod"));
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
    fn an_alert_without_a_rule_is_noticed() {
        let seen = json!({"groups": [{"rules": [{"name": "ShopDown", "type": "alerting"}]}]});
        assert!(has_rule(&seen, "ShopDown") && !has_rule(&seen, "ShopSlow"));
    }

    #[test]
    fn alerts_about_targets_are_told_by_their_expression() {
        for (expression, expected) in [
            ("sum(up{service=\"web\"}) == 0", true),
            ("up == 0", true),
            ("startup_seconds > 3", false),
            ("kube_pod_up > 3", false),
        ] {
            assert_eq!(is_about_targets(expression), expected, "{expression}");
        }
        assert!(is_of("jobs_seconds_bucket", "jobs_seconds") && !is_of("jobs_seconds_other", "jobs_seconds"));
    }
}
