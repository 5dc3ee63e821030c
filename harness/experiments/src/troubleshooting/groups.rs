//! Groups symptoms that do not interfere, so that they are produced and awaited concurrently. Pure.

use super::section::{RouteStatus, Sign, Symptom};
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::cause::CauseKind;
use gauntlet_core::contract::store::Store;
use std::collections::BTreeSet;

/// Maximum group size. Each symptom may add a pod, which must fit in the quotas.
const AT_ONCE: usize = 3;

/// Groups of symptoms, each in the order of the contract. Those that affect everything come last, by themselves.
pub fn groups(deployment: Deployment<'_>) -> Vec<Vec<&Symptom>> {
    let (alone, others): (Vec<&Symptom>, Vec<&Symptom>) =
        deployment.entries::<Symptom>().partition(|it| is_alone(deployment, it));
    let mut groups: Vec<(BTreeSet<&str>, Vec<&Symptom>)> = Vec::new();
    for symptom in others {
        let touched = touched(deployment, symptom);
        let has_room = groups.iter().position(|(taken, group)| group.len() < AT_ONCE && taken.is_disjoint(&touched));
        match has_room {
            Some(place) => {
                groups[place].0.extend(touched);
                groups[place].1.push(symptom);
            }
            None => groups.push((touched, vec![symptom])),
        }
    }
    groups.into_iter().map(|(_, group)| group).chain(alone.into_iter().map(|symptom| vec![symptom])).collect()
}

/// Whether a symptom affects other workloads: it stops a node or changes a store's StatefulSet, Service or init Job.
fn is_alone(deployment: Deployment<'_>, symptom: &Symptom) -> bool {
    let Some(cause) = &symptom.cause else { return true };
    let is_of_store = |store: &Store| match cause.kind {
        CauseKind::Service => {
            let service = deployment.workload(&store.workload).and_then(|workload| workload.service.as_deref());
            !cause.spec.is_null() && service == Some(cause.name.as_str())
        }
        CauseKind::Job => {
            !cause.creates.is_empty() && store.init_job.as_ref().is_some_and(|job| job.value == cause.name.value)
        }
        _ => false,
    };
    cause.kind == CauseKind::StatefulSet || deployment.stores().any(is_of_store)
}

/// The names of workloads and other objects that a cause changes or a sign depends on.
fn touched<'a>(deployment: Deployment<'a>, symptom: &'a Symptom) -> BTreeSet<&'a str> {
    let mut touched = BTreeSet::new();
    if let Some(cause) = &symptom.cause {
        touched.insert(cause.name.as_str());
        touched.extend(cause.restarts.as_ref().map(|workload| workload.as_str()));
        let behind = deployment.workloads().filter(|it| it.service.as_deref() == Some(cause.name.as_str()));
        touched.extend(behind.filter(|_| cause.kind == CauseKind::Service).map(|workload| workload.name.as_str()));
    }
    match &symptom.seen {
        Sign::Log(line) => touched.extend([line.workload.as_str()]),
        Sign::RouteSilent(name) | Sign::RouteStatus(RouteStatus { ingress: name, .. }) => {
            let ingresses = deployment.ingresses().filter(|ingress| ingress.name.value == name.value);
            touched.extend(ingresses.flat_map(|ingress| &ingress.routes).map(|route| route.workload.as_str()));
        }
        Sign::JobsWait(name) => {
            for pipeline in deployment.pipelines().filter(|pipeline| pipeline.name.value == name.value) {
                touched.extend([&pipeline.workload].into_iter().chain(&pipeline.workers).map(|it| it.as_str()));
            }
        }
        _ => {}
    }
    touched
}

#[cfg(test)]
mod tests {
    use super::*;

    const SHOP: &str = "
name: shop
title: A shop
document: none
overlays: {production: {path: deploy, default: true}}
promises: [{id: p, says: symptoms have causes, reference: README}]
prerequisites: {namespaces: [shop]}
workloads:
  - {name: web, kind: Deployment, namespace: shop, labels: {app: web}, replicas: 1, service: web}
  - {name: api, kind: Deployment, namespace: shop, labels: {app: api}, replicas: 1}
  - {name: db, kind: StatefulSet, namespace: shop, labels: {app: db}, replicas: 2}
troubleshooting:
  - {symptom: node, seen: node-not-ready, promise: p}
  - {symptom: members, cause: {kind: StatefulSet, name: db, namespace: shop, spec: {replicas: 1}}, seen: {status: x}, promise: p}
  - {symptom: image, cause: {kind: Deployment, name: web, namespace: shop, spec: {a: 1}}, seen: {status: x}, promise: p}
  - {symptom: selector, cause: {kind: Service, name: web, namespace: shop, spec: {a: 1}}, seen: no-endpoints, promise: p}
  - {symptom: probe, cause: {kind: Deployment, name: api, namespace: shop, spec: {a: 1}}, seen: not-ready, promise: p}
";

    #[test]
    fn independent_symptoms_are_grouped_and_global_ones_run_alone() {
        let contract = crate::systems::parse("system.yaml", SHOP).unwrap();
        let groups = groups(contract.deployment(None).unwrap());
        let names: Vec<Vec<&str>> =
            groups.iter().map(|group| group.iter().map(|symptom| symptom.symptom.as_str()).collect()).collect();
        assert_eq!(names, [vec!["image", "probe"], vec!["selector"], vec!["node"], vec!["members"]]);
    }
}
