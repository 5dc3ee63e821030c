//! The NetworkPolicy test. It probes a *matrix* with one *cell* for each source, destination and port. It then compares
//! the results with the deployment's policies, with the connections that the deployment needs, and with the contract.
//!
//! - `plan`: every source, every destination, and what the contract expects of each cell
//! - `parties`, `enter`, `members`: create Gauntlet's probe pods, and add probe containers to the system's pods
//! - `targets`, `sweeps`: resolve destinations to addresses, and probe from all sources concurrently
//! - `probes`: which probes and control probes each pod runs
//! - `declared`, `needs`, `stores`, `service_ports`: the connections that the deployment needs
//! - `ruling`, `restrictions`, `predictions`: what its policies say of each cell, and what they were meant to say
//! - `judgement`: turns the results of probes into check results and warnings
//! - `matrix`: the scenario
//! - `prober`: describes a pod that sends or receives probes

mod declared;
mod enter;
mod judgement;
mod matrix;
mod members;
mod needs;
mod parties;
mod plan;
mod predictions;
mod prober;
mod probes;
mod restrictions;
mod ruling;
mod service_ports;
mod stores;
mod sweeps;
mod targets;

pub use matrix::NetworkMatrix;
