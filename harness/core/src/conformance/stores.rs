//! Store settings: when data is synced to disk, and when a member is considered failed. This module compares the values
//! in the manifests; a running server reports its own.

use super::{Comparison, Context};
use crate::check::{CheckKind, CheckResult, Subject};
use crate::check_kinds;
use crate::contract::Deployment;
use crate::contract::model::Ref;
use crate::contract::store::{Store, StoreKind};
use crate::duration::HumanDuration;
use crate::manifests::workload::Workload;
use crate::proposal::{self, NODE_TIMEOUT_MS, Settings};

check_kinds! {
    APPEND_ONLY_FILE = "append-only-file", "append only file of {subject} as promised",
        "{subject} is not deployed as promised: {finding}";
    NODE_TIMEOUT = "node-timeout", "node timeout of {subject} as promised",
        "{subject} is not deployed as promised: {finding}";
    SYNC_INTERVAL = "sync-interval", "sync interval of {subject} as promised",
        "{subject} is not deployed as promised: {finding}";
}

/// A server setting that the contract specifies for a store.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Setting<'a> {
    /// The name of its check.
    pub check: CheckKind,
    /// The server's name for the setting.
    pub name: &'static str,
    pub expected: String,
    pub promise: Option<&'a Ref>,
    /// The server's value where its configuration has none.
    default: String,
    /// Another value that keeps the promise.
    stricter: Option<&'static str>,
    /// A Redis directive that must be `yes` for the setting to have an effect.
    enabled_by: Option<&'static str>,
}

impl Setting<'_> {
    /// Whether a value from the server or its configuration equals the expected one, or is stricter.
    pub fn is_met_by(&self, found: &str) -> bool {
        let same_time =
            || HumanDuration::parse(found).is_some_and(|it| Some(it) == HumanDuration::parse(&self.expected));
        let is_stricter = self.stricter.is_some_and(|value| found.eq_ignore_ascii_case(value));
        found.eq_ignore_ascii_case(&self.expected) || same_time() || is_stricter
    }
}

/// The settings that the contract specifies for a store. A Redis with `appendOnly: false` may still write an
/// append-only file.
pub fn settings<'a>(deployment: Deployment<'a>, store: &'a Store) -> Vec<Setting<'a>> {
    let setting = |check, name, expected: &str, default: &str| Setting {
        check,
        name,
        expected: expected.to_owned(),
        promise: store.durability(),
        default: default.to_owned(),
        stricter: None,
        enabled_by: None,
    };
    let append_only = || {
        // `StoreKind::synced_within` relies on this interval.
        let sync = setting(SYNC_INTERVAL, "appendfsync", "everysec", "everysec");
        [
            setting(APPEND_ONLY_FILE, "appendonly", "yes", "no"),
            Setting { stricter: Some("always"), enabled_by: Some("appendonly"), ..sync },
        ]
    };
    match &store.kind {
        StoreKind::RedisCluster { append_only: writes_log, node_timeout_ms, .. } => {
            let failover = deployment.failover(&store.name.value).map(|failover| &failover.promise);
            let (expected, default) = (node_timeout_ms.to_string(), NODE_TIMEOUT_MS.to_string());
            let timeout = Setting {
                promise: failover.or(store.promise.as_ref()),
                ..setting(NODE_TIMEOUT, "cluster-node-timeout", &expected, &default)
            };
            writes_log.then(append_only).into_iter().flatten().chain([timeout]).collect()
        }
        StoreKind::Redis { append_only: writes_log } => writes_log.then(append_only).into_iter().flatten().collect(),
        StoreKind::NatsJetstream { sync_interval, .. } => sync_interval
            .iter()
            .map(|expected| setting(SYNC_INTERVAL, "sync_interval", expected, proposal::SYNC_INTERVAL))
            .collect(),
        StoreKind::Postgres { .. } | StoreKind::Etcd => vec![],
    }
}

pub fn check(context: &Context<'_>) -> Vec<CheckResult> {
    let stores = context.deployment.stores().filter_map(|store| {
        let promised = context.deployment.workload(&store.workload.value)?;
        let place = (promised.namespace.as_str(), promised.name.as_str());
        let found = context.manifests.workloads.iter().find(|it| (it.namespace, it.name) == place)?;
        Some((store, found))
    });
    stores.flat_map(|(store, found)| of_store(context, store, found)).collect()
}

fn of_store(context: &Context<'_>, store: &Store, found: &Workload<'_>) -> Vec<CheckResult> {
    let configured = Settings::of(context.manifests, found);
    let is_on = |name| configured.directive(name).is_some_and(|value| value.eq_ignore_ascii_case("yes"));
    let settings = settings(context.deployment, store).into_iter().filter(|it| it.enabled_by.is_none_or(is_on));
    let results = settings.filter_map(|setting| {
        let value = match store.kind {
            StoreKind::NatsJetstream { .. } => configured.sync_interval(),
            _ => configured.directive(setting.name),
        };
        // A setting that the manifests lack may be in a Secret or a custom image.
        let value =
            value.map(str::to_owned).or_else(|| is_known(found, &configured).then(|| setting.default.clone()))?;
        let mut comparison = Comparison::default();
        comparison.expect(setting.name, setting.is_met_by(&value), setting.expected.as_str(), value);
        context.result(setting.check, Subject::workload(found.name), setting.promise, comparison)
    });
    results.collect()
}

/// Whether the documented server defaults apply to settings that the manifests lack.
fn is_known(workload: &Workload<'_>, configured: &Settings) -> bool {
    let mut images = workload.containers().filter_map(|container| container["image"].as_str());
    configured.are_whole() && images.all(proposal::is_at_hand)
}
