//! Data stores, how clients reach them, and how they are backed up and restored.

use super::model::{Only, Ref};
use crate::duration::HumanDuration;
use crate::proposal::SYNC_INTERVAL;
use crate::yaml::Located;
use serde::Deserialize;
use std::collections::BTreeMap;
use std::time::Duration;

/// A replicated store that clients of the system rely on.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Store {
    pub name: Located<String>,
    pub kind: StoreKind,
    /// The workload whose pods are its members.
    pub workload: Ref,
    /// Client port of every member.
    pub port: Located<u16>,
    /// `host:port` of members that clients start from, as clients in the cluster resolve them.
    pub endpoints: Vec<Located<String>>,
    /// Secret with `tls.crt`, `tls.key` and `ca.crt` of a client.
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
    /// The Job that joins the members into a cluster.
    #[serde(default)]
    pub init_job: Option<Ref>,
    #[serde(default)]
    pub promise: Option<Ref>,
    /// The promise of durability, if it is not `promise`.
    #[serde(default)]
    pub durability_promise: Option<Ref>,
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
#[serde(rename_all = "kebab-case", rename_all_fields = "camelCase", deny_unknown_fields)]
pub enum StoreKind {
    RedisCluster {
        primaries: u32,
        replicas_per_primary: u32,
        /// The configured value; the failover budget is computed from the live value.
        node_timeout_ms: u64,
        append_only: bool,
    },
    Redis {
        append_only: bool,
    },
    /// One server, or several of which one is the primary. `endpoints` then lead to that one, whichever it is. Clients connect
    /// without TLS.
    Postgres {
        database: String,
        user: String,
    },
    NatsJetstream {
        servers: u32,
        /// Replicas of every stream.
        stream_replicas: u32,
        streams: Vec<String>,
        /// Absent if the document promises none: the server may then sync as seldom as it does by default.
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
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct SecretKey {
    pub secret: Ref,
    pub key: Located<String>,
    /// The manifests contain this Secret, so it is not a prerequisite.
    #[serde(default)]
    pub in_manifests: bool,
}

/// Connection pools that pods keep to a database, which must accept all their connections.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Connections {
    /// A PostgreSQL store.
    pub store: Ref,
    pub pools: Vec<Pool>,
    pub promise: Ref,
    #[serde(default)]
    pub overlays: Only,
}

/// A pool of connections in each pod of a workload.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Pool {
    /// Each of its pods has one.
    pub workload: Ref,
    pub size: PoolSize,
}

/// How many connections a pool has at most.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case", deny_unknown_fields)]
pub enum PoolSize {
    Fixed(u32),
    /// The value of the containers' environment variable of this name.
    Variable(String),
}

/// A scheduled backup and its restore procedure.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Backup {
    pub name: Located<String>,
    pub store: Ref,
    /// The CronJob.
    pub workload: Ref,
    /// In the notation of cron.
    pub schedule: String,
    pub claim: String,
    /// Paths of the files that one backup run writes, relative to the claim: `{time}` stands for the time in UTC as
    /// `YYYYMMDDTHHMMSSZ`, `{stream}` for each of the store's streams in turn.
    pub files: String,
    #[serde(default)]
    pub keep_successful: Option<u32>,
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
    #[serde(default)]
    pub promise: Option<Ref>,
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

/// One step of a restore, or of a [migration](super::migration). In texts of a restore `{time}` stands for the time of the backup, as
/// in its files' names, and `{until}` for a later moment that a PostgreSQL is recovered to, from its archived log.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize)]
#[serde(rename_all = "kebab-case", rename_all_fields = "camelCase", deny_unknown_fields)]
pub enum RestoreStep {
    DeletePod {
        pod: String,
    },
    Exec {
        pod: String,
        command: Vec<String>,
    },
    /// Waits until all pods of the workload are ready or, where it is a Job, until it has succeeded.
    AwaitReady {
        workload: String,
    },
    /// Reruns a Job by deleting and recreating it.
    RerunJob {
        job: String,
    },
    /// Runs a Job from the template of a CronJob, which may be suspended, with extra environment variables.
    RunJob {
        from: String,
        #[serde(default)]
        env: BTreeMap<String, String>,
    },
    /// Deletes an object, and waits until the pods that it ran are gone.
    DeleteObject {
        api_version: String,
        kind: String,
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
