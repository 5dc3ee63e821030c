//! HorizontalPodAutoscalers: what they must do under a load.
//!
//! - [`load`]: scaling up under load
//! - [`pace`]: the rate of scale-up
//! - [`scale_down`]: scaling down after the load
//! - `promised`: what the contract says of them
//! - [`thresholds`]: the usage at which pods are added

pub mod load;
pub mod pace;
mod promised;
pub mod scale_down;
pub mod thresholds;

use gauntlet_checks::autoscalers::{SCALES_IN, SCALES_OUT};
use gauntlet_checks::experiment::recording::Effect;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::autoscaler::{Autoscaler, autoscalers};
use gauntlet_faults::kind::Reach;
use gauntlet_findings::Finding;
use gauntlet_findings::built_in_check::{self, BuiltInCheck};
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
    promised::has_autoscaler(deployment, &expected)?;
    let rules =
        deployment.objects().filter(|object| object.scaling_rules(direction).is_some()).map(|object| &object.promise);
    let promises = deployment.autoscalers().map(|autoscaler| autoscaler.promise).chain(rules);
    Ok(promises.map(|promise| promise.as_str()).collect())
}

/// Narrows the reach of a load to the autoscalers that it can test. Every other autoscaler that the contract promises
/// or the deployment has gets a result that says why not. Any other reach stays as it is.
pub async fn testable(ctx: &ScenarioContext, effect: Effect, reach: Reach) -> Reach {
    let all = || autoscalers(ctx.deployed_objects(), &ctx.view().snapshot());
    let testable = match effect {
        Effect::HighLoad => {
            promised::record_absent(ctx, SCALES_OUT, &built_in_check::SCALES);
            reach?;
            load::testable(ctx, all()).await
        }
        Effect::ModerateLoad => {
            promised::record_absent(ctx, SCALES_IN, &built_in_check::SCALES_DOWN);
            reach?;
            scale_down::testable(ctx, all()).await
        }
        Effect::LowLoad => thresholds::testable(ctx, all()).await,
        _ => return reach,
    };
    Ok(testable.iter().map(Autoscaler::workload).collect())
}
