//! Documented procedures: their commands as printed, and their expected effects.

mod validation;

use gauntlet_core::contract::check::Validation;
use gauntlet_core::contract::command::Command;
use gauntlet_core::contract::reference::{OverlayFilter, Ref};
use gauntlet_core::contract::section::Entry;
use gauntlet_core::contract::store::five_minutes;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::yaml::Located;
use serde::Deserialize;
use std::collections::BTreeMap;

/// Commands that the document instructs operators to run, in order.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Procedure {
    /// The heading in the document.
    pub says: Located<String>,
    /// The commands as printed, in order. Each begins with `kubectl` and needs no shell.
    pub commands: Vec<Located<String>>,
    /// Placeholders in the commands, such as `<node>`, and the values that a run substitutes.
    #[serde(default)]
    pub values: BTreeMap<String, RunValue>,
    /// One of `commands` that runs on the node and restarts its kubelet, such as an upgrade. It is not run: the node is
    /// stopped and started in its place.
    #[serde(default)]
    pub restarts_node: Option<Located<String>>,
    /// What must have happened after the last command.
    pub expect: Effect,
    /// For `reloaded`: a command that prints the configuration in use. Its output must change.
    #[serde(default)]
    pub shown_by: Option<Located<String>>,
    /// The time limit for each command, and for the effect after the last one.
    #[serde(default = "five_minutes")]
    pub within: HumanDuration,
    /// The id of the promise that this entry is checked for.
    pub promise: Ref,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}

/// A value that a run substitutes for a placeholder.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum RunValue {
    /// A node that runs pods of the system.
    Node,
    /// Each worker node in turn: the procedure is repeated for every one.
    EachNode,
    /// A tag that its images do not have yet.
    NewTag,
}

/// The expected state after the last command.
#[derive(Debug, Clone, PartialEq, Eq, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Effect {
    /// All pods of these Deployments were replaced.
    RolledOut(Vec<Ref>),
    /// All pods of these Deployments were replaced by pods with the template from before the release.
    RolledBack(Vec<Ref>),
    /// The Job was recreated and has succeeded.
    JobSucceeded(Ref),
    /// The node was drained and is schedulable again.
    Drained,
    /// The workload has read its configuration again. Without `shownBy`, only the commands are judged.
    Reloaded(Ref),
}

impl Effect {
    /// The workloads that the effect refers to.
    pub fn workloads(&self) -> &[Ref] {
        match self {
            Self::RolledOut(workloads) | Self::RolledBack(workloads) => workloads,
            Self::JobSucceeded(workload) | Self::Reloaded(workload) => std::slice::from_ref(workload),
            Self::Drained => &[],
        }
    }
}

impl Procedure {
    /// One of its commands, with placeholders replaced by `value`.
    ///
    /// # Errors
    /// The reason why the command cannot be run.
    pub fn command(&self, printed: &str, value: impl Fn(RunValue) -> String) -> Result<Command, String> {
        Command::parse(&self.values.iter().fold(printed.to_owned(), |text, (part, of)| text.replace(part, &value(*of))))
    }

    /// Everything that is run, as printed.
    pub fn printed(&self) -> impl Iterator<Item = &Located<String>> {
        self.commands.iter().filter(|command| !self.is_node_restart(command)).chain(&self.shown_by)
    }

    /// Whether a restart of the node replaces this command.
    pub fn is_node_restart(&self, command: &str) -> bool {
        self.restarts_node.as_ref().is_some_and(|restart| restart.value == command)
    }

    /// Whether a placeholder uses this value.
    pub fn needs(&self, wanted: RunValue) -> bool {
        self.values.values().any(|value| *value == wanted)
    }

    /// Whether a placeholder stands for a node.
    pub fn needs_node(&self) -> bool {
        self.needs(RunValue::Node) || self.needs(RunValue::EachNode)
    }

    /// The folders that its commands apply.
    pub fn applied_folders(&self) -> impl Iterator<Item = String> {
        let commands = self.commands.iter().filter_map(|command| Command::parse(command).ok());
        commands.filter_map(|command| command.applied_folder().map(str::to_owned))
    }
}

impl Entry for Procedure {
    const KEY: &'static str = "procedures";
    const DESCRIPTION: &'static str =
        "Documented `kubectl` commands and their effects, in the order in which they are run.";

    fn promise(&self) -> Option<&Ref> {
        Some(&self.promise)
    }

    fn overlays(&self) -> &OverlayFilter {
        &self.overlays
    }

    fn validate(&self, validation: &mut Validation<'_>) {
        validation::commands(validation, self);
        validation::effect(validation, self);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::yaml;

    fn procedure(command: &str, values: &str) -> Procedure {
        let text = format!("{{says: s, commands: [], values: {values}, expect: drained, promise: p}}");
        let mut procedure: Procedure = yaml::parse("system.yaml", &text).unwrap();
        procedure.commands = vec![Located { value: command.to_owned(), line: 1, column: 1 }];
        procedure
    }

    #[test]
    fn commands_are_taken_as_printed_with_values_of_the_run() {
        for (command, values, expected) in [
            ("kubectl drain <node> --force", "{<node>: node}", &["drain", "x", "--force"][..]),
            (
                "kubectl set image deployment/web web=shop/web:v1",
                "{v1: new-tag}",
                &["set", "image", "deployment/web", "web=shop/web:x"],
            ),
            ("kubectl exec db -- \\\nredis-cli  PING # a comment", "{}", &["exec", "db", "--", "redis-cli", "PING"]),
            (
                "kubectl get pods -o jsonpath='{.items[*].metadata.name}'",
                "{}",
                &["get", "pods", "-o", "jsonpath={.items[*].metadata.name}"],
            ),
        ] {
            let parsed = procedure(command, values).command(command, |_| "x".to_owned());
            assert_eq!(parsed.unwrap().arguments, expected, "{command}");
        }
    }

    #[test]
    fn effects_parse_from_yaml() {
        let effect = |text: &str| yaml::parse::<Effect>("system.yaml", text).unwrap();
        assert_eq!(effect("drained"), Effect::Drained);
        assert!(matches!(effect("{rolled-back: [web, api]}"), Effect::RolledBack(names) if names.len() == 2));
        assert_eq!(effect("{job-succeeded: init}").workloads()[0].value, "init");
    }
}
