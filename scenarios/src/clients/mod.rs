//! The agent's clients inside the cluster, their sessions, and what they recorded.
//!
//! - `start`: starts all clients of an experiment, with their control
//! - [`client`]: the clients of a deployment
//! - [`environment`]: a client's configuration
//! - [`inferred`]: the login and the pods of a store that no contract names
//! - `record_hosts`: the Services and secrets of clients of records
//! - [`pods`]: the Kubernetes objects of a client; [`admission`]: applies its policies
//! - [`fleet`]: starts, monitors and stops a fleet
//! - `judgement`: hands every history to the judge; `period`: the situations that a scenario names
//! - [`checks`]: the control, and checks that scenarios add; [`allowance`]: how many requests may fail
//! - [`recovery`]: checks that clients are served again after a fault
//! - [`redundancy`]: checks that stores have all their members in sync again
//! - [`component_pod`]: a harness pod in place of a cluster component
//! - [`tool`]: the pod of a client, which also runs one-off commands

pub mod admission;
pub mod allowance;
pub mod checks;
pub mod client;
pub mod component_pod;
pub mod environment;
pub mod fleet;
pub mod inferred;
mod judgement;
mod period;
pub mod pods;
mod record_hosts;
pub mod recovery;
pub mod redundancy;
mod start;
pub mod tool;

pub use client::{Client, Load};
pub use fleet::{Fleet, Histories, SERVED, SERVED_WITHIN};
pub use gauntlet_engine::bus::now_us;
pub use period::StatedLimits;
pub use start::{ClientsStalled, probe_endpoints, start_all};
