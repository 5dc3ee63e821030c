//! The nodes of an embedded cluster: pods as real processes under an OCI runtime.
//!
//! - [`image`]: image recipes, which say what an image name stands for on this machine
//! - [`programs`]: the search path for host programs
//! - [`probe`]: startup, readiness and liveness probes
//! - [`registration`]: Node objects and their heartbeats
//! - [`runtime`]: containers under `runc`: root file systems, processes, commands inside them, logs
//! - [`agent`]: the kubelet: pods from watches to status, probes, volumes, environment
//! - [`server`]: what the API server asks of nodes: logs, commands, forwarded ports, metrics
//! - `port`: the port of that server

pub mod agent;
pub mod image;
mod port;
pub mod probe;
pub mod programs;
pub mod registration;
pub mod runtime;
pub mod server;

pub use port::PORT;
