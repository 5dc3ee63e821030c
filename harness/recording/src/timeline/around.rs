//! The operations around a point in time, formatted for reports.

use super::loss::acknowledged_us;
use gauntlet_histories::history::{Attempt, History, Operation, OperationGroup, Outcome, Reply};
use serde::{Deserialize, Serialize};

/// Operations in order of their invocation.
#[derive(Debug, Clone, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Operations {
    pub shown: Vec<ObservedOperation>,
    /// The number of omitted operations of the same client and group between those shown.
    pub left_out: u64,
}

impl Operations {
    pub fn is_empty(&self) -> bool {
        self.shown.is_empty()
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct ObservedOperation {
    /// Milliseconds since 1970.
    pub at_ms: u64,
    /// Absent if the client never saw the operation complete.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub took_ms: Option<f64>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub group: Option<OperationGroup>,
    /// A description of the operation.
    pub what: String,
    pub outcome: Outcome,
    /// The reply or the error message.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub reply: Option<String>,
    /// Whether the operation is an acknowledged write that was lost.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_lost: bool,
}

/// Returns the operations around the wall-clock time `at_us`, considering only those that `select` accepts. The result
/// has the last `each_side` operations before that time and the first `each_side` after it. It also has the nearest
/// successful operation before and after that range, which show where an outage began and ended. Writes that were
/// acknowledged at one of the times in `lost_us` are marked as lost.
pub fn around(
    history: &History,
    (at_us, lost_us): (u64, &[u64]),
    each_side: usize,
    select: impl Fn(&Attempt) -> bool,
) -> Operations {
    let mut picked: Vec<&Attempt> = history.attempts.iter().filter(|attempt| select(attempt)).collect();
    picked.sort_by_key(|attempt| attempt.invoked.wall_us);
    let middle = picked.partition_point(|attempt| attempt.invoked.wall_us < at_us);
    let near = middle.saturating_sub(each_side)..(middle + each_side).min(picked.len());
    let acked_before = |attempt: &&Attempt| attempt.is_ok() && attempt.completed.is_some_and(|at| at.wall_us <= at_us);
    let last_ok = picked[..near.start].iter().rposition(acked_before);
    let next_ok = picked[near.end..].iter().position(|attempt| attempt.is_ok()).map(|n| n + near.end);
    let chosen: Vec<usize> = last_ok.into_iter().chain(near).chain(next_ok).collect();
    let span = chosen.last().zip(chosen.first()).map_or(0, |(last, first)| last - first + 1);
    Operations {
        left_out: (span - chosen.len()) as u64,
        shown: chosen.into_iter().map(|n| seen(picked[n], lost_us)).collect(),
    }
}

fn seen(attempt: &Attempt, lost_us: &[u64]) -> ObservedOperation {
    let took = attempt.completed.map(|at| at.mono_us.saturating_sub(attempt.invoked.mono_us));
    ObservedOperation {
        at_ms: attempt.invoked.wall_us / 1000,
        took_ms: took.map(|us| us as f64 / 1000.0),
        group: attempt.group.clone(),
        what: what(&attempt.op),
        outcome: attempt.outcome,
        reply: attempt.error.clone().or_else(|| attempt.reply.as_ref().map(describe_reply)),
        is_lost: acknowledged_us(attempt).is_some_and(|at| lost_us.contains(&at)),
    }
}

/// Truncates a name to its suffix: names are long and share a prefix.
fn shortened(name: &str) -> String {
    const KEPT: usize = 24;
    let skipped = name.chars().count().saturating_sub(KEPT);
    if skipped == 0 { name.to_owned() } else { format!("…{}", name.chars().skip(skipped).collect::<String>()) }
}

pub(super) fn what(operation: &Operation) -> String {
    match operation {
        Operation::Write { key, wait: None, .. } => format!("write {}", shortened(key)),
        Operation::Write { key, wait: Some(n), .. } => format!("write {} (WAIT for replicas: {n})", shortened(key)),
        Operation::SetRegister { register, version } => format!("set {} to version {version}", shortened(register)),
        Operation::ReadRegister { register } => format!("read {}", shortened(register)),
        Operation::Transfer { from, to, amount } => format!("transfer {amount} from account {from} to {to}"),
        Operation::Total { .. } => "sum up all accounts".to_owned(),
        Operation::Read { key } => format!("read {}", shortened(key)),
        Operation::Publish { subject, msg_id, .. } => {
            format!("publish {} to {}", shortened(msg_id), shortened(subject))
        }
        Operation::Fetch { consumer, .. } => format!("fetch for {}", shortened(consumer)),
        Operation::Ack { sequence, delivery, .. } => format!("acknowledge {sequence}, delivery {delivery}"),
        Operation::Floor { consumer, .. } => format!("get the ack floor of {}", shortened(consumer)),
        Operation::JobSubmit { name } => format!("submit job {}", shortened(name)),
        Operation::WriteRecord { value, .. } => format!("write {}", shortened(value)),
        Operation::ReadRecord { value } => format!("read {}", shortened(value)),
        Operation::Shared { record, step } => {
            let words: Vec<String> = step.to_string().split(' ').map(shortened).collect();
            format!("{} (key: {})", words.join(" "), shortened(record))
        }
        Operation::HttpProbe { target } => format!("GET {target}"),
        Operation::GrpcHealth { target } => format!("gRPC health check of {target}"),
        Operation::WebSocket { target } => format!("ping {target}"),
        Operation::DnsQuery { target } => format!("DNS query to {target}"),
        Operation::EventStream { target } => format!("events of {target}"),
        Operation::WriteAndRead { target } => format!("write to {target} and read"),
        Operation::Connect { target } => format!("connect to {target}"),
    }
}

fn describe_reply(reply: &Reply) -> String {
    match reply {
        Reply::Write { replicas: None } => "OK".to_owned(),
        Reply::Write { replicas: Some(n) } => format!("OK, on {n} replicas"),
        Reply::Committed => "committed".to_owned(),
        Reply::Register { version: Some(version) } => format!("version {version}"),
        Reply::Register { version: None } => "no such register".to_owned(),
        Reply::Total { total } => total.to_string(),
        Reply::Revision { revision } | Reply::Read { revision: Some(revision) } => format!("revision {revision}"),
        Reply::Read { revision: None } => "no such key".to_owned(),
        Reply::Publish { sequence, duplicate } => {
            format!("sequence {sequence}{}", if *duplicate { ", a duplicate" } else { "" })
        }
        Reply::Fetch { messages } => format!("{messages} messages"),
        Reply::Ack => "confirmed".to_owned(),
        Reply::Floor { floor } => format!("acknowledged up to {floor}"),
        Reply::Interrupted => "the connection was interrupted".to_owned(),
        Reply::WrongAnswer => "a wrong answer".to_owned(),
        Reply::JobSubmit { job } => format!("job {}", shortened(job)),
        Reply::WriteRecord { id } => format!("record {}", shortened(id)),
        Reply::ReadRecord { found: Some(found) } => shortened(found),
        Reply::Values { values } if !values.is_empty() => {
            values.iter().map(|value| shortened(value)).collect::<Vec<String>>().join(", ")
        }
        Reply::Conflict => "a conflict".to_owned(),
        Reply::ReadRecord { found: None } | Reply::Values { .. } | Reply::Gone => "no such record".to_owned(),
        Reply::HttpProbe { status } => status.to_string(),
        Reply::GrpcHealth { code } => format!("gRPC status {code}"),
        Reply::WebSocket => "pong".to_owned(),
        Reply::DnsQuery => "answered".to_owned(),
        Reply::EventStream => "open".to_owned(),
        Reply::Reopened => "disconnected and reopened".to_owned(),
        Reply::WriteAndRead => "as it was written".to_owned(),
        Reply::Connect => "connected".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_histories::checkers::testing;

    fn history(outcomes: &[Outcome]) -> History {
        let attempt = |(n, outcome): (usize, &Outcome)| {
            let begin_us = n as u64 * 10_000;
            let op = Operation::JobSubmit { name: n.to_string() };
            Attempt { id: n as u64, ..testing::attempt(op, begin_us, Some(begin_us + 2000), *outcome, None) }
        };
        History { attempts: outcomes.iter().enumerate().map(attempt).collect(), observations: vec![] }
    }

    fn names(operations: &Operations) -> Vec<&str> {
        operations.shown.iter().map(|o| o.what.trim_start_matches("submit job ")).collect()
    }

    #[test]
    fn a_gap_is_shown_with_the_successes_that_bound_it() {
        let mut outcomes = vec![Outcome::Failed; 20];
        (outcomes[1], outcomes[18]) = (Outcome::Ok, Outcome::Ok);
        let found = around(&history(&outcomes), (100_000, &[]), 2, |_| true);
        assert_eq!(names(&found), ["1", "8", "9", "10", "11", "18"]);
        assert_eq!(found.left_out, 12);
    }

    #[test]
    fn handles_both_ends_of_a_history() {
        for (at_us, expected) in [(0, vec!["0", "1"]), (u64::MAX, vec!["1", "2"])] {
            assert_eq!(names(&around(&history(&[Outcome::Ok; 3]), (at_us, &[]), 1, |_| true))[..1], expected[..1]);
        }
        assert_eq!(around(&history(&[]), (5, &[]), 3, |_| true), Operations::default());
    }

    #[test]
    fn long_names_keep_their_suffix() {
        assert_eq!(shortened(&format!("{}-7", "x".repeat(40))), format!("…{}-7", "x".repeat(22)));
        assert_eq!(shortened("short"), "short");
    }
}
