//! A release, and what a place that has it must be able to do.

use crate::version;
use async_trait::async_trait;
use gauntlet_core::Error;
use std::path::Path;

/// Programs that come together, in one version.
pub struct Release {
    pub name: &'static str,
    pub version: String,
    pub programs: &'static [&'static str],
    /// The oldest version, as major and minor, that does as well if the machine has it. `None` if only this one does.
    pub oldest: Option<(u32, u32)>,
    pub sources: Vec<Box<dyn Source>>,
}

impl Release {
    /// Whether a program that reports this about its version will do.
    pub fn is_met_by(&self, reported: &str) -> bool {
        match self.oldest {
            Some(oldest) => version::numbers(reported).unwrap_or_default() >= oldest,
            None => version::first(reported) == Some(&self.version),
        }
    }

    /// The name of its directory in the cache.
    pub fn directory(&self) -> String {
        format!("{}-{}", self.name, self.version)
    }
}

/// Why a source has not delivered.
#[derive(Debug)]
pub struct NotFetched {
    pub message: String,
    /// The source is slow or busy, and may well deliver in another run.
    pub is_transient: bool,
}

impl From<Error> for NotFetched {
    fn from(error: Error) -> Self {
        Self { message: error.message, is_transient: false }
    }
}

/// One place that has a release.
#[async_trait]
pub trait Source: Send + Sync {
    /// As it follows "from" in a sentence.
    fn name(&self) -> String;

    /// Why it cannot be tried on this machine.
    fn unavailable(&self) -> Option<String>;

    /// Puts the release's programs into an empty `directory`, or installs them on the machine.
    async fn fetch(&self, release: &Release, directory: &Path) -> Result<(), NotFetched>;

    /// The files that a person can download instead.
    fn urls(&self) -> Vec<String> {
        Vec::new()
    }
}
