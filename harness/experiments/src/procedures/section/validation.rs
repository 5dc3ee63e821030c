//! Finds procedures whose commands Gauntlet cannot run as printed, or whose expected effect is impossible.

use super::{Effect, Procedure, RunValue};
use gauntlet_core::contract::check::Validation;
use gauntlet_core::contract::workload::WorkloadKind;

pub(super) fn commands(validation: &mut Validation<'_>, procedure: &Procedure) {
    if procedure.commands.is_empty() {
        validation.add(&procedure.says, "the procedure has no commands");
    }
    for command in procedure.printed() {
        if let Err(why) = procedure.command(command, |_| "x".to_owned()) {
            let hint = "correct or remove it; placeholders are declared under `values`";
            validation.add_hinted(command, format!("this command cannot be run: {why}"), hint);
        }
    }
    let is_idle = |part: &&String| part.is_empty() || !procedure.commands.iter().any(|it| it.contains(part.as_str()));
    for part in procedure.values.keys().filter(is_idle) {
        validation.add(&procedure.says, format!("`values` has `{part}`, which is in no command"));
    }
    match &procedure.restarts_node {
        Some(restart) if !procedure.commands.iter().any(|command| command.value == restart.value) => {
            validation.add(restart, "`restartsNode` is not one of `commands`");
        }
        Some(restart) if procedure.expect != Effect::Drained => {
            validation.add(restart, "`restartsNode` is for procedures with `expect: drained`");
        }
        _ => {}
    }
    if let Some(command) = procedure.shown_by.as_ref().filter(|_| !matches!(procedure.expect, Effect::Reloaded(_))) {
        validation.add(command, "`shownBy` is for procedures with `expect: {reloaded: …}`");
    }
}

pub(super) fn effect(validation: &mut Validation<'_>, procedure: &Procedure) {
    let workloads = &validation.contract.workloads;
    let known: Vec<&str> = workloads.iter().map(|workload| workload.name.as_str()).collect();
    let wanted = match &procedure.expect {
        Effect::RolledOut(_) | Effect::RolledBack(_) => Some(WorkloadKind::Deployment),
        Effect::JobSucceeded(_) => Some(WorkloadKind::Job),
        Effect::Drained | Effect::Reloaded(_) => None,
    };
    for name in procedure.expect.workloads() {
        validation.require_known("workload", name, &known);
        let found = workloads.iter().find(|workload| workload.name.value == name.value).map(|workload| workload.kind);
        if let Some(wanted) = wanted
            && let Some(found) = found
            && wanted != found
        {
            validation.add(
                name,
                format!("{} is a {}, but this effect requires a {}", name.value, found.as_str(), wanted.as_str()),
            );
        }
    }
    match &procedure.expect {
        Effect::RolledOut(names) | Effect::RolledBack(names) if names.is_empty() => {
            validation.add(&procedure.says, "`expect` names no Deployment");
        }
        _ if procedure.needs(RunValue::Node) && procedure.needs(RunValue::EachNode) => {
            validation.add(&procedure.says, "`values` has both `node` and `each-node`");
        }
        other if *other != Effect::Drained && procedure.needs(RunValue::EachNode) => {
            validation.add(&procedure.says, "`each-node` is for procedures with `expect: drained`");
        }
        Effect::Drained if !procedure.needs_node() => {
            let hint = "declare the placeholder for the node: `values: {<node>: node}`";
            validation.add_hinted(&procedure.says, "the procedure does not specify which node is drained", hint);
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use crate::systems;

    const SHOP: &str = "
name: shop
title: A shop
document: none
overlays: {production: {path: deploy, default: true}}
promises: [{id: p, says: procedures work, reference: README}]
prerequisites: {namespaces: [shop]}
workloads:
  - {name: web, kind: Deployment, namespace: shop, labels: {app: web}}
  - {name: init, kind: Job, namespace: shop, labels: {app: init}}
procedures:
";

    #[test]
    fn invalid_procedures_are_reported() {
        for (entry, expected) in [
            ("{says: s, commands: [kubectl get pods], expect: {rolled-out: [web]}, promise: p}", None),
            ("{says: s, commands: [kubectl drain <n>], values: {<n>: node}, expect: drained, promise: p}", None),
            ("{says: s, commands: [], expect: {rolled-out: [web]}, promise: p}", Some("no commands")),
            (
                "{says: s, commands: [kubectl --context a get pods], expect: {reloaded: web}, promise: p}",
                Some("chooses"),
            ),
            ("{says: s, commands: [helm list], expect: {rolled-out: [web]}, promise: p}", Some("only program")),
            (
                "{says: s, commands: [kubectl drain <n>], expect: {rolled-out: [web]}, promise: p}",
                Some("needs a shell"),
            ),
            ("{says: s, commands: [kubectl drain a], expect: drained, promise: p}", Some("which node")),
            ("{says: s, commands: [kubectl get pods], expect: {rolled-out: [wbe]}, promise: p}", Some("called `wbe`")),
            ("{says: s, commands: [kubectl get pods], expect: {rolled-out: []}, promise: p}", Some("no Deployment")),
            (
                "{says: s, commands: [kubectl get pods], expect: {rolled-back: [init]}, promise: p}",
                Some("init is a Job"),
            ),
            (
                "{says: s, commands: [kubectl get pods], expect: {job-succeeded: web}, promise: p}",
                Some("web is a Deployment"),
            ),
            ("{says: s, commands: [kubectl get pods], expect: {rolled-out: [web]}, promise: q}", Some("called `q`")),
            (
                "{says: s, commands: [kubectl get pods], values: {v1: new-tag}, \
                 expect: {rolled-out: [web]}, promise: p}",
                Some("in no command"),
            ),
            (
                "{says: s, commands: [kubectl drain N, a | sh], restartsNode: a | sh, values: {N: node}, \
                 expect: drained, promise: p}",
                None,
            ),
            (
                "{says: s, commands: [kubectl drain N], restartsNode: reboot, values: {N: node}, \
                 expect: drained, promise: p}",
                Some("not one of `commands`"),
            ),
            (
                "{says: s, commands: [reboot], restartsNode: reboot, expect: {reloaded: web}, promise: p}",
                Some("`expect: drained`"),
            ),
            (
                "{says: s, commands: [kubectl get a], shownBy: cat a, expect: {reloaded: web}, promise: p}",
                Some("only program"),
            ),
            (
                "{says: s, commands: [kubectl get a], shownBy: kubectl get b, expect: {rolled-out: [web]}, promise: p}",
                Some("`shownBy` is for"),
            ),
        ] {
            let problems =
                systems::parse("system.yaml", &format!("{SHOP}  - {entry}\n")).err().map(|it| it.to_string());
            match expected {
                None => assert_eq!(problems, None, "{entry}"),
                Some(expected) => {
                    assert!(problems.as_ref().is_some_and(|it| it.contains(expected)), "{entry}: {problems:?}")
                }
            }
        }
    }
}
