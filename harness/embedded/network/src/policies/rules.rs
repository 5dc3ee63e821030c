//! Compiled policies: which chain filters the packets of which pod, and what each chain allows.
//!
//! A packet passes in any of these cases:
//! - It is a reply within a connection.
//! - Its source and destination are listed in `always`.
//! - Both the source's egress chain and the destination's ingress chain allow it. An address without a chain is not
//!   restricted.

use std::collections::{BTreeMap, BTreeSet};
use std::net::Ipv4Addr;

use super::model::Protocol;
use crate::address_set::Addresses;

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Rules {
    /// The pods that were compiled. Traffic of other pods is dropped.
    pub known: BTreeSet<Ipv4Addr>,
    /// Source and destination pairs that are always allowed: a pod with itself and with its own node.
    pub always: BTreeSet<(Ipv4Addr, Ipv4Addr)>,
    /// The index in `chains` for each restricted source.
    pub egress: BTreeMap<Ipv4Addr, usize>,
    /// The index in `chains` for each restricted destination.
    pub ingress: BTreeMap<Ipv4Addr, usize>,
    pub chains: Vec<Chain>,
}

/// The rules for pods that the same policies select. Traffic that matches neither `allows` nor `refuses` is dropped.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Chain {
    pub direction: Direction,
    pub allows: Vec<Allow>,
    /// Traffic that a policy allows, but whose peer has started so recently that the simulated policy delay is not
    /// over. It is rejected instead of dropped, so that clients fail fast.
    pub refuses: Vec<Allow>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash)]
pub enum Direction {
    Ingress,
    Egress,
}

/// The traffic that one rule of a policy allows. `None` in `peers` or `ports` means all peers or all ports.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Allow {
    /// `namespace/name` of the policy, for the rule's comment.
    pub policy: String,
    pub peers: Option<Addresses>,
    pub ports: Option<BTreeSet<PortRange>>,
}

/// An inclusive range of ports of a protocol. Ranges of one rule neither overlap nor touch.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct PortRange {
    pub protocol: Protocol,
    pub first: u16,
    pub last: u16,
}

impl PortRange {
    /// Merges overlapping and adjacent ranges.
    pub(super) fn join(ranges: impl IntoIterator<Item = Self>) -> BTreeSet<Self> {
        let sorted: BTreeSet<Self> = ranges.into_iter().filter(|range| range.first <= range.last).collect();
        let mut joined: Vec<Self> = Vec::with_capacity(sorted.len());
        for range in sorted {
            match joined.last_mut() {
                Some(before) if before.protocol == range.protocol && range.first <= before.last.saturating_add(1) => {
                    before.last = before.last.max(range.last);
                }
                _ => joined.push(range),
            }
        }
        joined.into_iter().collect()
    }
}
