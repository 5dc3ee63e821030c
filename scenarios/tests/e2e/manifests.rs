//! Judges the scenarios that need only the manifests. Hundreds of tests do, so they go without the engine where they
//! can: its report and its API server would take most of their time.

use crate::case::Case;
use crate::judged::Judged;
use gauntlet_core::{Error, Observations, Outcome, accepted};
use gauntlet_engine::Scenario;
use live_test::Failed;

/// The scenario's result, or `None` if what the test expects depends on the answers of an API server.
pub fn judge(case: &Case, scenario: &dyn Scenario) -> Result<Option<Judged>, Failed> {
    let _reservation = live_test::clusters::reserve(1);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
    let system = runtime.block_on(case.modelled_system(true))?;
    let deployment = system.deployment().ok_or("there is no such overlay")?;
    let objects = &runtime.block_on(system.render())?.objects;
    let answers = Err(Error::harness("no API server was started"));
    let results = scenario.check_manifests(deployment, objects, &answers).ok_or("it needs a cluster")?;
    let is_complete = results.iter().all(|result| result.outcome != Outcome::Unknown);
    let checks = results.into_iter().map(|result| accepted::counted(&system.accepted, result)).collect();
    let observations = Observations { checks, without_fault: true, ..Observations::default() };
    let judged =
        Judged { scenario: scenario.info().name.to_owned(), verdict: observations.judge(), observations, report: None };
    let is_detected = case.mutant.as_ref().is_some_and(|mutant| judged.expect_detection(mutant).is_ok());
    Ok((is_complete || is_detected).then_some(judged))
}
