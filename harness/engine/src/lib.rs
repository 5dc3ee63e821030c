//! Executes a run: deploys the system, runs the scenarios and emits the events for the reports. Every fault is written
//! to a journal, and everything is cleaned up at the end.
//!
//! - [`rerun`]: the commands that repeat a run or a part of it
//! - [`scenario`]: the scenario trait; [`context`]: what a scenario may do, and its results
//! - `experiment`: faults, from injection to recovery
//! - `rollout`: waiting for pods to be replaced
//! - `overload`: whether the machine was too busy for probes to be answered in time
//! - `outside`: addresses of Ingress and Gateway hosts
//! - [`bus`]: delivers events to disk and to their consumers, all in the same order
//! - [`diagnostics_session`]: when a scenario's diagnostics are collected
//! - [`diagnostics`]: collecting them; [`excerpt`]: excerpts of their files for events
//! - [`retained`]: why a cluster is retained; `reuse`: keeps a cluster for the next run
//! - [`directory`]: the run's directory of reports, and its record for `gauntlet clean`
//! - [`plan`]: which scenarios run, and which are skipped and why
//! - [`release`]: the deployed release of a system, and the one to upgrade to; `updates`: what an upgrade deletes
//! - `setup`: deploys an overlay and waits for its steady state
//! - `controllers`: waiting for the workloads that controllers create
//! - [`phases`]: the order of applying objects; `phase_run`: hooks and waits; `removal`: deleting old workloads
//! - [`startup`]: why a system does not come up
//! - [`evidence`]: what a failing container shows, and which causes that rules out
//! - [`generated`]: failures that values which Gauntlet generated may have caused
//! - [`histories`]: client histories and check inputs, as files
//! - [`listing`]: digests of a system's files
//! - [`header`]: the run header
//! - [`worker`]: runs scenarios one after the other; `replicas`, `spread`: whether a cluster can be reused
//! - [`trials`]: scenarios that plan each trial from earlier results; `decisions`: reports or discards each trial
//! - `queue`: which scenario runs next; `capacity`: how many clusters the machine has room for
//! - [`failure`]: what is known when a scenario has failed
//! - [`recorder`]: records pod changes and Kubernetes Events while a scenario runs
//! - [`mod@run`]: the top-level run
//! - [`clean`]: heals the faults that crashed or killed runs left behind
//! - [`system`]: the system under test, and its rendered objects
//! - `stages`: stages and progress as events
//! - `connections`: the graph of who calls whom
//! - `containers`: terminations and restarts of containers; `killed`: why a container was killed
//! -  `untested`: subjects that cannot be tested
//! - `coverage`: what a scenario has tested of each workload
//! - `options`: the configuration of a run; `timeout`: its time limit; [`budget`]: what fits into a given time
//! - `shared`: what the workers of a run share

pub mod budget;
pub mod bus;
mod capacity;
pub mod clean;
mod connections;
mod containers;
pub mod context;
mod controllers;
mod coverage;
mod decisions;
pub mod diagnostics;
mod diagnostics_session;
pub mod directory;
pub mod evidence;
mod excerpt;
pub mod experiment;
pub mod failure;
pub mod generated;
mod header;
pub mod histories;
mod image_failures;
mod killed;
pub mod listing;
mod options;
mod outside;
mod overload;
mod phase_run;
pub mod phases;
mod placement;
pub mod plan;
mod queue;
mod recorder;
pub mod release;
mod removal;
mod replicas;
pub mod rerun;
pub mod retained;
mod reuse;
mod rollout;
pub mod run;
pub mod scenario;
mod setup;
mod shared;
mod spread;
mod stages;
pub mod startup;
mod subjects;
pub mod system;
mod timeout;
pub mod trials;
mod untested;
mod updates;
pub mod worker;

pub use context::{DeploymentContext, InspectionContext, ResultContext, ScenarioContext};
pub use header::redactor;
pub use options::{Options, Schedule};
pub use rerun::RerunCommand;
pub use run::run;
pub use scenario::{Plan, Scenario, any_of};
pub use timeout::Timeout;
