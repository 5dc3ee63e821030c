//! Workloads as the inventory lists them: kind, replicas, ports, probes, resources, security; and their images.

use super::model::{Labels, Only, Ref};
use crate::yaml::Located;
use serde::{Deserialize, Deserializer};
use std::collections::BTreeMap;

/// A workload as the contract promises it.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Workload {
    pub name: Located<String>,
    pub kind: WorkloadKind,
    pub namespace: Ref,
    /// Labels of its pods, as the manifests set them.
    pub labels: Labels,
    /// The container that does the work. By default it is the one with the name of the workload, or else the first.
    #[serde(default)]
    pub container: Option<String>,
    #[serde(default = "one")]
    pub replicas: Located<u32>,
    /// Overlays that override `replicas`.
    #[serde(default)]
    pub replicas_in: BTreeMap<String, u32>,
    /// The promise for the replica counts in `replicas_in`, if it is not `promise`.
    #[serde(default)]
    pub replicas_promise: Option<Ref>,
    #[serde(default)]
    pub ports: Vec<Port>,
    #[serde(default)]
    pub probe: Option<Probe>,
    #[serde(default)]
    pub resources: Option<Resources>,
    /// The entry of `security` that its pods must meet.
    #[serde(default)]
    pub security: Option<Ref>,
    /// The Service in front of it.
    #[serde(default)]
    pub service: Option<String>,
    #[serde(default)]
    pub storage: Option<String>,
    /// Pods prefer different nodes.
    #[serde(default)]
    pub spread: bool,
    /// Overlays in which `spread` applies; empty means all.
    #[serde(default)]
    pub spread_in: Only,
    #[serde(default)]
    pub promise: Option<Ref>,
    #[serde(default)]
    pub overlays: Only,
}

impl Workload {
    /// The name of the main container: `container`, or else the name of the workload.
    pub fn main_container(&self) -> &str {
        self.container.as_deref().unwrap_or(&self.name.value)
    }
}

fn one() -> Located<u32> {
    Located { value: 1, line: 0, column: 0 }
}

/// The kinds of Kubernetes objects that a contract knows as workloads.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
pub enum WorkloadKind {
    Deployment,
    StatefulSet,
    DaemonSet,
    Job,
    CronJob,
}

impl WorkloadKind {
    pub fn as_str(self) -> &'static str {
        match self {
            Self::Deployment => "Deployment",
            Self::StatefulSet => "StatefulSet",
            Self::DaemonSet => "DaemonSet",
            Self::Job => "Job",
            Self::CronJob => "CronJob",
        }
    }

    /// Whether its pods are long-running.
    pub fn is_serving(self) -> bool {
        matches!(self, Self::Deployment | Self::StatefulSet | Self::DaemonSet)
    }
}

/// A port of a container, by the name that Services use.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Port {
    pub name: String,
    pub port: Located<u16>,
}

/// How a container is probed.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case", rename_all_fields = "camelCase", deny_unknown_fields)]
pub enum Probe {
    Tcp { port: u16 },
    Http { port: u16, path: String },
    Grpc { port: u16 },
}

impl Probe {
    pub fn port(&self) -> u16 {
        match self {
            Self::Tcp { port } | Self::Http { port, .. } | Self::Grpc { port } => *port,
        }
    }
}

/// Kubernetes resource quantities, compared by value, not as text.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Resources {
    pub cpu_request: String,
    pub cpu_limit: String,
    pub memory_request: String,
    pub memory_limit: String,
}

/// A security context that pods of the named workloads must meet.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Security {
    pub name: Located<String>,
    pub run_as_non_root: bool,
    #[serde(default)]
    pub run_as_user: Option<i64>,
    #[serde(default)]
    pub run_as_group: Option<i64>,
    #[serde(default)]
    pub fs_group: Option<i64>,
    #[serde(default)]
    pub seccomp: Option<String>,
    #[serde(default)]
    pub read_only_root: bool,
    #[serde(default)]
    pub allow_privilege_escalation: bool,
    #[serde(default)]
    pub drop_capabilities: Vec<String>,
    #[serde(default)]
    pub service_account: Option<String>,
    /// Whether the token of the service account is mounted.
    #[serde(default)]
    pub api_token: bool,
    /// Also applies to workloads in the manifests that the contract does not list.
    #[serde(default)]
    pub unlisted: bool,
    #[serde(default)]
    pub promise: Option<Ref>,
}

