//! What a server of NATS needs from its manifests.

use super::recognition::SIGNS;
use crate::driver::stated::{Stated, port};
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::manifests::container::Container;
use gauntlet_lint::{Needs, Siblings};
use std::time::Duration;

/// `port` or `listen` in the block `cluster`, which may have other blocks before it.
const CLUSTER_PORT: &str = r#"\bcluster"?[\s:=]*\{(?:[^{}]|\{[^{}]*\})*?\b(?:port|listen)"?[\s:=]+["']?([^\s,;}"']+)"#;

pub fn needs(server: &Container<'_>) -> Option<Needs> {
    SIGNS.served_port(server)?;
    let stated = Stated::from_server(server);
    let routes = stated.last(r#"\s--?cluster[ =]["']?([^\s"']+)"#).or_else(|| stated.last(CLUSTER_PORT));
    let has_streams =
        stated.has(r"jetstream|\s--?js\b") && !matches!(stated.value("jetstream"), Some("false" | "disabled"));
    Some(Needs {
        program: "NATS",
        peer_ports: Vec::from_iter(routes.and_then(port)),
        siblings: match routes {
            Some(_) if has_streams => Siblings::Voting,
            Some(_) => Siblings::Connected,
            None => Siblings::Unrelated,
        },
        follows: None,
        shutdown: lame_duck(server, &stated).map(|time| (time, "lame_duck_duration")),
        directory: stated
            .directory("store_dir|sd", "/tmp/nats")
            .filter(|_| has_streams)
            .map(|directory| streams_directory(&directory)),
    })
}

fn streams_directory(store_dir: &str) -> String {
    format!("{}/jetstream", store_dir.trim_end_matches('/'))
}

/// How long a server in lame duck mode takes to hand over its clients, including `lame_duck_grace_period`. SIGTERM
/// stops the server immediately, without this mode.
fn lame_duck(server: &Container<'_>, stated: &Stated) -> Option<Duration> {
    let lifecycle = server.spec["lifecycle"].to_string();
    let is_signalled = ["ldm", "USR2"].iter().any(|signal| lifecycle.contains(signal));
    // The default applies unless a file in a Secret has the setting.
    let from_option = server.option("lame_duck_duration").and_then(|setting| setting.text);
    let time = stated.value("lame_duck_duration").or(from_option.as_deref()).unwrap_or("2m");
    HumanDuration::parse(time).map(|duration| duration.0).filter(|_| is_signalled)
}
