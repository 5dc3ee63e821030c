//! `gauntlet merge PATH...`: combines the shards of a run or an audit into one report directory and one exit code.

use super::{directories_with, report, run_id, write};
use crate::cli::MergeArgs;
use crate::console::{self, print_json, print_line};
use gauntlet_engine::directory::Directory;
use gauntlet_engine::{bus, histories};
use gauntlet_findings::error::WithContext;
use gauntlet_findings::{Error, ExitCode};
use gauntlet_recording::event::{Event, Record, RunHeader};
use gauntlet_recording::migration::Format;
use gauntlet_recording::shard;
use gauntlet_report::audit::{self, AuditShard, Audited};
use gauntlet_report::merge::{self, Part};
use gauntlet_report::{RunModel, json, junit, markdown, table};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// The file in which a shard of an audit saves its results.
pub const AUDIT: &str = "audit.json";

const HINT: &str =
    "name the directories of all shards of one run, and no others; each needs the same options, files and images";

/// # Errors
/// A shard is missing, duplicated or unreadable, or the shards had different inputs. Nothing is written then.
pub fn merge(arguments: &MergeArgs) -> Result<ExitCode, Error> {
    let directories_containing = |file| -> Result<Vec<PathBuf>, Error> {
        let all = arguments.paths.iter().map(|path| directories_with(path, file)).collect::<Result<Vec<_>, Error>>()?;
        let mut seen_directories = BTreeSet::new();
        Ok(all
            .concat()
            .into_iter()
            .filter(|directory| seen_directories.insert(directory.canonicalize().unwrap_or_else(|_| directory.clone())))
            .collect())
    };
    let audits = directories_containing(AUDIT)?;
    let mut runs = Vec::new();
    for directory in directories_containing("events.jsonl")? {
        if is_shard(&bus::read_outline(&directory.join("events.jsonl"))?) {
            runs.push(directory);
        }
    }
    let (exit, directory) = match (audits.first(), runs.first()) {
        (None, None) => {
            return Err(Error::input("no shard was found").hint("`run --shard I/N` and `audit --shard I/N` write them"));
        }
        (Some(audit), Some(run)) => {
            return Err(Error::input(format!(
                "{} is a shard of an audit, and {} one of a run",
                audit.display(),
                run.display()
            ))
            .hint(HINT));
        }
        (Some(_), None) => merge_audit(&audits, arguments)?,
        (None, Some(_)) => merge_run(&runs, arguments)?,
    };
    print_line(format!("merged: {}", directory.html_report().display()));
    Ok(exit)
}

fn is_shard(records: &[Record]) -> bool {
    matches!(records.first().map(|record| &record.event), Some(Event::RunStarted(RunHeader { part_of: Some(_), .. })))
}

fn merge_error(why: String) -> Error {
    Error::input(format!("cannot merge: {why}")).hint(HINT)
}

fn open_summary(arguments: &MergeArgs) -> Result<Option<markdown::Writer>, Error> {
    arguments.summary.clone().map(markdown::Writer::open).transpose().map_err(Error::input)
}

