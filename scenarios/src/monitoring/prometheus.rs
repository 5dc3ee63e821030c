//! A Prometheus of ours, where that of the cluster stands, and a second one that finds none of its targets and tells an
//! Alertmanager of it.

use super::targets::{Target, configuration, gone};
use crate::workload::guest::{Guest, Place};
use gauntlet_cluster::agent_pod;
use gauntlet_core::Error;
use gauntlet_engine::ScenarioContext;
use k8s_openapi::api::core::v1::{ContainerStatus, Pod};
use serde_json::{Value, json};
use std::time::Duration;

/// Embedded clusters run that of this machine.
const IMAGE: &str = "quay.io/prometheus/prometheus:v2.55.1";

const ALERTMANAGER_IMAGE: &str = "quay.io/prometheus/alertmanager:v0.27.0";

const ALERTMANAGER_PORT: u16 = 9093;

/// Where the state of objects is served.
const STATE_PORT: u16 = 9092;

const STARTS_WITHIN: Duration = Duration::from_secs(120);

const ANSWERS_WITHIN: Duration = Duration::from_secs(30);

/// Which of the two is asked.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Side {
    /// It finds the targets as they are.
    Live,
    /// It finds none.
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

/// What they work with.
pub struct Settings {
    pub targets: Vec<Target>,
    /// The content of a file of rules.
    pub rules: Value,
    /// Metrics of the state of objects, in the text format. Where there are none, nothing serves them.
    pub state: String,
    /// Whether the second one and its Alertmanager run.
    pub loses_targets: bool,
}

impl Settings {
    fn sides(&self) -> Vec<Side> {
        [Side::Live].into_iter().chain(self.loses_targets.then_some(Side::Gone)).collect()
    }

    fn files(&self) -> Value {
        let state = Target {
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
            "alertmanager.json": json!({"route": {"receiver": "nobody"}, "receivers": [{"name": "nobody"}]}).to_string(),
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
            // It has no peers.
            "--cluster.listen-address=",
        ]);
        let others = [(!self.state.is_empty()).then_some(state), self.loses_targets.then_some(alertmanager)];
        self.sides().into_iter().map(container).chain(others.into_iter().flatten()).collect()
    }
}

pub struct Prometheus<'a> {
    ctx: &'a ScenarioContext,
    guest: Guest<'a>,
}

impl<'a> Prometheus<'a> {
    /// Starts them in that place.
    ///
    /// # Errors
    /// What Prometheus says where it does not take the rules, within the outer error: it could not be tried.
    pub async fn start(
        ctx: &'a ScenarioContext,
        place: Place,
        settings: &Settings,
    ) -> Result<Result<Self, String>, Error> {
        // Nothing listens there: no Service of the deployment sends anything to a pod that is never ready.
        let never = json!({"tcpSocket": {"port": 9}, "periodSeconds": 60});
        let containers = settings.containers(ctx.cluster().agent_image());
        let prometheus = Self { ctx, guest: Guest::start(ctx, place, settings.files(), containers, never).await? };
        match prometheus.started(&settings.sides()).await {
            Ok(()) => Ok(Ok(prometheus)),
            Err(error) => match prometheus.complaint().await {
                Some(complaint) => {
                    prometheus.remove().await?;
                    Ok(Err(complaint))
                }
                None => Err(error),
            },
        }
    }

    async fn started(&self, sides: &[Side]) -> Result<(), Error> {
        let runs = |status: &ContainerStatus| status.state.as_ref().is_some_and(|state| state.running.is_some());
        let all_run = |pod: &Pod| {
            let statuses = pod.status.as_ref().and_then(|status| status.container_statuses.as_ref());
            statuses.is_some_and(|statuses| statuses.iter().all(runs))
        };
        if !self.guest.is_up(STARTS_WITHIN, all_run).await? {
            return Err(Error::harness("Prometheus does not start"));
        }
        let answers = async || {
            for side in sides {
                self.get(*side, "status/runtimeinfo").await?;
            }
            Ok::<(), String>(())
        };
        let answered = self.ctx.poll_until("Prometheus to answer", ANSWERS_WITHIN, answers).await;
        answered.map_err(|late| Error::harness(late.to_string()))
    }

    /// The first thing that it said of its rules.
    async fn complaint(&self) -> Option<String> {
        let said = self.guest.log(Side::Live.name()).await?;
        let line = said.lines().find(|line| line.contains("level=error") && line.contains("err="))?;
        Some(line.split_once("err=")?.1.trim_matches('"').to_owned())
    }

    /// What its API answers: `data`.
    ///
    /// # Errors
    /// It did not answer.
    pub async fn get(&self, side: Side, path: &str) -> Result<Value, String> {
        Ok(self.ask(&format!("http://prometheus/api/v1/{path}"), side.port()).await?["data"].take())
    }

    /// The alerts that the Alertmanager has got, as its API lists them.
    ///
    /// # Errors
    /// It did not answer.
    pub async fn delivered(&self) -> Result<Value, String> {
        self.ask("http://alertmanager/api/v2/alerts", ALERTMANAGER_PORT).await
    }

    async fn ask(&self, url: &str, port: u16) -> Result<Value, String> {
        let answer: Value = self.guest.ask((url, port), &["--body"], Duration::ZERO).await?;
        serde_json::from_str(answer["body"].as_str().unwrap_or_default()).map_err(|error| error.to_string())
    }

    /// Takes away what is ours.
    ///
    /// # Errors
    /// What the API said.
    pub async fn remove(&self) -> Result<(), Error> {
        self.guest.remove().await
    }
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
