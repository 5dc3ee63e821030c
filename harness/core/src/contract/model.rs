//! The contract as a whole: promises, overlays, and the tables that say what is promised.

use super::accepted::AcceptedFailure;
use super::access::AccountAccess;
use super::canary::Canary;
use super::migration::Migration;
use super::network::Network;
use super::object::ObjectFields;
use super::objective::{Objectives, Pipeline, Serving, SteadyState};
use super::policy::{Autoscaler, Budget, Ingress, Limits, Monitoring, Nodes, Quorum, Quota};
use super::prerequisites::Prerequisites;
use super::procedure::Procedure;
use super::store::{Backup, Connections, Store};
use super::tokens::TokenCheck;
use super::troubleshooting::Symptom;
use super::volumes::VolumePromise;
use super::workload::{Image, Security, Workload};
use crate::yaml::Located;
use serde::Deserialize;
use std::collections::BTreeMap;

/// A name that must exist elsewhere in the contract.
pub type Ref = Located<String>;

/// Names of the overlays in which something exists; empty means in all of them.
pub type Only = Vec<Ref>;

/// One `system.yaml`.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Contract {
    /// The name that `--system` takes.
    pub name: Located<String>,
    pub title: String,
    /// The document that the promises are taken from.
    pub document: String,
    /// The document's URL, for links in reports.
    #[serde(default)]
    pub document_url: Option<Located<String>>,
    pub overlays: BTreeMap<String, Overlay>,
    pub promises: Vec<Promise>,
    pub prerequisites: Prerequisites,
    #[serde(default)]
    pub images: Vec<Image>,
    /// Embedded clusters run packaged programs for images such as `redis`, and ask no registry and no local engine, so that the
    /// result is the same on every machine. `--pull` and `--image` override it.
    #[serde(default)]
    pub packaged_programs: bool,
    #[serde(default)]
    pub security: Vec<Security>,
    /// The complete Kubernetes API permissions of service accounts.
    #[serde(default)]
    pub access: Vec<AccountAccess>,
    /// Paths that require a valid token.
    #[serde(default)]
    pub tokens: Vec<TokenCheck>,
    pub workloads: Vec<Workload>,
    #[serde(default)]
    pub stores: Vec<Store>,
    #[serde(default)]
    pub connections: Vec<Connections>,
    #[serde(default)]
    pub quorums: Vec<Quorum>,
    #[serde(default)]
    pub budgets: Vec<Budget>,
    #[serde(default)]
    pub network: Option<Network>,
    #[serde(default)]
    pub backups: Vec<Backup>,
    /// Migrations between overlays that preserve the data.
    #[serde(default)]
    pub migrations: Vec<Migration>,
    #[serde(default)]
    pub volumes: Vec<VolumePromise>,
    #[serde(default)]
    pub quotas: Vec<Quota>,
    #[serde(default)]
    pub limits: Vec<Limits>,
    #[serde(default)]
    pub nodes: Option<Nodes>,
    #[serde(default)]
    pub autoscalers: Vec<Autoscaler>,
    #[serde(default)]
    pub ingresses: Vec<Ingress>,
    #[serde(default)]
    pub monitoring: Option<Monitoring>,
    #[serde(default)]
    pub objects: Vec<ObjectFields>,
    #[serde(default)]
    pub troubleshooting: Vec<Symptom>,
    /// In the order in which they are followed.
    #[serde(default)]
    pub procedures: Vec<Procedure>,
    #[serde(default)]
    pub canaries: Vec<Canary>,
    #[serde(default)]
    pub pipelines: Vec<Pipeline>,
    /// The requests that clients send to Services, and their limits.
    #[serde(default)]
    pub endpoints: Vec<Serving>,
    #[serde(default)]
    pub steady_state: SteadyState,
    #[serde(default)]
    pub objectives: Objectives,
    /// Ids of [expectations](crate::expectation) that do not apply to this system.
    #[serde(default)]
    pub disabled: Vec<Ref>,
    /// Known failures that do not affect the verdict.
    #[serde(default)]
    pub accepted: Vec<AcceptedFailure>,
}

impl Contract {
    /// Fills in default references: reports show one for each promise and network rule.
    pub(super) fn fill_references(&mut self) {
        for promise in self.promises.iter_mut().filter(|promise| promise.reference.is_empty()) {
            promise.reference.clone_from(&self.document);
        }
        let Some(network) = &mut self.network else { return };
        let rows = network.ingress.iter_mut().chain(&mut network.egress).chain(&mut network.open);
        for row in rows.filter(|row| row.reference.is_empty()) {
            row.reference = row.ends();
        }
    }
}

/// One way of deploying the system.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Overlay {
    /// A kustomization folder, a Helm chart or one manifest, relative to the contract.
    pub path: Located<String>,
    /// For a chart: values files, relative to the contract. Later ones take precedence.
    #[serde(default)]
    pub values: Vec<String>,
    /// For a chart: the namespace of the release and of objects without one. Defaults to `default`.
    #[serde(default)]
    pub namespace: Option<Ref>,
    /// For a kustomization: whether it may read files outside of its folder.
    #[serde(default)]
    pub load_restrictor: LoadRestrictor,
    /// The pre-rendered manifests, for machines without kustomize or Helm; relative to the contract.
    #[serde(default)]
    pub rendered: Option<Located<String>>,
    /// A caveat for every result from this overlay, such as that it stands in for something else.
    #[serde(default)]
    pub remark: Option<String>,
    /// The number of worker nodes that it is meant for. Clusters created for a run have that many, unless `--nodes` is
    /// given.
    #[serde(default)]
    pub nodes: Option<std::num::NonZeroU8>,
    /// Used when `--overlay` is not given. Exactly one overlay must set it.
    #[serde(default)]
    pub default: bool,
}

/// Which files a kustomization may read, with the values of kustomize's `--load-restrictor`. The greater allows more.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord, Deserialize)]
pub enum LoadRestrictor {
    /// Files in or below its own folder, as with `kubectl apply -k`.
    #[default]
    #[serde(rename = "LoadRestrictionsRootOnly")]
    RootOnly,
    /// Any file of the machine.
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

/// One sentence that the document holds the deployment to.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Promise {
    pub id: Located<String>,
    pub says: String,
    /// Where the document says so; without it, the document as a whole.
    #[serde(default)]
    pub reference: String,
    /// The URL fragment that links to this passage of the document.
    #[serde(default)]
    pub at: Option<Located<String>>,
    /// The passage, word for word.
    #[serde(default)]
    pub quote: Option<String>,
    /// Ids of equivalent [expectations](crate::expectation): their checks count for this promise.
    #[serde(default)]
    pub expectations: Vec<Located<String>>,
    /// The program that enforces the promise: the name of an image under `images`, or a `from` under `crds`. If a
    /// stand-in or nothing runs in its place, a promise that holds is reported as *configured, not proven*.
    #[serde(default)]
    pub enforced_by: Option<Ref>,
    /// The bundled system whose contract judges it, since it is not about what is deployed here.
    #[serde(default)]
    pub judged_in: Option<String>,
    /// The overlays to which the promise applies.
    #[serde(default)]
    pub overlays: Only,
    /// Generated and not yet confirmed by a person: it is checked and reported, but does not affect the verdict.
    #[serde(default, alias = "guessed")]
    pub unconfirmed: bool,
}

/// An equality-based label selector: a pod must have all the labels.
pub type Labels = BTreeMap<String, String>;
