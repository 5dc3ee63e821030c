//! The command line.
//!
//! - [`run`]: arguments of `gauntlet run`; [`search`]: those of `gauntlet search`
//! - [`charts`]: the options of Helm
//! - [`clusters`]: provider selection and `gauntlet cluster`
//! - `grants`: which paths of a command line its input may read
//! - [`images`]: sources of images
//! - [`output`]: `--output json` and `--junit`
//! - [`runs`]: arguments of commands that read finished runs

mod charts;
mod clusters;
mod grants;
mod images;
mod output;
mod run;
mod runs;
mod search;

pub use charts::ChartArgs;
pub use clusters::{ClusterArgs, ClusterCommand, KindArgs};
pub use images::ImageArgs;
pub use output::{Format, JunitArgs, OutputArgs};
pub use run::{KeepClusters, RunArgs};
pub use runs::{CheckArgs, DiffArgs, HistoryArgs, MergeArgs, ReportArgs};
pub use search::SearchArgs;

use clap::error::{ContextKind, ErrorKind};
use clap::{Args, Parser, Subcommand};
use gauntlet_cluster::render::is_kustomization;
use gauntlet_core::Error;
use gauntlet_core::contract::model::LoadRestrictor;
use std::path::{Path, PathBuf};

/// Conformance and chaos tests for Kubernetes deployments
///
/// Exit codes: 0 everything passed (skips allowed), 1 a check failed, 2 invalid input,
/// 3 inconclusive or an error of Gauntlet, 130 interrupted (after cleaning up).
#[derive(Debug, Parser)]
#[command(name = "gauntlet", version, after_help = EXAMPLES, subcommand_required = true, arg_required_else_help = true)]
pub struct Cli {
    #[command(subcommand)]
    pub command: Command,

    /// Show wait progress and debug logs
    #[arg(long, short, global = true)]
    pub verbose: bool,
}

/// Parses the command line. For a help request or an invalid value, prints the message and exits.
///
/// # Errors
/// An argument or subcommand is unknown.
pub fn parse() -> Result<Cli, Error> {
    Cli::try_parse().map_err(|error| explained(&error).unwrap_or_else(|| error.exit()))
}

/// Converts an unknown argument or subcommand to Gauntlet's error format. `None` for the rest: help, and errors of
/// value parsers.
fn explained(error: &clap::Error) -> Option<Error> {
    let (word, meant) = match error.kind() {
        ErrorKind::UnknownArgument => (ContextKind::InvalidArg, ContextKind::SuggestedArg),
        ErrorKind::InvalidSubcommand => (ContextKind::InvalidSubcommand, ContextKind::SuggestedSubcommand),
        _ => return None,
    };
    let word = error.get(word)?.to_string();
    let message = match error.kind() {
        ErrorKind::InvalidSubcommand => format!("there is no command `{word}`"),
        _ if word.starts_with('-') => format!("this command has no option `{word}`"),
        _ => format!("unexpected argument `{word}`"),
    };
    let meant = error.get(meant).map(|meant| format!("did you mean `{meant}`?"));
    Some(Error::input(message).hint(meant.unwrap_or_else(|| "see --help for usage".to_owned())))
}

/// Parses an integer in `from..=to`.
fn whole<T: TryFrom<u64>>(text: &str, from: u64, to: u64) -> Result<T, String> {
    let number = text.parse::<u64>().ok().filter(|number| (from..=to).contains(number));
    let number = number.and_then(|number| T::try_from(number).ok());
    number.ok_or_else(|| format!("expected a whole number from {from} to {to}"))
}

/// Parses a namespace name.
fn namespace(text: &str) -> Result<String, String> {
    let is_name = gauntlet_core::dns::is_label(text);
    is_name.then(|| text.to_owned()).ok_or_else(|| {
        "invalid namespace: use up to 63 lower-case letters, digits and `-`, and no `-` at either end".to_owned()
    })
}

