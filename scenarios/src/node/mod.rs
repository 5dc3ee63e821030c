//! Losing nodes.
//!
//! - [`loss`]: one node is stopped, frozen or partitioned until the cluster detects it, then restored
//! - [`zone`]: all nodes of a zone are stopped
//! - [`power_loss`]: all nodes of the stores lose power at once
//! - `outage`: code shared by `loss` and `zone`
//! - `choice`: which nodes are lost
//! - `avoided`: whether clients are still routed to lost pods after the cluster has detected the loss
//! - `budgets`: whether disruption budgets protect the pods that are left
//! - `volumes`: whether volumes that are bound to a lost node keep their pods from the others
//! - `pods`: where a pod runs, and which Services lead to it

mod avoided;
mod budgets;
mod choice;
mod loss;
mod outage;
mod pods;
mod power_loss;
mod volumes;
mod zone;

pub(crate) use choice::most_disruptive;

pub use loss::{FREEZE, ISOLATION, LOSS, NodeLoss};
pub use power_loss::StorePowerLoss;
pub use zone::ZoneLoss;
