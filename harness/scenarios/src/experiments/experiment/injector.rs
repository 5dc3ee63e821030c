//! Injects and heals the faults of one step when its timeline says so, and remembers which pods they hit.

use super::actions::lacking;
use super::moments::Times;
use super::roles::{self, VictimSearch};
use super::running::RunningExperiment;
use super::step_settings::StepSettings;
use crate::clients::now_us;
use crate::experiments::drain::member_down::await_absence;
use crate::experiments::fault::victims::{self, Victim};
use crate::experiments::fault::{Injection, ResolvedTargets, Site, Work, files};
use crate::experiments::schedule::timeline::Injector;
use crate::experiments::schedule::{Condition, Fault, Step, Target, Targets};
use async_trait::async_trait;
use futures::future::join_all;
use gauntlet_cluster::view::Snapshot;
use gauntlet_cluster::{ready, running};
use gauntlet_engine::experiment::Ongoing;
use gauntlet_findings::{Error, findings};
use gauntlet_model::proposal::flow;
use gauntlet_recording::{Check, Subject};
use kube::ResourceExt;
use serde_json::json;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, MutexGuard, PoisonError};

findings! {
    ConditionNotMet { message: String } = "condition-not-met"
        => format!("a condition of the schedule was never met: {message}");
}

/// The injected faults that make up one fault of a schedule, such as one crash for each targeted pod.
type Parts = Vec<Ongoing<Box<dyn gauntlet_faults::Fault>>>;

pub(super) struct LiveInjector<'a> {
    experiment: &'a RunningExperiment<'a>,
    step: &'a Step,
    number: usize,
    settings: &'a StepSettings,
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
    resolved: BTreeMap<usize, ResolvedTargets>,
    work: BTreeMap<usize, Work>,
    healed: BTreeSet<usize>,
    /// The indexes of the drain faults that a PDB has blocked, or that have finished.
    stalled: BTreeSet<usize>,
    has_failed: bool,
    /// Why a fault has found no target.
    target_error: Option<Error>,
    /// When each injection began, by the index of the fault.
    injected_us: BTreeMap<usize, u64>,
    first_healed_us: Option<u64>,
}

impl<'a> LiveInjector<'a> {
    pub async fn new(
        experiment: &'a RunningExperiment<'a>,
        step: &'a Step,
        number: usize,
        settings: &'a StepSettings,
        check: Check,
    ) -> Result<Self, Error> {
        let conditions: Vec<&Condition> = step.faults.iter().flat_map(|timed| timed.conditions()).collect();
        let mut primaries = BTreeMap::new();
        for condition in conditions {
            let Condition::NewPrimary(name) = condition else { continue };
            let found = roles::primaries(experiment, &victims::workload(experiment.ctx, name)?).await;
            primaries.insert(name.as_str(), found.map_err(Error::harness)?);
        }
        let parts = step.faults.iter().map(|_| tokio::sync::Mutex::default()).collect();
        Ok(Self { experiment, step, number, settings, check, primaries, parts, state: Mutex::default() })
    }

    /// The times of the step, with only the first injection and the first healing filled in.
    pub fn times(&self) -> Times {
        let state = self.state();
        let [injected_us, first_healed_us] =
            [state.injected_us.values().min().copied(), state.first_healed_us].map(|at| at.unwrap_or_else(now_us));
        Times { injected_us, first_healed_us, ..Times::default() }
    }

    /// When each injection began, by the index of the fault.
    pub fn injections_us(&self) -> BTreeMap<usize, u64> {
        self.state().injected_us.clone()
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
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }

    async fn resolve(&self, index: usize) -> Result<ResolvedTargets, Error> {
        let fault = &self.step.faults[index].fault;
        if matches!(fault, Fault::Calls(_)) {
            // Wait for a pod of both the caller and the callee. Proving that this fault is in effect needs a pod at
            // each end of the connection.
            for name in fault.workloads() {
                self.find(index, &Target::One(name.to_owned()).into(), &[]).await?;
            }
        }
        let victims = match (fault.pods(), self.settings.victims.get(&index)) {
            (None, _) => vec![],
            (Some(_), Some(names)) => self.named(fault, names)?,
            (Some(targets), None) => self.find(index, targets, &[]).await?,
        };
        let other_side = if let Fault::Partition(partition) = fault {
            self.find(index, &partition.from, &victims).await?
        } else {
            vec![]
        };
        ResolvedTargets::new(self.experiment.ctx, fault, victims, other_side)
    }

