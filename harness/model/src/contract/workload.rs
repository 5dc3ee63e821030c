//! The contract's entries for workloads, for their security contexts, and for what runs in place of their images.

use super::reference::{OverlayFilter, Ref};
use gauntlet_manifests::selector::Labels;
use gauntlet_manifests::yaml::Located;
use serde::{Deserialize, Deserializer};
use std::collections::BTreeMap;

/// A workload as the contract promises it.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct WorkloadEntry {
    /// The name of the object. Other entries refer to the workload by it.
    pub name: Located<String>,
    /// The kind of the object.
    pub kind: WorkloadKind,
    /// The namespace of the object.
    #[serde(default = "default_namespace")]
    pub namespace: Ref,
    /// Labels of the workload's pods, as the manifests set them.
    pub labels: Labels,
    /// The container that does the work. By default it is the one with the name of the workload, or else the first.
    pub container: Option<String>,
    /// The number of pods of a Deployment or StatefulSet. Without it, any number from one up is accepted.
    pub replicas: Option<u32>,
    /// Per-overlay replica counts that override `replicas`, by overlay name.
    #[serde(default)]
    pub replicas_in: BTreeMap<String, u32>,
    /// The id of the promise for the numbers in `replicasIn`, if it is not `promise`.
    pub replicas_promise: Option<Ref>,
    /// The ports of the workload's pods. With a `promise`, each must accept connections from another pod.
    #[serde(default)]
    pub ports: Vec<Port>,
    /// The entry of `security` that the workload's pods must meet.
    pub security: Option<Ref>,
    /// The name of a Service that must select the workload's pods.
    pub service: Option<String>,
    /// The workload's pods must prefer different nodes, by anti-affinity or a topology spread constraint.
    #[serde(default)]
    pub spread: bool,
    /// Overlays in which `spread` applies; empty means all.
    #[serde(default)]
    pub spread_in: OverlayFilter,
    /// The id of the promise that this entry is checked for. Without it, the manifests are not compared with the entry.
    pub promise: Option<Ref>,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
    /// Whether the entry was taken from the manifests, and is not in the file.
    #[serde(skip)]
    pub is_unlisted: bool,
    /// The replica count in the manifests, which is used if the contract states none.
    #[serde(skip)]
    pub inferred_replicas: Option<u32>,
}

impl WorkloadEntry {
    /// The name of the main container: `container`, or else the name of the workload.
    pub fn main_container(&self) -> &str {
        self.container.as_deref().unwrap_or(&self.name.value)
    }
}

fn default_namespace() -> Ref {
    Located::nowhere("default".to_owned())
}

/// The kinds of Kubernetes objects that a contract knows as workloads.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, schemars::JsonSchema, strum::IntoStaticStr)]
pub enum WorkloadKind {
    Deployment,
    StatefulSet,
    DaemonSet,
    Job,
    CronJob,
    // A pod that an operator creates directly and keeps running. Contracts cannot use this kind: such pods are found on
    // a cluster.
    #[serde(skip)]
    Pod,
}

impl WorkloadKind {
    pub fn as_str(self) -> &'static str {
        self.into()
    }

    /// Whether pods of this kind are long-running.
    pub fn is_serving(self) -> bool {
        matches!(self, Self::Deployment | Self::StatefulSet | Self::DaemonSet | Self::Pod)
    }
}

/// A port of a container, by the name that Services use.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Port {
    /// The name of the port.
    pub name: String,
    /// The port number in the pod.
    pub port: Located<u16>,
}

/// A security context that all containers of a workload must have. Workloads refer to it by `security`.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Security {
    /// The name by which workloads refer to it.
    pub name: Located<String>,
    /// Whether containers must have `runAsNonRoot: true`.
    pub run_as_non_root: bool,
    /// The user id that containers must run as.
    pub run_as_user: Option<i64>,
    /// The group id that containers must run as.
    pub run_as_group: Option<i64>,
    /// The `fsGroup` that pods must have.
    pub fs_group: Option<i64>,
    /// The type of seccomp profile that containers must have.
    pub seccomp: Option<String>,
    /// Containers must have a read-only root file system.
    #[serde(default)]
    pub read_only_root: bool,
    /// Containers may gain privileges. Otherwise they must have `allowPrivilegeEscalation: false`.
    #[serde(default)]
    pub allow_privilege_escalation: bool,
    /// Linux capabilities that containers must drop and must not add.
    #[serde(default)]
    pub drop_capabilities: Vec<String>,
    /// The ServiceAccount that pods must use.
    pub service_account: Option<String>,
    /// Whether pods may mount the token of their ServiceAccount. If true, they must mount it when the ServiceAccount
    /// has roles. If false, the token must not be mounted, and the ServiceAccount must have no roles.
    #[serde(default)]
    pub api_token: bool,
    /// Also applies to workloads in the manifests that the contract does not list.
    #[serde(default)]
    pub unlisted: bool,
    /// The id of the promise that this entry is checked for. Without it, the manifests are not compared with the entry.
    pub promise: Option<Ref>,
}

