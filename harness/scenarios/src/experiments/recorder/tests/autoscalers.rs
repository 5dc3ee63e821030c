//! Recordings of an autoscaler with two to three pods, which sees its load at second 21.

use super::contract;
use super::scene::{SECOND, Scene, WEB};
use gauntlet_checks::experiment::NamedCheck::{self, ScalesIn, ScalesOut, Thresholds};
use gauntlet_checks::experiment::recording::{AutoscalerStatus, Course, Effect, Level, LoadedAutoscaler};
use gauntlet_checks::startup::StartupCause;
use gauntlet_checks::thresholds::Step;
use gauntlet_findings::Outcome;
use gauntlet_model::Contract;
use gauntlet_recording::Check;
use serde_json::json;

pub fn scene(contract: &Contract, check: NamedCheck, is_broken: bool) -> Option<Scene<'_>> {
    let mut course = Course { loaded_us: 21 * SECOND, settled_us: Some(100 * SECOND), ..Course::default() };
    let mut rules = None;
    let (effect, with_three_pods) = match check {
        ScalesOut => (Effect::HighLoad, if is_broken { 0..0 } else { 30..600 }),
        ScalesIn => {
            course.unloaded_us = Some(31 * SECOND);
            rules = Some(("p".to_owned(), json!({"stabilizationWindowSeconds": 60})));
            (Effect::ModerateLoad, if is_broken { 30..40 } else { 30..95 })
        }
        Thresholds => {
            let status = |desired| AutoscalerStatus {
                usage: [("cpu".to_owned(), 90)].into(),
                reasons: vec!["ValidMetricFound".to_owned()],
                current: 2,
                desired,
            };
            // The first evaluation adds no pod in either case.
            let samples = vec![(25 * SECOND, Ok(status(2))), (61 * SECOND, Ok(status(if is_broken { 2 } else { 3 })))];
            course.levels.push(Level { step: Step { cpu: 90, memory: 0, adds: true }, began_us: 21 * SECOND, samples });
            (Effect::LowLoad, if is_broken { 0..0 } else { 60..600 })
        }
        _ => return None,
    };
    let mut scene = Scene::new(contract, effect, WEB);
    for seconds in [0..with_three_pods.start, with_three_pods.end..600] {
        scene.workload(WEB, seconds, |workload| {
            workload.wanted = Some(2);
            workload.pods.truncate(2);
        });
    }
    let autoscaler = LoadedAutoscaler {
        namespace: "cordum".to_owned(),
        workload: WEB.to_owned(),
        check: Check::new("s", "c", "p"),
        before: 2,
        minimum: 2,
        maximum: 3,
        rules,
        has_simulated_nodes: true,
        course,
    };
    scene.observed().autoscalers.push((effect, autoscaler));
    Some(scene)
}

#[test]
fn a_maximum_that_does_not_start_is_blamed_on_its_only_cause() {
    let contract = contract();
    let quota = || StartupCause::PodsRefused { message: "exceeded quota: cpu".to_owned() };
    let waits = |message: &str| StartupCause::NotScheduled { message: message.to_owned() };
    let no_room = || waits("0/3 nodes are available: 3 Insufficient cpu.");
    let no_funds = StartupCause::NotReady { after_us: 1, message: "Insufficient funds".to_owned() };
    // The second column has the seconds in which an admitted pod is unready.
    for (obstacles, unready, outcome, is_timeout) in [
        (vec![quota()], 0..0, Outcome::Failed, false),
        (vec![quota()], 30..80, Outcome::Failed, false),
        (vec![quota()], 80..600, Outcome::Failed, false),
        (vec![quota()], 40..600, Outcome::Failed, true),
        (vec![quota(), no_room()], 0..0, Outcome::Failed, true),
        (vec![no_room(), no_room()], 0..0, Outcome::Inconclusive, true),
        (vec![waits("3 node(s) didn't match pod anti-affinity rules.")], 0..0, Outcome::Failed, true),
        (vec![no_funds], 0..0, Outcome::Failed, true),
        (vec![], 0..0, Outcome::Failed, true),
    ] {
        let mut scene = scene(&contract, ScalesOut, false).unwrap();
        scene.pods(WEB, .., |pods| pods.truncate(2));
        scene.pods(WEB, unready.clone(), |pods| pods[1].is_ready = false);
        scene.observed().autoscalers[0].1.course.obstacles.clone_from(&obstacles);
        let result = &scene.results(ScalesOut)[1];
        let found = (result.outcome, result.finding.code == "timed-out");
        assert_eq!(found, (outcome, is_timeout), "{obstacles:?} {unready:?}");
    }
}
