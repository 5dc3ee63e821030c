//! The pipeline client submits jobs to the *gateway*, which is the application's HTTP API for jobs. It records whether
//! each accepted job completes exactly once.

use async_trait::async_trait;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, anyhow};
use futures::{StreamExt, stream};
use gauntlet_histories::history::{Dump, JobRun, Observation, Operation, OperationGroup, Outcome, Reply};
use serde::Deserialize;
use tokio::time::Instant;
use tokio_util::sync::CancellationToken;

use super::api::{Api, ConnectionMode, values};
use super::config::{Config, PipelineConfig};
use super::recorder::{Completion, Recorder};
use super::{Client, Workers};
use crate::lifecycle;

/// Number of workers that submit jobs.
const SUBMITTERS: u32 = 2;

/// Number of concurrent job lookups.
const CONCURRENCY: usize = 16;

pub struct PipelineClient {
    api: Api,
    pipeline: PipelineConfig,
    pause: Duration,
    verify_timeout: Duration,
}

/// A job's status as the gateway reports it.
#[derive(Clone)]
struct JobView {
    state: String,
    /// Whether its state is a final one.
    has_ended: bool,
    details: Details,
}

/// Job details that only some gateways report.
#[derive(Clone, Default, Deserialize)]
#[serde(default)]
struct Details {
    /// How many times the job has completed. More than one means that it was executed repeatedly.
    ends: Option<u32>,
    runs: Vec<JobRun>,
}

impl PipelineClient {
    /// # Errors
    /// A secret is missing.
    pub fn new(config: &Config) -> Result<Self> {
        Ok(Self {
            api: Api::new(&config.api, config.op_timeout(), config.op_timeout() * 4)?,
            pipeline: config.pipeline.clone(),
            pause: config.pause(),
            verify_timeout: config.verify_timeout(),
        })
    }

    async fn work(self: Arc<Self>, recorder: Arc<Recorder>, process: u32, running: CancellationToken) -> Result<()> {
        let group = OperationGroup::Service("gateway".to_owned());
        for number in (1_u64..).take_while(|_| !running.is_cancelled()) {
            // The name is also the idempotency key, so it must not contain colons.
            let name = format!("{}-{process}-{number}", recorder.client());
            recorder.record(process, &group, Operation::JobSubmit { name: name.clone() }, self.submit(&name)).await?;
            tokio::time::sleep(self.pause).await;
        }
        Ok(())
    }

    async fn submit(&self, name: &str) -> Completion {
        let accepted = self.api.write(&self.pipeline.submit, &values(name, name)).await;
        accepted.map_or_else(|failure| failure.completion, |job| Completion::ok(Reply::JobSubmit { job }))
    }

    /// Asks the gateway for the status of each job in `remaining`, and stores the answers there. Returns the error of
    /// the last lookup that failed, if any.
    async fn look_up_all(&self, remaining: &mut BTreeMap<String, TrackedJob>, deadline: Instant) -> Option<String> {
        let jobs: Vec<String> = remaining.keys().cloned().collect();
        let mut answers = stream::iter(jobs)
            .map(async |job| {
                let view = self.look_up(&job).await;
                (job, view)
            })
            .buffer_unordered(CONCURRENCY);
        let mut last_error = None;
        while let Ok(Some((job, view))) = tokio::time::timeout_at(deadline, answers.next()).await {
            match (view, remaining.get_mut(&job)) {
                (Ok(view), Some(tracked)) => tracked.last_view = Some(view),
                (Err(error), _) => last_error = Some(format!("{error:#}")),
                (Ok(_), None) => {}
            }
        }
        last_error
    }

    async fn look_up(&self, job: &str) -> Result<Option<JobView>> {
        let status = &self.pipeline.status;
        let values = values(job, job);
        let response =
            self.api.send(status, &values, ConnectionMode::Kept).await.map_err(|error| anyhow!(error.message()))?;
        if status.is_missing(response.status) {
            return Ok(None);
        }
        let state = status.value.as_ref().and_then(|part| part.extract(&response));
        let state =
            state.with_context(|| self.api.failure(status, &values, &response, ", which has no state").message())?;
        let has_ended = self.pipeline.final_states.iter().any(|final_state| final_state.eq_ignore_ascii_case(&state));
        Ok(Some(JobView { state, has_ended, details: serde_json::from_str(&response.body).unwrap_or_default() }))
    }
}

