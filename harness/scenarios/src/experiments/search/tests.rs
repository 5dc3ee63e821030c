//! Tests of whole searches on a fake cluster.

use super::campaign::{Campaign, Task};
use super::generator::Generator;
use super::settings::Settings;
use super::space::{SearchSpace, Workload};
use super::trial_result::{TrialLog, TrialResult};
use super::{USES, timing};
use crate::experiments::schedule::{Schedule, Step};
use gauntlet_checks::kinds::STEADY_STATE;
use gauntlet_checks::load::ACKNOWLEDGED_WRITES;
use gauntlet_engine::trials::{Decision, Trial};
use gauntlet_faults::Fault;
use gauntlet_faults::kinds::calls::Calls;
use gauntlet_faults::target::Target;
use gauntlet_findings::{Finding, Outcome};
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_manifests::yaml;
use gauntlet_model::Capability;
use gauntlet_recording::check::Moment;
use gauntlet_recording::interval::FaultInterval;
use gauntlet_recording::search::Found;
use gauntlet_recording::timeline::Loss;
use gauntlet_recording::verdict::FaultId;
use gauntlet_recording::{Check, FaultRecord, Observations, Proof, Seed, Verdict};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;

gauntlet_recording::check_kinds! {
    RECORDS_CURRENT = "records-current", "no read is stale";
    RECORDS_KEPT = "records-kept", "no record is lost";
}

const TEN_MINUTES: Settings =
    Settings { length: Duration::from_secs(600), shrink_for: Some(Duration::from_secs(900)), shard: None };

/// `web` calls `db`, which fails over.
fn space() -> SearchSpace {
    let web = Workload { pods: 2, rolls: true, moves: true, starts_in: Duration::from_secs(5), ..Workload::default() };
    let db = Workload { pods: 3, store: Some("db".into()), fails_over: true, ..web.clone() };
    SearchSpace {
        workloads: [("web".into(), web), ("db".into(), db)].into(),
        calls: [("web".into(), "db".into())].into(),
        backups: vec![],
        capabilities: USES.into(),
        nodes: 3,
    }
}

/// What a step does to the fake deployment.
#[derive(Clone, Copy, PartialEq)]
enum Reaction {
    Survives,
    LosesData,
    /// Records are lost, and so reads of them are stale.
    LosesRecords,
    StaysDown,
    /// Data is lost, but the control (the same load without the fault) had errors too, so the loss proves nothing.
    SeemsToLoseData,
    FailsAsExpected,
    IsUndecided,
    HasNoEffect,
    IsNotHealed,
}

/// A search, and all that it has reported.
struct Fake {
    campaign: Campaign,
    now: Duration,
    trials: usize,
    kept: BTreeSet<String>,
    reported: Vec<(Trial, Option<String>)>,
}

impl Fake {
    /// Runs a search of at most `most` trials. `react` is called for each step, with the number of the trial.
    fn search(settings: Settings, seed: u64, most: usize, react: impl Fn(usize, &Step) -> Reaction) -> (Self, Verdict) {
        let campaign = Campaign::new(settings);
        let mut fake = Self { campaign, now: Duration::ZERO, trials: 0, kept: BTreeSet::new(), reported: vec![] };
        while let Some(task) = fake.campaign.task(fake.now).filter(|_| fake.trials < most) {
            let steps = match task {
                Task::Round(_) => fake.campaign.draw(space(), Seed(seed)),
                Task::Replay(_, replay) => replay.steps,
            };
            let tried = fake.run(steps, &react);
            let decisions = fake.campaign.learn(tried, fake.now);
            fake.carry_out(decisions);
        }
        let (decisions, verdict, _) = fake.campaign.conclude(None);
        fake.carry_out(decisions);
        assert_eq!(fake.kept, BTreeSet::new(), "every trial is reported or discarded");
        (fake, verdict)
    }

