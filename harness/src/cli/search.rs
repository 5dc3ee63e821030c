//! Arguments of `gauntlet search`. It takes the arguments of `gauntlet run`, except for the options that select and
//! repeat scenarios.

use super::RunArgs;
use super::clusters::span;
use clap::Args;
use gauntlet_findings::Error;
use gauntlet_findings::duration::HumanDuration;

/// The ids of the options that only `run` has.
const RUN_ONLY_OPTIONS: [&str; 14] = [
    "allow_empty",
    "exact",
    "fail_fast",
    "from",
    "from_set",
    "keep",
    "list",
    "only",
    "parallel",
    "repeat",
    "reuse",
    "schedule",
    "skip",
    "smoke",
];

#[derive(Debug, Args)]
#[command(
    after_help = SEARCH_EXAMPLES,
    mut_args = |option| if RUN_ONLY_OPTIONS.contains(&option.get_id().as_str()) { option.hide(true) } else { option },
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

impl SearchArgs {
    /// Rejects the options that only `gauntlet run` has.
    ///
    /// # Errors
    /// Such an option is set, or several versions of Kubernetes are named.
    pub fn check(&self) -> Result<(), Error> {
        let run = &self.run;
        let run_only_options = [
            ("--allow-empty", run.allow_empty),
            ("--exact", run.exact),
            ("--fail-fast", run.fail_fast),
            ("--from", run.from.is_some()),
            ("--keep", run.keep.is_some()),
            ("--list", run.list),
            ("--schedule", run.schedule.is_some()),
            ("--only", !run.only.is_empty()),
            ("--parallel", run.parallel.is_some()),
            ("--repeat", run.repeat.is_some()),
            ("--reuse", run.reuse),
            ("--skip", !run.skip.is_empty()),
            ("--smoke", run.smoke),
        ];
        if let Some((option, _)) = run_only_options.into_iter().find(|(_, is_given)| *is_given) {
            let hint = "it is one of `gauntlet run`, which replays a finding with --schedule FILE";
            return Err(Error::input(format!("a search has no option `{option}`")).hint(hint));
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
