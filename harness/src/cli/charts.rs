//! The options of Helm, for every command that takes a chart.

use clap::Args;
use gauntlet_cluster::chart::{Settings, is_chart, is_remote};
use gauntlet_core::Error;
use std::path::{Path, PathBuf};

#[derive(Debug, Args)]
pub struct ChartArgs {
    /// Values file for a Helm chart (can be repeated)
    ///
    /// The last one wins.
    #[arg(long, short = 'f', value_name = "FILE")]
    pub values: Vec<PathBuf>,

    /// Value for a Helm chart, as with `helm install --set` (can be repeated)
    #[arg(long, value_name = "KEY=VALUE", hide_short_help = true)]
    pub set: Vec<String>,

    /// Version of a chart from a repository (default: the latest)
    #[arg(long, value_name = "VERSION", hide_short_help = true)]
    pub version: Option<String>,
}

impl ChartArgs {
    pub fn settings(&self) -> Settings {
        Settings { values: self.values.clone(), set: self.set.clone(), version: self.version.clone() }
    }

    /// One of the options that are given.
    fn given(&self) -> Option<&'static str> {
        let all = [
            ("--values", self.values.is_empty()),
            ("--set", self.set.is_empty()),
            ("--version", self.version.is_none()),
        ];
        all.into_iter().find(|(_, is_absent)| !is_absent).map(|(option, _)| option)
    }

    /// Checks that the options have an effect on these inputs.
    ///
    /// # Errors
    /// None is a chart, or `--version` is not for exactly one.
    pub fn check(&self, inputs: &[impl AsRef<Path>]) -> Result<(), Error> {
        let paths = || inputs.iter().map(|input| input.as_ref());
        if let Some((option, path)) = self.given().zip(paths().next()).filter(|_| !paths().any(is_chart)) {
            return Err(Error::input(format!("{option} is for Helm charts, and {} is not one", path.display())));
        }
        if self.version.is_some() && paths().filter(|path| is_remote(path)).count() != 1 {
            return Err(Error::input("--version is for exactly one chart from a repository")
                .hint("name it as REPOSITORY/CHART after `helm repo add`, or as oci://..."));
        }
        Ok(())
    }
}
