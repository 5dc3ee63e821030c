//! The pipeline workload: submits jobs to the gateway and records whether each accepted job completes exactly once.

use async_trait::async_trait;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail, ensure};
use futures::{StreamExt, stream};
use gauntlet_core::history::{Dump, JobRun, Observation, Operation, OperationGroup, Outcome, Reply};
use reqwest::{Client, RequestBuilder, StatusCode, Url};
use serde::Deserialize;
use serde_json::json;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::config::{Config, PipelineConfig};
use super::recorder::{Completion, Recorder};
use super::{Workers, Workload};
use crate::settings::env;
use crate::{http_client, lifecycle};

/// Number of concurrent job lookups.
const CONCURRENCY: usize = 16;

pub struct PipelineWorkload {
    http: Client,
    pipeline: PipelineConfig,
    /// The gateway's health endpoint.
    health: Url,
    api_key: Option<String>,
    pause: Duration,
    verify_timeout: Duration,
}

#[derive(Deserialize)]
struct Accepted {
    id: String,
}

/// A job's status as the gateway reports it.
#[derive(Clone, Deserialize)]
struct JobView {
    state: String,
    /// How many times the job has completed.
    ends: u32,
    /// Empty if the system does not report runs.
    #[serde(default)]
    runs: Vec<JobRun>,
    /// Whether its state is a final one.
    #[serde(skip)]
    has_ended: bool,
}

impl PipelineWorkload {
    /// Takes `API_KEY` from the environment, where jobs need one.
    ///
    /// # Errors
    /// The submit URL is missing or invalid.
    pub fn new(config: &Config) -> Result<Self> {
        let http = http_client::client(|builder| {
            builder
                .connect_timeout(config.op_timeout())
                .timeout(config.op_timeout() * 4)
                .pool_idle_timeout(Duration::from_secs(1))
                .no_proxy()
        })?;
        let pipeline = config.pipeline.clone();
        let health = Url::parse(&pipeline.submit_url).and_then(|url| url.join("/health"));
        Ok(Self {
            http,
            health: health.with_context(|| format!("jobs cannot be submitted to {:?}", pipeline.submit_url))?,
            pipeline,
            api_key: env("API_KEY"),
            pause: config.pause(),
            verify_timeout: config.verify_timeout(),
        })
    }

    async fn work(self: Arc<Self>, recorder: Arc<Recorder>, process: u32, running: CancellationToken) -> Result<()> {
        let (group, mut number) = (OperationGroup::Service("gateway".to_owned()), 0_u64);
        while !running.is_cancelled() {
            number += 1;
            // Doubles as the idempotency key, which has no colons.
            let name = format!("{}-{process}-{number}", recorder.client());
            let id = recorder.invoke(process, &group, Operation::JobSubmit { name: name.clone() })?;
            let completion = self.submit(&name).await;
            recorder.complete(id, completion)?;
            tokio::time::sleep(self.pause).await;
        }
        Ok(())
    }

    fn with_key(&self, request: RequestBuilder) -> RequestBuilder {
        match &self.api_key {
            Some(key) => request.header(&self.pipeline.key_header, key),
            None => request,
        }
    }

    async fn submit(&self, name: &str) -> Completion {
        let request = self
            .with_key(self.http.post(&self.pipeline.submit_url))
            .header("idempotency-key", name)
            .json(&json!({"topic": self.pipeline.topic, "payload": {"name": name}}));
        let answer = match request.send().await {
            Ok(answer) => answer,
            Err(error) if error.is_connect() => return Completion::failed(chain(&error)),
            Err(error) if error.is_timeout() => return Completion::unknown(chain(&error)),
            Err(error) => return Completion::cut(chain(&error)),
        };
        let status = answer.status();
        if status.is_success() {
            return match answer.json::<Accepted>().await {
                Ok(accepted) => Completion::ok(Reply::JobSubmit { job: accepted.id }),
                Err(error) => Completion::unknown(format!("accepted, but the response could not be read: {error}")),
            };
        }
        let text = answer.text().await.unwrap_or_default();
        if status.is_client_error() {
            Completion::failed(format!("{status}: {text}"))
        } else {
            // The gateway may have enqueued the job before it failed.
            Completion::unknown(format!("{status}: {text}"))
        }
    }

    /// Looks up the remaining jobs and returns the last error.
    async fn look_all_up(&self, left: &mut BTreeMap<String, TrackedJob>, deadline: Instant) -> Option<String> {
        let jobs: Vec<String> = left.keys().cloned().collect();
        let mut answers = stream::iter(jobs)
            .map(async |job| {
                let view = self.look_up(&job).await;
                (job, view)
            })
            .buffer_unordered(CONCURRENCY);
        let mut last = None;
        while let Ok(Some((job, view))) = tokio::time::timeout_at(deadline, answers.next()).await {
            match (view, left.get_mut(&job)) {
                (Ok(view), Some(look)) => look.seen = Some(view),
                (Err(error), _) => last = Some(format!("{error:#}")),
                (Ok(_), None) => {}
            }
        }
        last
    }

