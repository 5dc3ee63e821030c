//! `gauntlet history DIR`: compares the results of many runs, using only their recorded events.

use super::{directories_with, write};
use crate::cli::HistoryArgs;
use crate::console::{print_json, print_line};
use crate::deployment::manifests::relative;
use gauntlet_cluster::notice::notice;
use gauntlet_engine::bus;
use gauntlet_findings::words::plural;
use gauntlet_findings::{Error, ExitCode};
use gauntlet_report::history::{self, Recorded};
use gauntlet_report::{RunModel, markdown};
use std::path::Path;

/// # Errors
/// There is no run, or a file cannot be written.
pub fn history(arguments: &HistoryArgs) -> Result<ExitCode, Error> {
    let into = arguments.into.as_ref().unwrap_or(&arguments.reports);
    let histories = history::from_runs(recorded(&arguments.reports, into)?, arguments.last);
    if histories.is_empty() {
        let error = Error::input(format!("{} has no run", arguments.reports.display()));
        return Err(error.hint("name the directory of --report; shards count once `gauntlet merge` has joined them"));
    }
    let summary = arguments.summary.clone().map(markdown::Writer::open).transpose().map_err(Error::input)?;
    std::fs::create_dir_all(into)
        .map_err(|error| Error::input(format!("cannot create {}: {error}", into.display())))?;
    let text = history::markdown::render(&histories);
    summary.map(|mut summary| summary.append(&text)).transpose().map_err(Error::harness)?;
    write(&into.join("history.md"), Ok(text))?;
    write(&into.join("history.json"), serde_json::to_string_pretty(&histories).map_err(|error| error.to_string()))?;
    write(&into.join("history.html"), history::html::render(&histories))?;
    print_json(|| serde_json::json!({"histories": histories}));
    histories.iter().map(history::markdown::plain).for_each(print_line);
    print_line(format!(
        "HTML report: {}; history.md and history.json are beside it",
        into.join("history.html").display()
    ));
    Ok(ExitCode::Passed)
}

/// Reads the complete runs below `reports`, with links relative to the directory `into`. An unreadable run is reported
/// and left out, so that one old run cannot break the whole history.
fn recorded(reports: &Path, into: &Path) -> Result<Vec<Recorded>, Error> {
    let mut runs = Vec::new();
    let mut shards = 0;
    for directory in directories_with(reports, "events.jsonl")? {
        let records = bus::read_outline(&directory.join("events.jsonl"))
            .inspect_err(|error| notice(format!("left out: {error}")));
        let Ok(run) = records.map(|records| RunModel::from_records(&records)) else { continue };
        if run.header.as_ref().is_some_and(|header| header.part_of.is_some()) {
            shards += 1;
            continue;
        }
        let page = directory
            .join("index.html")
            .canonicalize()
            .ok()
            .zip(into.canonicalize().or_else(|_| std::path::absolute(into)).ok());
        runs.push((run, page.map(|(page, into)| format!("./{}", relative(&page, &into)))));
    }
    if shards > 0 {
        notice(format!(
            "left out: {}, which count as the runs that `gauntlet merge` makes of them",
            plural(shards, "shard")
        ));
    }
    Ok(runs)
}
