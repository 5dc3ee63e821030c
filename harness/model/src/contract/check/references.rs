//! Finds dangling references and duplicate names.

use super::Validation;
use crate::contract::network::BUILTIN_PEERS;
use crate::contract::reference::Ref;
use gauntlet_findings::{built_in_check, suggest};
use gauntlet_manifests::yaml::Located;
use std::collections::BTreeSet;

pub(super) fn check(validation: &mut Validation<'_>) {
    unique(validation);
    overlays(validation);
    promises(validation);
    programs(validation);
    namespaces_and_prerequisites(validation);
    workloads(validation);
    scrape_targets(validation);
    stores(validation);
    secrets(validation);
}

fn names<'a>(items: impl IntoIterator<Item = &'a Located<String>>) -> Vec<&'a str> {
    items.into_iter().map(|name| name.value.as_str()).collect()
}

/// The name of an entry, and the overlays to which the entry applies. An empty list means all overlays.
type Name = (Located<String>, Vec<Ref>);

/// Reports entries that have the same name as an earlier entry of the same list, if both apply to the same overlay.
fn unique(validation: &mut Validation<'_>) {
    let contract = validation.contract;
    let everywhere = |name: &Located<String>| (name.clone(), vec![]);
    let tables: [(&str, Vec<Name>); 8] = [
        ("promise", contract.promises.iter().map(|p| everywhere(&p.id)).collect()),
        ("workload", contract.workloads.iter().map(|w| (w.name.clone(), w.overlays.clone())).collect()),
        ("store", contract.stores.iter().map(|s| (s.name.clone(), s.overlays.clone())).collect()),
        ("pipeline", contract.pipelines.iter().map(|p| (p.name.clone(), p.overlays.clone())).collect()),
        ("entry of `records`", contract.records.iter().map(|r| (r.name.clone(), r.overlays.clone())).collect()),
        ("authority", contract.prerequisites.authorities.iter().map(|a| everywhere(&a.name)).collect()),
        ("security context", contract.security.iter().map(|s| everywhere(&s.name)).collect()),
        ("token", contract.tokens.iter().map(|t| (t.name.clone(), t.overlays.clone())).collect()),
    ];
    for (what, table) in tables {
        let mut taken: BTreeSet<(String, String)> = BTreeSet::new();
        for (name, overlay_filter) in &table {
            let overlays: Vec<String> = match overlay_filter.is_empty() {
                true => contract.overlays.keys().cloned().collect(),
                false => overlay_filter.iter().map(|o| o.value.clone()).collect(),
            };
            let mut is_duplicate = false;
            for overlay in overlays {
                is_duplicate |= !taken.insert((name.value.clone(), overlay));
            }
            if is_duplicate {
                validation.add(name, format!("a second {what} is called `{}`", name.value));
            }
        }
    }
}

fn overlays(validation: &mut Validation<'_>) {
    let contract = validation.contract;
    let prerequisites = &contract.prerequisites;
    let overlay_filters = (contract.workloads.iter().flat_map(|x| [&x.overlays, &x.spread_in]))
        .chain(contract.stores.iter().map(|x| &x.overlays))
        .chain(contract.quorums.iter().map(|x| &x.overlays))
        .chain(contract.network.iter().map(|x| &x.overlays))
        .chain(contract.tokens.iter().map(|x| &x.overlays))
        .chain(contract.ingresses.iter().map(|x| &x.overlays))
        .chain(contract.objects.iter().map(|x| &x.overlays))
        .chain(contract.monitoring.iter().map(|x| &x.overlays))
        .chain(contract.nodes.iter().map(|x| &x.overlays))
        .chain(contract.pipelines.iter().map(|x| &x.overlays))
        .chain(contract.records.iter().map(|x| &x.overlays))
        .chain(contract.endpoints.iter().map(|x| &x.overlays))
        .chain(contract.promises.iter().map(|x| &x.overlays))
        .chain(contract.expected_failures.iter().map(|x| &x.overlays))
        .chain(prerequisites.certificates.iter().map(|x| &x.overlays))
        .chain(prerequisites.secrets.iter().map(|x| &x.overlays))
        .chain(prerequisites.pvcs.iter().map(|x| &x.overlays));
    for list in overlay_filters {
        validation.overlays(list);
    }
    for workload in &contract.workloads {
        for overlay in workload.replicas_in.keys().filter(|name| !contract.overlays.contains_key(*name)) {
            validation.add(&workload.name, format!("replicasIn names the overlay `{overlay}`, which does not exist"));
        }
    }
    let defaults = contract.overlays.values().filter(|overlay| overlay.default).count();
    if defaults != 1 {
        validation.add(&contract.name, format!("exactly one overlay must say `default: true`; {defaults} do"));
    }
}

