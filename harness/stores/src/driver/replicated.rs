//! The interface through which a store with replicas reports its [`Status`]. The checks of roles, replication and
//! quorums use only that status, so they work for every kind of store.

use super::members::Members;
use super::tolerance;
use async_trait::async_trait;
use futures::future::BoxFuture;
use gauntlet_cluster::exec::Unanswered;
use gauntlet_findings::{Finding, built_in_check, findings};
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::status::{Settings, Status};
use std::time::Duration;

pub use gauntlet_checks::experiment::facts::{Budget, Election};

findings! {
    pub NoCli { store: String } = "no-cli" => format!("the contract does not say how to query {store} (`cli`)");
}

/// How long a leader may keep its role after it has lost its quorum. A NATS leader checks every 10 s whether it heard
/// from a majority in the last 10 s, and steps down if not (nats-server, `raft.go`, `lostQuorumCheck` and
/// `lostQuorumInterval`). Until then it still acts as the leader, and its health check shows no problem.
pub const LOST_QUORUM: Duration = Duration::from_secs(20);

/// The default time for members to catch up. It covers DNS caching, a failover and a full sync of the test data.
const REJOINS_WITHIN: Duration = Duration::from_secs(120);

/// A kind of store whose members hold copies of each other's data.
#[async_trait]
pub trait Replicated: Sync {
    fn election(&self, deployment: OverlayContract<'_>, store: &Store) -> Election;

    /// Queries the members. A member that does not answer is reported in the status, and is not an error.
    async fn status(&self, question: Question<'_>) -> Status;

    /// How long clients may have to wait, given the settings of the running servers.
    fn budget(&self, deployment: OverlayContract<'_>, store: &Store, _settings: &Settings) -> Budget {
        Budget::of_failover(
            deployment
                .failover(&store.name)
                .map_or(tolerance::FAILS_OVER_WITHIN, |objective| objective.budget.at_most.0),
        )
    }

    /// Why the store cannot be tested for the loss of a member, or for the loss of its quorum.
    fn obstacle(&self, _deployment: OverlayContract<'_>, _store: &Store, _loses_quorum: bool) -> Option<Obstacle> {
        None
    }

    /// Whether status queries need the `cli` command from the store's entry in the contract.
    fn needs_cli(&self) -> bool {
        false
    }
}

/// A request for the status.
#[derive(Clone, Copy)]
pub struct Question<'a> {
    pub members: Members<'a>,
    pub detail: Detail,
    /// The pods that a fault has made unreachable. Querying them would only time out, so they are skipped.
    pub lost: &'a [String],
    /// The running clients. A store whose members vote is queried through its client.
    pub clients: Option<&'a dyn RunningClients>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Detail {
    Members,
    /// The members, plus the settings, the quorums and the Sentinels. Reading these takes additional commands.
    Full,
    /// The members, plus each member's live value of every setting that the contract specifies.
    Values,
}

/// Gives a driver access to the test clients that are currently running.
pub trait RunningClients: Sync {
    /// The answer of the store's client to the command `peers`.
    fn peers<'a>(&'a self, store: &'a str) -> BoxFuture<'a, Result<String, Unanswered>>;

    /// The name of the stream to which the clients publish.
    fn test_stream(&self) -> String;
}

impl Question<'_> {
    /// # Errors
    /// The store has no client, or the client does not answer.
    pub async fn peers(&self) -> Result<String, Unanswered> {
        self.clients
            .ok_or_else(|| Unanswered::NotRun("no client runs that could ask the members".to_owned()))?
            .peers(&self.members.store.name)
            .await
    }

    /// Queries one member, unless a fault has made it unreachable.
    pub async fn unless_lost<T>(
        &self,
        pod: &str,
        answer: impl Future<Output = Result<T, Unanswered>>,
    ) -> Result<T, Unanswered> {
        if self.lost.iter().any(|lost| lost == pod) {
            Err(Unanswered::NotRun("a fault has taken it".to_owned()))
        } else {
            answer.await
        }
    }
}

/// Why a fault experiment is not run on a store.
pub enum Obstacle {
    /// The experiment does not apply, for example because the store has no third member.
    Impossible(Finding),
    /// The experiment applies to the store, but Gauntlet cannot run it.
    Untestable(Finding),
}

/// The [`Replicated`] interface of a store, if the store has several members.
pub fn of<'a>(deployment: OverlayContract<'_>, store: &'a Store) -> Option<&'a dyn Replicated> {
    super::for_store(store).replicated(deployment, store).filter(|_| tolerance::members(deployment, store) > 1)
}

/// Like [`of`], but only if the store's members can be queried.
pub fn observable<'a>(deployment: OverlayContract<'_>, store: &'a Store) -> Option<&'a dyn Replicated> {
    of(deployment, store).filter(|replicated| !replicated.needs_cli() || !store.cli.is_empty())
}

/// Who chooses the store's primary; `None` if the store has no replicas or its members cannot be queried.
pub fn election(deployment: OverlayContract<'_>, store: &Store) -> Option<Election> {
    observable(deployment, store).map(|replicated| replicated.election(deployment, store))
}

/// The stores whose members can be queried, and whose kind of election `is_wanted` accepts.
pub fn stores(deployment: OverlayContract<'_>, is_wanted: impl Fn(Election) -> bool) -> Vec<&Store> {
    deployment.stores().filter(|store| election(deployment, store).is_some_and(&is_wanted)).collect()
}

/// The id of the promise that the store survives the loss of a member.
pub fn promise<'a>(deployment: OverlayContract<'a>, store: &'a Store) -> &'a str {
    let of_failover = deployment.failover(&store.name).map(|objective| &objective.promise);
    let of_consensus = deployment.consensus(&store.name).map(|objective| &objective.promise);
    match (of_failover.or(of_consensus), election(deployment, store)) {
        (Some(promise), _) => promise.as_str(),
        (None, None | Some(Election::None)) => super::durability(store),
        (None, Some(_)) => store.promise.as_ref().map_or(built_in_check::SERVES.id, |promise| promise.as_str()),
    }
}

/// How long a member may take to be in sync again, counted from when it is allowed to start.
pub fn rejoins_within(deployment: OverlayContract<'_>, store: &Store) -> Duration {
    let of_failover = deployment.failover(&store.name).map(|objective| objective.rejoin_within.0);
    let of_consensus = deployment.consensus(&store.name).map(|objective| objective.whole_within.0);
    of_failover.or(of_consensus).unwrap_or(REJOINS_WITHIN)
}
