//! The sessions of a client. Each has its own configuration, connections and history.

use std::collections::BTreeMap;
use std::sync::Arc;

use anyhow::{Context, Result};
use parking_lot::Mutex;

use super::Client;
use super::config::Config;
use super::recorder::Recorder;
use super::runner::Runner;

/// Makes the client of a session.
pub type Factory = Box<dyn Fn(&Config) -> Result<Arc<dyn Client>> + Send + Sync>;

/// The open sessions, by name.
pub struct Sessions {
    factory: Factory,
    open: Mutex<BTreeMap<String, Arc<Runner>>>,
}

impl Sessions {
    pub fn new(factory: Factory) -> Self {
        Self { factory, open: Mutex::default() }
    }

    /// Opens an idle session. If a session with this name is open already, it is closed first.
    ///
    /// # Errors
    /// The configuration is invalid, or the history cannot be written.
    pub async fn open(&self, name: &str, config: &Config) -> Result<Arc<Runner>> {
        self.close(name).await?;
        let recorder = Recorder::create(&config.history_dir, &config.client)?;
        let runner = Arc::new(Runner::new((self.factory)(config)?, Arc::new(recorder), config));
        self.open.lock().insert(name.to_owned(), runner.clone());
        Ok(runner)
    }

    /// # Errors
    /// No session with this name is open.
    pub fn get(&self, name: &str) -> Result<Arc<Runner>> {
        let runner = self.open.lock().get(name).cloned();
        runner.with_context(|| format!("no session {name:?} is open: the client may have been restarted"))
    }

    /// Stops a session, if it is open, and deletes its history.
    pub async fn close(&self, name: &str) -> Result<()> {
        let Some(runner) = self.open.lock().remove(name) else { return Ok(()) };
        runner.stop().await;
        runner.recorder.delete()
    }

    /// Asks the store for the status of its members, through the session `name`. If `name` is empty and no unnamed
    /// session is open, a temporary client is used.
    ///
    /// # Errors
    /// The store does not respond, or is of a kind that elects no leader.
    pub async fn peers(&self, name: &str) -> Result<serde_json::Value> {
        match self.get(name) {
            Err(_) if name.is_empty() => (self.factory)(&Config::default())?.peers().await,
            runner => runner?.client.peers().await,
        }
    }

    pub fn runners(&self) -> Vec<Arc<Runner>> {
        self.open.lock().values().cloned().collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::client::Workers;
    use gauntlet_histories::history::{Operation, OperationGroup};
    use std::time::Duration;
    use tokio_util::sync::CancellationToken;

    struct OneOperation;

    #[async_trait::async_trait]
    impl Client for OneOperation {
        async fn start(self: Arc<Self>, recorder: Arc<Recorder>, _: CancellationToken, _: Duration) -> Result<Workers> {
            recorder.invoke(0, &OperationGroup::Service("web".into()), Operation::JobSubmit { name: "a".into() })?;
            Ok(Workers::new())
        }

        async fn verify(&self, _: &Arc<Recorder>) -> Result<()> {
            Ok(())
        }
    }

    #[tokio::test]
    async fn a_session_has_only_its_own_operations_and_leaves_none_behind() {
        let directory = tempfile::tempdir().unwrap();
        let sessions = Sessions::new(Box::new(|_| Ok(Arc::new(OneOperation))));
        for name in ["a", "b", "a"] {
            let config = Config { history_dir: directory.path().join(name), ..Config::default() };
            sessions.open(name, &config).await.unwrap().start().await.unwrap();
        }
        sessions.close("b").await.unwrap();
        assert_eq!(sessions.get("a").unwrap().recorder.text().unwrap().lines().count(), 1);
        assert!(sessions.get("b").is_err());
        assert_eq!(std::fs::read_dir(directory.path().join("b")).unwrap().count(), 0);
    }
}
