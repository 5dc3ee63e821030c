//! Works out what a scenario has tested of each workload, based on the clients that ran, the faults and the results.

use crate::context::{DeploymentContext, ResultContext};
use gauntlet_checks::kinds::PVC_USED;
use gauntlet_cluster::images;
use gauntlet_findings::Outcome;
use gauntlet_histories::history::OperationGroup;
use gauntlet_manifests::container::Container;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_manifests::resolved_image::ResolvedImage;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests, stores};
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::own_client::OwnClient;
use gauntlet_recording::coverage::{Coverage, Data, Gap, Program, Requests};
use gauntlet_recording::{CheckResult, Observations, Subject};
use gauntlet_stores::confirmed::Confirmed;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The names of the checks that compare the data in a store or an API with the writes that it acknowledged.
const READ_BACK: [&str; 9] = [
    "acknowledged-writes",
    "data-kept",
    "data-restored",
    "messages-intact",
    "no-job-lost",
    "records-kept",
    "replicated-writes",
    "revisions-kept",
    "updates-kept",
];

/// The names of the checks that look for wrong values, such as stale, duplicated or corrupted ones, in what clients
/// read.
const INTEGRITY: [&str; 8] = [
    "no-job-duplicated",
    "no-unknown-values",
    "reads-current",
    "records-current",
    "records-intact",
    "records-linearizable",
    "records-once",
    "records-stay-deleted",
];

/// Returns what the scenario has tested, with one entry for each workload that ran on its cluster.
pub(crate) fn of_scenario(ctx: &ResultContext, seen: &Observations) -> Vec<Coverage> {
    let rendered = Manifest::rendered(ctx.deployed_objects());
    let manifests = Manifests::new(&rendered);
    let running = ctx.confirmed.get().map(Confirmed::with_unusable);
    let planned = ctx.overlay_contract();
    let facts = ScenarioFacts {
        deployment: OverlayContract { contract: running.as_ref().unwrap_or(planned.contract), ..planned },
        manifests: &manifests,
        endpoints: &ctx.endpoints,
        clients: &ctx.clients.lock(),
        requested: &ctx.requested.lock(),
        seen,
    };
    let has_run = |workload: &&Workload<'_>| workload.kind != "CronJob" && workload.initial_replicas() > 0;
    let programs =
        |workload: &Workload<'_>| workload.all_containers().map(|container| program(ctx, container)).collect();
    let unlabelled_pods =
        manifests.unusable.iter().map(|(workload, _)| workload).filter(|workload| workload.kind == "Pod");
    manifests
        .workloads
        .iter()
        .chain(unlabelled_pods)
        .filter(has_run)
        .map(|workload| facts.coverage(workload, programs(workload)))
        .collect()
}

fn program(ctx: &DeploymentContext, container: &Value) -> Program {
    match ctx.deployed_release().system.resolved_images.get(container["image"].as_str().unwrap_or_default()) {
        _ if images::is_substitute(container, &ctx.release.system.contract.images) => Program::Stub,
        Some(ResolvedImage::Packaged { .. }) => Program::Packaged,
        _ => Program::Real,
    }
}

/// The kinds of the faults that took effect on a workload.
pub(crate) fn faults_on(observations: &Observations, namespace: &str, workload: &str) -> BTreeSet<String> {
    let proven =
        observations.faults.iter().filter(|fault| fault.effect.is_shown()).filter_map(|fault| fault.interval.as_ref());
    let on_workload = proven.filter(|fault| {
        fault.targets.iter().any(|target| target.namespace == namespace && target.workload == workload)
    });
    on_workload.map(|fault| fault.kind.clone()).collect()
}

/// What has happened in a scenario.
struct ScenarioFacts<'a> {
    deployment: OverlayContract<'a>,
    manifests: &'a Manifests<'a>,
    endpoints: &'a [Endpoint],
    /// The names of the clients that ran, each with the groups of its operations, such as the Services that it called.
    clients: &'a BTreeMap<String, BTreeSet<OperationGroup>>,
    /// The operation groups in which a client sent a request, as opposed to only opening a connection.
    requested: &'a BTreeSet<OperationGroup>,
    seen: &'a Observations,
}

