//! The driver of JetStream.

use super::{DEFAULT_SYNC_INTERVAL, JetStream};
use crate::driver::client::{CONSUMER, ClientSpec, Connection};
use crate::driver::replicated::{LOST_QUORUM, Replicated};
use crate::driver::setting::{SYNC_INTERVAL, Setting};
use crate::driver::{Driver, Profile, tolerance};
use gauntlet_checks::input::Model;
use gauntlet_checks::judge::{DurableConsumer, Tolerance};
use gauntlet_findings::duration::HumanDuration;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::store::{StatusQuery, Store, StoreKind};
use serde_json::json;
use std::time::Duration;

const STATUS: &[StatusQuery] = &[
    StatusQuery::Http("/varz"),
    StatusQuery::Http("/jsz?streams=true&consumers=true&config=true"),
    StatusQuery::Http("/routez"),
    StatusQuery::Http("/healthz"),
];

/// What every client of NATS needs to connect.
pub(super) fn connection(target: &Connection<'_>) -> ClientSpec {
    ClientSpec {
        variables: vec![("NATS_URL", urls(target, &target.endpoints).join(","))],
        password: Some("GAUNTLET_NATS_PASSWORD"),
        tls: Some("NATS"),
        settings: None,
    }
}

fn urls(target: &Connection<'_>, endpoints: &[&str]) -> Vec<String> {
    let scheme = if target.store.client_tls.is_some() { "tls" } else { "nats" };
    endpoints.iter().map(|endpoint| format!("{scheme}://{endpoint}")).collect()
}

impl Driver for JetStream {
    fn profile(&self) -> Profile<'_> {
        Profile {
            protocol: "nats",
            model: Model::Messages,
            needs: super::needs,
            restores: &super::restore::Snapshots,
            credentials: &super::credentials::Rules,
            survey: self,
            test_data: self,
        }
    }

    fn kind(&self) -> StoreKind {
        StoreKind { image: "nats", status: STATUS, ..StoreKind::default() }
    }

    fn data_directory<'a>(&self, status: &'a str) -> Option<&'a str> {
        status.split_once("\"store_dir\"")?.1.split('"').nth(1)
    }

    fn client(&self, target: &Connection<'_>) -> ClientSpec {
        let mut endpoints = target.endpoints.clone();
        endpoints.sort_by_key(|endpoint| target.seed.derive(endpoint).0);
        let subject = target.subject();
        let consumer = target.consumes.then_some(CONSUMER);
        let order = urls(target, &endpoints);
        let mut spec = connection(target);
        spec.variables.push(("NATS_JS_REPLICAS", self.stream_replicas.to_string()));
        spec.settings =
            Some(json!({"stream": target.identifier, "subject": subject, "consumer": consumer, "order": order}));
        spec
    }

    fn synced_within(&self) -> Option<Duration> {
        match self.sync_interval.as_deref().unwrap_or(DEFAULT_SYNC_INTERVAL) {
            "always" => Some(Duration::ZERO),
            interval => HumanDuration::parse(interval).map(|interval| interval.0),
        }
    }

    fn tolerance(&self, deployment: OverlayContract<'_>, store: &Store) -> Tolerance {
        tolerance::with_consensus(deployment, store, self.stream_replicas)
    }

    fn replicated(&self, _: OverlayContract<'_>, _: &Store) -> Option<&dyn Replicated> {
        Some(self)
    }

    fn consumer(&self, deployment: OverlayContract<'_>, store: &Store) -> Option<DurableConsumer> {
        let replicated_within = deployment.consensus(&store.name.value)?.forgotten_acks_within.0;
        Some(DurableConsumer { name: CONSUMER.to_owned(), replicated_within, leads_alone_for: LOST_QUORUM })
    }

    fn votes(&self) -> bool {
        true
    }

    fn size_problem(&self, members: u32) -> Option<String> {
        let Self { servers, stream_replicas, .. } = *self;
        if stream_replicas > servers {
            return Some(format!("streams with {stream_replicas} replicas do not fit on {servers} servers"));
        }
        (servers != members).then(|| format!("{servers} servers are promised, but the workload has {members}"))
    }

    fn settings<'a>(&self, _: OverlayContract<'a>, store: &'a Store) -> Vec<Setting<'a>> {
        let setting = |expected: &String| Setting {
            read: |all, _| all.sync_interval(),
            ..Setting::new(SYNC_INTERVAL, "sync_interval", expected, DEFAULT_SYNC_INTERVAL, store.durability())
        };
        self.sync_interval.iter().map(setting).collect()
    }
}
