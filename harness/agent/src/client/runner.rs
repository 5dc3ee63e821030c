//! Takes a client's session through its phases: starts the workers, stops them, and reads the final state back.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Result, bail};
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio_util::sync::CancellationToken;

use super::config::Config;
use super::recorder::Recorder;
use super::{Client, Workers, lookups};

/// One client and its workers.
pub struct Runner {
    pub client: Arc<dyn Client>,
    pub recorder: Arc<Recorder>,
    start_timeout: Duration,
    /// The DNS names to look up while operations fail.
    names: Vec<String>,
    /// The last error of the client itself, such as a crashed worker.
    error: Mutex<Option<String>>,
    /// Held while workers are started, stopped or waited for.
    workers: tokio::sync::Mutex<Option<(CancellationToken, Workers)>>,
}

impl Runner {
    pub fn new(client: Arc<dyn Client>, recorder: Arc<Recorder>, config: &Config) -> Self {
        Self {
            client,
            recorder,
            start_timeout: config.start_timeout(),
            names: config.names.clone(),
            error: Mutex::default(),
            workers: tokio::sync::Mutex::new(None),
        }
    }

    /// Connects to the system and starts the workers. Does nothing if they are already running.
    ///
    /// # Errors
    /// The system could not be reached in time.
    pub async fn start(&self) -> Result<()> {
        let mut workers = self.workers.lock().await;
        if workers.is_some() {
            return Ok(());
        }
        let running = CancellationToken::new();
        let recorder = self.recorder.clone();
        let started = self.client.clone().start(recorder, running.clone(), self.start_timeout).await;
        match started {
            Ok(mut started) => {
                started.spawn(lookups::watch(self.names.clone(), self.recorder.clone(), running.clone()));
                *workers = Some((running, started));
                *self.error.lock() = None;
                Ok(())
            }
            Err(error) => {
                *self.error.lock() = Some(format!("{error:#}"));
                Err(error)
            }
        }
    }

    /// Waits for in-flight operations to finish, and starts no new ones.
    pub async fn stop(&self) {
        let mut workers = self.workers.lock().await;
        let Some((running, mut set)) = workers.take() else { return };
        running.cancel();
        let mut worker_error = None;
        while let Some(ended) = set.join_next().await {
            match ended {
                Ok(Ok(())) => {}
                Ok(Err(error)) => worker_error = Some(format!("a worker ended early: {error:#}")),
                Err(error) => worker_error = Some(format!("a worker crashed: {error}")),
            }
        }
        *self.error.lock() = worker_error;
    }

    /// Stops, then reads the final state back into the history.
    ///
    /// # Errors
    /// The final state could not be read completely. The history records this too.
    pub async fn verify(&self) -> Result<()> {
        self.stop().await;
        let _guard = self.workers.lock().await;
        if let Err(error) = self.client.verify(&self.recorder).await {
            *self.error.lock() = Some(format!("{error:#}"));
            return Err(error);
        }
        if let Some(error) = &*self.error.lock() {
            bail!("the final state was read, but the history is incomplete: {error}");
        }
        Ok(())
    }

    /// Returns the counts of operations, and the last error of the client itself.
    pub fn status(&self) -> Value {
        let mut status = self.recorder.status();
        status["error"] = json!(*self.error.lock());
        status["defect"] = json!(self.client.defect());
        status
    }
}
