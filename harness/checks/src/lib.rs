//! Computes check results from what a run recorded. A [`CheckInput`] is data: a scenario creates it once its clients
//! have stopped and saves it next to their histories, so that the same pure code can recheck it later.
//!
//! - [`experiment`]: the checks that an experiment can name, which turn its recording into inputs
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
//! - [`lost_pods`], [`serving`], [`direct_requests`], [`shutdowns`]: requests while pods are lost or replaced
//! - [`callers`], [`delays`], [`samples`]: workloads whose dependencies are down or slow
//! - [`jobs_done`], [`interrupted_jobs`]: the jobs of pipelines; [`full_volume`], [`volumes`]: PVCs
//! - [`pdbs`], [`zones`]: what protects pods; [`releases`], [`certificates`]: whether a change takes effect
//! - [`scaling`]: when an autoscaler adds and removes pods; [`autoscalers`], [`thresholds`]: whether it did
//! - [`backup_survival`], [`incomplete_backups`], [`cron_jobs`]: backup Jobs
//! - [`suspect_connections`]: warnings about NetworkPolicies
//! - [`startup`]: why a workload does not start; [`conformance`]: compares manifests with a contract
//! - [`grading`]: how a result counts for the verdict
//! - [`expected_failure`]: known failures that do not affect the verdict
//! - [`saved`]: the trait [`CheckInput`], and the format in which inputs are saved
//! - [`recheck`]: computes a recorded scenario's results again, and compares them with the recorded ones

pub mod answers;
pub mod autoscalers;
pub mod backup_survival;
pub mod callers;
pub mod certificates;
pub mod conformance;
pub mod cron_jobs;
pub mod delays;
pub mod direct_requests;
pub mod disruption;
pub mod expected_failure;
pub mod experiment;
pub mod findings;
pub mod full_volume;
pub mod grading;
pub mod incomplete_backups;
pub mod input;
pub mod interrupted_jobs;
pub mod jobs_done;
pub mod judge;
pub mod kinds;
pub mod load;
pub mod lost_pods;
pub mod new_jobs;
pub mod pdbs;
pub mod recheck;
pub mod recovery;
pub mod releases;
pub mod restarts;
pub mod returned;
pub mod samples;
pub mod saved;
pub mod scaling;
pub mod serving;
pub mod shutdowns;
pub mod slowness;
pub mod startup;
pub mod status;
pub mod step;
pub mod suspect_connections;
pub mod thresholds;
pub mod volumes;
pub mod zones;

pub use load::REFUSALS_NEEDED;
pub use saved::{AnyInput, CheckInput, Checked, HistoryOf, SavedInput};

saved::check_inputs! {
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
    jobs_done::JobsDone = "jobs-done", history;
    serving::AlwaysAPod = "always-a-pod", alone;
    pdbs::PdbAnswers = "pdb-answers", alone;
    pdbs::IdlePdb = "idle-pdb", alone;
    pdbs::QuorumCover = "quorum-cover", alone;
    callers::Restarts = "caller-restarts", alone;
    delays::Speeds = "speeds", alone;
    delays::DelayedRequests = "delayed-requests", alone;
    full_volume::FailedWrites = "failed-writes", alone;
    interrupted_jobs::InterruptedRuns = "interrupted-runs", history;
    direct_requests::DirectRequests = "direct-requests", history;
    shutdowns::Shutdowns = "shutdowns", alone;
    volumes::PvcUsage = "pvc-usage", alone;
    lost_pods::LostPodsAvoided = "lost-pods-avoided", history;
    pdbs::FurtherEviction = "further-eviction", alone;
    volumes::Scheduled = "scheduled", alone;
    certificates::Presented = "presented", alone;
    releases::Changes = "changes", alone;
    releases::Answering = "old-pods", alone;
    releases::KeptPods = "kept-pods", alone;
    zones::ZoneSpread = "zone-spread", alone;
    zones::ZoneQuorum = "zone-quorum", alone;
    autoscalers::ScaleUp = "scale-up", alone;
    autoscalers::Maximum = "maximum", alone;
    autoscalers::Pace = "scale-up-pace", alone;
    autoscalers::Removals = "removals", alone;
    thresholds::Decisions = "thresholds", alone;
    cron_jobs::Setting = "cron-job-setting", alone;
    backup_survival::Survival = "backup-survival", alone;
    incomplete_backups::IncompleteBackup = "incomplete-backup", alone;
    suspect_connections::Suspects = "suspect-connections", alone;
}

#[cfg(test)]
mod failure_tests;
#[cfg(test)]
mod hostile_tests;
#[cfg(test)]
mod migration_tests;
#[cfg(test)]
mod tests;
