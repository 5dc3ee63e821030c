//! Autoscalers under a load: what is expected of them, the course of the load, and samples of their status.

use crate::startup::StartupCause;
use crate::thresholds::Step;
use gauntlet_recording::Check;
use serde_json::Value;
use std::collections::BTreeMap;

/// The autoscaler of one workload that a fault loads.
#[derive(Clone)]
pub struct LoadedAutoscaler {
    pub namespace: String,
    pub workload: String,
    /// Has the promise, the subject and the situation of the autoscaler's results.
    pub check: Check,
    /// The workload's desired pods before the load.
    pub before: u32,
    pub minimum: u32,
    pub maximum: u32,
    /// The rules of `spec.behavior` in the direction that the load tests, with the contract's in place of the deployed
    /// ones. `None` if the contract promises no rate of scale-up.
    pub rules: Option<(String, Value)>,
    /// Whether the capacity of the nodes is made up.
    pub has_simulated_nodes: bool,
    pub course: Course,
}

/// What was done and seen while the load lasted.
#[derive(Clone, Default)]
pub struct Course {
    /// When the autoscaler had seen the load.
    pub loaded_us: u64,
    pub unloaded_us: Option<u64>,
    pub levels: Vec<Level>,
    /// When the autoscaler had reacted, or had had the time to.
    pub settled_us: Option<u64>,
    /// What kept the workload's pods from being ready at that time.
    pub obstacles: Vec<StartupCause>,
    /// Whether the metrics then asked for all pods, so that neither a window nor a policy was keeping one.
    pub wants_no_fewer: bool,
}

/// One level of usage, and the autoscaler's status while it lasted.
#[derive(Clone)]
pub struct Level {
    pub step: Step,
    pub began_us: u64,
    /// Each status with its time, or the message of the failed request.
    pub samples: Vec<(u64, Result<AutoscalerStatus, gauntlet_findings::Error>)>,
}

#[derive(Clone, Default)]
pub struct AutoscalerStatus {
    /// The usage that the autoscaler sees, in percent of the requests, by resource.
    pub usage: BTreeMap<String, u32>,
    /// The reasons of its conditions.
    pub reasons: Vec<String>,
    pub current: u32,
    pub desired: u32,
}
