//! The checks of a store's status during the fault of a step, and after it.

use super::{StoreChecks, StoreTurn};
use crate::experiments::experiment::running::RunningExperiment;
use crate::experiments::schedule::{Loss, StepCheck};
use gauntlet_checks::kinds::SLOTS_SERVED;
use gauntlet_checks::status::{
    Condition, MEMBERS_CATCH_UP, ONE_PRIMARY, PRIMARY_REJOINS, PRIMARY_RETURNS, REPLICA_TAKEOVER, REPLICAS_CURRENT,
    REPLICAS_IN_SYNC, SENTINEL_QUORUM, State, StatusCheck,
};
use gauntlet_cluster::view::Snapshot;
use gauntlet_findings::findings;
use gauntlet_recording::status::{Group, Holds, Sample};
use gauntlet_recording::{Check, CheckKind, Subject};
use gauntlet_stores::driver::replicated;
use gauntlet_stores::driver::tolerance::FAILS_OVER_WITHIN;
use gauntlet_stores::driver::watch::{self, IN_SYNC_WITHIN, expect};
use kube::ResourceExt;
use std::convert::Infallible;
use std::time::Duration;
use tokio::time::{Instant, sleep_until};

findings! {
    NoManager { store: String } = "no-manager"
        => format!("not tested: a failover of {store}, since Gauntlet found nothing that promotes a replica");
    NoSuccessor { primary: String, store: String } = "no-successor"
        => format!("no other member of {store} took over from {primary}, so the fault tested no change of the primary");
}

/// How long the members of a sharded store may take to learn that a replica was promoted. The promoted member
/// broadcasts this at once.
const GOSSIP_DELAY: Duration = Duration::from_secs(3);

const SAMPLE_INTERVAL: Duration = Duration::from_secs(1);

/// How long a fault continues after the old primary should have stopped accepting writes. This gives clients time to
/// notice if the old primary still accepts them.
const BEYOND_LIMIT: Duration = Duration::from_secs(5);

