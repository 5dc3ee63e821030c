//! Parses and evaluates the status that etcd members report about themselves and their leader. Pure.

use serde::Deserialize;
use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

#[derive(Debug, Clone, Deserialize)]
pub struct EtcdStatus {
    members: Vec<Member>,
}

/// One member's status; ids are empty if it did not respond.
#[derive(Debug, Clone, Default, Deserialize)]
struct Member {
    endpoint: String,
    #[serde(default)]
    cluster: String,
    #[serde(default)]
    id: String,
    #[serde(default)]
    leader: String,
    /// The last revision that it has.
    #[serde(default)]
    revision: u64,
    #[serde(default)]
    error: Option<String>,
}

impl Member {
    /// The name of its pod, which its endpoint begins with.
    fn pod(&self) -> &str {
        let address = self.endpoint.rsplit("//").next().unwrap_or_default();
        address.split(['.', ':']).next().unwrap_or_default()
    }
}

impl EtcdStatus {
    /// # Errors
    /// The text is not a member status.
    pub fn parse(text: &str) -> Result<Self, String> {
        serde_json::from_str(text).map_err(|error| format!("cannot parse the member status: {error}"))
    }

    /// The pod of the member that answers and that a majority follows.
    pub fn elected(&self) -> Option<String> {
        let answering = || self.members.iter().filter(|member| member.error.is_none());
        let has_majority =
            |it: &&Member| answering().filter(|other| other.leader == it.id).count() * 2 > self.members.len();
        answering().find(has_majority).map(|leader| leader.pod().to_owned())
    }

    /// The pod of the leader that all `members` follow.
    ///
    /// # Errors
    /// Why they are not one cluster with a leader.
    pub fn leader(&self, members: u32) -> Result<String, String> {
        if let Some((member, why)) = self.members.iter().find_map(|it| Some((it, it.error.as_ref()?))) {
            return Err(format!("{} does not answer: {why}", member.pod()));
        }
        let distinct = |of: fn(&Member) -> &str| self.members.iter().map(of).collect::<BTreeSet<&str>>();
        let clusters = distinct(|it| &it.cluster);
        let ids = distinct(|it| &it.id);
        let leaders = distinct(|it| &it.leader);
        if clusters.len() > 1 {
            return Err(format!("they are {} clusters", clusters.len()));
        }
        if ids.len() != members as usize {
            return Err(format!("{} members answer, promised {members}", ids.len()));
        }
        let led = leaders.first().filter(|_| leaders.len() == 1);
        let leader = led.and_then(|leader| self.members.iter().find(|member| member.id == **leader));
        leader.map(|leader| leader.pod().to_owned()).ok_or_else(|| "they follow no common leader".to_owned())
    }

    /// The size of the largest group that follows one leader and has its revisions.
    pub fn in_sync(&self) -> usize {
        /// Members are asked one by one while clients write.
        const IN_FLIGHT: u64 = 50;
        let leaders = self.members.iter().filter(|member| member.error.is_none() && member.id == member.leader);
        let size = |leader: &Member| {
            let group = self.members.iter().filter(|it| it.cluster == leader.cluster && it.leader == leader.id);
            let current = group.filter(|member| member.revision + IN_FLIGHT >= leader.revision);
            current.map(|member| &member.id).collect::<BTreeSet<_>>().len()
        };
        leaders.map(size).max().unwrap_or(0)
    }

    /// The last revision that any member has.
    pub fn newest(&self) -> u64 {
        self.members.iter().map(|member| member.revision).max().unwrap_or_default()
    }

    /// The pods whose revision is lower than `revision`.
    pub fn behind(&self, revision: u64) -> Vec<&str> {
        self.members.iter().filter(|member| member.revision < revision).map(Member::pod).collect()
    }
}

/// Follows members that catch up while writes go on.
#[derive(Default)]
pub struct CatchUp {
    /// The last revision that any member had in the previous status.
    newest: Mutex<Option<u64>>,
}

