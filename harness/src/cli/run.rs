//! Arguments of `gauntlet run`.

use super::clusters::{CLUSTER, EMBEDDED, EXISTING, span};
use super::images::{IMAGES, replacement};
use super::{ChartArgs, ClusterArgs, ImageArgs, JunitArgs, KindArgs, OutputArgs, RenderArgs};
use clap::{Args, ValueEnum};
use gauntlet_findings::duration::HumanDuration;
use gauntlet_manifests::digest::Expected;
use gauntlet_recording::shard::Shard;
use gauntlet_scenarios::experiments::custom;
use std::path::PathBuf;

#[derive(Debug, Args)]
#[command(after_help = RUN_EXAMPLES)]
pub struct RunArgs {
    /// Kustomization, Helm chart, manifests or repository to test (default: the current directory)
    ///
    /// This can also be a directory with a contract (system.yaml), the name of a bundled system (see `gauntlet list`),
    /// or `-` for manifests on standard input. A remote chart is REPOSITORY/CHART, oci://... or the URL of its archive.
    ///
    /// If you give several, they are deployed in order, and each waits until the previous ones are ready. For example,
    /// give an operator first and then the application that uses it. A deployment with a contract must be given alone.
    #[arg(default_value = ".", hide_default_value = true, value_name = "DEPLOYMENT")]
    pub deployments: Vec<String>,

    /// Application to test, if a repository has several
    ///
    /// The applications that it depends on are deployed too. Separate several names with commas. To see the names,
    /// leave this option out.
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

    /// Previous release, to test an upgrade from
    ///
    /// The scenario release.upgrade deploys the previous release and then upgrades it. Give a path or a chart, an
    /// overlay of the same contract, or a git revision.
    ///
    /// For example, `--from origin/main` takes the deployment and its values files as they are on origin/main.
    #[arg(long, value_name = "DEPLOYMENT")]
    pub from: Option<String>,

    /// Value for the chart of the previous release only (can be repeated)
    ///
    /// The previous release gets --values and --set too, except for the values that name the new build's image. Use
    /// this option if its chart does not name its own image, as in `--from-set image.tag=1.4.2`.
    #[arg(long, value_name = "KEY=VALUE", requires = "from", hide_short_help = true)]
    pub from_set: Vec<String>,

