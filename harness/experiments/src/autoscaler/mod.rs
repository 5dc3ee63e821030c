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
pub(crate) use load::loads;
pub use scale_down::AutoscalerScaleDown;

use gauntlet_core::contract::Deployment;
use gauntlet_core::expectation::Expectation;

/// The promises that a scenario judges: those of the autoscalers, of their rules for this direction,
/// and of the expectation.
fn promises<'a>(deployment: Deployment<'a>, expected: Expectation, direction: &str) -> Vec<&'a str> {
    let rules =
        deployment.objects().filter(|object| object.scaling_rules(direction).is_some()).map(|object| &object.promise);
    let promises = deployment.autoscalers().map(|autoscaler| autoscaler.promise).chain(rules);
    promises.map(|promise| promise.as_str()).chain(deployment.promises_of(&[expected])).collect()
}
