//! Collects what the checks of an experiment know about the deployment and its clients.

use crate::clients::environment::RECORDS_WAIT;
use crate::clients::{Client, Fleet};
use crate::experiments::certificate::section::Renewal;
use gauntlet_checks::experiment::facts::{Budget, Facts, StoreFacts};
use gauntlet_checks::status::PromisedValue;
use gauntlet_cluster::node_loss;
use gauntlet_engine::ScenarioContext;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_model::Situation;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::Subject;
use gauntlet_stores::driver::{self, Members, replicated};
use std::time::Duration;

/// The facts that need no clients.
pub(super) fn of_deployment(ctx: &ScenarioContext) -> Facts<'_> {
    let deployment = ctx.overlay_contract();
    let has_renewals = deployment.entries::<Renewal>().next().is_some();
    let single = ctx.endpoints.iter().filter(|endpoint| endpoint.replicas == 1 && !has_renewals);
    Facts {
        scenario: ctx.scenario,
        deployment,
        workers: ctx.cluster().workers().len(),
        zones: node_loss::zones(&ctx.view().snapshot(), ctx.cluster().workers()),
        services: vec![],
        served_during_renewals: single.map(|endpoint| endpoint.name.clone()).collect(),
        stores: vec![],
        subject: None,
        quorums: vec![],
        stream: String::new(),
        timeout: None,
        records_wait: RECORDS_WAIT,
    }
}

/// The facts once the clients run.
pub(super) fn with_clients<'a>(ctx: &'a ScenarioContext, fleet: &Fleet<'_>, timeout: Option<Duration>) -> Facts<'a> {
    let members = ctx.overlay_contract().stores().filter_map(|store| Members::new(ctx, store).ok());
    Facts {
        services: fleet.endpoints().iter().filter(|endpoint| has_cluster_ip(ctx, endpoint)).cloned().collect(),
        stores: members.map(|members| of_store(members, fleet)).collect(),
        stream: fleet.stream(),
        timeout,
        records_wait: timeout.unwrap_or(RECORDS_WAIT),
        ..of_deployment(ctx)
    }
}

/// The clients of a headless Service pick pods from DNS answers that may be cached, and an endpoint outside has its own
/// proxy.
fn has_cluster_ip(ctx: &ScenarioContext, endpoint: &Endpoint) -> bool {
    let mut services = ctx.deployed_objects().iter().filter(|object| object["kind"] == "Service");
    let is_headless = endpoint.is_headless
        || services.any(|service| {
            service["metadata"]["name"] == endpoint.service.as_str() && service["spec"]["clusterIP"] == "None"
        });
    endpoint.address.is_none() && !endpoint.is_outside() && !is_headless
}

fn of_store(members: Members<'_>, fleet: &Fleet<'_>) -> StoreFacts {
    let Members { ctx, store, workload } = members;
    let deployment = ctx.overlay_contract();
    let driver = driver::for_store(store);
    let surveyed = fleet.surveyed(&store.name).cloned().unwrap_or_default();
    let budget = match replicated::of(deployment, store) {
        Some(replicated) => replicated.budget(deployment, store, &surveyed.settings),
        None => Budget::of_failover(deployment.contract.steady_state.within.0),
    };
    let others = store.others.iter().map(|part| (part.workload.clone(), part.container.clone()));
    let pinned = store.endpoints.iter().map(|endpoint| Client::Pinned(store, endpoint).name().to_owned());
    let promise = replicated::promise(deployment, store);
    StoreFacts {
        name: store.name.value.clone(),
        namespace: members.namespace().to_owned(),
        workloads: [(workload.name.value.clone(), members.first_container().to_owned())]
            .into_iter()
            .chain(others)
            .collect(),
        election: replicated::election(deployment, store),
        model: driver.model(),
        protocol: driver.protocol(),
        promise: promise.to_owned(),
        failover_promise: promise.to_owned(),
        budget,
        rejoins_within: replicated::rejoins_within(deployment, store),
        surveyed,
        dependents: dependents(ctx.overlay_contract(), store),
        pinned: pinned.collect(),
        settings: promised_settings(members),
        streams: driver.test_data().streams().to_vec(),
    }
}

fn dependents(deployment: gauntlet_model::contract::OverlayContract<'_>, store: &Store) -> Vec<(String, Duration)> {
    let clients = Client::for_data(deployment);
    let limits = deployment.consensus(&store.name).into_iter().flat_map(|objective| &objective.unavailable_at_most);
    let present = limits.filter(|limit| clients.iter().any(|client| client.name() == limit.of.value));
    present.map(|limit| (limit.of.value.clone(), limit.window.0)).collect()
}

fn promised_settings(Members { ctx, store, workload }: Members<'_>) -> Vec<PromisedValue> {
    if store.is_inferred() {
        return vec![];
    }
    let settings = driver::for_store(store).settings(ctx.overlay_contract(), store).into_iter();
    let promised = settings.filter_map(|setting| {
        let check = ctx.check(setting.check, setting.promise?).about(Subject::workload(&workload.name.value));
        Some(PromisedValue {
            check: check.when(Situation::NoFault),
            name: setting.name.to_owned(),
            expected: setting.expected,
            stricter: setting.stricter.map(str::to_owned),
        })
    });
    promised.collect()
}
