//! Computes the results of a recorded scenario again, and compares the new results with the recorded ones.

use super::Checked;
use super::findings::HistoryChecked;
use gauntlet_findings::Outcome;
use gauntlet_findings::finding::{ExternalCause, Finding};
use gauntlet_histories::checkers::sentences::Insufficient;
use gauntlet_recording::check::{CheckResult, pairs};
use gauntlet_recording::verdict::{Control, FaultRecord, Observations, Verdict};

/// The recorded and the new result of one check.
#[derive(Debug, Clone, PartialEq)]
pub struct Row {
    /// Absent if the recorded run did not have this check.
    pub old: Option<CheckResult>,
    pub new: CheckResult,
}

impl Row {
    /// Whether the outcome changed. A changed finding alone is not a difference.
    pub fn differs(&self) -> bool {
        match &self.old {
            Some(old) => old.seen_outcome() != self.new.seen_outcome(),
            None => self.new.seen_outcome() != Outcome::Passed,
        }
    }
}

/// The result of rechecking a scenario.
#[derive(Debug, Clone, PartialEq)]
pub struct Recheck {
    pub scenario: String,
    pub old: Verdict,
    pub new: Verdict,
    /// One row for each check that was computed again. The rows whose outcome changed come first.
    pub rows: Vec<Row>,
    /// Controls whose result changed, as (recorded, new).
    pub controls: Vec<(Control, Control)>,
    /// The recorded results that cannot be computed again, because their input was not saved. They are carried over
    /// unchanged.
    pub kept: Vec<CheckResult>,
}

impl Recheck {
    pub fn differs(&self) -> bool {
        self.old.word() != self.new.word() || !self.controls.is_empty() || self.rows.iter().any(Row::differs)
    }
}

/// Computes a scenario's verdict again. The new results in `checked` replace the recorded results in `observations`. A
/// recorded result without a new counterpart is carried over.
pub fn recheck(scenario: &str, old: &Verdict, observations: &Observations, checked: &[Checked]) -> Recheck {
    let new: Vec<CheckResult> = checked.iter().flat_map(|checked| &checked.results).cloned().collect();
    let mut rows = Vec::new();
    let mut kept = Vec::new();
    for pair in pairs(&observations.checks, &new) {
        match pair {
            (old, Some(new)) => {
                let new = CheckResult {
                    recorded_ms: old.and_then(|old| old.recorded_ms),
                    ..with_recorded_qualifiers(old, new)
                };
                rows.push(Row { old: old.cloned(), new });
            }
            (Some(old), None) => kept.push(old.clone()),
            (None, None) => {}
        }
    }
    let mut now = Observations { checks: kept.clone(), ..observations.clone() };
    now.checks.extend(rows.iter().map(|row| row.new.clone()));
    let controls: Vec<&Control> = checked.iter().filter_map(|checked| checked.control.as_ref()).collect();
    let controls = replace(&controls, &mut now.faults);
    rows.sort_by_key(|row| !row.differs());
    // The recorded verdict may have an error that is not among the observations, such as a failure of the machine. The
    // observations cannot be trusted then, so the recorded verdict is kept.
    let is_invalidated = observations.errors.is_empty() && !old.errors().is_empty();
    let new = if is_invalidated || matches!(old, Verdict::Skipped { .. }) { old.clone() } else { now.judge() };
    Recheck { scenario: scenario.to_owned(), old: old.clone(), new, rows, controls, kept }
}

/// Adjusts a new result in the same way as the run adjusted the recorded result:
///
/// - The result of an unconfirmed promise stays unconfirmed, and an expected failure stays expected.
/// - A check that was skipped cannot pass.
/// - If the run blamed the same finding on an overloaded machine, the recorded result is kept.
fn with_recorded_qualifiers(old: Option<&CheckResult>, new: &CheckResult) -> CheckResult {
    let had_external_cause = |old: &&CheckResult| {
        old.finding.read::<ExternalCause>().is_some_and(|external| is_same(&external.seen, &new.finding))
    };
    if let Some(old) = old.filter(had_external_cause) {
        return old.clone();
    }
    if old.is_some_and(CheckResult::is_unconfirmed) {
        return new.clone().unconfirmed();
    }
    match old.map(|old| old.outcome) {
        Some(Outcome::Skipped) if new.outcome == Outcome::Passed => {
            CheckResult { outcome: Outcome::Skipped, ..new.clone() }
        }
        Some(Outcome::ExpectedFailure) => new.clone().expected_to_fail(),
        old => new.clone().strict(old == Some(Outcome::Failed)),
    }
}

