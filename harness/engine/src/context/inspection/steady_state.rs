//! Waits for the steady state of the deployment, and records whether it was reached in time.

use super::InspectionContext;
use crate::evidence::marked;
use crate::histories::ClientHistories;
use gauntlet_checks::disruption::{SteadyState, UnmetCondition};
use gauntlet_checks::kinds::STEADY_STATE;
use gauntlet_cluster::clock::now_us;
use gauntlet_cluster::poll::{NotYet, TimedOut};
use gauntlet_cluster::ready;
use gauntlet_cluster::startup::unmet_conditions;
use gauntlet_cluster::view::Snapshot;
use gauntlet_findings::Error;
use gauntlet_findings::duration::micros;
use gauntlet_recording::Check;
use std::time::Duration;

impl InspectionContext {
    /// Waits until everything that was deployed is up.
    ///
    /// # Errors
    /// The conditions still unmet at the deadline, or a Job that has failed permanently.
    pub(crate) async fn steady_state(&self, deadline: Duration) -> Result<(), Error> {
        self.wait_for_steady_state(deadline).await.map_err(|late| Error::harness(late.to_string()))?
    }

    /// Waits for the steady state, and returns a timeout as a separate error so that the caller can record it as a
    /// result. The inner result is an error if a Job has failed, so that the steady state can never be reached.
    ///
    /// # Errors
    /// The deadline passed.
    pub async fn wait_for_steady_state(&self, deadline: Duration) -> Result<Result<(), Error>, TimedOut<NotYet>> {
        let workloads = self.long_running_workloads();
        let condition = |snapshot: &Snapshot| match unmet_conditions(&workloads, snapshot, ready::now()) {
            unmet if unmet.is_empty() => Ok(None),
            unmet => match workloads.iter().find(|workload| workload.has_failed(snapshot)) {
                Some(job) => Ok(Some(job.name.clone())),
                None => Err(NotYet(unmet.join("; "))),
            },
        };
        Ok(match self.await_recovery("the steady state", deadline, condition).await? {
            None => Ok(()),
            Some(job) => Err(Error::harness(format!("there will be no steady state: the job {job} has failed"))),
        })
    }

    /// Waits until the system is in its steady state, and records whether it got there in time. The result always has
    /// the kind [`STEADY_STATE`], regardless of the kind of `check`.
    pub async fn check_steady_state(&self, check: &Check, within: Duration) -> bool {
        let workloads = self.long_running_workloads();
        let unmet = |snapshot: &Snapshot| unmet_conditions(&workloads, snapshot, ready::now());
        self.check_until(check.named(STEADY_STATE), "the steady state", within, unmet).await
    }

    /// Waits until no condition is unmet, and records whether that happened in time.
    pub async fn check_until(
        &self,
        check: Check,
        what: &str,
        within: Duration,
        unmet: impl Fn(&Snapshot) -> Vec<String> + Send + Sync,
    ) -> bool {
        let from_us = now_us();
        let mut seen: Vec<UnmetCondition> = Vec::new();
        let condition = |snapshot: &Snapshot| {
            let what = unmet(snapshot).join("; ");
            if seen.last().is_none_or(|last| last.what != what) {
                seen.push(UnmetCondition { at_us: now_us(), what: what.clone() });
            }
            if what.is_empty() { Ok(()) } else { Err(NotYet(what)) }
        };
        let met = self.await_recovery(what, within, condition).await;
        let limit_us = micros(met.as_ref().err().map_or(within, |late| late.after));
        let mut unready = Vec::new();
        if met.is_err() {
            let snapshot = self.view().snapshot();
            let pods = self.workloads.iter().flat_map(|workload| workload.pods(&snapshot));
            let staying = pods.filter(|pod| pod.metadata.deletion_timestamp.is_none() && !ready::is_finished(pod));
            unready.extend(staying.filter(|pod| !ready::is_ready(pod)).cloned());
        }
        let symptoms = self.evidence(&unready).await.symptoms;
        let checked = self.judge(&ClientHistories::new(), &SteadyState { check, from_us, limit_us, seen });
        checked.results.into_iter().for_each(|result| self.record(marked(result, &symptoms)));
        met.is_ok()
    }
}
