//! Tests of run histories, built from runs with given verdicts and inputs.

use super::*;
use crate::model::tests::{header, judged};
use gauntlet_findings::Outcome;
use gauntlet_recording::contents::{Commit, Contents};
use gauntlet_recording::{Event, Record, RunId};

/// Builds a history of nightly runs. Each pair describes one run: the outcome of the scenario `a`, and the digest of
/// the only deployed object.
fn nights(nights: &[(Outcome, &str)]) -> History {
    from_runs(recorded(nights), 30).remove(0)
}

/// Builds the runs for [`nights`], with the latest run first.
fn recorded(nights: &[(Outcome, &str)]) -> Vec<Recorded> {
    let night = |(number, (outcome, digest)): (u16, &(Outcome, &str))| {
        let Event::RunStarted(mut header) = header(&["a"]) else { unreachable!("a header") };
        (header.run, header.commit) =
            (RunId::new(0, number), Some(Commit { id: format!("c-{digest}"), is_modified: false }));
        let objects = [("Deployment shop/web".to_owned(), (*digest).to_owned())].into();
        let events = [
            Event::RunStarted(header),
            Event::Contents(Contents { objects, ..Contents::default() }),
            judged("a", *outcome),
        ];
        (RunModel::from_records(&events.map(|event| Record::new(u64::from(number), event))), None)
    };
    (1..).zip(nights).map(night).collect::<Vec<_>>().into_iter().rev().collect()
}

#[test]
fn the_first_bad_run_is_named_with_what_has_changed_since_the_last_good_one() {
    let history = nights(&[
        (Outcome::Passed, "1"),
        (Outcome::Passed, "1"),
        (Outcome::Inconclusive, "2"),
        (Outcome::Failed, "2"),
        (Outcome::Failed, "2"),
    ]);
    let [regression] = &history.scenarios[0].regressions[..] else { panic!("{history:?}") };
    assert_eq!(
        (&regression.first_bad, regression.last_good.as_ref()),
        (&history.runs[3].id, Some(&history.runs[1].id))
    );
    assert_eq!(regression.changes, ["commit c-1 → c-2", "manifests: Deployment shop/web"]);
    assert_eq!(history.flaky(), [""; 0]);
    let all = [history];
    for form in [markdown::render(&all), markdown::plain(&all[0]), html::render(&all).unwrap()] {
        assert!(form.contains("a first failed in run 4"), "{form}");
    }
}

#[test]
fn a_scenario_is_flaky_only_if_the_same_inputs_gave_both_verdicts() {
    assert_eq!(nights(&[(Outcome::Passed, "1"), (Outcome::Failed, "1"), (Outcome::Passed, "1")]).flaky(), ["a"]);
    let mended = nights(&[(Outcome::Passed, "1"), (Outcome::Failed, "2"), (Outcome::Passed, "1")]);
    assert_eq!(
        (mended.flaky().len(), mended.scenarios[0].regressions[0].next_good.as_ref()),
        (0, Some(&mended.runs[2].id))
    );
}

#[test]
fn a_trend_compares_the_last_value_with_the_median_of_the_others() {
    let summary =
        |values: &[Option<f64>]| Trend { name: String::new(), unit: Unit::Seconds, values: values.to_vec() }.summary();
    assert_eq!(summary(&[Some(0.2), None, Some(0.4), Some(0.6)]).unwrap(), ["300 ms", "600 ms", "+100 %"]);
    assert_eq!((summary(&[Some(1.0)]), summary(&[Some(0.0), Some(0.0)])), (None, None));
}

#[test]
fn another_option_is_a_change_and_no_flake() {
    let mut runs = recorded(&[(Outcome::Passed, "1"), (Outcome::Failed, "1")]);
    runs[0].0.header.as_mut().unwrap().options = "gauntlet run shop --strict".to_owned();
    let history = from_runs(runs, 30).remove(0);
    assert_eq!(history.scenarios[0].regressions[0].changes, ["now with --strict"]);
    assert_eq!(history.flaky(), [""; 0]);
}

#[test]
fn the_first_bad_run_may_be_older_than_those_that_are_shown() {
    let outcomes = [Outcome::Failed, Outcome::Passed, Outcome::Failed, Outcome::Failed];
    let history = from_runs(recorded(&outcomes.map(|outcome| (outcome, "1"))), 1).remove(0);
    let [regression] = &history.scenarios[0].regressions[..] else { panic!("{history:?}") };
    assert_eq!(history.named(&regression.first_bad), format!("the earlier run {}", RunId::new(0, 3)));
    assert_eq!(history.scenarios[0].verdicts, [Some("failed")]);
}
