//! Finds symptoms whose cause is empty or cannot be reverted, or that cannot appear on the object that is inspected.

use super::{RouteStatus, Sign, Symptom};
use gauntlet_core::contract::cause::{Cause, CauseKind};
use gauntlet_core::contract::check::Validation;
use gauntlet_core::contract::reference::Ref;
use gauntlet_core::contract::workload::{WorkloadEntry, WorkloadKind};

pub(super) fn symptom(validation: &mut Validation<'_>, entry: &Symptom) {
    validation.not_empty(&entry.symptom);
    if is_repeated(validation, entry) {
        validation.add(&entry.symptom, format!("a second symptom is called `{}`", entry.symptom.value));
    }
    match (&entry.cause, &entry.seen) {
        (Some(cause), _) => {
            object(validation, cause);
            cause.restarts.iter().for_each(|name| validation.workload(name));
            crate::mistake::validate(validation, cause);
            sign(validation, entry, cause);
        }
        (None, Sign::NodeNotReady) => {}
        (None, _) => {
            let message = "the symptom has no cause";
            validation.add_hinted(&entry.symptom, message, "only `node-not-ready` needs none: it stops a node");
        }
    }
    named(validation, &entry.seen);
}

/// Whether an earlier entry has the same symptom in one of the same overlays.
fn is_repeated(validation: &Validation<'_>, entry: &Symptom) -> bool {
    let overlays = validation.overlay_names(&entry.overlays);
    let earlier = validation.contract.entries::<Symptom>().iter().take_while(|other| !std::ptr::eq(*other, entry));
    let same = earlier.filter(|other| other.symptom.value == entry.symptom.value);
    same.flat_map(|other| validation.overlay_names(&other.overlays)).any(|overlay| overlays.contains(&overlay))
}

fn workload<'a>(validation: &Validation<'a>, name: &Ref) -> Option<&'a WorkloadEntry> {
    validation.contract.workloads.iter().find(|workload| workload.name.value == name.value)
}

/// The cause's object must be in the contract. Other kinds are looked up in the manifests when the scenario runs.
fn object(validation: &mut Validation<'_>, cause: &Cause) {
    let contract = validation.contract;
    if cause.kind.runs_pods() {
        let names: Vec<&str> = contract.workloads.iter().map(|workload| workload.name.as_str()).collect();
        validation.require_known("workload", &cause.name, &names);
    } else if cause.kind == CauseKind::Service {
        let services: Vec<&str> =
            contract.workloads.iter().filter_map(|workload| workload.service.as_deref()).collect();
        validation.require_known("Service of a workload", &cause.name, &services);
    } else if cause.kind == CauseKind::Ingress {
        let ingresses: Vec<&str> = contract.ingresses.iter().map(|ingress| ingress.name.as_str()).collect();
        validation.require_known("Ingress", &cause.name, &ingresses);
    }
}

/// Whether the symptom can show on what the cause changes or restarts.
fn sign(validation: &mut Validation<'_>, entry: &Symptom, cause: &Cause) {
    let is_job = match &cause.restarts {
        Some(restarts) => workload(validation, restarts).is_some_and(|it| it.kind == WorkloadKind::Job),
        None => cause.kind == CauseKind::Job,
    };
    let runs_pods = cause.kind.runs_pods() || cause.restarts.is_some();
    let (shows, where_it_does) = match &entry.seen {
        Sign::Status(_)
        | Sign::NotReady
        | Sign::Restarted
        | Sign::HighCpu
        | Sign::ClaimPending
        | Sign::StaysPending => (runs_pods, "it shows on a workload: name one as the cause, or under `restarts`"),
        Sign::Unfinished => (is_job, "it shows on a Job: name one as the cause, or under `restarts`"),
        Sign::NoEndpoints | Sign::NotScraped => (cause.kind == CauseKind::Service, "it shows on a Service"),
        Sign::NotScaled => (cause.kind == CauseKind::HorizontalPodAutoscaler, "it shows on a HorizontalPodAutoscaler"),
        Sign::NodeNotReady => (false, "leave the cause out: a node is stopped"),
        Sign::Log(_) | Sign::RouteSilent(_) | Sign::RouteStatus(_) | Sign::JobsWait(_) => (true, ""),
    };
    if !shows {
        let message = format!("a {} does not show this symptom", cause.kind.as_str());
        validation.add_hinted(&entry.symptom, message, where_it_does);
    }
}

