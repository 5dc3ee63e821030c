//! Reads the `kind` of each store of a contract, and validates the store against it.

use super::recognise;
use crate::driver;
use gauntlet_findings::problem::Problem;
use gauntlet_manifests::yaml::Document;
use gauntlet_model::Contract;
use gauntlet_model::contract::check::Validation;
use gauntlet_model::contract::section::Section;
use gauntlet_model::contract::store::Store;
use gauntlet_model::contract::store_settings::StoreSettings;
use schemars::{Schema, SchemaGenerator};
use serde::Deserialize;

/// The contract's `stores` section. Reading it attaches a driver to each store.
pub const SECTION: Section = Section { key: "stores", read, validate, schema, recognise };

const FORMS: &str =
    "write a kind with settings as `kind: {redis: {appendOnly: true}}`, and one without as `kind: etcd`";

#[derive(Deserialize)]
struct Entry {
    kind: StoreSettings,
}

fn read(document: &Document<'_>, contract: &mut Contract) -> Result<(), Box<Problem>> {
    let stores: Vec<Entry> = document.read_list(SECTION.key).map_err(|mut problem| {
        problem.suggestion.get_or_insert_with(|| FORMS.to_owned());
        problem
    })?;
    contract.stores.iter_mut().zip(stores).for_each(|(store, entry)| store.kind = driver::bind(entry.kind));
    Ok(())
}

fn schema(generator: &mut SchemaGenerator) -> Option<Schema> {
    generator.subschema_for::<StoreSettings>();
    None
}

fn validate(validation: &mut Validation<'_>) {
    let contract = validation.contract;
    for store in &contract.stores {
        let driver = driver::for_store(store);
        let name = &store.name.value;
        sizes(store, validation);
        driver.validate(store, validation);
        for objective in
            contract.objectives.consensus.iter().filter(|objective| objective.store.value == *name && !driver.votes())
        {
            validation.add(&objective.store, format!("store `{name}` does not use consensus"));
        }
    }
}

/// The store's workload must have a replica count that is valid for the store's kind, in each overlay.
fn sizes(store: &Store, validation: &mut Validation<'_>) {
    let contract = validation.contract;
    let deployments =
        validation.overlay_names(&store.overlays).into_iter().filter_map(|overlay| contract.for_overlay(Some(overlay)));
    for deployment in deployments {
        let members = deployment.workload(&store.workload.value).map(|workload| deployment.replicas(workload));
        if let Some(problem) = members.and_then(|members| driver::for_store(store).size_problem(members)) {
            let name = &store.name.value;
            let overlay = deployment.overlay_name;
            validation.add(&store.workload, format!("store `{name}` in overlay `{overlay}`: {problem}"));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_manifests::yaml;
    use std::time::Duration;

    #[test]
    fn a_kind_in_the_wrong_form_is_answered_with_the_right_ones() {
        let mut contract =
            Contract::parse("c", "{name: a, overlays: {b: {path: b}}, promises: [{id: p, says: s}]}").unwrap();
        for kind in ["redis", "{etcd: {}}"] {
            let text = format!("stores: [{{kind: {kind}, port: 1}}]");
            let problem = read(&Document::parse("c", &text).unwrap(), &mut contract).unwrap_err();
            assert_eq!(problem.suggestion.as_deref(), Some(FORMS), "{kind}");
        }
    }

    #[test]
    fn a_store_writes_to_disk_as_often_as_its_settings_say() {
        let nats = |interval: &str| {
            format!("nats-jetstream: {{servers: 1, streamReplicas: 1, streams: [], syncInterval: {interval}}}")
        };
        let mut store: Store =
            yaml::parse("store", "{name: s, kind: etcd, workload: w, port: 1, endpoints: []}").unwrap();
        let second = Duration::from_secs(1);
        for (kind, expected) in [
            ("redis: {appendOnly: true}".to_owned(), Some(second)),
            ("redis: {appendOnly: false}".to_owned(), None),
            ("postgres: {database: d, user: u}".to_owned(), Some(Duration::ZERO)),
            (nats("2m"), Some(second * 120)),
            (nats("null"), Some(second * 120)),
            (nats("always"), Some(Duration::ZERO)),
            (nats("sometimes"), None),
        ] {
            store.kind = driver::bind(yaml::parse("kind", &kind).unwrap());
            assert_eq!(driver::for_store(&store).synced_within(), expected, "{kind}");
        }
    }
}
