//! Checks that the nightly workflow covers every bundled system and every overlay.

use crate::workflows::parsed;
use serde_json::{Value, json};

/// Overlays that copy their deployment guide exactly, including its mistakes, and so are expected to fail.
const FAILING_OVERLAYS: [&str; 3] = ["gorax/printed", "guestbook/tutorial", "kosmos/printed"];

fn matrix(job: &str, key: &str) -> Vec<Value> {
    let workflow = parsed(".github/workflows/nightly.yml");
    workflow["jobs"][job]["strategy"]["matrix"][key].as_array().expect("a list").clone()
}

fn every_system_is_audited_and_every_overlay_runs() {
    let audits = [matrix("audit", "system"), matrix("merge-audit", "system")];
    let runs = matrix("overlays", "include");
    for system in gauntlet_systems::names().unwrap() {
        assert!(audits.iter().all(|audited| audited.contains(&json!(system))), "{system} is not audited");
        let contract = gauntlet_systems::load(&system, &gauntlet_scenarios::registry::sections()).unwrap().contract;
        for overlay in contract.overlays.keys() {
            let name = format!("{system}/{overlay}");
            let is_run = runs.iter().any(|run| run["system"] == system && run["overlay"] == *overlay);
            assert_eq!(is_run, !FAILING_OVERLAYS.contains(&name.as_str()), "{name}");
        }
    }
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![every_system_is_audited_and_every_overlay_runs]
}