impl<'a> ScenarioFacts<'a> {
    fn coverage(&self, workload: &'a Workload<'a>, programs: BTreeSet<Program>) -> Coverage {
        let writers = self.writers(workload);
        let faults = faults_on(self.seen, workload.namespace, workload.name);
        let mut requests: BTreeSet<Requests> =
            writers.iter().filter(|(name, _)| self.clients.contains_key(**name)).map(|(_, kind)| *kind).collect();
        let was_at_risk = !requests.is_empty() && !faults.is_empty();
        let requested_endpoints =
            self.endpoints.iter().filter(|endpoint| self.was_asked(endpoint) && is_behind(workload, endpoint));
        requests.extend(requested_endpoints.map(|endpoint| self.requests_to(endpoint)));
        let proxies = || self.deployment.stores().flat_map(|store| &store.proxies);
        let workload_proxies = || proxies().filter(|proxy| proxy.workload == workload.name);
        requests.extend(
            workload_proxies().any(|proxy| self.clients.contains_key(&proxy.client)).then_some(Requests::Writes),
        );
        let is_involved_in_store = self.deployment.stores().any(|store| store.involves(workload.name));
        let assists_store = writers.is_empty() && (is_involved_in_store || workload_proxies().next().is_some());
        let held = self.held_data(workload, &writers).filter(|_| !assists_store);
        let data = self.checked_data(workload, &writers).or(was_at_risk.then_some(Data::LossNotJudged)).or(held);
        let is_unwritten =
            writers.is_empty() && !assists_store && workload.is_serving() && programs != [Program::Stub].into();
        let gaps = [
            (Gap::Stub, programs.contains(&Program::Stub)),
            (Gap::NoDriver, is_unwritten && held.is_some()),
            (Gap::NoRecords, is_unwritten && held.is_none() && self.lacks_records(workload)),
        ];
        Coverage {
            namespace: workload.namespace.to_owned(),
            workload: workload.name.to_owned(),
            programs,
            requests,
            data: data.into_iter().collect(),
            faults,
            gaps: gaps.into_iter().filter_map(|(gap, applies)| applies.then_some(gap)).collect(),
        }
    }

