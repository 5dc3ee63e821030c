//! Generates run ids. An id consists of the current time and sixteen random bits, which distinguish runs that start in
//! the same second.

use gauntlet_engine::bus::now_ms;
use gauntlet_recording::RunId;
use std::path::Path;

/// A new id for a run that writes no reports, and so need not avoid existing directories.
pub fn any() -> RunId {
    RunId::new(now_seconds(), entropy())
}

/// A new id that no directory in `reports` uses.
pub fn unused(reports: &Path) -> RunId {
    first_unused(reports, now_seconds(), entropy())
}

fn first_unused(reports: &Path, unix_seconds: i64, entropy: u16) -> RunId {
    let id = |offset| RunId::new(unix_seconds, entropy.wrapping_add(offset));
    (0..=u16::MAX).map(id).find(|id| !reports.join(id.as_str()).exists()).unwrap_or_else(|| id(0))
}

fn now_seconds() -> i64 {
    i64::try_from(now_ms() / 1000).unwrap_or(0)
}

/// Sixteen random bits: the second field of a UUID, which contains no version or variant bits.
fn entropy() -> u16 {
    uuid::Uuid::new_v4().as_fields().1
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_run_that_draws_the_id_of_an_earlier_one_takes_the_next() {
        let reports = tempfile::tempdir().unwrap();
        for expected in [u16::MAX, 0, 1] {
            let id = first_unused(reports.path(), 0, u16::MAX);
            assert_eq!(id, RunId::new(0, expected));
            std::fs::create_dir(reports.path().join(id.as_str())).unwrap();
        }
    }

    #[test]
    fn no_bit_of_the_entropy_is_fixed() {
        let first = entropy();
        let changed = (0..200).fold(0, |changed, _| changed | (first ^ entropy()));
        assert_eq!(changed, u16::MAX);
    }
}
