//! The driver and the scenarios of etcd.
//!
//! - [`answers`]: the status that members report about themselves and their leader
//! - `member_loss`: the scenario `etcd.member-loss`

pub mod answers;
mod member_loss;
mod recognition;

pub(super) use recognition::recognise;

use crate::backup::BackupScenario;
use crate::driver::client::{ClientSpec, Connection};
use crate::driver::redundancy::{ALL_DATA, Copies, PeerStatus, Redundancy};
use crate::driver::test_data::{Agent, TestData};
use crate::driver::{self, Driver};
use crate::driver::{Members, tolerance};
use answers::EtcdStatus;
use async_trait::async_trait;
use gauntlet_core::checks::input::Model;
use gauntlet_core::checks::judge::Tolerance;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::check::Validation;
use gauntlet_core::contract::store::{StatusQuery, Store, StoreKind};
use gauntlet_core::dataset::damage::Damage;
use gauntlet_engine::Scenario;

pub const SCENARIOS: &[&dyn Scenario] = &[
    &member_loss::MemberLoss,
    &BackupScenario {
        name: "backup.etcd",
        summary: "an etcd is saved under load, lost, and restored: keys have value and revisions again, \
                  damaged snapshots are refused",
        kind: "etcd",
        is_meant: driver::is::<Etcd>,
        tries_outage: false,
        // A snapshot ends with its checksum.
        refuses: |_| Damage::ALL.to_vec(),
    },
];

/// `etcdctl` commands that report on all members.
const STATUS: &[StatusQuery] = &[
    StatusQuery::Cli(&["endpoint", "status", "--cluster", "--write-out=table"]),
    StatusQuery::Cli(&["member", "list", "--write-out=table"]),
];

pub struct Etcd;

impl Driver for Etcd {
    fn protocol(&self) -> &'static str {
        "etcd"
    }

    fn dump_commands(&self) -> &'static [&'static str] {
        &["etcdctl snapshot save"]
    }

    fn model(&self) -> Model {
        Model::Revisions
    }

    fn kind(&self) -> StoreKind {
        StoreKind { image: "registry.k8s.io/etcd", status: STATUS, ..StoreKind::default() }
    }

    fn client(&self, connection: &Connection<'_>) -> ClientSpec {
        let endpoints: Vec<String> = connection.endpoints.iter().map(|endpoint| format!("http://{endpoint}")).collect();
        ClientSpec { variables: vec![("ETCD_ENDPOINTS", endpoints.join(","))], ..ClientSpec::default() }
    }

    fn test_data(&self) -> &dyn TestData {
        self
    }

    fn tolerance(&self, deployment: Deployment<'_>, store: &Store) -> Tolerance {
        tolerance::with_consensus(deployment, store, tolerance::members(deployment, store))
    }

    fn redundancy(&self, _: &Store) -> Option<&dyn Redundancy> {
        Some(self)
    }

    fn leader(&self, peers: &str, _: &str) -> Option<String> {
        EtcdStatus::parse(peers).ok()?.elected()
    }

    fn votes(&self) -> bool {
        true
    }

    fn validate(&self, store: &Store, validation: &mut Validation<'_>) {
        if store.client_tls.is_some() || store.password.is_some() {
            validation
                .add(&store.name, "etcd clients use neither TLS nor authentication: remove `clientTls` and `password`");
        }
    }
}

#[async_trait]
impl Redundancy for Etcd {
    async fn copies(&self, _: Members<'_>, peers: PeerStatus<'_>) -> Result<Copies, String> {
        Ok([(ALL_DATA.to_owned(), EtcdStatus::parse(&peers.await?)?.in_sync())].into())
    }
}

#[async_trait]
impl TestData for Etcd {
    /// All members follow one leader, which serves all reads.
    async fn is_at_rest(&self, agent: &dyn Agent) -> Result<(), String> {
        let members = agent.members().ctx.deployment().replicas(agent.members().workload);
        EtcdStatus::parse(&agent.peers().await?)?.leader(members).map(drop)
    }
}
