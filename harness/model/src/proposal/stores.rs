//! Recognises data stores in manifests. Builds their entries and quorums for a proposed contract, and infers the stores
//! that a run tests.

use super::DRAIN;
use super::row::Row;
use crate::Contract;
use crate::contract::candidate::{Candidate, Redundancy};
use crate::contract::objective::Failover;
use crate::contract::section::Section;
use crate::contract::store::Inferred;
use gauntlet_findings::built_in_check;
use gauntlet_findings::problem::{Problem, Problems};
use gauntlet_manifests::container::{ConfigValue, Container, Source};
use gauntlet_manifests::endpoint::is_headless;
use gauntlet_manifests::image::without_tag;
use gauntlet_manifests::settings::Settings;
use gauntlet_manifests::stores::{self, Found, Known, main_container, program, quorum, recognise};
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests, list, pattern, pdb, secret_source, target_port, yaml};
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// The file name that messages show for inferred stores.
const INFERRED: &str = "the inferred stores";

/// The proposed entries for stores.
#[derive(Default)]
pub struct Proposed {
    pub stores: Vec<Row>,
    pub quorums: Vec<Row>,
    pub failover: Vec<Row>,
    pub consensus: Vec<Row>,
    /// Prerequisites that clients need.
    pub secrets: Vec<Row>,
    /// The id and text of each promise.
    pub promises: Vec<(String, String)>,
}

pub fn propose(manifests: &Manifests<'_>, sections: &[Section]) -> Proposed {
    let mut proposed = Proposed::default();
    for workload in &manifests.workloads {
        if let Some(found) = recognise(manifests, workload) {
            proposed.quorum(manifests, workload, &found);
        }
        if let Some(candidate) = candidate(manifests, workload, sections) {
            proposed.store(manifests, workload, &candidate);
        }
    }
    proposed
}

/// The store servers that a workload may run. An application's cache does not count unless a Service leads to it.
fn servers(manifests: &Manifests<'_>, workload: &Workload<'_>, sections: &[Section]) -> Vec<Candidate> {
    let has_members = matches!(workload.kind, "Deployment" | "StatefulSet" | "Pod") && workload.initial_replicas() > 0;
    let containers = Container::all(manifests, workload).filter(|_| has_members).enumerate();
    let candidates = containers.flat_map(|(index, container)| {
        let found = sections.iter().flat_map(move |section| (section.recognise)(&container));
        found.filter(move |store| {
            index == 0 || store.inferred.is_manager || !store.inferred.is_cache || !store.endpoints.is_empty()
        })
    });
    candidates.collect()
}

/// The store that a workload most likely runs. It is only a candidate until a run has confirmed it on a cluster.
pub fn candidate(manifests: &Manifests<'_>, workload: &Workload<'_>, sections: &[Section]) -> Option<Candidate> {
    let with_data = servers(manifests, workload, sections).into_iter().filter(|store| !store.inferred.is_manager);
    with_data.min_by_key(|store| (!store.inferred.is_named, store.inferred.is_cache))
}

/// Replaces the stores of a contract with those that the manifests suggest, each with the default objectives for
/// staying available. This includes managers: servers without data that choose the primary, such as Redis Sentinel. The
/// stores are not validated here: a run confirms them on its cluster.
///
/// # Errors
/// The inferred entry of a store is not valid for its kind of store.
pub fn infer_stores(contract: &mut Contract, manifests: &Manifests<'_>, sections: &[Section]) -> Result<(), Problems> {
    let mut rows = Vec::new();
    let mut inferences = Vec::new();
    contract.objectives.failover.clear();
    contract.objectives.consensus.clear();
    for workload in &manifests.workloads {
        let manager = servers(manifests, workload, sections).into_iter().find(|store| store.inferred.is_manager);
        for candidate in candidate(manifests, workload, sections).into_iter().chain(manager) {
            let mut row = entry(workload, &candidate).into_value();
            if candidate.inferred.is_manager {
                row["name"] = format!("{}-manager", workload.name).into();
            } else if let Some(redundancy) = &candidate.redundancy {
                add_default_objective(contract, workload.name, redundancy)?;
            }
            rows.push(row);
            inferences.push(Inferred { obstacle: candidate.obstacle, ..candidate.inferred });
        }
    }
    let text = json!({"stores": rows}).to_string();
    let document = yaml::Document::parse(INFERRED, &text).map_err(|problem| Problems(vec![*problem]))?;
    contract.stores = document.read_list("stores").map_err(|problem| Problems(vec![*problem]))?;
    contract.stores.iter_mut().zip(inferences).for_each(|(store, inferred)| store.inferred = Some(inferred));
    for section in sections.iter().filter(|section| section.key == "stores") {
        (section.read)(&document, contract).map_err(|problem| Problems(vec![*problem]))?;
    }
    Ok(())
}

