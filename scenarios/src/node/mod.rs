//! Losing nodes.
//!
//! - [`loss`]: one is stopped, stands still or is cut off until the cluster has noticed, and comes back
//! - [`zone`]: all nodes of a zone are stopped
//! - [`power_loss`]: all nodes of the stores are without power at once
//! - `outage`: what the first two have in common
//! - `choice`: which nodes are lost
//! - `avoided`: whether clients are still sent to lost pods once the cluster has noticed

mod avoided;
mod choice;
mod loss;
mod outage;
mod power_loss;
mod zone;

pub(crate) use choice::hardest;

pub use loss::{FREEZE, ISOLATION, LOSS, NodeLoss};
pub use power_loss::StorePowerLoss;
pub use zone::ZoneLoss;
