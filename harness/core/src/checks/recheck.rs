//! A scenario checked again, against what it came to before.

use super::Checked;
use crate::check::{CheckResult, Outcome, pairs};
use crate::finding::Finding;
use crate::verdict::{Control, FaultRecord, Observations, Verdict};

/// One check, then and now.
#[derive(Debug, Clone, PartialEq)]
pub struct Row {
    /// Absent where it was not checked then.
    pub old: Option<CheckResult>,
    pub new: CheckResult,
}

impl Row {
    /// Whether it came to something else. Another finding alone is no difference.
    pub fn differs(&self) -> bool {
        match &self.old {
            Some(old) => old.seen_outcome() != self.new.seen_outcome(),
            None => self.new.seen_outcome() != Outcome::Held,
        }
    }
}

/// What a scenario comes to now.
#[derive(Debug, Clone, PartialEq)]
pub struct Recheck {
    pub scenario: String,
    pub old: Verdict,
    pub new: Verdict,
    /// Everything that the new verdict follows from.
    pub observations: Observations,
    /// Differences first.
    pub rows: Vec<Row>,
    /// Controls that came to something else: then and now.
    pub controls: Vec<(Control, Control)>,
    /// Results that follow from nothing that was saved; they count as they did then.
    pub kept: Vec<CheckResult>,
}

impl Recheck {
    pub fn differs(&self) -> bool {
        self.old.word() != self.new.word() || !self.controls.is_empty() || self.rows.iter().any(Row::differs)
    }
}

/// Puts new results in the place of those of then. What follows from nothing that was saved stays.
pub fn recheck(scenario: &str, old: &Verdict, seen: &Observations, checked: &[Checked]) -> Recheck {
    let new: Vec<CheckResult> = checked.iter().flat_map(|checked| &checked.results).cloned().collect();
    let (mut rows, mut kept) = (Vec::new(), Vec::new());
    for pair in pairs(&seen.checks, &new) {
        match pair {
            (old, Some(new)) => rows.push(Row { old: old.cloned(), new: counted_as(old, new) }),
            (Some(old), None) => kept.push(old.clone()),
            (None, None) => {}
        }
    }
    let mut now = Observations { checks: kept.clone(), ..seen.clone() };
    now.checks.extend(rows.iter().map(|row| row.new.clone()));
    let controls: Vec<&Control> = checked.iter().filter_map(|checked| checked.control.as_ref()).collect();
    let controls = replace(&controls, &mut now.faults);
    rows.sort_by_key(|row| !row.differs());
    // Errors that kept Gauntlet from judging then keep it from judging now.
    let new = if matches!(old, Verdict::Skipped { .. }) { old.clone() } else { now.judge_with(old.errors()) };
    Recheck { scenario: scenario.to_owned(), old: old.clone(), new, observations: now, rows, controls, kept }
}

/// What was seen of a promise that was not confirmed then does not count now, and a failure that was accepted still is. What only the
/// real program could tell does not hold now either, and the machine was as overloaded as it was.
fn counted_as(old: Option<&CheckResult>, new: &CheckResult) -> CheckResult {
    let was_overloaded =
        |old: &&CheckResult| matches!(&old.finding, Finding::Overloaded { seen, .. } if **seen == new.finding);
    if let Some(old) = old.filter(was_overloaded) {
        return old.clone();
    }
    match old.map(|old| old.outcome) {
        Some(Outcome::NotJudged) if new.outcome == Outcome::Held => {
            CheckResult { outcome: Outcome::NotJudged, ..new.clone() }
        }
        Some(Outcome::Unconfirmed) => new.clone().unconfirmed(),
        Some(Outcome::Accepted) => new.clone().accepted(),
        _ => new.clone(),
    }
}

/// Whether the histories of clients say it, so that checking them again may say something else.
fn follows_from_histories(control: &Control) -> bool {
    let (Control::Clean { finding } | Control::NotClean { finding, .. }) = control else { return false };
    matches!(finding, Finding::History { .. } | Finding::Insufficient { .. })
}

