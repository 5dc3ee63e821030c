//! The [`Driver`] trait, through which scenarios use any kind of store. Each directory of `stores` implements it.
//!
//! - [`members`]: the pods of a store
//! - [`client`]: how a client connects; [`credentials`]: where its credentials are found
//! - [`recognition`]: how servers are found in manifests; [`proxies`]: how proxies are found
//! - [`stated`]: the settings that manifests state for a server
//! - [`survey`]: what running servers report about themselves; [`addresses`]: the pods behind an address
//! - [`test_data`]: the test dataset of backups
//! - [`tolerance`]: the downtime and data loss that a fault may cause
//! - [`replicated`]: the status of the members, for stores with replicas; [`watch`]: waits for a condition on that
//!   status
//! - [`restore`]: restoring a store's dumps into an empty server
//! - [`setting`]: server settings that the contract specifies

pub mod addresses;
pub mod client;
pub mod credentials;
pub mod members;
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
use credentials::CredentialRules;
use gauntlet_checks::input::Model;
use gauntlet_checks::judge::{DurableConsumer, Tolerance};
use gauntlet_findings::built_in_check;
use gauntlet_manifests::container::Container;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::check::Validation;
use gauntlet_model::contract::store::{Store, StoreKind};
use gauntlet_model::contract::store_settings::{Etcd, StoreSettings};
use gauntlet_model::lint::Needs;
use replicated::Replicated;
use restore::Restores;
use setting::Setting;
use std::time::Duration;
use survey::Survey;
use test_data::TestData;

/// What every kind of store must supply. Callers read it through the methods of [`Driver`] with the same names.
pub struct Profile<'a> {
    pub protocol: &'static str,
    pub model: Model,
    pub needs: fn(&Container<'_>) -> Option<Needs>,
    pub restores: &'a dyn Restores,
    pub credentials: &'a dyn CredentialRules,
    pub survey: &'a dyn Survey,
    pub test_data: &'a dyn TestData,
}

/// One kind of store, with the settings that the contract gives under `kind`.
pub trait Driver: Send + Sync {
    fn profile(&self) -> Profile<'_>;

