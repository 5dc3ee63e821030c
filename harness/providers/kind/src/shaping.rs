//! Delays, drops or rate-limits a node's egress traffic with a netem qdisc, set by `tc` in the node.
//!
//! The network device changes when a node is disconnected and reconnected. So Gauntlet's qdisc has a fixed handle, by
//! which it is found on any device.

use crate::outage::{Power, power, run_docker};
use gauntlet_cluster::traffic::{Counters, Effect};
use gauntlet_core::Error;
use std::path::Path;

/// The handle that identifies Gauntlet's qdisc among those of a node.
const HANDLE: &str = "6a6e:";

/// How many packets over the rate are queued; the rest are dropped.
const HELD_BACK: &str = "20";

/// Applies an effect to the device of the node's default route, replacing any current effect.
pub async fn shape(docker: &Path, node: &str, effect: Effect) -> Result<(), Error> {
    // A changed qdisc would keep its counters and any parameters that are not set again.
    unshape(docker, node).await?;
    let routes = in_node(docker, node, &["ip", "-oneline", "route", "show", "default"]).await?;
    let device = egress_device(&routes).ok_or_else(|| {
        let found = routes.trim();
        Error::harness(format!("cannot shape the traffic of {node}: it has no default route, only `{found}`"))
            .hint("see whether it is connected to kind's network: `docker inspect` lists its networks")
    })?;
    let effect = netem(effect)?;
    let queue = ["tc", "qdisc", "replace", "dev", device, "root", "handle", HANDLE, "netem"];
    let arguments: Vec<&str> = queue.into_iter().chain(effect.iter().map(String::as_str)).collect();
    let shaped = in_node(docker, node, &arguments).await.map(drop);
    shaped.map_err(|error| error.hint("this machine's kernel must have netem: `modprobe sch_netem`"))
}

/// Removes the effect from whichever device has it. A node that has restarted no longer has it.
///
/// # Errors
/// The node is paused, or a command in it failed.
pub async fn unshape(docker: &Path, node: &str) -> Result<(), Error> {
    match power(docker, node).await? {
        Power::Off => return Ok(()),
        Power::Paused => {
            return Err(Error::harness(format!("{node} is paused, so its qdiscs cannot be read or changed"))
                .hint(format!("resume it with `docker unpause {node}`, and try again")));
        }
        Power::Running => {}
    }
    for device in netem_queues(&queues(docker, node).await?).iter().filter_map(|queue| queue.device) {
        in_node(docker, node, &["tc", "qdisc", "del", "dev", device, "root"]).await?;
    }
    Ok(())
}

/// The packet counters so far, if Gauntlet's qdisc exists.
pub async fn counters(docker: &Path, node: &str) -> Result<Option<Counters>, Error> {
    let output = queues(docker, node).await?;
    let unread = || Error::harness(format!("cannot parse the qdisc counters of {node}: {}", output.trim()));
    netem_queues(&output).first().map(|queue| read(queue).ok_or_else(unread)).transpose()
}

async fn queues(docker: &Path, node: &str) -> Result<String, Error> {
    in_node(docker, node, &["tc", "-s", "qdisc", "show"]).await
}

async fn in_node(docker: &Path, node: &str, command: &[&str]) -> Result<String, Error> {
    run_docker(docker, &[&["exec", node][..], command].concat()).await
}

/// The word that follows another.
fn after<'a>(words: &[&'a str], word: &str) -> Option<&'a str> {
    words.windows(2).find(|pair| pair[0] == word).map(|pair| pair[1])
}

/// The device of the first default route, which is the one that is taken.
fn egress_device(routes: &str) -> Option<&str> {
    let route = routes.lines().find(|route| route.starts_with("default "))?;
    after(&route.split_whitespace().collect::<Vec<_>>(), "dev")
}

/// A qdisc as `tc` prints it.
struct Queue<'a> {
    device: Option<&'a str>,
    words: Vec<&'a str>,
}

/// Gauntlet's qdiscs among all those of a node.
fn netem_queues(queues: &str) -> Vec<Queue<'_>> {
    // Each qdisc starts a line, and its counters follow on further lines.
    let mut found: Vec<Vec<&str>> = Vec::new();
    for line in queues.lines() {
        match found.last_mut() {
            Some(queue) if !line.starts_with("qdisc ") => queue.extend(line.split_whitespace()),
            _ => found.push(line.split_whitespace().collect()),
        }
    }
    let matching = found.into_iter().filter(|words| words.starts_with(&["qdisc", "netem", HANDLE]));
    matching.map(|words| Queue { device: after(&words, "dev"), words }).collect()
}

