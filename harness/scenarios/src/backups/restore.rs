//! Runs exactly the restore steps that the contract lists.

use super::take::Target;
use crate::backups::steps::Procedure;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::{Error, Finding};

/// Runs all restore steps for the backup taken at `time`. If a step fails, the inner error describes it. `part` goes
/// into the names of Jobs, to distinguish the Jobs of different restores.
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
