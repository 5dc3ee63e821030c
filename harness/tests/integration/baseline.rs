//! Tests `gauntlet baseline`: the baseline file, the reports and the exit codes.

use crate::support::Place;
use gauntlet_core::event::{Event, RunHeader};
use gauntlet_core::finding::AsExpected;
use gauntlet_core::verdict::{Control, FaultId, FaultRecord};
use gauntlet_core::{Check, Finding, Metric, Observations, Proof, Record, RunId, Seed, names};

fn observations(failover: f64) -> Observations {
    let shown = || Proof::Shown(Finding::quote("seen"));
    let control = Control::Clean { finding: Finding::from(AsExpected) };
    let fault = FaultRecord::new(FaultId::new("hold-container", 1), "kill", control);
    let result = Check::new("redis.failover", "shard-served-again", "p").held(AsExpected);
    Observations {
        faults: vec![FaultRecord { effect: shown(), healed: shown(), ..fault }],
        checks: vec![result.with(Metric::seconds(names::FAILOVER_TIME, failover).limit(60.0))],
        ..Observations::default()
    }
}

/// A run with as many repetitions as there are failover times.
fn run(place: &Place, name: &str, number: u16, times: &[f64]) {
    run_of(place, name, number, times, None);
}

fn run_of(place: &Place, name: &str, number: u16, times: &[f64], mutant: Option<&str>) {
    let repetition = |n: usize| if n == 0 { "redis.failover".to_owned() } else { format!("redis.failover#{}", n + 1) };
    let header = RunHeader {
        run: RunId::new(0, number),
        seed: Seed(1),
        system: "shop".into(),
        overlay: "production".into(),
        mutant: mutant.map(str::to_owned),
        provider: "embedded".into(),
        versions: [].into(),
        scenarios: (0..times.len()).map(repetition).collect(),
        rerun: "gauntlet run".into(),
        options: String::new(),
        expected_ms: Default::default(),
        part_of: None,
        commit: None,
        document: None,
        promises: vec![],
        stand_ins: [].into(),
        has_real_programs: false,
        accepted: vec![],
        remarks: vec![],
    };
    let finished = times.iter().enumerate().map(|(n, time)| Event::ScenarioFinished {
        scenario: repetition(n),
        verdict: observations(*time).judge(),
        observations: observations(*time),
        took_ms: 1,
        rerun: "gauntlet run".into(),
        diagnostics: None,
    });
    let events = std::iter::once(Event::RunStarted(header)).chain(finished);
    let lines: String = events.map(|event| Record::new(0, event).to_line().unwrap() + "\n").collect();
    let folder = place.path("reports").join(name);
    std::fs::create_dir_all(&folder).unwrap();
    std::fs::write(folder.join("events.jsonl"), lines).unwrap();
}

const HEALTHY: [f64; 12] = [9.1, 9.6, 9.4, 10.2, 9.9, 9.5, 9.3, 11.0, 9.7, 9.8, 10.1, 9.2];

fn place() -> Place {
    let place = Place::new();
    run(&place, "before", 1, &HEALTHY);
    run(&place, "same", 2, &[9.45, 9.85, 10.0, 9.55, 9.65]);
    run(&place, "slow", 3, &[19.0, 19.4, 21.0, 18.2, 20.3]);
    let ended = place.gauntlet(&["baseline", "add", "before"]);
    assert_eq!(ended.code, 0, "{}", ended.stderr);
    place
}

fn the_file_has_a_line_for_each_measurement_and_adding_a_run_twice_changes_nothing() {
    let place = place();
    let file = place.path("baseline.jsonl");
    let text = std::fs::read_to_string(&file).unwrap();
    assert_eq!(text.lines().count(), HEALTHY.len());
    assert!(
        text.contains(
            r#""metric":"failover-time","unit":"s","run":"19700101-000000-0001","repetition":12,"value":9.2"#
        )
    );
    assert_eq!(place.gauntlet(&["baseline", "add", "before"]).code, 0);
    assert_eq!(std::fs::read_to_string(&file).unwrap(), text);
    let shown = place.gauntlet(&["baseline", "show"]);
    let expected = "shop production on embedded, redis.failover\n  \
                    failover time: 9.65 s (9.1 to 11, 12 values); 2 repeats can show";
    assert!(shown.stdout.starts_with(expected), "{}", shown.stdout);
}