    /// The name of this store's module in the agent's `stores` directory.
    fn protocol(&self) -> &'static str {
        self.profile().protocol
    }

    /// How dumps of this store are recognised and restored.
    fn restores(&self) -> &dyn Restores {
        self.profile().restores
    }

    /// Which kinds of operations the store's client performs.
    fn model(&self) -> Model {
        self.profile().model
    }

    /// The store's image, and the queries that diagnostics send to its members.
    fn kind(&self) -> StoreKind;

    /// Extracts a server's data directory from its answers to the diagnostic queries. The default takes the first line
    /// that is a path.
    fn data_directory<'a>(&self, status: &'a str) -> Option<&'a str> {
        status.lines().map(str::trim).find(|line| line.starts_with('/') && !line.contains(' '))
    }

    /// Returns a description of the problem if `status`, a server's answers to the diagnostic queries, shows that the
    /// server acknowledges writes without saving them to disk.
    fn unsaved(&self, _status: &str) -> Option<&'static str> {
        None
    }

    /// The configuration of a client.
    fn client(&self, connection: &Connection<'_>) -> ClientSpec;

    fn test_data(&self) -> &dyn TestData {
        self.profile().test_data
    }

    fn credentials(&self) -> &dyn CredentialRules {
        self.profile().credentials
    }

    /// Whether the client follows addresses that servers advertise. If so, the agent's `probe` is given the members'
    /// addresses, and refuses any other.
    fn follows_addresses(&self) -> bool {
        false
    }

    /// The image names of proxies that are specific to this protocol, such as `pgbouncer`. Such a proxy is considered
    /// even if its manifests do not name the store, since its configuration is often in a Secret.
    fn proxy_programs(&self) -> &'static [&'static str] {
        &[]
    }

    /// How to ask the servers of an inferred store for their roles and peers.
    fn survey(&self) -> &dyn Survey {
        self.profile().survey
    }

    /// The longest time between acknowledging a write and syncing it to disk. Zero if writes are synced before they are
    /// acknowledged; `None` if no sync is promised.
    fn synced_within(&self) -> Option<Duration> {
        Some(Duration::ZERO)
    }

    /// The downtime and data loss that are tolerated during a fault. The default assumes that no member can replace
    /// another.
    fn tolerance(&self, _deployment: OverlayContract<'_>, store: &Store) -> Tolerance {
        tolerance::without_replicas(store)
    }

    /// The durable consumer with which the store's client reads messages, or `None` if the client consumes none.
    fn consumer(&self, _deployment: OverlayContract<'_>, _store: &Store) -> Option<DurableConsumer> {
        None
    }

    /// Whether the store's client waits for replicas to confirm some of its writes, as with Redis's `WAIT`.
    fn confirms_by_replica(&self) -> bool {
        false
    }

    /// What a server needs from its manifests, for `lint`; `None` unless the container is a server of this kind.
    fn needs(&self, server: &Container<'_>) -> Option<Needs> {
        (self.profile().needs)(server)
    }

    /// The TCP ports on which other members call this container.
    fn peer_ports(&self, server: &Container<'_>) -> Vec<u16> {
        self.needs(server).map(|needs| needs.peer_ports).unwrap_or_default()
    }

    /// Whether the members use a consensus protocol such as Raft. Only such a store may have an objective under the
    /// contract's `consensus`.
    fn votes(&self) -> bool {
        false
    }

    /// Explains why this number of `members` is invalid for this kind of store; `None` if it is valid.
    fn size_problem(&self, _members: u32) -> Option<String> {
        None
    }

    /// Reports other contradictions between the store's entry and its kind.
    fn validate(&self, _store: &Store, _validation: &mut Validation<'_>) {}

    /// The settings that the contract requires of the store's servers.
    fn settings<'a>(&self, _deployment: OverlayContract<'a>, _store: &'a Store) -> Vec<Setting<'a>> {
        vec![]
    }

    /// The store's replication interface; `None` if no member has a copy of another's data.
    fn replicated(&self, _deployment: OverlayContract<'_>, _store: &Store) -> Option<&dyn Replicated> {
        None
    }
}

fn driver(settings: &StoreSettings) -> &dyn Driver {
    match settings {
        StoreSettings::RedisCluster(driver) => driver,
        StoreSettings::Redis(driver) => driver,
        StoreSettings::RedisSentinel(driver) => driver,
        StoreSettings::Postgres(driver) => driver,
        StoreSettings::NatsJetstream(driver) => driver,
        StoreSettings::CoreNats(driver) => driver,
        StoreSettings::Etcd => &Etcd,
        StoreSettings::Mysql(driver) => driver,
    }
}

/// The `kind` of a store with these settings.
pub fn bind(settings: StoreSettings) -> StoreKind {
    let kind = driver(&settings).kind();
    StoreKind { settings: Some(settings), ..kind }
}

/// The driver of a store.
///
/// # Panics
/// If the store has no driver. That is a bug: the contract's parser must be given [`crate::stores::SECTION`], which
/// attaches a driver to each store.
pub fn for_store(store: &Store) -> &dyn Driver {
    driver(store.kind.settings.as_ref().expect("contracts are read with the section of the drivers"))
}

/// Whether the store keeps any data. A broker may only forward messages.
pub fn has_data(store: &Store) -> bool {
    for_store(store).model() != Model::Deliveries
}

/// The id of the store's durability promise, or else the id of the built-in check.
pub fn durability(store: &Store) -> &str {
    store.durability().map_or(built_in_check::KEEPS_DATA.id, |promise| promise.as_str())
}

/// The ids of the promises that the store's entry in the contract refers to.
pub fn promises(store: &Store) -> impl Iterator<Item = &str> {
    store.promise.iter().chain(&store.durability_promise).map(|promise| promise.as_str())
}
