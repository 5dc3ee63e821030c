//! The commands that repeat a run, or one scenario of it.

use crate::plan::Planned;
use gauntlet_recording::Seed;
use std::path::Path;

/// Options whose values are names: of systems, overlays, scenarios and the like.
const OPTIONS_WITH_NAMES: [&str; 5] = ["--overlay", "--mutant", "--cluster", "--only", "--skip"];

/// The parts that a rerun command adds to the original arguments.
const ADDED: [&str; 8] = [
    "--schedule",
    "--expect-placement",
    "--expect-digest system=",
    ",overlay=",
    ",images=",
    "--seed",
    "--exact",
    "--only",
];

/// A run's arguments, in shell syntax.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct RerunCommand {
    /// The part common to all scenarios: `gauntlet run shop …`, without a seed.
    pub command: String,
    /// The option that names the previous release, with a leading space. Empty if there is none.
    pub previous: String,
    /// The options that select scenarios and repetitions.
    pub selection: String,
    /// The options of `gauntlet search`, if the run is a search.
    pub search: Option<String>,
    /// All names that `--only` can match.
    pub scenario_names: Vec<&'static str>,
}

impl RerunCommand {
    /// Repeats the whole run.
    pub fn run(&self, seed: Seed) -> String {
        format!("{} --seed {seed} {}", self.whole(), self.selection).trim_end().to_owned()
    }

    /// The command of the whole run, without a seed and a selection.
    pub fn whole(&self) -> String {
        match &self.search {
            Some(options) => format!("{} {options}", self.command.replacen("gauntlet run", "gauntlet search", 1)),
            None => format!("{}{}", self.command, self.previous),
        }
    }

    /// Replays the schedule in this file.
    pub fn schedule(&self, file: &Path, seed: Seed) -> String {
        let file = file.display().to_string();
        format!("{} --seed {seed} --schedule {}", self.command, shlex::try_quote(&file).unwrap_or_default())
    }

    /// The command that repeats one repetition of one scenario. `placement` is the pod placement of the original run.
    pub fn scenario(&self, planned: &Planned, seed: Seed, placement: Option<&str>) -> String {
        if self.search.is_some() {
            return self.run(seed);
        }
        let name = planned.scenario.info().name;
        let previous = if planned.scenario.may_upgrade() { self.previous.as_str() } else { "" };
        let version = planned.kubernetes.map(|version| format!(" --kubernetes {version}")).unwrap_or_default();
        let placement = placement.map(|placement| format!(" --expect-placement {placement}")).unwrap_or_default();
        let is_ambiguous = self.scenario_names.iter().any(|other| *other != name && other.contains(name));
        let exact = if is_ambiguous { " --exact" } else { "" };
        format!(
            "{}{previous}{version}{placement} --seed {}{exact} --only {name}",
            self.command,
            planned.repetition_seed(seed)
        )
    }

    /// The words of the command that are never redacted, even if a Secret contains them: the options themselves, and
    /// option values that are names, such as an overlay's.
    pub(crate) fn names(&self) -> Vec<String> {
        let argv: Vec<&str> = [&self.command, &self.previous, &self.selection]
            .into_iter()
            .chain(&self.search)
            .flat_map(|part| part.split_whitespace())
            .collect();
        let deployment = argv.get(..3).map(|beginning| beginning.join(" "));
        let options = argv.iter().filter(|word| word.starts_with("--"));
        let name_values = argv.windows(2).filter(|pair| OPTIONS_WITH_NAMES.contains(&pair[0])).map(|pair| &pair[1]);
        options.chain(name_values).chain(&ADDED).map(|word| (*word).to_owned()).chain(deployment).collect()
    }
}