/// Whether two findings have the same code and values, whatever their wording.
fn is_same(old: &Finding, new: &Finding) -> bool {
    (&old.code, &old.values) == (&new.code, &new.values)
}

/// Whether the control's result was derived from client histories, so that a recheck may change it.
fn follows_from_histories(control: &Control) -> bool {
    let (Control::Clean { finding } | Control::NotClean { finding, .. }) = control else { return false };
    finding.is::<HistoryChecked>() || finding.is::<Insufficient>()
}

/// Replaces the recorded control of each fault with its new control, if one of the two is clean and the other is not.
/// (A control is the result of running the clients without the fault.) Returns the changes as (recorded, new).
///
/// `controls` normally holds one control for all faults, or one for each fault. Otherwise the first control that is not
/// clean applies to all faults. A recorded control that was not clean is replaced only if its result came from client
/// histories.
fn replace(controls: &[&Control], faults: &mut [FaultRecord]) -> Vec<(Control, Control)> {
    let fault_count = faults.len();
    let control_at = |index: usize| match controls {
        [one] => Some(*one),
        many if many.len() == fault_count => many.get(index).copied(),
        many => many.iter().copied().find(|control| !control.is_clean()),
    };
    let mut changes = Vec::new();
    for (index, fault) in faults.iter_mut().enumerate() {
        let Some(new) = control_at(index).filter(|new| new.is_clean() != fault.control.is_clean()) else { continue };
        if fault.control.is_clean() || follows_from_histories(&fault.control) {
            let change = (std::mem::replace(&mut fault.control, new.clone()), new.clone());
            if !changes.contains(&change) {
                changes.push(change);
            }
        }
    }
    changes
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::finding::AsExpected;
    use gauntlet_histories::checkers::{Anomalies, Shortfall};
    use gauntlet_recording::Proof;
    use gauntlet_recording::check::Check;
    use gauntlet_recording::verdict::{FaultId, Reason};

    fn result(name: &'static str, outcome: Outcome) -> CheckResult {
        Check::new("s", name, "p").with_outcome(outcome, AsExpected)
    }

    fn checked(name: &'static str, outcome: Outcome) -> Checked {
        Checked::from(result(name, outcome))
    }

    fn clean() -> Control {
        Control::Clean { finding: Finding::from(HistoryChecked { acknowledged: 9, anomalies: Anomalies::default() }) }
    }

    fn not_clean(finding: Finding) -> Control {
        Control::NotClean { client: Some("redis".into()), finding }
    }

    fn control(control: Control) -> Checked {
        Checked { control: Some(control), ..Checked::default() }
    }

    fn lacks_operations() -> Finding {
        Finding::from(Shortfall::NotReadBack { count: 1 })
    }

    fn seen(checks: &[(&'static str, Outcome)]) -> Observations {
        let shown = || Proof::Shown(Finding::quote("seen"));
        let fault = FaultRecord::new(FaultId::new("kill", 1), "kill", clean());
        Observations {
            faults: vec![FaultRecord { effect: shown(), healed: shown(), ..fault }],
            checks: checks.iter().map(|(name, outcome)| result(name, *outcome)).collect(),
            ..Observations::default()
        }
    }

    fn rechecked(seen: &Observations, checked: &[Checked]) -> Recheck {
        recheck("s", &seen.judge(), seen, checked)
    }

    #[test]
    fn same_results_do_not_differ_and_unsaved_results_are_kept() {
        let seen = seen(&[("lost", Outcome::Passed), ("steady", Outcome::Passed)]);
        let rechecked = rechecked(&seen, &[checked("lost", Outcome::Passed), control(clean())]);
        assert!(!rechecked.differs(), "{rechecked:?}");
        assert_eq!(rechecked.kept, [result("steady", Outcome::Passed)]);
    }

    #[test]
    fn another_result_changes_the_verdict_and_comes_first() {
        let passed = seen(&[("order", Outcome::Passed), ("lost", Outcome::Passed)]);
        let now = rechecked(&passed, &[checked("order", Outcome::Passed), checked("lost", Outcome::Failed)]);
        assert_eq!((now.old.word(), now.new.word()), ("passed", "failed"));
        assert_eq!(now.rows[0].new.check.id.name(), "lost");
        assert!(now.differs() && now.rows[0].differs() && !now.rows[1].differs());
        let back = rechecked(&seen(&[("lost", Outcome::Failed)]), &[checked("lost", Outcome::Passed)]);
        assert_eq!((back.old.word(), back.new.word()), ("failed", "passed"));
    }

    #[test]
    fn an_unconfirmed_promise_stays_unconfirmed() {
        let mut seen = seen(&[("b", Outcome::Passed)]);
        seen.checks.push(result("a", Outcome::Passed).unconfirmed());
        let row = |outcome| rechecked(&seen, &[checked("a", outcome)]).rows.remove(0);
        assert!(!row(Outcome::Passed).differs());
        assert!(row(Outcome::Failed).differs());
        assert_eq!(row(Outcome::Failed).new.outcome, Outcome::Warning);
    }

    #[test]
    fn unjudged_check_cannot_hold_but_may_break() {
        let seen = seen(&[("a", Outcome::Skipped), ("b", Outcome::Passed)]);
        for (now, expected) in [(Outcome::Passed, Outcome::Skipped), (Outcome::Failed, Outcome::Failed)] {
            let row = rechecked(&seen, &[checked("a", now)]).rows.remove(0);
            assert_eq!(row.new.outcome, expected);
        }
    }

    #[test]
    fn checks_that_are_alike_pair_in_their_order() {
        let seen = seen(&[("lost", Outcome::Passed), ("lost", Outcome::Failed)]);
        let rechecked = rechecked(&seen, &[checked("lost", Outcome::Passed), checked("lost", Outcome::Failed)]);
        assert!(!rechecked.differs() && rechecked.kept.is_empty(), "{rechecked:?}");
    }

    #[test]
    fn a_check_that_is_new_differs_only_where_it_does_not_hold() {
        let seen = seen(&[("lost", Outcome::Passed)]);
        assert!(!rechecked(&seen, &[checked("order", Outcome::Passed)]).differs());
        assert!(rechecked(&seen, &[checked("order", Outcome::Failed)]).differs());
    }

    #[test]
    fn a_control_that_is_no_longer_clean_makes_it_inconclusive() {
        let seen = seen(&[("lost", Outcome::Passed)]);
        let rechecked = rechecked(&seen, &[control(not_clean(lacks_operations()))]);
        assert_eq!((rechecked.new.word(), rechecked.controls.len()), ("inconclusive", 1));
    }

    #[test]
    fn a_control_that_had_other_reasons_stays_as_it_was() {
        let mut seen = seen(&[("lost", Outcome::Passed)]);
        for (finding, word) in
            [(Finding::quote("not every client succeeded"), "inconclusive"), (lacks_operations(), "passed")]
        {
            seen.faults[0].control = not_clean(finding.clone());
            assert_eq!(rechecked(&seen, &[control(clean())]).new.word(), word, "{finding:?}");
        }
    }

    #[test]
    fn a_failure_is_found_although_the_scenario_ended_with_an_error() {
        let seen = Observations { errors: vec!["late".into()], ..seen(&[("lost", Outcome::Passed)]) };
        assert_eq!(rechecked(&seen, &[checked("lost", Outcome::Passed)]).new, Verdict::error("late"));
        assert_eq!(rechecked(&seen, &[checked("lost", Outcome::Failed)]).new, Verdict::Failed);
    }

    #[test]
    fn a_fault_of_the_machine_survives_a_recheck() {
        let seen = seen(&[("lost", Outcome::Passed)]);
        let rechecked = recheck("a", &Verdict::error("lost the cluster"), &seen, &[checked("lost", Outcome::Failed)]);
        let errors = vec![Reason::Error { message: "lost the cluster".into() }];
        assert_eq!(rechecked.new, Verdict::Inconclusive { reasons: errors });
        assert!(rechecked.differs());
    }

    #[test]
    fn limit_exceeded_on_overloaded_machine_stays_inconclusive() {
        let new = result("limit", Outcome::Failed);
        let finding = Finding::from(ExternalCause { cause: Finding::quote("busy"), seen: new.finding.clone() });
        let old = CheckResult { outcome: Outcome::Inconclusive, finding, ..new.clone() };
        assert_eq!(with_recorded_qualifiers(Some(&old), &new), old);
        let other = CheckResult { finding: Finding::quote("other"), ..new.clone() };
        assert_eq!(with_recorded_qualifiers(Some(&old), &other), other);
    }
}
