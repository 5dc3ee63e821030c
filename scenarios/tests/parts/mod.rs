//! Which scenarios run together on which healthy system: one after the other on the same clusters, as people run them.
//!
//! Every system has a short part, which `cargo test` runs: all of them together take about five minutes on two processors. The other
//! parts run every night, so that each scenario is in a part. Parts begin in the order of this table, the longest first.

/// One run of several scenarios on the default overlay of a system.
pub struct Part {
    pub system: &'static str,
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

const fn part(system: &'static str, name: &'static str, scenarios: &'static [&'static str]) -> Part {
    Part { system, name, scenarios }
}

pub const ALL: &[Part] = &[
    part(
        "cordum",
        SHORT,
        &[
            "security.pods",
            "security.access",
            "security.tls",
            "network.matrix",
            "redis.failover",
            "nats.peer-loss",
            "backup.redis",
        ],
    ),
    part(
        "gorax",
        SHORT,
        &[
            "ingress.routes",
            "monitoring.scrape",
            "postgres.connections",
            "postgres.restart",
            "worker.loss",
            "backup.postgres",
            "pod.kill",
        ],
    ),
    part("ledger", SHORT, &["postgres.failover"]),
    part("guestbook", SHORT, &["release.restart", "drain.nodes"]),
    part("kosmos", SHORT, &[]),
    part("volundr", SHORT, &["security.tokens", "volumes.promises", "sse.streams"]),
    part("kosmos-control-plane", SHORT, &[]),
    part("nexus", SHORT, &[]),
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
    part("cordum", "migration", &["release.migrate"]),
    part("kosmos-control-plane", "etcd", &["etcd.member-loss", "backup.etcd"]),
    part("ledger", "nodes", &["postgres.node-failover"]),
];
