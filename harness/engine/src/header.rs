//! The run header, and the public names that are exempt from redaction.

use crate::options::Options;
use crate::plan::{self, Planned};
use crate::rerun::RerunCommand;
use crate::scenario::Scenario;
use crate::system::System;
use gauntlet_cluster::images;
use gauntlet_findings::built_in_check;
use gauntlet_findings::duration::micros;
use gauntlet_manifests::image::without_tag;
use gauntlet_manifests::known_images::is_official;
use gauntlet_manifests::pattern;
use gauntlet_manifests::resolved_image::ResolvedImage;
use gauntlet_model::Contract;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::model::Promise;
use gauntlet_model::contract::prerequisites::{Piece, SecretValue};
use gauntlet_model::contract::workload::{Image, ImageSource};
use gauntlet_recording::Redactor;
use gauntlet_recording::contents::{Contents, object_digests};
use gauntlet_recording::event::{Promised, RunHeader};
use serde_json::Value;
use std::collections::BTreeMap;
use std::path::Path;

/// The header of the run's first event.
pub(crate) fn header(options: &Options) -> RunHeader {
    let expected_ms = |planned: &Planned| Some((planned.name(), micros(planned.expected(&options.system)?) / 1000));
    RunHeader {
        run: options.run.clone(),
        seed: options.seed,
        system: options.system.contract.name.value.clone(),
        overlay: options.system.overlay.clone(),
        mutant: options.system.mutant.as_deref().map(mutant),
        provider: options.provider.name().to_owned(),
        versions: options.versions.clone(),
        scenarios: options.scenarios.iter().map(Planned::name).collect(),
        expected_ms: options.scenarios.iter().filter_map(expected_ms).collect(),
        part_of: options.part_of.clone(),
        commit: options.system.commit.clone(),
        rerun: options.rerun.run(options.seed),
        options: options.rerun.command.clone(),
        document: options.system.contract.document_url.as_ref().map(|url| url.value.clone()),
        promises: promised(&options.system, &options.known_scenarios),
        stubs: stubs(&options.system.contract, options.system.known_objects()),
        has_real_programs: ran_own_programs(&options.system.contract, options.system.known_objects()),
        expected_failures: options.system.expected_failures.to_vec(),
        remarks: options.system.remarks.clone(),
    }
}

/// Summarizes what the run deploys: the digests of the rendered objects, the number of containers, and how many of them
/// run real images. The system's images must already be resolved.
pub(crate) fn contents(options: &Options, objects: &[Value]) -> Contents {
    let system = &options.system;
    let is_real = |name: &&str| match system.resolved_images.get(*name) {
        Some(resolved) => matches!(resolved, ResolvedImage::Real { .. }),
        None => options.provider.pulls_images() && !images::has_stub(name, &system.contract.images),
    };
    let names = || objects.iter().flat_map(images::names);
    Contents {
        objects: object_digests(objects),
        containers: names().count(),
        real_containers: names().filter(is_real).count(),
    }
}

/// The `--mutant` name of a directory: `<scenario>/<mutant>`.
fn mutant(directory: &Path) -> String {
    let names: Vec<_> = directory.iter().map(|part| part.to_string_lossy()).collect();
    names[names.len().saturating_sub(2)..].join("/")
}

/// Creates a redactor that knows no secrets yet. It never redacts the names that occur in the contract, the scenarios
/// and the rerun command.
pub fn redactor(contract: &Contract, rerun: &RerunCommand, scenarios: &[Planned]) -> Redactor {
    let certificates = contract.prerequisites.certificates.iter().map(|certificate| &certificate.secret);
    let secrets = contract.prerequisites.secrets.iter().map(|secret| &secret.name).chain(certificates);
    let passwords = contract.stores.iter().filter_map(|store| store.password.as_ref()).map(|key| &key.secret);
    let names = secrets.chain(passwords).map(|name| name.value.clone());
    let names = names.chain(contract.prerequisites.sourced.iter().map(|secret| secret.name.clone()));
    let scenarios = scenarios.iter().map(|planned| planned.scenario.info().name);
    let scenarios = scenarios.chain([crate::startup::SCENARIO]).map(str::to_owned);
    Redactor::with_exempt_names(public(contract).into_iter().chain(rerun.names()).chain(scenarios))
        .with_secret_names(names)
}

