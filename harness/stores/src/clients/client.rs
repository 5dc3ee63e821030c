//! The load clients of a deployment, derived from the contract alone.

use crate::driver;
use gauntlet_checks::input::Model;
use gauntlet_checks::judge::DurableConsumer;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::objective::Pipeline;
use gauntlet_model::contract::own_client::OwnClient;
use gauntlet_model::contract::records::Records;
use gauntlet_model::contract::store::{Proxy, Store};
use gauntlet_recording::Seed;
use std::collections::BTreeMap;
use std::time::Duration;

/// A load client, identified by its target.
#[derive(Debug, Clone, Copy)]
pub enum Client<'a> {
    Store(&'a Store),
    /// A store client that uses only one endpoint, so that a network partition isolates the client together with that
    /// server.
    Pinned(&'a Store, &'a str),
    /// A client of a store that connects only to a proxy in front of it.
    Proxied(&'a Store, &'a Proxy),
    Jobs(&'a Pipeline),
    Records(&'a Records),
    /// A client program that the user supplies. Like the built-in records client, it writes and reads records.
    Own(&'a OwnClient),
    /// One client that sends requests to every Service.
    Services,
}

/// The name of the Services client.
pub use gauntlet_checks::experiment::facts::SERVICES;

impl<'a> Client<'a> {
    /// The clients that write: to each store, through its proxies, and through the application's own API.
    pub fn for_data(deployment: OverlayContract<'a>) -> Vec<Self> {
        let stores = deployment.stores().map(Self::Store);
        let proxied =
            deployment.stores().flat_map(|store| store.proxies.iter().map(move |proxy| Self::Proxied(store, proxy)));
        stores.chain(proxied).chain(Self::for_application(deployment)).collect()
    }

    /// The clients that use the application's own API.
    pub fn for_application(deployment: OverlayContract<'a>) -> Vec<Self> {
        deployment.pipelines().map(Self::Jobs).chain(Self::for_records(deployment)).collect()
    }

    /// The clients that write records.
    pub fn for_records(deployment: OverlayContract<'a>) -> Vec<Self> {
        deployment.records().map(Self::Records).chain(deployment.entries().map(Self::Own)).collect()
    }

    /// One pinned client for each endpoint of each message broker.
    pub fn pinned(deployment: OverlayContract<'a>) -> Vec<Self> {
        let stores = deployment.stores().filter(|store| driver::for_store(store).model() == Model::Messages);
        stores.flat_map(|store| store.endpoints.iter().map(|at| Self::Pinned(store, at.as_str()))).collect()
    }

    /// The target's name in the contract; for a pinned client, the first label of the endpoint's host name.
    pub fn name(&self) -> &'a str {
        match self {
            Self::Store(store) => &store.name.value,
            Self::Pinned(_, endpoint) => endpoint.split(['.', ':']).next().unwrap_or(endpoint),
            Self::Proxied(_, proxy) => &proxy.client,
            Self::Jobs(pipeline) => &pipeline.name.value,
            Self::Records(records) => &records.name.value,
            Self::Own(own) => &own.name.value,
            Self::Services => SERVICES,
        }
    }

    /// The name of the stream or table to which this client writes. Usually that is `fleet_identifier`. A client of a
    /// proxy adds a suffix, so that it reads back only its own writes.
    pub fn identifier(&self, fleet_identifier: &str) -> String {
        let proxies = self.store().into_iter().flat_map(|store| &store.proxies);
        match proxies.map(|proxy| proxy.client.as_str()).position(|name| name == self.name()) {
            Some(index) => format!("{fleet_identifier}_P{index}"),
            None => fleet_identifier.to_owned(),
        }
    }

    /// The store that this client uses.
    pub fn store(&self) -> Option<&'a Store> {
        match self {
            Self::Store(store) | Self::Pinned(store, _) | Self::Proxied(store, _) => Some(store),
            Self::Jobs(_) | Self::Records(_) | Self::Own(_) | Self::Services => None,
        }
    }

    /// The durable consumer with which this client reads back what it publishes, if its store is a cluster that
    /// supports one.
    pub fn consumer(&self, deployment: OverlayContract<'_>) -> Option<DurableConsumer> {
        let Self::Store(store) = self else { return None };
        driver::for_store(store).consumer(deployment, store)
    }

    /// Which kinds of operations this client's history contains.
    pub fn model(&self) -> Model {
        match self {
            Self::Store(store) | Self::Pinned(store, _) | Self::Proxied(store, _) => driver::for_store(store).model(),
            Self::Jobs(_) => Model::Jobs,
            Self::Records(_) | Self::Own(_) => Model::Records,
            Self::Services => Model::Requests,
        }
    }

    /// The argument of `agent client` that selects this kind of client.
    pub fn subcommand(&self) -> &'static str {
        match self {
            Self::Store(store) | Self::Pinned(store, _) | Self::Proxied(store, _) => {
                driver::for_store(store).protocol()
            }
            Self::Jobs(_) => "pipeline",
            Self::Records(_) | Self::Own(_) => "records",
            Self::Services => "services",
        }
    }

    /// The workload behind the client's target, according to the contract.
    pub fn workload(&self) -> Option<&'a str> {
        match self {
            Self::Store(store) | Self::Pinned(store, _) | Self::Proxied(store, _) => Some(&store.workload.value),
            Self::Jobs(pipeline) => Some(&pipeline.workload.value),
            Self::Own(own) => Some(&own.workload.value),
            Self::Records(_) | Self::Services => None,
        }
    }
}

