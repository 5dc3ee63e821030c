//! Fetches conda-forge packages with the installed micromamba, mamba or conda, so that the user's settings for mirrors
//! and proxies apply.

use super::{run, take};
use crate::programs::Release;
use crate::programs::machine::installed;
use crate::programs::release::{NotFetched, Source};
use async_trait::async_trait;
use gauntlet_findings::error::WithContext;
use std::path::{Path, PathBuf};

const CLIENTS: [&str; 3] = ["micromamba", "mamba", "conda"];

/// A conda-forge package. It is installed without its dependencies, so its programs must run without them.
pub struct Conda {
    specification: String,
}

impl Conda {
    pub fn new(package: &str, version: impl std::fmt::Display) -> Box<Self> {
        Box::new(Self { specification: format!("{package}=={version}") })
    }
}

fn client() -> Option<PathBuf> {
    CLIENTS.into_iter().find_map(installed)
}

#[async_trait]
impl Source for Conda {
    fn name(&self) -> String {
        "conda-forge".to_owned()
    }

    fn unavailable(&self) -> Option<String> {
        client().is_none().then(|| format!("none of {} is installed", CLIENTS.join(", ")))
    }

    async fn fetch(&self, release: &Release, directory: &Path) -> Result<(), NotFetched> {
        let scratch =
            tempfile::tempdir_in(directory).with_context(|| format!("cannot write in {}", directory.display()))?;
        let prefix = scratch.path().join("prefix");
        let mut command = tokio::process::Command::new(client().unwrap_or_default());
        command.args(["create", "--yes", "--no-deps", "--override-channels", "--channel", "conda-forge"]);
        run(command.arg("--prefix").arg(&prefix).arg(&self.specification)).await?;
        Ok(release.programs.iter().try_for_each(|program| take(&prefix.join("bin").join(program), directory))?)
    }
}
