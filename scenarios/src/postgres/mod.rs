//! A PostgreSQL database: losing its server, or its primary where it has several, and having too many clients.
//!
//! - [`roles`]: the state that servers report, and which of them is the primary
//! - [`members`]: querying the servers
//! - [`restart`], [`failover`], [`connections`]: the scenarios

pub mod connections;
pub mod failover;
pub mod members;
pub mod restart;
pub mod roles;

pub use connections::Connections;
pub use restart::Restart;
