//! Losing a primary of a Redis Cluster.
//!
//! - [`topology`]: what one node says of its cluster, and what several agree on
//! - [`live`]: asking the nodes
//! - [`replication`]: whether replicas copy their primaries
//! - [`settings`]: whether they run with the promised settings
//! - [`failover`]: the scenario

pub mod failover;
pub mod live;
pub mod replication;
pub mod settings;
pub mod topology;

pub use failover::Failover;
