//! The status of a PostgreSQL with replicas, from one query to each server.

use super::{Postgres, servers};
use crate::driver::replicated::{Election, Question, Replicated};
use async_trait::async_trait;
use futures::future::join_all;
use gauntlet_cluster::exec::Unanswered;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::status::{Confirmation, Group, Health, Member, Position, Quorum, Role, Settings, Status};
use std::time::Duration;

/// The query whose row [`parse`] reads. An unprivileged user sees that a WAL receiver exists but not its status, so the
/// status defaults to `streaming`. A replica's position includes WAL that it has received but not yet applied, since it
/// may be configured to delay that.
const QUERY: &str = "SELECT pg_is_in_recovery(), pg_postmaster_start_time(), \
     coalesce((SELECT coalesce(status, 'streaming') FROM pg_stat_wal_receiver LIMIT 1), ''), \
     (SELECT count(*) FROM pg_stat_replication WHERE state = 'streaming' AND sync_state IN ('sync', 'quorum')), \
     current_setting('synchronous_commit'), system_identifier, CASE WHEN pg_is_in_recovery() \
     THEN greatest(pg_last_wal_receive_lsn(), pg_last_wal_replay_lsn()) ELSE pg_current_wal_lsn() END - '0/0' \
     FROM pg_control_system()";

#[async_trait]
impl Replicated for Postgres {
    /// PostgreSQL elects no primary by itself. A failover objective in the contract shows that a failover manager, such
    /// as Patroni, does so.
    fn election(&self, deployment: OverlayContract<'_>, store: &Store) -> Election {
        if deployment.failover(&store.name).is_some() { Election::ByManager } else { Election::None }
    }

    async fn status(&self, question: Question<'_>) -> Status {
        let pods = question.members.names();
        let ask = async |pod: &String| {
            let row = question.unless_lost(pod, servers::query(question.members, pod, QUERY)).await;
            row.and_then(|row| parse(pod, &row)).unwrap_or_else(|why| (Member::silent(pod, why.to_string()), None))
        };
        let (members, confirmations): (Vec<_>, Vec<_>) = join_all(pods.iter().map(ask)).await.into_iter().unzip();
        let confirmation = confirmations.into_iter().flatten().next();
        let acknowledges_alone_for = confirmation.is_some_and(Confirmation::is_synchronous).then_some(Duration::ZERO);
        let group = Group::of_everything(members);
        // One server is enough for a quorum, even with synchronous replication. A failover manager chooses the
        // synchronous replicas, and by default continues without them.
        let has_replica = group.replicas().any(|replica| replica.health == Health::InSync);
        Status {
            groups: vec![group],
            settings: Settings { confirmation, acknowledges_alone_for, ..Settings::default() },
            quorums: Vec::from_iter(has_replica.then(|| Quorum::new(pods, 1, "one server has to be the primary"))),
            ..Status::default()
        }
    }
}

/// Parses a row of `psql --tuples-only --no-align`. For a primary, also returns how replicas confirm its writes.
fn parse(pod: &str, row: &str) -> Result<(Member, Option<Confirmation>), Unanswered> {
    let fields: Vec<&str> = row.trim().split('|').collect();
    let [recovers @ ("t" | "f"), started, receiver, confirming, commit, log, offset] = fields[..] else {
        return Err(Unanswered::Unexpected(format!("unexpected result of the status query: {}", row.trim())));
    };
    let replicas =
        confirming.parse().map_err(|_| Unanswered::Unexpected(format!("{confirming} is not a number of replicas")))?;
    let confirmation = Confirmation { replicas, are_awaited: !["off", "local"].contains(&commit) };
    let (role, health) = match (recovers, receiver) {
        ("f", _) => (Role::Primary, Health::InSync),
        (_, "streaming") => (Role::Replica, Health::InSync),
        _ => (Role::Replica, Health::Detached("it streams from no primary".to_owned())),
    };
    let position = offset.parse().ok().map(|offset| Position { log: log.to_owned(), offset });
    let member = Member { pod: pod.to_owned(), role, health, position, started: Some(started.to_owned()) };
    Ok((member, (role == Role::Primary).then_some(confirmation)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_row_has_the_role_the_health_and_the_synchronous_replicas() {
        for (row, role, is_in_sync, is_synchronous) in [
            ("f|noon||1|on|7|90\n", Role::Primary, true, Some(true)),
            ("f|noon||1|remote_write|7|90", Role::Primary, true, Some(true)),
            ("f|noon||0|on|7|90", Role::Primary, true, Some(false)),
            ("f|noon||2|local|7|90", Role::Primary, true, Some(false)),
            ("t|noon|streaming|0|on|7|90", Role::Replica, true, None),
            ("t|noon||0|on|7|", Role::Replica, false, None),
        ] {
            let (member, confirmation) = parse("db-0", row).unwrap();
            let found = (member.role, member.problem().is_none(), confirmation.map(Confirmation::is_synchronous));
            assert_eq!(found, (role, is_in_sync, is_synchronous), "{row}");
        }
        assert!(parse("db-0", "").is_err() && parse("db-0", "f|noon||many|on|7|90").is_err());
    }
}
