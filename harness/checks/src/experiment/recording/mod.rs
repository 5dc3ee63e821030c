//! What an experiment has recorded so far. Faults, actions and samplers write it, and checks only read it. Times are in
//! microseconds since 1970.
//!
//! - `autoscalers`: what autoscalers do under a load
//! - `cluster`: the states of pods and nodes
//! - `faults`: what each fault has hit, and when
//! - `logs`: what containers have logged
//! - `observed`: what samplers and actions have found in one interval

mod autoscalers;
mod cluster;
mod faults;
mod logs;
mod observed;

pub use autoscalers::{AutoscalerStatus, Course, Level, LoadedAutoscaler};
pub use cluster::{ClusterState, PodState, WorkloadState};
pub use faults::{Call, Effect, InjectedFault};
pub use logs::Log;
pub use observed::{
    Caller, DirectPod, EvictionAnswer, EvictionSample, ForcedPod, Listing, Login, Observed, PowerLoss, ReleaseChanges,
    Renewal, Server, StoreOnDisk, Terminations,
};

use super::terms::Terms;
use crate::disruption::DrainStart;
use gauntlet_histories::checkers::dns::PodAddress;
use gauntlet_model::connections::Graph;
use gauntlet_recording::status::Sample;
use std::collections::BTreeMap;

/// The recording of one experiment.
#[derive(Default)]
pub struct Recording {
    /// The state of the cluster after each change.
    pub cluster: Vec<ClusterState>,
    /// The status of each store, by its name.
    pub stores: BTreeMap<String, Vec<Sample>>,
    /// The calls that pods have tried since the scenario began, after each change.
    pub calls: Vec<(u64, Graph)>,
    /// The logs, by the uid of a pod and the name of its container.
    pub logs: BTreeMap<(String, String), Log>,
    /// The faults, in the order of their injection.
    pub faults: Vec<InjectedFault>,
    /// When each drain, or other series of evictions, began.
    pub drains: Vec<DrainStart>,
    /// The addresses that ready pods have had.
    pub addresses: Vec<PodAddress>,
    pub intervals: Vec<Interval>,
}

/// A part of an experiment that checks judge: a step, all steps, or the time before the first fault.
pub struct Interval {
    pub terms: Terms,
    pub began_us: u64,
    /// The attempt of the step, counted from 1.
    pub attempt: u8,
    pub is_last_attempt: bool,
    /// When all faults were proven to be healed.
    pub healed_us: Option<u64>,
    pub recovery: Option<Recovery>,
    pub observed: Observed,
}

/// The end of the wait for pods and clients.
#[derive(Debug, Clone, Copy)]
pub struct Recovery {
    pub at_us: u64,
    pub has_recovered: bool,
}

impl Interval {
    pub fn new(terms: Terms, began_us: u64) -> Self {
        let observed = Observed::default();
        Self { terms, began_us, attempt: 1, is_last_attempt: true, healed_us: None, recovery: None, observed }
    }
}

impl Recording {
    /// Adds a state of the cluster, unless nothing has changed. Unchanged workloads share their memory.
    pub fn add(&mut self, mut state: ClusterState) {
        if let Some(last) = self.cluster.last() {
            for (workload, earlier) in state.workloads.iter_mut().zip(&last.workloads) {
                if workload == earlier {
                    *workload = earlier.clone();
                }
            }
            if state.workloads == last.workloads && state.unreachable == last.unreachable {
                return;
            }
        }
        self.cluster.push(state);
    }

    /// The state that was current at this time, and all later ones.
    pub fn states_since(&self, at_us: u64) -> &[ClusterState] {
        &self.cluster[self.cluster.partition_point(|state| state.at_us <= at_us).saturating_sub(1)..]
    }

    /// The state that was current at this time.
    pub fn state_at(&self, at_us: u64) -> &ClusterState {
        static UNKNOWN: ClusterState = ClusterState::EMPTY;
        self.states_since(at_us).first().unwrap_or(&UNKNOWN)
    }

    pub fn samples(&self, store: &str) -> &[Sample] {
        self.stores.get(store).map_or(&[], Vec::as_slice)
    }
}
