//! Scenarios for HorizontalPodAutoscalers.
//!
//! - [`load`]: scaling up under load
//! - [`pace`]: the rate of scale-up
//! - [`replicas`]: desired replicas over time
//! - [`scale_down`]: scaling down after the load
//! - [`target`]: which autoscalers are tested
//! - [`thresholds`]: the usage at which pods are added

mod load;
mod pace;
mod replicas;
mod scale_down;
mod target;
mod thresholds;

pub use load::AutoscalerLoad;
pub use scale_down::AutoscalerScaleDown;
