//! Arguments of `gauntlet run`.

use super::clusters::{CLUSTER, EMBEDDED, EXISTING, span};
use super::images::{IMAGES, replacement};
use super::{ChartArgs, ClusterArgs, ImageArgs, JunitArgs, KindArgs, OutputArgs, RenderArgs};
use clap::{Args, ValueEnum};
use gauntlet_core::digest::Expected;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::shard::Shard;
use std::path::PathBuf;

#[derive(Debug, Args)]
#[command(after_help = RUN_EXAMPLES)]
pub struct RunArgs {
    /// Repository, kustomization, Helm chart, manifests, or a system with a contract (a directory, or a bundled name)
    ///
    /// `-` reads manifests from standard input. The directory of a system has a system.yaml. A chart may also be
    /// REPOSITORY/CHART, oci://... or the URL of its archive.
    ///
    /// Several without a contract are deployed in their order, each when those before are up: an operator,
    /// then what needs it.
    #[arg(default_value = ".", hide_default_value = true, value_name = "DEPLOYMENT")]
    pub deployments: Vec<String>,

    /// Application of a repository, with what it needs
    ///
    /// Several are separated by commas. Without this option, a repository that has several lists them.
    #[arg(long = "app", value_name = "NAME", value_delimiter = ',')]
    pub apps: Vec<String>,

    #[command(flatten)]
    pub chart: ChartArgs,

    #[command(flatten)]
    pub render: RenderArgs,

    /// Namespace for objects that do not set one
    ///
    /// As with `kubectl apply -n` and `helm install -n`.
    #[arg(long, short, value_parser = super::namespace, value_name = "NAME")]
    pub namespace: Option<String>,

    /// Previous release, to be upgraded to DEPLOYMENT
    ///
    /// It is named as DEPLOYMENT is, or is an overlay of the same system. release.upgrade deploys it first,
    /// then upgrades it to DEPLOYMENT.
    ///
    /// A git revision, such as origin/main, stands for DEPLOYMENT and its files of values at that revision.
    #[arg(long, value_name = "DEPLOYMENT")]
    pub from: Option<String>,

