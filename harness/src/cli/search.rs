//! Arguments of `gauntlet search`. It takes the arguments of `gauntlet run`, except for the options that select and
//! repeat scenarios.

use super::RunArgs;
use super::clusters::span;
use clap::{Arg, Args};
use gauntlet_findings::Error;
use gauntlet_findings::duration::HumanDuration;

/// Whether an option is on the command line.
type IsGiven = fn(&RunArgs) -> bool;

/// The options that only `run` has, by their ids. `--schedule` implies `--only`, and so comes before it.
const RUN_ONLY_OPTIONS: [(&str, IsGiven); 15] = [
    ("allow_empty", |run| run.allow_empty),
    ("budget", |run| run.budget.is_some()),
    ("exact", |run| run.exact),
    ("fail_fast", |run| run.fail_fast),
    ("from", |run| run.from.is_some()),
    ("from_set", |run| !run.from_set.is_empty()),
    ("keep", |run| run.keep.is_some()),
    ("list", |run| run.list),
    ("schedule", |run| run.schedule.is_some()),
    ("only", |run| !run.only.is_empty()),
    ("parallel", |run| run.parallel.is_some()),
    ("repeat", |run| run.repeat.is_some()),
    ("reuse", |run| run.reuse),
    ("skip", |run| !run.skip.is_empty()),
    ("smoke", |run| run.smoke),
];

#[derive(Debug, Args)]
#[command(
    after_help = SEARCH_EXAMPLES,
    mut_args = hide_if_run_only,
    mut_arg("shard", |option| option.help(SHARD).long_help(SHARD))
)]
pub struct SearchArgs {
    /// How long to try new combinations of faults
    ///
    /// The search then finishes its current round, and confirms and shrinks any failure, which takes more time. For a
    /// hard limit, use --timeout.
    #[arg(long = "for", default_value = "10m", value_parser = span, value_name = "DURATION")]
    pub length: HumanDuration,

    /// Stop at the first confirmed failure, without shrinking it
    #[arg(long)]
    pub no_shrink: bool,

    #[command(flatten)]
    pub run: RunArgs,
}

fn hide_if_run_only(option: Arg) -> Arg {
    if RUN_ONLY_OPTIONS.iter().any(|(id, _)| option.get_id().as_str() == *id) { option.hide(true) } else { option }
}

impl SearchArgs {
    /// Rejects the options that only `gauntlet run` has.
    ///
    /// # Errors
    /// Such an option is set, or several versions of Kubernetes are named.
    pub fn check(&self) -> Result<(), Error> {
        let run = &self.run;
        if let Some((id, _)) = RUN_ONLY_OPTIONS.iter().find(|(_, is_given)| is_given(run)) {
            let hint = "it is one of `gauntlet run`, which replays a finding with --schedule FILE";
            return Err(Error::input(format!("a search has no option `--{}`", id.replace('_', "-"))).hint(hint));
        }
        if run.kind.versions()?.len() > 1 {
            return Err(Error::input("a search uses one version of Kubernetes").hint("start one for each version"));
        }
        Ok(())
    }
}

const SHARD: &str = "Run as job I of N, which each try different faults; combine the results with `gauntlet merge`";

const SEARCH_EXAMPLES: &str = "Examples:
  gauntlet search deploy --for 20m                         search for 20 minutes
  gauntlet run deploy --schedule reports/RUN/found-1.yaml  replay a failure";
