//! When a store has settled after a fault on its members.

use crate::clients::client::SERVICES;
use crate::experiments::calls::probes;
use crate::experiments::experiment::stage::Stage;
use gauntlet_checks::experiment::facts::StoreFacts;
use gauntlet_checks::experiment::recording::InjectedFault;
use gauntlet_checks::experiment::store::{Hit, Loss, Watched};
use gauntlet_checks::experiment::{Reader, Undecided};
use gauntlet_checks::input::Model;
use gauntlet_checks::{REFUSALS_NEEDED, restarts};
use gauntlet_cluster::clock::now_us;
use gauntlet_findings::Error;
use gauntlet_findings::duration::{HumanDuration, micros};
use gauntlet_stores::driver::Members;
use gauntlet_stores::driver::replicated::LOST_QUORUM;
use kube::ResourceExt;
use std::time::Duration;

/// How many operations of a client must succeed to show that the client is served again.
const MIN_SUCCESSES: u64 = 30;

/// How long to keep watching after a time limit, so that what happens late is noticed.
const MARGIN: Duration = Duration::from_secs(10);

/// How long a fault continues after the old primary should have stopped accepting writes. This gives clients time to
/// notice if the old primary still accepts them.
const BEYOND_LIMIT: Duration = Duration::from_secs(5);

/// Waits for each store whose members the fault's targets name, and returns whether there is one.
pub(super) async fn settle(stage: Stage<'_>, fault: &InjectedFault) -> Result<bool, Error> {
    let mut is_of_store = false;
    for store in &stage.experiment.recorder.facts.stores {
        let lost = stage.read(|reader| {
            let hit =
                Hit::new(reader.recording, store, fault).filter(|hit| hit.is_aimed || hit.loss == Loss::Sentinels)?;
            Some((hit.loss, hit.victims.clone(), !hit.survivors.is_empty(), !hit.without_primary().is_empty()))
        });
        let Some((loss, victims, has_survivors, is_primary)) = lost else { continue };
        is_of_store = true;
        let waiting = Waiting { stage, store, fault };
        match loss {
            Loss::Sentinels => {
                waiting
                    .until("the Sentinels to lose their quorum", |watched, hit| {
                        watched.sentinels_without_quorum(hit).map(drop)
                    })
                    .await?
            }
            Loss::Quorum | Loss::FromPeers if store.votes() && has_survivors => waiting.outlast_probes().await?,
            Loss::FromClients if store.votes() && store.model == Model::Messages => {
                waiting.await_both_sides(&victims).await?
            }
            Loss::Member | Loss::Freeze | Loss::FromPeers if store.fails_over() && is_primary => {
                waiting.await_failover(loss).await?
            }
            Loss::Member | Loss::Freeze if store.outlasts_member() => waiting.await_service().await?,
            _ => {}
        }
    }
    Ok(is_of_store)
}

/// Waits until a sharded store serves all slots without the members on the lost nodes.
pub(super) async fn await_slots(stage: Stage<'_>, fault: &InjectedFault, noticed_us: u64) -> Result<(), Error> {
    let facts = &stage.experiment.recorder.facts;
    for store in facts.stores.iter().filter(|store| store.is_sharded(facts)) {
        let waiting = Waiting { stage, store, fault };
        waiting
            .until("all slots to be served", |watched, hit| watched.slots_without(hit, noticed_us).map(drop))
            .await?;
    }
    Ok(())
}

struct Waiting<'a> {
    stage: Stage<'a>,
    store: &'a StoreFacts,
    fault: &'a InjectedFault,
}