const EXAMPLES: &str = "Examples:
  gauntlet run deploy/overlays/production   check that this deployment comes up and stays up; needs no contract
  gauntlet run SYSTEM --only redis          a system of `list`: the scenarios whose name contains `redis`
  gauntlet lint deploy/overlays/production  find errors without a cluster, for pull requests
  gauntlet init deploy/overlays/production  propose a contract, so that what the deployment promises is judged too
  gauntlet run ./gauntlet                   a system of your own: the directory with its system.yaml
  gauntlet cluster up                       only a cluster, to use with kubectl
  gauntlet doctor                           show what this machine lacks, and how to install it";

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Deploy a system, run scenarios against it and report verdicts
    Run(Box<RunArgs>),
    /// Search for failures that take several faults, and shrink them to a schedule that can be replayed
    ///
    /// It has the inputs, reports and exit codes of `run`.
    Search(Box<SearchArgs>),
    /// Propose a contract for a deployment
    Init(InitArgs),
    /// Check manifests for errors without a cluster
    ///
    /// Finds what the API server would refuse and references to objects that do not exist.
    /// Exits with 1 if there are errors, and otherwise with 3 if an application could not be read.
    Lint(LintArgs),
    /// List scenarios and systems
    List(ListArgs),
    /// Print the file of a built-in experiment
    ///
    /// You can change a copy, and run it with `gauntlet run --schedule FILE`.
    Explain(ExplainArgs),
    /// Test whether the checks of a system detect its mutants
    ///
    /// A mutant is the deployment, deliberately broken in one way. Exits with 1 if a mutant is not detected or
    /// the healthy deployment does not pass.
    Audit(AuditArgs),
    /// Start, stop and list clusters
    #[command(subcommand)]
    Cluster(ClusterCommand),
    /// Build the image of Gauntlet's agent with Docker, for runs on an existing cluster
    AgentImage(AgentImageArgs),
    /// Remove clusters, objects and faults left behind by runs that were killed
    Clean(CleanArgs),
    /// Try a cluster and a pod on this machine, and say what is missing
    Doctor(DoctorArgs),
    /// Show the results of a run and regenerate its reports
    Report(ReportArgs),
    /// Make one report and one exit code of the shards of a run or an audit
    ///
    /// Exits as the whole would have, and with 2 if a shard is missing or the shards had different inputs.
    Merge(MergeArgs),
    /// Show many runs side by side: first bad runs, what changed then, flaky scenarios and trends
    History(HistoryArgs),
    /// Compare the verdicts, checks, metrics and timings of two runs
    ///
    /// Exits with 1 if a scenario passed in the first run and did not in the second.
    Diff(DiffArgs),
    /// Recheck a recorded run with the current checkers
    ///
    /// Exits with 1 if a result changes, and with 2 if the run cannot be read.
    Check(CheckArgs),
    /// Print the version of Gauntlet
    Version(OutputArgs),
}

/// The options of every command that renders.
#[derive(Debug, Args)]
pub struct RenderArgs {
    /// Let kustomizations read any file of the repository, as with `kubectl kustomize`; the only value is
    /// LoadRestrictionsNone (default: only files in or below their directory, as with `kubectl apply -k`)
    #[arg(
        long,
        value_name = "VALUE",
        value_parser = [LoadRestrictor::Off.as_str()],
        hide_possible_values = true,
        hide_short_help = true
    )]
    pub load_restrictor: Option<String>,

    /// File or directory that the input may read besides its own repository (can be repeated)
    #[arg(long, value_name = "PATH", hide_short_help = true)]
    pub allow_read: Vec<PathBuf>,

    /// Fail if the kernel cannot confine kustomize and Helm to the repository (default: warn)
    #[arg(long, hide_short_help = true)]
    pub require_confinement: bool,
}

impl RenderArgs {
    pub fn restrictor(&self) -> LoadRestrictor {
        if self.load_restrictor.is_some() { LoadRestrictor::Off } else { LoadRestrictor::RootOnly }
    }

    /// Checks that the option, if given, has an effect on one of the paths that the command renders.
    ///
    /// # Errors
    /// None of them is a kustomization.
    pub fn check(&self, paths: impl IntoIterator<Item: AsRef<Path>>) -> Result<(), Error> {
        if self.load_restrictor.is_none() || paths.into_iter().any(|path| is_kustomization(path.as_ref())) {
            return Ok(());
        }
        Err(Error::input("--load-restrictor is for kustomizations, and this command renders none").hint("leave it out"))
    }
}

