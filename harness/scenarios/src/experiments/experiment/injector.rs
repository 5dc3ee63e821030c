//! Injects and heals the faults of one step when its timeline says so, and records them.

use super::actions::lacking;
use super::running::RunningExperiment;
use super::selection::Selection;
use super::stage::Stage;
use super::{roles, settling, work};
use crate::experiments::drain::member_down::await_absence;
use crate::experiments::schedule::timeline::Injector;
use crate::experiments::schedule::{Condition, Step};
use async_trait::async_trait;
use futures::future::join_all;
use gauntlet_checks::experiment::recording::{Call, InjectedFault};
use gauntlet_checks::experiment::terms::Terms;
use gauntlet_cluster::clock::now_us;
use gauntlet_cluster::poll::NotYet;
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{not_yet, ready, running};
use gauntlet_engine::ScenarioContext;
use gauntlet_engine::experiment::Ongoing;
use gauntlet_faults::kind::{Chosen, Injection, Site, Work};
use gauntlet_faults::kinds::calls::CallsAre;
use gauntlet_faults::kinds::damage_files::DamageStays;
use gauntlet_faults::victims::{self, without_namespace};
use gauntlet_faults::{Fault, rollout_history};
use gauntlet_findings::{Error, findings};
use gauntlet_model::proposal::flow;
use gauntlet_recording::{Check, Proof, Subject};
use kube::ResourceExt;
use parking_lot::{Mutex, MutexGuard};
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};

findings! {
    DamageMayBeUnread = "damage-may-be-unread"
        => "the member is ready despite the damaged files, and other members may have answered the clients' reads";
    ConditionNotMet { message: String } = "condition-not-met"
        => format!("a condition of the schedule was never met: {message}");
}

/// The injected faults that make up one fault of a schedule, such as one crash for each targeted pod.
type Parts = Vec<Ongoing>;

pub(super) struct LiveInjector<'a> {
    experiment: &'a RunningExperiment<'a>,
    step: &'a Step,
    selection: &'a Selection<'a>,
    stage: Stage<'a>,
    terms: &'a Terms,
    /// The step's check of the steady state.
    check: Check,
    /// The primaries at the start of the step, for the workloads in which a fault waits for a new primary.
    primaries: BTreeMap<&'a str, Vec<String>>,
    /// The injected parts of each fault, by the index of the fault.
    parts: Vec<tokio::sync::Mutex<Parts>>,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    work: BTreeMap<usize, Work>,
    rolled_back: BTreeMap<usize, Vec<(String, String)>>,
    /// The indexes of the drain faults that a PDB has blocked, or that have finished.
    stalled: BTreeSet<usize>,
    has_failed: bool,
    /// Why a fault has found no target.
    target_error: Option<Error>,
    /// The index of each injected fault in the recording, by its index in the step.
    recorded: BTreeMap<usize, usize>,
}

impl<'a> LiveInjector<'a> {
    pub async fn new(
        selection: &'a Selection<'a>,
        stage: Stage<'a>,
        terms: &'a Terms,
        check: Check,
    ) -> Result<Self, Error> {
        let Selection { experiment, step, .. } = *selection;
        let conditions: Vec<&Condition> = step.faults.iter().flat_map(|timed| timed.conditions()).collect();
        let mut primaries = BTreeMap::new();
        for condition in conditions {
            let Condition::NewPrimary(name) = condition else { continue };
            let found = roles::primaries(experiment, &victims::workload(experiment.ctx, name)?).await;
            primaries.insert(name.as_str(), found.map_err(|NotYet(why)| Error::harness(why))?);
        }
        let parts = step.faults.iter().map(|_| tokio::sync::Mutex::default()).collect();
        Ok(Self { experiment, step, selection, stage, terms, check, primaries, parts, state: Mutex::default() })
    }

    /// When each injection began, by the index of the fault.
    pub fn injections_us(&self) -> BTreeMap<usize, u64> {
        let injected: Vec<usize> = self.state().recorded.keys().copied().collect();
        injected.into_iter().filter_map(|index| Some((index, self.record(index, |fault| fault.injected_us)?))).collect()
    }

    /// The error of a fault that found no target after an earlier fault of the step had been injected.
    pub fn target_error(&self) -> Option<Error> {
        self.state().target_error.clone()
    }

    /// Whether the steady-state check failed during a wait for pods.
    pub fn has_failed(&self) -> bool {
        self.state().has_failed
    }

