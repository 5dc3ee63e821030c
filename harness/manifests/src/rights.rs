//! RBAC permissions that manifests grant to service accounts.

use super::{Manifest, Manifests, is_of_kubernetes, list};
use serde_json::Value;

/// The resources that run pods. An account that can create one of them can run a pod as another ServiceAccount, and so
/// gain that account's permissions.
pub(super) const RUN_PODS: [&str; 8] =
    ["pods", "jobs", "cronjobs", "deployments", "statefulsets", "daemonsets", "replicasets", "replicationcontrollers"];

/// The verbs that allow privilege escalation when they are granted on one of `ESCALATION_RESOURCES`.
const ESCALATION_VERBS: [&str; 3] = ["bind", "escalate", "impersonate"];
const ESCALATION_RESOURCES: [&str; 5] = ["roles", "clusterroles", "users", "groups", "serviceaccounts"];

/// The bindings that apply to an account, directly or through a group.
pub fn bindings<'a>(manifests: &Manifests<'a>, namespace: &str, account: &str) -> Vec<&'a Manifest> {
    let user = format!("system:serviceaccount:{namespace}:{account}");
    let own_group = format!("system:serviceaccounts:{namespace}");
    let groups = ["system:authenticated", "system:serviceaccounts", own_group.as_str()];
    let binds_account = |binding: &&Manifest| {
        list(&binding.object, "subjects").any(|subject| {
            let name = subject["name"].as_str().unwrap_or_default();
            let subject_namespace = subject["namespace"].as_str().unwrap_or(binding.namespace());
            match subject["kind"].as_str() {
                Some("ServiceAccount") => (subject_namespace, name) == (namespace, account),
                Some("Group") => groups.contains(&name),
                Some("User") => name == user,
                _ => false,
            }
        })
    };
    let names = [&groups[..], &[account, user.as_str()]].concat();
    manifests.bindings_of(&names).into_iter().filter(binds_account).collect()
}

/// Whether a ServiceAccount could create an object of a kind, such as `Secret`, in `target_namespace`. Indirect ways
/// count too, such as running a pod as another account. An account or role that is missing from the manifests is
/// assumed to have every permission.
pub fn may_create(
    manifests: &Manifests<'_>,
    (namespace, account): (&str, &str),
    kind: &str,
    target_namespace: &str,
) -> bool {
    if account != "default" && !manifests.has("ServiceAccount", namespace, account) {
        return true;
    }
    let singular = kind.to_lowercase();
    let resource = format!("{singular}{}", if singular.ends_with('s') { "es" } else { "s" });
    let grants_creation = |binding: &Manifest| match role(manifests, binding) {
        Some(role) => list(role, "rules").any(|rule| allows(rule, &resource)),
        None => true,
    };
    let reaches =
        |binding: &&Manifest| binding.kind() == "ClusterRoleBinding" || binding.namespace() == target_namespace;
    bindings(manifests, namespace, account).into_iter().filter(reaches).any(grants_creation)
}

/// Whether a role in the manifests lets an account watch a resource, such as `ingresses`. The role must list the
/// resource explicitly: `*` does not count.
pub fn may_watch(manifests: &Manifests<'_>, (namespace, account): (&str, &str), resource: &str) -> bool {
    let roles = bindings(manifests, namespace, account).into_iter().filter_map(|binding| role(manifests, binding));
    let mut rules = roles.flat_map(|role| list(role, "rules"));
    rules.any(|rule| list(rule, "resources").any(|listed| listed == resource) && covers(rule, "verbs", &["watch"]))
}

/// Whether one of the account's RBAC rules lists exactly `group` under `apiGroups`. Pass `*` to look for a wildcard
/// rule. A ClusterRole whose rules are not in the manifests is assumed to have a wildcard rule, unless it is a built-in
/// role with limited permissions, such as `view`.
pub(super) fn names_group(manifests: &Manifests<'_>, (namespace, account): (&str, &str), group: &str) -> bool {
    let is_limited = |name: &str| name.starts_with("system:") || ["admin", "edit", "view"].contains(&name);
    bindings(manifests, namespace, account).into_iter().any(|binding| match role(manifests, binding) {
        Some(role) => list(role, "rules").flat_map(|rule| list(rule, "apiGroups")).any(|listed| listed == group),
        None => {
            let role_ref = &binding.object["roleRef"];
            group == "*" && role_ref["kind"] == "ClusterRole" && !role_ref["name"].as_str().is_some_and(is_limited)
        }
    })
}

/// Whether an account has one of these verbs on one of these resources in any namespace. A role whose rules are not in
/// the manifests is assumed to allow everything, unless it is named `view`, `system:*` or `*-reader`.
pub(super) fn may_use(
    manifests: &Manifests<'_>,
    (namespace, account): (&str, &str),
    verbs: &[&str],
    resources: &[&str],
) -> bool {
    let is_limited = |name: &str| name == "view" || name.starts_with("system:") || name.ends_with("-reader");
    bindings(manifests, namespace, account).into_iter().any(|binding| match role(manifests, binding) {
        Some(role) => rules_for(role, verbs, resources).next().is_some(),
        None => !binding.object["roleRef"]["name"].as_str().is_some_and(is_limited),
    })
}

