//! Data stores, how clients reach them, and the steps that restore them.

use super::reference::{OverlayFilter, Ref};
use super::store_settings::StoreSettings;
use crate::credentials::{self, Granted};
use gauntlet_findings::duration::HumanDuration;
use gauntlet_manifests::yaml::Located;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::IgnoredAny;
use serde::{Deserialize, Deserializer};
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::sync::Arc;

/// A data store. Clients write to it during a fault, and then verify that the acknowledged writes are there.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Store {
    /// The name by which other entries and reports refer to the store.
    pub name: Located<String>,
    /// Which program the store runs, with its settings.
    pub kind: StoreKind,
    /// The workload whose pods are the store's members.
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
    /// Set if the store was recognised in the manifests, and is not listed in a contract.
    #[serde(skip)]
    pub inferred: Option<Inferred>,
    /// Further members that were discovered by querying the servers. They run outside of `workload`, in the same
    /// namespace.
    #[serde(skip)]
    pub others: Vec<Part>,
    /// The proxies that were seen to lead to the store's primaries, except those that `endpoints` already names.
    #[serde(skip)]
    pub proxies: Vec<Proxy>,
}

/// What is known about a store that was recognised in the manifests, from the manifests and from querying its servers.
#[derive(Debug, Clone, Default)]
pub struct Inferred {
    /// The container of the store's server.
    pub container: String,
    /// The names that the server's process may have.
    pub programs: &'static [&'static str],
    /// Whether the container's command or image contains the name of the store's server program. If not, the container
    /// may only be a proxy.
    pub is_named: bool,
    /// Whether the store has no PVC for its data.
    pub is_cache: bool,
    /// The credentials that the store's servers accepted.
    pub credentials: Option<Arc<Granted>>,
    /// Why clients cannot use the store, if the manifests show that.
    pub obstacle: Option<String>,
    /// Whether this is a failover manager, such as a Sentinel: it has no data, and only chooses the primary among other
    /// servers.
    pub is_manager: bool,
    /// The host from which this server should replicate according to the manifests. Set only if the server responds as
    /// a primary instead, and that host belongs to another workload.
    pub stated_primary: Option<String>,
    /// The servers that choose the store's primary, such as Sentinels. They may run in the same pods as the members.
    pub managers: Vec<Part>,
    /// The Services in the store's namespace, as read from the cluster.
    pub services: Vec<serde_json::Value>,
}

/// A workload in the namespace of a store that forwards connections to it, such as HAProxy or PgBouncer.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Proxy {
    /// The name of the client that writes through the proxy.
    pub client: String,
    pub workload: String,
    /// The name of the proxy's Service.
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
    /// The names of the workloads whose pods hold the store's data, [`Self::workload`] first.
    pub fn workloads(&self) -> impl Iterator<Item = &str> {
        std::iter::once(self.workload.as_str()).chain(self.others.iter().map(|part| part.workload.as_str()))
    }

    /// Whether the pods of this workload hold the store's data.
    pub fn runs_in(&self, workload: &str) -> bool {
        self.workloads().any(|name| name == workload)
    }

    /// The failover managers, such as Sentinels, that reported the store's members. Empty for a store that the contract
    /// lists.
    pub fn managers(&self) -> &[Part] {
        self.inferred.as_ref().map_or(&[], |inferred| &inferred.managers)
    }

    /// Whether members or managers run in this workload.
    pub fn involves(&self, workload: &str) -> bool {
        self.runs_in(workload) || self.managers().iter().any(|part| part.workload == workload)
    }

    /// Returns the secrets that `command` needs to log in to this store, as the name of an environment variable and its
    /// value. Returns `None` if `command` does not begin with one of the store's `cli` commands, or needs no secret
    /// from Gauntlet.
    pub fn secret_for(&self, command: &[&str]) -> Option<(&'static str, &str)> {
        let main_part = self.inferred.as_ref().map(|inferred| (&self.cli, &inferred.credentials));
        let parts = self.others.iter().chain(self.managers()).map(|part| (&part.cli, &part.credentials));
        let mut all = main_part.into_iter().chain(parts);
        let (_, granted) = all.find(|(cli, _)| cli.iter().eq(command.iter().take(cli.len())))?;
        Some((credentials::VARIABLE, granted.as_ref()?.cli_input.as_deref()?))
    }

    pub fn is_inferred(&self) -> bool {
        self.inferred.is_some()
    }

    /// Whether the store's members were discovered by querying its servers, and not only taken from a contract.
    pub fn has_observed_members(&self) -> bool {
        self.is_inferred() || !self.others.is_empty()
    }

    /// Whether the store is inferred, and not meant to keep its data.
    pub fn is_cache(&self) -> bool {
        self.inferred.as_ref().is_some_and(|inferred| inferred.is_cache)
    }

    /// The promise under which checks of durability are reported, such as those of replication and of syncing to disk.
    pub fn durability(&self) -> Option<&Ref> {
        self.durability_promise.as_ref().or(self.promise.as_ref())
    }
}

/// The properties of a kind of store that this crate needs. Deserializing gives only the defaults. The store drivers
/// fill in the values later, when their [section](super::section) reads the contract.
#[derive(Debug, Clone, Default)]
pub struct StoreKind {
    /// The official image of the store's server. If the manifests are not known, it determines which packaged programs
    /// are needed.
    pub image: &'static str,
    /// The image of the exporter that a monitored store usually has.
    pub exporter: Option<&'static str>,
    /// The queries that are sent to each member when diagnostics are collected.
    pub status: &'static [StatusQuery],
    /// The variable from which the store's `cli` reads the password.
    pub password_variable: Option<&'static str>,
    /// Whether the store's endpoints are separate servers, such as Sentinels, that listen on their own port and tell
    /// clients which member to use.
    pub is_indirect: bool,
    /// The kind as it is written, from which the driver follows.
    pub settings: Option<StoreSettings>,
}

/// A question about a member's state.
#[derive(Debug, Clone, Copy)]
pub enum StatusQuery {
    /// Arguments for the store's `cli`.
    Cli(&'static [&'static str]),
    /// A title, and a shell script for the server's container.
    Script(&'static str, &'static str),
    /// An HTTP path to request on the workload's port that is named `monitor`.
    Http(&'static str),
}

impl<'de> Deserialize<'de> for StoreKind {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        IgnoredAny::deserialize(deserializer).map(|_| Self::default())
    }
}

/// The schema is only a `$ref`. The section of the store drivers adds the definition that it points to.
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

/// The default time limit of a step that a contract describes.
pub fn five_minutes() -> HumanDuration {
    HumanDuration::from_secs(300)
}

/// One step of a restore. `{time}` stands for the time of the backup, as it is written in the names of the backup's
/// files. `{until}` stands for the later moment to which PostgreSQL is recovered from its archived log.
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