    fn state(&self) -> MutexGuard<'_, State> {
        self.state.lock()
    }

    /// Reads or changes the record of a fault; `None` unless the fault was injected.
    fn record<T>(&self, index: usize, change: impl FnOnce(&mut InjectedFault) -> T) -> Option<T> {
        let recorded = *self.state().recorded.get(&index)?;
        Some(self.experiment.recorder.write(|recording| change(&mut recording.faults[recorded])))
    }

    fn is_ready(&self, name: &str, snapshot: &Snapshot) -> Result<(), NotYet> {
        let workload = victims::workload(self.experiment.ctx, name)?;
        lacking(&workload, snapshot).map(NotYet).map_or(Ok(()), Err)
    }

    /// Waits until this fault is healed and the containers of its pods run, so that their restart back-off does not
    /// count as drain time.
    async fn await_restart(&self, fault: Option<usize>) {
        let Some(index) = fault else { return };
        let ctx = self.experiment.ctx;
        let victims = self.selection.victims(index);
        let have_started = async || {
            let snapshot = ctx.view().snapshot();
            let hit = snapshot.pods.iter().filter(|pod| victims.iter().any(|victim| victim.pod.uid() == pod.uid()));
            let all_run = hit.flat_map(|pod| running::statuses(pod)).all(ready::is_running);
            if all_run && self.selection.is_released(index) { Ok(()) } else { Err("a container is down") }
        };
        // Ignore a timeout: the drain will show the consequences of a container that does not start.
        let _ = ctx.poll_until("the crashed containers to run again", self.terms.recovers_within, have_started).await;
    }

    async fn holds(&self, condition: &Condition) -> Result<(), NotYet> {
        let ctx = self.experiment.ctx;
        let other = condition.fault().and_then(|id| self.step.position(id));
        if let Some(other) = other.filter(|_| matches!(condition, Condition::Stalled(_))) {
            return if self.state().stalled.contains(&other) { Ok(()) } else { Err(not_yet!("it still evicts pods")) };
        }
        if let Some(other) = other {
            let victims = self.selection.victims(other);
            return await_absence(ctx, &victims.into_iter().map(|victim| victim.pod).collect::<Vec<_>>()).await;
        }
        let Some(name) = condition.workload() else { return Ok(()) };
        let workload = victims::workload(ctx, name)?;
        let Some(before) = self.primaries.get(name).filter(|_| matches!(condition, Condition::NewPrimary(_))) else {
            return self.is_ready(name, &ctx.view().snapshot());
        };
        let now = roles::primaries(self.experiment, &workload).await?;
        if now.iter().all(|pod| before.contains(pod)) { Err(not_yet!("no other member is a primary")) } else { Ok(()) }
    }
}

