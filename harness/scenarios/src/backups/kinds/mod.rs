//! Defines the backup scenario for each kind of store. The scenarios' reference pages are in this directory.

use crate::backups::damaged::detectable;
use crate::backups::scenario::BackupScenario;
use gauntlet_engine::Scenario;
use gauntlet_recording::dataset::damage::Damage;
use gauntlet_stores::stores::mysql;

pub const OF_STORES: &[&dyn Scenario] = &[
    &BackupScenario {
        name: "backup.redis",
        summary: "backs up Redis under load, deletes its data, restores it, and compares all keys",
        kind: "Redis",
        protocol: "redis",
        refuses: |_| vec![],
    },
    &BackupScenario {
        name: "backup.nats",
        summary: "backs up NATS streams, deletes and restores them, and compares messages and consumers",
        kind: "JetStream cluster",
        protocol: "nats",
        refuses: |_| vec![],
    },
    &BackupScenario {
        name: "backup.etcd",
        summary: "backs up etcd under load, deletes its data, restores it, and compares keys and revisions",
        kind: "etcd",
        protocol: "etcd",
        // An etcd snapshot ends with a checksum, so a restore can detect even a changed last byte.
        refuses: |_| Damage::ALL.to_vec(),
    },
    &BackupScenario {
        name: "backup.postgres",
        summary: "backs up PostgreSQL, deletes its data, restores it, and compares all tables",
        kind: "PostgreSQL",
        protocol: "postgres",
        refuses: detectable,
    },
    &BackupScenario {
        name: "backup.mysql",
        summary: "dumps MySQL, deletes its data, restores it, and compares all tables",
        kind: mysql::KIND,
        protocol: "mysql",
        refuses: detectable,
    },
];
