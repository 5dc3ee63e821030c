//! Arguments of commands that read finished runs.

use clap::{Args, Subcommand};
use std::path::PathBuf;

#[derive(Debug, Args)]
pub struct ReportArgs {
    /// ID or folder of the run
    #[arg(value_name = "RUN")]
    pub run: PathBuf,

    /// Directory with the folders of runs
    #[arg(long, default_value = "reports", value_name = "DIR")]
    pub report: PathBuf,
}

#[derive(Debug, Args)]
pub struct MergeArgs {
    /// Folders of shards, or directories that have them at any depth
    #[arg(value_name = "PATH", required = true)]
    pub paths: Vec<PathBuf>,
    /// Directory in which the folder of the whole is created
    #[arg(long, default_value = "reports", value_name = "DIR")]
    pub report: PathBuf,
    /// Append the verdicts to FILE as Markdown, e.g. $GITHUB_STEP_SUMMARY
    #[arg(long, value_name = "FILE")]
    pub summary: Option<PathBuf>,
}

#[derive(Debug, Args)]
pub struct HistoryArgs {
    /// Directory that has the folders of runs at any depth; only their events.jsonl is needed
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
}

#[derive(Debug, Args)]
pub struct CheckArgs {
    /// ID or folder of the run
    #[arg(value_name = "RUN")]
    pub run: PathBuf,

    /// Also show unchanged results, and results that cannot be rechecked
    #[arg(long)]
    pub all: bool,

    /// Directory with the folders of runs
    #[arg(long, default_value = "reports", value_name = "DIR")]
    pub report: PathBuf,
}

#[derive(Debug, Subcommand)]
pub enum BaselineCommand {
    /// Add metrics of passed runs to a baseline, replacing those of the same runs
    Add {
        /// IDs or folders of runs
        #[arg(value_name = "RUN", required = true)]
        runs: Vec<PathBuf>,
        /// Baseline file (JSON lines)
        #[arg(long, default_value = "baseline.jsonl", value_name = "FILE")]
        baseline: PathBuf,
        /// Directory with the folders of runs
        #[arg(long, default_value = "reports", value_name = "DIR")]
        report: PathBuf,
    },
    /// Show a baseline, and how many repetitions are needed to detect a regression
    Show {
        /// Baseline file
        #[arg(long, default_value = "baseline.jsonl", value_name = "FILE")]
        baseline: PathBuf,
    },
    /// Compare metrics of runs with a baseline
    ///
    /// All runs are compared together, and the reports of the last one include the result. Each metric is tested with
    /// the exact one-sided Mann-Whitney rank test, with Holm's correction over all metrics. Increases of less than 25 %
    /// or half a second do not count. A single value is never significant: run with `--repeat 5`, or name several runs.
    Check {
        /// IDs or folders of runs
        #[arg(value_name = "RUN", required = true)]
        runs: Vec<PathBuf>,
        /// Baseline file
        #[arg(long, default_value = "baseline.jsonl", value_name = "FILE")]
        baseline: PathBuf,
        /// Directory with the folders of runs
        #[arg(long, default_value = "reports", value_name = "DIR")]
        report: PathBuf,
        /// Significance level: the probability of a false alarm over all metrics together
        #[arg(long, default_value = "5%", value_parser = level, value_name = "SHARE")]
        level: Level,
        /// Exit with 1 if a metric regressed
        #[arg(long)]
        fail_on_regression: bool,
    },
}

#[derive(Debug, Args)]
pub struct DiffArgs {
    /// ID or folder of the earlier run
    #[arg(value_name = "BEFORE")]
    pub before: PathBuf,

    /// ID or folder of the later run
    #[arg(value_name = "AFTER")]
    pub after: PathBuf,

    /// Directory with the folders of runs
    #[arg(long, default_value = "reports", value_name = "DIR")]
    pub report: PathBuf,
}

/// Probability of a false alarm, above 0 and at most 0.5.
#[derive(Debug, Clone, Copy, PartialEq)]
pub struct Level(pub f64);

impl Default for Level {
    fn default() -> Self {
        Self(0.05)
    }
}

/// Reads a significance level: a number such as `0.05`, or a percentage such as `5%`.
///
/// # Errors
/// The level is not in (0, 0.5].
pub(super) fn level(text: &str) -> Result<Level, String> {
    let (number, scale) = text.strip_suffix('%').map_or((text, 1.0), |percent| (percent, 100.0));
    let level = number.trim().parse::<f64>().ok().map(|number| number / scale);
    let level = level.filter(|level| *level > 0.0 && *level <= 0.5).map(Level);
    level.ok_or_else(|| "expected a number above 0 and at most 0.5, or a percentage such as 5%".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_level_is_a_share_or_a_percentage() {
        for (text, expected) in [("0.05", Some(0.05)), ("1%", Some(0.01)), ("0", None), ("60%", None), ("x", None)] {
            assert_eq!(level(text).ok().map(|level| level.0), expected, "{text}");
        }
    }
}
