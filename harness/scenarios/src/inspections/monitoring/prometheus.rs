//! Runs Gauntlet's own Prometheus, in a pod with the same namespace and labels as the cluster's Prometheus. A second
//! instance, whose targets are all unreachable, tests target-down alerts and sends them to an Alertmanager.

use super::targets::{Target, configuration, gone};
use crate::clients::component_pod::{ComponentPod, PodIdentity};
use gauntlet_cluster::agent_pod;
use gauntlet_cluster::exec::Unanswered;
use gauntlet_cluster::ready::is_running;
use gauntlet_engine::InspectionContext;
use gauntlet_findings::{Error, Finding};
use gauntlet_manifests::list;
use k8s_openapi::api::core::v1::Pod;
use serde_json::{Value, json};
use std::time::Duration;

/// Embedded clusters run the locally installed Prometheus instead.
const IMAGE: &str = "quay.io/prometheus/prometheus:v2.55.1";

const ALERTMANAGER_IMAGE: &str = "quay.io/prometheus/alertmanager:v0.27.0";

const ALERTMANAGER_PORT: u16 = 9093;

/// The port that serves the object state metrics.
const STATE_PORT: u16 = 9092;

const STARTS_WITHIN: Duration = Duration::from_secs(120);

const ANSWERS_WITHIN: Duration = Duration::from_secs(30);

/// Selects one of the two Prometheus instances.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Side {
    /// Scrapes the real targets.
    Live,
    /// Has only unreachable targets.
    Gone,
}

impl Side {
    fn port(self) -> u16 {
        match self {
            Self::Live => 9090,
            Self::Gone => 9091,
        }
    }

    fn name(self) -> &'static str {
        match self {
            Self::Live => "live",
            Self::Gone => "gone",
        }
    }
}

/// Configuration of both Prometheus instances.
pub struct Settings {
    pub targets: Vec<Target>,
    /// The content of the rule file.
    pub rules: Value,
    /// Object state metrics in text format. If empty, no container serves them.
    pub state: String,
    /// Whether the second Prometheus and its Alertmanager run.
    pub loses_targets: bool,
}

impl Settings {
    fn sides(&self) -> Vec<Side> {
        [Side::Live].into_iter().chain(self.loses_targets.then_some(Side::Gone)).collect()
    }

    fn files(&self) -> Value {
        let state = Target {
            relabelings: vec![],
            metric_relabelings: vec![],
            monitor: "kube-state-metrics".to_owned(),
            address: format!("127.0.0.1:{STATE_PORT}"),
            path: "/metrics".to_owned(),
            scheme: "http".to_owned(),
            labels: [("job".to_owned(), "kube-state-metrics".to_owned())].into(),
        };
        let live: Vec<Target> = self.targets.iter().cloned().chain((!self.state.is_empty()).then_some(state)).collect();
        let mut gone = configuration(&gone(&self.targets), "/settings/rules.json");
        let alertmanager = json!({"static_configs": [{"targets": [format!("127.0.0.1:{ALERTMANAGER_PORT}")]}]});
        gone["alerting"] = json!({"alertmanagers": [alertmanager]});
        json!({
            "live.json": configuration(&live, "/settings/rules.json").to_string(),
            "gone.json": gone.to_string(),
            "rules.json": self.rules.to_string(),
            "state.txt": self.state,
            "alertmanager.json": json!({"route": {"receiver": "none"}, "receivers": [{"name": "none"}]}).to_string(),
        })
    }

    fn containers(&self, agent_image: &str) -> Vec<Value> {
        let mut state = agent_pod::container("state", agent_image);
        state["args"] = json!(["listener", STATE_PORT.to_string(), "--answers-with=/settings/state.txt"]);
        let mut alertmanager = agent_pod::container("alertmanager", ALERTMANAGER_IMAGE);
        alertmanager["args"] = json!([
            "--config.file=/settings/alertmanager.json",
            "--storage.path=/tmp/alerts",
            format!("--web.listen-address=127.0.0.1:{ALERTMANAGER_PORT}"),
            // Disables clustering.
            "--cluster.listen-address=",
        ]);
        let others = [(!self.state.is_empty()).then_some(state), self.loses_targets.then_some(alertmanager)];
        self.sides().into_iter().map(container).chain(others.into_iter().flatten()).collect()
    }
}

pub struct Prometheus<'a> {
    ctx: &'a InspectionContext,
    component: ComponentPod<'a>,
}