fn merge_run(shards: &[PathBuf], arguments: &MergeArgs) -> Result<(ExitCode, Directory), Error> {
    let mut parts = Vec::new();
    let mut older_scenarios = BTreeMap::new();
    for shard in shards {
        let (records, format) = bus::read_with_format(&shard.join("events.jsonl"))?;
        if format != Format::Current {
            let outcomes = RunModel::from_records(&records).outcomes;
            older_scenarios.extend(outcomes.into_iter().map(|outcome| (outcome.scenario, format)));
        }
        parts.push(Part { directory: shard.display().to_string(), records });
    }
    let schedules: Vec<(&PathBuf, String)> =
        shards.iter().zip(&parts).flat_map(|(shard, part)| std::iter::repeat(shard).zip(found_files(part))).collect();
    let id = run_id::unused(&arguments.report);
    let records = merge::merge(parts, id.clone()).map_err(merge_error)?;
    let summary = open_summary(arguments)?;
    let directory = Directory::create(&arguments.report, &id)?;
    let lines = records.iter().map(|record| record.to_line().map(|line| line + "\n"));
    write(&directory.events(), lines.collect::<Result<String, _>>().map_err(|error| error.to_string()))?;
    for (shard, part) in
        shards.iter().flat_map(|shard| ["scenarios", "diagnostics", "system"].map(|part| (shard.join(part), part)))
    {
        if shard.is_dir() {
            copy(&shard, &directory.path().join(part)).with_context(|| format!("cannot copy {}", shard.display()))?;
        }
    }
    // The merged events have the current format, and a scenario's files are read in the format of the events.
    for (scenario, format) in older_scenarios {
        histories::convert(&directory.scenario(&scenario), format)?;
    }
    for (shard, file) in &schedules {
        let copied = std::fs::copy(shard.join(file), directory.path().join(file));
        copied.with_context(|| format!("cannot copy {file} from {}", shard.display()))?;
    }
    let run = report::write_all(directory.path())?;
    summary.map(|mut summary| summary.append(&markdown::render(&run))).transpose().map_err(Error::harness)?;
    arguments.junit.write(|| junit::render(&run, directory.path()))?;
    print_json(|| json::run(&run, directory.path()));
    console::print_coloured(table::render(&run, directory.path(), console::wants_colour()).trim_end());
    Ok((run.finished.map_or(ExitCode::Inconclusive, |finished| finished.exit), directory))
}

/// Returns the names of the files, such as `found-1.yaml`, in which this shard's searches saved the fault schedules
/// that caused a failure. Names with a `/` are ignored, since they could lead out of the shard's directory.
fn found_files(part: &Part) -> impl Iterator<Item = String> {
    let found = part.records.iter().filter_map(|record| match &record.event {
        Event::ScenarioFinished { observations, .. } => observations.found.as_ref(),
        _ => None,
    });
    found.map(|found| found.file.clone()).filter(|file| !file.contains('/'))
}

/// Copies files and directories. Symlinks are skipped: a run writes none, and they could point anywhere.
fn copy(from: &Path, to: &Path) -> std::io::Result<()> {
    std::fs::create_dir_all(to)?;
    for entry in std::fs::read_dir(from)? {
        let entry = entry?;
        match entry.file_type()? {
            kind if kind.is_dir() => copy(&entry.path(), &to.join(entry.file_name()))?,
            kind if kind.is_file() => std::fs::copy(entry.path(), to.join(entry.file_name())).map(drop)?,
            _ => {}
        }
    }
    Ok(())
}

fn merge_audit(directories: &[PathBuf], arguments: &MergeArgs) -> Result<(ExitCode, Directory), Error> {
    let read = |directory: &PathBuf| {
        let file = directory.join(AUDIT);
        let unreadable = |why: String| Error::input(format!("cannot read {}: {why}", directory.join(AUDIT).display()));
        let text = std::fs::read_to_string(file).map_err(|error| unreadable(error.to_string()))?;
        serde_json::from_str::<AuditShard>(&text).map_err(|error| unreadable(error.to_string()))
    };
    let shards: Vec<AuditShard> = directories.iter().map(read).collect::<Result<_, Error>>()?;
    let described = directories
        .iter()
        .zip(&shards)
        .map(|(directory, shard)| (directory.display().to_string(), shard.shard, shard.inputs.clone()));
    shard::check_complete(&described.collect::<Vec<_>>()).map_err(|error| merge_error(error.message))?;
    let system = shards.first().map(|shard| shard.system.clone()).unwrap_or_default();
    let all: Vec<Audited> = shards.into_iter().flat_map(|shard| shard.results).collect();
    let summary = open_summary(arguments)?;
    let directory = Directory::create(&arguments.report, &run_id::unused(&arguments.report))?;
    write(&directory.junit(), audit::junit(&system, &all))?;
    write(&directory.html_report(), audit::html(&system, &all))?;
    let text = format!("## Gauntlet: audit of {system}\n\n```\n{}\n```\n", audit::matrix(&all));
    summary.map(|mut summary| summary.append(&text)).transpose().map_err(Error::harness)?;
    arguments.junit.write(|| audit::junit(&system, &all))?;
    let exit = audit::exit_code(&all);
    print_line(audit::matrix(&all));
    print_json(|| json::audit(&system, &all, exit));
    Ok((exit, directory))
}
