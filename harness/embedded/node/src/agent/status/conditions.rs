//! The conditions of a pod: the kubelet's own, merged with those of other components.

use embedded_apimachinery::{object, timestamp};
use serde_json::{Map, Value};

use super::{Phase, PodFacts, was_initialised};
use crate::agent::slot::{self, Role, Slot};

/// The condition that a pod has only while a container still runs with its earlier resources.
const RESIZING: &str = "PodResizeInProgress";

pub(super) fn conditions(pod: &Value, slots: &[Slot], facts: &PodFacts, phase: Phase) -> Value {
    let ended = match phase {
        Phase::Succeeded => Some("PodCompleted"),
        Phase::Failed => Some("PodFailed"),
        _ => None,
    };
    let names = |list: Vec<&Slot>| list.iter().map(|slot| slot.name.as_str()).collect::<Vec<_>>().join(" ");
    let incomplete: Vec<&Slot> = slots
        .iter()
        .filter(|slot| matches!(slot.role, Role::Init | Role::Sidecar))
        .filter(|slot| !(slot.unblocks_next() || slot.role == Role::Sidecar && slot.succeeded() && ended.is_some()))
        .collect();
    let unready: Vec<&Slot> =
        slots.iter().filter(|slot| matches!(slot.role, Role::Main | Role::Sidecar) && !slot.ready).collect();
    let initialized = if incomplete.is_empty() || was_initialised(slots) || phase == Phase::Succeeded {
        ConditionState {
            is_true: true,
            reason: if phase == Phase::Succeeded { "PodCompleted" } else { "" },
            message: String::new(),
        }
    } else {
        ConditionState::no(
            "ContainersNotInitialized",
            format!("containers with incomplete status: [{}]", names(incomplete)),
        )
    };
    let ready = match ended {
        Some(reason) => ConditionState::no(reason, String::new()),
        None if unready.is_empty() => ConditionState::yes(),
        None => {
            ConditionState::no("ContainersNotReady", format!("containers with unready status: [{}]", names(unready)))
        }
    };
    let gated = gates(pod, ready.clone());
    let sandbox = ConditionState { is_true: facts.sandbox_ready, reason: "", message: String::new() };
    let mut owned = vec![
        ("PodReadyToStartContainers", sandbox),
        ("Initialized", initialized),
        ("Ready", gated),
        ("ContainersReady", ready),
    ];
    if slots.iter().any(|slot| slot.rules.may_restart_all()) {
        let reason = if facts.is_restarting_all { "RestartAllContainersStarted" } else { ended.unwrap_or_default() };
        let restarting = ConditionState { is_true: facts.is_restarting_all, reason, message: String::new() };
        owned.push(("AllContainersRestarting", restarting));
    }
    let is_resizing = |slot: &Slot| {
        let wanted = slot::container(pod, &slot.name);
        slot.running().is_some() && wanted.is_some_and(|wanted| wanted["resources"] != slot.applied["resources"])
    };
    if slots.iter().any(is_resizing) {
        owned.push((RESIZING, ConditionState::yes()));
    }
    // Use a kubelet's order: the conditions of other components, then the kubelet's own, then `PodScheduled`.
    let (mut scheduled, mut conditions): (Vec<Value>, Vec<Value>) = object::list_at(pod, "/status/conditions")
        .iter()
        .filter(|c| c["type"] != RESIZING && owned.iter().all(|(kind, _)| c["type"] != *kind))
        .cloned()
        .partition(|c| c["type"] == "PodScheduled");
    for condition in &mut scheduled {
        condition["observedGeneration"] = object::generation(pod).into();
    }
    conditions.extend(owned.iter().map(|(kind, state)| state.condition(pod, kind)));
    conditions.extend(scheduled);
    conditions.into()
}

#[derive(Clone)]
struct ConditionState {
    is_true: bool,
    reason: &'static str,
    message: String,
}

impl ConditionState {
    fn yes() -> Self {
        Self { is_true: true, reason: "", message: String::new() }
    }

    fn no(reason: &'static str, message: String) -> Self {
        Self { is_true: false, reason, message }
    }

    fn condition(&self, pod: &Value, kind: &str) -> Value {
        let status = if self.is_true { "True" } else { "False" };
        let before = object::condition(pod, kind);
        let same = before.filter(|before| before["status"] == status);
        let since = same.and_then(|before| before["lastTransitionTime"].as_str()).map(str::to_owned);
        let mut condition = Map::new();
        condition.insert("type".into(), kind.into());
        condition.insert("observedGeneration".into(), object::generation(pod).into());
        condition.insert("status".into(), status.into());
        condition.insert("lastProbeTime".into(), Value::Null);
        condition.insert("lastTransitionTime".into(), since.unwrap_or_else(timestamp::now).into());
        if !self.reason.is_empty() {
            condition.insert("reason".into(), self.reason.into());
        }
        if !self.message.is_empty() {
            condition.insert("message".into(), self.message.clone().into());
        }
        Value::Object(condition)
    }
}

/// Computes the `Ready` condition from `ready`, the readiness of the containers. It is true only if all conditions in
/// the pod's `readinessGates` are true too.
fn gates(pod: &Value, ready: ConditionState) -> ConditionState {
    let kinds = object::list_at(pod, "/spec/readinessGates").iter().map(|gate| object::str_at(gate, "/conditionType"));
    let unmet_gates: Vec<String> = kinds
        .filter(|kind| !object::condition_is_true(pod, kind))
        .map(|kind| match object::condition(pod, kind) {
            Some(_) => format!("the status of pod readiness gate \"{kind}\" is not \"True\", but False"),
            None => format!("corresponding condition of pod readiness gate \"{kind}\" does not exist."),
        })
        .collect();
    if !ready.is_true || unmet_gates.is_empty() {
        ready
    } else {
        ConditionState::no("ReadinessGatesNotReady", unmet_gates.join(", "))
    }
}
