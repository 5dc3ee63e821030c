//! The command line.
//!
//! - [`run`]: arguments of `gauntlet run`; [`search`]: those of `gauntlet search`
//! - [`charts`]: the options of Helm
//! - [`clusters`]: provider selection and `gauntlet cluster`
//! - `grants`: grants read access to the paths on the command line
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
use gauntlet_findings::Error;
use gauntlet_model::contract::model::LoadRestrictor;
use std::path::{Path, PathBuf};

/// Chaos and conformance tests for Kubernetes deployments
///
/// Gauntlet deploys your manifests to a temporary cluster, injects faults such as pod crashes, node drains and network
/// partitions, and checks that requests succeed and that no data is lost.
///
/// Exit codes: 0 passed, 1 a check failed, 2 invalid input, 3 inconclusive or an error in Gauntlet, 130 interrupted.
#[derive(Debug, Parser)]
#[command(name = "gauntlet", version, after_help = EXAMPLES, subcommand_required = true, arg_required_else_help = true)]
pub struct Cli {
    #[command(subcommand)]
    pub command: Command,

    /// Show detailed progress and debug logs
    #[arg(long, short, global = true)]
    pub verbose: bool,
}

/// Parses the command line. For a help request or an invalid value, prints the message and exits.
///
/// # Errors
/// An argument or subcommand is unknown.
pub fn parse() -> Result<Cli, Error> {
    Cli::try_parse().map_err(|error| explained(&error).unwrap_or_else(|| exit_with(&error)))
}

/// Prints clap's message and exits. An error quotes the invalid value, so it is escaped like any other text.
fn exit_with(error: &clap::Error) -> ! {
    if !error.use_stderr() {
        error.exit();
    }
    gauntlet_cluster::notice::prompt(error.render());
    std::process::exit(error.exit_code())
}

/// Converts clap's error for an unknown argument or subcommand to Gauntlet's error format. Returns `None` for anything
/// else, such as a help request or an invalid value.
fn explained(error: &clap::Error) -> Option<Error> {
    let (argument, suggestion) = match error.kind() {
        ErrorKind::UnknownArgument => (ContextKind::InvalidArg, ContextKind::SuggestedArg),
        ErrorKind::InvalidSubcommand => (ContextKind::InvalidSubcommand, ContextKind::SuggestedSubcommand),
        _ => return None,
    };
    let argument = error.get(argument)?.to_string();
    let message = match error.kind() {
        ErrorKind::InvalidSubcommand => format!("there is no command `{argument}`"),
        _ if argument.starts_with('-') => format!("this command has no option `{argument}`"),
        _ => format!("unexpected argument `{argument}`"),
    };
    let suggestion = error.get(suggestion).map(|suggestion| format!("did you mean `{suggestion}`?"));
    Some(Error::input(message).hint(suggestion.unwrap_or_else(|| "see --help for usage".to_owned())))
}

/// Parses an integer in `from..=to`.
fn whole<T: TryFrom<u64>>(text: &str, from: u64, to: u64) -> Result<T, String> {
    let number = text.parse::<u64>().ok().filter(|number| (from..=to).contains(number));
    let number = number.and_then(|number| T::try_from(number).ok());
    number.ok_or_else(|| format!("expected a whole number from {from} to {to}"))
}

/// Parses a namespace name.
fn namespace(text: &str) -> Result<String, String> {
    let is_name = gauntlet_manifests::dns::is_label(text);
    is_name.then(|| text.to_owned()).ok_or_else(|| {
        "invalid namespace: use up to 63 lower-case letters, digits and `-`, and no `-` at either end".to_owned()
    })
}

const EXAMPLES: &str = "Examples:
  gauntlet doctor                    check that this machine can run clusters
  gauntlet lint deploy/production    find errors without a cluster
  gauntlet run deploy/production     deploy, inject faults and check
  gauntlet search deploy/production  try random combinations of faults
  gauntlet init deploy/production    propose a contract with your own limits";