    fn run(&mut self, steps: Vec<Step>, react: impl Fn(usize, &Step) -> Reaction) -> TrialResult {
        self.trials += 1;
        self.now += Duration::from_secs(15);
        let mut seen = Observations::default();
        let mut log = TrialLog::default();
        for step in steps {
            assert!(step.can_run(), "{}", json!(step));
            let reaction = react(self.trials, &step);
            log.injections_us.push(self.record_faults(&step, reaction, &mut seen));
            self.now += timing::length(&step) + Duration::from_secs(8);
            log.steps.push(step);
            let (kind, outcome) = match reaction {
                Reaction::LosesData | Reaction::SeemsToLoseData => (ACKNOWLEDGED_WRITES, Outcome::Failed),
                Reaction::LosesRecords => (RECORDS_CURRENT, Outcome::Failed),
                Reaction::StaysDown => (STEADY_STATE, Outcome::Failed),
                Reaction::FailsAsExpected => (ACKNOWLEDGED_WRITES, Outcome::ExpectedFailure),
                Reaction::IsUndecided => (ACKNOWLEDGED_WRITES, Outcome::Inconclusive),
                _ => (STEADY_STATE, Outcome::Passed),
            };
            seen.checks.push(Check::new("search", kind, "p").with_outcome(outcome, Finding::quote("seen")));
            if reaction == Reaction::LosesRecords {
                let lost = Check::new("search", RECORDS_KEPT, "p").failed(Finding::quote("seen"));
                let loss = Loss {
                    from_ms: 0,
                    to_ms: 0,
                    per_second: vec![1],
                    others_before: 0,
                    others_among: 0,
                    next_ms: None,
                };
                seen.checks.push(lost.at_moment(Moment { loss: Some(loss), ..Moment::default() }));
            }
            if reaction == Reaction::StaysDown {
                log.unready = vec!["web".into()];
                break;
            }
        }
        let name = format!("trial-{}", self.trials);
        self.kept.insert(name.clone());
        TrialResult::new(Trial { name, verdict: seen.judge(), observations: seen, took_ms: 0, diagnostics: None }, log)
    }

    fn record_faults(&self, step: &Step, reaction: Reaction, seen: &mut Observations) -> BTreeMap<usize, u64> {
        let proof = |is_shown| if is_shown { Proof::Shown(Finding::quote("yes")) } else { Proof::unchecked() };
        let control = proof(reaction != Reaction::SeemsToLoseData);
        let mut at = self.now;
        let mut begins_us = BTreeMap::new();
        for (index, timed) in step.faults.iter().enumerate() {
            at += timed.timing.plus.map_or(Duration::from_millis(1), |time| time.0);
            let from_us = at.as_micros() as u64;
            let to_us = from_us + timed.timing.length.map_or(0, |time| time.0.as_micros() as u64);
            let window = TimeWindow { from_us, to_us };
            seen.faults.push(FaultRecord {
                interval: Some(FaultInterval { kind: "fake".into(), window, effective_us: from_us, targets: vec![] }),
                effect: proof(reaction != Reaction::HasNoEffect),
                healed: proof(reaction != Reaction::IsNotHealed),
                ..FaultRecord::new(FaultId::new("fake", seen.faults.len()), "fake", control.clone().into())
            });
            begins_us.insert(index, from_us);
        }
        begins_us
    }

    fn carry_out(&mut self, decisions: Vec<Decision>) {
        for decision in decisions {
            let name = match decision {
                Decision::Discard(name) => name,
                Decision::Report { trial, schedule } => {
                    self.reported.push((*trial.clone(), schedule));
                    trial.name
                }
            };
            assert!(self.kept.remove(&name), "{name} was decided twice");
        }
    }

    /// The verdict, the description and the steps of the only finding.
    fn finding(&self) -> (&'static str, &Found, Vec<Step>) {
        let [(trial, Some(text))] = &self.reported[..] else { panic!("{} findings", self.reported.len()) };
        let Schedule { steps, .. } = yaml::parse("found.yaml", text).unwrap();
        (trial.verdict.word(), trial.observations.found.as_ref().unwrap(), steps)
    }
}

