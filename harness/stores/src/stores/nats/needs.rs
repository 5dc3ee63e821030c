//! What a server of NATS needs from its manifests.

use super::recognition::SIGNS;
use crate::driver::stated::{Stated, port};
use gauntlet_findings::duration::HumanDuration;
use gauntlet_manifests::container::Container;
use gauntlet_model::lint::{Needs, Siblings};
use std::time::Duration;

/// Matches the value of `port` or `listen` in the `cluster` block. Nested blocks, such as `tls`, may come before that
/// value.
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
        former_directory: None,
        directory: stated
            .directory("store_dir|sd", "/tmp/nats")
            .filter(|_| has_streams)
            .map(|directory| streams_directory(&directory)),
    })
}

fn streams_directory(store_dir: &str) -> String {
    format!("{}/jetstream", store_dir.trim_end_matches('/'))
}

/// How long a graceful shutdown (lame duck mode) takes, including `lame_duck_grace_period`. `None` unless a lifecycle
/// hook starts that mode, since SIGTERM alone stops the server immediately.
fn lame_duck(server: &Container<'_>, stated: &Stated) -> Option<Duration> {
    let lifecycle = server.spec["lifecycle"].to_string();
    let is_signalled = ["ldm", "USR2"].iter().any(|signal| lifecycle.contains(signal));
    // Also look for the setting in files that come from Secrets, before falling back to the default.
    let from_option = server.option("lame_duck_duration").and_then(|setting| setting.text);
    let time = stated.value("lame_duck_duration").or(from_option.as_deref()).unwrap_or("2m");
    HumanDuration::parse(time).map(|duration| duration.0).filter(|_| is_signalled)
}