#[async_trait]
impl Client for PipelineClient {
    /// Waits until the gateway answers, then starts the workers.
    async fn start(
        self: Arc<Self>,
        recorder: Arc<Recorder>,
        running: CancellationToken,
        timeout: Duration,
    ) -> Result<Workers> {
        let unknown_job = values(recorder.client(), recorder.client());
        lifecycle::retry_until_reached("the gateway", timeout, &running, || async {
            match self.api.send(&self.pipeline.status, &unknown_job, ConnectionMode::Kept).await {
                Err(failure) if failure.status.is_none_or(|status| status >= 500) => Err(failure.message()),
                // Any status below 500 shows that the gateway is up. If it keeps refusing requests, the history will
                // show that.
                _ => Ok(()),
            }
        })
        .await?;
        let mut workers = Workers::new();
        for process in 0..SUBMITTERS {
            workers.spawn(self.clone().work(recorder.clone(), process, running.clone()));
        }
        Ok(workers)
    }

    /// Polls the submitted jobs until they have ended or the timeout expires, and records the last state of each.
    async fn verify(&self, recorder: &Arc<Recorder>) -> Result<()> {
        let deadline = Instant::now() + self.verify_timeout;
        let mut remaining: BTreeMap<String, TrackedJob> = jobs(recorder)?;
        let mut count = 0;
        let mut last_error = String::from("no answer");
        loop {
            if let Some(error) = self.look_up_all(&mut remaining, deadline).await {
                last_error = error;
            }
            let is_past_deadline = Instant::now() >= deadline;
            let done = |tracked: &TrackedJob| tracked.is_final() || is_past_deadline && tracked.last_view.is_some();
            let (settled, rest): (BTreeMap<_, _>, _) = remaining.into_iter().partition(|(_, tracked)| done(tracked));
            remaining = rest;
            for (job, tracked) in settled {
                recorder.observe(observation(&job, tracked.last_view.flatten()))?;
                count += 1;
            }
            // Do not wait for jobs that the gateway never confirmed: such a submission may not have created a job.
            if remaining.values().all(|tracked| tracked.last_view.is_some() && !tracked.accepted) {
                return recorder.observe(Observation::DumpComplete { dump: Dump::Jobs, count });
            }
            if is_past_deadline {
                let error = format!("{} jobs could not be looked up; last seen: {last_error}", remaining.len());
                return recorder.fail_dump(Dump::Jobs, error);
            }
            tokio::time::sleep(Duration::from_millis(200)).await;
        }
    }
}

/// What the client knows about a job while it waits for the job to end.
#[derive(Clone)]
struct TrackedJob {
    /// Whether the gateway confirmed the submission. `false` means that the outcome of the submission is unknown.
    accepted: bool,
    /// The last response. `Some(None)` means that the gateway does not know the job.
    last_view: Option<Option<JobView>>,
}

impl TrackedJob {
    fn is_final(&self) -> bool {
        matches!(&self.last_view, Some(Some(view)) if view.has_ended)
    }
}

/// Returns the jobs in the history whose submission succeeded or has an unknown outcome.
fn jobs(recorder: &Recorder) -> Result<BTreeMap<String, TrackedJob>> {
    let history = recorder.history()?;
    let mut jobs = BTreeMap::new();
    for attempt in history.attempts {
        match (attempt.op, attempt.outcome, attempt.reply) {
            (_, Outcome::Ok, Some(Reply::JobSubmit { job })) => {
                jobs.insert(job, TrackedJob { accepted: true, last_view: None })
            }
            (Operation::JobSubmit { name }, Outcome::Unknown, _) => {
                jobs.insert(name, TrackedJob { accepted: false, last_view: None })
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
            ends: view.details.ends.unwrap_or(view.has_ended.into()),
            runs: view.details.runs,
        },
        None => Observation::JobState { job: job.into(), state: None, terminal: false, ends: 0, runs: vec![] },
    }
}
