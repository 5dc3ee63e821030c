//! Injects, observes and heals the faults of a scenario. Gauntlet verifies that each fault took effect and that it was
//! healed, and records that evidence as a *proof*.

use crate::bus::now_ms;
use crate::context::ScenarioContext;
use futures::StreamExt;
use gauntlet_cluster::clock::now_us;
use gauntlet_faults::Injected;
use gauntlet_faults::disturbance::Disturbance;
use gauntlet_findings::Error;
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_recording::Proof;
use gauntlet_recording::event::{Event, Phase};
use gauntlet_recording::verdict::{Control, FaultId, FaultRecord};
use std::sync::Arc;
use std::sync::atomic::Ordering;

impl ScenarioContext {
    /// Injects a fault, runs `observe` while it is active, and heals it. Returns `None` if the fault had no effect;
    /// there is then nothing to observe, and the verdict is inconclusive. The system may still be recovering when this
    /// returns.
    ///
    /// `observe` may call this again to add a fault, which is healed before this one.
    ///
    /// # Errors
    /// The fault could not be injected or healed, or `observe` failed. The engine heals what is left.
    pub async fn with_fault<T>(
        &self,
        fault: impl Disturbance + 'static,
        control: &Control,
        observe: impl Future<Output = Result<T, Error>> + Send,
    ) -> Result<Option<T>, Error> {
        self.with_faults(vec![fault], control, observe).await
    }

    /// As [`ScenarioContext::with_fault`], with several faults at once.
    pub async fn with_faults<T>(
        &self,
        faults: Vec<impl Disturbance + 'static>,
        control: &Control,
        observe: impl Future<Output = Result<T, Error>> + Send,
    ) -> Result<Option<T>, Error> {
        let faults: Vec<_> = faults.into_iter().map(|fault| Arc::new(fault) as Arc<dyn Disturbance>).collect();
        self.save_endangered_logs(&faults).await;
        self.phase(Phase::Inject);
        let mut ongoing = Vec::new();
        for fault in faults {
            let mut injected = self.inject(fault, control.clone()).await?;
            self.prove_effect(&mut injected).await;
            ongoing.push(injected);
        }
        let mut observed = None;
        if ongoing.iter().all(Ongoing::took_effect) {
            self.phase(Phase::Observe);
            observed = Some(Box::pin(observe).await?);
        }
        self.phase(Phase::Heal);
        for mut fault in ongoing {
            self.heal(&mut fault).await?;
            self.prove_healing(fault).await;
        }
        self.phase(Phase::Recovery);
        Ok(observed)
    }

    /// Saves the logs of the pods that these faults may destroy.
    pub async fn save_endangered_logs(&self, faults: &[Arc<dyn Disturbance>]) {
        const AT_ONCE: usize = 8;
        let snapshot = self.view().snapshot();
        let mut saves = Vec::new();
        for pod in self.workloads.iter().flat_map(|workload| workload.pods(&snapshot)) {
            if faults.iter().any(|fault| fault.may_lose_logs(pod)) {
                saves.push(self.diagnostics.save_pod_logs(self.access(), pod));
            }
        }
        futures::stream::iter(saves).buffer_unordered(AT_ONCE).collect::<()>().await;
    }

    /// Checks that nothing changed unexpectedly before the first fault, and marks the system as disturbed. From now on,
    /// a fault may be the reason why a pod restarts or is replaced.
    async fn end_undisturbed(&self) {
        self.check_undisturbed().await;
        self.faults.is_disturbed.store(true, Ordering::Relaxed);
    }

    /// Writes a fault to the journal and injects it. The verdict is inconclusive unless the fault's effect and its
    /// healing are proven.
    pub async fn inject(&self, disturbance: Arc<dyn Disturbance>, control: Control) -> Result<Ongoing, Error> {
        self.end_undisturbed().await;

        self.faults.injected.lock().push(disturbance.clone());
        let scenario = self.name.clone();
        let description = disturbance.description();
        let snapshot = self.view().snapshot();
        let (index, id) = self.observe(|observations| {
            self.intervals().begin(disturbance.as_ref(), &self.current_workloads(), &snapshot, now_us());
            let index = observations.faults.len();
            let id = FaultId::new(disturbance.kind(), index + 1);
            observations
                .faults
                .push(FaultRecord { at_ms: now_ms(), ..FaultRecord::new(id.clone(), description.clone(), control) });
            (index, id)
        });
        self.emitter.emit(Event::FaultInjecting { scenario, fault: id.clone(), description });
        let injected = Injected::new(&self.fault_context, disturbance).await?;
        Ok(Ongoing { injected, index, id, took_effect: false, healing: TimeWindow { from_us: 0, to_us: 0 } })
    }

    /// Waits for the proof of a fault's effect, and records it.
    pub async fn prove_effect(&self, ongoing: &mut Ongoing) {
        let proof = ongoing.injected.prove_effect().await;
        ongoing.took_effect = proof.is_shown();
        self.intervals().set_effective(ongoing.index, now_us());
        self.record_intervals();

        self.observe(|observations| observations.faults[ongoing.index].effect = proof.clone());
        self.emitter.emit(Event::FaultProven { scenario: self.name.clone(), fault: ongoing.id.clone(), proof });
    }

    /// Heals a fault.
    pub async fn heal(&self, ongoing: &mut Ongoing) -> Result<(), Error> {
        self.diagnostics.before_healing(self.cluster()).await;
        self.observe(|observations| observations.faults[ongoing.index].healing_ms = Some(now_ms()));
        let from_us = now_us();
        ongoing.injected.heal().await?;
        ongoing.healing = TimeWindow { from_us, to_us: now_us() };
        Ok(())
    }

    /// Waits for the proof that a fault is healed, and records it. If the caller delayed the proof, the delay is not
    /// added to the fault's interval.
    pub async fn prove_healing(&self, ongoing: Ongoing) -> Proof {
        let began_us = now_us();
        let proof = ongoing.injected.prove_healing().await;
        self.intervals().set_healed(ongoing.index, ongoing.healing.widened(0, now_us().saturating_sub(began_us)));
        self.observe(|observations| observations.faults[ongoing.index].healed = proof.clone());
        self.emitter.emit(Event::FaultHealed { scenario: self.name.clone(), fault: ongoing.id, proof: proof.clone() });
        proof
    }
}

/// An injected fault, and its index in the scenario's list of fault records.
#[must_use = "the fault stays until it is healed"]
pub struct Ongoing {
    injected: Injected,
    index: usize,
    id: FaultId,
    took_effect: bool,
    healing: TimeWindow,
}

impl Ongoing {
    pub fn took_effect(&self) -> bool {
        self.took_effect
    }
}