/// Whether a pod of `web` is killed when it has been without `db` for at least 5 s.
fn kills_web_in_long_outage(step: &Step) -> bool {
    step.faults.windows(2).any(|pair| {
        let takes_db = match &pair[0].fault {
            Fault::Calls(Calls { to, .. }) => to.names().eq(["db"]),
            fault => (fault.suspends() || fault.is_node_outage()) && fault.workloads() == ["db"],
        };
        let delay = pair[1].timing.plus.map_or(0, |time| time.0.as_secs());
        let is_within = pair[0].timing.length.is_some_and(|length| length.0.as_secs() > delay);
        let kills_web = matches!(pair[1].fault, Fault::Kill(_)) && pair[1].fault.workloads() == ["web"];
        takes_db && kills_web && is_within && delay >= 5
    })
}

fn spool(_: usize, step: &Step) -> Reaction {
    if kills_web_in_long_outage(step) { Reaction::LosesData } else { Reaction::Survives }
}

/// A deployment that shows `reaction` in the first trial, and survives all later trials.
fn once(reaction: Reaction) -> impl Fn(usize, &Step) -> Reaction {
    move |trial, _| if trial == 1 { reaction } else { Reaction::Survives }
}

#[test]
fn a_defect_that_takes_two_faults_is_found_with_most_seeds_reported_once_and_shrunk_to_them() {
    let mut found = 0;
    for seed in 0..20 {
        let (fake, verdict) = Fake::search(TEN_MINUTES, seed, 1000, spool);
        if fake.reported.is_empty() {
            continue;
        }
        found += 1;
        let (word, finding, steps) = fake.finding();
        assert_eq!((verdict, word), (Verdict::Failed, "failed"));
        assert_eq!((finding.faults, finding.replays, finding.shown), (2, 3, 3), "seed {seed}: {finding:?}");
        assert!(kills_web_in_long_outage(&steps[0]) && timing::length(&steps[0]).as_secs() < 10, "{}", json!(steps));
        let mut targets = steps[0].faults.iter().flat_map(|timed| timed.fault.targets());
        assert!(!targets.any(|target| matches!(target, Target::All(_) | Target::Majority(_))));
    }
    assert!(found >= 17, "{found} of 20");
}

#[test]
fn a_correct_deployment_passes_when_the_time_is_over_and_what_it_has_not_met_is_listed() {
    let settings = Settings { length: Duration::from_secs(100), ..TEN_MINUTES };
    let (mut fake, verdict) = Fake::search(settings, 1, 1000, |_, _| Reaction::Survives);
    assert!(matches!(verdict, Verdict::Passed(_)) && fake.trials <= 3, "{verdict:?} after {} trials", fake.trials);
    let searched = fake.campaign.conclude(None).2.searched.unwrap();
    let pairs = || searched.exposure.values().flat_map(|exposure| exposure.pairs.values()).flat_map(BTreeMap::values);
    assert!(searched.faults > 0 && pairs().any(|count| *count > 0) && pairs().any(|count| *count == 0));
    assert!(searched.exposure["db"].kinds.contains_key("partition-from-peers"));
    assert!(!searched.exposure["web"].kinds.contains_key("partition-from-peers"));
}

#[test]
fn what_does_not_recur_fails_only_if_it_is_a_proven_loss() {
    for (reaction, expected) in [
        (Reaction::LosesData, "failed"),
        (Reaction::StaysDown, "inconclusive"),
        (Reaction::SeemsToLoseData, "inconclusive"),
    ] {
        let (fake, verdict) = Fake::search(TEN_MINUTES, 1, 1000, once(reaction));
        let (word, finding, _) = fake.finding();
        assert_eq!((verdict.word(), word, finding.replays, finding.shown), (expected, expected, 3, 0));
        assert_eq!(fake.reported[0].0.name, "trial-1");
    }
}

#[test]
fn a_round_that_cannot_be_judged_counts_for_nothing_and_is_inconclusive_if_that_recurs() {
    let (mut fake, verdict) = Fake::search(TEN_MINUTES, 1, 1000, once(Reaction::IsUndecided));
    assert_eq!((verdict.word(), fake.campaign.conclude(None).2.searched.unwrap().undecided_rounds), ("passed", 1));
    let one_round = Settings { length: Duration::ZERO, ..TEN_MINUTES };
    assert_eq!(Fake::search(one_round, 1, 1000, once(Reaction::IsUndecided)).1.word(), "passed");
    let twice = |trial, _: &Step| if trial <= 2 { Reaction::IsUndecided } else { Reaction::Survives };
    assert_eq!(Fake::search(TEN_MINUTES, 1, 1000, twice).1.word(), "inconclusive");
}

