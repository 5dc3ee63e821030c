//! Faults: what an experiment can name, and how it is injected, proven and healed.
//!
//! - [`kinds`]: one file for each kind of fault; [`kind`]: the trait that they implement; `fault`: the table of them
//! - [`target`], [`victims`]: the pods that a fault hits, as a file names them and on a cluster; [`pods`]: their ids
//! - [`disturbance`]: what a fault does to a cluster; `catalog`: the list of them; `injected`: their life cycle
//! - [`journal`]: written before each injection; [`open_faults`]: reads it, and heals what is left
//! - [`procedures`]: the disturbances of the scenarios that are no experiments
//! - [`traffic`]: faults of the network; [`paths`], `dialling`, `successors`: the connections that prove them
//! - `followed`: repeats an injection, so that it also hits new processes
//! - [`autoscaler`], [`rollout_history`]: what loads and bad releases act on

pub mod autoscaler;
mod catalog;
mod dialling;
pub mod disturbance;
mod fault;
mod followed;
mod injected;
pub mod journal;
pub mod kind;
pub mod kinds;
pub mod open_faults;
pub mod paths;
pub mod pods;
pub mod procedures;
pub mod rollout_history;
mod successors;
pub mod target;
pub mod traffic;
pub mod victims;

pub use disturbance::Disturbance;
pub use fault::Fault;
pub use injected::Injected;
pub use journal::Journal;