    /// The clients that can write to the workload, by name.
    fn writers(&self, workload: &Workload<'a>) -> BTreeMap<&'a str, Requests> {
        let deployment = self.deployment;
        let is_this_workload = |name: &str| {
            name == workload.name
                && deployment.workload(name).is_some_and(|entry| entry.namespace.value == workload.namespace)
        };
        let stores = deployment.stores().filter(|store| store.workloads().any(is_this_workload));
        let pipelines = deployment.pipelines().filter(|pipeline| is_this_workload(&pipeline.workload.value));
        let records = deployment
            .records()
            .filter(|records| records.requests().any(|request| self.serves(workload, request.host())));
        let user_clients = deployment.entries::<OwnClient>().filter(|client| is_this_workload(&client.workload.value));
        stores
            .map(|store| (store.name.as_str(), Requests::Writes))
            .chain(pipelines.map(|pipeline| (pipeline.name.as_str(), Requests::Jobs)))
            .chain(records.map(|records| (records.name.as_str(), Requests::Records)))
            .chain(user_clients.map(|client| (client.name.as_str(), Requests::Records)))
            .collect()
    }

    fn serves(&self, workload: &Workload<'a>, host: &str) -> bool {
        let has_host_name = |service: &Manifest| {
            host == service.name()
                || format!(".{host}.").contains(&format!(".{}.{}.", service.name(), service.namespace()))
        };
        self.manifests.services(workload).any(has_host_name)
            || self.endpoints.iter().any(|endpoint| endpoint.host() == host && is_behind(workload, endpoint))
    }

    /// Whether clients sent requests to the endpoint. Clients that write data are ignored, because one of their
    /// operation groups may have the same name as the endpoint.
    fn was_asked(&self, endpoint: &Endpoint) -> bool {
        let group = OperationGroup::Service(endpoint.name.clone());
        self.clients.iter().any(|(client, groups)| {
            groups.contains(&group) && *client != endpoint.name && self.deployment.store(client).is_none()
        })
    }

    fn requests_to(&self, endpoint: &Endpoint) -> Requests {
        let has_only_connected = !self.requested.contains(&OperationGroup::Service(endpoint.name.clone()));
        match endpoint.url.split("://").next() {
            Some("tcp") if has_only_connected || endpoint.suggested_url.is_none() => Requests::Connections,
            Some("tcp" | "redis" | "nats") => Requests::Probes,
            _ if endpoint.is_from_contract => Requests::Urls,
            _ => Requests::Probes,
        }
    }

    fn lacks_records(&self, workload: &Workload<'a>) -> bool {
        let writes = self.deployment.records().next().is_some() || self.deployment.pipelines().next().is_some();
        !writes && self.manifests.services(workload).next().is_some()
    }

    /// Returns the status of the workload's data for the case that no check has examined it. Returns `None` if nothing
    /// suggests that the workload holds data.
    fn held_data(&self, workload: &'a Workload<'a>, writers: &BTreeMap<&str, Requests>) -> Option<Data> {
        let has_pvc =
            workload.is_serving() && Container::all(self.manifests, workload).any(|container| container.has_pvc());
        let is_known =
            workload.is_serving() && stores::main_container(self.manifests, workload).is_some_and(stores::is_store);
        let is_store = is_known || writers.values().any(|kind| *kind == Requests::Writes);
        match is_store && !has_pvc {
            true => Some(Data::NoVolume),
            false => (has_pvc || !writers.is_empty()).then_some(Data::NotVerified),
        }
    }

    fn checked_data(&self, workload: &Workload<'_>, writers: &BTreeMap<&str, Requests>) -> Option<Data> {
        let data_status = |result: &CheckResult| {
            let subject = result.check.subject.as_ref().and_then(Subject::name)?;
            if result.check.is(PVC_USED) {
                return (subject == workload.name).then_some(Data::FilesOnly);
            }
            if writers.contains_key(subject) && INTEGRITY.contains(&result.check.id.name()) {
                return matches!(result.seen_outcome(), Outcome::Failed | Outcome::ExpectedFailure)
                    .then_some(Data::Wrong);
            }
            let is_read_back = writers.contains_key(subject) && READ_BACK.contains(&result.check.id.name());
            is_read_back.then(|| match result.seen_outcome() {
                Outcome::Passed => Data::Verified,
                Outcome::Failed | Outcome::Warning | Outcome::ExpectedFailure => Data::Lost,
                Outcome::Inconclusive | Outcome::Skipped => Data::LossNotJudged,
            })
        };
        self.seen.checks.iter().filter_map(data_status).max()
    }
}

fn is_behind(workload: &Workload<'_>, endpoint: &Endpoint) -> bool {
    let labels = workload.labels();
    let is_selected = endpoint.labels.iter().all(|(key, value)| labels.get(key.as_str()) == Some(&value.as_str()));
    workload.is_serving() && endpoint.namespace == workload.namespace && !endpoint.labels.is_empty() && is_selected
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::finding::AsExpected;
    use gauntlet_manifests::endpoint::endpoints;
    use gauntlet_model::Contract;
    use gauntlet_recording::Check;
    use serde_json::json;

    const RECORDS: &str =
        "records: [{name: notes, write: {post: 'http://web/{value}'}, read: {get: 'http://web/{value}'}}]";

    /// The coverage of the workload `web`, after the clients of Services and of `notes` have run.
    fn web(image: &str, contract: &str, checks: Vec<CheckResult>) -> Coverage {
        let pod =
            json!({"metadata": {"labels": {"app": "web"}}, "spec": {"containers": [{"name": "a", "image": image}]}});
        let objects = [
            json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "web"},
                "spec": {"selector": {"matchLabels": {"app": "web"}}, "template": pod}}),
            json!({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "web"},
                "spec": {"selector": {"app": "web"}, "ports": [{"port": 80}]}}),
        ];
        let rendered = Manifest::rendered(&objects);
        let manifests = Manifests::new(&rendered);
        let text = format!("name: shop\noverlays: {{base: {{path: ., default: true}}}}\n{contract}");
        let contract = Contract::parse_with("system.yaml", &text, &[]).unwrap();
        let asked = [OperationGroup::Service("web".into())].into();
        let scene = ScenarioFacts {
            deployment: contract.for_overlay(None).unwrap(),
            manifests: &manifests,
            endpoints: &endpoints(&objects),
            clients: &[("services".into(), asked), ("notes".into(), BTreeSet::new())].into(),
            requested: &BTreeSet::new(),
            seen: &Observations { checks, ..Observations::default() },
        };
        scene.coverage(&manifests.workloads[0], [Program::Real].into())
    }

    #[test]
    fn a_workload_to_which_nothing_writes_has_a_gap() {
        for (image, data, gap) in [("shop/web", None, Gap::NoRecords), ("mongo:8", Some(Data::NoVolume), Gap::NoDriver)]
        {
            let found = web(image, "", vec![]);
            assert_eq!(found.requests, [Requests::Connections].into());
            assert_eq!((found.data.last().copied(), found.gaps), (data, [gap].into()), "{image}");
        }
    }

    #[test]
    fn data_is_verified_only_by_reading_back_what_its_own_client_wrote() {
        for (name, client, outcome, expected) in [
            ("records-kept", "notes", Outcome::Passed, Data::Verified),
            ("records-kept", "notes", Outcome::ExpectedFailure, Data::Lost),
            ("records-intact", "notes", Outcome::Failed, Data::Wrong),
            ("records-kept", "notes", Outcome::Inconclusive, Data::LossNotJudged),
            ("records-kept", "others", Outcome::Passed, Data::NotVerified),
            ("client-recovers", "notes", Outcome::Passed, Data::NotVerified),
        ] {
            let result = Check::new("a", name, "p").about(Subject::client(client)).with_outcome(outcome, AsExpected);
            let found = web("shop/web", RECORDS, vec![result]);
            assert_eq!(found.requests, [Requests::Records, Requests::Connections].into());
            assert_eq!((found.data, found.gaps), ([expected].into(), [].into()), "{name} {client} {outcome:?}");
        }
    }
}
