//! Computes check results from what a run recorded. A [`CheckInput`] is data: a scenario creates it once its clients
//! have stopped and saves it next to their histories, so that the same pure code can recheck it later.
//!
//! - [`input`]: the inputs of checks on client histories; [`disruption`]: checks of evictions, quorums and drains
//! - [`judge`]: judges the histories of all scenarios, and applies the checks of [`load`]
//! - [`load`]: checks of client histories, including those of the control (the period without a fault)
//! - [`status`]: checks of the members of a store
//! - [`returned`]: checks that a restarted primary still has its data
//! - [`restarts`]: checks that containers keep running
//! - [`recovery`]: checks that clients are served again after a fault
//! - [`answers`]: checks that Services answer without a fault
//! - [`slowness`]: the failures that a busy machine cannot explain
//! - [`new_jobs`]: checks that jobs succeed after a fault
//! - [`scaling`]: when an autoscaler adds and removes pods, and whether it did
//! - [`startup`]: why a workload does not start; [`conformance`]: compares manifests with a contract
//! - [`expected_failure`]: known failures that do not affect the verdict
//! - [`saved`]: the trait [`CheckInput`], and the format in which inputs are saved
//! - [`recheck`]: computes a recorded scenario's results again, and compares them with the recorded ones

pub mod answers;
pub mod conformance;
pub mod disruption;
pub mod expected_failure;
pub mod findings;
pub mod input;
pub mod judge;
pub mod kinds;
pub mod load;
pub mod new_jobs;
pub mod recheck;
pub mod recovery;
pub mod restarts;
pub mod returned;
pub mod saved;
pub mod scaling;
pub mod slowness;
pub mod startup;
pub mod status;
pub mod step;

pub use load::REFUSALS_NEEDED;
pub use saved::{CheckInput, Checked, HistoryOf, SavedInput};

crate::check_inputs! {
    judge::Judgement = "judgement", histories;
    input::Unavailability = "unavailability", histories;
    input::LoadControl = "control", histories;
    input::Writes = "writes", history;
    input::Messages = "messages", history;
    input::Consumer = "consumer", history;
    input::Jobs = "jobs", history;
    input::Records = "records", history;
    input::Failures = "failures", history;
    input::Latency = "latency", history;
    input::Revisions = "revisions", history;
    input::Transactions = "transactions", history;
    input::Interruptions = "interruptions", history;
    input::Refusals = "refusals", history;
    input::NeedsQuorum = "needs-quorum", history;
    input::Dataset = "dataset", alone;
    gauntlet_recording::inventory::kept::DataKept = "data-kept", alone;
    gauntlet_recording::inventory::backed_up::BackupComplete = "backup-complete", alone;
    gauntlet_recording::matrix::probes::MatrixProbes = "matrix", alone;
    disruption::Evictions = "evictions", alone;
    disruption::EvictedPods = "evicted-pods", alone;
    disruption::Quorum = "quorum", alone;
    disruption::Drain = "drain", alone;
    disruption::SteadyState = "steady-state", alone;
    step::StepResult = "step-result", alone;
    status::StatusCheck = "status", alone;
    restarts::Survivors = "survivors", alone;
    returned::Returned = "returned", history;
    recovery::Recovery = "recovery", history;
    answers::Answers = "answers", history;
    new_jobs::NewJobs = "new-jobs", history;
}

#[cfg(test)]
mod hostile_tests;
#[cfg(test)]
mod migration_tests;
#[cfg(test)]
mod tests;
