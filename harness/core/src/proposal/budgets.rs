//! Proposes PodDisruptionBudgets, and quorums for stores whose required member count is known only from their budget.

use super::DRAIN;
use super::row::Row;
use super::stores::{self, Known};
use crate::manifests::workload::Workload;
use crate::manifests::{Manifest, Manifests};
use serde_json::{Value, json};

/// The proposed budgets and quorums.
#[derive(Default)]
pub struct Proposed {
    pub budgets: Vec<Row>,
    pub quorums: Vec<Row>,
}

pub fn propose(manifests: &Manifests<'_>) -> Proposed {
    let mut proposed = Proposed::default();
    let mut names: Vec<&str> = Vec::new();
    for budget in manifests.of_kind("PodDisruptionBudget") {
        let row = Row::new(budget.origin()).with("name", budget.name());
        let Some(workload) = subjects(manifests, budget).next() else {
            proposed.budgets.push(row.off("it selects no workload of the manifests"));
            continue;
        };
        let replicas = workload.replicas();
        let Some((word, amount)) = allowance(budget, replicas) else {
            proposed.budgets.push(row.off("neither minAvailable nor maxUnavailable is a number of pods"));
            continue;
        };
        let row = row.with("workload", workload.name).with("allows", json!({word: amount})).with("promise", DRAIN);
        let why = (word == "minAvailable" && amount > replicas)
            .then(|| format!("it requires more available pods than the {replicas} that exist, so none can be evicted"))
            .or_else(|| names.contains(&budget.name()).then(|| "another budget has this name".to_owned()));
        let row = row.off_if(why);
        if row.is_on() {
            names.push(budget.name());
            proposed.quorum(manifests, workload, budget);
        }
        proposed.budgets.push(row);
    }
    proposed
}

impl Proposed {
    /// Proposes a quorum for a store with voting members when only its budget indicates how many it needs. Honouring
    /// budgets is already expected of every deployment.
    fn quorum(&mut self, manifests: &Manifests<'_>, workload: &Workload<'_>, budget: &Manifest) {
        let floor = floor(manifests, workload).filter(|floor| *floor > 0 && *floor < workload.replicas());
        let is_unclear =
            || stores::known(manifests, workload).is_some_and(|found| matches!(found.known, Known::Unclear(_)));
        let Some(floor) = floor.filter(|_| is_unclear()) else { return };
        if self.quorums.iter().any(|row| row.text("workload") == Some(workload.name)) {
            return;
        }
        let row = Row::new(budget.origin()).with("workload", workload.name).with("minReady", floor);
        self.quorums.push(row.with("because", "its disruption budget requires this many").with("promise", DRAIN));
    }
}

fn subjects<'m, 'a>(manifests: &'m Manifests<'a>, budget: &'a Manifest) -> impl Iterator<Item = &'m Workload<'a>> {
    manifests.selected(budget.namespace(), &budget.object["spec"]["selector"]).filter(|workload| workload.is_serving())
}

/// What a budget allows, in pods.
fn allowance(budget: &Manifest, replicas: u64) -> Option<(&'static str, u64)> {
    let spec = &budget.object["spec"];
    let word = if spec["minAvailable"].is_null() { "maxUnavailable" } else { "minAvailable" };
    Some((word, pods(&spec[word], replicas)?))
}

/// The minimum number of pods that a workload's budgets keep available; `None` without a budget.
pub fn floor(manifests: &Manifests<'_>, workload: &Workload<'_>) -> Option<u64> {
    let budgets = manifests.of_kind("PodDisruptionBudget");
    let mine = budgets.filter(|budget| subjects(manifests, budget).next().is_some_and(|w| w.name == workload.name));
    let floors = mine.filter_map(|budget| {
        let (word, amount) = allowance(budget, workload.replicas())?;
        Some(if word == "minAvailable" { amount } else { workload.replicas().saturating_sub(amount) })
    });
    floors.min()
}

/// A number of pods, or a percentage of them, rounded up as Kubernetes does.
pub fn pods(amount: &Value, replicas: u64) -> Option<u64> {
    match amount.as_str() {
        None => amount.as_u64(),
        Some(text) => {
            text.strip_suffix('%')?.parse::<u64>().ok().map(|percent| replicas.saturating_mul(percent).div_ceil(100))
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn percentages_are_rounded_up() {
        for (amount, replicas, expected) in
            [(json!("50%"), 3, Some(2)), (json!(1), 3, Some(1)), (json!("0%"), 3, Some(0)), (json!("half"), 3, None)]
        {
            assert_eq!(pods(&amount, replicas), expected, "{amount}");
        }
    }
}
