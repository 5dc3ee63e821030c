//! Executes handlers in a limited number of instances. A handler is compiled once, and its module is kept in the cache
//! directory. Both steps are simulated: compiling only computes a digest, and running sleeps for a fixed time.

use anyhow::{Context, Result};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use sha2::{Digest, Sha256};
use std::num::NonZeroU16;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Duration;
use tokio::sync::Semaphore;

pub struct Runtime {
    cache: PathBuf,
    instances: Semaphore,
    /// How long an execution takes.
    takes: Duration,
    succeeded: AtomicU64,
    failed: AtomicU64,
}

impl Runtime {
    pub fn new(cache: PathBuf, instances: NonZeroU16, takes: Duration) -> Self {
        let instances = Semaphore::new(instances.get().into());
        Self { cache, instances, takes, succeeded: AtomicU64::new(0), failed: AtomicU64::new(0) }
    }

    /// Runs a handler once an instance is free, and returns the digest of its module.
    ///
    /// # Errors
    /// The module is not in the cache and cannot be written there.
    pub async fn execute(&self, handler: &str) -> Result<String> {
        let _instance = self.instances.acquire().await?;
        let module = self.module(handler);
        if module.is_ok() {
            tokio::time::sleep(self.takes).await;
        }
        (if module.is_ok() { &self.succeeded } else { &self.failed }).fetch_add(1, Ordering::Relaxed);
        module
    }

    /// How many executions have succeeded, and how many have failed.
    pub fn executions(&self) -> (u64, u64) {
        (self.succeeded.load(Ordering::Relaxed), self.failed.load(Ordering::Relaxed))
    }

    /// Makes sure that the cache has the handler's module, and returns its digest.
    fn module(&self, handler: &str) -> Result<String> {
        let digest = URL_SAFE_NO_PAD.encode(Sha256::digest(handler));
        let file = self.cache.join(&digest);
        if !std::fs::read(&file).is_ok_and(|cached| cached == handler.as_bytes()) {
            std::fs::write(&file, handler)
                .with_context(|| format!("cannot write to the cache {}", self.cache.display()))?;
        }
        Ok(digest)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn an_execution_needs_a_cache_that_can_be_written() {
        let directory = tempfile::tempdir().unwrap();
        let runtime = |cache: PathBuf| Runtime::new(cache, NonZeroU16::MIN, Duration::ZERO);
        let with = runtime(directory.path().into());
        let without = runtime(directory.path().join("missing"));
        let digest = with.execute("../panel").await.unwrap();
        assert_eq!(std::fs::read_to_string(directory.path().join(digest)).unwrap(), "../panel");
        assert!(without.execute("panel").await.unwrap_err().to_string().contains("missing"));
        assert_eq!((with.executions(), without.executions()), ((1, 0), (0, 1)));
    }
}
