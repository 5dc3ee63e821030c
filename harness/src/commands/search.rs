//! `gauntlet search`: a run whose one scenario is a search.

use super::run;
use crate::cli::SearchArgs;
use gauntlet_findings::{Error, ExitCode};
use gauntlet_scenarios::experiments::search::Settings;
use std::time::Duration;

/// How long the search may spend on reducing a failing schedule of faults to a smaller one that still fails.
const SHRINK_FOR: Duration = Duration::from_secs(600);

/// # Errors
/// As [`run::run`].
pub async fn search(arguments: SearchArgs, verbose: bool) -> Result<ExitCode, Error> {
    arguments.check()?;
    let settings = Settings {
        length: arguments.length.0,
        shrink_for: (!arguments.no_shrink).then_some(SHRINK_FOR),
        shard: arguments.run.shard,
    };
    run::run(arguments.run, Some(settings), verbose).await
}
