//! Checks that the Sentinels of a store can agree on a failover, before and after the loss of their quorum.

use super::{Decision, State, StatusCheck};
use gauntlet_findings::finding::Finding;
use gauntlet_findings::findings;
use gauntlet_recording::check_kinds;
use gauntlet_recording::status::Status;

check_kinds! {
    pub SENTINEL_QUORUM = "sentinel-quorum", "the Sentinels of {subject} can agree on a failover{after}",
        "the Sentinels of {subject} cannot agree on a failover{after}: {finding}";
}

findings! {
    SentinelsNeeded { needed: usize, of: usize } = "sentinels-needed"
        => format!("a failover needs {needed} of {of} Sentinels");
    SentinelLostWithPrimary { of: usize } = "sentinel-lost-with-primary"
        => format!("a failover needs all {of} Sentinels, and one of them is lost with the pod of the primary");
}

/// The number of Sentinels that a failover needs; `None` if no Sentinel responds.
fn needed(status: &Status) -> Option<usize> {
    status.sentinels.iter().filter_map(|sentinel| sentinel.needed).max()
}

fn problem(status: &Status) -> Option<String> {
    status.sentinels.iter().find_map(|sentinel| sentinel.problem.clone())
}

impl StatusCheck {
    pub(super) fn sentinels_agree(&self, status: &Status) -> Decision {
        match (needed(status), problem(status)) {
            (_, Some(why)) => self.late(why),
            (None, None) => self.inconclusive("the containers of its Sentinels were not found"),
            (Some(needed), None) => {
                Decision::met([self.check.passed(SentinelsNeeded { needed, of: status.sentinels.len() })])
            }
        }
    }

    pub(super) fn sentinels_to_spare(&self, status: &Status) -> Decision {
        let agreement = self.sentinels_agree(status);
        let Some(needed) = needed(status) else {
            return problem(status).map_or(agreement, |why| self.inconclusive(why));
        };
        let of = status.sentinels.len();
        if agreement.state != State::Met || needed < of {
            return agreement;
        }
        let hint = "run at least three Sentinels, with a `quorum` below their number";
        let primaries = status.primaries();
        Decision::met([match status.sentinels.iter().any(|sentinel| primaries.contains(&sentinel.pod)) {
            true => self.check.failed(Finding::from(SentinelLostWithPrimary { of }).hint(hint)),
            false => self.check.warning(Finding::from(SentinelsNeeded { needed, of }).hint(hint)),
        }])
    }

    pub(super) fn sentinels_without_quorum(&self, status: &Status) -> Decision {
        match status.sentinels.iter().find(|sentinel| sentinel.has_quorum) {
            Some(sentinel) => self.inconclusive(format!("the Sentinel in {} still has a quorum", sentinel.pod)),
            None => Decision::met([]),
        }
    }
}
