//! Experiments: faults under load, and the scenarios that are made of them.
//!
//! - [`schedule`]: the data model of faults with their targets and times; [`experiment`]: runs a schedule under load
//! - [`fault`]: the table of all faults
//! - [`built_in`]: the scenarios that are files in `scenarios/experiments`
//! - [`custom`]: the tests of a user; `matching`: compares what they observe with what they expect
//! - [`search`]: generates random schedules, and shrinks those that cause a failure
//! - `calls`: which workloads call which; [`eviction`]: empties a node
//!
//! Helpers that faults and checks share, by topic:
//! - [`replacement`]: the differences between two releases
//! - [`drain`]: quorums and PDBs; `placement`: the nodes whose loss costs most
//! - [`certificate`]: the certificates in Secrets, and the ports that present them
//! - [`autoscaler`]: HorizontalPodAutoscalers under load

pub mod autoscaler;
pub mod built_in;
mod calls;
pub mod certificate;
pub mod custom;
pub mod drain;
pub mod eviction;
pub mod experiment;
pub mod fault;
mod long_running_pods;
mod matching;
mod placement;
pub mod replacement;
pub mod schedule;
pub mod search;

use experiment::checks;

gauntlet_checks::check_inputs! {
    drain::exhaustion::PdbAnswers = "pdb-answers", alone;
    drain::exhaustion::IdlePdb = "idle-pdb", alone;
    drain::floor::QuorumCover = "quorum-cover", alone;
    checks::outages::Restarts = "caller-restarts", alone;
    checks::slow::Speeds = "speeds", alone;
    checks::slow::DelayedRequests = "delayed-requests", alone;
    checks::disk::FailedWrites = "failed-writes", alone;
    checks::workers::InterruptedRuns = "interrupted-runs", history;
    checks::termination::DirectRequests = "direct-requests", history;
    checks::termination::Shutdowns = "shutdowns", alone;
    checks::pvcs::PvcUsage = "pvc-usage", alone;
    experiment::nodes::LostPodsAvoided = "lost-pods-avoided", history;
    experiment::nodes::FurtherEviction = "further-eviction", alone;
    experiment::nodes::Scheduled = "scheduled", alone;
    checks::certificates::Presented = "presented", alone;
    checks::reapply::Changes = "changes", alone;
    replacement::old_pods::Answering = "old-pods", alone;
    replacement::stale::KeptPods = "kept-pods", alone;
    checks::zones::ZoneSpread = "zone-spread", alone;
    checks::zones::ZoneQuorum = "zone-quorum", alone;
    autoscaler::load::ScaleUp = "scale-up", alone;
    autoscaler::load::Maximum = "maximum", alone;
    autoscaler::pace::Pace = "scale-up-pace", alone;
    autoscaler::scale_down::Removals = "removals", alone;
    autoscaler::thresholds::Decisions = "thresholds", alone;
}
