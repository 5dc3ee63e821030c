//! Checks that a primary that restarts without a failover still has the writes that its replicas had. If the primary
//! restarts empty, the replicas copy its empty data set and lose their data too.

use super::load::no_history;
use gauntlet_findings::finding::{AsExpected, Finding};
use gauntlet_findings::findings;
use gauntlet_findings::words::plural;
use gauntlet_histories::checkers::sentences::Insufficient;
use gauntlet_histories::checkers::{TimeWindow, writes};
use gauntlet_histories::history::History;
use gauntlet_recording::check::{Check, CheckResult};
use serde::{Deserialize, Serialize};

findings! {
    ReplicatedWritesLost { lost: usize } = "replicated-writes-lost"
        => format!("it lacks {} that all its replicas had", plural(*lost, "write"));
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Returned {
    pub check: Check,
    pub client: String,
    /// A time, in microseconds since 1970. Every write that was acknowledged until then had reached all replicas.
    pub replicated_us: u64,
    /// Whether the store is a cache: no member has a PVC, so a loss is only a warning.
    pub is_cache: bool,
}

impl Returned {
    pub(super) fn check(&self, history: Option<&History>) -> CheckResult {
        let Some(history) = history else { return self.check.inconclusive(no_history(&self.client)) };
        let report = writes::check(history, writes::Needs { plain: 1, waited: 0 });
        let replicated = [TimeWindow { from_us: 0, to_us: self.replicated_us }];
        let lost = report.lost_plain.iter().chain(&report.lost_waited).filter(|loss| loss.is_loss_of(&replicated));
        let lost = lost.count();
        let hint = "let it write to a PVC: replicas copy an empty primary, or cannot follow it";
        let finding = Finding::from(ReplicatedWritesLost { lost }).hint(hint);
        match lost {
            0 if report.insufficient.is_empty() => self.check.passed(AsExpected),
            0 => self.check.inconclusive(Insufficient { reasons: report.insufficient }),
            _ if self.is_cache => self.check.warning(finding),
            _ => self.check.failed(finding),
        }
    }
}
