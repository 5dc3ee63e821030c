//! Losing a primary of a Redis Cluster.
//!
//! - [`topology`]: one node's view of its cluster, and what several views agree on
//! - [`live`]: querying the nodes
//! - [`replication`]: whether replicas are in sync with their primaries
//! - [`settings`]: whether they run with the promised settings
//! - [`placement`]: whether they can fail over when a Kubernetes node is lost
//! - [`failover`]: the scenario

pub mod failover;
pub mod live;
pub mod placement;
pub mod replication;
pub mod settings;
pub mod topology;

pub use failover::Failover;
