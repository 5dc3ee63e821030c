//! Data stores, how clients reach them, and how they are backed up and restored.

use super::model::{Only, Ref};
use crate::duration::HumanDuration;
use crate::proposal::SYNC_INTERVAL;
use crate::yaml::Located;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::time::Duration;

/// A data store. Clients write to it during a fault, and then verify that the acknowledged writes are there.
#[derive(Debug, Clone, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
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
    /// The number of days for which the certificates that members serve are valid, counted from their start. Needs
    /// `clientTls`.
    #[serde(default)]
    pub certificate_days: Option<u32>,
    /// The Secret key that holds the password.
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
    pub overlays: Only,
}

impl Store {
    /// The promise that acknowledged data is durable: replication, and when it is synced to disk.
    pub fn durability(&self) -> Option<&Ref> {
        self.durability_promise.as_ref().or(self.promise.as_ref())
    }
}

/// The kind of a store, with what its clients and checks have to know of it.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case", rename_all_fields = "camelCase", deny_unknown_fields)]
pub enum StoreKind {
    /// A Redis Cluster.
    RedisCluster {
        /// The number of primaries; at least 3.
        primaries: u32,
        /// The number of replicas of each primary.
        replicas_per_primary: u32,
        /// The configured `cluster-node-timeout`, in milliseconds. The failover budget is computed from the live value.
        node_timeout_ms: u64,
        /// Whether it writes an append-only file and syncs it at least every second. Otherwise it is a cache, which may
        /// lose all data.
        append_only: bool,
    },
    /// A single Redis. Replicas of it are a workload of their own.
    Redis {
        /// Whether it writes an append-only file and syncs it at least every second. Otherwise it is a cache, which may
        /// lose all data.
        append_only: bool,
    },
    /// PostgreSQL: one server, or several of which one is the primary. `endpoints` then lead to that one, whichever it
    /// is. Clients connect without TLS.
    Postgres {
        /// The database that clients write to.
        database: String,
        /// The user that clients log in as.
        user: String,
    },
    /// NATS servers with JetStream.
    NatsJetstream {
        /// The number of servers.
        servers: u32,
        /// The number of replicas of every stream.
        stream_replicas: u32,
        /// The names of the system's streams.
        streams: Vec<String>,
        /// How often the servers sync to disk: a duration, or `always`. Without it, JetStream's default of two minutes
        /// is assumed.
        #[serde(default)]
        sync_interval: Option<String>,
    },
    /// etcd. Each endpoint is a member, which is queried for its leader. Clients use neither TLS nor authentication.
    Etcd,
}

impl StoreKind {
    /// The longest time between acknowledging a write and syncing it to disk, by the contract's settings. Zero if
    /// writes are synced before they are acknowledged; `None` if no sync is promised.
    pub fn synced_within(&self) -> Option<Duration> {
        match self {
            // `appendfsync everysec` is the default.
            Self::RedisCluster { append_only, .. } | Self::Redis { append_only } => {
                append_only.then_some(Duration::from_secs(1))
            }
            Self::NatsJetstream { sync_interval, .. } => match sync_interval.as_deref().unwrap_or(SYNC_INTERVAL) {
                "always" => Some(Duration::ZERO),
                interval => HumanDuration::parse(interval).map(|interval| interval.0),
            },
            Self::Postgres { .. } | Self::Etcd => Some(Duration::ZERO),
        }
    }
}

/// One value of a Secret.
#[derive(Debug, Clone, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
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

/// Connection pools that pods keep to a database, which must accept all their connections.
#[derive(Debug, Clone, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Connections {
    /// The entry of `stores` that the pools connect to; a PostgreSQL.
    pub store: Ref,
    /// All pools that connect to it.
    pub pools: Vec<Pool>,
    /// The id of the promise that this entry is checked for.
    pub promise: Ref,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: Only,
}

/// A pool of connections in each pod of a workload.
#[derive(Debug, Clone, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Pool {
    /// The workload whose pods have one pool each.
    pub workload: Ref,
    /// The most connections that one pool opens.
    pub size: PoolSize,
}

/// How many connections a pool has at most.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum PoolSize {
    /// This number of connections.
    Fixed(u32),
    /// The value of the containers' environment variable of this name.
    Variable(String),
}

