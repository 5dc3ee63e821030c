//! Checks what the clients of a store have seen during a step. Depending on the fault, a client must be served or must
//! be refused.

use super::{StoreChecks, StoreTurn};
use crate::clients::checks::{self, SERVED_AFTER_FAULT, Served};
use crate::clients::client::SERVICES;
use crate::clients::{Client, Histories};
use crate::experiments::experiment::running::RunningExperiment;
use crate::experiments::schedule::{Loss, StepCheck};
use gauntlet_checks::REFUSALS_NEEDED;
use gauntlet_checks::input::Model;
use gauntlet_checks::load::{NOTHING_ACKNOWLEDGED, READS_NEED_QUORUM, WRITES_NEED_QUORUM};
use gauntlet_checks::returned::Returned;
use gauntlet_checks::status::PRIMARY_RETURNS;
use gauntlet_cluster::volumes::pvcs_of;
use gauntlet_findings::Error;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_histories::history::OperationGroup;
use gauntlet_recording::status::Holds;
use gauntlet_recording::{Subject, check_kinds, names};
use gauntlet_stores::driver;
use gauntlet_stores::driver::replicated::LOST_QUORUM;
use std::time::Duration;

check_kinds! {
    MAJORITY_SERVED = "majority-served", "clients of {subject} are served{during}";
    SHARD_SERVED = "shard-served-again", "clients of the lost shard are served again in time";
}

/// How many operations of a client must succeed to show that the client is served again.
const MIN_SUCCESSES: u64 = 30;

/// How long to keep watching the clients after their time limit, so that a client that recovers late is noticed.
const MARGIN: Duration = Duration::from_secs(10);

