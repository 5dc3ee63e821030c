//! Runs the clients that generate load inside the cluster, and checks the histories that they record. A *fleet* is a
//! set of clients that run together.
//!
//! - `start`: starts all clients of an experiment, and verifies that they succeed without a fault (the *control*)
//! - [`fleet`]: starts, monitors and stops a fleet
//! - `judgement`: has every history checked for outages and lost data; `period`: divides a fleet's time into periods,
//!   such as a node drain
//! - [`inventories`]: checks that the application's own data is still there after an experiment
//! - [`checks`]: the control, and checks that scenarios add; [`allowance`]: how many requests may fail
//! - [`recovery`]: checks that clients are served again after a fault
//! - [`redundancy`]: checks that stores have all their members in sync again
//! - [`component_pod`]: a harness pod in place of a cluster component

pub mod allowance;
pub mod checks;
pub mod component_pod;
pub mod fleet;
pub mod inventories;
mod judgement;
mod period;
pub mod recovery;
pub mod redundancy;
mod start;

pub use fleet::{Fleet, Histories, SERVED, SERVED_WITHIN};
pub use gauntlet_stores::clients::{
    Client, Load, admission, client, environment, inferred, own, pods, record_hosts, tool,
};
pub use period::{BETWEEN_FAULTS, PLANNED_STEPS, StatedLimits};
pub use start::{ClientsStalled, Started, probe_endpoints, start_all};
