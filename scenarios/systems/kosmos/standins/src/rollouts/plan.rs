//! What a Rollout needs next: replicas for each version, routing, and its status. Pure.

use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hash, Hasher};

/// The label with which Argo Rollouts tells versions apart.
pub const HASH_LABEL: &str = "rollouts-pod-template-hash";

pub struct Plan {
    /// By the hash of each version.
    pub replicas: BTreeMap<String, u64>,
    /// `None` while the new version lacks pods for its weight: routing then stays as it is.
    pub routing: Option<Routing>,
    pub status: Value,
}

/// The versions behind the two Services, and the canary's weight in percent.
pub struct Routing {
    pub stable: String,
    pub canary: String,
    pub weight: u64,
}

impl Plan {
    /// `available` has the available pods of each version. `has_waited` says that the current pause is over.
    pub fn new(rollout: &Value, available: &BTreeMap<String, u64>, has_waited: bool) -> Self {
        let spec = &rollout["spec"];
        let status = &rollout["status"];
        let new = hash(&spec["template"]);
        let wanted = spec["replicas"].as_u64().unwrap_or(1);
        let mut stable = status["stableRS"].as_str().unwrap_or(&new).to_owned();
        let steps = spec["strategy"]["canary"]["steps"].as_array().map_or(&[][..], Vec::as_slice);
        let reached = status["currentStepIndex"].as_u64().filter(|_| status["currentPodHash"] == new.as_str());
        let mut index = if stable == new { steps.len() } else { reached.unwrap_or(0).try_into().unwrap_or(0) };
        let weight = weight_at(steps, index);

        let mut replicas: BTreeMap<String, u64> = available.keys().map(|hash| (hash.clone(), 0)).collect();
        replicas.insert(stable.clone(), wanted);
        replicas.insert(new.clone(), (wanted * weight).div_ceil(100));
        let is_ready = available.get(&new).is_some_and(|pods| *pods >= replicas[&new]);
        let routing = is_ready.then(|| Routing {
            stable: stable.clone(),
            canary: new.clone(),
            weight: if stable == new { 0 } else { weight },
        });

        let mut phase = "Progressing";
        match steps.get(index).map(|step| &step["pause"]) {
            _ if !is_ready => {}
            None if stable == new => phase = "Healthy",
            None => stable.clone_from(&new),
            Some(pause) if pause.is_object() && !(has_waited && pause.get("duration").is_some()) => phase = "Paused",
            Some(_) => index += 1,
        }
        let status = json!({"observedGeneration": rollout["metadata"]["generation"].to_string(), "phase": phase,
            "currentPodHash": new, "stableRS": stable, "currentStepIndex": index});
        Self { replicas, routing, status }
    }

    pub fn is_paused(&self) -> bool {
        self.status["phase"] == "Paused"
    }
}

/// The weight of the last `setWeight` up to this step; 100 after all steps.
fn weight_at(steps: &[Value], index: usize) -> u64 {
    let last = |passed: &[Value]| passed.iter().rev().find_map(|step| step["setWeight"].as_u64()).unwrap_or(0);
    steps.get(..=index).map_or(100, last).min(100)
}

fn hash(template: &Value) -> String {
    let mut sorted = template.clone();
    let mut hasher = DefaultHasher::new();
    sorted.sort_all_objects();
    sorted.to_string().hash(&mut hasher);
    format!("{:010x}", hasher.finish() >> 24)
}

/// The ReplicaSet for the Rollout's current template.
pub fn replica_set(rollout: &Value, name: &str, hash: &str, replicas: u64) -> Value {
    let mut selector = rollout["spec"]["selector"].clone();
    let mut template = rollout["spec"]["template"].clone();
    selector["matchLabels"][HASH_LABEL] = hash.into();
    template["metadata"]["labels"][HASH_LABEL] = hash.into();
    let owner = json!({"apiVersion": "argoproj.io/v1alpha1", "kind": "Rollout", "name": rollout["metadata"]["name"],
        "uid": rollout["metadata"]["uid"], "controller": true});
    json!({"apiVersion": "apps/v1", "kind": "ReplicaSet",
        "metadata": {"name": name, "labels": template["metadata"]["labels"], "ownerReferences": [owner]},
        "spec": {"replicas": replicas, "selector": selector, "template": template}})
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The phases and weights that a release passes through, if at most `room` pods of its version start.
    fn release(steps: &Value, room: u64) -> Vec<String> {
        let mut rollout = json!({"metadata": {"generation": 2}, "status": {"stableRS": "old", "currentPodHash": "old"},
            "spec": {"replicas": 3, "template": {}, "strategy": {"canary": {"steps": steps}}}});
        let mut available = BTreeMap::from([("old".to_owned(), 3)]);
        let mut has_waited = false;
        let mut passed = Vec::new();
        for _ in 0..30 {
            let plan = Plan::new(&rollout, &available, has_waited);
            has_waited = plan.is_paused();
            if let Some(routing) = plan.routing.filter(|_| plan.status["phase"] != "Progressing") {
                passed.push(format!("{} {}", plan.status["phase"].as_str().unwrap(), routing.weight));
            }
            available = plan.replicas.into_iter().map(|(hash, pods)| (hash, pods.min(room))).collect();
            rollout["status"] = plan.status;
        }
        passed.dedup();
        passed
    }

    #[test]
    fn a_release_pauses_at_each_weight_for_which_it_has_pods() {
        let timed = json!({"pause": {"duration": "5m"}});
        for (steps, room, expected) in [
            (
                json!([{"setWeight": 10}, timed, {"setWeight": 50}, timed]),
                3,
                &["Paused 10", "Paused 50", "Healthy 0"][..],
            ),
            (json!([{"setWeight": 10}, timed, {"setWeight": 50}, timed]), 1, &["Paused 10"]),
            (json!([{"setWeight": 10}, {"pause": {}}]), 3, &["Paused 10"]),
            (json!([]), 3, &["Healthy 0"]),
        ] {
            assert_eq!(release(&steps, room), expected, "{steps} {room}");
        }
    }
}