impl CatchUp {
    /// Checks that all `members` follow one leader, and that each has what any had in the previous status.
    ///
    /// # Errors
    /// What is still missing.
    pub fn check(&self, status: &EtcdStatus, members: u32) -> Result<(), String> {
        let before = self.newest.lock().unwrap_or_else(PoisonError::into_inner).replace(status.newest());
        status.leader(members)?;
        let before = before.ok_or("only one status sample so far")?;
        match &status.behind(before)[..] {
            [] => Ok(()),
            behind => Err(format!("{} lack revisions up to {before}", behind.join(", "))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Members `etcd-0` and so on, each with its cluster, its id, its leader and its revision.
    fn answer(members: &[(&str, &str, &str, u64)]) -> EtcdStatus {
        let member = |(number, (cluster, id, leader, revision)): (usize, &(&str, &str, &str, u64))| Member {
            endpoint: format!("http://etcd-{number}.etcd.shop.svc:2379"),
            cluster: (*cluster).to_owned(),
            id: (*id).to_owned(),
            leader: (*leader).to_owned(),
            revision: *revision,
            error: None,
        };
        EtcdStatus { members: members.iter().enumerate().map(member).collect() }
    }

    #[test]
    fn members_are_one_cluster_where_all_follow_one_of_them() {
        for (members, expected) in [
            (&[("c", "1", "2", 7), ("c", "2", "2", 7), ("c", "3", "2", 7)][..], Ok("etcd-1".to_owned())),
            (&[("c", "1", "1", 7), ("d", "2", "2", 7), ("e", "3", "3", 7)], Err("they are 3 clusters".to_owned())),
            (&[("c", "1", "2", 7), ("c", "2", "2", 7)], Err("2 members answer, promised 3".to_owned())),
            (
                &[("c", "1", "2", 7), ("c", "2", "2", 7), ("c", "3", "0", 7)],
                Err("they follow no common leader".to_owned()),
            ),
            (
                &[("c", "1", "0", 7), ("c", "2", "0", 7), ("c", "3", "0", 7)],
                Err("they follow no common leader".to_owned()),
            ),
        ] {
            assert_eq!(answer(members).leader(3), expected);
        }
        let text = r#"{"members": [{"endpoint": "http://etcd-0.etcd:2379", "error": "refused"}]}"#;
        assert_eq!(EtcdStatus::parse(text).unwrap().leader(1), Err("etcd-0 does not answer: refused".to_owned()));
    }

    #[test]
    fn members_below_a_revision_are_behind() {
        let answer = answer(&[("c", "1", "1", 7), ("c", "2", "1", 5), ("c", "3", "1", 9)]);
        assert_eq!(answer.newest(), 9);
        assert_eq!(answer.behind(7), ["etcd-1"]);
        assert!(answer.behind(5).is_empty());
    }

    #[test]
    fn members_have_caught_up_once_all_have_what_the_newest_had() {
        let status = |revisions: [Option<u64>; 3]| {
            let member = |(id, revision): (u64, Option<u64>)| Member {
                endpoint: format!("etcd-{id}"),
                cluster: "c".to_owned(),
                id: id.to_string(),
                leader: "1".to_owned(),
                revision: revision.unwrap_or_default(),
                error: revision.is_none().then(|| "refused".to_owned()),
            };
            EtcdStatus { members: (1..).zip(revisions).map(member).collect() }
        };
        let catch_up = CatchUp::default();
        for (revisions, expected) in [
            ([Some(1), Some(1), Some(1)], Err("only one status sample so far")),
            ([Some(5), Some(5), None], Err("etcd-3 does not answer: refused")),
            ([Some(20), Some(20), Some(4)], Err("etcd-3 lack revisions up to 5")),
            ([Some(31), Some(30), Some(19)], Err("etcd-3 lack revisions up to 20")),
            // A member that advances and still falls behind.
            ([Some(42), Some(41), Some(25)], Err("etcd-3 lack revisions up to 31")),
            ([Some(53), Some(52), Some(51)], Ok(())),
        ] {
            assert_eq!(catch_up.check(&status(revisions), 3), expected.map_err(str::to_owned));
        }
    }
}
