//! The interpreter for all experiments. It runs their steps under load, checks the recovery from each step, and passes
//! the clients' histories to the judge.
//!
//! - [`file`]: plans an experiment; `run`: takes its steps in order
//! - `running`: the state that an experiment's steps share, such as the clients
//! - [`placeholders`]: expands a step with a placeholder, such as `$all`, into *turns*: copies with real names
//! - `turn`: runs one step, from its first fault to the recovery; `step_settings`: how a step is worded and judged
//! - `actions`: what a test does and checks; `reversals`: reverts the changes that actions have made
//! - [`checks`]: the checks that a file can name; `store`, [`nodes`]: the checks of stores and of lost nodes
//! - `moments`: synchronizes checks with a step; `unjudged`: notes the checks that had nothing to judge
//! - `injector`: acts on the cluster for the timeline
//! - `roles`: finds the pods with a role, such as `primary`
//! - `work`: the work that follows the injection of some faults, such as the evictions of a drain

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
