//! The top level of a contract: its promises, its overlays, and the lists of entries that say what to check.

use super::expected_failure::ExpectedFailureEntry;
use super::network::Network;
use super::object::ObjectFields;
use super::objective::{Objectives, Pipeline, Serving, SteadyState};
use super::policy::{Ingress, Monitoring, Nodes, Quorum};
use super::prerequisites::Prerequisites;
use super::records::Records;
use super::reference::{OverlayFilter, Ref};
use super::store::Store;
use super::tokens::Token;
use super::workload::{Image, Security, WorkloadEntry};
use gauntlet_manifests::yaml::Located;
use serde::Deserialize;
use std::any::Any;
use std::collections::BTreeMap;
use std::sync::Arc;

/// A contract, the file `system.yaml`: what a system promises. Only `overlays` is required.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "camelCase")]
#[schemars(deny_unknown_fields)]
pub struct Contract {
    /// The system's name in reports. For a bundled system it is also the name that `gauntlet run` takes.
    /// Defaults to the name of the contract's directory.
    #[serde(default = "unnamed")]
    pub name: Located<String>,
    /// A longer name, for readers of the file. Defaults to `name`.
    #[serde(default)]
    pub title: String,
    /// The document that the promises are taken from. Defaults to the contract itself.
    #[serde(default)]
    pub document: String,
    /// The document's URL, for links in reports.
    pub document_url: Option<Located<String>>,
    /// The ways of deploying the system, by the names that `--overlay` takes.
    pub overlays: BTreeMap<String, Overlay>,
    /// The guarantees that the system is tested against. Other entries refer to them by id.
    #[serde(default)]
    pub promises: Vec<Promise>,
    /// What a run creates before it applies the overlay. Without this key, a run generates the Secrets and classes that
    /// the manifests lack, and leaves out custom resources without a definition.
    #[serde(default)]
    pub prerequisites: Prerequisites,
    /// What runs in place of images that are not available.
    #[serde(default)]
    pub images: Vec<Image>,
    /// Embedded clusters run packaged programs for images such as `redis`, and ask no registry and no local engine,
    /// so that the result is the same on every machine. `--pull` and `--image` override it.
    /// A machine that lacks a program and cannot install it uses the images.
    #[serde(default)]
    pub packaged_programs: bool,
    /// Security contexts that pods must have.
    #[serde(default)]
    pub security: Vec<Security>,
    /// The tokens (JWT) that clients and tests send.
    #[serde(default)]
    pub tokens: Vec<Token>,
    /// The workloads that something is promised of, or that other entries refer to.
    #[serde(default)]
    pub workloads: Vec<WorkloadEntry>,
    /// Data stores that clients write to during faults, besides those that are recognised in the manifests.
    #[serde(default)]
    pub stores: Vec<Store>,
    /// How many pods of a workload must stay ready.
    #[serde(default)]
    pub quorums: Vec<Quorum>,
    /// The connections that are allowed, and those that must be denied.
    pub network: Option<Network>,
    /// The nodes that everything has to fit on.
    pub nodes: Option<Nodes>,
    /// Ingresses that the manifests must have, with their routes.
    #[serde(default)]
    pub ingresses: Vec<Ingress>,
    /// What Prometheus scrapes, and the alerts and metrics that must exist.
    pub monitoring: Option<Monitoring>,
    /// Fields that single objects of the manifests must have or lack.
    #[serde(default)]
    pub objects: Vec<ObjectFields>,
    /// APIs that accept jobs, each of which must be done exactly once.
    #[serde(default)]
    pub pipelines: Vec<Pipeline>,
    /// What clients write through the system's own HTTP API during faults, and read back.
    #[serde(default)]
    pub records: Vec<Records>,
    /// The requests that clients send to Services, and their limits.
    #[serde(default)]
    pub endpoints: Vec<Serving>,
    /// When the system counts as up, and how long it may take to get there.
    #[serde(default)]
    pub steady_state: SteadyState,
    /// Limits on recovery time, unavailability and lost data.
    #[serde(default)]
    pub objectives: Objectives,
    /// Known failures that do not affect the verdict.
    #[serde(default)]
    pub expected_failures: Vec<ExpectedFailureEntry>,
    #[serde(skip)]
    pub(super) sections: Sections,
    /// Whether the manifests have a NetworkPolicy. Set only once the contract is combined with its manifests.
    #[serde(skip)]
    pub has_policies: bool,
    /// Whether the manifests have a PodDisruptionBudget. Set only once the contract is combined with its manifests.
    #[serde(skip)]
    pub has_pdbs: bool,
    /// Whether the manifests have a HorizontalPodAutoscaler of a running workload. Set only once the contract is
    /// combined with its manifests.
    #[serde(skip)]
    pub has_autoscalers: bool,
    #[serde(skip)]
    pub origin: Origin,
}

fn unnamed() -> Located<String> {
    Located::nowhere("system".to_owned())
}

