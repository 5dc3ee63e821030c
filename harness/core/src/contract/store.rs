//! Data stores, how clients reach them, and the steps that restore them.

use super::reference::{OverlayFilter, Ref};
use crate::credentials::{self, Granted};
use crate::duration::HumanDuration;
use crate::yaml::Located;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::IgnoredAny;
use serde::{Deserialize, Deserializer};
use std::any::Any;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

/// A data store. Clients write to it during a fault, and then verify that the acknowledged writes are there.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Store {
    /// The name by which other entries and reports refer to it.
    pub name: Located<String>,
    /// Which program it is, with its settings.
    pub kind: StoreKind,
    /// The workload whose pods are its members.
    pub workload: Ref,
    /// Client port of every member.
    pub port: Located<u16>,
    /// `host:port` of members that clients start from, as clients in the cluster resolve them.
    pub endpoints: Vec<Located<String>>,
    /// The entry of `certificates` whose Secret clients use for TLS. It needs `tls.crt`, `tls.key` and `ca.crt`.
    #[serde(default)]
    pub client_tls: Option<Ref>,
    /// The Secret key that holds the password: for etcd that of `root`, for NATS a token. `credentials` names other
    /// users.
    #[serde(default)]
    pub password: Option<SecretKey>,
    /// The command that queries the store from a member's container; the query's arguments are appended. For PostgreSQL
    /// it defaults to `psql` as the user `postgres`.
    #[serde(default)]
    pub cli: Vec<String>,
    /// The workload, a Job, that joins the members into a cluster.
    #[serde(default)]
    pub init_job: Option<Ref>,
    /// The id of the promise that checks of the store count for.
    #[serde(default)]
    pub promise: Option<Ref>,
    /// The id of the promise that acknowledged data is durable, if it is not `promise`.
    #[serde(default)]
    pub durability_promise: Option<Ref>,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
    /// Set if no contract names the store.
    #[serde(skip)]
    pub inferred: Option<Inferred>,
    /// The members that have answered beyond those of `workload`, in the same namespace.
    #[serde(skip)]
    pub others: Vec<Part>,
}

/// What the manifests show of a store that was recognised in them, and where its servers have said that it runs.
#[derive(Debug, Clone, Default)]
pub struct Inferred {
    /// The container of its server.
    pub container: String,
    /// The names that the server's process may have.
    pub programs: &'static [&'static str],
    /// Whether the container's command or image names the server. Otherwise it may be a proxy.
    pub is_named: bool,
    /// Whether it has no PVC for its data.
    pub is_cache: bool,
    /// What its servers have accepted.
    pub credentials: Option<Arc<Granted>>,
    /// Why clients cannot use it, if the manifests show that.
    pub obstacle: Option<String>,
    /// Whether the candidate has no data, and only chooses the primary among other servers.
    pub is_manager: bool,
    /// The server of another workload that its manifests make it a replica of, although it answers as a primary.
    pub stated_primary: Option<String>,
    /// The servers that choose its primary. They may share their pods with members.
    pub managers: Vec<Part>,
    /// The Services of its namespace, as the cluster has them.
    pub services: Vec<serde_json::Value>,
    /// The proxies that were seen to lead to its primary.
    pub proxies: Vec<Proxy>,
}

/// A workload in the namespace of a store that forwards connections to it, such as HAProxy or PgBouncer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Proxy {
    /// The name of the client that writes through it.
    pub client: String,
    pub workload: String,
    /// The name of its Service.
    pub service: String,
    /// `host:port` of that Service.
    pub endpoint: String,
}

/// The servers of a store in one container of a workload.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Part {
    pub workload: String,
    pub container: String,
    pub port: u16,
    /// As [`Store::cli`].
    pub cli: Vec<String>,
    /// As [`Inferred::credentials`].
    pub credentials: Option<Arc<Granted>>,
}

impl Store {
    /// The names of the workloads whose pods have its data, [`Self::workload`] first.
    pub fn workloads(&self) -> impl Iterator<Item = &str> {
        std::iter::once(self.workload.as_str()).chain(self.others.iter().map(|part| part.workload.as_str()))
    }

    /// Whether the pods of this workload have its data.
    pub fn runs_in(&self, workload: &str) -> bool {
        self.workloads().any(|own| own == workload)
    }

    /// The managers that have named its members. A listed store has none.
    pub fn managers(&self) -> &[Part] {
        self.inferred.as_ref().map_or(&[], |inferred| &inferred.managers)
    }