    /// Finds the pods with these names. Searches the fault's workloads, and the other workloads of their stores.
    fn named(&self, fault: &Fault, names: &[String]) -> Result<Vec<Victim>, Error> {
        let ctx = self.experiment.ctx;
        let mut workloads = Vec::new();
        for name in fault.workloads() {
            workloads.extend(victims::members(ctx, &victims::workload(ctx, name)?));
        }
        workloads.sort();
        workloads.dedup();
        let mut found: Vec<Victim> = workloads.iter().flat_map(|workload| victims::pods(ctx, workload)).collect();
        found.retain(|victim| names.contains(&victim.pod.name_any()));
        if found.len() < names.len() {
            return Err(Error::harness(format!("one of {} was gone before its fault", names.join(", "))));
        }
        Ok(found)
    }

    /// Finds the pods for each target. This may have to wait, because an earlier fault may have taken down the only
    /// matching pod.
    async fn find(&self, index: usize, targets: &Targets, taken: &[Victim]) -> Result<Vec<Victim>, Error> {
        let ctx = self.experiment.ctx;
        let mut found: Vec<Victim> = Vec::new();
        for target in &targets.0 {
            let written = flow(&json!(target));
            let earlier = if let Target::SamePod(id) = target { self.step.position(id) } else { None };
            let earlier = earlier.and_then(|other| Some(self.state().resolved.get(&other)?.victims.clone()));
            let is_free = |victim: &Victim| {
                self.can_hit(index, victim)
                    && taken.iter().chain(&found).all(|other| other.pod.uid() != victim.pod.uid())
            };
            let seed = ctx.seed.derive(&format!("{} {index} {written}", self.number));
            let search = VictimSearch {
                experiment: self.experiment,
                seed,
                earlier: earlier.unwrap_or_default(),
                is_free: &is_free,
            };
            let within = ctx.overlay_contract().contract.steady_state.within.0;
            let more = ctx.poll_until(&format!("the target {written}"), within, || search.find(target)).await;
            found.extend(more.map_err(|late| Error::harness(late.to_string()))?);
        }
        Ok(found)
    }

    /// Whether the fault can hit this pod. No conflicting fault may be active on the pod or its node. A crash or a
    /// pause needs a running container, and a fault on nodes needs a node that Gauntlet may disturb.
    fn can_hit(&self, index: usize, victim: &Victim) -> bool {
        let is_on = |nodes: &[String]| victim.node().is_some_and(|node| nodes.contains(node));
        let this_fault = &self.step.faults[index].fault;
        let state = self.state();
        let is_taken =
            state.resolved.iter().filter(|(other, _)| !state.healed.contains(other)).any(|(other, resolved)| {
                let fault = &self.step.faults[*other].fault;
                let is_hit = resolved.victims.iter().any(|chosen| chosen.pod.uid() == victim.pod.uid());
                (fault.is_node_outage() && is_on(&resolved.nodes)) || (fault.excludes(this_fault) && is_hit)
            });
        let has_process = victim.is_running() || !this_fault.suspends();
        !is_taken && has_process && (this_fault.nodes().is_none() || is_on(self.experiment.ctx.cluster().workers()))
    }

    fn is_ready(&self, name: &str, snapshot: &Snapshot) -> Result<(), String> {
        let workload = victims::workload(self.experiment.ctx, name).map_err(|error| error.message)?;
        lacking(&workload, snapshot).map_or(Ok(()), Err)
    }