/// The effect as netem arguments.
fn netem(effect: Effect) -> Result<Vec<String>, Error> {
    let words = |text: String| text.split(' ').map(str::to_owned).collect();
    Ok(match effect {
        Effect::Refuse | Effect::Reset => {
            return Err(Error::harness("a node's queue cannot refuse or reset connections"));
        }
        Effect::Cut => words("loss 100%".to_owned()),
        Effect::Loss { percent } => words(format!("loss {percent}%")),
        Effect::Delay { ms, jitter_ms: 0 } => words(format!("delay {ms}ms")),
        Effect::Delay { ms, jitter_ms } => words(format!("delay {ms}ms {jitter_ms}ms")),
        Effect::Rate { kilobytes_per_second } => {
            words(format!("rate {}kbit limit {HELD_BACK}", u64::from(kilobytes_per_second) * 8))
        }
    })
}

/// Parses `Sent 980 bytes 10 pkt (dropped 2, overlimits 0 requeues 0)`; `Sent` counts the packets that passed.
fn read(queue: &Queue<'_>) -> Option<Counters> {
    let words = &queue.words;
    let passed = words.windows(2).find(|pair| pair[1] == "pkt")?[0].parse::<u64>().ok()?;
    let dropped = after(words, "(dropped")?.trim_end_matches(',').parse().ok()?;
    let delayed = if words.contains(&"delay") { passed } else { 0 };
    Some(Counters { seen: passed + dropped, dropped, delayed })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn effects_become_netem_arguments() {
        for (effect, expected) in [
            (Effect::Cut, "loss 100%"),
            (Effect::Loss { percent: 5 }, "loss 5%"),
            (Effect::Delay { ms: 200, jitter_ms: 0 }, "delay 200ms"),
            (Effect::Delay { ms: 200, jitter_ms: 50 }, "delay 200ms 50ms"),
            (Effect::Rate { kilobytes_per_second: 10 }, "rate 80kbit limit 20"),
        ] {
            assert_eq!(netem(effect).unwrap().join(" "), expected);
        }
    }

    const SENT: &str = " Sent 980 bytes 10 pkt (dropped 2, overlimits 0 requeues 0)\n backlog 0b 0p requeues 0\n";

    #[test]
    fn counters_are_read_as_tc_prints_them() {
        let counters = |seen, dropped, delayed| Some(Counters { seen, dropped, delayed });
        for (queue, expected) in [
            ("qdisc netem 6a6e: dev eth0 root refcnt 3 limit 1000 delay 200ms  50ms\n", counters(12, 2, 10)),
            ("qdisc netem 6a6e: dev eth1 root refcnt 3 limit 1000 loss 5%\n", counters(12, 2, 0)),
            // Other qdiscs are ignored.
            ("qdisc netem 8001: dev eth0 root refcnt 3 limit 1000 loss 5%\n", None),
            ("qdisc noqueue 0: dev eth0 root refcnt 2\n", None),
        ] {
            let before = format!("qdisc noqueue 0: dev veth1 root refcnt 2\n{}", SENT.replace("10 pkt", "7 pkt"));
            let output = format!("{before}{queue}{SENT}");
            assert_eq!(netem_queues(&output).first().and_then(read), expected, "{queue}");
        }
        assert!(netem_queues("").is_empty());
    }

    #[test]
    fn the_qdisc_is_found_on_any_device() {
        let other =
            "qdisc netem 8001: dev veth3 root refcnt 2 limit 1000 loss 5%\nqdisc noqueue 0: dev eth1 root refcnt 2\n";
        let devices = |output: &str| -> Vec<String> {
            netem_queues(output).iter().filter_map(|queue| queue.device.map(str::to_owned)).collect()
        };
        assert!(devices(other).is_empty());
        for device in ["eth0", "eth1"] {
            let output =
                format!("{other}{SENT}qdisc netem 6a6e: dev {device} root refcnt 3 limit 1000 loss 5%\n{SENT}");
            assert_eq!(devices(&output), [device]);
        }
    }

    #[test]
    fn the_egress_device_is_that_of_the_default_route() {
        for (routes, expected) in [
            ("default via 172.18.0.1 dev eth0 \n", Some("eth0")),
            // As it is after the node was disconnected and connected again.
            ("default via 172.18.0.1 dev eth1 \n", Some("eth1")),
            ("default dev eth2 scope link metric 5\ndefault via 10.0.0.1 dev eth3 metric 100\n", Some("eth2")),
            ("10.244.1.0/24 via 172.18.0.4 dev eth0 \n", None),
            ("", None),
        ] {
            assert_eq!(egress_device(routes), expected, "{routes:?}");
        }
    }
}