    /// Run only scenarios whose name contains FILTER
    ///
    /// Separate several filters with commas.
    #[arg(
        long,
        value_name = "FILTER",
        value_delimiter = ',',
        value_parser = clap::builder::NonEmptyStringValueParser::new(),
        default_value_if("schedule", clap::builder::ArgPredicate::IsPresent, custom::NAME)
    )]
    pub only: Vec<String>,

    /// Run only the test in FILE, such as a found-1.yaml that `gauntlet search` wrote
    ///
    /// The tests in gauntlet-tests/ do not run.
    #[arg(long, value_name = "FILE", conflicts_with = "smoke", hide_short_help = true)]
    pub schedule: Option<PathBuf>,

    /// Allow the `run` steps of your own tests to execute commands on this machine
    ///
    /// The commands are not sandboxed. They run with your permissions and your environment variables.
    #[arg(long, hide_short_help = true)]
    pub allow_run: bool,

    /// Skip scenarios whose name contains FILTER
    ///
    /// Separate several filters with commas.
    #[arg(
        long,
        value_name = "FILTER",
        value_delimiter = ',',
        value_parser = clap::builder::NonEmptyStringValueParser::new()
    )]
    pub skip: Vec<String>,

    /// Check only that the pods start and stay ready
    ///
    /// A smoke test also lints the manifests, and takes about a minute. It does not wait for Jobs to complete, unless
    /// the contract lists them in its steady state.
    #[arg(long, conflicts_with = "only")]
    pub smoke: bool,

    /// Send test requests to URL, such as http://web/cart, instead of the path of a probe (can be repeated)
    ///
    /// The host must be a Service of the deployment. A response other than 200 counts as a failed request.
    #[arg(long, value_name = "URL", hide_short_help = true)]
    pub get: Vec<String>,

    /// Fail on warnings too
    ///
    /// A warning is a probable defect that Gauntlet cannot prove.
    #[arg(long, hide_short_help = true)]
    pub strict: bool,

    /// Match --only and --skip against whole names
    #[arg(long, hide_short_help = true)]
    pub exact: bool,

    /// List the selected scenarios without running them; with --verbose, also their expected times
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

    /// Run only the most telling scenarios that fit into this time, such as 5m
    ///
    /// A scenario begins only if it is expected to end in time, and the result names those that were left out. The
    /// smoke tests always run. For a hard limit, add --timeout.
    #[arg(long, value_parser = span, value_name = "DURATION", hide_short_help = true)]
    pub budget: Option<HumanDuration>,

    /// Stop the run after this time, such as 30m
    ///
    /// The run stops as it does on Ctrl-C: it heals its faults, cleans up and writes its reports, which takes some more
    /// time. The exit code is 1 if a scenario has failed, and otherwise 3 (inconclusive).
    #[arg(long, value_parser = span, value_name = "DURATION")]
    pub timeout: Option<HumanDuration>,

    /// Stop the run when the first scenario fails
    #[arg(long, hide_short_help = true)]
    pub fail_fast: bool,

    /// Split the run across N CI jobs and run part I; combine the results with `gauntlet merge`
    ///
    /// Scenarios are distributed by their usual duration. Give every shard the same other options.
    #[arg(long, value_name = "I/N", hide_short_help = true)]
    pub shard: Option<Shard>,

    /// Seed for random choices; give the seed of an earlier run to repeat its choices
    #[arg(
        long,
        value_parser = |text: &str| super::whole::<u64>(text, 0, u64::MAX),
        value_name = "N",
        hide_short_help = true
    )]
    pub seed: Option<u64>,

    /// Report a known failure without failing the run (can be repeated)
    ///
    /// ID is the id of a built-in check such as kubernetes.drains, of a promise in the contract, or of one lint
    /// finding. Reports show the id beside each failure.
    #[arg(long, value_name = "ID=REASON", hide_short_help = true)]
    pub expect_failure: Vec<String>,

    /// Exit with 0 instead of 3 if every scenario is skipped, or if a scenario that --only names in full is skipped
    #[arg(long, hide_short_help = true)]
    pub allow_empty: bool,

    #[command(flatten)]
    pub junit: JunitArgs,

    #[command(flatten)]
    pub output: OutputArgs,

    /// Overlay to deploy (default: set by the contract)
    #[arg(long, value_name = "NAME", hide_short_help = true, help_heading = SYSTEM)]
    pub overlay: Option<String>,

    /// Deploy a deliberately broken variant of the overlay, from mutants/ beside the contract
    #[arg(long, value_name = "NAME", hide_short_help = true, help_heading = SYSTEM)]
    pub mutant: Option<String>,

    /// Report if the files differ from those of an earlier run; this does not affect the result
    ///
    /// The "run again" command in a report sets this option, as system=DIGEST,overlay=DIGEST.
    #[arg(long, value_name = "DIGESTS", hide_short_help = true, help_heading = SYSTEM)]
    pub expect_digest: Option<Expected>,

    /// Report if pods are placed on different nodes than in an earlier run; this does not affect the result
    ///
    /// The "run again" command in a report sets this option.
    #[arg(long, value_name = "NODES", hide_short_help = true, help_heading = CLUSTER)]
    pub expect_placement: Option<String>,

    /// Replace the image NAME in the manifests, whatever its tag, with IMAGE (can be repeated)
    #[arg(long, value_parser = replacement, value_name = "NAME=IMAGE", hide_short_help = true, help_heading = IMAGES)]
    pub image: Vec<(String, String)>,

    /// Replace each image that is not available with a stub that only listens on its ports
    ///
    /// The manifests of such a workload are tested, but its program is not.
    #[arg(long, hide_short_help = true, help_heading = IMAGES)]
    pub stubs: bool,

    #[command(flatten)]
    pub images: ImageArgs,

    #[command(flatten)]
    pub cluster: ClusterArgs,

    /// Number of worker nodes (default: 3, or more if pods need separate nodes, unless the contract sets `nodes`)
    #[arg(
        long,
        value_parser = |text: &str| super::whole::<u8>(text, 1, 50),
        value_name = "N",
        hide_short_help = true,
        help_heading = CLUSTER
    )]
    pub nodes: Option<u8>,

    /// Number of clusters to run at the same time (default: up to 8 embedded clusters, depending on the load of this
    /// machine; 1 with other providers)
    #[arg(
        long,
        value_parser = |text: &str| super::whole::<u16>(text, 1, 16),
        value_name = "N",
        hide_short_help = true,
        help_heading = CLUSTER
    )]
    pub parallel: Option<u16>,

    /// Keep the clusters after the run
    ///
    /// With --keep=failed, a cluster is kept only if a scenario did not pass on it. `gauntlet cluster list` shows the
    /// kept clusters.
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

    /// Keep the cluster, so that the next run with --reuse only has to roll out what has changed
    ///
    /// There is one such cluster for each deployment and working directory, and it keeps the data of earlier runs. If
    /// the cluster cannot be reused, Gauntlet says why and starts a new one.
    #[arg(long, conflicts_with_all = ["keep", "parallel"], hide_short_help = true, help_heading = EMBEDDED)]
    pub reuse: bool,

    /// Allow cordoning and draining nodes, including nodes that run pods of other users
    #[arg(long, hide_short_help = true, help_heading = EXISTING)]
    pub allow_node_faults: bool,

    /// Give hostPath volumes and privileged pods access to this machine's files, devices and processes (default: each
    /// node has its own simulated disk)
    #[arg(long, hide_short_help = true, help_heading = EMBEDDED)]
    pub allow_host_access: bool,

    /// Do not simulate the delays of real clusters
    ///
    /// By default, Service endpoints are updated at most once a second, so a connection may reach a pod that has just
    /// terminated. NetworkPolicies admit new pods late, DNS answers are cached, and image pulls take time.
    #[arg(long, hide_short_help = true, help_heading = EMBEDDED)]
    pub ideal: bool,

    /// How long DNS answers are cached (default: a random value from 5 to 30, or 0 with --ideal)
    #[arg(
        long,
        value_parser = |text: &str| super::whole::<u32>(text, 0, 30),
        value_name = "SECONDS",
        hide_short_help = true,
        help_heading = EMBEDDED
    )]
    pub dns_ttl: Option<u32>,

    /// Image of Gauntlet's agent, which runs the test clients and stubs inside the cluster
    ///
    /// Required with --cluster kubeconfig; build it with `gauntlet agent-image`. With --cluster kind, Gauntlet builds
    /// it for you.
    #[arg(
        long,
        value_parser = clap::builder::NonEmptyStringValueParser::new(),
        value_name = "IMAGE",
        hide_short_help = true,
        help_heading = CLUSTER
    )]
    pub agent_image: Option<String>,

    /// Do not install missing programs; print the command that installs them
    #[arg(long, hide_short_help = true, help_heading = CLUSTER)]
    pub no_install: bool,

    #[command(flatten)]
    pub kind: KindArgs,

    /// Directory for reports
    ///
    /// Each run creates a subdirectory with an HTML report, a JUnit file, logs and events.
    #[arg(long, default_value = "reports", value_name = "DIR", help_heading = REPORTS)]
    pub report: PathBuf,

    /// Append the results to FILE as Markdown, such as $GITHUB_STEP_SUMMARY
    #[arg(long, value_name = "FILE", hide_short_help = true, help_heading = REPORTS)]
    pub summary: Option<PathBuf>,

    /// Stream events to standard output as JSON lines; the only value is `-`
    ///
    /// The summary then goes to standard error. The schema of the events is in reports/schema/ of Gauntlet's
    /// repository.
    #[arg(long, value_name = "-", value_parser = ["-"], hide_short_help = true, help_heading = REPORTS)]
    #[arg(conflicts_with = "output")]
    pub events: Option<String>,
}

const SYSTEM: &str = "Deployments with a contract (system.yaml)";
const REPORTS: &str = "Reports";

/// Which clusters to retain.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum KeepClusters {
    All,
    /// Clusters on which a scenario did not pass
    Failed,
}

const RUN_EXAMPLES: &str = "Examples:
  gauntlet run                               test the current directory
  gauntlet run deploy --only drain --keep    test drains, and keep the cluster
  gauntlet run chart -f prod.yaml --smoke    check that a Helm chart starts";