#[async_trait]
impl Injector for LiveInjector<'_> {
    async fn resolve_targets(&self, index: usize) -> Result<bool, Error> {
        let resolved = self.selection.resolve(index).await;
        let mut state = self.state();
        match resolved {
            Ok(_) => return Ok(true),
            // The target's pods may be missing because the system has not recovered from an earlier fault. Keep the
            // error until the recovery has been checked.
            Err(error) if !state.recorded.is_empty() => state.target_error = Some(error),
            Err(error) => return Err(error),
        }
        Ok(false)
    }

    async fn inject(&self, index: usize) -> Result<(), Error> {
        let ctx = self.experiment.ctx;
        let resolved = self.selection.resolve(index).await?;
        let fault = &self.step.faults[index].fault;
        let site = Site { ctx, runner: self.experiment, chosen: &resolved };
        let Injection { parts, work, rolled_back } = fault.prepare(site).await?;
        self.state().rolled_back.insert(index, rolled_back);
        self.state().work.extend(work.map(|work| (index, work)));
        ctx.save_endangered_logs(&parts).await;
        self.experiment.recorder.sample_cluster();
        let recorded = self.experiment.recorder.write(|recording| {
            recording.faults.push(injected(fault, &resolved));
            recording.faults.len() - 1
        });
        self.state().recorded.insert(index, recorded);
        for part in parts {
            let ongoing = ctx.inject(part, self.experiment.control.clone()).await?;
            self.parts[index].lock().await.push(ongoing);
        }
        Ok(())
    }

    async fn prove_effect(&self, index: usize) -> bool {
        let mut parts = self.parts[index].lock().await;
        let proofs: Vec<_> = parts.iter_mut().map(|part| self.experiment.ctx.prove_effect(part)).collect();
        join_all(proofs).await;
        self.record(index, |fault| fault.effective_us = now_us());
        let took_effect = parts.iter().all(Ongoing::took_effect);
        if !took_effect {
            self.state().rolled_back.remove(&index);
        }
        took_effect
    }

    async fn complete(&self, index: usize) -> Result<bool, Error> {
        let Some(work) = self.state().work.remove(&index) else { return Ok(true) };
        let stalled_condition = self.step.faults[index].timing.id.clone().map(Condition::Stalled);
        if self
            .step
            .faults
            .iter()
            .flat_map(|timed| timed.conditions())
            .any(|awaited| Some(awaited) == stalled_condition.as_ref())
        {
            work::until_refused(&work, self.experiment, self.terms).await?;
            self.state().stalled.insert(index);
            let fault_ended_by_stall =
                self.step.faults.iter().position(|timed| timed.timing.until == stalled_condition);
            self.await_restart(fault_ended_by_stall).await;
        }
        work::complete(work, self.stage, self.terms, &self.check).await
    }

    async fn heal(&self, index: usize) -> Result<(), Error> {
        let rolled_back = self.state().rolled_back.remove(&index);
        for (namespace, name) in rolled_back.into_iter().flatten() {
            let obstacle = rollout_history::roll_back(self.experiment.ctx.access(), &namespace, &name).await?;
            self.stage.observe(|observed| observed.rollbacks.push((name, obstacle)));
        }
        self.record(index, |fault| fault.healing_us = Some(now_us()));
        for part in self.parts[index].lock().await.iter_mut() {
            self.experiment.ctx.heal(part).await?;
        }
        self.selection.release(index);
        Ok(())
    }

    async fn prove_healing(&self, index: usize) {
        let mut proofs = Vec::new();
        for part in std::mem::take(&mut *self.parts[index].lock().await) {
            proofs.push(async move {
                let proof = self.experiment.ctx.prove_healing(part).await;
                record_kept_damage(self.experiment.ctx, &proof);
                self.record(index, |fault| *fault.healed_us.get_or_insert_with(now_us));
            });
        }
        join_all(proofs).await;
    }

    async fn settle(&self, index: usize) -> Result<(), Error> {
        let Some(fault) = self.record(index, |fault| fault.clone()) else { return Ok(()) };
        let settled = settling::of_fault(self.stage, &fault);
        let Some(at_most) = self.step.faults[index].timing.at_most else { return settled.await };
        tokio::time::timeout(at_most.0, settled).await.unwrap_or_else(|_| {
            let message = format!("the deployment had not settled after {at_most}");
            self.experiment.ctx.remark(ConditionNotMet { message });
            Ok(())
        })
    }

    async fn await_condition(&self, index: usize, condition: &Condition) -> bool {
        let ctx = self.experiment.ctx;
        let at_most = self.step.faults[index].timing.at_most;
        let within = at_most.unwrap_or(ctx.overlay_contract().contract.steady_state.within).0;
        let what = flow(&json!(condition));
        let waited = match condition {
            Condition::Ready(name) if at_most.is_none() => {
                ctx.await_recovery(&what, within, |snapshot| self.is_ready(name, snapshot)).await
            }
            _ => ctx.poll_until(&what, within, || self.holds(condition)).await,
        };
        let Err(late) = waited else { return true };
        // If no fault keeps pods down, they have had the full steady-state timeout to become ready.
        let had_full_timeout = at_most.is_none() && self.step.faults.iter().all(|timed| !timed.fault.lasts());
        match condition {
            Condition::Ready(name) if had_full_timeout => {
                ctx.check_step(&self.check.clone().about(Subject::workload(name)), Err(late.finding(None)));
                self.state().has_failed = true;
            }
            _ => ctx.remark(ConditionNotMet { message: late.to_string() }),
        }
        // After a timeout of `unready`, the next fault begins anyway. The remark says that the cluster had not noticed
        // the earlier fault.
        matches!(condition, Condition::Unready(_))
    }
}

/// The record of a fault that is injected now.
fn injected(fault: &Fault, resolved: &Chosen) -> InjectedFault {
    let shape = fault.shape();
    let mut calls = Vec::new();
    if let Fault::Calls(written) = fault {
        calls.extend(written.pairs().map(|(from, to)| Call {
            caller: without_namespace(from).to_owned(),
            callee: without_namespace(to).to_owned(),
            situation: written.situation_with(&[]),
            is_unanswered: matches!(written.are, CallsAre::Unanswered),
        }));
    }
    let targets = if let Fault::RenewCertificate(secret) = fault { vec![secret.0.as_str()] } else { fault.workloads() };
    let named = fault.workloads().into_iter().map(without_namespace);
    let mut workloads: Vec<String> = named.map(str::to_owned).collect();
    for victim in &resolved.victims {
        if !workloads.contains(&victim.workload.name) {
            workloads.push(victim.workload.name.clone());
        }
    }
    let injected_us = now_us();
    InjectedFault {
        effect: shape.effect,
        lasts: fault.lasts(),
        hits_majority: shape.hits_majority,
        victims: resolved.victims.iter().filter_map(|victim| victim.pod.uid()).collect(),
        nodes: resolved.nodes.clone(),
        workloads,
        targets: targets.into_iter().map(str::to_owned).collect(),
        calls,
        injected_us,
        effective_us: injected_us,
        healing_us: None,
        healed_us: None,
    }
}

/// Records a gap in test coverage if a member still has its damaged files after the fault was healed. The clients may
/// never have read the damaged data.
fn record_kept_damage(ctx: &ScenarioContext, healing: &Proof) {
    if let Proof::Shown(finding) = healing
        && let Some(DamageStays { pod }) = finding.read()
    {
        ctx.record_gap(Subject::entry(format!("the content of the damaged files of {pod}")), DamageMayBeUnread.into());
    }
}
