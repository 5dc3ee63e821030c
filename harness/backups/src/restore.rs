//! Runs the contract's restore procedure step by step, adding nothing to it.

use super::take::Target;
use crate::steps::Procedure;
use gauntlet_core::{Error, Finding};
use gauntlet_engine::ScenarioContext;

/// Runs all steps for the backup taken at `time`; the finding is the first step that failed. `part` distinguishes the
/// Jobs of different restores.
///
/// # Errors
/// Gauntlet could not take a step.
pub async fn restore(
    ctx: &ScenarioContext,
    target: Target<'_>,
    time: &str,
    part: &str,
) -> Result<Result<(), Finding>, Error> {
    let namespace = target.namespace();
    let within = target.backup.within.0;
    Procedure { ctx, namespace, within, time, part }.take(&target.backup.restore).await
}
