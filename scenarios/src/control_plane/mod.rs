//! Scenarios for the cluster's own control plane: its etcd, and the API servers on top of it.
//!
//! - [`member_loss`]: the scenario `control-plane.member-loss`
//! - [`restore`]: the scenario `control-plane.restore`
//! - `members`: the etcd members, and whether the control plane is whole
//! - `restarts`: whether the deployment's containers keep running meanwhile
//! - `config_maps`: the data that both scenarios write through the API
//! - `api_client`: a client that keeps writing it, and records a history

mod api_client;
mod config_maps;
pub mod member_loss;
mod members;
mod restarts;
pub mod restore;

pub use member_loss::ControlPlaneMemberLoss;
pub use restore::ControlPlaneRestore;
