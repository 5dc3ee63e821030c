//! The backup scenario of each kind of store. Their pages are in this folder.

use crate::damaged::detectable;
use crate::scenario::BackupScenario;
use gauntlet_core::dataset::damage::Damage;
use gauntlet_engine::Scenario;
use gauntlet_stores::driver;
use gauntlet_stores::stores::{etcd, mysql, nats, postgres, redis};

pub const OF_STORES: &[&dyn Scenario] = &[
    &BackupScenario {
        name: "backup.redis",
        summary: "every shard is backed up under load, lost, and restored: keys have type, value and expiry again",
        kind: "Redis Cluster",
        is_meant: driver::is::<redis::Cluster>,
        tries_outage: false,
        refuses: |_| vec![],
    },
    &BackupScenario {
        name: "backup.nats",
        summary: "every stream is backed up under load, lost, and restored: messages and consumers are as they were",
        kind: "JetStream cluster",
        is_meant: driver::is::<nats::JetStream>,
        tries_outage: false,
        refuses: |_| vec![],
    },
    &BackupScenario {
        name: "backup.etcd",
        summary: "an etcd is saved under load, lost, and restored: keys have value and revisions again, \
                  damaged snapshots are refused",
        kind: "etcd",
        is_meant: driver::is::<etcd::Etcd>,
        tries_outage: false,
        // A snapshot ends with its checksum.
        refuses: |_| Damage::ALL.to_vec(),
    },
    &BackupScenario {
        name: "backup.postgres",
        summary: "a database is backed up, its data deleted, and restored: every table has the same rows again",
        kind: "PostgreSQL",
        is_meant: driver::is::<postgres::Postgres>,
        tries_outage: true,
        refuses: detectable,
    },
    &BackupScenario {
        name: "backup.mysql",
        summary: "a database is dumped, its data deleted, and restored: every table has the same rows again",
        kind: mysql::KIND,
        is_meant: driver::is::<mysql::Mysql>,
        tries_outage: true,
        refuses: detectable,
    },
];
