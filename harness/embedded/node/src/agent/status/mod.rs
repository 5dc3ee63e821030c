//! The status of a pod: a pure function of its specification and of what the node knows.
//!
//! Rules from k8s.io/kubernetes/pkg/kubelet (`getPhase`, status/generate.go).

mod conditions;
mod containers;
#[cfg(test)]
mod tests;

use std::net::IpAddr;

use chrono::{DateTime, Utc};
use embedded_apimachinery::{object, timestamp};
use serde_json::{Value, json};

use super::slot::{Role, Slot};

/// How the message of a pod begins that its node has not admitted.
pub const REJECTED: &str = "Pod was rejected: ";

/// The kubelet's state for a pod besides its containers.
#[derive(Clone, Debug)]
pub struct PodFacts {
    pub host_ip: IpAddr,
    /// Set once the pod is on the network.
    pub pod_ip: Option<IpAddr>,
    pub start_time: DateTime<Utc>,
    /// Whether the pod's network and volumes are set up.
    pub sandbox_ready: bool,
    /// Whether the pod has terminated: no container runs or will run again, and network and volumes are torn down.
    pub settled: bool,
    /// Whether a restart rule is killing all containers.
    pub is_restarting_all: bool,
    /// `status.reason` and `status.message` of a pod that the kubelet has failed or rejected, such as `Evicted`.
    pub failure_reason: Option<(String, String)>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Phase {
    Pending,
    Running,
    Succeeded,
    Failed,
}

impl Phase {
    pub fn is_final(self) -> bool {
        matches!(self, Self::Succeeded | Self::Failed)
    }
}

/// The pod's phase, derived from its containers.
pub fn phase(pod: &Value, slots: &[Slot], facts: &PodFacts) -> Phase {
    let policy = object::str_at(pod, "/spec/restartPolicy");
    let of_role = |role: Role| slots.iter().filter(move |slot| slot.role == role);
    if facts.failure_reason.is_some() && facts.settled {
        return Phase::Failed;
    }
    let stays_down = |slot: &Slot| slot.ended().is_some_and(|ended| !slot.restarts_after(ended, policy));
    if of_role(Role::Init).any(|slot| stays_down(slot) && !slot.succeeded()) {
        return Phase::Failed;
    }
    let never_ran = |slot: &Slot| slot.running().is_none() && slot.ended().is_none();
    if !facts.settled {
        if !was_initialised(slots) && slots.iter().any(|slot| slot.role == Role::Init && !slot.unblocks_next()) {
            return Phase::Pending;
        }
        if of_role(Role::Main).any(never_ran) {
            return Phase::Pending;
        }
    }
    if of_role(Role::Main).any(|slot| slot.running().is_some()) {
        return Phase::Running;
    }
    if !facts.settled && !of_role(Role::Main).all(stays_down) {
        return Phase::Running;
    }
    if of_role(Role::Main).all(Slot::succeeded) { Phase::Succeeded } else { Phase::Failed }
}

/// Whether a main container has run. The pod then stays initialised, even if its init containers run again
/// (`HasAnyRegularContainerStarted`, pkg/kubelet/container).
fn was_initialised(slots: &[Slot]) -> bool {
    slots.iter().any(|slot| slot.role == Role::Main && (slot.running().is_some() || slot.ended().is_some()))
}

/// Builds the pod's `status`. Keeps what other components own: `qosClass`, `nominatedNodeName` and their conditions.
pub fn render(pod: &Value, slots: &[Slot], facts: &PodFacts) -> Value {
    let phase = phase(pod, slots, facts);
    let shown = if phase.is_final() && !facts.settled {
        // A terminal phase is reported only once the pod is torn down.
        if object::str_at(pod, "/status/phase") == "Pending" { Phase::Pending } else { Phase::Running }
    } else {
        phase
    };
    let mut status = pod["status"].as_object().cloned().unwrap_or_default();
    status.insert("observedGeneration".into(), object::generation(pod).into());
    status.insert("phase".into(), format!("{shown:?}").into());
    status.insert("conditions".into(), conditions::conditions(pod, slots, facts, phase));
    if let Some((reason, message)) = &facts.failure_reason {
        status.insert("reason".into(), reason.clone().into());
        status.insert("message".into(), message.clone().into());
    }
    status.insert("hostIP".into(), facts.host_ip.to_string().into());
    status.insert("hostIPs".into(), json!([{"ip": facts.host_ip}]));
    if let Some(ip) = facts.pod_ip {
        status.insert("podIP".into(), ip.to_string().into());
        status.insert("podIPs".into(), json!([{"ip": ip}]));
    }
    status.insert("startTime".into(), timestamp::format(facts.start_time).into());
    status.insert("resources".into(), pod.pointer("/spec/resources").cloned().unwrap_or_else(|| json!({})));
    let groups = [
        ("initContainerStatuses", [Role::Init, Role::Sidecar].as_slice()),
        ("containerStatuses", &[Role::Main]),
        ("ephemeralContainerStatuses", &[Role::Ephemeral]),
    ];
    let is_rejected = facts.failure_reason.as_ref().is_some_and(|(_, message)| message.starts_with(REJECTED));
    for (field, roles) in groups.into_iter().filter(|_| !is_rejected) {
        let list: Vec<Value> =
            slots.iter().filter(|s| roles.contains(&s.role)).map(|s| containers::status(pod, s)).collect();
        if !list.is_empty() {
            status.insert(field.into(), list.into());
        }
    }
    Value::Object(status)
}