fn promises(validation: &mut Validation<'_>) {
    let contract = validation.contract;
    let known = names(contract.promises.iter().map(|p| &p.id));
    let optional = (contract.workloads.iter().filter_map(|x| x.promise.as_ref()))
        .chain(contract.workloads.iter().filter_map(|x| x.replicas_promise.as_ref()))
        .chain(contract.prerequisites.promise.as_ref())
        .chain(contract.security.iter().filter_map(|x| x.promise.as_ref()))
        .chain(contract.stores.iter().flat_map(|x| [&x.promise, &x.durability_promise]).flatten())
        .chain(contract.ingresses.iter().filter_map(|x| x.promise.as_ref()))
        .chain(contract.monitoring.iter().filter_map(|x| x.promise.as_ref()))
        .chain(contract.pipelines.iter().filter_map(|x| x.promise.as_ref()))
        .chain(contract.records.iter().filter_map(|x| x.promise.as_ref()))
        .chain(contract.endpoints.iter().filter_map(|x| x.promise.as_ref()));
    let required = (contract.quorums.iter().map(|x| &x.promise))
        .chain(contract.objects.iter().map(|x| &x.promise))
        .chain(contract.network.iter().map(|x| &x.promise))
        .chain(contract.nodes.iter().map(|x| &x.promise))
        .chain(contract.endpoints.iter().filter_map(|x| x.rollouts.as_ref()).map(|x| &x.promise))
        .chain(contract.objectives.failover.iter().map(|x| &x.promise))
        .chain(contract.objectives.consensus.iter().map(|x| &x.promise))
        .chain(contract.objectives.drain.iter().map(|x| &x.promise))
        .chain(contract.objectives.jobs.iter().map(|x| &x.promise));
    for reference in optional.chain(required) {
        validation.require_known("promise", reference, &known);
    }
    let built_in_ids = built_in_check::ALL.map(|check| check.id);
    let mut taken = BTreeSet::new();
    for id in contract.promises.iter().flat_map(|promise| &promise.built_in_checks) {
        validation.require_known("built-in check", id, &built_in_ids);
        if !taken.insert(id.as_str()) {
            validation.add(id, format!("another promise has the built-in check `{}` already", id.value));
        }
    }
    let all_ids: Vec<&str> = known.iter().copied().chain(built_in_ids).collect();
    for entry in &contract.expected_failures {
        validation.require_known("promise or built-in check", &entry.promise, &all_ids);
        let id = entry.promise.as_str();
        let promise = contract.promise_of(&entry.promise);
        if promise != id {
            let message = format!("`{id}` is checked as part of the promise `{promise}`");
            validation.add_hinted(&entry.promise, message, "name that promise, or one `check` of it");
        }
    }
}

/// The `enforcedBy` of a promise must be the `name` of an entry of `images`, or the `from` of an entry of `crds`.
fn programs(validation: &mut Validation<'_>) {
    let contract = validation.contract;
    let images = contract.images.iter().map(|image| image.name.as_str());
    let known: Vec<&str> = images.chain(contract.prerequisites.crds.iter().map(|file| file.from.as_str())).collect();
    for program in contract.promises.iter().filter_map(|promise| promise.enforced_by.as_ref()) {
        validation.require_known("image or custom resource's program", program, &known);
    }
}

fn namespaces_and_prerequisites(validation: &mut Validation<'_>) {
    let contract = validation.contract;
    let p = &contract.prerequisites;
    let namespaces = names(&p.namespaces);
    for namespace in contract.named_namespaces().filter(|name| !namespaces.contains(&name.as_str())) {
        let Some(meant) = suggest::misspelt(namespace, &namespaces) else { continue };
        let hint = format!("did you mean `{meant}`? if not, add it to `namespaces` under `prerequisites`");
        validation.add_hinted(namespace, format!("no namespace is called `{}`", namespace.value), hint);
    }
    let authorities = names(p.authorities.iter().map(|a| &a.name));
    for certificate in &p.certificates {
        validation.require_known("authority", &certificate.authority, &authorities);
    }
    let contexts = names(contract.security.iter().map(|s| &s.name));
    for context in contract.workloads.iter().filter_map(|w| w.security.as_ref()) {
        validation.require_known("security context", context, &contexts);
    }
}

