//! Options for results that programs read: `--output json` and `--junit`.

use clap::{Args, ValueEnum};
use gauntlet_findings::Error;
use gauntlet_machine::confinement::grants::check_output;
use gauntlet_report::junit;
use std::path::PathBuf;

/// How a command prints its result.
#[derive(Debug, Clone, Copy, PartialEq, Eq, ValueEnum)]
pub enum Format {
    Text,
    Json,
}

#[derive(Debug, Args)]
pub struct OutputArgs {
    /// Format of the result: text (default) or json
    ///
    /// With json, standard output has one JSON document and nothing else. The exit code is the same.
    #[arg(
        long,
        short,
        value_enum,
        default_value = "text",
        hide_default_value = true,
        hide_possible_values = true,
        value_name = "FORMAT"
    )]
    pub output: Format,
}

#[derive(Debug, Args)]
pub struct JunitArgs {
    /// Also write the results to FILE as JUnit XML
    #[arg(id = "junit", long = "junit", value_name = "FILE")]
    pub file: Option<PathBuf>,
}

impl JunitArgs {
    /// Creates the file and its directory before the command starts its work. Until the results are written, the file
    /// reports an error, so that a CI system never reads the results of an earlier command.
    pub fn create(&self) -> Result<(), Error> {
        self.write(junit::unfinished)
    }

    /// Renders and writes the file, if the option is given.
    ///
    /// # Errors
    /// The XML cannot be rendered, or the file cannot be written.
    pub fn write(&self, render: impl FnOnce() -> Result<String, String>) -> Result<(), Error> {
        let Some(file) = &self.file else { return Ok(()) };
        check_output(file)?;
        let xml = render().map_err(Error::harness)?;
        let written = file.parent().map_or(Ok(()), std::fs::create_dir_all).and_then(|()| std::fs::write(file, xml));
        written.map_err(|error| {
            Error::input(format!("cannot write {}: {error}", file.display()))
                .hint("choose another file with --junit FILE")
        })
    }
}