impl<'a> StoreChecks<'a> {
    fn client(&self) -> &'a str {
        &self.members.store.name.value
    }

    /// The other clients for which the contract limits the outage after the loss of a member.
    fn dependents(&self) -> Vec<(&'a str, Duration)> {
        let deployment = self.ctx().overlay_contract();
        let clients = Client::for_data(deployment);
        let limits =
            deployment.consensus(self.client()).into_iter().flat_map(|objective| &objective.unavailable_at_most);
        let present = limits.filter(|limit| clients.iter().any(|client| client.name() == limit.of.value));
        present.map(|limit| (limit.of.as_str(), limit.window.0)).collect()
    }

    /// How long to wait for clients with this limit.
    fn wait_limit(&self, limit: Duration) -> Duration {
        self.dependents().into_iter().map(|(_, limit)| limit).fold(limit, Duration::max) + MARGIN
    }

    /// Keeps the fault in place until the histories show whether clients are served under it.
    pub(super) async fn await_service(
        &self,
        experiment: &RunningExperiment<'_>,
        turn: &StoreTurn<'_>,
    ) -> Result<(), Error> {
        let fleet = &experiment.fleet;
        let wait_limit = self.wait_limit(self.budget.resume);
        let is_judged = turn.has(StepCheck::NothingAcknowledged) || turn.has(StepCheck::MajorityServed);
        match turn.targets.loss {
            Loss::Member | Loss::Freeze if turn.has(StepCheck::ServedAgain) && !turn.lacks_successor => {
                // The client of a broker without storage uses every server, so it cannot recover before the healing.
                if driver::has_data(self.members.store) {
                    fleet.await_writers(MIN_SUCCESSES, wait_limit).await?;
                }
                fleet.await_application().await;
            }
            Loss::FromClients => {
                let pod = turn.targets.victims.join(", ");
                let others =
                    fleet.await_service_of(|client| client != pod && client != SERVICES, MIN_SUCCESSES, wait_limit);
                // The client that is pinned to the partitioned member waits a long time for each response, so wait
                // separately until it has made enough attempts.
                tokio::join!(others, fleet.await_publishes(&pod, REFUSALS_NEEDED, wait_limit)).0?;
            }
            // Nothing signals that a leader has noticed the loss of its quorum, so wait for a fixed time. With
            // `survivors-keep-running`, that check already waits longer.
            Loss::Quorum | Loss::FromPeers if is_judged && !turn.has(StepCheck::SurvivorsKeepRunning) => {
                tokio::time::sleep(LOST_QUORUM.max(self.budget.resume) + MARGIN).await;
            }
            _ => {}
        }
        Ok(())
    }

    /// Waits until clients are served once the quorum is back.
    pub(super) async fn await_restoration(
        &self,
        experiment: &RunningExperiment<'_>,
        turn: &StoreTurn<'_>,
    ) -> Result<(), Error> {
        if !turn.lacks_quorum() || !turn.has(StepCheck::ServedAgain) {
            return Ok(());
        }
        experiment.fleet.await_writers(MIN_SUCCESSES, self.wait_limit(self.budget.restore)).await
    }

    pub(super) fn check_service(&self, histories: &Histories, turn: &StoreTurn<'_>) {
        for check in &turn.checks {
            match check {
                StepCheck::NothingAcknowledged => self.check_refusals(histories, turn),
                StepCheck::MajorityServed => self.check_majority(histories, turn),
                StepCheck::ServedAgain => self.check_served_again(histories, turn),
                StepCheck::PrimaryReturns => self.check_returned(histories, turn),
                _ => {}
            }
        }
    }

    fn check_refusals(&self, histories: &Histories, turn: &StoreTurn<'_>) {
        let ctx = self.ctx();
        let driver = driver::for_store(self.members.store);
        let window = in_effect(turn);
        if driver.model() == Model::Messages {
            let client =
                if turn.targets.loss == Loss::Quorum { self.client() } else { &turn.targets.victims.join(", ") };
            return checks::refusals(ctx, histories, client, self.check(NOTHING_ACKNOWLEDGED, turn), window);
        }
        let writes = OperationGroup::writes(driver.protocol());
        let reads = OperationGroup::reads(driver.protocol());
        for (kind, group) in [(WRITES_NEED_QUORUM, writes), (READS_NEED_QUORUM, reads)] {
            let check = self.check(kind, turn).about(Subject::client(self.client()));
            checks::needs_quorum(ctx, histories, self.client(), check, (window, group));
        }
    }

    /// Checks that the majority side keeps serving. Each pinned client is named after the pod of its server.
    fn check_majority(&self, histories: &Histories, turn: &StoreTurn<'_>) {
        let store = self.members.store;
        let pinned = store.endpoints.iter().map(|endpoint| Client::Pinned(store, endpoint).name());
        for client in pinned.filter(|client| turn.targets.victims.iter().all(|victim| victim != client)) {
            let served =
                Served { client, groups: None, window: in_effect(turn), limit: self.budget.resume, metric: None };
            checks::served(
                self.ctx(),
                histories,
                self.check(MAJORITY_SERVED, turn).about(Subject::pod(client)),
                served,
            );
        }
    }

    /// When clients had to be served, and the longest unavailability that is allowed then.
    fn required_service(&self, turn: &StoreTurn<'_>) -> (TimeWindow, Duration) {
        let times = turn.times;
        match turn.targets.loss {
            // The first member that returns restores the quorum.
            _ if turn.lacks_quorum() => {
                (TimeWindow { from_us: times.first_healed_us, to_us: turn.served_us }, self.budget.restore)
            }
            Loss::Replacement => {
                let within = self.ctx().overlay_contract().contract.steady_state.within.0;
                (TimeWindow { from_us: times.injected_us, to_us: turn.served_us }, within)
            }
            _ => (TimeWindow { from_us: times.injected_us, to_us: times.observed_us }, self.budget.resume),
        }
    }

    fn check_served_again(&self, histories: &Histories, turn: &StoreTurn<'_>) {
        let (window, limit) = self.required_service(turn);
        let is_failover = turn.has(StepCheck::ReplicaTakeover);
        let metric = Some(if is_failover { names::FAILOVER_TIME } else { names::LONGEST_UNAVAILABILITY });
        let check = self.check(SERVED_AFTER_FAULT, turn);
        let client = self.client();
        let shards = lost_shards(histories, client, turn);
        let store_checks = match driver::for_store(self.members.store).model() {
            Model::Messages => vec![
                (
                    check.clone().about(Subject::Publishers),
                    Some(vec![OperationGroup::Stream(histories.stream.clone())]),
                ),
                (
                    check.clone().about(Subject::Consumer),
                    Some(vec![OperationGroup::Consumer(histories.stream.clone())]),
                ),
            ],
            // Messages may be lost while a server is down. The judge checks the application and the proxies.
            Model::Deliveries => vec![],
            _ if shards.is_some() => {
                vec![(check.named(SHARD_SERVED).about(Subject::pod(turn.targets.victims.join(", "))), shards)]
            }
            _ => vec![(check.clone().about(Subject::client(client)), None)],
        };
        for (check, groups) in store_checks {
            checks::served(self.ctx(), histories, check, Served { client, groups, window, limit, metric });
        }
        for (client, limit) in self.dependents() {
            let served = Served { client, groups: None, window, limit, metric };
            checks::served(self.ctx(), histories, check.clone().about(Subject::client(client)), served);
        }
    }

    fn check_returned(&self, histories: &Histories, turn: &StoreTurn<'_>) {
        let input = Returned {
            check: self.check(PRIMARY_RETURNS, turn),
            client: self.client().to_owned(),
            replicated_us: self.replicated_us,
            is_cache: self.members.pods().iter().all(|pod| pvcs_of(pod).is_empty()),
        };
        histories.check(self.ctx(), input);
    }
}

/// The time in which the fault was proven to be in place.
fn in_effect(turn: &StoreTurn<'_>) -> TimeWindow {
    TimeWindow { from_us: turn.times.effective_us, to_us: turn.times.observed_us }
}

/// The operations on the shards whose primary was lost; `None` if there are none. In a client's history, a shard is
/// identified by the `host:port` of its original primary.
fn lost_shards(histories: &Histories, client: &str, turn: &StoreTurn<'_>) -> Option<Vec<OperationGroup>> {
    let hit = turn
        .targets
        .before
        .groups
        .iter()
        .filter(|group| group.primaries().iter().any(|pod| turn.targets.lost.contains(pod)));
    let hosts = hit.flat_map(|group| if let Holds::Shard { hosts, .. } = &group.holds { &hosts[..] } else { &[] });
    let hosts: Vec<&String> = hosts.collect();
    let is_lost = |address: &str| {
        hosts.iter().any(|host| address.rsplit_once(':').is_some_and(|(shard_host, _)| shard_host == *host))
    };
    let groups = histories.groups(client, |group| matches!(group, OperationGroup::Shard(first) if is_lost(first)));
    Some(groups).filter(|groups| !groups.is_empty())
}