/// Gives faults the controls of now: one for all of them, or each its own. A control may have had other reasons than
/// histories not to be clean; those stay. What changed.
fn replace(controls: &[&Control], faults: &mut [FaultRecord]) -> Vec<(Control, Control)> {
    let all = faults.len();
    let of = |place: usize| match controls {
        [one] => Some(*one),
        many if many.len() == all => many.get(place).copied(),
        many => many.iter().copied().find(|control| !control.is_clean()),
    };
    let mut changes = Vec::new();
    for (place, fault) in faults.iter_mut().enumerate() {
        let changed = match (fault.control.is_clean(), of(place)) {
            (true, Some(new)) if !new.is_clean() => Some(new),
            (false, Some(new)) if new.is_clean() && follows_from_histories(&fault.control) => Some(new),
            _ => None,
        };
        if let Some(new) = changed {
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
    use crate::Proof;
    use crate::check::Check;
    use crate::checkers::{Anomalies, Shortfall};
    use crate::verdict::{FaultId, Reason};

    fn result(name: &str, outcome: Outcome) -> CheckResult {
        Check::new("s", name, "p").with_outcome(outcome, Finding::AsExpected)
    }

    fn checked(name: &str, outcome: Outcome) -> Checked {
        Checked::one(result(name, outcome))
    }

    fn clean() -> Control {
        Control::Clean { finding: Finding::History { acknowledged: 9, anomalies: Anomalies::default() } }
    }

    fn not_clean(finding: Finding) -> Control {
        Control::NotClean { client: Some("redis".into()), finding }
    }

    fn control(control: Control) -> Checked {
        Checked { control: Some(control), ..Checked::default() }
    }

    fn lacks_operations() -> Finding {
        Finding::insufficient(Shortfall::NotReadBack { count: 1 })
    }

    fn seen(checks: &[(&str, Outcome)]) -> Observations {
        let shown = || Proof::Shown(crate::Observed::StoreEmpty);
        let fault = FaultRecord::new(FaultId::new("kill", 1), "kill", clean());
        Observations {
            faults: vec![FaultRecord { effect: shown(), healed: shown(), ..fault }],
            checks: checks.iter().map(|(name, outcome)| result(name, *outcome)).collect(),
            ..Observations::default()
        }
    }

    fn again(seen: &Observations, checked: &[Checked]) -> Recheck {
        recheck("s", &seen.judge(), seen, checked)
    }

    #[test]
    fn the_same_results_change_nothing_and_what_was_not_saved_is_kept() {
        let seen = seen(&[("lost", Outcome::Held), ("steady", Outcome::Held)]);
        let again = again(&seen, &[checked("lost", Outcome::Held), control(clean())]);
        assert!(!again.differs(), "{again:?}");
        assert_eq!(again.kept, [result("steady", Outcome::Held)]);
    }

    #[test]
    fn another_result_changes_the_verdict_and_comes_first() {
        let held = seen(&[("order", Outcome::Held), ("lost", Outcome::Held)]);
        let now = again(&held, &[checked("order", Outcome::Held), checked("lost", Outcome::Broken)]);
        assert_eq!((now.old.word(), now.new.word()), ("passed", "failed"));
        assert_eq!(now.rows[0].new.check.id.name(), "lost");
        assert!(now.differs() && now.rows[0].differs() && !now.rows[1].differs());
        let back = again(&seen(&[("lost", Outcome::Broken)]), &[checked("lost", Outcome::Held)]);
        assert_eq!((back.old.word(), back.new.word()), ("failed", "passed"));
    }

    #[test]
    fn an_unconfirmed_promise_stays_unconfirmed() {
        let mut seen = seen(&[("b", Outcome::Held)]);
        seen.checks.push(result("a", Outcome::Held).unconfirmed());
        let row = |outcome| again(&seen, &[checked("a", outcome)]).rows.remove(0);
        assert!(!row(Outcome::Held).differs());
        assert!(row(Outcome::Broken).differs());
        assert_eq!(row(Outcome::Broken).new.outcome, Outcome::Unconfirmed);
    }

    #[test]
    fn what_was_not_judged_does_not_hold_now_and_may_be_broken() {
        let seen = seen(&[("a", Outcome::NotJudged), ("b", Outcome::Held)]);
        for (now, expected) in [(Outcome::Held, Outcome::NotJudged), (Outcome::Broken, Outcome::Broken)] {
            let row = again(&seen, &[checked("a", now)]).rows.remove(0);
            assert_eq!(row.new.outcome, expected);
        }
    }

    #[test]
    fn checks_that_are_alike_pair_in_their_order() {
        let seen = seen(&[("lost", Outcome::Held), ("lost", Outcome::Broken)]);
        let again = again(&seen, &[checked("lost", Outcome::Held), checked("lost", Outcome::Broken)]);
        assert!(!again.differs() && again.kept.is_empty(), "{again:?}");
    }

    #[test]
    fn a_check_that_is_new_differs_only_where_it_does_not_hold() {
        let seen = seen(&[("lost", Outcome::Held)]);
        assert!(!again(&seen, &[checked("order", Outcome::Held)]).differs());
        assert!(again(&seen, &[checked("order", Outcome::Broken)]).differs());
    }

    #[test]
    fn a_control_that_is_no_longer_clean_makes_it_inconclusive() {
        let seen = seen(&[("lost", Outcome::Held)]);
        let again = again(&seen, &[control(not_clean(lacks_operations()))]);
        assert_eq!((again.new.word(), again.controls.len()), ("inconclusive", 1));
    }

    #[test]
    fn a_control_that_had_other_reasons_stays_as_it_was() {
        let mut seen = seen(&[("lost", Outcome::Held)]);
        for (finding, word) in
            [(Finding::message("not every client succeeded"), "inconclusive"), (lacks_operations(), "passed")]
        {
            seen.faults[0].control = not_clean(finding.clone());
            assert_eq!(again(&seen, &[control(clean())]).new.word(), word, "{finding:?}");
        }
    }

    #[test]
    fn an_error_of_then_is_one_now() {
        let seen = seen(&[("lost", Outcome::Held)]);
        let again = recheck("a", &Verdict::error("lost the cluster"), &seen, &[checked("lost", Outcome::Broken)]);
        let errors = vec![Reason::Error { message: "lost the cluster".into() }];
        assert_eq!(again.new, Verdict::Inconclusive { reasons: errors });
        assert!(again.differs());
    }

    #[test]
    fn what_an_overloaded_machine_has_exceeded_stays_unknown() {
        let new = result("limit", Outcome::Broken);
        let finding = Finding::Overloaded { seen: Box::new(new.finding.clone()), runnable: 20, processors: 2 };
        let old = CheckResult { outcome: Outcome::Unknown, finding, ..new.clone() };
        assert_eq!(counted_as(Some(&old), &new), old);
        let other = CheckResult { finding: Finding::NoBackup, ..new };
        assert_eq!(counted_as(Some(&old), &other), other);
    }
}