#[derive(Debug, Subcommand)]
pub enum Command {
    /// Deploy to a temporary cluster, inject faults and check the results
    Run(Box<RunArgs>),
    /// Try random combinations of faults to find a failure
    ///
    /// When a combination fails, Gauntlet shrinks it to fewer faults and writes it to a file, which `gauntlet run
    /// --schedule FILE` replays. The inputs, reports and exit codes are the same as for `gauntlet run`.
    Search(Box<SearchArgs>),
    /// Propose a contract (system.yaml) for a deployment
    ///
    /// A contract lists what the deployment promises, such as a time limit for a failover. A contract is optional:
    /// without one, `gauntlet run` applies its built-in checks.
    Init(InitArgs),
    /// Check manifests for errors without a cluster
    ///
    /// Finds objects that the API server would reject, and references to objects that do not exist. The exit code is 1
    /// if there are errors. Otherwise it is 3 if some manifests could not be read or validated.
    Lint(LintArgs),
    /// List the scenarios, the built-in checks or the bundled example systems
    List(ListArgs),
    /// Print the YAML definition of a built-in scenario
    ///
    /// You can edit a copy and run it with `gauntlet run --schedule FILE`. Some scenarios are written in Rust and have
    /// no YAML definition.
    Explain(ExplainArgs),
    /// Verify that the checks detect deliberately broken deployments
    ///
    /// This is mutation testing. A mutant is a copy of the deployment with one deliberate defect, kept in mutants/
    /// beside the contract. The exit code is 1 if a mutant is not detected, or if the unchanged deployment fails.
    Audit(AuditArgs),
    /// Start, stop and list clusters
    #[command(subcommand)]
    Cluster(ClusterCommand),
    /// Build the agent image, which is needed to test on an existing cluster
    ///
    /// The agent runs the test clients inside the cluster. Building the image requires Docker.
    AgentImage(AgentImageArgs),
    /// Remove the clusters, objects and faults that killed runs left behind
    Clean(CleanArgs),
    /// Check that this machine can run a cluster, and say what is missing
    Doctor(DoctorArgs),
    /// Show the results of an earlier run and regenerate its reports
    Report(ReportArgs),
    /// Combine the results of several shards into one report
    ///
    /// The exit code is the one that an unsharded run or audit would have had. It is 2 if a shard is missing, or if the
    /// shards had different inputs.
    Merge(MergeArgs),
    /// Show trends, flaky scenarios and the first failing run across many runs
    History(HistoryArgs),
    /// Compare the results, metrics and timings of two runs
    ///
    /// The exit code is 1 if a scenario passed in the first run and did not pass in the second.
    Diff(DiffArgs),
    /// Repeat the checks of an earlier run on its recorded data
    ///
    /// This needs no cluster, and shows whether this version of Gauntlet comes to the same results. The exit code is 1
    /// if a result changes, and 2 if the run cannot be read.
    Check(CheckArgs),
    /// Print the version of Gauntlet
    Version(OutputArgs),
}

impl Command {
    /// The value of `--output`. Commands that only change something have no such option.
    pub fn format(&self) -> Format {
        let options = match self {
            Self::Run(arguments) => &arguments.output,
            Self::Search(arguments) => &arguments.run.output,
            Self::Lint(arguments) => &arguments.output,
            Self::List(arguments) => &arguments.output,
            Self::Explain(arguments) => &arguments.output,
            Self::Audit(arguments) => &arguments.output,
            Self::Doctor(arguments) => &arguments.output,
            Self::Report(arguments) => &arguments.output,
            Self::Merge(arguments) => &arguments.output,
            Self::History(arguments) => &arguments.output,
            Self::Diff(arguments) => &arguments.output,
            Self::Check(arguments) => &arguments.output,
            Self::Cluster(ClusterCommand::List(options)) | Self::Version(options) => options,
            Self::Init(_) | Self::Cluster(_) | Self::AgentImage(_) | Self::Clean(_) => return Format::Text,
        };
        options.output
    }

    /// The option `--junit`, if the command has it.
    pub fn junit(&self) -> Option<&JunitArgs> {
        match self {
            Self::Run(arguments) => Some(&arguments.junit),
            Self::Search(arguments) => Some(&arguments.run.junit),
            Self::Lint(arguments) => Some(&arguments.junit),
            Self::Audit(arguments) => Some(&arguments.junit),
            Self::Report(arguments) => Some(&arguments.junit),
            Self::Merge(arguments) => Some(&arguments.junit),
            _ => None,
        }
    }
}

/// The options of every command that renders manifests.
#[derive(Debug, Args)]
pub struct RenderArgs {
    /// Let a kustomization read files outside its own directory, as with `kubectl kustomize --load-restrictor`. The
    /// only value is LoadRestrictionsNone
    #[arg(
        long,
        value_name = "VALUE",
        value_parser = [LoadRestrictor::Off.as_str()],
        hide_possible_values = true,
        hide_short_help = true
    )]
    pub load_restrictor: Option<String>,

    /// Let the manifests refer to this file or directory although it is outside their repository, or git ignores it
    /// (can be repeated)
    #[arg(long, value_name = "PATH", hide_short_help = true)]
    pub allow_read: Vec<PathBuf>,

    /// Let kustomize and Helm fetch from this server although its address is loopback, link-local or private (can be
    /// repeated)
    #[arg(long, value_name = "HOST[:PORT]", hide_short_help = true)]
    pub allow_fetch: Vec<gauntlet_machine::confinement::Server>,

    /// Fail instead of warning if the kernel cannot restrict kustomize and Helm to the files of the repository
    #[arg(long, hide_short_help = true)]
    pub require_confinement: bool,
}

