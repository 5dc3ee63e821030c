//! Checks the settings that running servers report. The configuration files in the manifests are not enough, because
//! arguments and later commands can override them.

use super::{Decision, StatusCheck, StatusUnknown};
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::findings;
use gauntlet_findings::words::{list, plural};
use gauntlet_recording::check::{Check, CheckResult};
use gauntlet_recording::check_kinds;
use gauntlet_recording::property::{Compared, PropertyDifference};
use gauntlet_recording::status::{Confirmation, Group, Holds, Status};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

check_kinds! {
    pub COMMITS_CONFIRMED = "commits-confirmed",
        "a replica of {subject} confirms each commit before it is acknowledged to clients",
        "losing the primary of {subject} may lose acknowledged writes: {finding}";
    pub STREAM_REPLICAS = "stream-replicas", "every stream has the expected number of replicas";
}

findings! {
    Confirmations { replicas: u32, are_awaited: bool } = "confirmations" => match (replicas, are_awaited) {
        (0, _) => "no replica confirms what is committed".to_owned(),
        (_, false) => "the primary waits for no replica".to_owned(),
        _ => format!("by {}", plural(*replicas as usize, "replica")),
    };
    StreamReplicas { expected: usize, streams: BTreeMap<String, usize> } = "stream-replicas" => {
        let wrong = streams.iter().filter(|(_, replicas)| *replicas != expected);
        let wrong = wrong.map(|(stream, replicas)| format!("{stream} has {replicas} replicas, not {expected}"));
        let wrong: Vec<String> = wrong.collect();
        let names: Vec<String> = streams.keys().cloned().collect();
        if wrong.is_empty() { format!("{} with {expected} each", list(&names)) } else { wrong.join("; ") }
    } => "{finding}";
    StreamsWithoutQuorum { streams: Vec<String> } = "streams-without-quorum"
        => format!("the loss of one server stops the streams with fewer than 3 replicas: {}", list(streams));
    StreamsReplicated { streams: Vec<String> } = "streams-replicated"
        => format!("{} with at least 3 each", list(streams));
}

/// The minimum number of replicas with which a stream survives the loss of one.
const FAULT_TOLERANT_REPLICAS: usize = 3;

/// A setting that the contract promises for every server.
#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct PromisedValue {
    pub check: Check,
    /// The server's name for the setting.
    pub name: String,
    pub expected: String,
    /// A stricter value, which also satisfies the promise.
    pub stricter: Option<String>,
}

/// Whether the value `found` satisfies a promise: it equals `expected`, is the same duration in another notation, or
/// equals the `stricter` value.
pub fn is_met_by(expected: &str, stricter: Option<&str>, found: &str) -> bool {
    let is_same_time = HumanDuration::parse(found).is_some_and(|time| Some(time) == HumanDuration::parse(expected));
    let is_stricter = stricter.is_some_and(|value| found.eq_ignore_ascii_case(value));
    found.eq_ignore_ascii_case(expected) || is_same_time || is_stricter
}

impl PromisedValue {
    /// Compares the servers' values with the promised one. `None` if the kind of store does not report the setting.
    pub(super) fn judge(&self, status: &Status) -> Option<CheckResult> {
        let values = status.settings.values.get(&self.name)?;
        let property = |pod: &str| format!("{} of {pod}", self.name);
        let differing = values.iter().filter(|(_, found)| !is_met_by(&self.expected, self.stricter.as_deref(), found));
        let differences: Vec<PropertyDifference> = differing
            .map(|(pod, found)| PropertyDifference::new(property(pod), self.expected.as_str(), found.as_str()))
            .collect();
        let properties = values.keys().map(|pod| property(pod)).collect();
        let mut members = status.groups.iter().flat_map(|group| &group.members);
        Some(match members.find(|member| !values.contains_key(&member.pod)) {
            _ if !differences.is_empty() => self.check.failed(Compared { properties, differences }),
            Some(member) => self
                .check
                .inconclusive(StatusUnknown { why: format!("{} did not return its {}", member.pod, self.name) }),
            None => self.check.passed(Compared { properties, differences }),
        })
    }
}

impl StatusCheck {
    pub(super) fn commits_confirmed(&self, status: &Status) -> Decision {
        let Some(confirmation) = status.settings.confirmation else { return self.inconclusive("no primary answers") };
        let Confirmation { replicas, are_awaited } = confirmation;
        let finding = Confirmations { replicas, are_awaited };
        match confirmation.is_synchronous() {
            true => Decision::met([self.check.passed(finding)]),
            false => Decision::pending("commits do not wait for a synchronous replica", self.check.failed(finding)),
        }
    }

    /// Checks the replica counts of streams. Streams that are not `promised` cause at most a warning, since an
    /// application may deliberately give some streams few replicas.
    pub(super) fn stream_replicas(&self, status: &Status, promised: &[String], warns: bool) -> Decision {
        let size_of = |group: &Group| match &group.holds {
            Holds::Stream(name) => Some((name.clone(), group.size)),
            _ => None,
        };
        let Some(test_stream) = status.groups.iter().find(|group| group.holds == Holds::TestStream) else {
            return self
                .inconclusive(status.silence().unwrap_or("the stream of Gauntlet's client is missing".to_owned()));
        };
        let (streams, others): (BTreeMap<String, usize>, BTreeMap<String, usize>) =
            status.groups.iter().filter_map(size_of).partition(|(name, _)| promised.contains(name));
        let mut results = Vec::new();
        if !streams.is_empty() {
            let have_promised_size = streams.values().all(|size| *size == test_stream.size);
            let finding = StreamReplicas { expected: test_stream.size, streams };
            results.push(if have_promised_size { self.check.passed(finding) } else { self.check.failed(finding) });
        }
        let under_replicated: Vec<String> =
            others.iter().filter(|(_, size)| **size < FAULT_TOLERANT_REPLICAS).map(|(name, _)| name.clone()).collect();
        if warns && !others.is_empty() {
            results.push(match under_replicated.is_empty() {
                true => self.check.passed(StreamsReplicated { streams: others.into_keys().collect() }),
                false => self.check.warning(StreamsWithoutQuorum { streams: under_replicated }),
            });
        }
        Decision::met(results)
    }
}
