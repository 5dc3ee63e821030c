//! One module per subcommand.

mod agent_image;
mod audit;
mod check;
mod clean;
mod cluster;
mod consent;
mod diff;
mod doctor;
mod explain;
mod history;
mod init;
mod lint;
mod list;
mod merge;
mod plan;
#[cfg(test)]
mod plan_tests;
mod providers;
mod report;
mod rerun;
mod run;
mod run_id;
mod schedule;
mod search;
mod version;

use crate::cli::{Cli, Command, JunitArgs};
use crate::console;
use gauntlet_findings::{Error, ExitCode};
use std::path::{Path, PathBuf};

/// Runs the requested subcommand.
pub async fn dispatch(cli: Cli) -> Result<ExitCode, Error> {
    console::set_format(cli.command.format());
    cli.command.grant()?;
    cli.command.junit().map(JunitArgs::create).transpose()?;
    match cli.command {
        Command::Run(arguments) => run::run(*arguments, None, cli.verbose).await,
        Command::Search(arguments) => search::search(*arguments, cli.verbose).await,
        Command::Init(arguments) => init::init(&arguments).await,
        Command::Lint(arguments) => lint::lint(arguments).await,
        Command::List(arguments) => list::list(&arguments).await,
        Command::Explain(arguments) => explain::explain(&arguments),
        Command::Cluster(command) => cluster::cluster(command).await,
        Command::AgentImage(arguments) => agent_image::build(&arguments).await,
        Command::Clean(arguments) => clean::clean(&arguments).await,
        Command::Doctor(arguments) => doctor::doctor(&arguments).await,
        Command::Audit(arguments) => audit::audit(&arguments).await,
        Command::Report(arguments) => report::report(&arguments, cli.verbose),
        Command::Merge(arguments) => merge::merge(&arguments),
        Command::History(arguments) => history::history(&arguments),
        Command::Diff(arguments) => diff::diff(&arguments),
        Command::Check(arguments) => check::check(&arguments),
        Command::Version(_) => Ok(version::version()),
    }
}

/// Resolves `run`, an id in `reports/` or a path, to the run's directory.
fn run_directory(run: &Path) -> Result<PathBuf, Error> {
    let reports = Path::new("reports");
    let found =
        [reports.join(run), run.to_owned()].into_iter().find(|directory| directory.join("events.jsonl").is_file());
    found.ok_or_else(|| {
        let message = format!("no run `{}` with an events.jsonl is in {}", run.display(), reports.display());
        Error::input(message).hint("give the id of a run, or its directory")
    })
}

/// The directories at or below `root` that contain a file of this name, sorted. The search does not descend into a
/// matching directory, and does not follow symlinks.
fn directories_with(root: &Path, file: &str) -> Result<Vec<PathBuf>, Error> {
    if root.join(file).is_file() {
        return Ok(vec![root.to_owned()]);
    }
    let unreadable = |error| Error::input(format!("cannot read {}: {error}", root.display()));
    let mut found = Vec::new();
    for entry in std::fs::read_dir(root).map_err(unreadable)? {
        let entry = entry.map_err(unreadable)?;
        if entry.file_type().map_err(unreadable)?.is_dir() {
            found.extend(directories_with(&entry.path(), file)?);
        }
    }
    found.sort();
    Ok(found)
}

/// Writes a rendered report to `path`. If `rendered` is an error, returns that error instead.
fn write(path: &Path, rendered: Result<String, String>) -> Result<(), Error> {
    gauntlet_machine::confinement::grants::check_output(path)?;
    std::fs::write(path, rendered.map_err(Error::harness)?)
        .map_err(|error| Error::harness(format!("cannot write {}: {error}", path.display())))
}
