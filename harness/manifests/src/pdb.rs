//! PodDisruptionBudgets: the workloads that they protect, and how many pods they keep available.

use super::workload::Workload;
use super::{Manifest, Manifests};
use serde_json::Value;

/// The long-running workloads whose pods a PDB selects.
fn subjects<'m, 'a>(manifests: &'m Manifests<'a>, pdb: &'a Manifest) -> impl Iterator<Item = &'m Workload<'a>> {
    manifests.selected(pdb.namespace(), &pdb.object["spec"]["selector"]).filter(|workload| workload.is_serving())
}

/// The field that a PDB sets (`minAvailable` or `maxUnavailable`), and its value as a number of pods.
fn allowance(pdb: &Manifest, replicas: u64) -> Option<(&'static str, u64)> {
    let spec = &pdb.object["spec"];
    let field_name = if spec["minAvailable"].is_null() { "maxUnavailable" } else { "minAvailable" };
    Some((field_name, pods(&spec[field_name], replicas)?))
}

/// The minimum number of pods that a workload's PDBs keep available; `None` without a PDB. If a PDB also selects other
/// workloads, the worst case is assumed: all evictions that the PDB allows hit this workload.
pub fn minimum_available(manifests: &Manifests<'_>, workload: &Workload<'_>) -> Option<u64> {
    let selecting_pdbs = manifests.pdbs(workload).into_iter();
    let selecting_pdbs = selecting_pdbs
        .filter(|pdb| subjects(manifests, pdb).any(|subject| std::ptr::eq(subject.manifest, workload.manifest)));
    let minimums = selecting_pdbs.filter_map(|pdb| {
        let selected_replicas = subjects(manifests, pdb).map(Workload::replicas).fold(0, u64::saturating_add);
        let (field_name, amount) = allowance(pdb, selected_replicas)?;
        let evictions = if field_name == "minAvailable" { selected_replicas.saturating_sub(amount) } else { amount };
        Some(workload.replicas().saturating_sub(evictions))
    });
    minimums.min()
}

/// Converts a value such as `2` or `"50%"` into a number of pods. A percentage of `replicas` is rounded up, as
/// Kubernetes does.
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
    use serde_json::json;

    #[test]
    fn percentages_are_rounded_up() {
        for (amount, replicas, expected) in
            [(json!("50%"), 3, Some(2)), (json!(1), 3, Some(1)), (json!("0%"), 3, Some(0)), (json!("half"), 3, None)]
        {
            assert_eq!(pods(&amount, replicas), expected, "{amount}");
        }
    }
}