/// A scheduled backup and its restore procedure.
#[derive(Debug, Clone, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Backup {
    /// The name in reports.
    pub name: Located<String>,
    /// The entry of `stores` that is backed up.
    pub store: Ref,
    /// The workload, a CronJob, that takes the backup.
    pub workload: Ref,
    /// The schedule that the CronJob must have, in the notation of cron.
    pub schedule: String,
    /// The PersistentVolumeClaim that the backup is written to.
    pub claim: String,
    /// Paths of the files that one backup run writes, relative to the claim: `{time}` stands for the time in UTC as
    /// `YYYYMMDDTHHMMSSZ`, `{stream}` for each of the store's streams in turn.
    pub files: String,
    /// The `successfulJobsHistoryLimit` that the CronJob must have.
    #[serde(default)]
    pub keep_successful: Option<u32>,
    /// The `failedJobsHistoryLimit` that the CronJob must have.
    #[serde(default)]
    pub keep_failed: Option<u32>,
    /// A backup can still be restored after a newer one was taken. Only for point-in-time recovery.
    #[serde(default)]
    pub retains_older: bool,
    /// The restore steps, in order.
    pub restore: Vec<RestoreStep>,
    /// The time limit for the backup and for each restore step.
    #[serde(default = "five_minutes")]
    pub within: HumanDuration,
    /// The id of the promise that checks of the backup count for.
    #[serde(default)]
    pub promise: Option<Ref>,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: Only,
}

pub(super) fn five_minutes() -> HumanDuration {
    HumanDuration::from_secs(300)
}

/// The placeholder for the target time of a point-in-time recovery.
const MOMENT: &str = "{until}";

impl Backup {
    /// Whether the restore is a point-in-time recovery, which requires the store to archive its write-ahead log.
    pub fn is_to_moment(&self) -> bool {
        self.restore.iter().any(|step| match step {
            RestoreStep::Exec { command, .. } => command.iter().any(|word| word.contains(MOMENT)),
            RestoreStep::RunJob { env, .. } => env.values().any(|value| value.contains(MOMENT)),
            _ => false,
        })
    }

    /// A copy whose restore recovers to this time, such as `2026-02-13 12:00:00.123456+00`.
    #[must_use]
    pub fn to_moment(&self, moment: &str) -> Self {
        let mut backup = self.clone();
        for step in &mut backup.restore {
            match step {
                RestoreStep::Exec { command, .. } => {
                    command.iter_mut().for_each(|word| *word = word.replace(MOMENT, moment));
                }
                RestoreStep::RunJob { env, .. } => {
                    env.values_mut().for_each(|value| *value = value.replace(MOMENT, moment));
                }
                _ => {}
            }
        }
        backup
    }
}

/// One step of a restore or of a migration. In a restore, `{time}` stands for the time of the backup, as in its files'
/// names, and `{until}` for a later moment that a PostgreSQL is recovered to, from its archived log.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case", rename_all_fields = "camelCase", deny_unknown_fields)]
pub enum RestoreStep {
    /// Deletes a pod.
    DeletePod {
        /// The name of the pod.
        pod: String,
    },
    /// Runs a command in a pod.
    Exec {
        /// The name of the pod.
        pod: String,
        /// The program and its arguments.
        command: Vec<String>,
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
    /// Deletes an object, and waits until the pods that it ran are gone.
    DeleteObject {
        /// The API version of the object.
        api_version: String,
        /// The kind of the object.
        kind: String,
        /// The name of the object.
        name: String,
    },
    /// Applies a kustomization folder or a manifest. Only migrations do that.
    ApplyOverlay {
        /// Relative to the contract. An overlay's path stands for the manifests that the run deploys for it.
        path: String,
    },
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_store_writes_to_disk_as_often_as_its_settings_say() {
        let nats = |interval: &str| {
            format!("nats-jetstream: {{servers: 1, streamReplicas: 1, streams: [], syncInterval: {interval}}}")
        };
        let second = Duration::from_secs(1);
        for (kind, expected) in [
            ("redis: {appendOnly: true}".to_owned(), Some(second)),
            ("redis: {appendOnly: false}".to_owned(), None),
            ("postgres: {database: d, user: u}".to_owned(), Some(Duration::ZERO)),
            (nats("2m"), Some(second * 120)),
            (nats("null"), Some(second * 120)),
            (nats("always"), Some(Duration::ZERO)),
            (nats("sometimes"), None),
        ] {
            let parsed: StoreKind = crate::yaml::parse("kind", &kind).unwrap();
            assert_eq!(parsed.synced_within(), expected, "{kind}");
        }
    }
}
