//! The roles that manifests bind to a service account, formatted for results.

use gauntlet_manifests::{Manifest, Manifests, rights};

/// The roles bound to the account, directly or through a group, each with its binding.
pub fn bound_roles(manifests: &Manifests<'_>, namespace: &str, account: &str) -> Vec<String> {
    let role = |binding: &Manifest| {
        let role = binding.object["roleRef"]["name"].as_str().unwrap_or_default();
        format!("{role} ({} {})", binding.kind(), binding.name())
    };
    rights::bindings(manifests, namespace, account).into_iter().map(role).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn an_account_has_the_roles_of_its_groups_too() {
        let subject = |kind: &str, name: &str| json!({"kind": kind, "name": name, "namespace": "shop"});
        for (subject, expected) in [
            (subject("ServiceAccount", "web"), true),
            (subject("ServiceAccount", "db"), false),
            (json!({"kind": "ServiceAccount", "name": "web", "namespace": "other"}), false),
            (subject("Group", "system:serviceaccounts"), true),
            (subject("Group", "system:serviceaccounts:shop"), true),
            (subject("Group", "system:serviceaccounts:other"), false),
            (subject("User", "system:serviceaccount:shop:web"), true),
            (subject("User", "web"), false),
        ] {
            let objects = Manifest::rendered(&[json!({
                "kind": "ClusterRoleBinding", "metadata": {"name": "all"},
                "roleRef": {"kind": "ClusterRole", "name": "cluster-admin"}, "subjects": [subject],
            })]);
            let found = bound_roles(&Manifests::new(&objects), "shop", "web");
            let expected: &[&str] = if expected { &["cluster-admin (ClusterRoleBinding all)"] } else { &[] };
            assert_eq!(found, expected, "{:?}", objects[0].object["subjects"]);
        }
    }
}
