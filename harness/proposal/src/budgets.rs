//! Proposes PodDisruptionBudgets, and quorums for stores whose required member count is known only from their budget.

use super::DRAIN;
use super::row::Row;
use gauntlet_core::manifests::budget::{allowance, minimum_available, subjects};
use gauntlet_core::manifests::stores::{self, Known};
use gauntlet_core::manifests::workload::Workload;
use gauntlet_core::manifests::{Manifest, Manifests};
use serde_json::json;

/// The proposed budgets and quorums.
#[derive(Default)]
pub struct Proposed {
    pub budgets: Vec<Row>,
    pub quorums: Vec<Row>,
}

pub fn propose(manifests: &Manifests<'_>) -> Proposed {
    let mut proposed = Proposed::default();
    let mut names: Vec<&str> = Vec::new();
    for budget in manifests.by_kind("PodDisruptionBudget") {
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
        let floor = minimum_available(manifests, workload).filter(|floor| *floor > 0 && *floor < workload.replicas());
        let is_unclear =
            || stores::recognise(manifests, workload).is_some_and(|found| matches!(found.known, Known::Unclear(_)));
        let Some(floor) = floor.filter(|_| is_unclear()) else { return };
        if self.quorums.iter().any(|row| row.text("workload") == Some(workload.name)) {
            return;
        }
        let row = Row::new(budget.origin()).with("workload", workload.name).with("minReady", floor);
        self.quorums.push(row.with("because", "its disruption budget requires this many").with("promise", DRAIN));
    }
}