/// Gives a store the default failover or consensus objective. The objective's promise is the built-in check that the
/// store keeps serving.
///
/// # Errors
/// The limits in `redundancy` are not valid for that kind of objective.
pub fn add_default_objective(contract: &mut Contract, store: &str, redundancy: &Redundancy) -> Result<(), Problems> {
    let (Redundancy::Failover(limits) | Redundancy::Consensus(limits)) = redundancy;
    let named = [("store", json!(store)), ("promise", json!(built_in_check::SERVES.id))];
    let text = limits.iter().cloned().chain(named).collect::<Value>().to_string();
    let into_problems = |problem: Box<Problem>| Problems(vec![*problem]);
    let document = yaml::Document::parse(INFERRED, &text).map_err(into_problems)?;
    let objectives = &mut contract.objectives;
    match redundancy {
        Redundancy::Failover(_) => {
            objectives.failover.push(Failover { is_inferred: true, ..document.read().map_err(into_problems)? })
        }
        Redundancy::Consensus(_) => objectives.consensus.push(document.read().map_err(into_problems)?),
    }
    Ok(())
}

/// Contract endpoints for the Services of stores whose protocol Gauntlet's clients speak. A headless Service gets an
/// endpoint only if no Service with a cluster IP leads to the same port. If there is such a Service, the headless
/// Service exists only to let the servers find each other.
pub fn endpoints(manifests: &Manifests<'_>) -> Vec<Value> {
    let mut entries = Vec::new();
    for workload in manifests.workloads.iter().filter(|workload| workload.is_serving()) {
        let uses_tls = Settings::from_workload(manifests, workload).has("tls");
        for container in workload.containers() {
            let Some((scheme, port)) = stores::protocol(container).filter(|_| !uses_tls) else { continue };
            let service_endpoints = |service: &Manifest| {
                let mut ports = list(&service.object["spec"], "ports");
                let service_port_number = ports
                    .find(|service_port| workload.port(target_port(service_port)) == Some(port))?["port"]
                    .as_u64()?;
                let is_unique = manifests.named("Service", service.name()).nth(1).is_none();
                let url = format!("{scheme}://{}.{}.svc:{service_port_number}", service.name(), service.namespace());
                is_unique.then(|| json!({"url": url}))
            };
            let with_cluster_ip = manifests.services(workload).filter(|service| !is_headless(service));
            let mut found: Vec<Value> = with_cluster_ip.filter_map(service_endpoints).collect();
            if found.is_empty() {
                found.extend(manifests.services(workload).filter_map(service_endpoints));
            }
            entries.extend(found);
        }
    }
    entries
}

/// Namespaces and names of the Services whose pods are servers of a known store. Clients of such stores retry by
/// themselves.
pub fn services_of_stores(objects: &[Value]) -> BTreeSet<(String, String)> {
    let manifests = Manifest::rendered(objects);
    let manifests = Manifests::new(&manifests);
    let stores = manifests.workloads.iter().filter(|workload| is_store(&manifests, workload));
    let services = stores.flat_map(|workload| manifests.services(workload).collect::<Vec<&Manifest>>());
    services.map(|service| (service.namespace().to_owned(), service.name().to_owned())).collect()
}

/// Whether a workload's main container is a store. A cache sidecar does not count.
pub fn is_store(manifests: &Manifests<'_>, workload: &Workload<'_>) -> bool {
    main_container(manifests, workload).is_some_and(stores::is_store)
}

/// Removes the inferred endpoints whose servers are replaced by stubs, since a stub only listens on ports and does not
/// speak the store's protocol.
pub fn remove_replaced(contract: &mut Contract, manifests: &Manifests<'_>) {
    let is_replaced = |container: &Value| {
        let name = without_tag(container["image"].as_str().unwrap_or_default());
        contract.images.iter().any(|image| image.stub().is_some() && pattern::matches(&image.name, name))
    };
    for workload in &manifests.workloads {
        let store = recognise(manifests, workload).map(|found| found.container);
        if workload
            .containers()
            .filter(|container| stores::protocol(container).is_some())
            .chain(store)
            .any(&is_replaced)
        {
            let is_own_service = |name: &str| manifests.services(workload).any(|service| service.name() == name);
            contract
                .endpoints
                .retain(|endpoint| !(endpoint.is_inferred && endpoint.service().is_some_and(is_own_service)));
        }
    }
}

impl Proposed {
    fn quorum(&mut self, manifests: &Manifests<'_>, workload: &Workload<'_>, found: &Found<'_>) {
        let replicas = workload.replicas();
        let (min_members, quorum_size, because) = quorum(&found.known, replicas, program(found.container));
        if replicas < min_members {
            return;
        }
        let row = Row::new(workload.manifest.origin())
            .with("workload", workload.name)
            .with("minReady", quorum_size)
            .with("because", because)
            .with("promise", DRAIN);
        let too_low_minimum =
            pdb::minimum_available(manifests, workload).filter(|min_available| *min_available < quorum_size);
        let unclear = match &found.known {
            Known::Unclear(why) => Some(why.clone()),
            _ => None,
        };
        self.quorums.push(row.off_if(unclear.or_else(|| {
            too_low_minimum.map(|min_available| {
                format!(
                    "a PodDisruptionBudget allows its ready pods to drop to {min_available}, so either the PDB or this \
                     quorum is wrong"
                )
            })
        })));
    }

