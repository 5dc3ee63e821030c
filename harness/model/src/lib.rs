//! What is tested: the workloads, Services and stores of a deployment, and what it promises. Does no I/O.
//!
//! - [`contract`]: parses and validates `system.yaml`; [`credentials`]: how a client logs in to a store
//! - [`proposal`]: infers from the manifests what no contract says, for a run and for `init`
//! - [`lint`]: defects that the manifests alone show
//! - [`connections`]: the call graph of the workloads; [`placement`]: where their pods run
//! - [`capability`]: what a cluster may be able to do; [`situation`]: what a promise is about

pub mod capability;
pub mod connections;
pub mod contract;
pub mod credentials;
#[cfg(test)]
mod fixtures;
pub mod lint;
pub mod placement;
pub mod proposal;
pub mod situation;

pub use capability::Capability;
pub use contract::Contract;
pub use situation::Situation;
