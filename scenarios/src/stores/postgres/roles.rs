//! Determines the PostgreSQL primary from the state that each server reports. Pure functions.

use std::collections::BTreeMap;

/// The query whose output [`State::parse`] reads. An ordinary user sees that a receiver is connected, but no status.
pub const STATE_QUERY: &str = "SELECT pg_is_in_recovery(), pg_postmaster_start_time(), \
     coalesce((SELECT coalesce(status, 'streaming') FROM pg_stat_wal_receiver LIMIT 1), ''), \
     (SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND sync_state IN ('sync', 'quorum')), \
     current_setting('synchronous_commit')";

/// The state that a server reports.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct State {
    /// The server accepts writes.
    pub is_primary: bool,
    /// The postmaster's start time, as reported: a primary becomes a replica only by restarting.
    pub started: String,
    /// The server streams from a primary.
    pub is_streaming: bool,
    /// The number of synchronous replicas.
    pub confirming: u32,
    /// Commits wait for the synchronous replicas.
    pub waits: bool,
}

impl State {
    /// Reads a line of `psql --tuples-only --no-align`.
    ///
    /// # Errors
    /// The line is not a result of [`STATE_QUERY`].
    pub fn parse(line: &str) -> Result<Self, String> {
        let fields: Vec<&str> = line.trim().split('|').collect();
        let [recovers @ ("t" | "f"), started, receiver, confirming, commit] = fields[..] else {
            return Err(format!("unexpected result of the role query: {}", line.trim()));
        };
        Ok(Self {
            is_primary: recovers == "f",
            started: started.to_owned(),
            is_streaming: receiver == "streaming",
            confirming: confirming.parse().map_err(|_| format!("{confirming} is not a number of replicas"))?,
            waits: !["off", "local"].contains(&commit),
        })
    }

    /// Whether acknowledged commits are on a replica.
    pub fn is_confirmed(&self) -> bool {
        self.confirming > 0 && self.waits
    }
}

/// One response of a server. Times are in microseconds since 1970, by the harness's clock.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct RoleSample {
    pub pod: String,
    pub asked_us: u64,
    pub answered_us: u64,
    pub state: State,
}

/// The first server seen as primary in place of the lost one, and when.
pub fn successor(seen: &[RoleSample], lost: &str, since_us: u64) -> Option<(String, u64)> {
    let takes_over = |seen: &&RoleSample| seen.state.is_primary && seen.pod != lost && seen.asked_us >= since_us;
    let first = seen.iter().filter(takes_over).min_by_key(|seen| seen.answered_us)?;
    Some((first.pod.clone(), first.answered_us))
}

/// Servers that were certainly primaries at the same time. A server that reports being primary twice without a restart
/// was one throughout, from its first response until the last query was sent.
pub fn concurrent_primaries(seen: &[RoleSample]) -> Vec<String> {
    let mut times: BTreeMap<(&str, &str), (u64, u64)> = BTreeMap::new();
    for RoleSample { pod, asked_us, answered_us, state } in seen.iter().filter(|seen| seen.state.is_primary) {
        let (from, to) = times.entry((pod, &state.started)).or_insert((*answered_us, *asked_us));
        (*from, *to) = ((*from).min(*answered_us), (*to).max(*asked_us));
    }
    let overlaps = |pod: &str, (from, to): (u64, u64)| {
        let others = times.iter().filter(|((other, _), _)| *other != pod);
        others.into_iter().any(|(_, other)| from.max(other.0) <= to.min(other.1))
    };
    let mut pods: Vec<String> =
        times.iter().filter(|((pod, _), time)| overlaps(pod, **time)).map(|((pod, _), _)| (*pod).to_owned()).collect();
    pods.dedup();
    pods
}

#[cfg(test)]
mod tests {
    use super::*;

    fn state(is_primary: bool, started: &str) -> State {
        let started = started.to_owned();
        State { is_primary, started, is_streaming: !is_primary, confirming: u32::from(is_primary), waits: true }
    }

    fn seen(pod: &str, started: &str, (asked_us, answered_us): (u64, u64), is_primary: bool) -> RoleSample {
        RoleSample { pod: pod.to_owned(), asked_us, answered_us, state: state(is_primary, started) }
    }

    #[test]
    fn state_is_parsed_and_invalid_output_is_rejected() {
        let primary = State::parse("f|2026-01-01 00:00:00+00||1|on\n").unwrap();
        assert!(primary.is_primary && primary.is_confirmed() && !primary.is_streaming);
        let replica = State::parse("t|2026-01-01 00:00:00+00|streaming|0|on").unwrap();
        assert!(!replica.is_primary && replica.is_streaming);
        for (line, is_confirmed) in [("f|x||0|on", false), ("f|x||2|local", false), ("f|x||1|remote_write", true)] {
            assert_eq!(State::parse(line).unwrap().is_confirmed(), is_confirmed, "{line}");
        }
        assert!(State::parse("").is_err() && State::parse("f|x||many|on").is_err());
    }

    #[test]
    fn the_successor_is_another_one_that_was_asked_after_the_loss() {
        let all = [
            seen("a", "1", (10, 11), true),
            seen("b", "1", (12, 13), false),
            seen("a", "2", (30, 31), true),
            seen("b", "1", (40, 41), true),
            seen("b", "1", (50, 51), true),
        ];
        assert_eq!(successor(&all, "a", 20), Some(("b".to_owned(), 41)));
        assert_eq!(successor(&all[..3], "a", 20), None);
        assert_eq!(successor(&all, "b", 35), None);
    }

    #[test]
    fn two_primaries_are_reported_only_if_their_times_certainly_overlap() {
        let both = |a: [(u64, u64); 2], b: [(u64, u64); 2], restarted: bool| {
            let last = if restarted { "2" } else { "1" };
            concurrent_primaries(&[
                seen("a", "1", a[0], true),
                seen("a", last, a[1], true),
                seen("b", "1", b[0], true),
                seen("b", "1", b[1], true),
            ])
        };
        assert_eq!(both([(0, 1), (20, 21)], [(10, 11), (30, 31)], false), ["a", "b"]);
        assert!(both([(0, 1), (20, 21)], [(22, 23), (30, 31)], false).is_empty(), "one after the other");
        assert!(both([(0, 1), (40, 41)], [(10, 11), (30, 31)], true).is_empty(), "it started again in between");
        // Both answers may have come before the other one took over.
        assert!(concurrent_primaries(&[seen("a", "1", (0, 20), true), seen("b", "1", (5, 25), true)]).is_empty());
    }
}