#[derive(Debug, Args)]
#[command(after_help = INIT_EXAMPLES)]
pub struct InitArgs {
    /// Kustomization, Helm chart, or directory or file of manifests; with --accept, the directory of the proposed
    /// contract
    #[arg(value_name = "PATH", required_unless_present = "accept")]
    pub manifests: Option<PathBuf>,

    /// Confirm all promises of a proposed contract, after you have read it
    #[arg(long, conflicts_with_all = ["values", "set", "version", "load_restrictor"])]
    #[arg(conflicts_with_all = ["release_name", "api_versions"])]
    pub accept: bool,

    #[command(flatten)]
    pub chart: ChartArgs,

    #[command(flatten)]
    pub render: RenderArgs,

    /// Do not install a missing kubectl or helm; print the command that would
    #[arg(long)]
    pub no_install: bool,

    /// Directory to write the contract to
    #[arg(long, default_value = "gauntlet", value_name = "DIR")]
    pub into: PathBuf,
}

#[derive(Debug, Args)]
pub struct LintArgs {
    /// Top of a repository, kustomization, Helm chart, directory or file of manifests, or `-` for standard input
    #[arg(value_name = "PATH", required = true)]
    pub manifests: Vec<String>,

    /// Report only this application or overlay of a repository, and those that it declares (can be repeated)
    #[arg(long = "app", value_name = "NAME", value_delimiter = ',')]
    pub apps: Vec<String>,

    /// Overlay to read, if PATH is the directory of a contract (default: its default one)
    #[arg(long, value_name = "NAME", hide_short_help = true)]
    pub overlay: Option<String>,

    #[command(flatten)]
    pub chart: ChartArgs,

    #[command(flatten)]
    pub render: RenderArgs,

    /// Namespace for objects that do not set one, as with `kubectl apply -n` and `helm install -n`
    #[arg(long, short, value_parser = self::namespace)]
    pub namespace: Option<String>,

    /// Fail on warnings too
    #[arg(long)]
    pub strict: bool,

    /// Expect one finding, or all against a built-in check: they are reported, but do not fail (can be repeated)
    #[arg(long, value_name = "ID=REASON")]
    pub expect_failure: Vec<String>,

    /// Version of the API server that says whether it accepts the objects, e.g. 1.32
    #[arg(long, default_value_t, value_name = "VERSION")]
    pub kubernetes: gauntlet_cluster::Kubernetes,

    /// Check only Gauntlet's own rules, which needs no API server
    #[arg(long, conflicts_with = "kubernetes")]
    pub rules_only: bool,

    /// Do not fetch a missing kubectl, helm or API server; say what to download
    #[arg(long)]
    pub no_install: bool,

    #[command(flatten)]
    pub junit: JunitArgs,

    #[command(flatten)]
    pub output: OutputArgs,
}

const INIT_EXAMPLES: &str =
    "Every proposed promise is unconfirmed, and the file says so. A run reports the results of unconfirmed promises
and judges none of them. Delete `unconfirmed: true` to confirm what is written there.

Examples:
  gauntlet init deploy/overlays/production
  gauntlet init rendered.yaml --into qualification
  gauntlet init --accept qualification";

#[derive(Debug, Args)]
pub struct AgentImageArgs {
    /// Name and tag of the image, in a registry that the cluster pulls from
    #[arg(value_name = "IMAGE")]
    pub name: String,
}

#[derive(Debug, Args)]
pub struct CleanArgs {
    #[command(flatten)]
    pub cluster: ClusterArgs,

    /// Also empty the cache of images, apart from those that a cluster uses
    #[arg(long)]
    pub images: bool,
}

#[derive(Debug, Args)]
pub struct DoctorArgs {
    /// Do not fetch Kubernetes and etcd if they are missing
    #[arg(long)]
    pub no_install: bool,

