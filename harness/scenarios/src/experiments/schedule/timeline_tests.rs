//! Tests of the timeline on a fake cluster, with paused time.

use super::*;
use crate::experiments::schedule::testing::step;
use tokio::time::sleep;

/// A fake cluster. A proof takes 1 s, the proof of a node fault 20 s, and a condition 7 s. No fault has an effect on
/// the workload `numb`, and the workload `gone` has no pods.
struct Fake {
    step: Step,
    began: Instant,
    log: Mutex<Vec<String>>,
}

impl Fake {
    async fn log(&self, sign: char, index: usize) {
        self.log.lock().await.push(format!("{sign}{index}@{}", self.began.elapsed().as_secs()));
    }
}

#[async_trait]
impl Injector for Fake {
    async fn resolve_targets(&self, index: usize) -> Result<bool, Error> {
        Ok(self.step.faults[index].fault.workloads() != ["gone"])
    }

    async fn inject(&self, index: usize) -> Result<(), Error> {
        self.log('+', index).await;
        Ok(())
    }

    async fn prove_effect(&self, index: usize) -> bool {
        let fault = &self.step.faults[index].fault;
        sleep(Duration::from_secs(if fault.is_node_outage() { 20 } else { 1 })).await;
        fault.workloads() != ["numb"]
    }

    async fn complete(&self, _: usize) -> Result<bool, Error> {
        Ok(true)
    }

    async fn heal(&self, index: usize) -> Result<(), Error> {
        self.log('-', index).await;
        Ok(())
    }

    async fn prove_healing(&self, index: usize) {
        self.log('?', index).await;
    }

    async fn settle(&self, _: usize) -> Result<(), Error> {
        tokio::time::sleep(Duration::from_secs(7)).await;
        Ok(())
    }

    async fn await_condition(&self, _: usize, condition: &Condition) -> bool {
        sleep(Duration::from_secs(7)).await;
        condition.workload() != Some("numb")
    }
}

/// Runs the faults and returns a log. `+` is an injection, `-` a healing, and `?` the proof of a healing. For example,
/// `+1@2` means that fault 1 was injected at second 2.
async fn play(faults: &str) -> (String, Option<StopReason>) {
    let fake = Fake { step: step(faults), began: Instant::now(), log: Mutex::default() };
    let timeline = Timeline::new(&fake.step, &fake);
    let halt = timeline.play().await.unwrap();
    timeline.heal_all().await.unwrap();
    (fake.log.lock().await.join(" "), halt)
}

#[tokio::test(start_paused = true)]
async fn faults_begin_and_end_at_their_moments_and_no_healing_is_proven_under_another_fault() {
    for (faults, expected) in [
        ("{crash: a}, {crash: b}", "+0@0 +1@1 -1@2 -0@2 ?1@2 ?0@2"),
        ("{crash: a, for: 5s}, {crash: b, plus: 2s, for: 9s}", "+0@0 +1@2 -0@5 -1@11 ?0@11 ?1@11"),
        ("{crash: a}, {crash: b, after: {ready: b}, plus: 2s}", "+0@0 +1@10 -1@11 -0@11 ?1@11 ?0@11"),
        ("{kill: a}, {kill: a, plus: 2s}", "+0@0 +1@3 -1@4 -0@4 ?1@4 ?0@4"),
        ("{crash: a, id: x, until: {new-primary: a}}, {kill: b, after: {ended: x}}", "+0@0 -0@8 ?0@8 +1@8 -1@9 ?1@9"),
        ("{kill: a}, {kill: a, after: {ready: a}, plus: 1s}", "+0@0 +1@9 -1@10 -0@10 ?1@10 ?0@10"),
        ("{freeze-node-of: a}, {crash: b}", "+0@0 +1@0 -0@20 -1@20 ?0@20 ?1@20"),
        ("{crash: a, until: settled}", "+0@0 -0@8 ?0@8"),
        ("{freeze-node-of: a, for: 5s}", "+0@0 -0@20 ?0@20"),
    ] {
        assert_eq!(play(faults).await, (expected.to_owned(), None), "{faults}");
    }
}

#[tokio::test(start_paused = true)]
async fn nothing_begins_after_a_fault_without_an_effect_or_a_target_or_after_a_condition_that_never_holds() {
    for (faults, expected, halt) in [
        ("{crash: a, for: 60s}, {crash: numb}, {kill: b}", "+0@0 +1@1 -1@2 -0@2 ?1@2 ?0@2", StopReason::Unproven),
        ("{crash: a}, {kill: b, after: {ready: numb}}, {kill: c}", "+0@0 -0@8 ?0@8", StopReason::NeverDue(1)),
        ("{crash: a, for: 60s}, {kill: gone}, {kill: c}", "+0@0 -0@1 ?0@1", StopReason::NoTarget(1)),
    ] {
        assert_eq!(play(faults).await, (expected.to_owned(), Some(halt)), "{faults}");
    }
}
