//! Builds uid and gid maps that let pods use high ids in a user namespace that has only a limited number of ids.
//!
//! An ordinary user has 65536 subordinate ids, which a namespace maps to 0 to 65535 by default. If a pod needs a higher
//! id, such as OpenShift's 1000650000, the map gives up an id that no pod uses and maps the high id in its place.

use std::collections::BTreeSet;
use std::ops::Bound;

/// The most ids that can be remapped. The kernel accepts a map of less than a page, with at most 340 ranges.
const MAX_REMAPPED: usize = 150;

/// The range of ids that may be replaced. Lower ones are system ids. Higher ones include 65534 and the users of many
/// images; Debian reserves the top of the range for rarely used packages.
const REPLACEABLE: [u32; 2] = [1000, 64_999];

/// How a cluster gets the ids that its pods need.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Ids {
    /// All of the ids are mapped already.
    Available,
    /// A nested user namespace provides the ids, with these maps of users and of groups.
    Mapped([String; 2]),
    /// The ids cannot all be mapped.
    Missing,
}

/// Decides how to provide the `wanted` ids. `highest` holds the highest user id and the highest group id that are
/// available without a new map. All lower ids are available too.
pub(crate) fn plan(highest: [u64; 2], wanted: &BTreeSet<u32>) -> Ids {
    if wanted.last().is_none_or(|last| highest.iter().all(|highest| u64::from(*last) <= *highest)) {
        return Ids::Available;
    }
    match highest.map(|highest| map(u32::try_from(highest).unwrap_or(u32::MAX - 1), wanted)) {
        [Some(users), Some(groups)] => Ids::Mapped([users, groups]),
        _ => Ids::Missing,
    }
}

/// Builds a map in which the wanted ids above `highest` take the place of a block of unwanted ones. Each line has the
/// format of user_namespaces(7): first id inside, first id outside, length. `None` if no such block exists, or too many
/// ids are wanted.
fn map(highest: u32, wanted: &BTreeSet<u32>) -> Option<String> {
    let high_ids: Vec<u32> = wanted.range((Bound::Excluded(highest), Bound::Unbounded)).copied().collect();
    let count = u32::try_from(high_ids.len()).ok().filter(|_| high_ids.len() <= MAX_REMAPPED)?;
    let [lowest, last] = REPLACEABLE;
    let is_spare = |first: &u32| wanted.range(*first..*first + count).next().is_none();
    let first = (lowest..=(last.min(highest) + 1).checked_sub(count)?).rev().find(is_spare)?;
    let after = first + count;
    let moved = high_ids.iter().zip(first..).map(|(id, outside_id)| format!("{id} {outside_id} 1\n"));
    let rest = (after <= highest).then(|| format!("{after} {after} {}\n", highest - after + 1));
    Some(std::iter::once(format!("0 0 {first}\n")).chain(moved).chain(rest).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn plan_of(highest: u64, wanted: &[u32]) -> Ids {
        plan([highest; 2], &wanted.iter().copied().collect())
    }

    #[test]
    fn ids_that_are_there_need_no_map() {
        for (highest, wanted) in [(65_535, &[][..]), (65_535, &[0, 65_535]), (4_294_967_294, &[1_000_650_000])] {
            assert_eq!(plan_of(highest, wanted), Ids::Available, "{wanted:?}");
        }
    }

    #[test]
    fn high_ids_replace_unused_ones() {
        for (wanted, expected) in [
            (&[100_000][..], "0 0 64999\n100000 64999 1\n65000 65000 536\n"),
            (&[1_000_650_000, 100_000], "0 0 64998\n100000 64998 1\n1000650000 64999 1\n65000 65000 536\n"),
            // Ids that pods use are not replaced.
            (&[64_999, 100_000], "0 0 64998\n100000 64998 1\n64999 64999 537\n"),
        ] {
            let expected = Ids::Mapped([expected.to_owned(), expected.to_owned()]);
            assert_eq!(plan_of(65_535, wanted), expected, "{wanted:?}");
        }
    }

    #[test]
    fn as_many_ids_as_there_may_be_fit_into_what_the_kernel_reads() {
        let from = |count: u32| (0..count).map(|n| 2_147_483_647 - n * 2).collect::<Vec<u32>>();
        let Ids::Mapped([users, _]) = plan_of(65_535, &from(150)) else { panic!("150 ids have room") };
        assert!(users.len() < 4096 && users.lines().count() < 340, "{users}");
        assert_eq!(plan_of(65_535, &from(151)), Ids::Missing);
    }

    #[test]
    fn a_namespace_of_few_ids_has_none_to_spare() {
        assert_eq!(plan_of(999, &[100_000]), Ids::Missing);
    }
}