    /// Run only scenarios whose name contains FILTER
    ///
    /// Several are separated by commas.
    #[arg(
        long,
        value_name = "FILTER",
        value_delimiter = ',',
        value_parser = clap::builder::NonEmptyStringValueParser::new(),
        default_value_if("schedule", clap::builder::ArgPredicate::IsPresent, gauntlet_experiments::custom::NAME)
    )]
    pub only: Vec<String>,

    /// Run only the test in FILE, such as a schedule-*.yaml of a report
    ///
    /// It takes the place of the tests in gauntlet-tests/ and in the contract.
    #[arg(long, value_name = "FILE", conflicts_with = "smoke", hide_short_help = true)]
    pub schedule: Option<PathBuf>,

    /// Let the `run` steps of tests execute commands on this machine
    ///
    /// They are not confined, and have your permissions and your environment.
    #[arg(long, hide_short_help = true)]
    pub allow_run: bool,

    /// Skip scenarios whose name contains FILTER
    ///
    /// Several are separated by commas.
    #[arg(
        long,
        value_name = "FILTER",
        value_delimiter = ',',
        value_parser = clap::builder::NonEmptyStringValueParser::new()
    )]
    pub skip: Vec<String>,

    /// Check only that it starts and stays ready
    ///
    /// The manifests are checked, too. Takes about a minute. Waits only for the Jobs that a contract's
    /// steady state names.
    #[arg(long, conflicts_with = "only")]
    pub smoke: bool,

    /// Let clients request URL, such as http://web/cart, in place of the path of a probe (can be repeated)
    ///
    /// Its host is a Service of the deployment, and a response other than 200 counts as failed.
    #[arg(long, value_name = "URL", hide_short_help = true)]
    pub get: Vec<String>,

    /// Fail on warnings too
    ///
    /// A warning is probably a defect, but a correct deployment may look the same.
    #[arg(long, hide_short_help = true)]
    pub strict: bool,

    /// Match --only and --skip against whole names
    #[arg(long, hide_short_help = true)]
    pub exact: bool,

    /// List the selected scenarios without running them
    #[arg(long, conflicts_with_all = ["junit", "timeout"], hide_short_help = true)]
    pub list: bool,

    /// Run each scenario N times and report its pass rate with a confidence interval
    #[arg(
        long,
        value_parser = |text: &str| super::whole::<u32>(text, 1, 1000),
        value_name = "N",
        hide_short_help = true
    )]
    pub repeat: Option<u32>,

    /// Stop the run after this time, such as 30m
    ///
    /// The run stops as it does on Ctrl-C: it heals its faults, cleans up and writes its reports, which takes some more
    /// time. The exit code is 1 if a scenario has failed, and otherwise 3 (inconclusive).
    #[arg(long, value_parser = span, value_name = "DURATION")]
    pub timeout: Option<HumanDuration>,

    /// End the run at the first scenario that fails
    #[arg(long, hide_short_help = true)]
    pub fail_fast: bool,

    /// Run only shard I of N, for one of several jobs; `gauntlet merge` joins them
    ///
    /// The scenarios are split by their usual time. All shards need the same other options.
    #[arg(long, value_name = "I/N", hide_short_help = true)]
    pub shard: Option<Shard>,

    /// Seed for random choices; use that of an earlier run to repeat it
    #[arg(
        long,
        value_parser = |text: &str| super::whole::<u64>(text, 0, u64::MAX),
        value_name = "N",
        hide_short_help = true
    )]
    pub seed: Option<u64>,

    /// Expect a promise to fail: its failures are reported, but do not fail the run (can be repeated).
    /// Reports show the ids, also those of built-in checks such as kubernetes.drains and of single findings in
    /// manifests
    #[arg(long, value_name = "PROMISE=REASON", hide_short_help = true)]
    pub expect_failure: Vec<String>,

    /// Exit with 0 instead of 3 if all scenarios are skipped, or one that --only names in full
    #[arg(long, hide_short_help = true)]
    pub allow_empty: bool,

    #[command(flatten)]
    pub junit: JunitArgs,

    #[command(flatten)]
    pub output: OutputArgs,

    /// Overlay to deploy (default: set by the contract)
    #[arg(long, value_name = "NAME", hide_short_help = true, help_heading = SYSTEM)]
    pub overlay: Option<String>,

    /// Deploy a mutant, a deliberately broken variant of the overlay: a directory in the system's mutants/
    #[arg(long, value_name = "NAME", hide_short_help = true, help_heading = SYSTEM)]
    pub mutant: Option<String>,

    /// Digests of an earlier run, as its rerun command contains them: system=DIGEST,overlay=DIGEST.
    /// Differences are reported and change no verdict
    #[arg(long, value_name = "DIGESTS", hide_short_help = true, help_heading = SYSTEM)]
    pub expect_digest: Option<Expected>,

    /// Placement of an earlier run's pods, as its rerun command contains it.
    /// Differences are reported and change no verdict
    #[arg(long, value_name = "NODES", hide_short_help = true, help_heading = CLUSTER)]
    pub expect_placement: Option<String>,

    /// Run IMAGE wherever the manifests have the image NAME, with any tag (can be repeated)
    #[arg(long, value_parser = replacement, value_name = "NAME=IMAGE", hide_short_help = true, help_heading = IMAGES)]
    pub image: Vec<(String, String)>,

    /// Run a listener for each image that cannot be had, which tests only its manifests
    #[arg(long, hide_short_help = true, help_heading = IMAGES)]
    pub stubs: bool,

    #[command(flatten)]
    pub images: ImageArgs,

    #[command(flatten)]
    pub cluster: ClusterArgs,

    /// Number of worker nodes of each cluster (default: the overlay's `nodes`, or else 3,
    /// or more if pods must not share a node)
    #[arg(
        long,
        value_parser = |text: &str| super::whole::<u8>(text, 1, 50),
        value_name = "N",
        hide_short_help = true,
        help_heading = CLUSTER
    )]
    pub nodes: Option<u8>,

    /// Number of clusters to run at the same time (default: as many embedded clusters as this machine is seen to have
    /// room for, at most 8; otherwise 1)
    #[arg(
        long,
        value_parser = |text: &str| super::whole::<u16>(text, 1, 16),
        value_name = "N",
        hide_short_help = true,
        help_heading = CLUSTER
    )]
    pub parallel: Option<u16>,

    /// Keep the clusters
    ///
    /// All, or with --keep=failed only those on which a scenario did not pass. `gauntlet cluster list` shows them.
    #[arg(
        long,
        value_enum,
        num_args = 0..=1,
        require_equals = true,
        default_missing_value = "all",
        value_name = "WHICH",
        help_heading = CLUSTER
    )]
    pub keep: Option<KeepClusters>,

    /// Use the cluster that the last run with --reuse has left, and roll out only what has changed
    ///
    /// One cluster stays running for each deployment and working directory, with the data of earlier runs. If it cannot
    /// be used, the run says why and replaces it.
    #[arg(long, conflicts_with_all = ["keep", "parallel"], hide_short_help = true, help_heading = EMBEDDED)]
    pub reuse: bool,

    /// Allow cordoning and draining nodes, including nodes that run pods of other users
    #[arg(long, hide_short_help = true, help_heading = EXISTING)]
    pub allow_node_faults: bool,

    /// Give hostPath volumes and privileged pods access to this machine's files, devices and processes (default:
    /// each node has a disk of its own)
    #[arg(long, hide_short_help = true, help_heading = EMBEDDED)]
    pub allow_host_access: bool,

    /// Leave out the delays of real clusters. By default Services are updated at most once a second and may
    /// send connections to pods that have just ended, policies admit new pods late, DNS answers are cached,
    /// and the first container of a node waits for its image
    #[arg(long, hide_short_help = true, help_heading = EMBEDDED)]
    pub ideal: bool,

    /// How long DNS caches its answers (default: 5 to 30, drawn from the seed, or 0 with --ideal)
    #[arg(
        long,
        value_parser = |text: &str| super::whole::<u32>(text, 0, 30),
        value_name = "SECONDS",
        hide_short_help = true,
        help_heading = EMBEDDED
    )]
    pub dns_ttl: Option<u32>,

    /// Image of Gauntlet's agent, which runs clients and stubs. Required with --cluster kubeconfig:
    /// `gauntlet agent-image` builds it. With --cluster kind it is built from this program by default
    #[arg(
        long,
        value_parser = clap::builder::NonEmptyStringValueParser::new(),
        value_name = "IMAGE",
        hide_short_help = true,
        help_heading = CLUSTER
    )]
    pub agent_image: Option<String>,

    /// Do not install missing programs; print the command that would
    #[arg(long, hide_short_help = true, help_heading = CLUSTER)]
    pub no_install: bool,

    #[command(flatten)]
    pub kind: KindArgs,

    /// Directory for the directories of reports
    #[arg(long, default_value = "reports", value_name = "DIR", help_heading = REPORTS)]
    pub report: PathBuf,

    /// Append the verdicts to FILE as Markdown, e.g. $GITHUB_STEP_SUMMARY
    #[arg(long, value_name = "FILE", hide_short_help = true, help_heading = REPORTS)]
    pub summary: Option<PathBuf>,

    /// Write events to standard output as JSON lines; the only value is `-`.
    /// The table of verdicts goes to standard error, and reports/schema/ describes the events
    #[arg(long, value_name = "-", value_parser = ["-"], hide_short_help = true, help_heading = REPORTS)]
    #[arg(conflicts_with = "output")]
    pub events: Option<String>,
}

const SYSTEM: &str = "A system with a contract";
const REPORTS: &str = "Reports";

/// Which clusters to retain.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum KeepClusters {
    All,
    /// Clusters on which a scenario did not pass
    Failed,
}

const RUN_EXAMPLES: &str = "Examples:
  gauntlet run deploy/overlays/production    manifests, without a contract
  gauntlet run SYSTEM --only drain --keep    one scenario; its cluster stays
  gauntlet run ./gauntlet --cluster kind     your own system, on real nodes";