    async fn look_up(&self, job: &str) -> Result<Option<JobView>> {
        let request = self.with_key(self.http.get(self.pipeline.status_url.replace("{id}", job)));
        let answer = request.send().await.context("the gateway does not answer")?;
        match answer.status() {
            StatusCode::OK => {
                let view: JobView = answer.json().await.context("the gateway's response is not a job")?;
                let has_ended = self.pipeline.final_states.iter().any(|state| state.eq_ignore_ascii_case(&view.state));
                Ok(Some(JobView { has_ended, ..view }))
            }
            StatusCode::NOT_FOUND => Ok(None),
            status => bail!("the gateway answers {status}: {}", answer.text().await.unwrap_or_default()),
        }
    }
}

#[async_trait]
impl Workload for PipelineWorkload {
    /// Waits until the gateway answers, then starts the workers.
    async fn start(
        self: Arc<Self>,
        recorder: Arc<Recorder>,
        running: CancellationToken,
        timeout: Duration,
    ) -> Result<Workers> {
        lifecycle::reach("the gateway", timeout, &running, || async {
            let answer = self.http.get(self.health.clone()).send().await.context("no answer")?;
            // A gateway without this path also counts as reachable.
            ensure!(!answer.status().is_server_error(), "it answers {}", answer.status());
            Ok(())
        })
        .await?;
        let mut workers = Workers::new();
        for process in 0..self.pipeline.workers {
            workers.spawn(self.clone().work(recorder.clone(), process, running.clone()));
        }
        Ok(workers)
    }

    /// Polls every job until all have completed.
    async fn verify(&self, recorder: &Arc<Recorder>) -> Result<()> {
        let deadline = Instant::now() + self.verify_timeout;
        let mut left: BTreeMap<String, TrackedJob> = jobs(recorder)?;
        let (mut count, mut last) = (0, String::from("no answer"));
        loop {
            if let Some(error) = self.look_all_up(&mut left, deadline).await {
                last = error;
            }
            let over = Instant::now() >= deadline;
            let done = |look: &TrackedJob| look.is_final() || over && look.seen.is_some();
            let (settled, rest): (BTreeMap<_, _>, _) = left.into_iter().partition(|(_, look)| done(look));
            left = rest;
            for (job, look) in settled {
                recorder.observe(observation(&job, look.seen.flatten()))?;
                count += 1;
            }
            // A submission with an unknown outcome may not have created a job.
            if left.values().all(|look| look.seen.is_some() && !look.accepted) {
                return recorder.observe(Observation::DumpComplete { dump: Dump::Jobs, count });
            }
            if over {
                let error = format!("{} jobs could not be looked up; last seen: {last}", left.len());
                recorder.observe(Observation::DumpFailed { dump: Dump::Jobs, error: error.clone() })?;
                bail!(error);
            }
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    }
}

/// The known state of a job while waiting for it to complete.
#[derive(Clone)]
struct TrackedJob {
    /// Whether the gateway accepted the job.
    accepted: bool,
    /// The last response. `Some(None)` means that the gateway does not know the job.
    seen: Option<Option<JobView>>,
}

impl TrackedJob {
    fn is_final(&self) -> bool {
        matches!(&self.seen, Some(Some(view)) if view.has_ended)
    }
}

/// Jobs that were accepted, and those that may have been.
fn jobs(recorder: &Recorder) -> Result<BTreeMap<String, TrackedJob>> {
    let history = recorder.history().context("the history cannot be read")?;
    let mut jobs = BTreeMap::new();
    for attempt in history.attempts {
        match (attempt.op, attempt.outcome, attempt.reply) {
            (_, Outcome::Ok, Some(Reply::JobSubmit { job })) => {
                jobs.insert(job, TrackedJob { accepted: true, seen: None })
            }
            (Operation::JobSubmit { name }, Outcome::Unknown, _) => {
                jobs.insert(name, TrackedJob { accepted: false, seen: None })
            }
            _ => None,
        };
    }
    Ok(jobs)
}

fn observation(job: &str, view: Option<JobView>) -> Observation {
    match view {
        Some(view) => Observation::JobState {
            job: job.into(),
            terminal: view.has_ended,
            state: Some(view.state),
            ends: view.ends,
            runs: view.runs,
        },
        None => Observation::JobState { job: job.into(), state: None, terminal: false, ends: 0, runs: vec![] },
    }
}

/// An error with its causes, which reqwest does not show by itself.
fn chain(error: &reqwest::Error) -> String {
    let mut text = error.to_string();
    let mut source = std::error::Error::source(error);
    while let Some(cause) = source {
        text.push_str(&format!(": {cause}"));
        source = cause.source();
    }
    text
}
