//! What a search reports: its progress, each finding, and what its faults have covered.

use crate::words::plural;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// How far a search has come.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Status {
    /// For so many more milliseconds new rounds begin.
    pub left_ms: u64,
    /// The faults of its rounds that were proven.
    pub faults: usize,
    /// Also those that are still being replayed or shrunk.
    pub findings: usize,
}

/// The schedule with which a search has shown a failure.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Found {
    /// The faults and their consequence, as in `while db is down for 5 s, web is killed: 13 records are lost`.
    pub sentence: String,
    /// The file with the schedule, relative to the run's directory.
    pub file: String,
    /// Tells findings apart: the check that broke, and its subject.
    pub symptom: String,
    /// How many faults the schedule has.
    pub faults: usize,
    /// How many the round had in which it was first seen.
    pub faults_at_first: usize,
    /// How often the schedule was replayed.
    pub replays: usize,
    /// How many of those replays have shown the symptom.
    pub shown: usize,
    /// Whether shrinking ended before it had tried all smaller schedules.
    pub is_cut_short: bool,
}

impl Found {
    /// `found-1.yaml has 2 of the round's 9 faults; 3 of 3 replays showed it`
    pub fn replayed(&self) -> String {
        let Self { file, faults, faults_at_first, replays, shown, is_cut_short, .. } = self;
        let size = match faults < faults_at_first {
            true => format!("{faults} of the round's {faults_at_first} faults"),
            false => format!("the {} of the round", plural(*faults, "fault")),
        };
        let rest = if *is_cut_short { "; shrinking was cut short" } else { "" };
        format!("{file} has {size}; {shown} of {} showed it{rest}", plural(*replays, "replay"))
    }
}

/// What all rounds of a search have done.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Searched {
    /// Those that could be judged.
    pub rounds: usize,
    /// Those that could not. They count for nothing.
    pub undecided_rounds: usize,
    /// The proven faults of the rounds that could be judged.
    pub faults: usize,
    /// Faults that found no target, or had no proven effect. They count for nothing.
    pub skipped_faults: usize,
    /// The results that report its findings.
    pub findings: Vec<String>,
    /// By the name of the workload.
    pub exposure: BTreeMap<String, Exposure>,
}

impl Searched {
    /// `41 proven faults in 7 rounds, no finding`
    pub fn sentence(&self) -> String {
        let mut parts = vec![format!("{} in {}", plural(self.faults, "proven fault"), plural(self.rounds, "round"))];
        parts.extend((self.skipped_faults > 0).then(|| format!("{} skipped", plural(self.skipped_faults, "fault"))));
        parts.extend((self.undecided_rounds > 0).then(|| plural(self.undecided_rounds, "undecided round")));
        parts.push(match self.findings.len() {
            0 => "no finding".to_owned(),
            count => format!("{}: {}", plural(count, "finding"), self.findings.join(", ")),
        });
        parts.join(", ")
    }
}

/// How often one workload has met each kind of fault. What it could have met and did not has the count 0.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Exposure {
    /// By the kind's key in a schedule.
    pub kinds: BTreeMap<String, usize>,
    /// By the kind that hit this workload, and then by that of a fault anywhere that overlapped with it: one began
    /// before the other was healed and its pods had returned.
    pub pairs: BTreeMap<String, BTreeMap<String, usize>>,
}

impl Exposure {
    /// Adds the counts of another round or shard.
    pub fn add(&mut self, other: &Self) {
        add_counts(&mut self.kinds, &other.kinds);
        for (kind, counts) in &other.pairs {
            add_counts(self.pairs.entry(kind.clone()).or_default(), counts);
        }
    }
}

fn add_counts(sums: &mut BTreeMap<String, usize>, counts: &BTreeMap<String, usize>) {
    for (kind, count) in counts {
        *sums.entry(kind.clone()).or_default() += count;
    }
}
