//! Queries each server of a Redis individually, since each has only its own view of the others.

use super::topology::Topology;
use crate::driver::Members;
use gauntlet_cluster::exec::Unanswered;
use gauntlet_recording::status::{Health, Member, Position, Role};
use std::time::Duration;

pub const ANSWERS_WITHIN: Duration = Duration::from_secs(10);

/// How long a primary takes to notice that it has lost its replicas. Replicas report once a second, and the primary
/// counts them once a second.
pub const NOTICED_WITHIN: Duration = Duration::from_secs(2);

/// The servers of one store.
#[derive(Clone, Copy)]
pub struct Nodes<'a>(pub Members<'a>);

impl Nodes<'_> {
    /// Runs a read-only command on one node. `redis-cli` exits with 0 even on an error reply, so the caller must check
    /// the output.
    pub async fn query(&self, pod: &str, question: &[&str]) -> Result<String, Unanswered> {
        let mut command: Vec<&str> = self.0.cli(pod).iter().map(String::as_str).collect();
        command.extend(question);
        self.0.query(pod, &command, ANSWERS_WITHIN).await
    }

    /// One node's view of its cluster.
    pub async fn view(&self, pod: &str) -> Result<Topology, Unanswered> {
        Topology::parse(&self.query(pod, &["CLUSTER", "NODES"]).await?)
    }

    /// The live value of a setting; `None` if the node does not return it, for example because `CONFIG` is disabled.
    pub async fn setting(&self, pod: &str, name: &str) -> Option<String> {
        value_of(&self.query(pod, &["CONFIG", "GET", name]).await.ok()?, name).map(str::to_owned)
    }

    /// The answer to `INFO replication`.
    pub async fn replication(&self, pod: &str) -> Result<String, Unanswered> {
        self.query(pod, &["INFO", "replication"]).await
    }
}

/// One value in the answer to `INFO`.
fn field<'a>(info: &'a str, name: &str) -> Option<&'a str> {
    info.lines().find_map(|line| line.trim().strip_prefix(name)?.strip_prefix(':'))
}

/// Parses the answer to `CONFIG GET`, which has the setting's name on one line and its value on the next.
fn value_of<'a>(answer: &'a str, name: &str) -> Option<&'a str> {
    let mut words = answer.split_whitespace();
    words.next().filter(|word| *word == name)?;
    words.next()
}

/// Builds a member's status from its answer to `INFO replication`.
pub fn member(pod: &str, info: &Result<String, Unanswered>) -> Member {
    let info = match info {
        Ok(info) => info,
        Err(why) => return Member::silent(pod, why.to_string()),
    };
    let field = |name: &str| field(info, name);
    let (role, health) = match (field("role"), field("master_link_status"), field("master_sync_in_progress")) {
        (None, ..) => return Member::silent(pod, info.trim()),
        (Some("master"), ..) => (Role::Primary, Health::InSync),
        (Some(_), Some("up"), Some("0")) => (Role::Replica, Health::InSync),
        (Some(_), link, sync) => {
            let primary = field("master_host").unwrap_or("its primary");
            let syncs = if sync == Some("1") { ", and a full sync is in progress" } else { "" };
            let why = format!("its link to {primary} is {}{syncs}", link.unwrap_or("unknown"));
            (Role::Replica, Health::Detached(why))
        }
    };
    let offset = field("master_repl_offset").and_then(|offset| offset.parse().ok());
    let position = field("master_replid").zip(offset).map(|(log, offset)| Position { log: log.to_owned(), offset });
    Member { health, position, ..Member::new(pod, role) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_error_reply_has_no_value() {
        for (answer, expected) in [
            ("appendonly\nyes\n", Some("yes")),
            ("ERR unknown command 'CONFIG'\n", None),
            ("NOAUTH Authentication required.\n", None),
            ("", None),
        ] {
            assert_eq!(value_of(answer, "appendonly"), expected, "{answer}");
        }
    }

    #[test]
    fn only_a_replica_with_its_link_up_is_in_sync() {
        let info = |role: &str, link: &str| {
            format!("# Replication\r\nrole:{role}\r\nmaster_link_status:{link}\r\nmaster_sync_in_progress:0\r\n")
        };
        let member = |answer: String| member("r-0", &Ok(answer));
        assert_eq!(member(info("slave", "up")), Member::new("r-0", Role::Replica));
        assert!(matches!(member(info("slave", "down")).health, Health::Detached(_)));
        assert_eq!(member(info("master", "up")).role, Role::Primary);
        assert!(member("NOAUTH Authentication required.".to_owned()).is_silent());
    }
}
