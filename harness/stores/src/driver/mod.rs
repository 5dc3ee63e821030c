//! What scenarios know of a kind of store: the [`Driver`] trait, which each directory of `stores` implements.
//!
//! - [`members`]: the pods of a store
//! - [`client`]: how a client connects; [`credentials`]: where its credentials are found
//! - [`recognition`]: how its servers are found in manifests; [`proxies`]: how its proxies are
//! - [`stated`]: the settings that manifests state for a server
//! - [`survey`]: what running servers say of themselves; [`addresses`]: the pods that they mean
//! - [`test_data`]: the test dataset of backups
//! - [`tolerance`]: what a fault may cost
//! - [`replicated`]: an optional ability: the status of its members; [`watch`]: waits for a condition of that
//! - [`placement`]: whether a store with shards can fail over without a node
//! - [`restore`]: restoring its dumps into an empty server
//! - [`setting`]: server settings that the contract specifies

pub mod addresses;
pub mod client;
pub mod credentials;
pub mod members;
pub mod placement;
pub mod proxies;
pub mod recognition;
pub mod replicated;
pub mod restore;
pub mod setting;
pub mod stated;
pub mod survey;
pub mod test_data;
pub mod tolerance;
pub mod watch;

pub use members::Members;

use client::{ClientSpec, Connection};
use gauntlet_core::built_in_check;
use gauntlet_core::checks::input::Model;
use gauntlet_core::checks::judge::{DurableConsumer, Tolerance};
use gauntlet_core::contract::OverlayContract;
use gauntlet_core::contract::check::Validation;
use gauntlet_core::contract::store::{Store, StoreKind};
use gauntlet_core::manifests::container::Container;
use replicated::Replicated;
use setting::Setting;
use std::any::Any;
use std::sync::Arc;
use std::time::Duration;
use survey::Survey;
use test_data::TestData;

/// One kind of store, with the settings that the contract gives under `kind`.
pub trait Driver: Any + Send + Sync {
    /// The name of its directory in the agent's `stores`.
    fn protocol(&self) -> &'static str;

    /// How its dumps are recognised and restored.
    fn restores(&self) -> &dyn restore::Restores;

    /// The operations of its client.
    fn model(&self) -> Model;

    /// Its image, and what diagnostics ask its members.
    fn kind(&self) -> StoreKind;

    /// The directory in which a server keeps its data, from its answers to the queries of diagnostics.
    /// By default it is the first line that is a path.
    fn data_directory<'a>(&self, status: &'a str) -> Option<&'a str> {
        status.lines().map(str::trim).find(|line| line.starts_with('/') && !line.contains(' '))
    }

    /// What these answers show of a server that does not write its data to disk as it acknowledges it.
    fn unsaved(&self, _status: &str) -> Option<&'static str> {
        None
    }

    /// The configuration of a client.
    fn client(&self, connection: &Connection<'_>) -> ClientSpec;

    fn test_data(&self) -> &dyn TestData;

    fn credentials(&self) -> &dyn credentials::CredentialRules;

    /// Whether its client goes to addresses that servers name. The agent's `probe` then takes those of the members,
    /// and refuses others.
    fn follows_addresses(&self) -> bool {
        false
    }

    /// The proxies that forward only its protocol, by the names of their images. Their configuration is often in a
    /// Secret, so it does not have to name the store.
    fn proxy_programs(&self) -> &'static [&'static str] {
        &[]
    }

    /// How the servers of an inferred store are asked what they are.
    fn survey(&self) -> &dyn Survey;

    /// The longest time between acknowledging a write and syncing it to disk. Zero if writes are synced before they are
    /// acknowledged; `None` if no sync is promised.
    fn synced_within(&self) -> Option<Duration> {
        Some(Duration::ZERO)
    }

    /// What a fault may cost, and when it must answer. By default no member can stand in for another.
    fn tolerance(&self, _deployment: OverlayContract<'_>, store: &Store) -> Tolerance {
        tolerance::without_replicas(store)
    }

    /// The durable consumer of its client, under a load that has one.
    fn consumer(&self, _deployment: OverlayContract<'_>, _store: &Store) -> Option<DurableConsumer> {
        None
    }

    /// Whether its client asks replicas to confirm some of the writes.
    fn confirms_by_replica(&self) -> bool {
        false
    }

    /// What a container needs from its manifests; `None` unless it is a server of this kind.
    fn needs(&self, server: &Container<'_>) -> Option<gauntlet_lint::Needs>;

    /// The TCP ports on which other members call this container.
    fn peer_ports(&self, server: &Container<'_>) -> Vec<u16> {
        self.needs(server).map(|needs| needs.peer_ports).unwrap_or_default()
    }

    /// Whether its members vote, so that an objective under `consensus` applies to it.
    fn votes(&self) -> bool {
        false
    }

    /// Why a workload with this many replicas cannot be such a store.
    fn size_problem(&self, _members: u32) -> Option<String> {
        None
    }

    /// Reports other contradictions between the store's entry and its kind.
    fn validate(&self, _store: &Store, _validation: &mut Validation<'_>) {}

    /// The settings that its servers must have.
    fn settings<'a>(&self, _deployment: OverlayContract<'a>, _store: &'a Store) -> Vec<Setting<'a>> {
        vec![]
    }

    /// `None` if no member has a copy of another's data.
    fn replicated(&self, _deployment: OverlayContract<'_>, _store: &Store) -> Option<&dyn Replicated> {
        None
    }
}

/// The kind of a store that has this driver.
pub fn bind(driver: impl Driver) -> StoreKind {
    let kind = driver.kind();
    let driver: Box<dyn Driver> = Box::new(driver);
    StoreKind { driver: Some(Arc::new(driver)), ..kind }
}

/// The driver of a store.
///
/// # Panics
/// The contract was not read with the [section of the stores](crate::stores::SECTION), which is a bug.
pub fn for_store(store: &Store) -> &dyn Driver {
    let driver = store.kind.driver.as_ref().and_then(|driver| driver.downcast_ref::<Box<dyn Driver>>());
    driver.expect("contracts are read with the section of the drivers").as_ref()
}

/// The driver of a store, if it is of this kind.
pub fn downcast<D: Driver>(store: &Store) -> Option<&D> {
    (for_store(store) as &dyn Any).downcast_ref()
}

/// Whether a store is of this kind.
pub fn is<D: Driver>(store: &Store) -> bool {
    downcast::<D>(store).is_some()
}

/// Whether it keeps anything. A broker may only pass messages on.
pub fn has_data(store: &Store) -> bool {
    for_store(store).model() != Model::Deliveries
}

/// The id of the promise that the store keeps its data, or else that of the built-in check.
pub fn durability(store: &Store) -> &str {
    store.durability().map_or(built_in_check::KEEPS_DATA.id, |promise| promise.as_str())
}

/// The promises that the store's own entry names.
pub fn promises(store: &Store) -> impl Iterator<Item = &str> {
    store.promise.iter().chain(&store.durability_promise).map(|promise| promise.as_str())
}