/// What runs in place of an image that is not available.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Image {
    /// The image's name as in the manifests, with its registry and without its tag; `*` stands for anything.
    pub name: Located<String>,
    /// The stub or the other image that runs in place of this image.
    pub runs: ImageSource,
    /// The image's own program, which runs in place of a stub on an embedded cluster whose machine has it.
    pub program: Option<OwnProgram>,
    /// A similar program that speaks the same protocol. An embedded cluster runs this program if its machine has it,
    /// and otherwise uses `runs`. Clusters that pull images run the image itself.
    pub nearest: Option<NearestProgram>,
    /// The roles that a `listener` stub takes in processing jobs. With any other stub, only `migrate` is allowed. A
    /// listener then runs in place of that stub in Jobs and init containers.
    #[serde(default, deserialize_with = "parts")]
    #[schemars(with = "Parts")]
    pub jobs: Vec<JobPart>,
}

/// Real programs of images. They are optional: deployments also run on machines that lack them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum OwnProgram {
    /// The program of the image `envoyproxy/envoy`.
    Envoy,
    /// The program of the image `minio/minio`.
    Minio,
}

/// Programs that run in place of others whose protocol they speak.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum NearestProgram {
    /// Redis, with the options of Dragonfly.
    RedisForDragonfly,
}

/// A role in processing jobs that a listener stub ([`ImageSource::Listener`]) can take. Jobs are stored in the system's
/// PostgreSQL. Each variant holds the name of the container's environment variable that has the PostgreSQL URL. If the
/// URL is split over several variables, the variant holds a URL template with `{NAME}` for each variable.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum JobPart {
    /// Accepts jobs from clients.
    Accept(String),
    /// Executes jobs.
    Do(String),
    /// Migrates the database, in containers that run to completion: Jobs and init containers.
    Migrate(String),
}

impl JobPart {
    /// Whether this role is for containers that run to completion; the others are for long-running ones.
    pub fn ends(&self) -> bool {
        matches!(self, Self::Migrate(_))
    }

    fn does(&self) -> &'static str {
        match self {
            Self::Accept(_) => "accepts jobs",
            Self::Do(_) => "does jobs",
            Self::Migrate(_) => "makes migrations of its own",
        }
    }
}

/// The roles of a listener in processing jobs, which it stores in the system's PostgreSQL. Each value is the name of an
/// environment variable with a URL, or a URL with `{NAME}` for each variable that is a part of it.
#[derive(Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields)]
struct Parts {
    /// The listener accepts jobs from clients, and stores them in the PostgreSQL at this URL.
    accept: Option<String>,
    /// The listener executes the jobs in the PostgreSQL at this URL.
    r#do: Option<String>,
    /// Jobs and init containers with this image migrate the PostgreSQL at this URL.
    migrate: Option<String>,
}

/// Reads the `jobs` of an image, such as `{accept: DATABASE_URL, migrate: DATABASE_URL}`, as a list of roles.
fn parts<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<JobPart>, D::Error> {
    let Parts { accept, r#do, migrate } = Parts::deserialize(deserializer)?;
    let parts = [accept.map(JobPart::Accept), r#do.map(JobPart::Do), migrate.map(JobPart::Migrate)];
    Ok(parts.into_iter().flatten().collect())
}

/// What runs in place of an image.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ImageSource {
    /// The name of a stub that is built into Gauntlet for a bundled system.
    Stub(String),
    /// A stub that only answers on these ports.
    Listener(Vec<u16>),
    /// Another image, which runs in its place.
    Image(String),
    /// The image's own program, installed on the machine. Not written in contracts: derived from [`Image::program`].
    #[serde(skip)]
    Program,
    /// Another program installed on the machine. Not written in contracts: derived from [`Image::nearest`].
    #[serde(skip)]
    Nearest(NearestProgram),
}

impl Image {
    /// Creates an entry that is not written in a contract.
    pub fn new(name: String, runs: ImageSource) -> Self {
        Self { name: Located::nowhere(name), runs, program: None, nearest: None, jobs: vec![] }
    }

    /// Describes what runs in place of the image; `None` if the real program runs.
    pub fn stub(&self) -> Option<String> {
        match &self.runs {
            ImageSource::Stub(service) => Some(format!("a stub for {service}")),
            ImageSource::Listener(ports) => {
                let ports: Vec<String> = ports.iter().map(u16::to_string).collect();
                let answers = (!ports.is_empty()).then(|| format!("answers on {}", ports.join(", ")));
                let does = match &self.jobs[..] {
                    [] => vec!["does nothing"],
                    parts => parts.iter().map(JobPart::does).collect(),
                };
                let all: Vec<String> = answers.into_iter().chain(does.into_iter().map(str::to_owned)).collect();
                Some(format!("a stub that {}", all.join(" and ")))
            }
            ImageSource::Nearest(NearestProgram::RedisForDragonfly) => {
                Some("a real Redis, which speaks the same protocol".to_owned())
            }
            ImageSource::Image(_) | ImageSource::Program => None,
        }
    }
}