    /// The proxies that lead to its primary. A listed store has none, since its `endpoints` may be those of a proxy.
    pub fn proxies(&self) -> &[Proxy] {
        self.inferred.as_ref().map_or(&[], |inferred| &inferred.proxies)
    }

    /// Whether members or managers run in this workload.
    pub fn involves(&self, workload: &str) -> bool {
        self.runs_in(workload) || self.managers().iter().any(|part| part.workload == workload)
    }

    /// The variable and its secret value that a command needs, if it begins with a `cli` of this store.
    pub fn secret_for(&self, command: &[&str]) -> Option<(&'static str, &str)> {
        let own = self.inferred.as_ref().map(|inferred| (&self.cli, &inferred.credentials));
        let parts = self.others.iter().chain(self.managers()).map(|part| (&part.cli, &part.credentials));
        let mut all = own.into_iter().chain(parts);
        let (_, granted) = all.find(|(cli, _)| cli.iter().eq(command.iter().take(cli.len())))?;
        Some((credentials::VARIABLE, granted.as_ref()?.cli_input.as_deref()?))
    }

    pub fn is_inferred(&self) -> bool {
        self.inferred.is_some()
    }

    /// Whether the answers of servers have shown who its members are, and not a contract alone.
    pub fn has_observed_members(&self) -> bool {
        self.is_inferred() || !self.others.is_empty()
    }

    /// Whether it is inferred, and not meant to keep its data.
    pub fn is_cache(&self) -> bool {
        self.inferred.as_ref().is_some_and(|inferred| inferred.is_cache)
    }

    /// The promise that acknowledged data is durable: replication, and when it is synced to disk.
    pub fn durability(&self) -> Option<&Ref> {
        self.durability_promise.as_ref().or(self.promise.as_ref())
    }
}

/// What the kernel knows of a store's kind. The [section](super::section) of the drivers fills it in.
#[derive(Debug, Clone, Default)]
pub struct StoreKind {
    /// The official image of its server, whose packaged programs are needed where the manifests are not known.
    pub image: &'static str,
    /// The image of the exporter that a monitored store usually has.
    pub exporter: Option<&'static str>,
    /// What diagnostics ask each member.
    pub status: &'static [StatusQuery],
    /// The variable from which its `cli` reads the password.
    pub password_variable: Option<&'static str>,
    /// Whether its endpoints are other servers, on a port of their own, that name the member to use.
    pub is_indirect: bool,
    /// The driver with its settings, which only scenarios use.
    pub driver: Option<Arc<dyn Any + Send + Sync>>,
}

/// A question about a member's state.
#[derive(Debug, Clone, Copy)]
pub enum StatusQuery {
    /// Arguments for the store's `cli`.
    Cli(&'static [&'static str]),
    /// A title, and a shell script for the server's container.
    Script(&'static str, &'static str),
    /// A path on the workload's port `monitor`.
    Http(&'static str),
}

impl<'de> Deserialize<'de> for StoreKind {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        IgnoredAny::deserialize(deserializer).map(|_| Self::default())
    }
}

/// The section of the drivers adds the definition.
impl JsonSchema for StoreKind {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "StoreKind".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({"$ref": "#/definitions/StoreKind"})
    }
}

/// One value of a Secret.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct SecretKey {
    /// The name of the Secret.
    pub secret: Ref,
    /// The key in the Secret.
    pub key: Located<String>,
    /// The manifests contain this Secret, so it is not a prerequisite.
    #[serde(default)]
    pub in_manifests: bool,
}

/// The default time limit of a documented step.
pub fn five_minutes() -> HumanDuration {
    HumanDuration::from_secs(300)
}

/// One step of a restore. `{time}` stands for the time of the backup, as in its files' names, and `{until}` for a
/// later moment that a PostgreSQL is recovered to, from its archived log.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case", rename_all_fields = "camelCase", deny_unknown_fields)]
pub enum RestoreStep {
    /// Deletes a pod.
    DeletePod {
        /// The name of the pod.
        pod: String,
    },
    /// Waits until all pods of the workload are ready or, where it is a Job, until it has succeeded.
    AwaitReady {
        /// The name of the workload.
        workload: String,
    },
    /// Reruns a Job by deleting and recreating it.
    RerunJob {
        /// The name of the workload, a Job.
        job: String,
    },
    /// Runs a Job from the template of a CronJob, which may be suspended, with extra environment variables.
    RunJob {
        /// The name of the CronJob.
        from: String,
        /// Further environment variables of the Job.
        #[serde(default)]
        env: BTreeMap<String, String>,
    },
}
