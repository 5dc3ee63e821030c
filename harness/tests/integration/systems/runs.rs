//! Tests that the healthy bundled systems pass `gauntlet run`. The large systems run all of their scenarios. Selected
//! runs on other overlays cover the remaining scenarios, stores and ways to reload a certificate.

use crate::support::{Place, finish};
use live_test::Test;
use std::path::Path;

/// The large systems, each with the number of shards that divides its run into parts of about a quarter of an hour.
const WHOLE: [(&str, u8); 5] = [("cordum", 8), ("gorax", 5), ("kosmos", 4), ("nexus", 3), ("volundr", 4)];

/// Selected scenarios on one overlay.
struct Part {
    system: &'static str,
    overlay: &'static str,
    scenarios: &'static str,
}

const PARTS: &[Part] = &[
    Part { system: "catalog", overlay: "production", scenarios: "mysql.restart,store.power-loss,backup.mysql" },
    Part { system: "catalog", overlay: "unlisted-backup", scenarios: "backup.jobs" },
    Part { system: "cordum", overlay: "helm", scenarios: "release.helm" },
    Part { system: "kosmos-control-plane", overlay: "etcd", scenarios: "etcd.member-loss,backup.etcd" },
    Part { system: "ledger", overlay: "production", scenarios: "postgres.failover,postgres.node-failover" },
    Part { system: "pinboard", overlay: "notes", scenarios: "dependency.slow,disk.full" },
    Part { system: "pinboard", overlay: "reloading", scenarios: "certificate.renewal" },
    Part { system: "pinboard", overlay: "restarting", scenarios: "certificate.renewal" },
    Part { system: "pinboard", overlay: "sentinel", scenarios: "store.partition,early-power-cut" },
];

/// Creates a slow test which asserts that `gauntlet run` passes on the system with these options. The run's report is
/// kept in `target/tmp/reports`.
fn passes(name: &str, system: &'static str, options: String) -> Test {
    let test = Test::new(module_path!(), name, move || {
        live_test::require_root();
        let place = Place::new();
        let mut command = place.command(&["run", system, "--parallel", "1"]);
        command.args(options.split(' '));
        command.arg("--report").arg(Path::new(env!("CARGO_TARGET_TMPDIR")).join("reports"));
        finish(&mut command).assert_code(0);
    });
    // Cordum's tests run alone. Its clients keep one CPU busy, and without a second CPU its stores are slower than its
    // contract promises.
    if system == "cordum" { test.slow().alone() } else { test.slow() }
}

pub fn tests() -> Vec<Test> {
    let mut tests = Vec::new();
    for (system, shards) in WHOLE {
        for shard in 1..=shards {
            let name = format!("{system}_passes_shard_{shard}_of_{shards}");
            tests.push(passes(&name, system, format!("--shard {shard}/{shards}")));
        }
    }
    for Part { system, overlay, scenarios } in PARTS {
        let name = format!("{system}/{overlay}_passes_{scenarios}");
        tests.push(passes(&name, system, format!("--overlay {overlay} --exact --only {scenarios}")));
    }
    tests
}
