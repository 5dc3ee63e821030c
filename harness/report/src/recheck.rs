//! Text output of a *recheck*, which evaluates checks again on the data that a run saved. Changed scenarios come first.

use crate::text::check::word;
use crate::text::verdict::control;
use gauntlet_checks::recheck::{Recheck, Row};
use gauntlet_findings::terminal::printable;
use gauntlet_findings::words::plural;
use std::fmt::Write as _;

/// The results that are listed one by one, instead of only counted.
#[derive(Debug, Clone, Copy, Default)]
pub struct Listed {
    pub unchanged: bool,
    pub not_rechecked: bool,
}

/// Renders each rechecked scenario.
pub fn render(scenarios: &[Recheck], listed: Listed) -> String {
    let mut text = String::new();
    let (differ, same): (Vec<&Recheck>, Vec<&Recheck>) = scenarios.iter().partition(|recheck| recheck.differs());
    for recheck in differ.into_iter().chain(same) {
        scenario(&mut text, recheck, listed);
    }
    printable(&text)
}

fn scenario(text: &mut String, recheck: &Recheck, listed: Listed) {
    let old = recheck.old.word();
    let new = recheck.new.word();
    let verdict = if old == new { format!("{new}, as before") } else { format!("{old} → {new}") };
    let _ = writeln!(text, "{}: {verdict}", recheck.scenario);
    for (old, new) in &recheck.controls {
        let _ = writeln!(text, "  baseline: {} → {}", control(old), control(new));
    }
    for row in recheck.rows.iter().filter(|row| listed.unchanged || row.differs()) {
        result(text, row);
    }
    let same = recheck.rows.iter().filter(|row| !row.differs()).count();
    if same > 0 && !listed.unchanged {
        let _ = writeln!(text, "  {} unchanged", plural(same, "result"));
    }
    if recheck.rows.is_empty() && recheck.controls.is_empty() {
        let _ = writeln!(text, "  no data was saved for a recheck");
    }
    if !recheck.kept.is_empty() {
        let mut promises: Vec<&str> = recheck.kept.iter().map(|result| result.check.promise.as_str()).collect();
        promises.sort_unstable();
        promises.dedup();
        let results = if let [_] = recheck.kept[..] {
            "1 result was".to_owned()
        } else {
            format!("{} results were", recheck.kept.len())
        };
        let promises = promises.join(", ");
        let _ =
            writeln!(text, "  {results} not rechecked, since the run lacks the data for that; promises: {promises}");
        for kept in recheck.kept.iter().filter(|_| listed.not_rechecked) {
            let _ = writeln!(text, "    {} ({})", kept.check.title(), word(kept));
        }
    }
}

fn result(text: &mut String, row: &Row) {
    let new = &row.new;
    let now = word(&row.new);
    let then = row.old.as_ref().map_or("not checked", word);
    let change = if row.differs() { format!("{then} → {now}") } else { now.to_owned() };
    let _ = writeln!(text, "  {}: {}: {change}", new.check.promise, new.check.title());
    let new_finding = new.finding.to_string();
    let _ = match row.old.as_ref().map(|old| old.finding.to_string()).filter(|then| *then != new_finding) {
        Some(then) => writeln!(text, "    then: {then}\n    now: {new_finding}"),
        None => writeln!(text, "    {new_finding}"),
    };
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::tests::observations;
    use gauntlet_checks::Checked;
    use gauntlet_checks::recheck::recheck;
    use gauntlet_findings::Outcome;
    use gauntlet_findings::finding::Took;

    fn checked(name: &str, outcome: Outcome) -> Recheck {
        let seen = observations(Outcome::Passed);
        let result = seen.checks[0].check.with_outcome(outcome, Took { us: 40_000_000, limit_us: None });
        recheck(name, &seen.judge(), &seen, &[Checked { results: vec![result], control: None }])
    }

    #[test]
    fn differences_come_first_with_what_was_seen_then_and_now() {
        let text = render(&[checked("a", Outcome::Passed), checked("b", Outcome::Failed)], Listed::default());
        let expected = "b: passed → failed\n  redis.failover: a replica takes over from the lost primary: \
                        passed → failed\n    then: after 9.1 s";
        assert!(text.starts_with(expected), "{text}");
        assert!(text.contains("    now: after 40 s\na: passed, as before\n  1 result unchanged\n"), "{text}");
        assert!(!text.contains('\u{1b}'), "escape sequences are escaped");
    }

    #[test]
    fn results_without_saved_data_are_reported() {
        let seen = observations(Outcome::Passed);
        let text = render(&[recheck("a", &seen.judge(), &seen, &[])], Listed { unchanged: false, not_rechecked: true });
        assert!(text.contains("no data was saved for a recheck"), "{text}");
        assert!(text.contains("1 result was not rechecked"), "{text}");
        assert!(
            text.contains("promises: redis.failover\n    a replica takes over from the lost primary (passed)"),
            "{text}"
        );
    }
}
