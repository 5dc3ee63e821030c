//! Experiments: faults under load, and the scenarios that are made of them.
//!
//! - [`schedule`]: the data model of faults with their targets and times; [`experiment`]: runs a schedule under load
//! - `recorder`: keeps the recording, and asks the checks
//! - [`built_in`]: the scenarios that are files in `scenarios/experiments`
//! - [`custom`]: the tests of a user; `matching`: compares what they observe with what they expect
//! - [`search`]: generates random schedules, and shrinks those that cause a failure
//! - `calls`: which workloads call which; [`eviction`]: empties a node
//!
//! Helpers that actions and samplers share, by topic:
//! - [`replacement`]: the differences between two releases
//! - [`drain`]: quorums and PDBs; `placement`: the nodes whose loss costs most
//! - [`certificate`]: the ports that present certificates, and how those are renewed
//! - [`autoscaler`]: HorizontalPodAutoscalers under load

pub mod autoscaler;
pub mod built_in;
mod calls;
pub mod certificate;
pub mod custom;
pub mod drain;
pub mod eviction;
pub mod experiment;
mod long_running_pods;
mod matching;
mod placement;
pub mod recorder;
pub mod replacement;
pub mod schedule;
pub mod search;