#[test]
fn unproven_faults_count_for_nothing_and_a_fault_that_is_not_healed_is_inconclusive() {
    assert_eq!(Fake::search(TEN_MINUTES, 1, 1000, once(Reaction::HasNoEffect)).1.word(), "passed");
    assert_eq!(Fake::search(TEN_MINUTES, 1, 1000, once(Reaction::IsNotHealed)).1.word(), "inconclusive");
    let (fake, verdict) = Fake::search(TEN_MINUTES, 1, 1000, |_, _| Reaction::HasNoEffect);
    assert_eq!((verdict.word(), fake.trials), ("inconclusive", 3));
}

#[test]
fn without_shrinking_the_first_confirmed_failure_ends_the_search_and_an_expected_one_does_not() {
    let settings = Settings { shrink_for: None, ..TEN_MINUTES };
    let (fake, verdict) = Fake::search(settings, 1, 1000, |_, _| Reaction::StaysDown);
    assert_eq!((verdict, fake.trials, fake.finding().1.symptom.as_str()), (Verdict::Failed, 2, "steady-state of web"));
    let (fake, verdict) = Fake::search(settings, 1, 1000, |_, _| Reaction::FailsAsExpected);
    assert!(matches!(verdict, Verdict::Passed(_)) && fake.now >= settings.length);
    assert_eq!((fake.finding().0, fake.finding().1.replays), ("passed", 0));
}

#[test]
fn a_smaller_schedule_that_breaks_another_check_is_not_taken_for_the_finding() {
    let react = |_, step: &Step| if step.faults.len() > 1 { Reaction::LosesData } else { Reaction::StaysDown };
    let (fake, _) = Fake::search(TEN_MINUTES, 1, 1000, react);
    let found = fake.reported.iter().filter_map(|(trial, _)| trial.observations.found.as_ref());
    let sizes: Vec<(&str, usize)> = found.map(|finding| (finding.symptom.as_str(), finding.faults)).collect();
    assert_eq!(sizes, [("acknowledged-writes", 2), ("steady-state of web", 1)]);
}

#[test]
fn a_search_that_is_broken_off_keeps_the_smallest_schedule_so_far() {
    let (fake, verdict) = Fake::search(TEN_MINUTES, 1, 3, |_, _| Reaction::LosesData);
    let (_, finding, steps) = fake.finding();
    assert!(verdict == Verdict::Failed && steps.len() == 1 && finding.faults < finding.faults_at_first);
}

#[test]
fn a_finding_says_whether_shrinking_was_cut_short() {
    for (seconds, most, expected) in [(9000, 1000, false), (1, 1000, true), (9000, 2, true)] {
        let settings = Settings { shrink_for: Some(Duration::from_secs(seconds)), ..TEN_MINUTES };
        let (fake, _) = Fake::search(settings, 1, most, |_, _| Reaction::LosesData);
        assert_eq!(fake.finding().1.is_cut_short, expected, "{seconds} s, {most} trials");
    }
}

#[test]
fn a_loss_is_followed_in_place_of_the_stale_reads_that_come_with_it() {
    let (fake, _) = Fake::search(TEN_MINUTES, 1, 1000, |_, _| Reaction::LosesRecords);
    assert_eq!(fake.finding().1.symptom, "records-kept");
}