/// The name and settings of one period of load. They are shared by a *fleet*, which is the set of clients that a
/// scenario runs together.
#[derive(Debug, Clone)]
pub struct Session {
    /// The fleet's name, unique on its cluster.
    pub fleet: String,
    pub load: Load,
    /// Determines the order of a client's server list.
    pub seed: Seed,
    /// How long an accepted job may take to finish, if the contract sets a limit.
    pub settled_within: Option<HumanDuration>,
    /// The endpoints to which the Services client sends requests.
    pub endpoints: Vec<Endpoint>,
    /// Service addresses, keyed by endpoint name or by the host in a record's URL. Clients connect by address, because
    /// cluster DNS is not part of the deployment under test.
    pub addresses: BTreeMap<String, String>,
    /// For each entry of the contract's `tokens`, the name and the value of the HTTP header that carries a valid token.
    pub tokens: BTreeMap<String, (String, String)>,
}

/// The request rate and the timeout of a fleet's clients.
#[derive(Debug, Clone, Copy)]
pub struct Load {
    /// Milliseconds between two operations of one worker of a client that writes.
    pub pause_ms: u64,
    /// If set, replaces the usual timeout of the Services client and of the records clients.
    pub timeout: Option<Duration>,
}

impl Load {
    /// A load in which each worker pauses `pause_ms` milliseconds between its reads, writes or jobs.
    pub const fn every_ms(pause_ms: u64) -> Self {
        Self { pause_ms, timeout: None }
    }

    /// At most twenty operations a second per worker.
    pub const USUAL: Self = Self::every_ms(50);

    /// Five operations a second per worker, for faults that last minutes.
    pub const LIGHT: Self = Self::every_ms(200);
}

impl Session {
    /// Creates a session that has no endpoints, addresses or tokens yet.
    pub fn new(fleet: &str, load: Load, seed: Seed) -> Self {
        Self {
            fleet: fleet.to_owned(),
            load,
            seed,
            settled_within: None,
            endpoints: vec![],
            addresses: BTreeMap::new(),
            tokens: BTreeMap::new(),
        }
    }

    /// The prefix of the keys written by every fleet whose name starts with `fleet`.
    pub fn prefix(fleet: &str) -> String {
        format!("gauntlet-{fleet}-")
    }

    /// The name under which a client records its history of operations, and from which it derives the keys that it
    /// writes.
    pub fn name(&self, client: &Client<'_>) -> String {
        Self::prefix(&self.fleet) + client.name()
    }

    /// The stream that the fleet's NATS client publishes to.
    pub fn stream(&self) -> String {
        format!("GAUNTLET_{}", self.fleet.to_uppercase().replace('-', "_"))
    }
}

/// A secret of the system that a client needs.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct SecretRef<'a> {
    pub namespace: &'a str,
    pub name: &'a str,
}

impl SecretRef<'_> {
    /// The name of the copy in the clients' namespace.
    pub fn copy_name(&self) -> String {
        format!("{}-{}", self.namespace, self.name)
    }
}

impl<'a> Client<'a> {
    /// A secret in the namespace of the client's target.
    pub fn secret(&self, deployment: OverlayContract<'a>, name: &'a str) -> SecretRef<'a> {
        let workload = self.workload().and_then(|name| deployment.workload(name));
        SecretRef { namespace: workload.map_or("default", |workload| &workload.namespace.value), name }
    }

    /// The secrets that the client needs.
    pub fn secrets(&self, deployment: OverlayContract<'a>) -> Vec<SecretRef<'a>> {
        let (tls, key) = match self {
            Self::Store(store) | Self::Pinned(store, _) | Self::Proxied(store, _) => {
                (store.client_tls.as_ref(), store.password.as_ref())
            }
            Self::Jobs(pipeline) => (None, pipeline.key.as_ref()),
            Self::Records(_) | Self::Own(_) | Self::Services => (None, None),
        };
        let names = tls.map(|tls| &tls.value).into_iter().chain(key.map(|key| &key.secret.value));
        names.map(|name| self.secret(deployment, name)).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_store_and_pipeline_of_the_overlay_gets_a_client() {
        let contract = crate::systems::load("cordum").unwrap().contract;
        let names = |overlay| -> Vec<String> {
            Client::for_data(contract.for_overlay(overlay).unwrap()).iter().map(|c| c.name().to_owned()).collect()
        };
        assert_eq!(names(None), ["redis", "nats", "jobs"]);
        assert_eq!(names(Some("base")), ["redis", "nats", "jobs"]);
    }
}
