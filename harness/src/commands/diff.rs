//! `gauntlet diff RUN RUN`: compares two runs, using only their events.

use crate::cli::DiffArgs;
use crate::console::{print_json, print_line};
use gauntlet_engine::bus;
use gauntlet_findings::{Error, ExitCode};
use gauntlet_report::{RunModel, diff, json};

/// # Errors
/// One of the runs does not exist, or its events cannot be read.
pub fn diff(arguments: &DiffArgs) -> Result<ExitCode, Error> {
    let read = |run| -> Result<RunModel, Error> {
        let directory = super::run_directory(run)?;
        Ok(RunModel::from_records(&bus::read(&directory.join("events.jsonl"))?))
    };
    let before = read(&arguments.before)?;
    let after = read(&arguments.after)?;
    print_line(diff::render(&before, &after).trim_end());
    print_json(|| json::diff(&before, &after));
    Ok(if diff::is_worse(&before, &after) { ExitCode::Failed } else { ExitCode::Passed })
}
