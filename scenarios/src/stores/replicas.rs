//! Proves that a store is one primary with replicas, and that a write arrives at each of them. Their pods are ready
//! without that if their probes only ask for an answer.

use crate::driver::Members;
use crate::driver::checks::{ONE_PRIMARY, Primaries, REPLICAS_IN_SYNC};
use async_trait::async_trait;
use gauntlet_core::words::list;
use gauntlet_core::{Check, Finding, Situation, Subject, findings};
use std::fmt;
use std::time::Duration;

findings! {
    WriteArrived { primary: String, replicas: Vec<String> } = "write-arrived"
        => format!("a write to {primary} has arrived at {}", list(replicas));
}

/// Longer than the first sync of a small dataset, and than a manager needs to turn a second primary into a replica.
pub const IN_SYNC_WITHIN: Duration = Duration::from_secs(60);

/// The servers of a store whose replicas follow a log.
#[async_trait]
pub trait Replicated: Sync {
    fn members(&self) -> Members<'_>;

    async fn standing(&self, pod: &str) -> Result<Standing, String>;

    /// Writes to the primary, and returns a position that only servers with that write have reached.
    async fn write(&self, primary: &str) -> Result<Position, String>;

    /// How much of the log this server has.
    async fn position(&self, pod: &str) -> Result<Position, String>;

    /// Whether a primary that has restarted still has the last [`Self::write`].
    async fn has_kept(&self, primary: &str, written: &Position) -> Result<bool, String> {
        Ok(self.position(primary).await?.has_reached(written))
    }
}

/// What a server says of its part in replication.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Standing {
    Primary,
    Following,
    /// A replica that receives nothing, with what it says of that.
    Detached(String),
}

/// A place in a primary's log.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Position {
    /// A server that starts without data begins another log.
    pub log: String,
    pub offset: u64,
}

impl Position {
    fn has_reached(&self, other: &Self) -> bool {
        self.log == other.log && self.offset >= other.offset
    }
}

/// Why the servers are not known to be one primary with its replicas.
#[derive(Debug, PartialEq, Eq)]
enum Problem {
    /// Several servers accept writes independently.
    Primaries(Vec<String>),
    Behind(String),
    Silent(String),
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Primaries(pods) => write!(f, "{} are all primaries", list(pods)),
            Self::Behind(why) | Self::Silent(why) => f.write_str(why),
        }
    }
}

/// The check that the replicas of a store are in sync without a fault.
pub fn check(members: Members<'_>, promise: &str) -> Check {
    let subject = Subject::store(&members.store.name.value);
    members.ctx.check(REPLICAS_IN_SYNC, promise).about(subject).when(Situation::NoFault)
}

/// Records `check`. If it holds, returns the primary and a write that all replicas have.
pub async fn prove(servers: &dyn Replicated, check: &Check) -> Option<(String, Position)> {
    let primary = await_primary(servers, check).await?;
    let mut replicas = servers.members().names();
    replicas.retain(|pod| *pod != primary);
    let written = prove_write(servers, &primary, &replicas, check).await?;
    Some((primary, written))
}

/// Waits until there is one primary and all other servers follow. Records a result only if they do not.
pub async fn await_primary(servers: &dyn Replicated, check: &Check) -> Option<String> {
    let look = async || {
        let mut all = Vec::new();
        for pod in servers.members().names() {
            all.push((pod.clone(), servers.standing(&pod).await));
        }
        only_primary(&all)
    };
    await_or_record(servers.members(), "one primary and its replicas", check, look).await
}

/// Records whether a write to the primary arrives at these replicas, and returns it if so.
pub async fn prove_write(
    servers: &dyn Replicated,
    primary: &str,
    replicas: &[String],
    check: &Check,
) -> Option<Position> {
    let members = servers.members();
    let write = async || servers.write(primary).await.map_err(Problem::Silent);
    let written = await_or_record(members, &format!("{primary} to accept a write"), check, write).await?;
    for pod in replicas {
        let look = async || {
            let reached = servers.position(pod).await.map_err(Problem::Silent)?;
            let lacks = || Problem::Behind(format!("{pod} has not received a write to {primary}"));
            reached.has_reached(&written).then_some(()).ok_or_else(lacks)
        };
        await_or_record(members, &format!("a write to arrive at {pod}"), check, look).await?;
    }
    members.ctx.record(check.held(WriteArrived { primary: primary.to_owned(), replicas: replicas.to_vec() }));
    Some(written)
}

async fn await_or_record<T, F: Future<Output = Result<T, Problem>> + Send>(
    members: Members<'_>,
    what: &str,
    check: &Check,
    look: impl FnMut() -> F + Send,
) -> Option<T> {
    let found = members.ctx.poll_until(what, IN_SYNC_WITHIN, look).await;
    if let Err(late) = &found {
        members.ctx.record(match &late.last_seen {
            Problem::Primaries(pods) => check.named(ONE_PRIMARY).broken(Primaries { members: pods.clone() }),
            Problem::Behind(_) => check.broken(late.finding(None)),
            Problem::Silent(_) => check.unknown(Finding::quote(late.to_string())),
        });
    }
    found.ok()
}

fn only_primary(servers: &[(String, Result<Standing, String>)]) -> Result<String, Problem> {
    let mut primaries = Vec::new();
    let mut detached = None;
    let mut silent = None;
    for (pod, standing) in servers {
        match standing {
            Ok(Standing::Primary) => primaries.push(pod.clone()),
            Ok(Standing::Following) => {}
            Ok(Standing::Detached(why)) => detached = Some(Problem::Behind(format!("{pod} does not replicate: {why}"))),
            Err(why) => silent = Some(Problem::Silent(format!("{pod} does not answer: {why}"))),
        }
    }
    match detached.or(silent) {
        _ if primaries.len() > 1 => Err(Problem::Primaries(primaries)),
        Some(problem) => Err(problem),
        None => primaries.pop().ok_or_else(|| Problem::Behind("there is no primary".to_owned())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn there_is_one_primary_and_the_others_follow_it() {
        let lead = Ok(Standing::Primary);
        let copy = Ok(Standing::Following);
        let alone = Ok(Standing::Detached("no link".to_owned()));
        let down = Err("it is down".to_owned());
        let behind = |why: &str| Err(Problem::Behind(why.to_owned()));
        for (servers, expected) in [
            ([&copy, &lead, &copy], Ok("1".to_owned())),
            ([&down, &lead, &lead], Err(Problem::Primaries(vec!["1".to_owned(), "2".to_owned()]))),
            ([&down, &lead, &alone], behind("2 does not replicate: no link")),
            ([&copy, &lead, &down], Err(Problem::Silent("2 does not answer: it is down".to_owned()))),
            ([&copy, &copy, &copy], behind("there is no primary")),
        ] {
            let servers: Vec<_> = servers.into_iter().enumerate().map(|(n, it)| (n.to_string(), it.clone())).collect();
            assert_eq!(only_primary(&servers), expected);
        }
    }

    #[test]
    fn a_later_position_in_another_log_lacks_the_write() {
        let at = |log: &str, offset| Position { log: log.to_owned(), offset };
        for (now, expected) in [(at("a", 5), true), (at("a", 4), false), (at("b", 9), false)] {
            assert_eq!(now.has_reached(&at("a", 5)), expected, "{now:?}");
        }
    }
}