    fn store(&mut self, manifests: &Manifests<'_>, workload: &Workload<'_>, candidate: &Candidate) {
        let name = workload.name;
        let row = entry(workload, candidate);
        let password =
            candidate.password.as_ref().map(|configured| password(manifests, workload, configured)).transpose();
        let (password, secret) = match (omission(candidate), password) {
            (Some(why), _) | (_, Err(why)) => return self.stores.push(row.off(why)),
            (None, Ok(password)) => password.unzip(),
        };
        let (topic, says) = match candidate.redundancy {
            None => ("store", format!("Writes that {name} acknowledged are not lost")),
            Some(Redundancy::Failover(_)) => {
                ("failover", format!("A replica of {name} takes over from a lost primary, and data stays available"))
            }
            Some(Redundancy::Consensus(_)) => (
                "consensus",
                format!("{name} keeps serving without one of its members, and acknowledges nothing without a majority"),
            ),
        };
        let id = format!("{topic}.{name}");
        self.secrets.extend(secret.flatten());
        self.stores.push(row.with("password", password).with("promise", id.clone()));
        self.objective(workload, candidate, &id);
        self.promises.push((id, says));
    }

    fn objective(&mut self, workload: &Workload<'_>, candidate: &Candidate, promise: &str) {
        let (rows, limits) = match &candidate.redundancy {
            Some(Redundancy::Failover(limits)) => (&mut self.failover, limits),
            Some(Redundancy::Consensus(limits)) => (&mut self.consensus, limits),
            None => return,
        };
        let row = Row::new(workload.manifest.origin()).with("store", workload.name);
        let row = limits.iter().fold(row, |row, (key, value)| row.with(key, value.clone()));
        rows.push(row.with("promise", promise).with("unconfirmed", true));
    }
}

fn entry(workload: &Workload<'_>, candidate: &Candidate) -> Row {
    Row::new(workload.manifest.origin())
        .with("name", workload.name)
        .with("kind", candidate.kind.clone())
        .with("workload", workload.name)
        .with("port", candidate.port)
        .with("endpoints", candidate.endpoints.clone())
        .with("cli", (!candidate.cli.is_empty()).then(|| candidate.cli.clone()))
        .with("initJob", candidate.init_job.clone())
}

/// Why the candidate is proposed only as a comment.
fn omission(candidate: &Candidate) -> Option<String> {
    let Candidate { inferred, port, .. } = candidate;
    let is_on_port =
        candidate.is_indirect || candidate.endpoints.iter().all(|endpoint| endpoint.ends_with(&format!(":{port}")));
    let reasons = [
        (inferred.is_cache && !inferred.is_named, "only its port suggests a store, so it may be a proxy"),
        (inferred.is_cache && candidate.redundancy.is_none(), "it has no PVC, so its data is lost with its pod"),
        (!is_on_port, "its Service has another port than its pods"),
    ];
    let first_reason = reasons.into_iter().find_map(|(applies, why)| applies.then(|| why.to_owned()));
    candidate.obstacle.clone().or_else(|| candidate.doubt.clone()).or(first_reason)
}

/// The `password` field of a store's entry. If the manifests have the password in plain text, also returns the entry of
/// a Secret to create for it.
fn password(
    manifests: &Manifests<'_>,
    workload: &Workload<'_>,
    configured: &ConfigValue,
) -> Result<(Value, Option<Row>), String> {
    let sources = secret_source::sources(manifests);
    let is_in_manifests = |name: &str| {
        manifests.has("Secret", workload.namespace, name)
            || sources.iter().any(|source| (source.namespace, source.name) == (workload.namespace, name))
    };
    match (&configured.source, &configured.text) {
        (Source::Secret { name, key }, _) if is_in_manifests(name) => {
            Ok((json!({"secret": name, "key": key, "inManifests": true}), None))
        }
        (Source::Secret { name, key }, _)
            if workload.needs().iter().any(|need| need.name == name && need.key == Some(key)) =>
        {
            Ok((json!({"secret": name, "key": key}), None))
        }
        (Source::Plain, Some(text)) => {
            let name = format!("{}-gauntlet", workload.name);
            let row = Row::new(workload.manifest.origin()).with("name", name.clone());
            let row = row.with("namespace", workload.namespace).with("values", json!({"password": {"literal": text}}));
            Ok((json!({"secret": name, "key": "password"}), Some(row)))
        }
        _ => Err("no key of a Secret has only its password: add `password: {secret: NAME, key: KEY}`".to_owned()),
    }
}
