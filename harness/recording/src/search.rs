//! The data that a search for failing fault schedules reports: its progress, the failures that it found, and which
//! faults hit which workloads.

use gauntlet_findings::words::plural;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// How far a search has come.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Status {
    /// The remaining time in which new rounds may start, in milliseconds.
    pub left_ms: u64,
    /// The number of proven faults in the rounds so far.
    pub faults: usize,
    /// The number of findings, including those that are still being replayed or shrunk.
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
    /// The check that failed, and its subject. Findings are distinguished by their symptom.
    pub symptom: String,
    /// How many faults the schedule has.
    pub faults: usize,
    /// How many faults the round had in which the failure was first seen.
    pub faults_at_first: usize,
    /// How often the schedule was replayed.
    pub replays: usize,
    /// How many of those replays have shown the symptom.
    pub shown: usize,
    /// Whether shrinking ended before it had tried all smaller schedules.
    pub is_cut_short: bool,
}

impl Found {
    /// Summarizes the shrinking and the replays, as in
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
    /// The number of rounds that were conclusive.
    pub rounds: usize,
    /// The number of inconclusive rounds, which do not count towards coverage.
    pub undecided_rounds: usize,
    /// The number of proven faults in the conclusive rounds.
    pub faults: usize,
    /// The number of faults that found no target or had no proven effect. They do not count towards coverage.
    pub skipped_faults: usize,
    /// The results that report the search's findings.
    pub findings: Vec<String>,
    /// The faults that hit each workload, by workload name.
    pub exposure: BTreeMap<String, Exposure>,
}

impl Searched {
    /// Summarizes the search, as in `41 proven faults in 7 rounds, no finding`.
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

/// How often each kind of fault hit one workload. A kind that could have hit the workload but never did has the count
/// 0.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Exposure {
    /// The count for each kind of fault, by the kind's key in a schedule.
    pub kinds: BTreeMap<String, usize>,
    /// Counts of overlapping faults: first by the kind that hit this workload, then by the kind of the other fault,
    /// whatever its target. Two faults overlap if one began before the other was healed and its pods had returned.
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
