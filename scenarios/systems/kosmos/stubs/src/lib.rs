//! Stubs for KOSMOS.
//!
//! - `agents`: Zeus and the agents that execute its tasks, whose images are not public

mod agents;

pub use agents::{AGENT, ZEUS, run_agent, run_zeus};