fn workloads(validation: &mut Validation<'_>) {
    let contract = validation.contract;
    let known = names(contract.workloads.iter().map(|w| &w.name));
    let references = (contract.stores.iter().map(|x| &x.workload))
        .chain(contract.stores.iter().filter_map(|x| x.init_job.as_ref()))
        .chain(contract.quorums.iter().map(|x| &x.workload))
        .chain(contract.tokens.iter().map(|x| &x.workload))
        .chain(contract.ingresses.iter().flat_map(|x| x.routes.iter().map(|r| &r.workload)))
        .chain(contract.monitoring.iter().flat_map(|x| x.targets.iter().map(|t| &t.workload)))
        .chain(contract.monitoring.iter().flat_map(|x| x.metrics.iter().map(|m| &m.workload)))
        .chain(contract.steady_state.completed_jobs.iter());
    for reference in references {
        validation.require_known("workload", reference, &known);
    }
    let peers = contract.network.iter().flat_map(|network| &network.peers).map(|peer| peer.name.value.as_str());
    let parties: Vec<&str> = known.iter().copied().chain(peers).chain(BUILTIN_PEERS).collect();
    let named = (contract.monitoring.iter().filter_map(|x| x.from.as_ref()))
        .chain(contract.network.iter().flat_map(|x| x.restricted_ingress.iter().chain(&x.restricted_egress)))
        .chain(contract.network.iter().flat_map(|x| x.rules()).flat_map(|rule| rule.from.iter().chain(&rule.to)));
    for party in named {
        validation.require_known("workload or peer", party, &parties);
    }
}

fn scrape_targets(validation: &mut Validation<'_>) {
    let Some(monitoring) = &validation.contract.monitoring else { return };
    let known: Vec<&str> = monitoring.targets.iter().map(|target| target.name.as_str()).collect();
    for alert in &monitoring.alerts {
        let Some(target) = &alert.target else { continue };
        validation.require_known("scrape target", target, &known);
        if !alert.is_about_targets() || !alert.fires_when.is_empty() || !alert.silent_when.is_empty() {
            validation.add(target, "`target` needs an expression on `up`, and neither `firesWhen` nor `silentWhen`");
        }
    }
}

fn stores(validation: &mut Validation<'_>) {
    let contract = validation.contract;
    let known = names(contract.stores.iter().map(|s| &s.name));
    let store_references = (contract.objectives.failover.iter().map(|f| &f.store))
        .chain(contract.objectives.consensus.iter().map(|x| &x.store));
    for reference in store_references {
        validation.require_known("store", reference, &known);
    }
    let stores_and_pipelines: Vec<&str> =
        known.iter().copied().chain(names(contract.pipelines.iter().map(|p| &p.name))).collect();
    let windows = (contract.objectives.drain.iter().flat_map(|d| &d.unavailable_at_most))
        .chain(contract.objectives.consensus.iter().flat_map(|x| &x.unavailable_at_most));
    for window in windows {
        validation.require_known("store or pipeline", &window.of, &stores_and_pipelines);
    }
}

fn secrets(validation: &mut Validation<'_>) {
    let contract = validation.contract;
    let tokens = names(contract.tokens.iter().map(|x| &x.name));
    let pipeline_tokens = contract.pipelines.iter().filter_map(|x| x.token.as_ref());
    for reference in contract.endpoints.iter().filter_map(|x| x.token.as_ref()).chain(pipeline_tokens) {
        validation.require_known("token", reference, &tokens);
    }
    let tls = names(contract.prerequisites.certificates.iter().map(|x| &x.secret));
    let of_stores = contract.stores.iter().filter_map(|s| s.client_tls.as_ref());
    for reference in of_stores.chain(contract.ingresses.iter().filter_map(|i| i.tls.as_ref())) {
        validation.require_known("certificate's secret", reference, &tls);
    }
    let secrets = names(contract.prerequisites.secrets.iter().map(|x| &x.name));
    let used = (contract.stores.iter().filter_map(|s| s.password.as_ref()))
        .chain(contract.pipelines.iter().filter_map(|p| p.key.as_ref()))
        .chain(contract.tokens.iter().filter_map(|t| t.secret.as_ref()));
    for used in used.filter(|used| !used.in_manifests) {
        validation.require_known("secret", &used.secret, &secrets);
        if let Some(secret) = contract.prerequisites.secrets.iter().find(|s| s.name.value == used.secret.value) {
            let keys: Vec<&str> = secret.values.keys().map(String::as_str).collect();
            validation.require_known(&format!("key of the secret `{}`", secret.name.value), &used.key, &keys);
        }
    }
}