impl RenderArgs {
    pub fn restrictor(&self) -> LoadRestrictor {
        if self.load_restrictor.is_some() { LoadRestrictor::Off } else { LoadRestrictor::RootOnly }
    }

    /// Checks that `--load-restrictor`, if given, has an effect on one of the paths that the command renders.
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
    /// Kustomization, Helm chart, or directory or file of manifests. With --accept, the directory of the contract
    #[arg(value_name = "PATH", required_unless_present = "accept")]
    pub manifests: Option<PathBuf>,

    /// Confirm all promises in a proposed contract, after you have reviewed it
    #[arg(long, conflicts_with_all = ["values", "set", "version", "load_restrictor"])]
    #[arg(conflicts_with_all = ["release_name", "api_versions"])]
    pub accept: bool,

    #[command(flatten)]
    pub chart: ChartArgs,

    #[command(flatten)]
    pub render: RenderArgs,

    /// Do not install missing programs; print the command that installs them
    #[arg(long)]
    pub no_install: bool,

    /// Directory to write the contract to
    #[arg(long, default_value = "gauntlet", value_name = "DIR")]
    pub into: PathBuf,
}

#[derive(Debug, Args)]
pub struct LintArgs {
    /// Repository root, kustomization, Helm chart, directory or file of manifests, or `-` for standard input (default:
    /// the current directory)
    #[arg(default_value = ".", hide_default_value = true, value_name = "PATH")]
    pub manifests: Vec<String>,

    /// In a repository, check only this application or overlay, and the applications that it declares (can be repeated)
    #[arg(long = "app", value_name = "NAME", value_delimiter = ',')]
    pub apps: Vec<String>,

    /// Overlay to check, if PATH has a contract (default: set by the contract)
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

    /// Report a known lint finding without failing. ID is the id of one finding, or the id of a built-in check, which
    /// covers all findings of that check (can be repeated)
    #[arg(long, value_name = "ID=REASON")]
    pub expect_failure: Vec<String>,

    /// Kubernetes version of the local API server that validates the objects, such as 1.32 (default: that of a run)
    #[arg(long, value_name = "VERSION")]
    pub kubernetes: Option<gauntlet_cluster::Kubernetes>,

    /// Apply only Gauntlet's own rules, and do not start an API server
    #[arg(long, conflicts_with = "kubernetes")]
    pub rules_only: bool,

    /// Do not download a missing kubectl, helm or API server; print what to download
    #[arg(long)]
    pub no_install: bool,

    #[command(flatten)]
    pub junit: JunitArgs,

    #[command(flatten)]
    pub output: OutputArgs,
}

const INIT_EXAMPLES: &str = "Each proposed promise is marked `unconfirmed: true`, and cannot fail a run yet.
To confirm a promise, review it and delete that line. --accept confirms all of them.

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

    /// Also delete the cached images that no cluster is using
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
    /// Directory with a contract (system.yaml) and mutants/, or the name of a bundled system
    #[arg(value_name = "NAME|DIR")]
    pub system: String,

    /// Run only mutants whose SCENARIO/NAME contains FILTER (comma-separated)
    #[arg(long, value_name = "FILTER", value_delimiter = ',')]
    pub only: Vec<String>,

    /// Split the audit across N CI jobs and run part I; combine the results with `gauntlet merge`
    #[arg(long, value_name = "I/N")]
    pub shard: Option<gauntlet_recording::shard::Shard>,

    /// Number of runs on the unchanged deployment, which must pass
    #[arg(long, default_value_t = 1, value_parser = |text: &str| whole::<u16>(text, 0, 1000), value_name = "N")]
    pub healthy: u16,

    /// Number of parallel runs (default: one per CPU, or one per two CPUs for runs with faults)
    #[arg(long, value_parser = |text: &str| whole::<u16>(text, 1, 16), value_name = "N")]
    pub parallel: Option<u16>,

    /// Allow the `run` steps of your own tests to execute commands on this machine
    #[arg(long)]
    pub allow_run: bool,

    /// Directory for reports; each run creates a subdirectory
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
    /// Show which scenarios apply to a system with a contract, and why the others are skipped
    #[arg(long, value_name = "NAME|DIR")]
    pub system: Option<String>,

    /// List the checks that apply to every deployment, with the ids that --expect-failure takes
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
