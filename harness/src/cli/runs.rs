//! Arguments of commands that read finished runs.

use super::{JunitArgs, OutputArgs};
use clap::Args;
use std::path::PathBuf;

#[derive(Debug, Args)]
pub struct ReportArgs {
    /// Directory of the run, or its ID in reports/
    #[arg(value_name = "RUN")]
    pub run: PathBuf,

    #[command(flatten)]
    pub junit: JunitArgs,

    #[command(flatten)]
    pub output: OutputArgs,
}

#[derive(Debug, Args)]
pub struct MergeArgs {
    /// Directories to search, at any depth, for the reports of the shards
    #[arg(value_name = "PATH", required = true)]
    pub paths: Vec<PathBuf>,
    /// Directory for reports; the combined report becomes a new subdirectory
    #[arg(long, default_value = "reports", value_name = "DIR")]
    pub report: PathBuf,
    /// Append the results to FILE as Markdown, such as $GITHUB_STEP_SUMMARY
    #[arg(long, value_name = "FILE")]
    pub summary: Option<PathBuf>,

    #[command(flatten)]
    pub junit: JunitArgs,

    #[command(flatten)]
    pub output: OutputArgs,
}

#[derive(Debug, Args)]
pub struct HistoryArgs {
    /// Directory to search, at any depth, for the reports of runs. Only the events.jsonl of each run is needed
    #[arg(default_value = "reports", value_name = "DIR")]
    pub reports: PathBuf,
    /// Directory to write history.html, history.md and history.json to (default: the directory that is searched)
    #[arg(long, value_name = "DIR")]
    pub into: Option<PathBuf>,
    /// Show the latest N runs of each overlay
    #[arg(
        long,
        default_value_t = 30,
        value_parser = |text: &str| super::whole::<usize>(text, 1, 1000),
        value_name = "N"
    )]
    pub last: usize,
    /// Append the history to FILE as Markdown, such as $GITHUB_STEP_SUMMARY
    #[arg(long, value_name = "FILE")]
    pub summary: Option<PathBuf>,

    #[command(flatten)]
    pub output: OutputArgs,
}

#[derive(Debug, Args)]
pub struct CheckArgs {
    /// Directory of the run, or its ID in reports/
    #[arg(value_name = "RUN")]
    pub run: PathBuf,

    /// Also show unchanged results, and results that cannot be rechecked
    #[arg(long)]
    pub all: bool,

    #[command(flatten)]
    pub output: OutputArgs,
}

#[derive(Debug, Args)]
pub struct DiffArgs {
    /// Directory of the earlier run, or its ID in reports/
    #[arg(value_name = "BEFORE")]
    pub before: PathBuf,

    /// Directory of the later run, or its ID in reports/
    #[arg(value_name = "AFTER")]
    pub after: PathBuf,

    #[command(flatten)]
    pub output: OutputArgs,
}
