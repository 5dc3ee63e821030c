//! Tests the HTML report in a real browser for variations of the recorded run (a failed set-up, repetitions that
//! differ) and for other screens.

use super::chromium::{self, report, with_script};
use super::records;
use gauntlet_findings::{Finding, Outcome};
use gauntlet_recording::event::{Event, Record, Stage};
use gauntlet_recording::verdict::SkipReason;
use gauntlet_recording::{Observations, Verdict};
use serde_json::Value;

/// Loads the HTML report of these records and returns the value of `script`. Asserts that the console is empty and that
/// every link within the HTML report resolves.
fn seen(records: &[Record], options: &[&str], script: &str) -> Value {
    let tail = format!(
        "const text = (what) => document.querySelector(what)?.textContent;
        const lost = [...document.querySelectorAll('a[href^=\"#\"]')].map((a) => a.hash.slice(1)).filter((id) => !document.getElementById(id));
        document.body.dataset.lost = JSON.stringify(lost); document.body.dataset.seen = JSON.stringify({script});"
    );
    let loaded = chromium::load_with(&with_script(&report(records), &tail), options);
    assert_eq!(loaded.console, Vec::<String>::new());
    assert_eq!(loaded.json("lost"), serde_json::json!([]), "links that lead nowhere");
    loaded.json("seen")
}

fn a_run_that_died_in_its_set_up_says_why_on_its_first_screen() {
    let error = Event::Error {
        stage: Stage::Prerequisites,
        message: "cannot create namespace cordum: forbidden".into(),
        hints: vec!["use another context".into()],
    };
    let started: Vec<Record> = records().into_iter().take(8).collect();
    let at_ms = started[7].at_ms;
    let records: Vec<Record> = started.into_iter().chain([Record::new(at_ms, error)]).collect();
    let script = "({ badge: text('.verdict .badge'), first: text('.failures li'), \
                  bottom: document.querySelector('.failures li').getBoundingClientRect().bottom })";
    let seen = seen(&records, &["--window-size=1280,800"], script);
    assert_eq!(seen["badge"], "inconclusive");
    let first = seen["first"].as_str().unwrap();
    for expected in ["could not create the prerequisites", "cannot create namespace cordum", "use another context"] {
        assert!(first.contains(expected), "{expected} is not in {first}");
    }
    assert!(seen["bottom"].as_f64().unwrap() <= 800.0, "{seen}");
}

/// The recorded scenario, and a second repetition of it that passed.
fn repetitions() -> Vec<Record> {
    let mut repetitions = Vec::new();
    for mut record in records() {
        if let Event::RunStarted(header) = &mut record.event {
            header.scenarios.push("redis.failover#2".into());
        }
        let second = match record.event.clone() {
            Event::ScenarioFinished { mut observations, took_ms, rerun, diagnostics, .. } => {
                observations.checks.iter_mut().for_each(|check| check.outcome = Outcome::Passed);
                let scenario = "redis.failover#2".into();
                let verdict = observations.judge();
                assert!(matches!(verdict, Verdict::Passed(_)), "{verdict:?}");
                Some(Event::ScenarioFinished { scenario, verdict, observations, took_ms, rerun, diagnostics })
            }
            _ => None,
        };
        let at_ms = record.at_ms;
        repetitions.push(record);
        repetitions.extend(second.map(|event| Record::new(at_ms, event)));
    }
    repetitions
}

fn repetitions_that_differ_stand_side_by_side_and_lead_to_their_scenarios() {
    let script = "({ rate: text('section[aria-labelledby=repeats] p'), repetitions: \
                  [...document.querySelectorAll('.repetitions tbody tr')].map((row) => [row.querySelector('a').hash, \
                  row.querySelector('.badge').textContent]) })";
    let seen = seen(&repetitions(), &[], script);
    assert!(seen["rate"].as_str().unwrap().starts_with("redis.failover: 1 of 2 passed: 50 %"), "{seen}");
    let repetitions =
        serde_json::json!([["#scenario-redis.failover", "failed"], ["#scenario-redis.failover-2", "passed"]]);
    assert_eq!(seen["repetitions"], repetitions);
}

