//! The protocol between the harness and a node agent. A node agent runs on a node, and performs operations on pods that
//! the Kubernetes API does not offer.
//!
//! Each request and each response is one line of JSON. The agent's faults are held under a lease, which every request
//! renews. If the lease expires, for example because the harness has died, the agent heals all its faults by itself.

use serde::{Deserialize, Serialize};

/// A request to a node agent. All requests are safe to retry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(tag = "ask", rename_all = "kebab-case", rename_all_fields = "kebab-case")]
pub enum Request {
    /// Only renew the lease.
    Renew,
    /// Kill a container's processes, and keep the container down by pausing the processes that the kubelet restarts.
    Crash(Container),
    /// Undo a `Crash` by resuming the paused processes. The response is [`Response::NotInEffect`] if the container was
    /// not being kept down.
    Release(Container),
    /// Report the state of a container's processes.
    Look(Container),
    /// Inject a fault into pod networks. A fault with the same id is replaced and keeps its counters.
    Disturb { id: String, rules: Vec<Rule> },
    /// Remove a fault; [`Response::NotInEffect`] if it was not active.
    Restore { id: String },
    /// Report a fault's packet counters.
    Count { id: String },
    /// Report the packet filter rules and routes of the node's own network.
    Network,
    /// Try a connection from within a pod's network.
    Dial { pod: String, address: String, within_ms: u64 },
}

/// A container of a pod on the node.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Container {
    /// The pod's UID, which distinguishes it from a replacement pod.
    pub pod: String,
    pub container: String,
}

/// A packet filter rule in the network of one pod.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct Rule {
    /// The UID of the pod whose network it is.
    pub pod: String,
    pub direction: Direction,
    /// An nftables rule, for an `inet` table that has the counters `seen` and `dropped`.
    pub rule: String,
}

/// The direction of packets, seen from the pod.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Direction {
    Input,
    Output,
}

/// The response to a request.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Response {
    Done,
    /// There was nothing to revert: it was already reverted, or never applied.
    NotInEffect,
    /// A container that was kept down has been released. `ran_ms` is an upper bound on how long its restarted processes
    /// ran before they were paused.
    #[serde(rename_all = "kebab-case")]
    Released {
        ran_ms: u64,
    },
    /// A container's processes: how many run, and how many have been paused since they started.
    #[serde(rename_all = "kebab-case")]
    Processes {
        running: usize,
        still: usize,
    },
    #[serde(rename_all = "kebab-case")]
    Packets {
        seen: u64,
        dropped: u64,
    },
    Dialled(DialOutcome),
    Text(String),
    /// The request failed with this error.
    Failed(String),
}

/// The result of a connection attempt.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DialOutcome {
    Open,
    /// The peer was reached and refused the connection.
    Refused,
    /// There was no response.
    Timeout,
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn requests_and_answers_are_parsed_back_from_json() {
        let container = Container { pod: "u".into(), container: "c".into() };
        let rule = Rule { pod: "u".into(), direction: Direction::Input, rule: "ip saddr 10.0.0.1 drop".into() };
        for request in [
            Request::Renew,
            Request::Crash(container),
            Request::Disturb { id: "a".into(), rules: vec![rule] },
            Request::Dial { pod: "u".into(), address: "[::1]:80".into(), within_ms: 5 },
        ] {
            let line = serde_json::to_string(&request).unwrap();
            assert!(!line.contains('\n'));
            assert_eq!(serde_json::from_str::<Request>(&line).unwrap(), request, "{line}");
        }
        for answer in [
            Response::Done,
            Response::Released { ran_ms: 7 },
            Response::Processes { running: 0, still: 2 },
            Response::Dialled(DialOutcome::Refused),
        ] {
            let line = serde_json::to_string(&answer).unwrap();
            assert_eq!(serde_json::from_str::<Response>(&line).unwrap(), answer, "{line}");
        }
    }
}
