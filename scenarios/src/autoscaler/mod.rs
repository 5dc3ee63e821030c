//! What autoscalers do.
//!
//! - [`load`]: they add pods
//! - [`pace`]: how fast they do
//! - [`replicas`]: how many pods there were to be at which time
//! - [`scale_down`]: they remove them again
//! - [`target`]: which autoscalers are tried

mod load;
mod pace;
mod replicas;
mod scale_down;
mod target;

pub use load::AutoscalerLoad;
pub use scale_down::AutoscalerScaleDown;