/// The objects that a sign refers to must be in the contract.
fn named(validation: &mut Validation<'_>, seen: &Sign) {
    let contract = validation.contract;
    match seen {
        Sign::Log(line) => {
            let names: Vec<&str> = contract.workloads.iter().map(|workload| workload.name.as_str()).collect();
            validation.require_known("workload", &line.workload, &names);
            if line.has.is_empty() {
                validation.add(&line.workload, "`has` must not be empty");
            }
        }
        Sign::RouteStatus(route) if !(502..=504).contains(&route.status) => {
            validation.add(&route.ingress, "`status` must be 502, 503 or 504");
        }
        Sign::RouteSilent(ingress) | Sign::RouteStatus(RouteStatus { ingress, .. }) => {
            let ingresses: Vec<&str> = contract.ingresses.iter().map(|ingress| ingress.name.as_str()).collect();
            validation.require_known("Ingress", ingress, &ingresses);
        }
        Sign::JobsWait(pipeline) => {
            let pipelines: Vec<&str> = contract.pipelines.iter().map(|pipeline| pipeline.name.as_str()).collect();
            validation.require_known("pipeline", pipeline, &pipelines);
            let mut with_key = contract.pipelines.iter().filter(|it| it.key.is_some());
            if with_key.any(|it| it.name.value == pipeline.value) {
                validation.add(pipeline, "this pipeline requires a key, but `jobs-wait` submits jobs without one");
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use crate::systems;

    const SHOP: &str = "
name: shop
title: A shop
document: none
overlays: {production: {path: deploy, default: true}}
promises: [{id: p, says: symptoms have causes, reference: README}]
prerequisites: {namespaces: [shop]}
workloads:
  - {name: web, kind: Deployment, namespace: shop, labels: {app: web}, replicas: 1, service: web}
  - {name: db, kind: StatefulSet, namespace: shop, labels: {app: db}, replicas: 2}
  - {name: init, kind: Job, namespace: shop, labels: {app: init}, replicas: 1}
troubleshooting:
";

    /// The validation errors of a contract with this entry; empty if it is valid.
    fn errors(entry: &str) -> String {
        let text = format!("{SHOP}  - {{symptom: s, promise: p, {entry}}}\n");
        systems::parse("system.yaml", &text).map_or_else(|problems| problems.to_string(), |_| String::new())
    }

    #[test]
    fn a_symptom_shows_on_what_its_cause_changes_or_restarts() {
        let cause = |kind: &str, name: &str, wrong: &str| {
            format!("cause: {{kind: {kind}, name: {name}, namespace: shop, {wrong}}}")
        };
        for (entry, expected) in [
            (format!("{}, seen: not-ready", cause("Deployment", "web", "spec: {a: 1}")), ""),
            (format!("{}, seen: not-ready", cause("Secret", "key", "data: {KEY: null}, restarts: web")), ""),
            (
                format!("{}, seen: not-ready", cause("Secret", "key", "data: {KEY: null}")),
                "a Secret does not show this",
            ),
            (format!("{}, seen: unfinished", cause("StatefulSet", "db", "spec: {replicas: 1}, restarts: init")), ""),
            (format!("{}, seen: unfinished", cause("Deployment", "web", "spec: {a: 1}")), "it shows on a Job"),
            (format!("{}, seen: not-scraped", cause("Service", "web", "metadata: {labels: {app: null}}")), ""),
            (format!("{}, seen: not-scaled", cause("Service", "web", "spec: {a: 1}")), "a Service does not show this"),
            ("seen: node-not-ready".to_owned(), ""),
            ("seen: not-ready".to_owned(), "the symptom has no cause"),
        ] {
            let errors = errors(&entry);
            assert!(errors.contains(expected) && errors.is_empty() == expected.is_empty(), "{entry}: {errors}");
        }
    }

    #[test]
    fn cause_must_be_revertible() {
        for (cause, expected) in [
            ("{kind: Deployment, name: web, namespace: shop}", "name no field that is wrong"),
            ("{kind: Deployment, name: web, namespace: shop, spec: {$patch: delete}}", "has a directive"),
            ("{kind: StatefulSet, name: db, namespace: shop, spec: {template: {a: 1}}}", "keeps a pod"),
            ("{kind: Secret, name: key, namespace: shop, data: {KEY: null}, restarts: db}", "keeps a pod"),
        ] {
            let errors = errors(&format!("cause: {cause}, seen: {{status: Pending}}"));
            assert!(errors.contains(expected), "{cause}: {errors}");
        }
    }
}
