//! Percentiles of measured times.

/// The smallest of these sorted times that at least `percent` of them do not exceed.
pub fn quantile(sorted: &[u64], percent: usize) -> Option<u64> {
    let rank = (sorted.len() * percent).div_ceil(100);
    sorted.get(rank.checked_sub(1)?).copied()
}
