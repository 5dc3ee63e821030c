//! Groups consecutive procedures that affect different workloads, to run them concurrently and overlap their waits.
//! Pure.

use crate::procedures::section::{Effect, Procedure};
use std::collections::BTreeSet;

/// Groups of procedures in the contract's order. One that affects all workloads runs alone.
pub fn groups<'a>(procedures: impl Iterator<Item = &'a Procedure>) -> Vec<Vec<&'a Procedure>> {
    let mut groups: Vec<(Option<BTreeSet<&str>>, Vec<&Procedure>)> = Vec::new();
    for procedure in procedures {
        let touched = touched(procedure);
        match (groups.last_mut(), &touched) {
            (Some((Some(taken), group)), Some(touched)) if taken.is_disjoint(touched) => {
                taken.extend(touched);
                group.push(procedure);
            }
            _ => groups.push((touched, vec![procedure])),
        }
    }
    groups.into_iter().map(|(_, group)| group).collect()
}

/// The workloads that a procedure affects. `None` if it affects all of them.
fn touched(procedure: &Procedure) -> Option<BTreeSet<&str>> {
    let is_for_all = procedure.expect == Effect::Drained || procedure.applied_folders().next().is_some();
    (!is_for_all).then(|| procedure.expect.workloads().iter().map(|workload| workload.as_str()).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::yaml;

    #[test]
    fn consecutive_procedures_on_different_workloads_are_grouped() {
        let procedures = "
- {says: api, commands: [kubectl get pods], expect: {rolled-out: [api]}, promise: p}
- {says: worker, commands: [kubectl get pods], expect: {rolled-out: [worker]}, promise: p}
- {says: back, commands: [kubectl get pods], expect: {rolled-back: [api]}, promise: p}
- {says: all, commands: [kubectl apply -k deploy], expect: {rolled-out: [web]}, promise: p}
- {says: reload, commands: [kubectl get pods], expect: {reloaded: web}, promise: p}
- {says: drain, commands: [kubectl drain n], expect: drained, promise: p}
";
        let procedures: Vec<Procedure> = yaml::parse("system.yaml", procedures).unwrap();
        let groups = groups(procedures.iter());
        let names: Vec<Vec<&str>> =
            groups.iter().map(|group| group.iter().map(|it| it.says.as_str()).collect()).collect();
        assert_eq!(names, [vec!["api", "worker"], vec!["back"], vec!["all"], vec!["reload"], vec!["drain"]]);
    }
}
