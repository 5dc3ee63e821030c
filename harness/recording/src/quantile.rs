//! Percentiles of measured times.

/// Returns the smallest time in `sorted` such that at least `percent` % of the times are less than or equal to it.
pub fn quantile(sorted: &[u64], percent: usize) -> Option<u64> {
    let rank = (sorted.len() * percent).div_ceil(100);
    sorted.get(rank.checked_sub(1)?).copied()
}