    #[command(flatten)]
    pub output: OutputArgs,
}

#[derive(Debug, Args)]
pub struct AuditArgs {
    /// Name of a bundled system, or a directory with a system.yaml and mutants/
    #[arg(value_name = "NAME|DIR")]
    pub system: String,

    /// Run only mutants whose SCENARIO/NAME contains FILTER (comma-separated)
    #[arg(long, value_name = "FILTER", value_delimiter = ',')]
    pub only: Vec<String>,

    /// Run only shard I of N, for one of several jobs; `gauntlet merge` joins them
    #[arg(long, value_name = "I/N")]
    pub shard: Option<gauntlet_core::shard::Shard>,

    /// Number of runs on the healthy deployment, to find false alarms
    #[arg(long, default_value_t = 1, value_parser = |text: &str| whole::<u16>(text, 0, 1000), value_name = "N")]
    pub healthy: u16,

    /// Number of parallel runs (default: one per processor, or per two processors if there are faults)
    #[arg(long, value_parser = |text: &str| whole::<u16>(text, 1, 16), value_name = "N")]
    pub parallel: Option<u16>,

    /// Let the `run` steps of the system's tests execute commands on this machine
    #[arg(long)]
    pub allow_run: bool,

    /// Directory in which the runs create the directories of their reports
    #[arg(long, default_value = "reports", value_name = "DIR")]
    pub report: PathBuf,

    #[command(flatten)]
    pub junit: JunitArgs,

    #[command(flatten)]
    pub output: OutputArgs,
}

#[derive(Debug, Args)]
pub struct ExplainArgs {
    /// The name of a scenario, such as redis.failover
    #[arg(value_name = "SCENARIO")]
    pub scenario: String,

    #[command(flatten)]
    pub output: OutputArgs,
}

#[derive(Debug, Args)]
pub struct ListArgs {
    /// Show which scenarios apply to a system, and why others do not
    #[arg(long, value_name = "NAME|DIR")]
    pub system: Option<String>,

    /// Show what is expected of every deployment, and why; --expect-failure takes these ids
    #[arg(long, conflicts_with = "system")]
    pub built_in_checks: bool,

    #[command(flatten)]
    pub output: OutputArgs,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_short_help_of_a_run_fits_on_a_screen() {
        let mut command = <Cli as clap::CommandFactory>::command().term_width(80);
        command.build();
        let help = command.find_subcommand_mut("run").expect("there is such a command").render_help().to_string();
        assert!(help.lines().count() <= 40, "{help}");
    }

    #[test]
    fn filters_to_skip_are_separated_by_commas_as_those_to_run_are() {
        let cli = Cli::try_parse_from(["gauntlet", "run", "--only", "a,b", "--skip", "a,b"]).unwrap();
        let Command::Run(run) = cli.command else { panic!("it is not a run") };
        assert_eq!((run.skip.len(), &run.skip), (2, &run.only));
    }

    #[test]
    fn an_invalid_number_reports_the_valid_range() {
        for (arguments, range) in [
            (&["cluster", "up", "--nodes", "99"][..], "from 1 to 50"),
            (&["run", "--repeat", "often"][..], "from 1 to 1000"),
        ] {
            let error = Cli::try_parse_from(["gauntlet"].iter().chain(arguments)).unwrap_err().to_string();
            assert!(error.contains(&format!("expected a whole number {range}")), "{error}");
        }
    }

    #[test]
    fn unknown_arguments_get_a_suggestion() {
        for (arguments, message, hint) in [
            (&["run", "--onyl"][..], "this command has no option `--onyl`", "did you mean `--only`?"),
            (&["run", "--bogus"], "this command has no option `--bogus`", "see --help for usage"),
            (&["check", "a", "b"], "unexpected argument `b`", "see --help for usage"),
            (&["doctr"], "there is no command `doctr`", "did you mean `doctor`?"),
        ] {
            let error = explained(&Cli::try_parse_from(["gauntlet"].iter().chain(arguments)).unwrap_err()).unwrap();
            assert_eq!((error.message.as_str(), error.hints[0].as_str()), (message, hint));
        }
    }
}
