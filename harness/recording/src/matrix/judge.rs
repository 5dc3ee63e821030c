//! Judges one cell of the network matrix from its probes.
//!
//! An answer proves that the connection got through. A timeout proves that a policy denied the connection only if the
//! same target answered another client both before and after the probe. Those two connections are the *control probes*.
//!
//! "Connection refused" also counts as an answer, because the packet reached the target's host. There are two
//! exceptions. On a cluster whose NetworkPolicies reject connections instead of dropping them, the refusal may come
//! from a policy. And if the contract documents a port that refuses every client, the cell fails.

use super::{CellFinding, Doubt, NotProbed, ProbeResult};
use gauntlet_findings::Outcome;
use gauntlet_model::contract::network::Expected;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// How NetworkPolicies deny traffic on this cluster. Gauntlet finds out by making a test connection that a policy
/// denies.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Enforcement {
    Drops,
    Rejects,
}

/// The results of connecting to the target from an allowed client, before and after the probe. A field is `None` if the
/// target answered no client at that time.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct ControlProbes {
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub before: Option<ProbeResult>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub after: Option<ProbeResult>,
}

/// A probe, and the control probes of its target.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Probed {
    /// `pod → address`, for display.
    pub way: String,
    pub seen: ProbeResult,
    pub control: ControlProbes,
}

/// The interpretation of a single probe.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Passage {
    Through,
    Stopped,
    /// Undetermined, with the reason.
    Unclear(Doubt),
}

fn way(probed: &Probed, enforcement: Enforcement) -> Passage {
    match (probed.seen, enforcement) {
        (ProbeResult::Open, _) | (ProbeResult::Refused, Enforcement::Drops) => Passage::Through,
        (ProbeResult::Timeout, _) => Passage::Stopped,
        (ProbeResult::Refused, Enforcement::Rejects) => match (probed.control.before, probed.control.after) {
            (Some(ProbeResult::Open), Some(ProbeResult::Open)) => Passage::Stopped,
            _ => Passage::Unclear(Doubt::RefusedByHostOrPolicy),
        },
        (ProbeResult::Unresolved, _) => Passage::Unclear(Doubt::Unresolved),
        (ProbeResult::ProbeFailed, _) => Passage::Unclear(Doubt::ProbeFailed),
    }
}

/// Whether the target refused every client, so that its port is closed.
fn is_closed(probed: &Probed) -> bool {
    let ControlProbes { before, after } = probed.control;
    [Some(probed.seen), before, after].iter().all(|seen| *seen == Some(ProbeResult::Refused))
}

/// The outcome of a cell, with a finding if the cell did not pass. There is no outcome if the contract does not decide
/// the connection, or if a policy rejection cannot be distinguished from a closed port. `must_listen` says that the
/// contract documents the port, so that a closed port is a failure.
pub fn judge(
    expected: &Expected,
    probes: &[Probed],
    enforcement: Enforcement,
    must_listen: bool,
) -> (Option<Outcome>, Option<CellFinding>) {
    let forbidden_passage = match expected {
        Expected::Open(_) => return (None, None),
        _ if probes.is_empty() => {
            return (Some(Outcome::Inconclusive), Some(CellFinding::NotProbed { reason: NotProbed::NoProbe }));
        }
        Expected::Denied(_) => Passage::Through,
        Expected::Allowed(_) => Passage::Stopped,
    };
    let ways: Vec<(&Probed, Passage)> = probes.iter().map(|probed| (probed, way(probed, enforcement))).collect();
    // An answer is conclusive by itself. A timeout says nothing about policies unless the target answered the control
    // probes.
    let answered = |probed: &Probed| probed.control.before.is_some() && probed.control.after.is_some();
    let is_conclusive = |probed: &Probed, way: Passage| way == Passage::Through || answered(probed);
    let must_answer =
        must_listen && matches!(expected, Expected::Allowed(_)) && matches!(enforcement, Enforcement::Drops);
    let is_failed = |probed: &Probed, way: Passage| {
        (way == forbidden_passage && is_conclusive(probed, way)) || (must_answer && is_closed(probed))
    };
    let failed: Vec<&Probed> =
        ways.iter().filter(|(probed, way)| is_failed(probed, *way)).map(|(probed, _)| *probed).collect();
    if let Some(first) = failed.first() {
        let to_u32 = |n: usize| u32::try_from(n).unwrap_or(u32::MAX);
        let count = to_u32(failed.len());
        let of = to_u32(probes.len());
        let finding = CellFinding::Unexpected { count, of, example: first.way.clone(), seen: first.seen };
        return (Some(Outcome::Failed), Some(finding));
    }
    let unclear = ways.iter().filter_map(|(probed, way)| match way {
        Passage::Unclear(doubt) => Some((*probed, *doubt)),
        way if !is_conclusive(probed, *way) => Some((*probed, unanswered(probed.control))),
        _ => None,
    });
    // Report a probe of a closed port only if no other probe is unclear. A rerun may resolve the other doubts, but a
    // closed port would give the same result again.
    match unclear.min_by_key(|(probed, _)| is_closed(probed)) {
        Some((probed, doubt)) => {
            let outcome = (!is_closed(probed)).then_some(Outcome::Inconclusive);
            (outcome, Some(CellFinding::Unclear { example: probed.way.clone(), doubt }))
        }
        None => (Some(Outcome::Passed), None),
    }
}

fn unanswered(control: ControlProbes) -> Doubt {
    match (control.before, control.after) {
        (None, None) => Doubt::NeverAnswered,
        (None, _) => Doubt::NotAnsweredBefore,
        _ => Doubt::NotAnsweredAfter,
    }
}