    /// Waits until this fault is healed and the containers of its pods run, so that their restart back-off does not
    /// count as drain time.
    async fn await_restart(&self, fault: Option<usize>) {
        let Some(index) = fault else { return };
        let ctx = self.experiment.ctx;
        let victims = self.state().resolved.get(&index).map(|resolved| resolved.victims.clone()).unwrap_or_default();
        let have_started = async || {
            let snapshot = ctx.view().snapshot();
            let hit = snapshot.pods.iter().filter(|pod| victims.iter().any(|victim| victim.pod.uid() == pod.uid()));
            let all_run = hit.flat_map(|pod| running::statuses(pod)).all(ready::is_running);
            if all_run && self.state().healed.contains(&index) { Ok(()) } else { Err("a container is down") }
        };
        // Ignore a timeout: the drain will show the consequences of a container that does not start.
        let _ =
            ctx.poll_until("the crashed containers to run again", self.settings.recovers_within, have_started).await;
    }

    async fn holds(&self, condition: &Condition) -> Result<(), String> {
        let ctx = self.experiment.ctx;
        let other = condition.fault().and_then(|id| self.step.position(id));
        if let Some(other) = other.filter(|_| matches!(condition, Condition::Stalled(_))) {
            return if self.state().stalled.contains(&other) { Ok(()) } else { Err("it still evicts pods".to_owned()) };
        }
        if let Some(other) = other {
            let victims =
                self.state().resolved.get(&other).map(|resolved| resolved.victims.clone()).unwrap_or_default();
            return await_absence(ctx, &victims.into_iter().map(|victim| victim.pod).collect::<Vec<_>>()).await;
        }
        let Some(name) = condition.workload() else { return Ok(()) };
        let workload = victims::workload(ctx, name).map_err(|error| error.message)?;
        let Some(before) = self.primaries.get(name).filter(|_| matches!(condition, Condition::NewPrimary(_))) else {
            return self.is_ready(name, &ctx.view().snapshot());
        };
        let now = roles::primaries(self.experiment, &workload).await?;
        if now.iter().all(|pod| before.contains(pod)) { Err("no other member is a primary".to_owned()) } else { Ok(()) }
    }
}

#[async_trait]
impl Injector for LiveInjector<'_> {
    async fn resolve_targets(&self, index: usize) -> Result<bool, Error> {
        let resolved = self.resolve(index).await;
        let mut state = self.state();
        match resolved {
            Ok(resolved) => state.resolved.extend([(index, resolved)]),
            // The target's pods may be missing because the system has not recovered from an earlier fault. Keep the
            // error until the recovery has been checked.
            Err(error) if !state.injected_us.is_empty() => state.target_error = Some(error),
            Err(error) => return Err(error),
        }
        Ok(state.resolved.contains_key(&index))
    }

    async fn inject(&self, index: usize) -> Result<(), Error> {
        let ctx = self.experiment.ctx;
        let resolved =
            self.state().resolved.get(&index).cloned().ok_or_else(|| Error::harness("a fault has no targets"))?;
        let site = Site { ctx, fleet: &self.experiment.fleet, resolved: &resolved };
        let Injection { parts, work } = self.step.faults[index].fault.prepare(site).await?;
        self.state().work.extend(work.map(|work| (index, work)));
        ctx.save_endangered_logs(parts.iter().map(|part| part.disturbance()).collect()).await;
        self.state().injected_us.insert(index, now_us());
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
        parts.iter().all(Ongoing::took_effect)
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
            work.until_refused(self.experiment, self.settings).await?;
            self.state().stalled.insert(index);
            let fault_ended_by_stall =
                self.step.faults.iter().position(|timed| timed.timing.until == stalled_condition);
            self.await_restart(fault_ended_by_stall).await;
        }
        work.complete(self.experiment, self.settings, &self.check).await
    }

    async fn heal(&self, index: usize) -> Result<(), Error> {
        for part in self.parts[index].lock().await.iter_mut() {
            self.experiment.ctx.heal(part).await?;
        }
        self.state().healed.insert(index);
        Ok(())
    }

    async fn prove_healing(&self, index: usize) {
        let mut proofs = Vec::new();
        for part in std::mem::take(&mut *self.parts[index].lock().await) {
            proofs.push(async move {
                let proof = self.experiment.ctx.prove_healing(part).await;
                files::record_kept_damage(self.experiment.ctx, &proof);
                self.state().first_healed_us.get_or_insert_with(now_us);
            });
        }
        join_all(proofs).await;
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
