//! The checks of pipelines and their jobs.

use super::answer::{Answer, Excuse, Undecided};
use super::facts::Facts;
use super::reader::Reader;
use super::terms::{SHORTEST_LIMIT, StatedLimits, Terms};
use crate::interrupted_jobs::{INTERRUPTED_RUNS_REPEATED, InterruptedRuns};
use crate::jobs_done::JobsDone;
use crate::judge::JOBS_DONE;
use gauntlet_findings::finding::RequestFailed;
use gauntlet_findings::{built_in_check, findings};
use gauntlet_model::contract::objective::Pipeline;
use gauntlet_recording::Subject;

findings! {
    NoWorkerHit = "no-worker-hit" => "the fault hits none of the `workers` of a pipeline";
}

/// The share of jobs that may be late or fail: a pod that a fault ends may have been working on some.
const INTERRUPTED_JOBS_PERCENT: u64 = 5;

/// The minimum number of kills. Jobs are short, so a single kill interrupts few of them.
const FEWEST_KILLS: u8 = 3;

type Judged = Result<(), Undecided>;

fn promise(pipeline: &Pipeline) -> &str {
    pipeline.promise.as_ref().map_or(built_in_check::ANSWERS.id, |promise| promise.as_str())
}

/// Requires each pipeline to keep accepting jobs.
pub fn accepts_jobs(facts: &Facts<'_>, terms: &mut Terms) {
    for pipeline in facts.deployment.pipelines() {
        let limit = pipeline.done_within.0.max(SHORTEST_LIMIT);
        terms.limits.push(StatedLimits::unavailability(&pipeline.name, promise(pipeline), limit));
    }
}

pub fn jobs_done(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    let histories = reader.histories()?;
    for pipeline in reader.facts.deployment.pipelines() {
        let check = reader.situated(JOBS_DONE, promise(pipeline));
        let input = JobsDone::new(check, pipeline, INTERRUPTED_JOBS_PERCENT);
        let is_refused =
            input.check(histories(&input.client)).is_some_and(|result| result.finding.is::<RequestFailed>());
        if histories(&input.client).is_some() {
            answer.nothing_found();
        }
        answer.excusable(input, if is_refused { Excuse::Starved } else { Excuse::None });
    }
    Ok(())
}

/// Judges all kills so far, once the step was taken often enough.
pub fn interrupted_runs_repeated(reader: &Reader<'_>, answer: &mut Answer) -> Judged {
    let interval = reader.interval;
    let deployment = reader.facts.deployment;
    let is_hit = |name: &str| reader.faults().any(|fault| fault.workloads.iter().any(|workload| workload == name));
    let pipelines: Vec<&Pipeline> =
        deployment.pipelines().filter(|pipeline| pipeline.workers.iter().any(|name| is_hit(name))).collect();
    if pipelines.is_empty() {
        answer.result(reader.check(INTERRUPTED_RUNS_REPEATED).inconclusive(NoWorkerHit));
        return Ok(());
    }
    if reader.recovery()?.has_recovered && !interval.is_last_attempt && interval.attempt < FEWEST_KILLS {
        return Err(Undecided::Attempt);
    }
    reader.clients_ended()?;
    let kills = reader.recording.faults.iter().filter(|fault| fault.injected_us <= reader.healed_us());
    let of_objective = deployment.contract.objectives.jobs.as_ref().map(|jobs| &jobs.promise);
    for pipeline in pipelines {
        let promise = of_objective.or(pipeline.promise.as_ref()).map_or(&interval.terms.promise, |promise| promise);
        answer.input(InterruptedRuns {
            check: reader.check_for(INTERRUPTED_RUNS_REPEATED, promise).about(Subject::client(pipeline.name.as_str())),
            client: pipeline.name.value.clone(),
            kills: kills.clone().map(|fault| fault.in_place()).collect(),
            done_state: pipeline.done_state.clone(),
        });
    }
    Ok(())
}