/// The stub that runs in place of each image, by image name. Images that only other overlays use are left out.
fn stubs(contract: &Contract, objects: &[Value]) -> BTreeMap<String, String> {
    let used = objects.iter().flat_map(images::containers).filter_map(|container| container["image"].as_str());
    let used: Vec<&str> = used.map(without_tag).collect();
    let is_unused =
        |image: &Image| !used.is_empty() && !used.iter().any(|name| pattern::matches(&image.name.value, name));
    let name = |image: &Image| Some((image.name.value.clone(), image.stub()?));
    contract.images.iter().filter(|image| !is_unused(image)).filter_map(name).collect()
}

/// Whether the run tests more than the manifests. It does if it runs the deployment's own program or a purpose-built
/// stub, or if the contract lists stores. Official images alone, such as a Redis next to stubs, are not enough.
fn ran_own_programs(contract: &Contract, objects: &[Value]) -> bool {
    let listed = stubs(contract, objects);
    let does_work = |image: &Image| match image.runs {
        ImageSource::Stub(_) => listed.contains_key(&image.name.value),
        _ => matches!(image.runs, ImageSource::Image(_)),
    };
    let is_replaced = |name: &str| contract.images.iter().any(|image| pattern::matches(&image.name.value, name));
    let mut names = objects.iter().flat_map(images::containers).filter_map(|container| container["image"].as_str());
    let has_promised_stores = contract.stores.iter().any(|store| !store.is_inferred());
    has_promised_stores
        || contract.images.iter().any(does_work)
        || names.any(|name| !is_official(name) && !is_replaced(without_tag(name)))
}

/// Values that are not secret even if a Secret contains them: names that reports need, and literal values in the
/// contract.
fn public(contract: &Contract) -> Vec<String> {
    let workloads = contract.workloads.iter().flat_map(|workload| {
        let name = Some(workload.name.value.clone());
        [name, workload.service.clone(), workload.container.clone()].into_iter().flatten()
    });
    let namespaces = contract.prerequisites.namespaces.iter().map(|namespace| namespace.value.clone());
    let endpoints = contract.stores.iter().flat_map(|store| &store.endpoints).flat_map(|endpoint| {
        let host = endpoint.value.split(':').next().unwrap_or_default();
        [endpoint.value.clone(), host.to_owned()]
    });
    let values = contract.prerequisites.secrets.iter().flat_map(|secret| secret.values.values());
    let pieces = contract.prerequisites.sourced.iter().flat_map(|secret| secret.values.values().flatten());
    let literals = values.chain(pieces.filter_map(Piece::generated)).filter_map(|value| match value {
        SecretValue::Literal(text) => Some(text.clone()),
        SecretValue::RandomHex(_) => None,
    });
    // Overlay names must stay readable, because they appear in the rerun command.
    let overlays = contract.overlays.keys().cloned();
    let all = workloads.chain(namespaces).chain(endpoints).chain(literals).chain(overlays);
    all.chain([contract.name.value.clone()]).collect()
}

