//! Checks a broker that delivers messages at most once. A message may be lost during a fault, but not before the fault
//! or after the recovery. Each operation group in the history stands for a pair of servers: the client publishes on one
//! server and receives on the other.

use super::Judgement;
use gauntlet_findings::findings;
use gauntlet_findings::words::{count, plural};
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::history::{Attempt, History, OperationGroup, Outcome};
use gauntlet_recording::{Check, CheckResult, check_kinds};
use std::collections::{BTreeMap, BTreeSet};

check_kinds! {
    MESSAGES_DELIVERED = "messages-delivered",
        "while no fault is active, each message published through {subject} reaches its subscriber",
        "{subject} lost messages while no fault was active: {finding}";
}

findings! {
    Delivered { messages: u64, lost_in_faults: u64 } = "delivered"
        => format!("{} messages arrived, and {} during faults did not", count(*messages), count(*lost_in_faults));
    NotDelivered { messages: usize, pairs: BTreeSet<String> } = "not-delivered" => {
        let pairs: Vec<&str> = pairs.iter().map(String::as_str).collect();
        format!("{} did not arrive: from {}", plural(*messages, "message"), pairs.join(", from "))
    };
    NothingSent = "nothing-sent" => "no message was published";
}

/// How long after a fault the servers may still be replacing the routes between them. Both sides connect, and one of
/// the two connections is then closed.
const ROUTES_SETTLE_US: u64 = 5_000_000;

pub(super) fn check(check: &Check, judgement: &Judgement, history: Option<&History>) -> CheckResult {
    let check = check.named(MESSAGES_DELIVERED);
    let attempts = history.map_or(&[][..], |history| &history.attempts);
    let target_windows = judgement.faults.iter().flat_map(|fault| &fault.targets).map(|target| target.window);
    let windows = judgement.faults.iter().map(|fault| fault.window).chain(target_windows);
    let windows: Vec<TimeWindow> = windows.map(|window| window.widened(0, ROUTES_SETTLE_US)).collect();
    let lost = lost_outside(attempts, &windows);
    if let Some(first) = lost.first() {
        let pairs = lost.iter().filter_map(|attempt| attempt.group.as_ref()).map(OperationGroup::title).collect();
        return check.failed(NotDelivered { messages: lost.len(), pairs }).at(first.invoked.wall_us / 1000);
    }
    let count_with = |outcome| attempts.iter().filter(|attempt| attempt.outcome == outcome).count() as u64;
    match count_with(Outcome::Ok) {
        0 => check.inconclusive(NothingSent),
        messages => check.passed(Delivered { messages, lost_in_faults: count_with(Outcome::Failed) }),
    }
}

/// The messages that were lost outside of faults. For each pair of servers, a fault is treated as lasting until the
/// first delivery of a message that was published after the fault. A separate check limits how long that recovery
/// takes.
fn lost_outside<'a>(attempts: &'a [Attempt], faults: &[TimeWindow]) -> Vec<&'a Attempt> {
    let mut last_delivered_us = BTreeMap::new();
    let mut lost = Vec::new();
    for attempt in attempts {
        let delivered_us = last_delivered_us.entry(&attempt.group).or_insert(0);
        let may_explain_loss = |fault: &TimeWindow| fault.from_us <= attempt.ended_us() && *delivered_us <= fault.to_us;
        match attempt.outcome {
            Outcome::Failed if !faults.iter().any(may_explain_loss) => lost.push(attempt),
            Outcome::Ok => *delivered_us = attempt.invoked.wall_us,
            _ => {}
        }
    }
    lost
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_histories::checkers::testing;
    use gauntlet_histories::history::Operation;

    #[test]
    fn a_message_may_be_lost_from_the_begin_of_a_fault_until_its_pair_delivers_again() {
        let attempt = |(at, outcome): (usize, char)| {
            let outcome = if outcome == '+' { Outcome::Ok } else { Outcome::Failed };
            testing::attempt(Operation::WriteAndRead { target: String::new() }, at as u64, None, outcome, None)
        };
        let fault = TimeWindow { from_us: 2, to_us: 4 };
        for (outcomes, lost) in [("++-+--++", vec![]), ("+-+++++", vec![1]), ("++---+-+", vec![6]), ("+++++--", vec![])]
        {
            let attempts: Vec<Attempt> = outcomes.chars().enumerate().map(attempt).collect();
            let found: Vec<u64> = lost_outside(&attempts, &[fault]).iter().map(|attempt| attempt.id).collect();
            assert_eq!(found, lost, "{outcomes}");
        }
    }
}