/// The file that a contract came from, and which settings it states explicitly instead of leaving them to be derived
/// from the manifests.
#[derive(Debug, Clone, Default)]
pub struct Origin {
    /// The file's name in messages. `None` for manifests without a contract.
    pub file: Option<String>,
    /// Whether the contract has the key `prerequisites`. If so, it must list everything that the manifests need, and
    /// nothing is generated.
    pub lists_prerequisites: bool,
    /// Whether the contract sets `steadyState.within`.
    pub limits_startup: bool,
    /// Whether the manifests have custom resources, in which case some workloads may only appear on a running cluster.
    pub has_operators: bool,
    /// All definitions of objects that the manifests define more than once with different contents. Only the last
    /// definition of each object is deployed.
    pub twins: Vec<serde_json::Value>,
    /// The ids of the lint findings that the user has listed, one by one, as expected.
    pub expected_findings: Vec<String>,
}

/// A name in a section of the contract that must refer to something in the manifests.
#[derive(Debug, Clone)]
pub enum ManifestName {
    Workload(Ref),
    /// A workload that must have more than one pod.
    Replicated(Ref),
    /// A workload whose pods need PVCs of their own.
    WithPvcs(Ref),
    /// A Service, or another endpoint that clients request.
    Endpoint(Ref),
    /// The `kind` of an object whose `apiVersion` does not mark it as a custom resource. The kind must be built into
    /// Kubernetes, or appear in the manifests.
    Kind(Ref),
}

/// One way of deploying the system.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Overlay {
    /// A kustomization, a Helm chart, or a directory or file of manifests, relative to the contract.
    pub path: Located<String>,
    /// For a chart: values files, relative to the contract. Later ones take precedence.
    #[serde(default)]
    pub values: Vec<String>,
    /// The namespace of objects without one, and of a chart's release. Defaults to `default`.
    pub namespace: Option<Ref>,
    /// For a kustomization: whether it may read files outside of its directory.
    #[serde(default)]
    pub load_restrictor: LoadRestrictor,
    /// The pre-rendered manifests, for machines without kustomize or Helm; relative to the contract.
    pub rendered: Option<Located<String>>,
    /// A caveat for every result from this overlay, such as that it stands in for something else.
    pub remark: Option<String>,
    /// The number of worker nodes that the overlay is meant for. Clusters created for a run have that many, unless
    /// `--nodes` is given.
    pub nodes: Option<std::num::NonZeroU8>,
    /// This overlay is used when `--overlay` is not given. Exactly one of several overlays must set it; a single one
    /// need not.
    #[serde(default)]
    pub default: bool,
    /// Whether the overlay is a Helm chart or includes one. Set when the overlay's files are located.
    #[serde(skip)]
    pub has_chart: bool,
}

/// Which files a kustomization may read, with the values of kustomize's `--load-restrictor`. Later values allow more.
#[derive(
    Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Deserialize, serde::Serialize, schemars::JsonSchema,
)]
pub enum LoadRestrictor {
    /// Files in or below its own directory, as with `kubectl apply -k`.
    #[default]
    #[serde(rename = "LoadRestrictionsRootOnly")]
    RootOnly,
    /// Any file of the repository.
    #[serde(rename = "LoadRestrictionsNone")]
    Off,
}

impl LoadRestrictor {
    /// The value as kustomize takes it.
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::RootOnly => "LoadRestrictionsRootOnly",
            Self::Off => "LoadRestrictionsNone",
        }
    }
}

/// One guarantee that the system is tested against.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Promise {
    /// The name by which other entries and reports refer to the promise.
    pub id: Located<String>,
    /// The promise as one sentence, for reports.
    pub says: String,
    /// Where the document makes the promise, such as a heading. Defaults to `document`.
    #[serde(default)]
    pub reference: String,
    /// The URL fragment that links to this passage of the document. It needs `documentUrl`.
    pub at: Option<Located<String>>,
    /// Ids of built-in checks that test the same guarantee. Their results are reported under this promise.
    #[serde(default)]
    pub built_in_checks: Vec<Located<String>>,
    /// The program that enforces the promise: the name of an image under `images`, or a `from` under `crds`. If a
    /// stub or nothing runs in its place, reports say that only the settings were checked.
    pub enforced_by: Option<Ref>,
    /// The bundled system whose contract checks this promise, if the promise is not about what this contract deploys.
    pub checked_by_system: Option<String>,
    /// The overlays to which the promise applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
    /// Generated and not yet confirmed by a person: it is checked and reported, but does not affect the verdict.
    #[serde(default)]
    pub unconfirmed: bool,
}

/// The entries of the [sections](super::section) that were read.
#[derive(Debug, Clone, Default)]
pub struct Sections {
    pub(super) lists: Vec<Arc<dyn Any + Send + Sync>>,
    pub(super) namespaces: Vec<Ref>,
    pub(super) names: Vec<(ManifestName, OverlayFilter)>,
}
