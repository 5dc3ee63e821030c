//! Applies what changes for a pod that already runs: a container's image or resources, and a rule that restarts all
//! containers.

use embedded_apimachinery::object;
use serde_json::Value;

use super::launch;
use super::restart::{AfterExit, RESTARTING_ALL};
use super::slot::{self, Role, State};
use super::worker::Worker;

impl Worker {
    /// Restarts or resizes the running containers whose specification has changed.
    pub(super) async fn apply_changes(&mut self) {
        let pod = self.pod.clone();
        for index in 0..self.slots.len() {
            let slot = &mut self.slots[index];
            let Some(container) = slot::container(&pod, &slot.name) else { continue };
            let Some(id) = slot.running().filter(|_| !slot.must_rerun).map(|running| running.id.clone()) else {
                continue;
            };
            let name = slot.name.clone();
            if let Some(why) = reason_to_restart(&slot.applied, container) {
                slot.must_rerun = true;
                self.node.event("Normal", &pod, &name, "Killing", format!("Container {name} {why}"));
                self.stop_container(&name, None);
            } else if slot.applied["resources"] != container["resources"] {
                match self.node.machine.runtime.resize(&id, launch::limits(&self.node, &pod, container)).await {
                    Ok(()) => self.slots[index].applied = container.clone().into(),
                    Err(error) => self.node.event("Warning", &pod, &name, "ResizeError", error.to_string()),
                }
                self.publish();
            }
        }
    }

    /// Whether this container has been stopped in order to run with another specification.
    pub(super) fn is_being_replaced(&self, name: &str) -> bool {
        let slot = self.slots.iter().find(|slot| slot.name == name && slot.must_rerun);
        let both = slot.zip(slot::container(&self.pod, name)).filter(|_| !object::is_deleting(&self.pod));
        both.is_some_and(|(slot, wanted)| reason_to_restart(&slot.applied, wanted).is_some())
    }

    /// If a container's exit has matched a rule with the action `RestartAllContainers`, kills the other containers
    /// without hooks or a grace period, and has all of them run again.
    pub(super) async fn restart_all_if_asked(&mut self) {
        let policy = object::str_at(&self.pod, "/spec/restartPolicy");
        let is_asked = self.slots.iter().any(|slot| match &slot.state {
            State::Terminated(ended) => slot.rules.after(ended.exit_code, policy) == AfterExit::RestartAll,
            _ => false,
        });
        if !is_asked {
            return;
        }
        self.is_restarting_all = true;
        self.publish();
        let running = self.running(|slot| slot.role != Role::Ephemeral);
        self.kill_now(&running).await;
        for slot in self.slots.iter_mut().filter(|slot| slot.role != Role::Ephemeral && slot.ended().is_some()) {
            slot.wait_for(RESTARTING_ALL, "");
            slot.must_rerun = true;
            if let Some(last) = slot.last.as_mut().filter(|_| running.contains(&slot.name)) {
                last.reason = RESTARTING_ALL.into();
            }
        }
        self.is_restarting_all = false;
        self.publish();
    }
}

/// Why a container that was started from `applied` has to restart in order to run as `wanted`.
fn reason_to_restart(applied: &Value, wanted: &Value) -> Option<&'static str> {
    if applied["image"] != wanted["image"] {
        return Some("definition changed, will be restarted");
    }
    let needs_restart = |policy: &Value| {
        let resource = object::str_at(policy, "/resourceName");
        let differs = |kind: &&str| applied["resources"][*kind][resource] != wanted["resources"][*kind][resource];
        policy["restartPolicy"] == "RestartContainer" && ["requests", "limits"].iter().any(differs)
    };
    object::list_at(wanted, "/resizePolicy").iter().any(needs_restart).then_some("resize requires restart")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_new_image_restarts_a_container_and_new_resources_only_by_its_policy() {
        let container = |image: &str, cpu: &str, memory: &str| {
            let policy = json!([{"resourceName": "memory", "restartPolicy": "RestartContainer"}]);
            json!({"image": image, "resizePolicy": policy, "resources": {"limits": {"cpu": cpu, "memory": memory}}})
        };
        for (wanted, expected) in [
            (container("web:1", "2", "1Gi"), false),
            (container("web:1", "1", "2Gi"), true),
            (container("web:2", "1", "1Gi"), true),
        ] {
            assert_eq!(reason_to_restart(&container("web:1", "1", "1Gi"), &wanted).is_some(), expected, "{wanted}");
        }
    }
}
