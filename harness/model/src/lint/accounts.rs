//! Finds a ServiceAccount that has roles but is unused, while a workload that is named after it runs as the default
//! ServiceAccount.

use super::{Lint, Problem, is_named_after};
use gauntlet_findings::built_in_check::{BuiltInCheck, REFERS};
use gauntlet_findings::findings;
use gauntlet_manifests::pod_template::service_account;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, rights};

findings! {
    AccountNotUsed { workload: String } = "account-not-used"
        => format!(
            "it has roles but no pod uses it, while {workload} runs as the default ServiceAccount: set \
             serviceAccountName there"
        );
}

pub(super) fn unused(lint: &Lint<'_, '_>, account: &Manifest) -> Vec<(BuiltInCheck, Problem)> {
    let binding_count = |name| rights::bindings(lint.manifests, account.namespace(), name).len();
    if !lint.is_unused(&account.object["metadata"]) || binding_count(account.name()) <= binding_count("default") {
        return vec![];
    }
    // An account with a long-lived token Secret is probably used by a client outside the cluster.
    let is_account_token = |secret: &Manifest| {
        secret.object["metadata"]["annotations"]["kubernetes.io/service-account.name"] == account.name()
    };
    if lint.manifests.by_kind("Secret").any(is_account_token) {
        return vec![];
    }
    let is_intended_user = |workload: &&Workload<'_>| {
        (workload.namespace, service_account(workload.spec())) == (account.namespace(), "default")
            && is_named_after(workload.name, account.name())
            && workload.spec()["automountServiceAccountToken"] != false
    };
    let intended_user =
        lint.manifests.workloads.iter().filter(is_intended_user).min_by_key(|workload| workload.name.len());
    let workload = intended_user.map(|workload| format!("{} {}", workload.kind, workload.name));
    Vec::from_iter(workload.map(|workload| (REFERS, Problem::warning(workload.clone(), AccountNotUsed { workload }))))
}

#[cfg(test)]
mod tests {
    use crate::lint::tests::warned;
    use serde_json::json;

    #[test]
    fn an_account_with_roles_is_used_by_the_workload_of_its_name() {
        for (workload, pod, bound, expected) in [
            ("sync", json!({}), "sync", true),
            ("sync", json!({"serviceAccountName": "sync"}), "sync", false),
            ("sync", json!({"serviceAccount": "sync"}), "sync", false),
            ("sync", json!({"automountServiceAccountToken": false}), "sync", false),
            ("sync", json!({}), "other", false),
            ("web", json!({}), "sync", false),
            ("synchronizer", json!({}), "sync", false),
        ] {
            let mut template = json!({"metadata": {"labels": {"app": "a"}}, "spec": pod});
            template["spec"]["containers"] = json!([{"name": "a"}]);
            let objects = [
                json!({"kind": "Deployment", "metadata": {"name": workload}, "spec": {"template": template}}),
                json!({"kind": "ServiceAccount", "metadata": {"name": "sync"}}),
                json!({
                    "kind": "RoleBinding",
                    "metadata": {"name": "b"},
                    "roleRef": {"kind": "ClusterRole", "name": "view"},
                    "subjects": [{"kind": "ServiceAccount", "name": bound}],
                }),
            ];
            let text = objects.map(|object| object.to_string()).join("\n---\n");
            let warnings = warned(&text).concat();
            assert_eq!(warnings.contains("no pod uses it"), expected, "{workload} {pod} {bound}");
            let annotations = json!({"kubernetes.io/service-account.name": "sync"});
            let token = json!({"kind": "Secret", "metadata": {"name": "token", "annotations": annotations}});
            assert!(!warned(&format!("{text}\n---\n{token}")).concat().contains("no pod uses it"));
        }
    }
}
