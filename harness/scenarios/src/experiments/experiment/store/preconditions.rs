//! The checks of a store before the first fault.

use super::StoreChecks;
use crate::experiments::experiment::running::RunningExperiment;
use crate::experiments::experiment::unjudged::noted;
use crate::experiments::schedule::Precondition;
use gauntlet_checks::status::{
    COMMITS_CONFIRMED, Condition, MEMBERS_AGREE, ONE_PRIMARY, PromisedValue, REPLICAS_IN_SYNC, SENTINEL_QUORUM,
    STREAM_REPLICAS, StatusCheck,
};
use gauntlet_findings::duration::micros;
use gauntlet_findings::findings;
use gauntlet_model::Situation;
use gauntlet_recording::status::{Holds, Status};
use gauntlet_recording::{CheckKind, Subject};
use gauntlet_stores::driver::replicated::{Detail, Question};
use gauntlet_stores::driver::watch::{self, IN_SYNC_WITHIN, expect};
use gauntlet_stores::driver::{self, Members};

findings! {
    NoApplicationStream { store: String } = "no-application-stream" => format!(
        "not tested: the replicas of the application's streams, since {store} has none in the account of the client"
    );
}

impl StoreChecks<'_> {
    /// Returns `false`, after recording a result, if the replicas do not follow their primary. This is checked before
    /// the clients start, because clients might hang on such a store, and their error would hide the real cause.
    pub async fn can_start_clients(&self) -> bool {
        let is_asked = self.entry.before.iter().any(|check| check.value == Precondition::ReplicasInSync);
        !is_asked || Question::new(self.members).is_replicating(self.promise).await
    }

    /// Returns whether the members are healthy, so that a fault can follow.
    pub async fn check_preconditions(&mut self, experiment: &RunningExperiment<'_>) -> bool {
        let status = experiment.fleet.surveyed(&self.members.store.name).cloned().unwrap_or_default();
        self.learn_budget(&status);
        for check in self.entry.before.iter().filter(|check| check.is_of_store()) {
            if !noted(self.ctx(), check.value, self.is_met(experiment, check.value, &status)).await {
                return false;
            }
        }
        true
    }

    /// Checks one precondition, and returns whether the fault can follow. A wrong setting fails its check, but does not
    /// prevent the fault.
    async fn is_met(
        &mut self,
        experiment: &RunningExperiment<'_>,
        precondition: Precondition,
        status: &Status,
    ) -> bool {
        let question = Question::new(self.members).through(&experiment.fleet);
        match precondition {
            Precondition::ReplicasInSync => {
                let sampled =
                    question.wait(self.expect(REPLICAS_IN_SYNC, Condition::WritesArrive), IN_SYNC_WITHIN).await;
                self.replicated_us = sampled.samples.iter().rev().nth(1).map_or(0, |sample| sample.asked_us);
                watch::record(self.ctx(), sampled)
            }
            Precondition::OnePrimary => {
                question.judge(self.expect(ONE_PRIMARY, Condition::OnePrimary { throughout: false })).await
            }
            Precondition::SentinelQuorum => {
                let expected = self.expect(SENTINEL_QUORUM, Condition::SentinelsToSpare);
                question
                    .in_full()
                    .judge(StatusCheck { limit_us: micros(watch::sentinels_within(status)), ..expected })
                    .await
            }
            Precondition::MembersAgree => question.judge(self.expect(MEMBERS_AGREE, Condition::MembersAgree)).await,
            Precondition::CommitsConfirmed => {
                if status.settings.confirmation.is_some() && allows_no_loss(self.members) {
                    question.judge(self.expect(COMMITS_CONFIRMED, Condition::CommitsConfirmed)).await;
                }
                true
            }
            Precondition::SettingsAsPromised => {
                self.check_settings().await;
                true
            }
            Precondition::StreamReplicas => {
                self.check_streams(question, status).await;
                true
            }
            Precondition::ReleaseAccepted | Precondition::HelmTestsPass | Precondition::SpreadOverZones => true,
        }
    }

    fn expect(&self, kind: CheckKind, condition: Condition) -> StatusCheck {
        let check = Question::new(self.members).check(kind, self.promise).when(Situation::NoFault);
        expect(check, condition, IN_SYNC_WITHIN)
    }

    async fn check_settings(&self) {
        let Members { ctx, store, workload } = self.members;
        let settings = driver::for_store(store).settings(ctx.overlay_contract(), store).into_iter();
        let promised = settings.filter_map(|setting| {
            let check = ctx.check(setting.check, setting.promise?).about(Subject::workload(&workload.name.value));
            Some(PromisedValue {
                check: check.when(Situation::NoFault),
                name: setting.name.to_owned(),
                expected: setting.expected,
                stricter: setting.stricter.map(str::to_owned),
            })
        });
        let promised: Vec<PromisedValue> = promised.collect();
        if !store.is_inferred() && !promised.is_empty() {
            let question = Question { detail: Detail::Values, ..Question::new(self.members) };
            question.judge(self.expect(REPLICAS_IN_SYNC, Condition::Values(promised))).await;
        }
    }

    async fn check_streams(&self, question: Question<'_>, status: &Status) {
        let Members { ctx, store, .. } = self.members;
        if status.groups.iter().all(|group| group.holds != Holds::Nothing) {
            return;
        }
        let promised = driver::for_store(store).test_data().streams().to_vec();
        let condition = Condition::StreamReplicas { promised, warns: store.is_inferred() };
        let promise = store.durability().map_or(self.promise, |promise| promise.as_str());
        let sampled = question
            .wait(expect(question.check(STREAM_REPLICAS, promise), condition, IN_SYNC_WITHIN), IN_SYNC_WITHIN)
            .await;
        if store.is_inferred() && sampled.decide().results.is_empty() {
            ctx.remark(NoApplicationStream { store: store.name.value.clone() });
        }
        watch::record(ctx, sampled);
    }
}

/// Whether the contract promises that a failover loses no write.
fn allows_no_loss(members: Members<'_>) -> bool {
    let objective = members.ctx.overlay_contract().failover(&members.store.name);
    objective.is_some_and(|objective| !objective.is_inferred && objective.plain_loss_percent == 0.0)
}
