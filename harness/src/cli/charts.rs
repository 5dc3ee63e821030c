//! The options of Helm, for every command that takes a chart.

use clap::Args;
use gauntlet_cluster::chart::{Settings, is_chart, is_remote};
use gauntlet_findings::Error;
use gauntlet_manifests::dns;
use gauntlet_recording::redact::{REDACTED, helm};
use std::path::{Path, PathBuf};

#[derive(Debug, Args)]
pub struct ChartArgs {
    /// Values file for a Helm chart (can be repeated)
    ///
    /// If several files set the same value, the last file takes precedence.
    #[arg(long, short = 'f', value_name = "FILE")]
    pub values: Vec<PathBuf>,

    /// Value for a Helm chart, as with `helm install --set` (can be repeated)
    #[arg(long, value_name = "KEY=VALUE", hide_short_help = true)]
    pub set: Vec<String>,

    /// Version of a chart from a repository (default: the latest)
    #[arg(long, value_name = "VERSION", hide_short_help = true)]
    pub version: Option<String>,

    /// Helm release name (default: the name of the chart)
    #[arg(long, value_name = "NAME", value_parser = release_name, hide_short_help = true)]
    pub release_name: Option<String>,

    /// Add an API to .Capabilities.APIVersions, as with `helm template --api-versions` (can be repeated)
    #[arg(long, value_name = "GROUP/VERSION[/KIND]", value_delimiter = ',', value_parser = api, hide_short_help = true)]
    pub api_versions: Vec<String>,

    /// The Kubernetes version that charts see. This is not an option: the command takes it from its cluster or API
    /// server.
    #[arg(skip)]
    pub kube_version: Option<String>,
}

fn release_name(text: &str) -> Result<String, &'static str> {
    /// Helm's limit.
    const LONGEST: usize = 53;
    let is_valid = dns::is_subdomain(text) && text.len() <= LONGEST;
    is_valid.then(|| text.to_owned()).ok_or("use up to 53 lower-case letters, digits, `-` and `.`")
}

fn api(text: &str) -> Result<String, &'static str> {
    let is_valid = text.split('/').count() <= 3 && text.to_ascii_lowercase().split('/').all(dns::is_subdomain);
    is_valid.then(|| text.to_owned()).ok_or("expected an API such as monitoring.coreos.com/v1")
}

impl ChartArgs {
    /// Checks the arguments of `--set` or a similar option.
    ///
    /// # Errors
    /// An argument was copied from a report that has withheld its value.
    pub fn check_not_withheld(arguments: &[String]) -> Result<(), Error> {
        let withheld: Vec<&str> = arguments.iter().flat_map(|argument| helm::withheld_keys(argument)).collect();
        if withheld.is_empty() {
            return Ok(());
        }
        Err(Error::input(format!("the command has {REDACTED} in place of the values of {}", withheld.join(", ")))
            .hint("reports withhold values that may be secret; pass the values of the first run again"))
    }

    pub fn settings(&self) -> Settings {
        Settings {
            values: self.values.clone(),
            set: self.set.clone(),
            version: self.version.clone(),
            release_name: self.release_name.clone(),
            api_versions: self.api_versions.clone(),
            kube_version: self.kube_version.clone(),
            ..Settings::default()
        }
    }

    /// The first given option that applies only to a chart on the command line. `--api-versions` is not such an option,
    /// because it also applies to the charts that other inputs refer to.
    fn first_chart_option(&self) -> Option<&'static str> {
        let all = [
            ("--values", self.values.is_empty()),
            ("--set", self.set.is_empty()),
            ("--version", self.version.is_none()),
            ("--release-name", self.release_name.is_none()),
        ];
        all.into_iter().find(|(_, is_absent)| !is_absent).map(|(option, _)| option)
    }

    /// Checks that the options have an effect on these inputs.
    ///
    /// # Errors
    /// No input is a chart, `--version` or `--release-name` does not apply to exactly one chart, or `--set` was copied
    /// from a report without its value.
    pub fn check(&self, inputs: &[impl AsRef<Path>]) -> Result<(), Error> {
        Self::check_not_withheld(&self.set)?;
        let paths = || inputs.iter().map(|input| input.as_ref());
        if let Some((option, path)) = self.first_chart_option().zip(paths().next()).filter(|_| !paths().any(is_chart)) {
            return Err(Error::input(format!("{option} is for Helm charts, and {} is not one", path.display())));
        }
        if self.version.is_some() && paths().filter(|path| is_remote(path)).count() != 1 {
            return Err(Error::input("--version is for exactly one chart from a repository")
                .hint("name it as REPOSITORY/CHART after `helm repo add`, or as oci://..."));
        }
        if self.release_name.is_some() && paths().filter(|path| is_chart(path)).count() > 1 {
            return Err(Error::input("--release-name is for exactly one chart, and several are named"));
        }
        Ok(())
    }
}
