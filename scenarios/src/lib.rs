//! The scenarios.
//!
//! - [`registry`]: the list of all scenarios
//! - [`running`]: which containers run
//! - [`clients`]: in-cluster clients, and checks of their histories
//! - [`schedule`]: faults with targets and times, as a value; [`experiment`]: runs one under load
//! - [`built_in`]: the scenarios that are files in `scenarios/experiments`
//! - [`search`]: draws schedules, and shrinks those that show a failure
//! - `calls`: which workloads call which; [`eviction`]: empties a node
//! - [`causes`]: what led to a failure
//! - [`driver`]: what scenarios know of a kind of store; [`stores`]: the kinds, each with its scenarios
//! - `logins`: the logins and certificates with which a deployment uses its stores
//! - [`steps`]: runs the steps documented in the contract, in order
//! - [`deployment`]: the deployment itself, without any fault
//! - [`replacement`]: pod replacement, by restart or pod loss
//! - [`drain`]: draining nodes without losing a quorum
//! - [`network`]: connectivity between pods
//! - [`security`]: privileges of pods and their service accounts
//! - [`volumes`]: volume sharing, and retention after a claim is deleted
//! - [`monitoring`]: Prometheus targets, metrics and alerts
//! - [`ingress`]: routing of external traffic
//! - [`node`]: losing zones, and the power of all stores
//! - [`dependency`]: workloads or DNS that others depend on fail
//! - [`certificate`]: renewing certificates; [`disk`]: full volumes
//! - [`custom`]: the experiments that a contract describes
//! - [`api`]: losing the API server
//! - [`autoscaler`]: scaling under overload
//! - [`troubleshooting`]: documented symptoms and their causes
//! - [`procedures`]: documented commands, run verbatim
//! - [`worker`]: losing the workers that process clients' jobs
//! - [`backup`]: scheduled backups, and restores
//! - `job_end`: waits for the end of a Job; `mistake`: wrong values in one object
//!
//! No scenario names a system: everything specific to one comes from the contract.

pub mod autoscaler;
pub mod backup;
pub mod built_in;
mod calls;
pub mod causes;
pub mod certificate;
pub mod clients;
pub mod custom;
pub mod deployment;
pub mod drain;
pub mod driver;
pub mod eviction;
pub mod experiment;
pub mod ingress;
mod job_end;
mod lasting_pods;
mod logins;
mod mistake;
pub mod monitoring;
pub mod network;
pub mod procedures;
pub mod registry;
pub mod replacement;
pub mod running;
pub mod schedule;
pub mod search;
pub mod security;
pub mod steps;
pub mod stores;
pub mod troubleshooting;
mod unimplemented;
pub mod volumes;

#[cfg(test)]
mod mutants;

/// The bundled systems, with the sections of this crate.
#[cfg(test)]
mod systems {
    pub use gauntlet_systems::*;

    pub fn load(system: &str) -> Result<Found, gauntlet_core::Error> {
        gauntlet_systems::load(system, &crate::registry::sections())
    }
}

/// Compiles the example in `docs/contributing/adding-a-scenario.md`.
#[cfg(doctest)]
#[doc = include_str!("../../docs/contributing/adding-a-scenario.md")]
pub struct AddingAScenario;
