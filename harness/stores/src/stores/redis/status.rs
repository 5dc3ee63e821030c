//! The status of a Redis with one primary: a fixed one, or one that Sentinels choose.

use super::live::{self, NOTICED_WITHIN, Nodes};
use super::sentinels::Sentinels;
use super::{Sentinel, Single};
use crate::driver::replicated::{Budget, Detail, Election, Question, Replicated};
use crate::driver::tolerance::FAILS_OVER_WITHIN;
use async_trait::async_trait;
use futures::future::join_all;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::status::{Group, Quorum, Settings, Status};
use std::time::Duration;

/// How long Sentinel may take to elect a leader and promote a replica after it considers the primary down. Used if the
/// contract sets no limit.
const PROMOTED_WITHIN: Duration = Duration::from_secs(30);

#[async_trait]
impl Replicated for Single {
    fn election(&self, _: OverlayContract<'_>, _: &Store) -> Election {
        Election::None
    }

    async fn status(&self, question: Question<'_>) -> Status {
        server_status(question).await
    }

    fn needs_cli(&self) -> bool {
        true
    }
}

#[async_trait]
impl Replicated for Sentinel {
    fn election(&self, _: OverlayContract<'_>, _: &Store) -> Election {
        Election::BySentinels
    }

    async fn status(&self, question: Question<'_>) -> Status {
        let mut status = server_status(question).await;
        if question.detail == Detail::Full {
            add_settings(&mut status, Nodes(question.members)).await;
            Sentinels(question.members).add_to(&mut status).await;
        }
        status
    }

    fn budget(&self, deployment: OverlayContract<'_>, store: &Store, _: &Settings) -> Budget {
        let stated = deployment.failover(&store.name).map_or(FAILS_OVER_WITHIN, |objective| objective.budget.at_most.0);
        Budget::of_failover(self.down_after.map_or(stated, |down_after| down_after + PROMOTED_WITHIN))
    }

    fn needs_cli(&self) -> bool {
        true
    }
}

async fn server_status(question: Question<'_>) -> Status {
    let nodes = Nodes(question.members);
    let pods = question.members.names();
    let ask = async |pod: &String| live::member(pod, &question.unless_lost(pod, nodes.replication(pod)).await);
    Status { groups: vec![Group::of_everything(join_all(pods.iter().map(ask)).await)], ..Status::default() }
}

/// Adds the effects of the primary's `min-replicas-to-write` to the status (Sentinel documentation, "Consistency under
/// partitions").
async fn add_settings(status: &mut Status, nodes: Nodes<'_>) {
    let Some(primary) = status.primaries().pop() else { return };
    let Ok(info) = nodes.replication(&primary).await else { return };
    let number = async |name| nodes.setting(&primary, name).await?.parse::<usize>().ok().filter(|number| *number > 0);
    if !info.contains("min_slaves_good_slaves") {
        return status.quorums.push(Quorum::new(nodes.0.names(), 1, "one server has to be the primary"));
    }
    // If `CONFIG` is disabled, the value is unknown. `INFO` has shown that the setting is in effect, so assume 1.
    let replicas = number("min-replicas-to-write").await.unwrap_or(1);
    let because = format!("its primary has a min-replicas-to-write of at least {replicas}");
    status.quorums.push(Quorum::new(nodes.0.names(), replicas.saturating_add(1), &because));
    let lag = number("min-replicas-max-lag").await.map(|seconds| Duration::from_secs(seconds as u64));
    status.settings.acknowledges_alone_for = lag.map(|lag| lag.saturating_add(NOTICED_WITHIN));
}
