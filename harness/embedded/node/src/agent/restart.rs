//! Decides what follows the exit of a container: from its `restartPolicyRules`, its own `restartPolicy`, and the pod's.

use embedded_apimachinery::object;
use serde_json::Value;

/// The `reason` in the status of a container that ends or waits because all containers of its pod restart.
pub const RESTARTING_ALL: &str = "RestartingAllContainers";

/// What follows an exit.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AfterExit {
    Stay,
    Restart,
    /// All containers of the pod are killed, and the pod starts again with its first init container.
    RestartAll,
}

/// The restart settings of one container.
#[derive(Clone, Debug, Default)]
pub struct RestartRules {
    policy: Option<String>,
    rules: Vec<Value>,
}

impl RestartRules {
    pub fn from_container(container: &Value) -> Self {
        Self {
            policy: container["restartPolicy"].as_str().map(str::to_owned),
            rules: object::list_at(container, "/restartPolicyRules").to_vec(),
        }
    }

    /// The policy that applies if no rule matches.
    pub fn policy<'a>(&'a self, pod_policy: &'a str) -> &'a str {
        self.policy.as_deref().unwrap_or(pod_policy)
    }

    /// Whether one of the rules restarts all containers of the pod.
    pub fn may_restart_all(&self) -> bool {
        self.rules.iter().any(|rule| rule["action"] == "RestartAllContainers")
    }

    /// The first rule that matches the exit code decides, and otherwise the policy.
    pub fn after(&self, exit_code: i32, pod_policy: &str) -> AfterExit {
        let matches = |rule: &&Value| {
            let is_listed = object::list_at(rule, "/exitCodes/values").iter().any(|code| *code == exit_code);
            object::str_at(rule, "/exitCodes/operator") == if is_listed { "In" } else { "NotIn" }
        };
        match (self.rules.iter().find(matches), self.policy(pod_policy)) {
            (Some(rule), _) if rule["action"] == "RestartAllContainers" => AfterExit::RestartAll,
            (None, "Never") => AfterExit::Stay,
            (None, "OnFailure") if exit_code == 0 => AfterExit::Stay,
            _ => AfterExit::Restart,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn the_first_matching_rule_comes_before_the_containers_policy_and_the_pods() {
        let rule = |action: &str, operator: &str, code: i32| {
            let codes = json!({"operator": operator, "values": [code]});
            json!({"action": action, "exitCodes": codes})
        };
        let rules = [rule("RestartAllContainers", "In", 88), rule("Restart", "NotIn", 1)];
        let with_rules = json!({"restartPolicy": "Never", "restartPolicyRules": rules});
        for (container, pod_policy, code, expected) in [
            (&with_rules, "Always", 88, AfterExit::RestartAll),
            (&with_rules, "Never", 0, AfterExit::Restart),
            (&with_rules, "Always", 1, AfterExit::Stay),
            (&json!({"restartPolicy": "OnFailure"}), "Always", 0, AfterExit::Stay),
            (&json!({"restartPolicy": "OnFailure"}), "Never", 1, AfterExit::Restart),
            (&json!({}), "Always", 0, AfterExit::Restart),
        ] {
            let after = RestartRules::from_container(container).after(code, pod_policy);
            assert_eq!(after, expected, "{container} {pod_policy} {code}");
        }
    }
}
