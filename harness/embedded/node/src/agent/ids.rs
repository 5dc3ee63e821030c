//! Detects user and group ids that are not mapped in the cluster's user namespace. The kernel only reports `EINVAL` for
//! them.

use std::fs;

use crate::runtime::User;

/// Returns the user unchanged, or an error if one of its ids is not mapped.
pub fn check(user: User) -> Result<User, String> {
    let map = |file: &str| fs::read_to_string(file).unwrap_or_default();
    if lacks(&map("/proc/self/uid_map"), user.uid) {
        return Err(missing("user", user.uid));
    }
    let groups = map("/proc/self/gid_map");
    let mut all = std::iter::once(user.gid).chain(user.additional_gids.iter().copied());
    match all.find(|group| lacks(&groups, *group)) {
        Some(group) => Err(missing("group", group)),
        None => Ok(user),
    }
}

/// The error message for an unmapped id. `kind` is `user` or `group`.
pub fn missing(kind: &str, id: u32) -> String {
    format!("this cluster has no {kind} id {id}: start it as root, or choose an id below 60000")
}

/// Whether `id` is missing from an id map in the format of user_namespaces(7). An empty map means that the map could
/// not be read, and no id then counts as missing.
fn lacks(map: &str, id: u32) -> bool {
    let has = |line: &str| {
        let mut numbers = line.split_whitespace().map(str::parse::<u64>);
        let Some(Ok(first)) = numbers.next() else { return false };
        let Some(Ok(length)) = numbers.nth(1) else { return false };
        (first..first + length).contains(&u64::from(id))
    };
    !map.trim().is_empty() && !map.lines().any(has)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_id_outside_of_all_ranges_is_missing() {
        let map =
            "         0          0      64999\n    100000      64999          1\n     65000      65000        536\n";
        for (id, expected) in
            [(0, false), (64_998, false), (64_999, true), (65_535, false), (65_536, true), (100_000, false)]
        {
            assert_eq!(lacks(map, id), expected, "{id}");
        }
        assert!(!lacks("", 5) && !lacks("0 0 4294967295\n", 1_000_650_000));
    }
}