fn a_link_to_a_skipped_scenario_opens_the_table_that_says_why() {
    let skipped = Event::ScenarioFinished {
        scenario: "ingress.routes".into(),
        verdict: Verdict::Skipped { reason: SkipReason::NotApplicable { cause: Finding::quote("it has no Ingress") } },
        observations: Observations::default(),
        took_ms: 0,
        rerun: String::new(),
        diagnostics: None,
    };
    let skipped = Record::new(records().last().unwrap().at_ms, skipped);
    let records: Vec<Record> = records().into_iter().chain([skipped]).collect();
    let script = "(() => {
        const table = document.querySelector('.skips'), before = table.open;
        document.querySelector('a[href=\"#scenario-ingress.routes\"]').click();
        return { before, after: table.open, row: [...document.querySelector(':target').closest('tr').children].map((cell) => cell.textContent) };
    })()";
    let seen = seen(&records, &[], script);
    let expected =
        serde_json::json!({ "before": false, "after": true, "row": ["ingress.routes", "it has no Ingress"] });
    assert_eq!(seen, expected);
}

/// A script that tells, for each selector, whether its first element lies wholly within the first 800 pixels.
fn on_first_screen(selectors: &[&str]) -> String {
    format!(
        "{selectors:?}.map((what) => document.querySelector(what).getBoundingClientRect()).map((box) => box.height > 0 \
         && box.bottom <= 800)"
    )
}

fn the_first_screen_has_the_verdict_the_failures_and_both_timelines() {
    let script = on_first_screen(&["h1", ".overview .lane .injected", ".failures", ".tracks rect.fault"]);
    assert_eq!(seen(&records(), &["--window-size=1280,800"], &script), serde_json::json!([true, true, true, true]));
}

fn the_first_screen_of_a_passed_run_has_the_verdict_and_a_timeline() {
    let mut records = records();
    for record in &mut records {
        if let Event::ScenarioFinished { observations, verdict, .. } = &mut record.event {
            observations.checks.iter_mut().for_each(|check| check.outcome = Outcome::Passed);
            *verdict = observations.judge();
        }
    }
    let script = on_first_screen(&[".verdict .badge.passed", ".overview .passed .duration", ".lane .injected"]);
    assert_eq!(seen(&records, &["--window-size=1280,800"], &script), serde_json::json!([true, true, true]));
}

/// In the dark scheme, text and charts have enough contrast.
fn a_dark_scheme_is_dark_and_can_be_read() {
    let script = "(() => {
        const light = (colour) => { const [r, g, b] = colour.match(/[\\d.]+/g).map(Number).map((c) => { c /= 255; return c <= .03928 ? c / 12.92 : ((c + .055) / 1.055) ** 2.4; }); return .2126 * r + .7152 * g + .0722 * b; };
        const ground = (one) => { for (; one; one = one.parentElement) { const colour = getComputedStyle(one).backgroundColor; if (colour !== 'rgba(0, 0, 0, 0)') return colour; } };
        const contrast = (what) => { const one = document.querySelector(what), [a, b] = [light(getComputedStyle(one).color), light(ground(one))]; return (Math.max(a, b) + .05) / (Math.min(a, b) + .05); };
        const of = Object.fromEntries(['h1', '.failures .what', '.failures .why', '.badge.failed', 'cite a', '.mark.passed', '.caveat', '.passage .dim'].map((what) => [what, contrast(what)]));
        return { dark: matchMedia('(prefers-color-scheme: dark)').matches, paper: light(ground(document.body)), ink: palette().ink, of };
    })()";
    let seen = seen(&records(), &["--blink-settings=preferredColorScheme=0"], script);
    assert_eq!(seen["dark"], true, "the browser was not asked for a dark scheme: {seen}");
    assert!(seen["paper"].as_f64().unwrap() < 0.05, "{seen}");
    assert_eq!(seen["ink"], "#e3e7ec", "charts are drawn in the colours of the scheme");
    for (what, contrast) in seen["of"].as_object().unwrap() {
        assert!(contrast.as_f64().unwrap() >= 4.5, "{what}: {contrast}");
    }
}

pub fn tests() -> Vec<live_test::Test> {
    let tests = live_test::tests![
        a_run_that_died_in_its_set_up_says_why_on_its_first_screen,
        repetitions_that_differ_stand_side_by_side_and_lead_to_their_scenarios,
        a_link_to_a_skipped_scenario_opens_the_table_that_says_why,
        the_first_screen_has_the_verdict_the_failures_and_both_timelines,
        the_first_screen_of_a_passed_run_has_the_verdict_and_a_timeline,
        a_dark_scheme_is_dark_and_can_be_read,
    ];
    // These tests are marked as slow because a browser keeps a CPU busy.
    tests.into_iter().map(live_test::Test::slow).collect()
}
