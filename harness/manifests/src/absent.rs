//! Custom resources whose operator is not among the manifests.

use super::pod_template::service_account;
use super::workload::Workload;
use super::{Manifest, Manifests, rights};
use std::collections::BTreeSet;

/// Returns the custom resources whose operator is absent: either the manifests lack their CRD, or no workload in the
/// manifests can be their operator.
pub fn resources<'a>(manifests: &Manifests<'a>) -> Vec<&'a Manifest> {
    let kind = |manifest: &'a Manifest| (manifest.group(), manifest.kind());
    let undefined: BTreeSet<(&str, &str)> = manifests.undefined().map(kind).collect();
    let custom = || manifests.all.iter().copied().filter(|manifest| manifest.is_custom());
    let has_operator = |kind: (&str, &str)| {
        let mut workloads = manifests.all.iter().filter_map(|manifest| Workload::started_by(manifest));
        workloads.any(|workload| may_operate(manifests, &workload, kind))
    };
    let mut kinds: BTreeSet<(&str, &str)> = custom().map(kind).collect();
    kinds.retain(|kind| undefined.contains(kind) || !has_operator(*kind));
    custom().filter(|manifest| kinds.contains(&kind(manifest))).collect()
}

/// Whether the workload may be the operator of this kind. It may if its RBAC rules name the kind's API group. A rule
/// for all groups (`*`) is not enough, because dashboards and backup tools have such rules too. In that case, the
/// workload's name or manifest must also suggest the group, the kind or an operator.
fn may_operate(manifests: &Manifests<'_>, workload: &Workload<'_>, (group, kind): (&str, &str)) -> bool {
    let has_rule_for =
        |group: &str| rights::names_group(manifests, (workload.namespace, service_account(workload.spec())), group);
    let is_related = || {
        let text = workload.manifest.object.to_string();
        let mut group_labels = group.rsplit('.').skip(1).filter(|word| word.len() > "k8s".len());
        text.contains(group)
            || group_labels.any(|word| text.contains(word) || has_same_stem(workload.name, word))
            || ["operator", kind].iter().any(|word| workload.name.contains(&word.to_lowercase()))
    };
    has_rule_for(group) || (has_rule_for("*") && is_related())
}

/// Whether a workload's name begins like a word of an API group. An operator and its API group are often named after
/// the same project, as `argocd` and `argoproj.io` are.
fn has_same_stem(name: &str, word: &str) -> bool {
    word.get(.."kube".len()).is_some_and(|stem| stem != "kube" && name.starts_with(stem))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::yaml;

    const SHOP: &str = "
{apiVersion: db.example/v1, kind: Database, metadata: {name: orders}}
---
{kind: CustomResourceDefinition, metadata: {name: a}, spec: {group: db.example, names: {kind: Database}}}
---
{kind: Deployment, metadata: {name: operator}, spec: {replicas: 1}}
---
{kind: Role, metadata: {name: a}, rules: [{apiGroups: [db.example]}]}
---
{kind: RoleBinding, metadata: {name: a}, roleRef: {kind: Role, name: a}, subjects: [{kind: ServiceAccount, name: default}]}
";

    #[test]
    fn a_workload_with_all_permissions_is_an_operator_only_if_it_is_related_to_the_group() {
        for (name, group, absent) in
            [("dashboard", "db.example", 1), ("argocd", "argoproj.io", 0), ("kubernetes-dashboard", "kubevirt.io", 1)]
        {
            let text = SHOP.replace("[db.example]", "['*']").replace("db.example", group);
            let text = text.replace("name: operator", &format!("name: {name}"));
            let all = Manifest::rendered(&yaml::parse_all("a", &text).unwrap());
            assert_eq!(resources(&Manifests::new(&all)).len(), absent, "{name}");
        }
    }

    #[test]
    fn an_operator_is_a_definition_and_a_workload_with_permissions_in_its_group() {
        for (old, new, absent) in [
            ("", "", 0),
            ("kind: Role, name: a", "kind: ClusterRole, name: cluster-admin", 0),
            ("kind: Role, name: a", "kind: ClusterRole, name: view", 1),
            ("[db.example]", "[apps]", 1),
            ("replicas: 1", "replicas: 0", 1),
            ("names: {kind: Database}", "names: {kind: Other}", 1),
        ] {
            let all = Manifest::rendered(&yaml::parse_all("a", &SHOP.replace(old, new)).unwrap());
            assert_eq!(resources(&Manifests::new(&all)).len(), absent, "{new}");
        }
    }
}
