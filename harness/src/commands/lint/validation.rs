//! Validates objects with an API server. The objects of several clusters are sent to the same server, unless the
//! objects of one cluster could change the answers for another.

use super::clusters::Cluster;
use gauntlet_cluster::validation::Validator;
use gauntlet_findings::Error;
use gauntlet_manifests::pod_template::service_account;
use gauntlet_manifests::{Manifest, list};
use gauntlet_model::lint::Refusals;
use gauntlet_provider_embedded::ControlPlane;
use gauntlet_report::lint::{Gap, GapKind};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};

/// The manifests that an API server refuses, each as its index with the server's message. Empty if `server` is `None`.
pub async fn ask(server: Option<ControlPlane>, manifests: &[Manifest]) -> Refusals {
    let Some(server) = server else { return Ok(vec![]) };
    let objects: Vec<Value> = manifests.iter().map(|manifest| manifest.object.clone()).collect();
    gauntlet_model::lint::refusals(&server.answers(&objects, None).await)
}

/// Records which objects of each cluster the API server refuses. Clusters that share a server may have objects of the
/// same name, because the server validates an object before it checks whether the name is taken.
///
/// # Errors
/// No API server was available.
pub async fn ask_for_all(server: ControlPlane, clusters: &mut [Cluster<'_>]) -> Result<(), Error> {
    let states: Vec<State<'_>> = clusters.iter().map(|cluster| State::new(&cluster.manifests)).collect();
    for batch in batches(&states) {
        let mut seen_objects = HashSet::new();
        let all = batch.iter().flat_map(|at| &clusters[*at].manifests);
        let distinct: Vec<Manifest> = all.filter(|manifest| seen_objects.insert(&manifest.object)).cloned().collect();
        let refused = ask(Some(server), &distinct).await?.into_iter();
        let refused: HashMap<&Value, String> = refused.map(|(at, message)| (&distinct[at].object, message)).collect();
        for at in batch {
            let cluster_manifests = clusters[at].manifests.iter().enumerate();
            clusters[at].refused = cluster_manifests
                .filter_map(|(at, manifest)| Some((at, refused.get(&manifest.object)?.clone())))
                .collect();
        }
    }
    Ok(())
}

/// The report entry which says that the input was not validated, because no API server was available.
pub fn gap(input: &str, error: Error) -> Gap {
    let error = error.hint("--rules-only needs no API server");
    Gap { kind: GapKind::Validation, application: input.to_owned(), file: input.to_owned(), line: 1, error }
}

/// The state that a cluster's objects create on an API server, and the state on which their validation depends. Each
/// piece of state is named by a *key*, such as `Namespace shop` or `node port 30080`.
#[derive(Default)]
struct State<'a> {
    /// For each key, the objects that define it.
    defined: BTreeMap<String, Vec<&'a Value>>,
    /// The keys on which the validation of the objects depends.
    used: BTreeSet<String>,
}

impl<'a> State<'a> {
    fn new(manifests: &'a [Manifest]) -> Self {
        let mut state = Self::default();
        for manifest in manifests {
            let claims = claims(manifest);
            state.used.extend(claims.iter().cloned().chain(needs(manifest)));
            for key in claims.into_iter().chain([format!("{} {}", manifest.kind(), manifest.name())]) {
                state.defined.entry(key).or_default().push(&manifest.object);
            }
        }
        state
    }

    /// Whether `other` defines a key that this cluster uses, and this cluster defines that key differently or not at
    /// all.
    fn is_changed_by(&self, other: &Self) -> bool {
        self.used.iter().any(|key| other.defined.get(key).is_some_and(|theirs| self.defined.get(key) != Some(theirs)))
    }
}

/// The server-wide resources that an object takes, such as a node port or the default PriorityClass.
fn claims(manifest: &Manifest) -> Vec<String> {
    let spec = &manifest.object["spec"];
    match manifest.kind() {
        "CustomResourceDefinition" => vec![format!("group {}", spec["group"].as_str().unwrap_or_default())],
        "PriorityClass" if manifest.object["globalDefault"] == true => vec!["default priority".to_owned()],
        "RuntimeClass" => vec!["runtimes".to_owned()],
        "Service" => {
            let ports = list(spec, "ports").map(|port| &port["nodePort"]).chain([&spec["healthCheckNodePort"]]);
            ports.filter_map(Value::as_u64).map(|port| format!("node port {port}")).collect()
        }
        _ => vec![],
    }
}

/// The state that an API server looks up when it admits the object.
fn needs(manifest: &Manifest) -> Vec<String> {
    if manifest.kind() != "Pod" {
        return vec![format!("group {}", manifest.group())];
    }
    let spec = &manifest.object["spec"];
    vec![
        format!("Namespace {}", manifest.namespace()),
        format!("ServiceAccount {}", service_account(spec)),
        format!("PriorityClass {}", spec["priorityClassName"].as_str().unwrap_or_default()),
        "runtimes".to_owned(),
    ]
}

/// Groups the clusters that can share an API server. Each group is a list of cluster indexes.
fn batches(states: &[State<'_>]) -> Vec<Vec<usize>> {
    let mut batches: Vec<Vec<usize>> = Vec::new();
    for (at, state) in states.iter().enumerate() {
        let fits = |other: &usize| !state.is_changed_by(&states[*other]) && !states[*other].is_changed_by(state);
        match batches.iter_mut().find(|batch| batch.iter().all(fits)) {
            Some(batch) => batch.push(at),
            None => batches.push(vec![at]),
        }
    }
    batches
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_manifests::yaml;

    #[test]
    fn clusters_share_a_server_unless_one_changes_the_answers_of_another() {
        let definition = "{kind: CustomResourceDefinition, spec: {group: a.example}}";
        let service = "{kind: Service, metadata: {name: web}, spec: {ports: [{nodePort: 30080}]}}";
        for (one, other, servers) in [
            ("{kind: Deployment, spec: {replicas: 1}}", "{kind: Deployment, spec: {replicas: 2}}", 1),
            (definition, definition, 1),
            (definition, "{apiVersion: a.example/v1, kind: Store}", 2),
            (service, service, 1),
            (service, &service.replace("web", "live-web"), 2),
            ("{kind: Pod}", "{kind: Namespace, metadata: {name: default}}", 2),
        ] {
            let clusters = [one, other].map(|text| Manifest::rendered(&yaml::parse_all("all.yaml", text).unwrap()));
            assert_eq!(
                batches(&clusters.each_ref().map(|cluster| State::new(cluster))).len(),
                servers,
                "{one} {other}"
            );
        }
    }
}
