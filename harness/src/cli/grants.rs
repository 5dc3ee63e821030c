//! Grants read access to the paths on the command line. Gauntlet reads a file of the user only if access to it has been
//! granted. Access to the directory of a contract is granted later, when the contract is loaded.

use super::{ChartArgs, Command, InitArgs, LintArgs, RenderArgs, RunArgs};
use gauntlet_cluster::chart::is_remote;
use gauntlet_findings::Error;
use gauntlet_machine::confinement::grants::{allow_path, allow_repository, allow_working_directory, check_output};
use gauntlet_machine::confinement::{downloads, kernel};
use std::path::Path;

impl Command {
    /// Grants read access to the input paths, and checks that the output paths are safe to write to.
    ///
    /// # Errors
    /// A symlink in the repository redirects an output path, or a path of `--allow-read` is missing, or
    /// `--require-confinement` is set and the kernel cannot restrict file access.
    pub fn grant(&self) -> Result<(), Error> {
        match self {
            Self::Run(arguments) => arguments.grant(),
            Self::Search(arguments) => arguments.run.grant(),
            Self::Lint(arguments) => arguments.grant(),
            Self::Init(arguments) => arguments.grant(),
            Self::Audit(arguments) => check_output(&arguments.report),
            Self::Merge(arguments) => check_output(&arguments.report),
            _ => Ok(()),
        }
    }
}

impl RunArgs {
    fn grant(&self) -> Result<(), Error> {
        // Skip systems with a contract, which are granted when they are loaded. Granting them here could open an
        // unrelated local path that happens to have the name of a bundled system.
        let inputs = self.deployments.iter().filter(|named| !gauntlet_systems::is_known(named));
        inputs.chain(&self.from).map(Path::new).for_each(allow_input);
        self.schedule.iter().for_each(|file| allow_path(file));
        self.summary.iter().chain([&self.report]).try_for_each(|path| check_output(path))?;
        grant_options(&self.chart, &self.render)
    }
}

impl LintArgs {
    fn grant(&self) -> Result<(), Error> {
        self.manifests.iter().map(Path::new).for_each(allow_input);
        grant_options(&self.chart, &self.render)
    }
}

impl InitArgs {
    fn grant(&self) -> Result<(), Error> {
        self.manifests.iter().for_each(|path| allow_input(path));
        check_output(&self.into)?;
        grant_options(&self.chart, &self.render)
    }
}

fn allow_input(path: &Path) {
    match path.canonicalize() {
        _ if path == Path::new("-") => allow_working_directory(),
        Ok(_) => allow_repository(path),
        // The URL of a chart names its server.
        Err(_) if is_remote(path) && path.to_string_lossy().contains("://") => {
            path.to_string_lossy().parse().into_iter().for_each(downloads::allow);
        }
        // The input may be a pipe, which has no canonical path.
        Err(_) => allow_path(path),
    }
}

fn grant_options(chart: &ChartArgs, render: &RenderArgs) -> Result<(), Error> {
    chart.values.iter().for_each(|file| allow_path(file));
    render.allow_fetch.iter().cloned().for_each(downloads::allow);
    for path in &render.allow_read {
        allow_path(path);
        gauntlet_machine::confinement::resolve(path)
            .map_err(|error| Error::input(error.message).doing("--allow-read"))?;
    }
    if render.require_confinement { kernel::require() } else { Ok(()) }
}
