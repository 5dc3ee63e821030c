//! Begins and ends the faults of one step at the right moments. This module decides only the timing; an [`Injector`]
//! acts on the cluster.
//!
//! Gauntlet *proves* each fault by observing its effect, and each healing by observing that the effect is gone. A
//! second fault could distort these observations. So a fault counts as begun only once its effect is proven, and a
//! healing is proven only while no fault is in place. Node outages are an exception: their proof takes two heartbeats,
//! so it runs concurrently with the rest of the step.

use super::order::Moment;
use super::step::Step;
use super::timing::Condition;
use async_trait::async_trait;
use futures::future::{join_all, try_join_all};
use gauntlet_findings::Error;
use std::collections::{BTreeMap, BTreeSet};
use std::time::Duration;
use tokio::sync::{Mutex, watch};
use tokio::time::{Instant, sleep_until};

/// Acts on a cluster. Faults are known by their index in the step.
#[async_trait]
pub trait Injector: Sync {
    /// Waits until the pods that the fault targets exist. Returns `false` if the pods are missing and an earlier fault,
    /// which may have removed them, was injected.
    async fn resolve_targets(&self, index: usize) -> Result<bool, Error>;

    async fn inject(&self, index: usize) -> Result<(), Error>;

    /// Returns whether the fault has had its effect.
    async fn prove_effect(&self, index: usize) -> bool;

    /// Does the work that belongs to a fault, such as the evictions of a drain. Returns `false` after a failed check.
    async fn complete(&self, index: usize) -> Result<bool, Error>;

    async fn heal(&self, index: usize) -> Result<(), Error>;

    async fn prove_healing(&self, index: usize);

    /// Waits until the deployment has settled after the fault.
    async fn settle(&self, index: usize) -> Result<(), Error>;

    /// Waits for a condition that must be observed on the cluster, such as `unready`, and returns whether it was met.
    async fn await_condition(&self, index: usize, condition: &Condition) -> bool;
}

/// Why the rest of a step's faults were not injected.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum StopReason {
    /// A fault had no proven effect.
    Unproven,
    /// A check has failed.
    Failed,
    /// The start condition of the fault with this index was never met.
    NeverDue(usize),
    /// The fault with this index found no target, after an earlier fault.
    NoTarget(usize),
}

#[derive(Default)]
struct State {
    moments: BTreeSet<Moment>,
    proven: BTreeSet<usize>,
    injected: BTreeMap<usize, Instant>,
    /// The faults that are injected and not healed, in order.
    in_place: Vec<usize>,
    /// The faults that are healed, but whose healing is not proven yet.
    unproven: Vec<usize>,
    is_over: bool,
    halt: Option<StopReason>,
}

/// One run of a step.
pub struct Timeline<'a> {
    step: &'a Step,
    injector: &'a dyn Injector,
    state: watch::Sender<State>,
    /// Locked while a fault is injected or proven, so that no other fault begins meanwhile and distorts the proof.
    proving: Mutex<()>,
}

impl<'a> Timeline<'a> {
    pub fn new(step: &'a Step, injector: &'a dyn Injector) -> Self {
        Self { step, injector, state: watch::Sender::default(), proving: Mutex::default() }
    }

    /// Returns once every fault has begun, and every fault with `for` or `until` has ended.
    ///
    /// # Errors
    /// A fault could not be injected or healed.
    pub async fn play(&self) -> Result<Option<StopReason>, Error> {
        let faults: Vec<_> = (0..self.step.faults.len()).map(|index| self.play_fault(index)).collect();
        try_join_all(faults).await?;
        self.state.send_modify(|state| state.is_over = true);
        Ok(self.state.borrow().halt)
    }

    /// Waits until the first fault, and the faults that follow it without delay, are proven. Returns whether all of
    /// them were.
    pub async fn await_opening(&self) -> bool {
        let later = self.step.faults.iter().skip(1);
        let following = later.take_while(|timed| timed.timing.after.is_none() && timed.timing.plus.is_none()).count();
        self.await_state(|state| (0..=following).all(|index| state.proven.contains(&index))).await
    }

    /// Waits until [`Self::play`] has nothing left to do, and returns whether all faults were injected.
    pub async fn await_end(&self) -> bool {
        self.await_state(|state| state.is_over).await && self.state.borrow().halt.is_none()
    }

    /// Heals the remaining faults, and then proves all healings. Node faults are healed first, since healing other
    /// faults needs the nodes. File damage is healed last, since only then can one see whether a member starts with
    /// damaged files.
    ///
    /// # Errors
    /// A fault could not be healed.
    pub async fn heal_all(&self) -> Result<(), Error> {
        let mut left = self.state.borrow().in_place.clone();
        let fault = |index: &usize| &self.step.faults[*index].fault;
        left.sort_by_key(|index| (fault(index).is_node_outage(), !fault(index).is_damage()));
        for index in left.into_iter().rev() {
            self.heal(index).await?;
        }
        self.prove_healings().await;
        Ok(())
    }