/// Where the image of a container comes from on clusters that run recipes in place of images.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Image {
    /// The image's name without its tag; `*` stands for anything.
    pub name: Located<String>,
    pub runs: ImageSource,
    /// The image's own program, which runs in place of a stand-in on an embedded cluster whose machine has it.
    #[serde(default)]
    pub program: Option<OwnProgram>,
    /// The nearest program that speaks the same protocol. It runs on an embedded cluster whose machine has it, and `runs` on others.
    /// Clusters that pull images have the image itself.
    #[serde(default)]
    pub nearest: Option<NearestProgram>,
    /// The roles that a listener has besides answering requests, each at most once. Another stand-in may have
    /// [`JobPart::Migrate`]: a listener then runs in its place in Jobs and init containers.
    #[serde(default, deserialize_with = "parts")]
    pub jobs: Vec<JobPart>,
}

/// Real programs of images. They are optional: deployments also run on machines that lack them.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum OwnProgram {
    /// The program of the image `envoyproxy/envoy`.
    Envoy,
    /// The program of the image `minio/minio`.
    Minio,
}

/// Programs that run in place of others whose protocol they speak.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum NearestProgram {
    /// Redis, with the options of Dragonfly.
    RedisForDragonfly,
}

impl NearestProgram {
    fn as_str(self) -> &'static str {
        match self {
            Self::RedisForDragonfly => "a real Redis, which speaks the same protocol",
        }
    }
}

/// A listener's role in processing jobs. Jobs are stored in the system's PostgreSQL, whose URL is in the container's
/// environment variable of this name. If the URL is split over several variables, this is a URL template with `{NAME}`
/// for each.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum JobPart {
    /// Accepts jobs from clients.
    Accept(String),
    /// Announces accepted jobs to the event streams of all pods. Its variable has the URL of a Redis; where that is not
    /// set, only the streams of the accepting pod get the event.
    Announce(String),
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
            Self::Announce(_) => "announces them",
            Self::Do(_) => "does jobs",
            Self::Migrate(_) => "makes migrations of its own",
        }
    }
}

/// The parts of one image, by name: `{accept: DATABASE_URL, migrate: DATABASE_URL}`.
fn parts<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<JobPart>, D::Error> {
    #[derive(Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Parts {
        accept: Option<String>,
        announce: Option<String>,
        r#do: Option<String>,
        migrate: Option<String>,
    }
    let Parts { accept, announce, r#do, migrate } = Parts::deserialize(deserializer)?;
    let parts = [
        accept.map(JobPart::Accept),
        announce.map(JobPart::Announce),
        r#do.map(JobPart::Do),
        migrate.map(JobPart::Migrate),
    ];
    Ok(parts.into_iter().flatten().collect())
}

/// What runs in place of an image.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum ImageSource {
    /// A stand-in of the agent binary.
    Standin(String),
    /// A stand-in that only answers on these ports.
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
    /// An entry that is in no file.
    pub fn new(name: String, runs: ImageSource) -> Self {
        Self { name: Located { value: name, line: 0, column: 0 }, runs, program: None, nearest: None, jobs: vec![] }
    }

    /// Describes what runs in place of the image; `None` if the real program runs.
    pub fn stand_in(&self) -> Option<String> {
        match &self.runs {
            ImageSource::Standin(service) => Some(format!("a stand-in for {service}")),
            ImageSource::Listener(ports) => {
                let ports: Vec<String> = ports.iter().map(u16::to_string).collect();
                let answers = (!ports.is_empty()).then(|| format!("answers on {}", ports.join(", ")));
                let does = match &self.jobs[..] {
                    [] => vec!["does nothing"],
                    parts => parts.iter().map(JobPart::does).collect(),
                };
                let all: Vec<String> = answers.into_iter().chain(does.into_iter().map(str::to_owned)).collect();
                Some(format!("a stand-in that {}", all.join(" and ")))
            }
            ImageSource::Nearest(program) => Some(program.as_str().to_owned()),
            ImageSource::Image(_) | ImageSource::Program => None,
        }
    }
}
