//! The backup scenario of each kind of store. Their pages are in this directory.

use crate::damaged::detectable;
use crate::scenario::BackupScenario;
use gauntlet_core::dataset::damage::Damage;
use gauntlet_engine::Scenario;
use gauntlet_stores::stores::mysql;

pub const OF_STORES: &[&dyn Scenario] = &[
    &BackupScenario {
        name: "backup.redis",
        summary: "every shard is backed up under load, lost, and restored: keys have type, value and expiry again",
        kind: "Redis",
        protocol: "redis",
        refuses: |_| vec![],
    },
    &BackupScenario {
        name: "backup.nats",
        summary: "every stream is backed up under load, lost, and restored: messages and consumers are as they were",
        kind: "JetStream cluster",
        protocol: "nats",
        refuses: |_| vec![],
    },
    &BackupScenario {
        name: "backup.etcd",
        summary: "an etcd is saved under load, lost, and restored: keys have value and revisions again, \
                  damaged snapshots are refused",
        kind: "etcd",
        protocol: "etcd",
        // A snapshot ends with its checksum.
        refuses: |_| Damage::ALL.to_vec(),
    },
    &BackupScenario {
        name: "backup.postgres",
        summary: "a database is backed up, its data deleted, and restored: every table has the same rows again",
        kind: "PostgreSQL",
        protocol: "postgres",
        refuses: detectable,
    },
    &BackupScenario {
        name: "backup.mysql",
        summary: "a database is dumped, its data deleted, and restored: every table has the same rows again",
        kind: mysql::KIND,
        protocol: "mysql",
        refuses: detectable,
    },
];
