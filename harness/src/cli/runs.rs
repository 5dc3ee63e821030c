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
    /// Directories of shards, or directories that have them at any depth
    #[arg(value_name = "PATH", required = true)]
    pub paths: Vec<PathBuf>,
    /// Directory in which the directory of the whole is created
    #[arg(long, default_value = "reports", value_name = "DIR")]
    pub report: PathBuf,
    /// Append the verdicts to FILE as Markdown, e.g. $GITHUB_STEP_SUMMARY
    #[arg(long, value_name = "FILE")]
    pub summary: Option<PathBuf>,

    #[command(flatten)]
    pub junit: JunitArgs,

    #[command(flatten)]
    pub output: OutputArgs,
}

#[derive(Debug, Args)]
pub struct HistoryArgs {
    /// Directory that has the directories of runs at any depth; only their events.jsonl is needed
    #[arg(default_value = "reports", value_name = "DIR")]
    pub reports: PathBuf,
    /// Directory for history.html, history.md and history.json (default: that of the runs)
    #[arg(long, value_name = "DIR")]
    pub into: Option<PathBuf>,
    /// Number of the latest runs of each overlay that are shown
    #[arg(
        long,
        default_value_t = 30,
        value_parser = |text: &str| super::whole::<usize>(text, 1, 1000),
        value_name = "N"
    )]
    pub last: usize,
    /// Also append the Markdown to FILE, e.g. $GITHUB_STEP_SUMMARY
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
