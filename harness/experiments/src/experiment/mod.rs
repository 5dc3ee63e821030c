//! The interpreter for all experiments. It runs their steps under load, checks the recovery from each step, and passes
//! the clients' histories to the judge.
//!
//! - [`file`]: plans an experiment; `run`: takes its steps in order
//! - `running`: the clients and their control
//! - [`placeholders`]: from a written step to its turns, with real names
//! - `turn`: one step, from its first fault to the recovery; `step_settings`: how it is worded and judged
//! - `actions`: what a test does and checks; `reversals`: what reverts its changes
//! - [`checks`]: the checks that a file can name; `store`, [`nodes`]: those of stores and of lost nodes
//! - `moments`: how checks follow a step; `unjudged`: the checks that had nothing to judge
//! - `injector`: acts on the cluster for the timeline
//! - `roles`: from a role to its pods; `work`: what follows the injection of some faults

mod actions;
pub mod checks;
pub mod file;
mod injector;
mod moments;
pub mod nodes;
pub mod placeholders;
mod reversals;
mod roles;
mod run;
mod running;
mod step_settings;
mod store;
mod turn;
mod unjudged;
mod work;

pub use run::save;
pub use running::RunningExperiment;
pub use step_settings::StepSettings;
pub use turn::{Ending, Turn};
