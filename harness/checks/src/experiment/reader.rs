//! A check's view of one interval of the recording.

use super::answer::{Answer, Undecided};
use super::facts::Facts;
use super::recording::{ClusterState, InjectedFault, Interval, Recording, Recovery};
use crate::disruption::{SteadyState, UnmetCondition};
use gauntlet_findings::duration::micros;
use gauntlet_findings::findings;
use gauntlet_findings::words::seconds;
use gauntlet_histories::history::History;
use gauntlet_recording::{Check, CheckKind};
use std::collections::BTreeMap;
use std::time::Duration;

findings! {
    pub EndedEarly { us: u64 } = "ended-early" => format!(
        "the fault ended after {}, too early for this check\nhint: give the fault `until: settled`",
        seconds(*us)
    );
}

/// One part of a check. It adds its judgements to the answer, which is discarded if the part is undecided.
pub type Judge = fn(&Reader<'_>, &mut Answer) -> Result<(), Undecided>;

pub struct Reader<'a> {
    pub facts: &'a Facts<'a>,
    pub recording: &'a Recording,
    pub interval: &'a Interval,
    /// The clients' complete histories, once the clients have ended, each with the name of its file.
    pub histories: Option<&'a BTreeMap<String, (String, History)>>,
    pub now_us: u64,
}

impl<'a> Reader<'a> {
    /// A check that counts for this promise, or for the promise of the contract that lists this built-in check.
    pub fn check_for(&self, kind: CheckKind, promise: &str) -> Check {
        Check::new(self.facts.scenario, kind, self.facts.deployment.contract.promise_of(promise))
    }

    /// A check with the interval's promise and situation.
    pub fn check(&self, kind: CheckKind) -> Check {
        self.situated(kind, &self.interval.terms.promise)
    }

    /// A check in the interval's situation.
    pub fn situated(&self, kind: CheckKind, promise: &str) -> Check {
        self.check_for(kind, promise).when(self.interval.terms.situation.clone())
    }

    /// The faults that were injected in the interval.
    pub fn faults(&self) -> impl Iterator<Item = &'a InjectedFault> + Clone + use<'a> {
        let window = self.interval.began_us..=self.interval.healed_us.unwrap_or(u64::MAX);
        self.recording.faults.iter().filter(move |fault| window.contains(&fault.injected_us))
    }

    /// When the interval's first fault was injected.
    pub fn injected_us(&self) -> u64 {
        self.faults().next().map_or(self.interval.began_us, |fault| fault.injected_us)
    }

    /// When the interval's faults were proven to be healed.
    pub fn healed_us(&self) -> u64 {
        self.interval.healed_us.unwrap_or(self.now_us)
    }

    /// The state of the cluster when the interval began.
    pub fn before(&self) -> &'a ClusterState {
        self.recording.state_at(self.interval.began_us)
    }

    /// # Errors
    /// The wait for the recovery has not ended.
    pub fn recovery(&self) -> Result<Recovery, Undecided> {
        self.interval.recovery.ok_or(Undecided::Recovery)
    }

    /// # Errors
    /// The clients have not ended.
    pub fn histories(&self) -> Result<impl Fn(&str) -> Option<&'a History> + Copy + use<'a>, Undecided> {
        let histories = self.histories.ok_or(Undecided::Histories)?;
        Ok(move |client: &str| histories.get(client).map(|(_, history)| history))
    }

    /// # Errors
    /// The clients have not ended, so that an input cannot refer to their histories yet.
    pub fn clients_ended(&self) -> Result<(), Undecided> {
        self.histories().map(drop)
    }

    /// What a sampler has found after the recovery.
    ///
    /// # Errors
    /// The sampler has not finished.
    pub fn sampled<T>(&self, found: &'a Option<T>, what: &str) -> Result<&'a T, Undecided> {
        self.recovery()?;
        found.as_ref().ok_or_else(|| Undecided::Lacks(what.to_owned()))
    }

    /// The contract's time for the steady state to return.
    pub fn steady_within(&self) -> Duration {
        self.facts.deployment.contract.steady_state.within.0
    }

    /// The wait from `from_us` until nothing is `unmet`.
    ///
    /// # Errors
    /// Something is unmet, and the time for the steady state has not passed.
    pub fn awaited(
        &self,
        check: Check,
        from_us: u64,
        unmet: impl Fn(&ClusterState) -> Vec<String>,
    ) -> Result<SteadyState, Undecided> {
        let limit_us = micros(self.steady_within());
        let mut seen: Vec<UnmetCondition> = Vec::new();
        let states = self.recording.states_since(from_us).iter();
        for state in states.take_while(|state| state.at_us <= from_us + limit_us) {
            let what = unmet(state).join("; ");
            let is_met = what.is_empty();
            if seen.last().is_none_or(|last| last.what != what) {
                seen.push(UnmetCondition { at_us: state.at_us.max(from_us), what });
            }
            if is_met {
                break;
            }
        }
        match seen.last() {
            Some(last) if !last.what.is_empty() && self.now_us < from_us + limit_us => {
                Err(Undecided::Lacks(last.what.clone()))
            }
            _ => Ok(SteadyState { check, from_us, limit_us, seen }),
        }
    }
}