fn a_doubled_failover_time_is_reported_and_fails_on_request() {
    let place = place();
    let checked = place.gauntlet(&["baseline", "check", "slow"]);
    assert_eq!(checked.code, 0, "{}", checked.stderr);
    let failed = place.gauntlet(&["baseline", "check", "slow", "--fail-on-regression"]);
    assert_eq!(failed.code, 1, "{}", failed.stderr);
    assert!(failed.stdout.contains("failover time of redis.failover regressed: 19.4 s"), "{}", failed.stdout);
    for (file, expected) in
        [("index.html", "but 1 metric regressed against the baseline"), ("junit.xml", "run: baseline")]
    {
        let text = std::fs::read_to_string(place.path("reports").join("slow").join(file)).unwrap();
        assert!(text.contains(expected), "{expected} is not in {file}");
    }
    let again = place.gauntlet(&["report", "slow"]);
    assert!(
        again.stdout.contains("baseline: 1 regressed; against baseline.jsonl, significance level 5 %"),
        "{}",
        again.stdout
    );
}

fn unchanged_metrics_are_steady_and_one_value_is_too_few() {
    let place = place();
    let same = place.gauntlet(&["baseline", "check", "same", "--fail-on-regression"]);
    assert_eq!(same.code, 0, "{}", same.stderr);
    assert!(same.stdout.contains("0 regressed, 1 steady"), "{}", same.stdout);
    run(&place, "one", 4, &[40.0]);
    let one = place.gauntlet(&["baseline", "check", "one", "--fail-on-regression"]);
    assert_eq!(one.code, 0, "{}", one.stderr);
    assert!(one.stdout.contains("1 too few repetitions") && one.stdout.contains("2 repetitions needed"));
    run(&place, "two", 5, &[41.0]);
    let both = place.gauntlet(&["baseline", "check", "one", "two", "--fail-on-regression"]);
    assert_eq!(both.code, 1, "runs that are named together are compared together: {}", both.stdout);
}

fn a_mutant_run_cannot_be_added_and_is_flagged_when_compared() {
    let place = place();
    run_of(&place, "broken", 6, &[40.0, 41.0], Some("redis.failover/no-replicas"));
    let before = std::fs::read_to_string(place.path("baseline.jsonl")).unwrap();
    let refused = place.gauntlet(&["baseline", "add", "broken"]);
    assert_eq!(refused.code, 2, "{}", refused.stderr);
    assert!(
        refused.stderr.contains("broken on purpose (redis.failover/no-replicas), and cannot be added to a baseline")
    );
    assert_eq!(std::fs::read_to_string(place.path("baseline.jsonl")).unwrap(), before);
    let held = place.gauntlet(&["baseline", "check", "broken"]);
    assert!(held.stdout.contains("broken on purpose (redis.failover/no-replicas)"), "{}", held.stdout);
}

fn invalid_input_is_reported() {
    let place = place();
    std::fs::write(place.path("bad.jsonl"), "{}\n").unwrap();
    std::fs::write(place.path("empty.jsonl"), "").unwrap();
    for (arguments, says) in [
        (&["baseline", "check", "slow", "--baseline", "nowhere.jsonl"][..], "cannot read the baseline nowhere.jsonl"),
        (&["baseline", "check", "slow", "--baseline", "bad.jsonl"], "bad.jsonl, line 1: invalid measurement"),
        (&["baseline", "check", "slow", "--baseline", "empty.jsonl"], "holds no measurements"),
        (&["baseline", "check", "slow", "--level", "2"], "expected a number above 0"),
        (&["baseline", "check", "nothing"], "no run `nothing`"),
        (&["run", "--expect-digest", "system=xyz"], "is not a digest"),
        (&["run", "--baseline", "nowhere.jsonl"], "cannot read the baseline nowhere.jsonl"),
        (&["run", "--fail-on-regression"], "--baseline <FILE>"),
    ] {
        let ended = place.gauntlet(arguments);
        assert_eq!(ended.code, 2, "{arguments:?}: {}{}", ended.stdout, ended.stderr);
        assert!(ended.stderr.contains(says), "{arguments:?}: {}", ended.stderr);
    }
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        the_file_has_a_line_for_each_measurement_and_adding_a_run_twice_changes_nothing,
        a_doubled_failover_time_is_reported_and_fails_on_request,
        unchanged_metrics_are_steady_and_one_value_is_too_few,
        a_mutant_run_cannot_be_added_and_is_flagged_when_compared,
        invalid_input_is_reported,
    ]
}
