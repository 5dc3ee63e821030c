//! The driver of etcd.
//!
//! - [`answers`]: the status that members report about themselves and their leader
//! - `status`: converts those answers to the status type that all stores share

mod answers;
mod credentials;
mod needs;
mod recognition;
mod restore;
mod status;
mod survey;

pub(super) use needs::needs;
pub(super) use recognition::recognise;

use crate::driver::client::{ClientSpec, Connection};
use crate::driver::replicated::Replicated;
use crate::driver::test_data::{Agent, TestData};
use crate::driver::{Driver, Profile, tolerance};
use answers::EtcdStatus;
use async_trait::async_trait;
use gauntlet_checks::input::Model;
use gauntlet_checks::judge::Tolerance;
use gauntlet_cluster::poll::NotYet;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::store::{StatusQuery, Store, StoreKind};
use gauntlet_model::contract::store_settings::Etcd;

/// `etcdctl` commands that report on all members.
const STATUS: &[StatusQuery] = &[
    StatusQuery::Cli(&["endpoint", "status", "--cluster", "--write-out=table"]),
    StatusQuery::Cli(&["member", "list", "--write-out=table"]),
];

impl Driver for Etcd {
    fn profile(&self) -> Profile<'_> {
        Profile {
            protocol: "etcd",
            model: Model::Revisions,
            needs,
            restores: &restore::Snapshots,
            credentials: self,
            survey: self,
            test_data: self,
        }
    }

    fn kind(&self) -> StoreKind {
        StoreKind { image: "registry.k8s.io/etcd", status: STATUS, ..StoreKind::default() }
    }

    fn client(&self, connection: &Connection<'_>) -> ClientSpec {
        let endpoints: Vec<String> = connection.endpoints.iter().map(|endpoint| format!("http://{endpoint}")).collect();
        let variables = vec![("ETCD_ENDPOINTS", endpoints.join(","))];
        ClientSpec { variables, password: Some("ETCD_ROOT_PASSWORD"), tls: Some("ETCD"), settings: None }
    }

    fn tolerance(&self, deployment: OverlayContract<'_>, store: &Store) -> Tolerance {
        tolerance::with_consensus(deployment, store, tolerance::members(deployment, store))
    }

    fn replicated(&self, _: OverlayContract<'_>, _: &Store) -> Option<&dyn Replicated> {
        Some(self)
    }

    fn votes(&self) -> bool {
        true
    }
}

#[async_trait]
impl TestData for Etcd {
    /// etcd has settled once all members follow one leader, since the leader serves all reads.
    async fn is_at_rest(&self, agent: &dyn Agent) -> Result<(), NotYet> {
        let members = tolerance::members(agent.members().ctx.overlay_contract(), agent.members().store);
        EtcdStatus::parse(&agent.peers().await?)?.leader(members).map(drop)
    }
}