    async fn play_fault(&self, index: usize) -> Result<(), Error> {
        if self.unless_halted(self.await_begin(index)).await != Some(true) {
            self.halt(StopReason::NeverDue(index));
            return Ok(());
        }
        let Some(began) = self.begin(index).await? else { return Ok(()) };
        if !self.injector.complete(index).await? {
            self.halt(StopReason::Failed);
        }
        let timed = &self.step.faults[index];
        if !timed.fault.lasts() {
            self.reach(Moment::Ended(index));
        } else if timed.has_own_end()
            && self.unless_halted(self.await_own_end(index, began)).await.transpose()?.is_some()
        {
            self.end(index).await?;
        }
        Ok(())
    }

    async fn await_begin(&self, index: usize) -> bool {
        let timing = &self.step.faults[index].timing;
        if let Some(trigger) = self.step.trigger(index) {
            self.await_state(|state| state.moments.contains(&trigger)).await;
        }
        if let Some(condition) = &timing.after
            && !self.await_condition(index, condition).await
        {
            return false;
        }
        let from = self.injection_before(index).unwrap_or_else(Instant::now);
        sleep_until(from + timing.plus.map_or(Duration::ZERO, |time| time.0)).await;
        true
    }

    /// The time from which this fault's `plus` delay counts. If the fault waits only for the start of an earlier fault
    /// that lasts until healed, this is the time at which that fault was injected. Otherwise it is `None`.
    ///
    /// The earlier fault's `for` also counts from its injection. If `plus` counted from the end of the proof instead, a
    /// slow proof could keep the two faults from overlapping.
    fn injection_before(&self, index: usize) -> Option<Instant> {
        let Moment::Began(earlier) = self.step.trigger(index)? else { return None };
        let awaits_workload =
            self.step.faults[index].timing.after.as_ref().is_some_and(|condition| condition.workload().is_some());
        let injected = self.state.borrow().injected.get(&earlier).copied();
        injected.filter(|_| self.step.faults[earlier].fault.lasts() && !awaits_workload)
    }

    /// Injects the fault and proves its effect. Returns the time of the injection, or `None` if the fault found no
    /// target or had no proven effect.
    async fn begin(&self, index: usize) -> Result<Option<Instant>, Error> {
        if !self.injector.resolve_targets(index).await? {
            self.halt(StopReason::NoTarget(index));
            return Ok(None);
        }
        let proving = self.proving.lock().await;
        self.injector.inject(index).await?;
        let began = Instant::now();
        self.state.send_modify(|state| {
            state.in_place.push(index);
            state.injected.insert(index, began);
        });
        if self.step.faults[index].fault.is_node_outage() {
            drop(proving);
            self.reach(Moment::Began(index));
        }
        if !self.injector.prove_effect(index).await {
            self.state.send_modify(|state| state.halt = Some(StopReason::Unproven));
            return Ok(None);
        }
        self.state.send_modify(|state| state.proven.extend([index]));
        self.reach(Moment::Began(index));
        Ok(Some(began))
    }

    async fn await_own_end(&self, index: usize, began: Instant) -> Result<(), Error> {
        let timing = &self.step.faults[index].timing;
        match &timing.until {
            Some(Condition::Settled) => self.injector.settle(index).await?,
            Some(condition) => drop(self.await_condition(index, condition).await),
            None => sleep_until(began + timing.length.map_or(Duration::ZERO, |time| time.0)).await,
        }
        Ok(())
    }

    async fn end(&self, index: usize) -> Result<(), Error> {
        self.heal(index).await?;
        let _proving = self.proving.lock().await;
        let is_hidden = self.state.borrow().in_place.iter().any(|other| self.step.faults[*other].fault.lasts());
        if !is_hidden {
            self.prove_healings().await;
        }
        self.reach(Moment::Ended(index));
        Ok(())
    }

    async fn heal(&self, index: usize) -> Result<(), Error> {
        self.injector.heal(index).await?;
        self.state.send_modify(|state| {
            state.in_place.retain(|other| *other != index);
            state.unproven.push(index);
        });
        Ok(())
    }

    async fn prove_healings(&self) {
        let mut healed = Vec::new();
        self.state.send_modify(|state| healed.append(&mut state.unproven));
        join_all(healed.into_iter().map(|index| self.injector.prove_healing(index))).await;
    }

    async fn await_condition(&self, index: usize, condition: &Condition) -> bool {
        if let Some(moment) = self.step.moment(condition)
            && !self.await_state(|state| state.moments.contains(&moment)).await
        {
            return false;
        }
        matches!(condition, Condition::Began(_) | Condition::Ended(_))
            || self.injector.await_condition(index, condition).await
    }

    /// Waits until `holds` is true of the state. Returns `false` if the step is halted first.
    async fn await_state(&self, holds: impl Fn(&State) -> bool) -> bool {
        let mut states = self.state.subscribe();
        states.wait_for(|state| holds(state) || state.halt.is_some()).await.is_ok_and(|state| holds(&state))
    }

    async fn unless_halted<T>(&self, wait: impl Future<Output = T>) -> Option<T> {
        tokio::select! {
            biased;
            // This condition never holds, so the wait ends only when the step is halted.
            _ = self.await_state(|_| false) => None,
            value = wait => Some(value),
        }
    }

    fn reach(&self, moment: Moment) {
        self.state.send_modify(|state| state.moments.extend([moment]));
    }

    fn halt(&self, reason: StopReason) {
        self.state.send_modify(|state| state.halt = state.halt.or(Some(reason)));
    }
}

#[cfg(test)]
#[path = "timeline_tests.rs"]
mod tests;
