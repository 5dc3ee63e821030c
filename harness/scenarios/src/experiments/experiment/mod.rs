//! The interpreter for all experiments. It runs their steps under load, checks the recovery from each step, and passes
//! the clients' histories to the judge.
//!
//! - [`file`]: plans an experiment; `run`: takes its steps in order
//! - `running`: the state that an experiment's steps share, such as the clients
//! - [`placeholders`]: expands a step with a placeholder, such as `$all`, into *turns*: copies with real names
//! - `turn`: runs one step, from its first fault to the recovery; `stage`: that step while it runs
//! - `subject`: the store of `forEach`; `preconditions`: what comes `before`; `situations`: how results describe a step
//! - `selection`, `roles`: choose the victims; `injector`: acts on the cluster for the timeline
//! - `work`: the work that follows the injection of some faults; `settling`: the default end of a fault
//! - `actions`: what a test does and checks; `reversals`: reverts the changes that actions have made
//! - `samplers`, `facts`: what the checks read

mod actions;
mod facts;
pub mod file;
mod injector;
pub mod placeholders;
mod preconditions;
mod reversals;
mod roles;
mod run;
mod running;
mod samplers;
mod selection;
mod settling;
mod situations;
mod stage;
mod subject;
mod turn;
mod work;

pub use run::save;
pub use running::RunningExperiment;
pub use selection::Selection;
pub use turn::{Ending, Turn};
