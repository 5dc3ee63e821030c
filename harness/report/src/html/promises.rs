//! The HTML report's table of promises: each result, its reason, and the scenarios that checked it.

use super::anchors::anchor;
use super::document::Citation;
use crate::lists::distinct;
use crate::model::RunModel;
use crate::promise_result::{PromiseResult, Status};
use crate::promises::{self, by_section};
use gauntlet_findings::Outcome;
use gauntlet_findings::words::plural;
use gauntlet_recording::CheckResult;

pub struct PromiseRow {
    pub id: String,
    pub says: String,
    pub cited: Citation,
    /// The label of the result.
    pub word: &'static str,
    pub why: Option<String>,
    /// How many of the promise's checks passed.
    pub count: Option<String>,
    pub scenarios: Vec<Link>,
}

/// A link for all repetitions of a scenario that checked a promise. It points to the first repetition in which the
/// promise did not pass, or else to the first repetition.
pub struct Link {
    name: String,
    pub anchor: String,
    repetitions: Vec<String>,
    passed: bool,
}

impl Link {
    fn new(result: &CheckResult, scenario: &str) -> Self {
        let name = scenario.split('#').next().unwrap_or(scenario).to_owned();
        let passed = result.outcome == Outcome::Passed;
        Self { name, anchor: anchor(scenario), repetitions: vec![scenario.to_owned()], passed }
    }

    /// Merges the link of another check into this one.
    fn add(&mut self, other: Self) {
        if self.passed && !other.passed {
            self.anchor = other.anchor;
            self.passed = false;
        }
        self.repetitions.extend(other.repetitions);
        self.repetitions.dedup();
    }

    pub fn text(&self) -> String {
        match &self.repetitions[..] {
            [only] => only.clone(),
            repetitions => format!("{}, {} repetitions", self.name, repetitions.len()),
        }
    }
}

/// The promises that come from one section of the system's documentation.
pub struct Section {
    pub name: String,
    pub promises: Vec<PromiseRow>,
}

/// The contract's promises by document section, followed by the built-in checks that ran.
pub fn sections(run: &RunModel) -> Vec<Section> {
    let promises = promises::judge_all(run);
    let contract_sections = by_section(&promises).into_iter().map(|(name, promises)| Section {
        name: name.to_owned(),
        promises: promises.iter().map(|promise| row(run, &promise.promised.id, &promise.result)).collect(),
    });
    let mut sections: Vec<Section> = contract_sections.collect();
    let mut built_in_ids = distinct(run.checks().map(|result| &result.check.promise));
    built_in_ids.retain(|id| promises.iter().all(|promise| promise.promised.id != **id));
    let built_in_rows = Vec::from_iter(built_in_ids.into_iter().map(|id| row(run, id, &promises::result(run, id))));
    if !built_in_rows.is_empty() {
        sections.push(Section { name: "Expected of every deployment".to_owned(), promises: built_in_rows });
    }
    sections
}

fn row(run: &RunModel, id: &str, result: &PromiseResult) -> PromiseRow {
    let mut scenarios: Vec<Link> = Vec::new();
    let mut checks: Vec<&CheckResult> = Vec::new();
    for outcome in &run.outcomes {
        for result in outcome.observations.checks.iter().filter(|result| result.check.promise == id) {
            checks.push(result);
            let link = Link::new(result, &outcome.scenario);
            match scenarios.iter_mut().find(|existing| existing.name == link.name) {
                Some(existing) => existing.add(link),
                None => scenarios.push(link),
            }
        }
    }
    PromiseRow {
        id: id.to_owned(),
        says: run.promise(id).map_or(String::new(), |promised| promised.says.clone()),
        cited: Citation::new(run, id),
        word: result.status.word(),
        // For a failed promise, the links already name the scenarios.
        why: result.why.clone().filter(|_| result.status != Status::Failed),
        count: count(&checks),
        scenarios,
    }
}

/// How many of a promise's checks passed; `None` without checks.
fn count(checks: &[&CheckResult]) -> Option<String> {
    let passed = checks.iter().filter(|result| result.outcome == Outcome::Passed).count();
    let counted = checks.iter().filter(|result| !result.is_unconfirmed()).count();
    match (checks.len(), counted) {
        (0, _) => None,
        (all, 0) => {
            let would_pass = checks.iter().filter(|result| result.seen_outcome() == Outcome::Passed).count();
            Some(format!("{would_pass} of {} would have passed, and none counts", plural(all, "check")))
        }
        _ => Some(format!("{passed} of {} passed", plural(counted, "check"))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::finding::AsExpected;
    use gauntlet_recording::Check;

    #[test]
    fn checks_are_counted_and_unconfirmed_ones_only_where_there_are_no_others() {
        let passed = Check::new("a.b", "c", "p").passed(AsExpected);
        let unconfirmed = passed.clone().unconfirmed();
        for (checks, expected) in [
            (vec![], None),
            (vec![&passed, &passed], Some("2 of 2 checks passed")),
            (vec![&passed, &unconfirmed], Some("1 of 1 check passed")),
            (vec![&unconfirmed], Some("1 of 1 check would have passed, and none counts")),
        ] {
            assert_eq!(count(&checks).as_deref(), expected);
        }
    }

    #[test]
    fn repetitions_of_a_scenario_are_one_link_to_the_first_that_did_not_hold() {
        let check = |outcome| Check::new("a.b", "c", "p").with_outcome(outcome, AsExpected);
        let mut link = Link::new(&check(Outcome::Passed), "a.b");
        link.add(Link::new(&check(Outcome::Passed), "a.b"));
        assert_eq!((link.text(), &link.anchor), ("a.b".to_owned(), &anchor("a.b")));
        for (scenario, outcome) in
            [("a.b#2", Outcome::Passed), ("a.b#3", Outcome::Inconclusive), ("a.b#4", Outcome::Failed)]
        {
            link.add(Link::new(&check(outcome), scenario));
        }
        assert_eq!((link.text(), link.anchor), ("a.b, 4 repetitions".to_owned(), anchor("a.b#3")));
    }
}
