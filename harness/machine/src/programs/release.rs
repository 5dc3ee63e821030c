//! A release of programs, and the trait for the sources from which it can be fetched.

use crate::programs::version;
use async_trait::async_trait;
use gauntlet_findings::Error;
use std::path::Path;

/// One version of a set of programs that are released together, such as the Kubernetes control plane.
pub struct Release {
    pub name: &'static str,
    pub version: String,
    pub programs: &'static [&'static str],
    /// The oldest `(major, minor)` version that is accepted in place of `version`, for example in a program that is
    /// already installed. `None` if only `version` itself is accepted.
    pub oldest: Option<(u32, u32)>,
    pub sources: Vec<Box<dyn Source>>,
}

impl Release {
    /// Whether a program that prints `reported` as its version is acceptable.
    pub fn is_met_by(&self, reported: &str) -> bool {
        match self.oldest {
            Some(oldest) => version::numbers(reported).unwrap_or_default() >= oldest,
            None => version::first(reported) == Some(&self.version),
        }
    }

    /// The name of the release's directory in the cache.
    pub fn directory(&self) -> String {
        format!("{}-{}", self.name, self.version)
    }
}

/// Why fetching from a source failed.
#[derive(Debug)]
pub struct NotFetched {
    pub message: String,
    /// Whether the source was only slow or busy, so that a later attempt may succeed.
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
    /// The source's name, worded to follow "from" in a sentence.
    fn name(&self) -> String;

    /// Why the source cannot be used on this machine; `None` if it can.
    fn unavailable(&self) -> Option<String>;

    /// As [`Self::unavailable`], but may also ask the source, briefly.
    async fn obstacle(&self) -> Option<String> {
        self.unavailable()
    }

    /// Puts the release's programs into an empty `directory`, or installs them on the machine.
    async fn fetch(&self, release: &Release, directory: &Path) -> Result<(), NotFetched>;

    /// The URLs from which the user can download the release by hand.
    fn urls(&self) -> Vec<String> {
        Vec::new()
    }
}
