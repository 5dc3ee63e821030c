//! The contract as a whole: promises, overlays, and the tables that say what is promised.

use super::accepted::AcceptedFailure;
use super::access::AccountAccess;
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
    /// The name by which `--system` knows it.
    pub name: Located<String>,
    pub title: String,
    /// The document that the promises are taken from.
    pub document: String,
    /// Where that document can be read, for reports to link.
    #[serde(default)]
    pub document_url: Option<Located<String>>,
    pub overlays: BTreeMap<String, Overlay>,
    pub promises: Vec<Promise>,
    pub prerequisites: Prerequisites,
    #[serde(default)]
    pub images: Vec<Image>,
    #[serde(default)]
    pub security: Vec<Security>,
    /// What accounts may do with the Kubernetes API, and nothing else.
    #[serde(default)]
    pub access: Vec<AccountAccess>,
    /// What is answered only with a valid token.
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
    /// From one overlay to another, with the data.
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
    pub pipelines: Vec<Pipeline>,
    /// What clients ask of Services, and what they may notice.
    #[serde(default)]
    pub endpoints: Vec<Serving>,
    #[serde(default)]
    pub steady_state: SteadyState,
    #[serde(default)]
    pub objectives: Objectives,
    /// Ids of what is [expected](crate::expectation) of every deployment and not of this one.
    #[serde(default)]
    pub disabled: Vec<Ref>,
    /// Failures that are known.
    #[serde(default)]
    pub accepted: Vec<AcceptedFailure>,
}

impl Contract {
    /// Puts in the references that the file leaves out: reports show one for each promise and row.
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
    /// Of a chart: files of values, relative to the contract. Later ones win.
    #[serde(default)]
    pub values: Vec<String>,
    /// Of a chart: the namespace of its release, and of its objects that name none. Else `default`.
    #[serde(default)]
    pub namespace: Option<Ref>,
    /// The same, rendered, for machines without kustomize or Helm; relative to the contract.
    #[serde(default)]
    pub rendered: Option<Located<String>>,
    /// What a reader has to know of every result from it, such as that it stands for something else.
    #[serde(default)]
    pub remark: Option<String>,
    /// Used when `--overlay` is not given; exactly one overlay says so.
    #[serde(default)]
    pub default: bool,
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
    /// The part of the document's address that leads to this place.
    #[serde(default)]
    pub at: Option<Located<String>>,
    /// The passage, word for word.
    #[serde(default)]
    pub quote: Option<String>,
    /// Ids of what is [expected](crate::expectation) of every deployment and says the same: it is checked for this promise.
    #[serde(default)]
    pub expectations: Vec<Located<String>>,
    /// The program that has to keep it: the name of an image under `images`, or who brings the definitions under `crds`. Where a
    /// stand-in runs in its place, or nothing does, reports say *configured, not proven* of what holds.
    #[serde(default)]
    pub enforced_by: Option<Ref>,
    /// The bundled system whose contract judges it, since it is not about what is deployed here.
    #[serde(default)]
    pub judged_in: Option<String>,
    /// Where the document promises it.
    #[serde(default)]
    pub overlays: Only,
    /// Proposed by a program and not yet confirmed by a person: it is looked at and told, and decides nothing.
    #[serde(default, alias = "guessed")]
    pub unconfirmed: bool,
}

/// Equal labels, all of which a pod must have.
pub type Labels = BTreeMap<String, String>;
