//! Parses and evaluates the status that etcd members report about themselves and their leader. Does no I/O.

use gauntlet_cluster::exec::Unanswered;
use gauntlet_cluster::not_yet;
use gauntlet_cluster::poll::NotYet;
use gauntlet_recording::status::{self, Group, Health, Position, Role};
use serde::Deserialize;
use std::collections::BTreeSet;

/// How many revisions a member may lag behind the leader. Some lag is normal, since the members are queried one by one
/// while clients write.
const MAX_LAG: u64 = 50;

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
    /// The member's latest revision.
    #[serde(default)]
    revision: u64,
    #[serde(default)]
    error: Option<String>,
}

impl Member {
    /// The name of the member's pod, which is the first part of its endpoint.
    fn pod(&self) -> &str {
        let address = self.endpoint.rsplit("//").next().unwrap_or_default();
        address.split(['.', ':']).next().unwrap_or_default()
    }

    /// The member's role and health, given the leader that a majority follows.
    fn to_status(&self, elected: Option<&Self>) -> status::Member {
        let health =
            match (&self.error, elected.filter(|leader| leader.cluster == self.cluster && leader.id == self.leader)) {
                (Some(why), _) => return status::Member::silent(self.pod(), why),
                (None, None) => Health::Detached("it follows no leader that has a majority".to_owned()),
                (None, Some(leader)) if self.revision + MAX_LAG < leader.revision => {
                    Health::Detached(format!("it has revision {} of {}", self.revision, leader.revision))
                }
                (None, Some(_)) => Health::InSync,
            };
        let role = if elected.is_some_and(|leader| leader.id == self.id) { Role::Primary } else { Role::Replica };
        let position = Some(Position { log: self.cluster.clone(), offset: self.revision });
        status::Member { health, position, ..status::Member::new(self.pod(), role) }
    }
}

impl EtcdStatus {
    /// # Errors
    /// The text is not a member status.
    pub fn parse(text: &str) -> Result<Self, Unanswered> {
        serde_json::from_str(text)
            .map_err(|error| Unanswered::Unexpected(format!("cannot parse the member status: {error}")))
    }

    /// The pod of the leader that a majority of the members follow; `None` if there is no such leader or it did not
    /// answer.
    fn elected(&self) -> Option<String> {
        let answering = || self.members.iter().filter(|member| member.error.is_none());
        let has_majority =
            |member: &&Member| answering().filter(|other| other.leader == member.id).count() * 2 > self.members.len();
        answering().find(has_majority).map(|leader| leader.pod().to_owned())
    }

    /// The pod of the leader that all `members` follow.
    ///
    /// # Errors
    /// The members do not form one cluster with one leader.
    pub fn leader(&self, members: u32) -> Result<String, NotYet> {
        if let Some((member, why)) = self.members.iter().find_map(|member| Some((member, member.error.as_ref()?))) {
            return Err(not_yet!("{} does not answer: {why}", member.pod()));
        }
        let distinct = |of: fn(&Member) -> &str| self.members.iter().map(of).collect::<BTreeSet<&str>>();
        let clusters = distinct(|member| &member.cluster);
        let ids = distinct(|member| &member.id);
        let leaders = distinct(|member| &member.leader);
        if clusters.len() > 1 {
            return Err(not_yet!("they are {} clusters", clusters.len()));
        }
        if ids.len() != members as usize {
            return Err(not_yet!("{} members answer, promised {members}", ids.len()));
        }
        let common_leader = leaders.first().filter(|_| leaders.len() == 1);
        let leader = common_leader.and_then(|leader| self.members.iter().find(|member| member.id == **leader));
        leader.map(|leader| leader.pod().to_owned()).ok_or_else(|| not_yet!("they follow no common leader"))
    }

    /// The members as one group, whose expected number of members is `size`.
    pub fn group(&self, size: u32) -> Group {
        let leader = self.elected();
        let elected = self.members.iter().find(|member| Some(member.pod()) == leader.as_deref());
        let members = self.members.iter().map(|member| member.to_status(elected));
        Group { problem: self.leader(size).err().map(|why| why.to_string()), ..Group::of_everything(members.collect()) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Builds a status from (cluster, id, leader, revision) tuples. The members are named `etcd-0`, `etcd-1` and so on.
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
            (&[("c", "1", "1", 7), ("d", "2", "2", 7), ("e", "3", "3", 7)], Err(not_yet!("they are 3 clusters"))),
            (&[("c", "1", "2", 7), ("c", "2", "2", 7)], Err(not_yet!("2 members answer, promised 3"))),
            (
                &[("c", "1", "2", 7), ("c", "2", "2", 7), ("c", "3", "0", 7)],
                Err(not_yet!("they follow no common leader")),
            ),
            (
                &[("c", "1", "0", 7), ("c", "2", "0", 7), ("c", "3", "0", 7)],
                Err(not_yet!("they follow no common leader")),
            ),
        ] {
            assert_eq!(answer(members).leader(3), expected);
        }
        let text = r#"{"members": [{"endpoint": "http://etcd-0.etcd:2379", "error": "refused"}]}"#;
        assert_eq!(EtcdStatus::parse(text).unwrap().leader(1), Err(not_yet!("etcd-0 does not answer: refused")));
    }

    #[test]
    fn a_copy_is_a_member_that_follows_the_leader_and_has_its_revisions() {
        for (third, expected) in [(("c", "3", "1", 60), 3), (("c", "3", "1", 9), 2), (("d", "3", "3", 90), 2)] {
            let group = answer(&[("c", "1", "1", 90), ("c", "2", "1", 90), third]).group(3);
            assert_eq!(group.primaries(), ["etcd-0"]);
            assert_eq!(group.members.iter().filter(|member| member.problem().is_none()).count(), expected, "{third:?}");
        }
    }
}
