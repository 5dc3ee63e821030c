//! The driver of a NATS cluster without JetStream. It stores nothing, and delivers a message at most once.

use super::JetStream;
use super::driver::connection;
use crate::driver::client::{ClientSpec, Connection};
use crate::driver::test_data::TestData;
use crate::driver::{Driver, Profile, tolerance};
use gauntlet_checks::input::Model;
use gauntlet_checks::judge::{Failover, Persistence, Replicas, Tolerance};
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::store::{Store, StoreKind};
use gauntlet_model::contract::store_settings::CoreNats;
use serde_json::json;
use std::time::Duration;

/// Core NATS reuses parts of the JetStream driver, since only the servers' answers show whether JetStream is enabled.
static JET_STREAM: JetStream =
    JetStream { servers: 1, stream_replicas: 1, streams: vec![], sync_interval: None, misnamed: vec![] };

impl TestData for CoreNats {}

impl Driver for CoreNats {
    fn profile(&self) -> Profile<'_> {
        Profile { model: Model::Deliveries, test_data: self, ..JET_STREAM.profile() }
    }

    fn kind(&self) -> StoreKind {
        JET_STREAM.kind()
    }

    fn client(&self, to: &Connection<'_>) -> ClientSpec {
        // A proxy may send all connections to the same server.
        let servers = if to.is_proxied { 1 } else { self.servers };
        ClientSpec { settings: Some(json!({"subject": to.subject(), "core_servers": servers})), ..connection(to) }
    }

    fn synced_within(&self) -> Option<Duration> {
        None
    }

    /// Any server can replace another immediately.
    fn tolerance(&self, deployment: OverlayContract<'_>, store: &Store) -> Tolerance {
        let spare = tolerance::members(deployment, store).saturating_sub(1) as usize;
        let failover = Failover { spare, within: Duration::ZERO };
        let replicas = Replicas { failover, detects_after: Duration::ZERO, acknowledges_alone_for: None };
        Tolerance { persistence: Persistence::Never, replicas: Some(replicas), share: None }
    }
}
