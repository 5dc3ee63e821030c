//! Builds the status of an etcd cluster from the answers that its client gets from each member.

use super::Etcd;
use super::answers::EtcdStatus;
use crate::driver::replicated::{Budget, Election, Obstacle, Question, Replicated};
use crate::driver::tolerance;
use async_trait::async_trait;
use gauntlet_findings::findings;
use gauntlet_findings::words::plural;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::status::{Quorum, Settings, Status};
use std::time::Duration;

findings! {
    TooFewMembers { store: String, members: u32 } = "too-few-members"
        => format!("{store} with {} cannot survive the loss of one", plural(*members as usize, "member"));
    TooFewEndpoints { store: String, endpoints: usize, members: u32 } = "too-few-endpoints" => {
        let endpoints = plural(*endpoints, "endpoint");
        format!("the contract has {endpoints} of {store}, so not all {members} members can be queried")
    };
}

/// The longest time that an election takes. A member starts one after one to two election timeouts without a heartbeat,
/// and the default timeout is 1 s (etcd, `Tuning`).
const SLOWEST_ELECTION: Duration = Duration::from_secs(2);

/// The default if the contract promises no times: two elections, plus time for requests in flight. After a loss of
/// quorum, members also need time to start.
const DEFAULT_BUDGET: Budget = Budget { resume: Duration::from_secs(10), restore: Duration::from_secs(40) };

#[async_trait]
impl Replicated for Etcd {
    fn election(&self, _: OverlayContract<'_>, _: &Store) -> Election {
        Election::ByMembers
    }

    async fn status(&self, question: Question<'_>) -> Status {
        let answer = match question.peers().await.and_then(|text| EtcdStatus::parse(&text)) {
            Ok(answer) => answer,
            Err(why) => return Status::unknown(why.to_string()),
        };
        let members = question.members;
        let group = answer.group(tolerance::members(members.ctx.overlay_contract(), members.store));
        let quorum =
            Quorum::from_majority(members.names(), members.names().len(), "a majority has to agree on each write");
        Status { quorums: Vec::from_iter(group.primary().map(|_| quorum)), groups: vec![group], ..Status::default() }
    }

    fn budget(&self, deployment: OverlayContract<'_>, store: &Store, _: &Settings) -> Budget {
        deployment
            .consensus(&store.name)
            .map_or(DEFAULT_BUDGET, |objective| Budget::of_consensus(objective, SLOWEST_ELECTION))
    }

    fn obstacle(&self, deployment: OverlayContract<'_>, store: &Store, _: bool) -> Option<Obstacle> {
        let members = tolerance::members(deployment, store);
        let endpoints = store.endpoints.len();
        let store = store.name.value.clone();
        if members < 3 {
            return Some(Obstacle::Impossible(TooFewMembers { store, members }.into()));
        }
        (endpoints < members as usize)
            .then(|| Obstacle::Untestable(TooFewEndpoints { store, endpoints, members }.into()))
    }
}