/// Chooses the probe with which to explain a cell that is not as expected. Returns the index of the first probe with an
/// unexpected result, or else of the first probe.
pub fn probe_to_explain(expected: &Expected, probes: &[Probed]) -> Option<usize> {
    let surprising = |probed: &Probed| match expected {
        Expected::Denied(_) => matches!(probed.seen, ProbeResult::Open | ProbeResult::Refused),
        Expected::Allowed(_) | Expected::Open(_) => probed.seen != ProbeResult::Open,
    };
    probes.iter().position(surprising).or((!probes.is_empty()).then_some(0))
}

/// Counts probes by result.
pub fn tally(probes: &[Probed]) -> BTreeMap<ProbeResult, u32> {
    let mut seen = BTreeMap::new();
    for probed in probes {
        *seen.entry(probed.seen).or_insert(0) += 1;
    }
    seen
}

#[cfg(test)]
mod tests {
    use super::*;
    use Enforcement::{Drops, Rejects};
    use Outcome::{Failed, Inconclusive, Passed};
    use ProbeResult::{Open, ProbeFailed, Refused, Timeout, Unresolved};

    const BOTH: ControlProbes = ControlProbes { before: Some(Open), after: Some(Open) };
    const CLOSED: ControlProbes = ControlProbes { before: Some(Refused), after: Some(Refused) };
    const NONE: ControlProbes = ControlProbes { before: None, after: None };
    const ONLY_BEFORE: ControlProbes = ControlProbes { before: Some(Open), after: None };

    fn judged_outcome(
        expected: &Expected,
        probes: &[(ProbeResult, ControlProbes)],
        enforcement: Enforcement,
    ) -> Option<Outcome> {
        let probes: Vec<Probed> = probes
            .iter()
            .map(|(seen, control)| Probed { way: "a → b".into(), seen: *seen, control: *control })
            .collect();
        judge(expected, &probes, enforcement, false).0
    }

    #[test]
    fn a_denial_holds_only_where_the_silent_target_answered_others_before_and_after() {
        let denied = Expected::Denied(String::new());
        for (probes, enforcement, outcome) in [
            (&[(Timeout, BOTH)][..], Drops, Passed),
            (&[(Timeout, CLOSED)], Drops, Passed),
            (&[(Timeout, NONE)], Drops, Inconclusive),
            (&[(Timeout, ONLY_BEFORE)], Drops, Inconclusive),
            (&[(Timeout, BOTH), (Timeout, NONE)], Drops, Inconclusive),
            (&[(Open, BOTH)], Drops, Failed),
            (&[(Open, NONE)], Drops, Failed),
            (&[(Timeout, BOTH), (Open, BOTH)], Drops, Failed),
            (&[(Refused, BOTH)], Drops, Failed),
            (&[(Refused, BOTH)], Rejects, Passed),
            (&[(Refused, ONLY_BEFORE)], Rejects, Inconclusive),
            (&[(Refused, CLOSED), (Timeout, NONE)], Rejects, Inconclusive),
            (&[(Unresolved, BOTH)], Drops, Inconclusive),
            (&[(ProbeFailed, BOTH)], Drops, Inconclusive),
            (&[(ProbeFailed, BOTH), (Open, BOTH)], Drops, Failed),
            (&[], Drops, Inconclusive),
        ] {
            assert_eq!(judged_outcome(&denied, probes, enforcement), Some(outcome), "{probes:?} {enforcement:?}");
        }
    }

    #[test]
    fn allowed_traffic_must_reach_a_target_that_answers_others() {
        let allowed = Expected::Allowed(String::new());
        for (probes, enforcement, outcome) in [
            (&[(Open, NONE)][..], Drops, Passed),
            (&[(Refused, CLOSED)], Drops, Passed),
            (&[(Refused, BOTH)], Rejects, Failed),
            (&[(Timeout, BOTH)], Drops, Failed),
            (&[(Timeout, NONE)], Drops, Inconclusive),
            (&[(Open, BOTH), (Timeout, BOTH)], Drops, Failed),
            (&[(Unresolved, BOTH)], Drops, Inconclusive),
            (&[(ProbeFailed, BOTH)], Drops, Inconclusive),
        ] {
            assert_eq!(judged_outcome(&allowed, probes, enforcement), Some(outcome), "{probes:?} {enforcement:?}");
        }
    }

    #[test]
    fn a_closed_documented_port_is_a_failed_promise() {
        let allowed = Expected::Allowed(String::new());
        let denied = Expected::Denied(String::new());
        for (expected, must_listen, seen, control, enforcement, outcome) in [
            (&allowed, true, Refused, CLOSED, Drops, Some(Failed)),
            // The control probes show that the target listens.
            (&allowed, true, Refused, BOTH, Drops, Some(Passed)),
            (&allowed, true, Open, CLOSED, Drops, Some(Passed)),
            (&allowed, false, Refused, CLOSED, Drops, Some(Passed)),
            // If policies reject connections, a closed port looks the same as a denial, so there is no outcome.
            (&allowed, true, Refused, CLOSED, Rejects, None),
            (&denied, false, Refused, CLOSED, Rejects, None),
            (&denied, true, Timeout, CLOSED, Drops, Some(Passed)),
        ] {
            let probes = [Probed { way: "a → b".into(), seen, control }];
            let (judged, finding) = judge(expected, &probes, enforcement, must_listen);
            assert_eq!(judged, outcome, "{expected:?} {must_listen} {seen:?} {control:?} {enforcement:?}");
            assert_eq!(finding.is_some(), outcome != Some(Passed), "a cell that did not hold has a finding");
        }
    }

    #[test]
    fn open_cells_are_never_judged() {
        let open = Expected::Open(String::new());
        assert_eq!(judged_outcome(&open, &[(Open, BOTH)], Drops), None);
        assert_eq!(judged_outcome(&open, &[(Timeout, BOTH)], Drops), None);
    }
}
