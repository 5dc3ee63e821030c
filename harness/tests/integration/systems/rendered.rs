//! Tests that the checked-in rendered copy of each overlay is current. `GAUNTLET_BLESS=1` regenerates the copies.

use crate::support::machine;
use gauntlet_cluster::chart::Settings;
use gauntlet_cluster::overlay;
use gauntlet_cluster::render::Renderer;
use gauntlet_manifests::yaml;
use gauntlet_model::contract::model::LoadRestrictor;
use gauntlet_systems as systems;

#[tokio::main(flavor = "current_thread")]
async fn rendered_copies_are_current() {
    machine::require_kustomize().await;
    machine::require_helm().await;
    let mut compared = 0;
    for system in systems::names().unwrap() {
        // Load the system by its directory. Loading it by name could use the copy in the cache, not the checkout.
        let directory = format!("{}/../scenarios/systems/{system}", env!("CARGO_MANIFEST_DIR"));
        let found = systems::load(&directory, &gauntlet_scenarios::registry::sections()).unwrap();
        for (name, overlay) in &found.contract.overlays {
            let Some(copy) = overlay.rendered.as_ref().map(|copy| found.directory.join(&copy.value)) else {
                let is_file = found.directory.join(&overlay.path.value).is_file();
                assert!(is_file, "{name} of {system} has no `rendered` copy, and runs only where kustomize is");
                continue;
            };
            let rendered = overlay::render(&found.directory, overlay, LoadRestrictor::RootOnly, &Settings::default())
                .await
                .unwrap_or_else(|failure| panic!("{failure}"));
            assert!(!matches!(rendered.by, Renderer::File(_)), "{name} needs no copy: it is a file");
            if std::env::var_os("GAUNTLET_BLESS").is_some() {
                bless(&copy, &rendered.objects);
            }
            let text = std::fs::read_to_string(&copy).unwrap_or_else(|error| panic!("{}: {error}", copy.display()));
            let kept = yaml::parse_all("copy", &text).unwrap();
            assert!(kept == rendered.objects, "{} is stale: run this test with GAUNTLET_BLESS=1", copy.display());
            compared += 1;
        }
    }
    assert!(compared > 0, "no overlay has a copy");
}

/// Writes JSON documents, which are also YAML, so that formatting does not depend on a YAML emitter.
fn bless(copy: &std::path::Path, objects: &[serde_json::Value]) {
    let documents: Vec<String> = objects.iter().map(|object| serde_json::to_string_pretty(object).unwrap()).collect();
    std::fs::create_dir_all(copy.parent().unwrap()).unwrap();
    std::fs::write(copy, format!("---\n{}\n", documents.join("\n---\n"))).unwrap();
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![rendered_copies_are_current]
}
