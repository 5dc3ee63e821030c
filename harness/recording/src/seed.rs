//! Reproducible randomness: every random choice is derived from the run's seed and a label.

use rand::rngs::StdRng;
use rand::{Rng, SeedableRng};
use serde::{Deserialize, Serialize};
use std::fmt;
use std::ops::RangeInclusive;

/// The number from which all choices of a run follow.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Seed(pub u64);

impl Seed {
    /// Creates a seed of at most six digits from `number`, so that a user can retype it.
    pub fn short(number: u64) -> Self {
        Self(number % 1_000_000)
    }

    /// Derives an independent seed for the purpose that `label` names. Because each purpose has its own seed, adding a
    /// random choice in one place does not change the choices in others.
    pub fn derive(self, label: &str) -> Self {
        // FNV-1a over the label, mixed with the seed: stable over releases, unlike the standard hasher.
        let hash = label
            .bytes()
            .fold(0xcbf2_9ce4_8422_2325_u64, |hash, byte| (hash ^ u64::from(byte)).wrapping_mul(0x0000_0100_0000_01b3));
        Self(mix(self.0 ^ hash))
    }

    pub fn rng(self) -> StdRng {
        StdRng::seed_from_u64(self.0)
    }

    /// A uniformly distributed number of a `range`, which must not be empty.
    pub fn within(self, label: &str, range: RangeInclusive<u32>) -> u32 {
        self.derive(label).rng().random_range(range)
    }

    /// One of `items`, or `None` when there are none. The same seed, label and items give the same choice.
    ///
    /// ```
    /// use gauntlet_recording::Seed;
    ///
    /// let pods = ["redis-0", "redis-1", "redis-2"];
    /// assert_eq!(Seed(7).choose("victim", &pods), Seed(7).choose("victim", &pods));
    /// ```
    pub fn choose<'a, T>(self, label: &str, items: &'a [T]) -> Option<&'a T> {
        (!items.is_empty()).then(|| &items[self.derive(label).rng().random_range(0..items.len())])
    }
}

/// The finaliser of splitmix64: neighbouring inputs give unrelated outputs.
fn mix(input: u64) -> u64 {
    let z = input.wrapping_add(0x9e37_79b9_7f4a_7c15);
    let z = (z ^ (z >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
    let z = (z ^ (z >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
    z ^ (z >> 31)
}

impl fmt::Display for Seed {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_same_seed_and_label_choose_the_same() {
        let items: Vec<u32> = (0..100).collect();
        assert_eq!(Seed(7).choose("victim", &items), Seed(7).choose("victim", &items));
    }

    #[test]
    fn labels_and_seeds_choose_independently() {
        let derived: std::collections::BTreeSet<u64> =
            (0..50).flat_map(|n| ["a", "b", "victim"].map(|label| Seed(n).derive(label).0)).collect();
        assert_eq!(derived.len(), 150);
    }

    #[test]
    fn choosing_from_an_empty_list_returns_none() {
        assert_eq!(Seed(1).choose::<u8>("x", &[]), None);
    }
}