#[test]
fn the_seed_decides_the_steps_and_they_use_only_what_the_cluster_allows() {
    let rounds = |space: &SearchSpace, seed: u64| {
        let mut generator = Generator::default();
        (0..30).flat_map(|round| generator.round(space, Seed(seed).derive(&round.to_string()))).collect::<Vec<Step>>()
    };
    let keys = |space: &SearchSpace| -> BTreeSet<String> {
        rounds(space, 1).iter().flat_map(|step| &step.faults).map(|timed| timed.fault.key()).collect()
    };
    assert_eq!(json!(rounds(&space(), 1)), json!(rounds(&space(), 1)));
    assert_ne!(json!(rounds(&space(), 1)), json!(rounds(&space(), 2)));
    assert!((0..20).flat_map(|seed| rounds(&space(), seed)).all(|step| step.can_run() && step.faults.len() > 1));
    assert_eq!(keys(&space()).len(), 10, "{:?}", keys(&space()));
    let without_consent = SearchSpace { capabilities: [Capability::RestoreData].into(), ..space() };
    assert_eq!(Vec::from_iter(keys(&without_consent)), ["kill", "restart", "stop"]);
    let lengths: Vec<u64> = rounds(&space(), 1)
        .iter()
        .flat_map(|step| &step.faults)
        .filter_map(|timed| Some(timed.timing.length?.0.as_secs()))
        .collect();
    assert!(lengths.contains(&0) && lengths.iter().any(|seconds| *seconds > 30));
}

#[test]
fn a_failure_is_confirmed_with_its_step_alone_or_else_with_the_whole_round() {
    let settings = Settings { shrink_for: None, ..TEN_MINUTES };
    let (fake, _) = Fake::search(settings, 1, 1000, |_, _| Reaction::LosesData);
    let (_, finding, steps) = fake.finding();
    assert_eq!((fake.trials, steps.len(), finding.replays, finding.shown), (2, 1, 1, 1));
    let needs_round = |trial, _: &Step| if trial == 2 { Reaction::Survives } else { Reaction::LosesData };
    let (fake, _) = Fake::search(settings, 1, 1000, needs_round);
    let (_, finding, _) = fake.finding();
    assert_eq!((fake.trials, finding.faults, finding.replays, finding.shown), (3, finding.faults_at_first, 1, 1));
}

#[test]
fn a_proven_loss_is_replayed_once_when_the_time_is_over_and_an_undecided_replay_is_no_further_finding() {
    let react = |trial, _: &Step| if trial == 1 { Reaction::LosesData } else { Reaction::IsUndecided };
    let (fake, _) = Fake::search(Settings { length: Duration::ZERO, ..TEN_MINUTES }, 1, 1000, react);
    assert_eq!((fake.finding().1.replays, fake.finding().1.shown, fake.trials), (0, 0, 3));
}

#[test]
fn a_time_limit_that_recurs_only_in_a_later_round_is_one_finding() {
    let react = |trial, _: &Step| if (2..=4).contains(&trial) { Reaction::Survives } else { Reaction::StaysDown };
    let (fake, verdict) = Fake::search(Settings { shrink_for: None, ..TEN_MINUTES }, 1, 1000, react);
    assert_eq!((verdict, fake.finding().0), (Verdict::Failed, "failed"));
}

#[test]
fn a_replay_that_cannot_be_judged_does_not_count_against_a_failure() {
    let react = |trial, _: &Step| match trial {
        2 | 3 => Reaction::IsUndecided,
        4 | 5 => Reaction::Survives,
        _ => Reaction::StaysDown,
    };
    let (fake, _) = Fake::search(Settings { shrink_for: None, ..TEN_MINUTES }, 1, 1000, react);
    let (word, finding, _) = fake.finding();
    assert_eq!((word, finding.replays, finding.shown), ("failed", 3, 1));
}

#[test]
fn a_time_limit_whose_replays_lose_data_instead_is_one_finding() {
    let react = |trial, _: &Step| if trial == 1 { Reaction::StaysDown } else { Reaction::LosesData };
    let (fake, _) = Fake::search(Settings { shrink_for: None, ..TEN_MINUTES }, 1, 1000, react);
    assert_eq!(fake.finding().1.symptom, "acknowledged-writes");
}

#[test]
fn an_outage_outlasts_the_start_of_a_caller_that_is_killed_during_it() {
    let steps = (0..100).flat_map(|seed| Generator::default().round(&space(), Seed(seed)));
    let pairs: Vec<Step> = steps.filter(|step| step.faults.len() == 2 && kills_web_in_long_outage(step)).collect();
    assert!(!pairs.is_empty());
    for step in pairs {
        let left = step.faults[0].timing.length.unwrap().0 - step.faults[1].timing.plus.unwrap().0;
        assert!(left > 2 * space().workloads["web"].starts_in, "{}", json!(step));
    }
}
