//! Network faults between pods, nodes and addresses, as data and as packet filter rules. Pure: nothing is changed here.
//!
//! - [`activity`]: what pods have tried to reach
//! - [`diversion`]: a pod that answers for hosts outside of the cluster
//! - [`fault`]: the specification of a fault, with Kubernetes names
//! - [`rules`]: the same fault as the kernel applies it: rules of nftables
//!
//! The embedded cluster's network and the node agents of other clusters both use `fault` and `rules`. A Gauntlet run
//! records each fault's specification in its events.

pub mod activity;
pub mod diversion;
pub mod fault;
mod outside;
pub mod rules;

pub use fault::{Counters, Effect, Party, PodIdentity, TrafficFault, workload_of};
pub use outside::OutsideHost;
