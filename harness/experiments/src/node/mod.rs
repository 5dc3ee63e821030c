//! Losing several nodes at once.
//!
//! - [`zone`]: all nodes of a zone are stopped
//! - [`power_loss`]: all nodes of the stores lose power at once

mod power_loss;
mod zone;

pub use power_loss::StorePowerLoss;
pub use zone::ZoneLoss;
