//! The drivers of a Redis Cluster, of Redis with Sentinel and of a single Redis.

use super::survey::RedisSurvey;
use super::{Cluster, Sentinel, Single, settings};
use crate::driver::client::{ClientSpec, Connection};
use crate::driver::replicated::Replicated;
use crate::driver::setting::Setting;
use crate::driver::{Driver, Profile, tolerance};
use gauntlet_checks::input::Model;
use gauntlet_checks::judge::{Persistence, Share, Tolerance};
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::check::Validation;
use gauntlet_model::contract::store::{StatusQuery, Store, StoreKind};
use serde_json::json;
use std::time::Duration;

/// The sync interval of `appendfsync everysec`, the default.
const SYNC_INTERVAL: Duration = Duration::from_secs(1);

/// The diagnostic queries. Those for every server come first, followed by those for cluster nodes only.
const STATUS: &[StatusQuery] = &[
    StatusQuery::Cli(&["CONFIG", "GET", "dir"]),
    StatusQuery::Cli(&["INFO"]),
    StatusQuery::Cli(&["CLUSTER", "NODES"]),
    StatusQuery::Cli(&["CLUSTER", "INFO"]),
];

fn kind() -> StoreKind {
    StoreKind { image: "redis", status: &STATUS[..2], password_variable: Some("REDISCLI_AUTH"), ..StoreKind::default() }
}

/// The methods of [`Driver`] in which the three kinds do not differ.
macro_rules! common_methods {
    () => {
        fn profile(&self) -> Profile<'_> {
            Profile {
                protocol: "redis",
                model: Model::Writes,
                needs: super::needs,
                restores: &super::restore::Snapshots,
                credentials: &super::credentials::Rules,
                survey: &RedisSurvey,
                test_data: self,
            }
        }

        fn unsaved(&self, status: &str) -> Option<&'static str> {
            status.contains("aof_enabled:0").then_some("it writes no append-only file (INFO has aof_enabled:0)")
        }

        fn synced_within(&self) -> Option<Duration> {
            self.append_only.then_some(SYNC_INTERVAL)
        }
    };
}

impl Driver for Cluster {
    common_methods!();

    fn kind(&self) -> StoreKind {
        StoreKind { exporter: Some("oliver006/redis_exporter"), status: STATUS, ..kind() }
    }

    fn client(&self, connection: &Connection<'_>) -> ClientSpec {
        let mut spec = client(connection);
        spec.variables.push(("REDIS_CLUSTER_ADDRESSES", connection.endpoints.join(",")));
        spec
    }

    fn follows_addresses(&self) -> bool {
        true
    }

    fn tolerance(&self, deployment: OverlayContract<'_>, store: &Store) -> Tolerance {
        replicated(deployment, store, self.replicas_per_primary, Duration::from_millis(self.node_timeout_ms))
    }

    fn confirms_by_replica(&self) -> bool {
        self.replicas_per_primary > 0
    }

    fn size_problem(&self, members: u32) -> Option<String> {
        let Self { primaries, replicas_per_primary: replicas, .. } = *self;
        if primaries < 3 {
            return Some(format!("{primaries} primaries cannot agree on a failover; a Redis Cluster has at least 3"));
        }
        let wanted = u64::from(primaries) * (1 + u64::from(replicas));
        (wanted != u64::from(members))
            .then(|| format!("{primaries} primaries with {replicas} replicas each are {wanted} members, not {members}"))
    }

    fn validate(&self, store: &Store, validation: &mut Validation<'_>) {
        let objectives = validation
            .contract
            .objectives
            .failover
            .iter()
            .filter(|objective| objective.store.value == store.name.value);
        for objective in
            objectives.filter(|objective| objective.budget.for_node_timeout(Duration::from_secs(1)).is_zero())
        {
            validation.add(&objective.store, "the budget of a Redis Cluster needs `nodeTimeoutFactor` or `plus`");
        }
    }

    fn settings<'a>(&self, deployment: OverlayContract<'a>, store: &'a Store) -> Vec<Setting<'a>> {
        let mut all = settings::append_only_settings(self.append_only, store);
        all.push(settings::node_timeout(self.node_timeout_ms, deployment, store));
        all
    }