impl<'a> Prometheus<'a> {
    /// Starts the Prometheus pod with the namespace and labels of `identity`.
    ///
    /// # Errors
    /// Inner error: Prometheus rejected the rules, with its message. Outer error: it could not be run.
    pub async fn start(
        ctx: &'a InspectionContext,
        identity: PodIdentity,
        settings: &Settings,
    ) -> Result<Result<Self, Finding>, Error> {
        // Nothing listens on this port, so the pod is never ready and none of the deployment's Services routes to it.
        let never_ready = json!({"tcpSocket": {"port": 9}, "periodSeconds": 60});
        let containers = settings.containers(ctx.cluster().agent_image());
        let prometheus = Self {
            ctx,
            component: ComponentPod::start(ctx, identity, settings.files(), containers, never_ready).await?,
        };
        match prometheus.started(&settings.sides()).await {
            Ok(()) => Ok(Ok(prometheus)),
            Err(error) => match prometheus.logged_error().await {
                Some(LoggedError::Rules(rule_error)) => {
                    prometheus.remove().await?;
                    Ok(Err(Finding::quote(rule_error)))
                }
                Some(LoggedError::Configuration(message)) => {
                    Err(Error::harness(format!("Prometheus rejects the configuration for the monitors: {message}")))
                }
                None => Err(error),
            },
        }
    }

    async fn started(&self, sides: &[Side]) -> Result<(), Error> {
        let all_run = |pod: &Pod| {
            let statuses = pod.status.as_ref().and_then(|status| status.container_statuses.as_ref());
            statuses.is_some_and(|statuses| statuses.iter().all(is_running))
        };
        if !self.component.is_up(STARTS_WITHIN, all_run).await? {
            return Err(Error::harness("Prometheus does not start"));
        }
        let answers = async || {
            for side in sides {
                self.get(*side, "status/runtimeinfo").await?;
            }
            Ok::<(), Unanswered>(())
        };
        let answered = self.ctx.poll_until("Prometheus to answer", ANSWERS_WITHIN, answers).await;
        answered.map_err(|late| Error::harness(late.to_string()))
    }

    async fn logged_error(&self) -> Option<LoggedError> {
        first_error(&self.component.log(Side::Live.name()).await?)
    }

    /// The `data` field of a Prometheus API response.
    pub async fn get(&self, side: Side, path: &str) -> Result<Value, Unanswered> {
        Ok(self.request(&format!("http://prometheus/api/v1/{path}"), side.port()).await?["data"].take())
    }

    /// The alerts that the Alertmanager has received, as its API lists them.
    pub async fn delivered(&self) -> Result<Value, Unanswered> {
        self.request("http://alertmanager/api/v2/alerts", ALERTMANAGER_PORT).await
    }

    async fn request(&self, url: &str, port: u16) -> Result<Value, Unanswered> {
        let answer: Value = self.component.request((url, port), &["--body"], Duration::ZERO).await?;
        serde_json::from_str(answer["body"].as_str().unwrap_or_default())
            .map_err(|error| Unanswered::Unexpected(error.to_string()))
    }

    /// Deletes the objects created for this Prometheus.
    pub async fn remove(&self) -> Result<(), Error> {
        self.component.remove().await
    }
}

/// What Prometheus refused to load, with its message.
#[derive(Debug, PartialEq, Eq)]
enum LoggedError {
    Configuration(String),
    Rules(String),
}

fn first_error(log: &str) -> Option<LoggedError> {
    let line = log.lines().find(|line| line.contains("level=error") && line.contains("err="))?;
    let (before, message) = line.split_once("err=")?;
    let message = message.trim_matches('"').to_owned();
    let is_of_configuration = before.contains("Error loading config");
    Some(if is_of_configuration { LoggedError::Configuration(message) } else { LoggedError::Rules(message) })
}

fn container(side: Side) -> Value {
    let mut container = agent_pod::container(side.name(), IMAGE);
    container["command"] = json!([
        "prometheus",
        format!("--config.file=/settings/{}.json", side.name()),
        format!("--storage.tsdb.path=/tmp/{}", side.name()),
        format!("--web.listen-address=0.0.0.0:{}", side.port()),
    ]);
    container
}

/// The active targets of a monitor.
pub(super) fn monitor_targets<'a>(targets: &'a Value, monitor: &str) -> Vec<&'a Value> {
    let is_of_monitor = |target: &&Value| {
        let pool = target["scrapePool"].as_str().unwrap_or_default();
        pool.rsplit_once('/').is_some_and(|(name, _)| name == monitor)
    };
    list(targets, "activeTargets").filter(is_of_monitor).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_invalid_configuration_is_not_blamed_on_the_rules() {
        for (level, message, expected) in [
            ("error", "Error loading config (--config.file=a)", Some(LoggedError::Configuration("why".to_owned()))),
            ("error", "loading groups failed", Some(LoggedError::Rules("why".to_owned()))),
            ("warn", "loading groups failed", None),
        ] {
            assert_eq!(first_error(&format!("level={level} msg={message:?} err=\"why\"")), expected, "{message}");
        }
    }
}
