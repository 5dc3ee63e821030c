//! Finds dangling references and duplicate names.

use super::Validation;
use crate::contract::network::BUILTIN_PEERS;
use crate::contract::reference::Ref;
use crate::yaml::Located;
use crate::{built_in_check, suggest};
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

/// A name and the overlays it exists in.
type Name = (Located<String>, Vec<Ref>);

/// Names must be unique per table and overlay.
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
        for (name, only) in &table {
            let overlays: Vec<String> = match only.is_empty() {
                true => contract.overlays.keys().cloned().collect(),
                false => only.iter().map(|o| o.value.clone()).collect(),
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
    let c = validation.contract;
    let p = &c.prerequisites;
    let only = (c.workloads.iter().flat_map(|x| [&x.overlays, &x.spread_in]))
        .chain(c.stores.iter().map(|x| &x.overlays))
        .chain(c.quorums.iter().map(|x| &x.overlays))
        .chain(c.network.iter().map(|x| &x.overlays))
        .chain(c.tokens.iter().map(|x| &x.overlays))
        .chain(c.ingresses.iter().map(|x| &x.overlays))
        .chain(c.objects.iter().map(|x| &x.overlays))
        .chain(c.monitoring.iter().map(|x| &x.overlays))
        .chain(c.nodes.iter().map(|x| &x.overlays))
        .chain(c.pipelines.iter().map(|x| &x.overlays))
        .chain(c.records.iter().map(|x| &x.overlays))
        .chain(c.endpoints.iter().map(|x| &x.overlays))
        .chain(c.promises.iter().map(|x| &x.overlays))
        .chain(c.expected_failures.iter().map(|x| &x.overlays))
        .chain(p.certificates.iter().map(|x| &x.overlays))
        .chain(p.secrets.iter().map(|x| &x.overlays))
        .chain(p.pvcs.iter().map(|x| &x.overlays));
    for list in only {
        validation.overlays(list);
    }
    for workload in &c.workloads {
        for overlay in workload.replicas_in.keys().filter(|name| !c.overlays.contains_key(*name)) {
            validation.add(&workload.name, format!("replicasIn names the overlay `{overlay}`, which does not exist"));
        }
    }
    let defaults = c.overlays.values().filter(|overlay| overlay.default).count();
    if defaults != 1 {
        validation.add(&c.name, format!("exactly one overlay must say `default: true`; {defaults} do"));
    }
}

fn promises(validation: &mut Validation<'_>) {
    let c = validation.contract;
    let known = names(c.promises.iter().map(|p| &p.id));
    let optional = (c.workloads.iter().filter_map(|x| x.promise.as_ref()))
        .chain(c.workloads.iter().filter_map(|x| x.replicas_promise.as_ref()))
        .chain(c.prerequisites.promise.as_ref())
        .chain(c.security.iter().filter_map(|x| x.promise.as_ref()))
        .chain(c.stores.iter().flat_map(|x| [&x.promise, &x.durability_promise]).flatten())
        .chain(c.ingresses.iter().filter_map(|x| x.promise.as_ref()))
        .chain(c.monitoring.iter().filter_map(|x| x.promise.as_ref()))
        .chain(c.pipelines.iter().filter_map(|x| x.promise.as_ref()))
        .chain(c.records.iter().filter_map(|x| x.promise.as_ref()))
        .chain(c.endpoints.iter().filter_map(|x| x.promise.as_ref()));
    let required = (c.quorums.iter().map(|x| &x.promise))
        .chain(c.objects.iter().map(|x| &x.promise))
        .chain(c.network.iter().map(|x| &x.promise))
        .chain(c.nodes.iter().map(|x| &x.promise))
        .chain(c.endpoints.iter().filter_map(|x| x.rollouts.as_ref()).map(|x| &x.promise))
        .chain(c.objectives.failover.iter().map(|x| &x.promise))
        .chain(c.objectives.consensus.iter().map(|x| &x.promise))
        .chain(c.objectives.drain.iter().map(|x| &x.promise))
        .chain(c.objectives.jobs.iter().map(|x| &x.promise));
    for reference in optional.chain(required) {
        validation.require_known("promise", reference, &known);
    }
    let expected = built_in_check::ALL.map(|expected| expected.id);
    let mut taken = BTreeSet::new();
    for id in c.promises.iter().flat_map(|promise| &promise.built_in_checks) {
        validation.require_known("built-in check", id, &expected);
        if !taken.insert(id.as_str()) {
            validation.add(id, format!("another promise has the built-in check `{}` already", id.value));
        }
    }
    let any: Vec<&str> = known.iter().copied().chain(expected).collect();
    for entry in &c.expected_failures {
        validation.require_known("promise or built-in check", &entry.promise, &any);
        let id = entry.promise.as_str();
        let promise = c.promise_of(&entry.promise);
        if promise != id {
            let message = format!("`{id}` is judged as the promise `{promise}`");
            validation.add_hinted(&entry.promise, message, "name that promise, or one `check` of it");
        }
    }
}

/// `enforcedBy` must name an image, or the source of a CRD file.
fn programs(validation: &mut Validation<'_>) {
    let c = validation.contract;
    let images = c.images.iter().map(|image| image.name.as_str());
    let known: Vec<&str> = images.chain(c.prerequisites.crds.iter().map(|file| file.from.as_str())).collect();
    for program in c.promises.iter().filter_map(|promise| promise.enforced_by.as_ref()) {
        validation.require_known("image or custom resource's program", program, &known);
    }
}

fn namespaces_and_prerequisites(validation: &mut Validation<'_>) {
    let c = validation.contract;
    let p = &c.prerequisites;
    let namespaces = names(&p.namespaces);
    for namespace in c.named_namespaces().filter(|name| !namespaces.contains(&name.as_str())) {
        let Some(meant) = suggest::misspelt(namespace, &namespaces) else { continue };
        let hint = format!("did you mean `{meant}`? if not, add it to `namespaces` under `prerequisites`");
        validation.add_hinted(namespace, format!("no namespace is called `{}`", namespace.value), hint);
    }
    let authorities = names(p.authorities.iter().map(|a| &a.name));
    for certificate in &p.certificates {
        validation.require_known("authority", &certificate.authority, &authorities);
    }
    let contexts = names(c.security.iter().map(|s| &s.name));
    for context in c.workloads.iter().filter_map(|w| w.security.as_ref()) {
        validation.require_known("security context", context, &contexts);
    }
}

fn workloads(validation: &mut Validation<'_>) {
    let c = validation.contract;
    let known = names(c.workloads.iter().map(|w| &w.name));
    let references = (c.stores.iter().map(|x| &x.workload))
        .chain(c.stores.iter().filter_map(|x| x.init_job.as_ref()))
        .chain(c.quorums.iter().map(|x| &x.workload))
        .chain(c.tokens.iter().map(|x| &x.workload))
        .chain(c.ingresses.iter().flat_map(|x| x.routes.iter().map(|r| &r.workload)))
        .chain(c.monitoring.iter().flat_map(|x| x.targets.iter().map(|t| &t.workload)))
        .chain(c.monitoring.iter().flat_map(|x| x.metrics.iter().map(|m| &m.workload)))
        .chain(c.steady_state.completed_jobs.iter());
    for reference in references {
        validation.require_known("workload", reference, &known);
    }
    let peers = c.network.iter().flat_map(|network| &network.peers).map(|peer| peer.name.value.as_str());
    let parties: Vec<&str> = known.iter().copied().chain(peers).chain(BUILTIN_PEERS).collect();
    for from in c.monitoring.iter().filter_map(|monitoring| monitoring.from.as_ref()) {
        validation.require_known("workload or peer", from, &parties);
    }
    for party in c.network.iter().flat_map(|x| x.restricted_ingress.iter().chain(&x.restricted_egress)) {
        validation.require_known("workload or peer", party, &parties);
    }
    for party in c.network.iter().flat_map(|n| n.rules()).flat_map(|rule| rule.from.iter().chain(&rule.to)) {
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
    let c = validation.contract;
    let known = names(c.stores.iter().map(|s| &s.name));
    let named = (c.objectives.failover.iter().map(|f| &f.store)).chain(c.objectives.consensus.iter().map(|x| &x.store));
    for reference in named {
        validation.require_known("store", reference, &known);
    }
    let served: Vec<&str> = known.iter().copied().chain(names(c.pipelines.iter().map(|p| &p.name))).collect();
    let windows = (c.objectives.drain.iter().flat_map(|d| &d.unavailable_at_most))
        .chain(c.objectives.consensus.iter().flat_map(|x| &x.unavailable_at_most));
    for window in windows {
        validation.require_known("store or pipeline", &window.of, &served);
    }
}

fn secrets(validation: &mut Validation<'_>) {
    let c = validation.contract;
    let tokens = names(c.tokens.iter().map(|x| &x.name));
    let of_pipelines = c.pipelines.iter().filter_map(|x| x.token.as_ref());
    for reference in c.endpoints.iter().filter_map(|x| x.token.as_ref()).chain(of_pipelines) {
        validation.require_known("token", reference, &tokens);
    }
    let tls = names(c.prerequisites.certificates.iter().map(|x| &x.secret));
    for reference in c.stores.iter().filter_map(|s| s.client_tls.as_ref()) {
        validation.require_known("certificate's secret", reference, &tls);
    }
    for reference in c.ingresses.iter().filter_map(|i| i.tls.as_ref()) {
        validation.require_known("certificate's secret", reference, &tls);
    }
    let secrets = names(c.prerequisites.secrets.iter().map(|x| &x.name));
    let used = (c.stores.iter().filter_map(|s| s.password.as_ref()))
        .chain(c.pipelines.iter().filter_map(|p| p.key.as_ref()))
        .chain(c.tokens.iter().filter_map(|t| t.secret.as_ref()));
    for used in used.filter(|used| !used.in_manifests) {
        validation.require_known("secret", &used.secret, &secrets);
        if let Some(secret) = c.prerequisites.secrets.iter().find(|s| s.name.value == used.secret.value) {
            let keys: Vec<&str> = secret.values.keys().map(String::as_str).collect();
            validation.require_known(&format!("key of the secret `{}`", secret.name.value), &used.key, &keys);
        }
    }
}