/// The overlay's promises, followed by the built-in checks of every deployment.
fn promised(system: &System, scenarios: &[&'static dyn Scenario]) -> Vec<Promised> {
    let contract = &system.contract;
    let judges = system.overlay_contract().map(|deployment| plan::judges(scenarios, deployment)).unwrap_or_default();
    let promised = |promise: &Promise| Promised {
        id: promise.id.value.clone(),
        says: promise.says.clone(),
        reference: promise.reference.clone(),
        at: promise.at.as_ref().map(|at| at.value.clone()),
        unconfirmed: contract.is_unconfirmed(promise.id.as_str()),
        checked_by: judges.get(promise.id.as_str()).cloned().unwrap_or_default(),
        checked_by_system: promise.checked_by_system.clone(),
        absent_program: contract.absent_program(promise).map(str::to_owned),
    };
    let expected = built_in_check::ALL.into_iter().map(Promised::from);
    system.overlay_contract().into_iter().flat_map(OverlayContract::promises).map(promised).chain(expected).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_recording::Seed;

    #[test]
    fn the_command_that_repeats_a_run_can_be_read_whatever_a_secret_holds() {
        let contract = Contract::parse("c", include_str!("../../../scenarios/systems/cordum/system.yaml")).unwrap();
        let rerun = RerunCommand {
            previous: String::new(),
            command: "gauntlet run ./giraffe-demo --overlay production --cluster embedded \
                      --mutant redis.failover/no-replicas"
                .into(),
            selection: "--only redis.failover".into(),
            ..RerunCommand::default()
        };
        let redactor = redactor(&contract, &rerun, &[]);
        let words =
            ["production", "cordum", "giraffe", "gauntlet", "overlay", "system", "embedded", "failover", "replicas"];
        let words = words.map(|word| (word.to_uppercase(), word));
        let data: BTreeMap<String, &str> = words.into_iter().chain([("KEY".to_owned(), "pl4nted-secret")]).collect();
        redactor.learn([&serde_json::json!({"kind": "Secret", "stringData": data})]);
        let command = format!("{} --expect-digest system=64f6543ef860,overlay=a8b504d7596f", rerun.run(Seed(7)));
        assert_eq!(redactor.text(&command), command);
        assert_eq!(redactor.text("the replicas of giraffe"), "the REDACTED of REDACTED");
        assert_eq!(redactor.text("<pl4nted-secret>"), "<REDACTED>");
    }

    #[test]
    fn a_stub_program_of_another_overlay_is_not_listed() {
        let text = "{name: shop, title: shop, document: d, overlays: {o: {path: d, default: true}}, promises: [], \
            prerequisites: {namespaces: []}, workloads: [], images: [{name: shop/web, runs: {stub: gateway}}]}";
        let contract = Contract::parse("c", text).unwrap();
        let pod = |image: &str| serde_json::json!({"kind": "Pod", "spec": {"containers": [{"image": image}]}});
        for (objects, expected) in [(vec![pod("shop/web:1")], 1), (vec![pod("redis:7")], 0), (vec![], 1)] {
            assert_eq!(stubs(&contract, &objects).len(), expected, "{objects:?}");
        }
    }

    #[test]
    fn official_images_beside_stubs_are_no_programs_of_the_deployment() {
        let listener = "{name: shop/web, runs: {listener: [80]}}";
        let text = |images: &str| {
            format!(
                "{{name: shop, title: shop, document: d, overlays: {{o: {{path: d, default: true}}}}, promises: [], \
                 prerequisites: {{namespaces: []}}, workloads: [], images: [{images}]}}"
            )
        };
        for (images, deployed, expected) in [
            (listener, vec!["shop/web:1"], false),
            (listener, vec!["shop/web:1", "redis:7"], false),
            (listener, vec!["shop/web:1", "docker.io/library/postgres:16", "nginx"], false),
            (listener, vec!["shop/web:1", "shop/api:1"], true),
            (listener, vec!["shop/web:1", "bitnami/redis:7"], true),
            ("{name: shop/web, runs: {stub: gateway}}", vec!["shop/web:1"], true),
            ("{name: shop/web, runs: {stub: gateway}}", vec!["redis:7"], false),
            ("{name: shop/web, runs: {image: 'example.com/web:1'}}", vec!["shop/web:1"], true),
        ] {
            let contract = Contract::parse("c", &text(images)).unwrap();
            let pod = |image: &str| serde_json::json!({"kind": "Pod", "spec": {"containers": [{"image": image}]}});
            let objects: Vec<Value> = deployed.iter().map(|image| pod(image)).collect();
            assert_eq!(ran_own_programs(&contract, &objects), expected, "{images} {deployed:?}");
        }
    }

    #[test]
    fn stores_count_where_a_contract_lists_them() {
        let text = include_str!("../../../scenarios/systems/gorax/system.yaml");
        let mut contract = Contract::parse("c", text).unwrap();
        contract.images.clear();
        assert!(ran_own_programs(&contract, &[]));
        contract.stores.iter_mut().for_each(|store| store.inferred = Some(Default::default()));
        assert!(!ran_own_programs(&contract, &[]));
    }

    #[test]
    fn a_mutant_has_the_name_that_the_command_line_knows() {
        for (directory, name) in [
            ("/s/cordum/mutants/redis.failover/no-replicas", "redis.failover/no-replicas"),
            ("/s/cordum/mutants/redis.failover/no-replicas/", "redis.failover/no-replicas"),
            ("mine", "mine"),
        ] {
            assert_eq!(mutant(Path::new(directory)), name);
        }
    }
}