impl StoreChecks<'_> {
    /// The checks of the status while the fault is in place.
    pub(super) async fn watch_members(&self, experiment: &RunningExperiment<'_>, turn: &mut StoreTurn<'_>) {
        let began = Instant::now();
        if turn.has(StepCheck::ReplicaTakeover) {
            self.check_takeover(experiment, turn).await;
        }
        if turn.has(StepCheck::OnePrimary) && turn.targets.loss != Loss::Member {
            self.provoke_second_primary(experiment, turn, began).await;
        }
        if turn.has(StepCheck::SentinelQuorum) {
            self.check_sentinels(experiment, turn, Condition::SentinelsWithoutQuorum).await;
        }
    }

    /// Checks the store's status once the fault is healed, and returns whether the checks passed. `primary-rejoins` is
    /// skipped if no other member became the primary.
    pub(super) async fn check_return(&self, experiment: &RunningExperiment<'_>, turn: &mut StoreTurn<'_>) -> bool {
        let mut have_passed = true;
        for check in turn.checks.clone() {
            have_passed &= match check {
                StepCheck::PrimaryRejoins if !turn.lacks_successor => self.check_rejoins(experiment, turn).await,
                StepCheck::OnePrimary if turn.targets.loss != Loss::Member => {
                    self.check_one_primary(experiment, turn).await
                }
                StepCheck::PrimaryReturns => self.await_primary(experiment, turn).await,
                StepCheck::SentinelQuorum => self.check_sentinels(experiment, turn, Condition::SentinelsAgree).await,
                StepCheck::MembersCatchUp => self.check_catch_up(experiment, turn).await,
                _ => true,
            };
        }
        have_passed
    }

    /// Checks the status after the recovery. Returns whether the checks passed and the store has recovered.
    pub(super) async fn check_end(
        &self,
        experiment: &RunningExperiment<'_>,
        turn: &StoreTurn<'_>,
        has_recovered: bool,
    ) -> bool {
        let is_due = turn.has(StepCheck::OnePrimary) && turn.targets.loss == Loss::Member;
        let has_one_primary = !is_due || self.check_one_primary(experiment, turn).await;
        let expected = expect(self.check(REPLICAS_IN_SYNC, turn), Condition::WritesArrive, IN_SYNC_WITHIN);
        let is_healthy_again = has_recovered && has_one_primary;
        is_healthy_again && (!turn.has(StepCheck::ReplicasInSync) || self.question(experiment).judge(expected).await)
    }

    /// Samples the store's status until the future is dropped. Takes no samples unless the step checks `one-primary`
    /// and members report their start times, which are needed to show that two primaries have overlapped.
    pub(super) async fn sample_primaries(
        &self,
        experiment: &RunningExperiment<'_>,
        turn: &StoreTurn<'_>,
        samples: &mut Vec<Sample>,
    ) -> Infallible {
        let can_show_overlap =
            turn.targets.before.loaded().flat_map(|group| &group.members).any(|member| member.started.is_some());
        while can_show_overlap && turn.has(StepCheck::OnePrimary) {
            samples.push(self.question(experiment).without(turn.targets.silent()).sample().await);
            tokio::time::sleep(SAMPLE_INTERVAL).await;
        }
        std::future::pending().await
    }

    /// A check that is about the pod that the step hits.
    fn of_victim(&self, kind: CheckKind, turn: &StoreTurn<'_>) -> Check {
        self.check(kind, turn).about(Subject::pod(turn.targets.victims.join(", ")))
    }

    /// Waits until the groups that have lost their primary have another one.
    async fn await_successor(
        &self,
        experiment: &RunningExperiment<'_>,
        turn: &mut StoreTurn<'_>,
        wait_limit: Duration,
    ) -> StatusCheck {
        let lost = turn.targets.lost.clone();
        let is_hit = |group: &&Group| group.primaries().iter().any(|primary| lost.contains(primary));
        let groups = turn.targets.before.loaded().filter(is_hit).map(|group| group.name.clone()).collect();
        let condition = Condition::Takeover { groups, lost };
        let expected = expect(self.of_victim(REPLICA_TAKEOVER, turn), condition, self.budget.resume);
        let expected = StatusCheck { from_us: turn.times.injected_us, ..expected };
        let sampled = self.question(experiment).without(turn.targets.silent()).wait(expected, wait_limit).await;
        turn.samples.extend(sampled.samples.clone());
        turn.lacks_successor = sampled.decide().state != State::Met;
        sampled
    }

    /// Checks that a replica takes over. The wait exceeds the time limit, to tell a late takeover from none at all.
    async fn check_takeover(&self, experiment: &RunningExperiment<'_>, turn: &mut StoreTurn<'_>) {
        watch::record(self.ctx(), self.await_successor(experiment, turn, self.budget.resume * 2).await);
        if turn.targets.before.slots.is_some() {
            let condition = Condition::SlotsServed { lost: turn.targets.lost.clone(), obstacle: None };
            let expected = expect(self.of_victim(SLOTS_SERVED, turn), condition, GOSSIP_DELAY);
            self.question(experiment).without(turn.targets.silent()).judge(expected).await;
        }
    }

    /// Keeps the fault in place until a new primary exists, and until the store's settings say that the old primary
    /// must have stopped accepting writes. If the store has no such setting, finding two primaries is only a warning.
    async fn provoke_second_primary(
        &self,
        experiment: &RunningExperiment<'_>,
        turn: &mut StoreTurn<'_>,
        began: Instant,
    ) {
        let store = &self.members.store.name.value;
        if !turn.has(StepCheck::ReplicaTakeover) {
            self.await_successor(experiment, turn, FAILS_OVER_WITHIN).await;
        }
        if turn.lacks_successor {
            self.ctx().remark(NoSuccessor { primary: turn.targets.victims.join(", "), store: store.clone() });
        }
        let is_reachable = turn.targets.loss == Loss::FromPeers;
        let limit = experiment.fleet.surveyed(store).and_then(|status| status.settings.acknowledges_alone_for);
        let limit_ends = began + limit.filter(|_| is_reachable).unwrap_or_default();
        sleep_until(limit_ends.max(Instant::now()) + BEYOND_LIMIT).await;
        if is_reachable && limit.is_none() {
            let expected = expect(self.check(ONE_PRIMARY, turn), Condition::NoSecondPrimary, Duration::ZERO);
            self.question(experiment).judge(expected).await;
        }
    }

    async fn check_rejoins(&self, experiment: &RunningExperiment<'_>, turn: &mut StoreTurn<'_>) -> bool {
        let within = replicated::rejoins_within(self.ctx().overlay_contract(), self.members.store);
        let condition = Condition::Rejoined(turn.targets.victims.join(", "));
        let expected = expect(self.of_victim(PRIMARY_REJOINS, turn), condition, within);
        let sampled = self.question(experiment).wait(expected, within).await;
        turn.samples.extend(sampled.samples.clone());
        watch::record(self.ctx(), sampled)
    }

    /// Checks that the store has one primary. After a partition or a freeze, two primaries are tolerated for a while,
    /// because the old primary cannot know at once that it was replaced.
    async fn check_one_primary(&self, experiment: &RunningExperiment<'_>, turn: &StoreTurn<'_>) -> bool {
        let condition = Condition::OnePrimary { throughout: turn.targets.loss == Loss::Member };
        let expected = expect(self.check(ONE_PRIMARY, turn), condition, IN_SYNC_WITHIN);
        self.question(experiment).judge(StatusCheck { samples: turn.samples.clone(), ..expected }).await
    }

    /// Waits until the store has a primary, which may be a pod with another name. The histories show whether it has
    /// kept the data.
    async fn await_primary(&self, experiment: &RunningExperiment<'_>, turn: &StoreTurn<'_>) -> bool {
        let ctx = self.ctx();
        ctx.remark(NoManager { store: self.members.store.name.value.clone() });
        let within = ctx.overlay_contract().contract.steady_state.within.0;
        let is_gone = |snapshot: &Snapshot| {
            let is_old = snapshot.pods.iter().filter_map(|pod| pod.uid()).any(|uid| turn.targets.uids.contains(&uid));
            if is_old { Err("it still exists".to_owned()) } else { Ok(()) }
        };
        let check = self.check(PRIMARY_RETURNS, turn);
        if let Err(late) = ctx.view().wait_for("the old pod to end", within, ctx.progress(), is_gone).await {
            ctx.note(late.to_string());
        }
        self.question(experiment).judge(expect(check, Condition::PrimaryAnswers, within)).await
    }

    async fn check_sentinels(
        &self,
        experiment: &RunningExperiment<'_>,
        turn: &StoreTurn<'_>,
        condition: Condition,
    ) -> bool {
        let surveyed = experiment.fleet.surveyed(&self.members.store.name);
        let within = surveyed.map_or(IN_SYNC_WITHIN, watch::sentinels_within);
        self.question(experiment).in_full().judge(expect(self.check(SENTINEL_QUORUM, turn), condition, within)).await
    }

    async fn check_catch_up(&self, experiment: &RunningExperiment<'_>, turn: &StoreTurn<'_>) -> bool {
        let has_streams = turn.targets.before.groups.iter().any(|group| group.holds == Holds::TestStream);
        let check = self.check(if has_streams { REPLICAS_CURRENT } else { MEMBERS_CATCH_UP }, turn);
        let within = replicated::rejoins_within(self.ctx().overlay_contract(), self.members.store);
        self.question(experiment).judge(expect(check, Condition::CaughtUp, within)).await
    }
}
