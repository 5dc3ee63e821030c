//! Shards: the parts of one run or audit that separate machines execute.

use gauntlet_findings::Error;
use serde::{Deserialize, Serialize};
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::fmt;
use std::str::FromStr;
use std::time::Duration;

/// The maximum number of shards in one run.
const MAX_SHARDS: usize = 1000;

/// One of several shards, written `2/4`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Shard {
    /// The shard's number, counted from 1.
    pub number: usize,
    pub of: usize,
}

impl Shard {
    /// Returns the items that belong to this shard, in their original order. `expected` estimates how long an item
    /// takes. Every shard computes the same split, by repeatedly giving the longest remaining item to the shard with
    /// the least work so far.
    pub fn select<T>(self, items: Vec<T>, expected: impl Fn(&T) -> Duration) -> Vec<T> {
        let mut longest_first: Vec<(Reverse<Duration>, usize)> =
            items.iter().map(expected).map(Reverse).zip(0..).collect();
        longest_first.sort();
        let mut loads = vec![Duration::ZERO; self.of];
        let mut own_items = BTreeSet::new();
        for (Reverse(time), item) in longest_first {
            let least_loaded = (0..self.of).min_by_key(|shard| loads[*shard]).unwrap_or(0);
            loads[least_loaded] += time;
            own_items.extend((least_loaded + 1 == self.number).then_some(item));
        }
        items.into_iter().zip(0..).filter(|(_, at)| own_items.contains(at)).map(|(item, _)| item).collect()
    }
}

impl FromStr for Shard {
    type Err = Error;

    fn from_str(text: &str) -> Result<Self, Error> {
        let parse = || {
            let (number, of) = text.split_once('/')?;
            Some(Self { number: number.parse().ok()?, of: of.parse().ok()? })
        };
        let shard = parse().filter(|shard| (1..=shard.of).contains(&shard.number) && shard.of <= MAX_SHARDS);
        shard.ok_or_else(|| {
            Error::input(format!("expected I/N, such as 2/4, with I from 1 to N and N at most {MAX_SHARDS}"))
        })
    }
}

impl fmt::Display for Shard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.number, self.of)
    }
}

/// What a shard of a run records about the whole run.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Whole {
    pub shard: Shard,
    /// The scenarios of all shards.
    pub scenarios: Vec<String>,
    /// The command of the whole run, with `--seed` only if that was given.
    pub command: String,
    /// Whether the run passes if every scenario is skipped.
    pub allow_empty: bool,
    /// Whether a chart was rendered, which may give other Secrets each time.
    pub has_chart: bool,
}

/// The inputs of a shard, keyed by name. Each input must be the same in all shards that have it. A shard may lack an
/// input: for example, a shard that started no cluster has no images.
pub type Inputs = BTreeMap<String, String>;

/// Checks that the shards form one complete run. Each shard comes with its directory, for error messages.
///
/// # Errors
/// A shard is missing or given twice, or the shards disagree on an input or on the number of shards.
pub fn check_complete(shards: &[(String, Shard, Inputs)]) -> Result<(), Error> {
    let Some((first_directory, first, _)) = shards.first() else { return Err(Error::input("there is no shard")) };
    let mut known: BTreeMap<&String, (&String, &String)> = BTreeMap::new();
    for (at, (directory, shard, inputs)) in shards.iter().enumerate() {
        if shard.of != first.of {
            return Err(Error::input(format!("{first_directory} is shard {first}, but {directory} is shard {shard}")));
        }
        if let Some((other, ..)) = shards[..at].iter().find(|(_, other, _)| other == shard) {
            return Err(Error::input(format!("shard {shard} is there twice: {other} and {directory}")));
        }
        for (name, value) in inputs {
            let (other_directory, other) = *known.entry(name).or_insert((directory, value));
            if other != value {
                return Err(Error::input(format!(
                    "the shards differ in {name}: {other} in {other_directory}, and {value} in {directory}"
                )));
            }
        }
    }
    let missing = (1..=first.of).filter(|number| shards.iter().all(|(_, shard, _)| shard.number != *number));
    let missing: Vec<String> = missing.map(|number| Shard { number, ..*first }.to_string()).collect();
    match missing.len() {
        0 => Ok(()),
        1 => Err(Error::input(format!("shard {} is missing", missing[0]))),
        _ => Err(Error::input(format!("the shards {} are missing", gauntlet_findings::words::list(&missing)))),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_item_is_in_one_shard_and_the_times_are_balanced() {
        let part = |text: &str| {
            text.parse::<Shard>().unwrap().select(vec![1, 9, 2, 0, 3, 4], |seconds| Duration::from_secs(*seconds))
        };
        assert_eq!([part("1/2"), part("2/2")], [vec![1, 9], vec![2, 0, 3, 4]]);
        assert_eq!((part("1/1").len(), part("9/9").len()), (6, 0));
    }

    #[test]
    fn a_shard_is_a_number_up_to_the_count() {
        for text in ["0/2", "3/2", "1/0", "2", "a/b", "1/2/3", "-1/2", "1/1001", ""] {
            assert!(text.parse::<Shard>().is_err(), "{text}");
        }
    }

    #[test]
    fn shards_must_be_complete_and_have_the_same_inputs() {
        let check = |shards: &[(&str, Option<&str>)]| {
            let shard = |((shard, image), directory): (&(&str, Option<&str>), char)| {
                (
                    directory.to_string(),
                    shard.parse().unwrap(),
                    image.map(|image| ("the image".into(), image.into())).into_iter().collect(),
                )
            };
            check_complete(&shards.iter().zip('a'..).map(shard).collect::<Vec<_>>())
                .err()
                .map(|error| error.message)
                .unwrap_or_default()
        };
        assert_eq!(check(&[("2/2", None), ("1/2", Some("x"))]), "");
        assert_eq!(check(&[("2/2", None)]), "shard 1/2 is missing");
        assert_eq!(check(&[("1/2", None), ("1/2", None)]), "shard 1/2 is there twice: a and b");
        assert_eq!(check(&[("1/2", None), ("2/3", None)]), "a is shard 1/2, but b is shard 2/3");
        assert_eq!(
            check(&[("1/3", None), ("2/3", Some("x")), ("3/3", Some("y"))]),
            "the shards differ in the image: x in b, and y in c"
        );
    }
}
