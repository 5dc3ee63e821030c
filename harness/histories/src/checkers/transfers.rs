//! Checks that the sum of all PostgreSQL accounts stays constant while transactions transfer amounts between them.
//!
//! Transfers are atomic, so every read on every server must find the same sum, whether a transfer succeeded, failed or
//! has an unknown outcome. The sum also stays the same if a promoted replica lacks the last transfers. A wrong sum is
//! therefore an anomaly even if the contract allows data loss.

use super::anomaly::{Anomaly, Counted, Report, Shortfall};
use crate::history::{History, Operation, Reply};

/// Checks every read of all accounts. The history is insufficient unless it has at least `needed` reads and `needed`
/// acknowledged transfers. Without transfers, the sum is trivially correct.
pub fn check(history: &History, needed: u64) -> Report {
    let mut report = Report::default();
    for attempt in history.attempts.iter().filter(|attempt| attempt.is_ok()) {
        match (&attempt.op, &attempt.reply) {
            (Operation::Transfer { .. }, _) => report.acknowledged += 1,
            (Operation::Total { expected }, Some(Reply::Total { total })) => {
                report.reads += 1;
                if total != expected {
                    let at_us = attempt.ended_us();
                    report.findings.push(Anomaly::WrongTotal { expected: *expected, total: *total, at_us });
                }
            }
            _ => {}
        }
    }
    report.insufficient.extend(Shortfall::too_few(Counted::Reads, report.reads, needed));
    report.insufficient.extend(Shortfall::too_few(Counted::Transfers, report.acknowledged, needed));
    report
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checkers::Conclusion;
    use crate::checkers::testing::attempt;
    use crate::history::{Attempt, Outcome};

    fn transfer(begin: u64, outcome: Outcome) -> Attempt {
        let reply = (outcome == Outcome::Ok).then_some(Reply::Committed);
        attempt(Operation::Transfer { from: 1, to: 2, amount: 5 }, begin, Some(begin + 5), outcome, reply)
    }

    fn total(total: i64, begin: u64) -> Attempt {
        let reply = Some(Reply::Total { total });
        attempt(Operation::Total { expected: 800 }, begin, Some(begin + 5), Outcome::Ok, reply)
    }

    fn judge(attempts: Vec<Attempt>, needed: u64) -> Report {
        check(&History { attempts, observations: vec![] }, needed)
    }

    #[test]
    fn no_outcome_of_a_transfer_changes_the_sum() {
        for outcome in [Outcome::Ok, Outcome::Failed, Outcome::Unknown, Outcome::Refused] {
            for (found, is_right) in [(800, true), (795, false), (805, false), (0, false)] {
                let report = judge(vec![transfer(0, outcome), total(found, 3), total(800, 10)], 0);
                assert_eq!(report.conclude() == Conclusion::Clean, is_right, "{outcome:?}, {found}");
            }
        }
        let report = judge(vec![transfer(0, Outcome::Ok), total(795, 10)], 0);
        assert_eq!(report.findings, [Anomaly::WrongTotal { expected: 800, total: 795, at_us: 15 }]);
    }

    #[test]
    fn history_without_transfers_or_reads_is_insufficient() {
        let untouched = judge(vec![transfer(0, Outcome::Failed), total(800, 10)], 1);
        assert!(matches!(untouched.conclude(), Conclusion::Insufficient(reasons) if reasons.len() == 1));
        let unread = judge(vec![transfer(0, Outcome::Ok)], 1);
        assert!(matches!(unread.conclude(), Conclusion::Insufficient(reasons) if reasons.len() == 1));
        assert_eq!(judge(vec![transfer(0, Outcome::Ok), total(800, 10)], 1).conclude(), Conclusion::Clean);
    }
}
