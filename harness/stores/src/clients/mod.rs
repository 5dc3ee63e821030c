//! Describes and starts a single client, which is the agent running in a pod. An experiment runs several clients
//! together as a fleet.
//!
//! - [`client`]: the clients of a deployment
//! - [`environment`]: a client's configuration
//! - [`inferred`]: the credentials and the pods of a store that no contract names
//! - [`record_hosts`]: the Services and Secrets that a client needs to write through the application's API
//! - [`own`]: the pod of a user's own client
//! - [`pods`]: the Kubernetes objects of a client; [`admission`]: applies its policies
//! - [`tool`]: the pod of a client, which also runs one-off commands

pub mod admission;
pub mod client;
pub mod environment;
pub mod inferred;
pub mod own;
pub mod pods;
pub mod record_hosts;
pub mod tool;

pub use client::{Client, Load};
