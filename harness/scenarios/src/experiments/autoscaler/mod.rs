//! HorizontalPodAutoscalers: the load that tests them, and what they must do under it.
//!
//! - [`load`]: scaling up under load
//! - [`pace`]: the rate of scale-up
//! - [`scale_down`]: scaling down after the load
//! - [`target`]: which autoscalers are tested
//! - [`thresholds`]: the usage at which pods are added

pub mod load;
pub mod pace;
pub mod scale_down;
pub mod target;
pub mod thresholds;

pub use scale_down::SCALED_DOWN;
pub use target::{LOADED, loaded, measured};

use gauntlet_findings::Finding;
use gauntlet_findings::built_in_check::BuiltInCheck;
use gauntlet_model::contract::OverlayContract;

/// The ids of the promises that an autoscaler scenario tests: the promises about autoscalers, and the promises about
/// their scaling rules for `direction`, which is `scaleUp` or `scaleDown`.
///
/// # Errors
/// The deployment has no autoscaler, and none is promised.
pub fn promises<'a>(
    deployment: OverlayContract<'a>,
    expected: BuiltInCheck,
    direction: &str,
) -> Result<Vec<&'a str>, Finding> {
    target::has_autoscaler(deployment, &expected)?;
    let rules =
        deployment.objects().filter(|object| object.scaling_rules(direction).is_some()).map(|object| &object.promise);
    let promises = deployment.autoscalers().map(|autoscaler| autoscaler.promise).chain(rules);
    Ok(promises.map(|promise| promise.as_str()).collect())
}