impl Waiting<'_> {
    /// Waits for a condition on the store's status. There is nothing to wait for if its members cannot be asked.
    async fn until<T: Send + Default>(
        &self,
        what: &str,
        condition: impl Fn(&Watched<'_>, &Hit<'_>) -> Result<T, Undecided> + Send + Sync,
    ) -> Result<T, Error> {
        let holds = |reader: &Reader<'_>| match Hit::new(reader.recording, self.store, self.fault) {
            Some(hit) if hit.before.is_some() => condition(&Watched::new(reader, self.store), &hit),
            _ => Ok(T::default()),
        };
        self.stage.until(what, holds).await
    }

    /// How long to wait for the clients.
    fn served_within(&self) -> Duration {
        self.store.dependents.iter().map(|(_, limit)| *limit).fold(self.store.budget.resume, Duration::max) + MARGIN
    }

    /// An application that works only with the lost member recovers as soon as that member returns, so it is awaited
    /// too.
    async fn await_service(&self) -> Result<(), Error> {
        let fleet = &self.stage.experiment.fleet;
        // The client of a broker without storage uses every server, so it cannot recover before the healing.
        if self.store.model != Model::Deliveries {
            fleet.await_writers(MIN_SUCCESSES, self.served_within()).await?;
        }
        fleet.await_application().await;
        Ok(())
    }

    /// An old primary that still runs is kept away until the store's settings say that it must refuse writes.
    async fn await_failover(&self, loss: Loss) -> Result<(), Error> {
        let has_successor = |watched: &Watched<'_>, hit: &Hit<'_>| {
            let takeover = watched.takeover(hit)?;
            watched.slots_after_takeover(hit, takeover.ended_us())?;
            Ok(takeover.is_met())
        };
        if !self.until("a replica to take over", has_successor).await? {
            self.stage.experiment.ctx.suspect(format!("no replica of {} has taken over", self.store.name));
        } else if loss != Loss::FromPeers {
            self.await_service().await?;
        }
        if loss != Loss::Member {
            let alone_for = self.store.surveyed.settings.acknowledges_alone_for.filter(|_| loss == Loss::FromPeers);
            let left_us = (self.fault.effective_us + micros(alone_for.unwrap_or_default())).saturating_sub(now_us());
            tokio::time::sleep(Duration::from_micros(left_us) + BEYOND_LIMIT).await;
        }
        Ok(())
    }

    /// The client that is pinned to a partitioned member waits a long time for each response, so it is awaited
    /// separately until it has made enough attempts.
    async fn await_both_sides(&self, victims: &[String]) -> Result<(), Error> {
        let fleet = &self.stage.experiment.fleet;
        let is_served = |client: &str| client != SERVICES && victims.iter().all(|victim| victim != client);
        let others = fleet.await_service_of(is_served, MIN_SUCCESSES, self.served_within());
        let cut_off = victims.iter().map(|pod| fleet.await_publishes(pod, REFUSALS_NEEDED, self.served_within()));
        tokio::join!(others, futures::future::join_all(cut_off)).0
    }

    /// Waits until a survivor is restarted, or until no liveness probe that depends on the quorum could still restart
    /// one. Nothing signals that a leader has noticed the loss of its quorum, so that time is included.
    async fn outlast_probes(&self) -> Result<(), Error> {
        let ctx = self.stage.experiment.ctx;
        let Some(store) = ctx.overlay_contract().stores().find(|store| store.name.value == self.store.name) else {
            return Ok(());
        };
        let members = Members::new(ctx, store)?;
        let pods = members.pods();
        let longest =
            pods.iter().filter_map(|pod| probes::liveness_fails_after(pod, members.container(&pod.name_any()))).max();
        let length = LOST_QUORUM + longest.unwrap_or_default() + MARGIN;
        ctx.note(format!("the fault lasts {}", HumanDuration(length)));
        let restarted = |reader: &Reader<'_>| {
            let survivors = Watched::new(reader, self.store).survivors(reader.now_us);
            let pods: Vec<String> = restarts::restarts(&survivors.before, &survivors.after)
                .into_iter()
                .map(|restart| restart.pod)
                .collect();
            if pods.is_empty() { Err(Undecided::Lacks("the survivors are still running".to_owned())) } else { Ok(pods) }
        };
        if let Some(pods) = self.stage.within("the liveness probes' failure threshold to pass", length, restarted).await
        {
            ctx.suspect(format!("restarted, though no fault was injected there: {}", pods.join(", ")));
        }
        Ok(())
    }
}
