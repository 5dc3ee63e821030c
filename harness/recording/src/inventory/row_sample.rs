//! A sample of a table, which consists of the rows with the smallest hashes. Two copies of a table therefore get the
//! same sample. Comparing samples shows that old rows are missing from a copy, even if new rows bring the copy to the
//! same size.

use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// The number of rows in a sample. If 2% of a table's rows are lost, a sample of this size shows it 99 times out of
/// 100.
pub const SAMPLED_ROWS: usize = 256;

/// The smallest 32-bit hashes of a table's primary keys, or of its whole rows if it has no primary key.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct RowSample(pub BTreeSet<i64>);

/// How many rows of a sample a copy lacks.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Lacking {
    pub missing: usize,
    pub of: usize,
}

impl RowSample {
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// Combines the samples of two parts of a table. Returns `None` if either sample is empty, or if the two have a row
    /// in common.
    pub fn joined(&self, other: &Self) -> Option<Self> {
        let are_parts = !self.is_empty() && !other.is_empty() && self.0.is_disjoint(&other.0);
        are_parts.then(|| Self(self.0.union(&other.0).copied().take(SAMPLED_ROWS).collect()))
    }

    /// Counts the rows that a copy of a table lacks. `self` is the sample of the copy. `before` and `after` are samples
    /// of the original from before and after the copy was made, and only rows that are in both are counted.
    ///
    /// Returns `None` if the copy has none of those rows. The rows then cannot be compared: the copy's values were
    /// changed on purpose, or its server formats them differently.
    pub fn lacking(&self, before: &Self, after: &Self) -> Option<Lacking> {
        let largest = self.0.last().filter(|_| self.0.len() >= SAMPLED_ROWS).copied().unwrap_or(i64::MAX);
        let unchanged: Vec<&i64> = before.0.intersection(&after.0).filter(|hash| **hash <= largest).collect();
        let missing = unchanged.iter().filter(|hash| !self.0.contains(hash)).count();
        (missing < unchanged.len()).then_some(Lacking { missing, of: unchanged.len() })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn sample(hashes: impl Iterator<Item = i64>) -> RowSample {
        RowSample(hashes.take(SAMPLED_ROWS).collect())
    }

    #[test]
    fn only_rows_that_the_sample_of_the_copy_would_have_count_as_missing() {
        let old = sample((0..).step_by(2));
        for (copy, expected) in [
            (old.clone(), Some(Lacking { missing: 0, of: 256 })),
            // New rows take the place of old ones in the sample.
            (sample(0..), Some(Lacking { missing: 0, of: 128 })),
            (sample((0..).filter(|hash| *hash != 8)), Some(Lacking { missing: 1, of: 129 })),
            (sample((1..).step_by(2)), None),
        ] {
            assert_eq!(copy.lacking(&old, &old), expected);
        }
    }

    #[test]
    fn only_parts_without_common_rows_are_joined() {
        assert_eq!(sample(0..2).joined(&sample(2..4)), Some(sample(0..4)));
        assert_eq!(sample(0..2).joined(&sample(1..4)), None);
        assert_eq!(sample(0..2).joined(&RowSample::default()), None);
    }
}
