//! Tests of which values count as a regression.

use super::*;

const LEVEL: f64 = 0.05;

fn metric_samples(scenario: &str, metric: &str, unit: Unit, values: &[f64]) -> Vec<Measurement> {
    let one = |(n, value): (usize, &f64)| Measurement {
        system: "shop".into(),
        overlay: "production".into(),
        provider: "embedded".into(),
        scenario: scenario.into(),
        metric: MetricId::new(metric),
        subject: None,
        unit,
        run: format!("r{n}"),
        repetition: 1,
        value: *value,
    };
    values.iter().enumerate().map(one).collect()
}

fn judged(unit: Unit, old: &[f64], new: &[f64]) -> Change {
    let compared = compare(&metric_samples("a", "f", unit, old), &metric_samples("a", "f", unit, new), LEVEL);
    assert_eq!(compared.len(), 1, "{compared:?}");
    compared[0].change
}

const TEN: [f64; 10] = [9.0, 9.5, 10.0, 10.1, 10.2, 9.9, 9.8, 10.4, 11.0, 10.6];

#[test]
fn a_regression_is_both_unlikely_by_chance_and_large_enough_to_matter() {
    let small: Vec<f64> = TEN.map(|value| value / 100.0).to_vec();
    for (unit, old, new, judgement) in [
        (Unit::Seconds, &TEN[..], &[20.0, 21.0, 19.5][..], Change::Regressed),
        (Unit::Seconds, &TEN, &[11.5, 11.6, 11.7], Change::Steady),
        (Unit::Seconds, &TEN, &[5.0, 5.1, 4.9], Change::Steady),
        (Unit::Seconds, &TEN, &[20.0, 9.7, 10.1], Change::Steady),
        (Unit::Seconds, &small, &[0.2, 0.21, 0.19], Change::Steady),
        (Unit::Seconds, &TEN, &[20.0], Change::TooFew),
        (Unit::Percent, &[0.0; 10], &[0.5, 0.4, 0.6], Change::Regressed),
        (Unit::Percent, &[0.0; 10], &[0.001, 0.002, 0.001], Change::Steady),
        (Unit::Percent, &[0.0; 10], &[0.0, 0.0, 0.9], Change::Steady),
        (Unit::Writes, &[0.0; 10], &[1.0, 2.0, 1.0], Change::Regressed),
        (Unit::Writes, &[0.0; 10], &[0.0; 5], Change::Steady),
        (Unit::Seconds, &[], &[1.0], Change::New),
    ] {
        assert_eq!(judged(unit, old, new), judgement, "{unit:?} {new:?}");
    }
}

#[test]
fn too_few_values_say_how_many_would_do() {
    let compared = compare(
        &metric_samples("a", "f", Unit::Seconds, &TEN),
        &metric_samples("a", "f", Unit::Seconds, &[20.0]),
        LEVEL,
    );
    // 1 of 11 is too likely, 1 of 66 is not.
    assert_eq!(compared[0].needed, Some(2));
    assert_eq!(repeats_needed(10, LEVEL / 12.0), Some(3));
    assert_eq!(repeats_needed(0, LEVEL), None);
}

#[test]
fn more_metrics_make_the_level_stricter() {
    let mut old = metric_samples("a", "f", Unit::Seconds, &TEN);
    let mut new = metric_samples("a", "f", Unit::Seconds, &[20.0, 21.0]);
    assert_eq!(compare(&old, &new, LEVEL)[0].change, Change::Regressed);
    for n in 0..5 {
        let name = format!("g{n}");
        old.extend(metric_samples("a", &name, Unit::Seconds, &TEN));
        new.extend(metric_samples("a", &name, Unit::Seconds, &[10.0, 10.1]));
    }
    let compared = compare(&old, &new, LEVEL);
    assert!(compared.iter().all(|metric| metric.change == Change::TooFew), "{compared:?}");
}

#[test]
fn constant_metrics_do_not_count_as_tests() {
    let mut old = metric_samples("a", "f", Unit::Seconds, &TEN);
    let mut new = metric_samples("a", "f", Unit::Seconds, &[20.0, 21.0]);
    for n in 0..5 {
        let name = format!("g{n}");
        old.extend(metric_samples("a", &name, Unit::Percent, &[0.0; 10]));
        new.extend(metric_samples("a", &name, Unit::Percent, &[0.0; 2]));
    }
    let changes: Vec<Change> = compare(&old, &new, LEVEL).into_iter().map(|metric| metric.change).collect();
    assert_eq!(changes[0], Change::Regressed);
    assert_eq!(changes[1..], [Change::Steady; 5]);
}

#[test]
fn regressions_come_first_and_scenarios_not_run_are_omitted() {
    let mut old = metric_samples("a", "calm", Unit::Seconds, &TEN);
    old.extend(metric_samples("a", "worse", Unit::Seconds, &TEN));
    old.extend(metric_samples("a", "gone", Unit::Seconds, &TEN));
    old.extend(metric_samples("b", "f", Unit::Seconds, &TEN));
    let mut new = metric_samples("a", "calm", Unit::Seconds, &[10.0; 4]);
    new.extend(metric_samples("a", "worse", Unit::Seconds, &[20.0, 21.0, 22.0, 23.0]));
    let changes: Vec<(String, Change)> = compare(&old, &new, LEVEL)
        .into_iter()
        .map(|metric| (metric.metric.as_str().to_owned(), metric.change))
        .collect();
    let expected = [("worse", Change::Regressed), ("calm", Change::Steady), ("gone", Change::NotMeasured)];
    assert_eq!(changes, expected.map(|(name, change)| (name.to_owned(), change)));
}

#[test]
fn other_overlays_and_providers_are_not_compared() {
    let mut old = metric_samples("a", "f", Unit::Seconds, &TEN);
    old.iter_mut().for_each(|one| one.provider = "kind".into());
    let compared = compare(&old, &metric_samples("a", "f", Unit::Seconds, &[20.0, 21.0, 22.0]), LEVEL);
    assert_eq!(compared.iter().map(|metric| metric.change).collect::<Vec<_>>(), [Change::New]);
}

#[test]
fn holm_goes_on_until_one_is_too_likely() {
    for (probabilities, passes) in [
        (&[0.04, 0.01, 0.02][..], &[true, true, true][..]),
        (&[0.03, 0.04, 0.01], &[false, false, true]),
        (&[0.02, 0.001, 0.9], &[true, true, false]),
        (&[0.02, 0.02, 0.02], &[false, false, false]),
        (&[], &[]),
    ] {
        assert_eq!(holm(probabilities, probabilities.len(), 0.05), passes, "{probabilities:?}");
    }
}

#[test]
fn a_run_in_the_baseline_is_not_compared_with_itself() {
    let mut kept = metric_samples("a", "f", Unit::Seconds, &TEN);
    let slow: Vec<Measurement> = [20.0, 21.0, 19.5]
        .iter()
        .zip(1..)
        .map(|(value, repetition)| Measurement { run: "now".into(), repetition, value: *value, ..kept[0].clone() })
        .collect();
    kept.extend(slow.iter().cloned());
    let baseline = Baseline { file: "b".into(), measurements: kept, level: LEVEL, fails: true };
    let compared = baseline.against(&slow);
    assert!(compared.has_failed(), "{compared:?}");
    assert_eq!(compared.metrics[0].before.count, 10);
}
