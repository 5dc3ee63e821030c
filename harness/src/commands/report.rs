//! `gauntlet report RUN`: regenerates a run's reports from its events.

use super::write;
use crate::cli::ReportArgs;
use crate::console::{self, print_json, print_line};
use gauntlet_engine::bus;
use gauntlet_findings::{Error, ExitCode};
use gauntlet_report::{RunModel, html, json, junit, table};
use std::path::Path;

/// Regenerates the reports and prints the results. With `verbose`, also prints the result of every promise, and every
/// measurement.
///
/// # Errors
/// There is no such run, or its events cannot be read.
pub fn report(arguments: &ReportArgs, verbose: bool) -> Result<ExitCode, Error> {
    let directory = &super::run_directory(&arguments.run)?;
    let run = write_all(directory)?;
    arguments.junit.write(|| junit::render(&run, directory))?;
    print_json(|| json::run(&run, directory));
    if verbose {
        print_line(table::details(&run));
    }
    console::print_coloured(table::render(&run, directory, console::wants_colour()).trim_end());
    Ok(ExitCode::Passed)
}

/// Writes the reports of a run again.
///
/// # Errors
/// The run's events cannot be read, or a report cannot be written.
pub fn write_all(directory: &Path) -> Result<RunModel, Error> {
    let run = RunModel::from_records(&bus::read(&directory.join("events.jsonl"))?);
    write(&directory.join("junit.xml"), junit::render(&run, directory))?;
    write(&directory.join("index.html"), html::render(&run))?;
    Ok(run)
}
