//! `gauntlet baseline`: stores metrics of earlier runs in one file and compares runs with them.

use crate::cli::{BaselineCommand, Level};
use crate::console::print_line;
use gauntlet_cluster::notice::notice;
use gauntlet_core::baseline::{self, Baseline, Measurement, Sample};
use gauntlet_core::error::WithContext;
use gauntlet_core::event::{Event, Record};
use gauntlet_core::{Error, ExitCode};
use gauntlet_engine::bus;
use gauntlet_report::text::metric;
use gauntlet_report::{RunModel, baseline as words};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

/// # Errors
/// A file or a run cannot be read, or holds nothing to compare.
pub fn baseline(command: &BaselineCommand) -> Result<ExitCode, Error> {
    match command {
        BaselineCommand::Add { runs, baseline, report } => add(runs, baseline, report),
        BaselineCommand::Show { baseline } => show(baseline),
        BaselineCommand::Check { runs, baseline, report, level, fail_on_regression } => {
            check(runs, &read(baseline, *level, *fail_on_regression)?, report)
        }
    }
}

/// Reads a baseline file.
///
/// # Errors
/// The file cannot be read or has no measurements.
pub fn read(file: &Path, level: Level, fails: bool) -> Result<Baseline, Error> {
    let measurements = measurements(file)?;
    if measurements.is_empty() {
        let error = Error::input(format!("{} holds no measurements", file.display()));
        return Err(error.hint("add runs to it: gauntlet baseline add RUN"));
    }
    Ok(Baseline { file: file.display().to_string(), measurements, level: level.0, fails })
}

fn measurements(file: &Path) -> Result<Vec<Measurement>, Error> {
    let text = std::fs::read_to_string(file)
        .map_err(|error| Error::input(format!("cannot read the baseline {}: {error}", file.display())))?;
    baseline::parse(&text).map_err(|error| Error::input(format!("{}, {error}", file.display())))
}

/// Finds a run's folder and reads its events.
fn read_run(reports: &Path, run: &Path) -> Result<(PathBuf, RunModel), Error> {
    let folder = super::run_folder(reports, run)?;
    let run = RunModel::from_records(&bus::read(&folder.join("events.jsonl"))?);
    Ok((folder, run))
}

/// A message saying that the run deployed a mutant; `None` if it did not.
fn broken_on_purpose(folder: &Path, run: &RunModel) -> Option<String> {
    let header = run.header.as_ref()?;
    let mutant = header.mutant.as_ref()?;
    Some(format!("{} is a run of {} broken on purpose ({mutant})", folder.display(), header.overlay))
}

fn add(runs: &[PathBuf], file: &Path, reports: &Path) -> Result<ExitCode, Error> {
    let mut all = if file.exists() { measurements(file)? } else { vec![] };
    for run in runs {
        let (folder, run) = read_run(reports, run)?;
        if let Some(broken) = broken_on_purpose(&folder, &run) {
            let error = Error::input(format!("{broken}, and cannot be added to a baseline"));
            return Err(error.hint("add runs of the overlay itself, without --mutant"));
        }
        let new = run.measurements(&["passed"]);
        if new.is_empty() {
            let error = Error::input(format!("no scenario that passed in {} measured anything", folder.display()));
            return Err(error.hint("only runs that passed can be added to a baseline"));
        }
        print_line(format!("{}: {} measurements", folder.display(), new.len()));
        all.extend(new);
    }
    std::fs::write(file, baseline::render(&all)).with_context(|| format!("cannot write {}", file.display()))?;
    Ok(ExitCode::Passed)
}

fn show(file: &Path) -> Result<ExitCode, Error> {
    let mut keys: BTreeMap<_, Vec<f64>> = BTreeMap::new();
    for one in measurements(file)? {
        keys.entry(one.key()).or_default().push(one.value);
    }
    let mut last = None;
    let tests = keys.len().max(1) as f64;
    for (key, values) in &keys {
        let of = format!("{} {} on {}, {}", key.system, key.overlay, key.provider, key.scenario);
        if last.as_ref() != Some(&of) {
            print_line(&of);
            last = Some(of);
        }
        let needed = baseline::repeats_needed(values.len(), Level::default().0 / tests)
            .map_or("more values are needed".to_owned(), |n| format!("{n} repeats can show a regression"));
        let name = metric::name(&key.metric, key.subject.as_ref());
        print_line(format!("  {name}: {}; {needed}", words::sample(&Sample::from_values(values), key.unit)));
    }
    Ok(ExitCode::Passed)
}

/// Compares the runs with the baseline and adds the result to the last run's reports.
fn check(runs: &[PathBuf], baseline: &Baseline, reports: &Path) -> Result<ExitCode, Error> {
    let mut measured = Vec::new();
    let mut folders = Vec::new();
    for run in runs {
        let (folder, run) = read_run(reports, run)?;
        if let Some(broken) = broken_on_purpose(&folder, &run) {
            print_line(format!("note: {broken}; its metrics do not represent the overlay itself"));
        }
        measured.extend(run.measurements(&["passed", "failed"]));
        folders.push(folder);
    }
    if measured.is_empty() {
        return Err(Error::input("the runs to compare have no measurements"));
    }
    let comparison = baseline.against(&measured);
    print_line(words::render(&comparison, true).trim_end());
    let failed = comparison.has_failed();
    if let Some(folder) = folders.last() {
        bus::append(&folder.join("events.jsonl"), &Record::new(bus::now_ms(), Event::BaselineCompared(comparison)))?;
        super::report::write_all(folder)?;
        notice(format!("report: {}", folder.display()));
    }
    Ok(if failed { ExitCode::Failed } else { ExitCode::Passed })
}
