//! Which scenarios run together on which healthy system: one after the other on the same clusters, as people run them.
//!
//! `cargo test` runs the short parts, and the others run every night. Each system has a part; a scenario that is in
//! none still runs alone every night. Parts begin in the order of the table, the longest of each kind first.

use crate::case::Case;
use crate::run::{find_scenario, run_all};
use gauntlet_core::Verdict;
use gauntlet_engine::Scenario;
use gauntlet_provider_embedded::Embedded;
use live_test::{Failed, Trial};
use scenarios::registry;
use std::sync::Arc;

/// One run of several scenarios on one overlay of a system.
struct Part {
    system: &'static str,
    /// `None` for the default overlay.
    overlay: Option<&'static str>,
    /// Unique among the parts of that system.
    name: &'static str,
    /// In a short part, the smoke tests come with these.
    scenarios: &'static [&'static str],
}

const SHORT: &str = "short";

const fn part(system: &'static str, name: &'static str, scenarios: &'static [&'static str]) -> Part {
    Part { system, overlay: None, name, scenarios }
}

const ALL: &[Part] = &[
    part("cordum", SHORT, &["security.pods", "security.access", "security.tls"]),
    part("pinboard", SHORT, &["experiment.custom"]),
    part("gorax", SHORT, &["postgres.restart"]),
    part("volundr", SHORT, &["security.tokens"]),
    part("kosmos", SHORT, &["security.access"]),
    part("nexus", SHORT, &[]),
    part("cordum", "network", &["network.matrix", "redis.failover", "nats.peer-loss", "backup.redis"]),
    part("gorax", "pods", &["monitoring.scrape", "postgres.connections", "worker.loss", "release.restart", "pod.kill"]),
    part("volundr", "sessions", &["volumes.promises"]),
    part("cordum", "stores", &["drain.quorum", "nats.quorum-loss", "nats.partition", "backup.nats", "backup.faulty"]),
    part(
        "gorax",
        "nodes",
        &["node.loss", "node.freeze", "node.isolation", "zone.loss", "store.power-loss", "api.outage"],
    ),
    part("gorax", "autoscalers", &["autoscaler.load", "autoscaler.scale-down"]),
    part(
        "gorax",
        "releases",
        &["release.rollback", "procedures.printed", "troubleshooting.symptoms", "release.upgrade"],
    ),
    part("gorax", "backup", &["ingress.routes", "backup.postgres"]),
    part("cordum", "migration", &["release.migrate"]),
    part("kosmos-control-plane", "etcd", &["etcd.member-loss", "backup.etcd"]),
    part("ledger", "failover", &["postgres.failover", "postgres.node-failover"]),
    Part { overlay: Some("helm"), ..part("cordum", "chart", &["release.helm"]) },
    part("catalog", "database", &["mysql.restart", "store.power-loss", "backup.mysql"]),
    Part { overlay: Some("unlisted-backup"), ..part("catalog", "dump", &["backup.jobs"]) },
    part("pinboard", "dependencies", &["dependency.outage", "dependency.slow", "dns.outage", "disk.full"]),
    Part {
        overlay: Some("sentinel"),
        ..part("pinboard", "primaries", &["dns.outage", "store.partition", "experiment.custom"])
    },
    Part { overlay: Some("reloading"), ..part("pinboard", "reload", &["certificate.renewal"]) },
    Part { overlay: Some("restarting"), ..part("pinboard", "restart", &["certificate.renewal"]) },
    part("guestbook", "drains", &["drain.nodes"]),
    part("voting", "ready", &["deployment.ready", "release.reapply"]),
];

impl Part {
    fn is_short(&self) -> bool {
        self.name == SHORT
    }

    fn ordered_scenarios(&self) -> Result<Vec<&'static dyn Scenario>, Failed> {
        let mut all = self.scenarios.iter().copied().map(find_scenario).collect::<Result<Vec<_>, _>>()?;
        all.extend(registry::all().into_iter().filter(|scenario| self.is_short() && scenario.info().is_smoke_test));
        // `deployment.ready` waits until every container has run for some time. Read-only scenarios run first and use
        // up part of that time.
        all.sort_by_key(|scenario| match (scenario.info().disturbs_nothing, scenario.info().is_smoke_test) {
            (true, false) => 0,
            (_, true) => 1,
            (false, false) => 2,
        });
        Ok(all)
    }

    fn passes(&self) -> Result<(), Failed> {
        let mut case = Case::load(self.system)?.with_overlay(self.overlay);
        // A short part has no failover with a deadline, so one more cluster fits beside it.
        case.slots -= usize::from(self.is_short());
        let results = run_all(&case, &self.ordered_scenarios()?, Arc::new(Embedded::default()))?;
        let failures = results.iter().filter(|judged| !matches!(judged.verdict, Verdict::Passed(_)));
        let failures: Vec<String> = failures.map(ToString::to_string).collect();
        if failures.is_empty() { Ok(()) } else { Err(failures.join("\n").into()) }
    }
}

pub fn trials() -> Vec<Trial> {
    let runs = ALL.iter().map(|part| {
        let name = format!("parts::{}::{}", part.system, part.name);
        live_test::trial(name, || part.passes()).with_ignored_flag(!part.is_short())
    });
    runs.chain([Trial::test("parts::cover_every_system_and_name_known_scenarios", are_complete)]).collect()
}

fn are_complete() -> Result<(), Failed> {
    let mut systems = gauntlet_systems::names()?;
    for part in ALL {
        part.ordered_scenarios()?;
        systems.retain(|system| system != part.system);
    }
    if systems.is_empty() { Ok(()) } else { Err(format!("add parts of {systems:?} to {}", file!()).into()) }
}
