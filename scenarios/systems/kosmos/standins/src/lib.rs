//! Stand-ins for KOSMOS.
//!
//! - `agents`: Zeus and the agents that execute its tasks, whose images are not public
//! - `rollouts`: the controller of Argo Rollouts

mod agents;
mod rollouts;

pub use agents::{AGENT, ZEUS, run_agent, run_zeus};
pub use rollouts::{ROLLOUTS_CONTROLLER, run_rollouts_controller};
