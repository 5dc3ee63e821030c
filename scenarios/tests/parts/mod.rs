//! Which scenarios run together on which healthy system: one after the other on the same clusters, as people run them.
//!
//! `cargo test` runs the short parts, which together take about three minutes on two processors. The other parts run every
//! night. Each system has a part; a scenario that is in none still runs alone every night. Parts begin in the order of this
//! table: the longest first, except that only parts with little load start beside Cordum's.

/// One run of several scenarios on one overlay of a system.
pub struct Part {
    pub system: &'static str,
    /// `None` for the default overlay.
    pub overlay: Option<&'static str>,
    /// Unique among the parts of that system.
    pub name: &'static str,
    /// In a short part, the smoke tests come with these.
    pub scenarios: &'static [&'static str],
}

const SHORT: &str = "short";

impl Part {
    pub fn is_short(&self) -> bool {
        self.name == SHORT
    }

    /// Whether its clients keep a processor busy. With less than one, its stores are slower than it promises.
    pub fn needs_a_processor(&self) -> bool {
        self.system == "cordum"
    }
}

/// Whether `cargo test` starts this system.
pub fn has_short_part(system: &str) -> bool {
    ALL.iter().any(|part| part.is_short() && part.system == system)
}

const fn part(system: &'static str, name: &'static str, scenarios: &'static [&'static str]) -> Part {
    Part { system, overlay: None, name, scenarios }
}

pub const ALL: &[Part] = &[
    part("cordum", SHORT, &["security.pods", "security.access", "security.tls"]),
    part("guestbook", SHORT, &["drain.nodes"]),
    part("pinboard", SHORT, &["experiment.custom"]),
    part("nexus", SHORT, &["network.matrix"]),
    part("gorax", SHORT, &["postgres.restart"]),
    part("volundr", SHORT, &["security.tokens"]),
    part("kosmos", SHORT, &["security.access"]),
    part("cordum", "network", &["network.matrix", "redis.failover", "nats.peer-loss", "backup.redis"]),
    part("gorax", "pods", &["monitoring.scrape", "postgres.connections", "worker.loss", "release.restart", "pod.kill"]),
    part("volundr", "sessions", &["volumes.promises", "sse.streams"]),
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
        &["release.rollback", "release.migration", "procedures.printed", "troubleshooting.symptoms", "release.upgrade"],
    ),
    part("gorax", "backup", &["ingress.routes", "backup.postgres"]),
    part("cordum", "migration", &["release.migrate"]),
    part("kosmos-control-plane", "etcd", &["etcd.member-loss", "backup.etcd"]),
    part("ledger", "failover", &["postgres.failover", "postgres.node-failover"]),
    Part { overlay: Some("canary-standin"), ..part("kosmos", "canary", &["release.canary"]) },
    Part { overlay: Some("helm"), ..part("cordum", "chart", &["release.helm"]) },
    part("catalog", "database", &["mysql.restart", "store.power-loss", "backup.mysql"]),
    Part { overlay: Some("unlisted-backup"), ..part("catalog", "dump", &["backup.jobs"]) },
    part("pinboard", "dependencies", &["dependency.outage", "dependency.slow", "dns.outage", "disk.full"]),
    Part { overlay: Some("sentinel"), ..part("pinboard", "primaries", &["dns.outage", "store.partition"]) },
    Part { overlay: Some("reloading"), ..part("pinboard", "reload", &["certificate.renewal"]) },
    Part { overlay: Some("restarting"), ..part("pinboard", "restart", &["certificate.renewal"]) },
    part("voting", "ready", &["deployment.ready", "release.reapply"]),
];