    fn replicated(&self, deployment: OverlayContract<'_>, store: &Store) -> Option<&dyn Replicated> {
        let is_promised = deployment.failover(&store.name).is_some_and(|objective| !objective.is_inferred);
        (self.replicas_per_primary > 0 || is_promised).then_some(self)
    }
}

impl Driver for Single {
    common_methods!();

    fn kind(&self) -> StoreKind {
        kind()
    }

    fn client(&self, connection: &Connection<'_>) -> ClientSpec {
        client(connection)
    }

    fn tolerance(&self, deployment: OverlayContract<'_>, store: &Store) -> Tolerance {
        let mut base = tolerance::without_replicas(store);
        if base.persistence == Persistence::Never && self.saves {
            base.persistence = Persistence::AtStop;
        }
        // If the contract's loss limit under `drain` refers to this server's durability promise, that limit applies to
        // every fault.
        let covers = |share: &Share| {
            self.append_only && store.durability().is_some_and(|promise| promise.value == share.promise)
        };
        let share = tolerance::failover_share(deployment, store).or(tolerance::drain_share(deployment).filter(covers));
        Tolerance { share, ..base }
    }

    fn size_problem(&self, members: u32) -> Option<String> {
        (members != 1).then(|| format!("a single Redis has one member, not {members}"))
    }

    fn settings<'a>(&self, _: OverlayContract<'a>, store: &'a Store) -> Vec<Setting<'a>> {
        settings::append_only_settings(self.append_only, store)
    }

    /// A store that the contract lists has replicas only if its entry names additional members.
    fn replicated(&self, _: OverlayContract<'_>, store: &Store) -> Option<&dyn Replicated> {
        (self.replicas > 0 || (!store.is_inferred() && !store.others.is_empty())).then_some(self)
    }
}

impl Driver for Sentinel {
    common_methods!();

    fn kind(&self) -> StoreKind {
        StoreKind { is_indirect: true, ..kind() }
    }

    /// Any replica may be promoted, so a write counts as confirmed only once all have it.
    fn client(&self, connection: &Connection<'_>) -> ClientSpec {
        let mut spec = client(connection);
        if !connection.is_proxied {
            spec.variables.push(("REDIS_SENTINEL_ADDRESSES", connection.endpoints.join(",")));
        }
        ClientSpec { settings: Some(json!({"prefix": connection.session, "wait_replicas": self.replicas})), ..spec }
    }

    fn follows_addresses(&self) -> bool {
        true
    }

    fn tolerance(&self, deployment: OverlayContract<'_>, store: &Store) -> Tolerance {
        replicated(deployment, store, self.replicas, self.down_after.unwrap_or(tolerance::DETECTS_AFTER))
    }

    fn confirms_by_replica(&self) -> bool {
        self.append_only
    }

    fn replicated(&self, _: OverlayContract<'_>, _: &Store) -> Option<&dyn Replicated> {
        Some(self)
    }

    fn size_problem(&self, members: u32) -> Option<String> {
        let replicas = self.replicas;
        (replicas == 0 || members.checked_sub(1) != Some(replicas)).then(|| {
            format!("`replicas` is {replicas}, and must be at least 1 and one less than the {members} members")
        })
    }

    fn settings<'a>(&self, _: OverlayContract<'a>, store: &'a Store) -> Vec<Setting<'a>> {
        settings::append_only_settings(self.append_only, store)
    }
}

/// The tolerance of a Redis in which each primary has this number of `replicas`.
fn replicated(deployment: OverlayContract<'_>, store: &Store, replicas: u32, detects_after: Duration) -> Tolerance {
    Tolerance {
        replicas: (replicas > 0).then(|| tolerance::asynchronous(deployment, store, detects_after)),
        share: tolerance::failover_share(deployment, store),
        ..tolerance::without_replicas(store)
    }
}

fn client(connection: &Connection<'_>) -> ClientSpec {
    let scheme = if connection.store.client_tls.is_some() { "rediss" } else { "redis" };
    let (host, port) = connection.host_and_port();
    ClientSpec {
        variables: vec![("REDIS_URL", format!("{scheme}://{host}:{port}"))],
        password: Some("REDIS_PASSWORD"),
        tls: Some("REDIS"),
        settings: Some(json!({"prefix": connection.session})),
    }
}
