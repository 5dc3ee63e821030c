//! Prebuilt programs on PyPI. Third parties publish them, so they are the last source, pinned by digest.

use super::{apt, run, take};
use crate::programs::Release;
use crate::programs::machine::installed;
use crate::programs::release::{NotFetched, Source};
use async_trait::async_trait;
use gauntlet_findings::error::WithContext;
use std::path::Path;
use tokio::process::Command;

/// A PyPI project whose version numbers are the same as those of the program that it packages.
pub struct Pypi {
    pub project: &'static str,
    /// The path of the real binary in the package. The wrapper script that `pip` generates is not used, because it
    /// works only if Python can find the package.
    pub path: &'static str,
    /// The SHA-256 digests of the project's wheels. `pip` rejects any other wheel.
    pub hashes: &'static [&'static str],
}

#[async_trait]
impl Source for Pypi {
    fn name(&self) -> String {
        format!("PyPI ({})", self.project)
    }

    fn unavailable(&self) -> Option<String> {
        (installed("python3").is_none() && !apt::can_install()).then(|| "python3 is not installed".to_owned())
    }

    async fn fetch(&self, release: &Release, directory: &Path) -> Result<(), NotFetched> {
        let doing = || format!("cannot write in {}", directory.display());
        let scratch = tempfile::tempdir_in(directory).with_context(doing)?;
        let requirements = scratch.path().join("requirements.txt");
        let target = scratch.path().join("target");
        let hashes: String = self.hashes.iter().map(|hash| format!(" --hash=sha256:{hash}")).collect();
        std::fs::write(&requirements, format!("{}=={}{hashes}\n", self.project, release.version))
            .with_context(doing)?;
        if run(pip().arg("--version")).await.is_err() && apt::can_install() {
            apt::install(&["python3-pip"]).await?;
        }
        let options = ["install", "--quiet", "--no-deps", "--only-binary=:all:", "--require-hashes", "--retries=1"];
        run(pip().args(options).arg("--requirement").arg(requirements).arg("--target").arg(&target)).await?;
        Ok(take(&target.join(self.path), directory)?)
    }
}

fn pip() -> Command {
    let mut command = Command::new("python3");
    // Run in `/`. The current directory is the repository under test, and Python would load modules from it.
    command.current_dir("/").args(["-m", "pip"]).env("PIP_ROOT_USER_ACTION", "ignore");
    command
}