/// The role that a binding grants, if the manifests define its rules.
pub fn role<'a>(manifests: &Manifests<'a>, binding: &Manifest) -> Option<&'a Value> {
    let role_ref = &binding.object["roleRef"];
    let kind = role_ref["kind"].as_str()?;
    let name = role_ref["name"].as_str()?;
    let found = match kind {
        "ClusterRole" => manifests.named(kind, name).next()?,
        _ => manifests.find(kind, binding.namespace(), name)?,
    };
    found.object["aggregationRule"].is_null().then_some(&found.object)
}

/// The rules of a Role or ClusterRole that allow one of `verbs` on one of `resources`.
pub fn rules_for<'a>(role: &'a Value, verbs: &'a [&str], resources: &'a [&str]) -> impl Iterator<Item = &'a Value> {
    list(role, "rules").filter(move |rule| covers(rule, "verbs", verbs) && covers(rule, "resources", resources))
}

/// Whether a rule's list `key`, such as `verbs`, has `*` or one of the `wanted` words.
pub fn covers(rule: &Value, key: &str, wanted: &[&str]) -> bool {
    list(rule, key).filter_map(Value::as_str).any(|word| word == "*" || wanted.contains(&word))
}

fn allows(rule: &Value, resource: &str) -> bool {
    let has = |key: &str, wanted: &[&str]| covers(rule, key, wanted);
    // An account that can write a custom resource may cause an operator to create the object.
    let is_custom = || list(rule, "apiGroups").filter_map(Value::as_str).any(|group| !is_of_kubernetes(group));
    (has("verbs", &["create", "update", "patch"]) && (has("resources", &[resource]) || is_custom()))
        || (has("verbs", &["create"]) && has("resources", &RUN_PODS))
        || (has("verbs", &ESCALATION_VERBS) && has("resources", &ESCALATION_RESOURCES))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// Whether the account `web` may create a Secret in `shop`, given a role with these rules bound in `bound_in`.
    fn may(rules: &Value, bound_in: &str) -> bool {
        let subject = json!({"kind": "ServiceAccount", "name": "web", "namespace": "shop"});
        let objects = Manifest::rendered(&[
            json!({"kind": "ServiceAccount", "metadata": {"name": "web", "namespace": "shop"}}),
            json!({"kind": "Role", "metadata": {"name": "web", "namespace": bound_in}, "rules": rules}),
            json!({"kind": "RoleBinding", "metadata": {"name": "web", "namespace": bound_in},
                "roleRef": {"kind": "Role", "name": "web"}, "subjects": [subject]}),
        ]);
        may_create(&Manifests::new(&objects), ("shop", "web"), "Secret", "shop")
    }

    #[test]
    fn an_account_may_create_directly_or_indirectly() {
        let rule = |group: &str, resource: &str, verb: &str| {
            let verbs = ["get", verb];
            json!([{"apiGroups": [group], "resources": [resource], "verbs": verbs}])
        };
        for (rules, expected) in [
            (json!([]), false),
            (rule("", "secrets", "list"), false),
            (rule("", "secrets", "create"), true),
            (rule("", "secrets", "*"), true),
            (rule("*", "*", "*"), true),
            (rule("", "configmaps", "create"), false),
            (rule("coordination.k8s.io", "leases", "create"), false),
            (rule("coordination.k8s.io", "leases", "*"), false),
            (rule("", "pods", "patch"), false),
            (rule("batch", "jobs", "create"), true),
            (rule("cert-manager.io", "certificates", "create"), true),
            (rule("cert-manager.io", "certificates", "watch"), false),
            (rule("rbac.authorization.k8s.io", "roles", "escalate"), true),
        ] {
            assert_eq!(may(&rules, "shop"), expected, "{rules}");
        }
        assert!(!may(&rule("", "secrets", "create"), "other"));
    }

    #[test]
    fn an_undefined_account_or_role_may_create_anything() {
        let account = json!({"kind": "ServiceAccount", "metadata": {"name": "web", "namespace": "shop"}});
        let binding = json!({"kind": "ClusterRoleBinding", "metadata": {"name": "web"},
            "roleRef": {"kind": "ClusterRole", "name": "admin"},
            "subjects": [{"kind": "ServiceAccount", "name": "web", "namespace": "shop"}]});
        for (objects, name, expected) in [
            (vec![], "web", true),
            (vec![], "default", false),
            (vec![account.clone()], "web", false),
            (vec![account, binding], "web", true),
        ] {
            let objects = Manifest::rendered(&objects);
            let found = may_create(&Manifests::new(&objects), ("shop", name), "Secret", "shop");
            assert_eq!(found, expected, "{name} with {} objects", objects.len());
        }
    }
}
