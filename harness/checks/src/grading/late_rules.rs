//! Detects requests that failed because the cluster was late in updating its Service rules (the routing from a Service
//! to its pods), and so sent the requests to deleted pods.

use crate::findings::{FailedRequests, Unavailable};
use crate::slowness;
use gauntlet_findings::findings;
use gauntlet_findings::words::seconds;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::history::OperationGroup;
use gauntlet_recording::CheckResult;

findings! {
    LateServiceRules { us: u64 } = "late-service-rules"
        => format!("the machine was too slow for a verdict, and updated Service rules {} late", seconds(*us));
}

/// Changes a failed result to inconclusive if one of these late updates may be its cause.
pub(super) fn unless_late(result: CheckResult, updates: &[TimeWindow]) -> CheckResult {
    let Some(update) = updates.iter().find(|update| explains(**update, &result)) else { return result };
    result.inconclusive_because(LateServiceRules { us: update.to_us - update.from_us })
}

fn explains(update: TimeWindow, result: &CheckResult) -> bool {
    let Some(moment) = result.moment.as_ref().filter(|_| result.is_failed() && slowness::may_explain(result)) else {
        return false;
    };
    let at_us = moment.at_ms * 1000;
    if result.finding.is::<FailedRequests>() {
        // `at_us` is the time of the median failed request.
        return update.contains(at_us);
    }
    match result.finding.read() {
        // Clients reach shards by the addresses of pods, without a Service.
        None | Some(Unavailable { group: Some(OperationGroup::Shard(_)), .. }) => false,
        // `at_us` is when the limit was reached.
        Some(Unavailable { us, limit_us, .. }) => {
            let from_us = at_us.saturating_sub(limit_us);
            let overlap_us = update.to_us.min(from_us + us).saturating_sub(update.from_us.max(from_us));
            us - overlap_us <= limit_us
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::Finding;
    use gauntlet_recording::Check;

    #[test]
    fn a_late_update_explains_only_failures_that_coincide_with_it() {
        let update = TimeWindow { from_us: 20_000_000, to_us: 24_000_000 };
        let failed =
            || Finding::from(FailedRequests { failed: 12, of: 100, limit_percent: 10.0, in_short_bursts: false });
        let away = |seconds: u64| {
            Finding::from(Unavailable {
                client: "web".into(),
                group: None,
                us: seconds * 1_000_000,
                limit_us: 5_000_000,
            })
        };
        for (why, finding, second, expected) in [
            ("amid the failures", failed(), 22, true),
            ("wrong answers", slowness::ruled_out_if(true, failed()), 22, false),
            ("before the failures", failed(), 25, false),
            ("within the limit without it", away(9), 23, true),
            ("too long also without it", away(10), 23, false),
            ("overlaps by too little", away(7), 28, false),
            ("at another time", away(6), 40, false),
            ("not about requests", Finding::quote("other"), 22, false),
        ] {
            let result = Check::new("s", "c", "p").failed(finding).at(second * 1000);
            assert_eq!(explains(update, &result), expected, "{why}");
        }
        assert!(!explains(update, &Check::new("s", "c", "p").passed(failed()).at(22_000)));
    }
}
