//! Finds the pods that may still create a missing object which other pods wait for. Examples are operators, and jobs
//! that generate certificates.

use super::problems::Problem;
use gauntlet_checks::startup::StartupCause;
use gauntlet_manifests::{Manifest, Manifests, rights};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use serde_json::Value;

/// The kinds of objects that determine the permissions of service accounts.
const RBAC_KINDS: [&str; 5] = ["ServiceAccount", "Role", "ClusterRole", "RoleBinding", "ClusterRoleBinding"];

/// Identifies the pods that may create missing objects.
#[derive(Debug, Default)]
pub(super) struct Creators {
    /// All ServiceAccounts of the cluster, with their roles and bindings. If this is `None`, the permissions are
    /// unknown, and every account except `default` is assumed to be able to create objects.
    known: Option<Vec<Manifest>>,
}

impl Creators {
    /// Reads the permissions of service accounts from these objects. Use this only if the cluster contains nothing
    /// else, because on other clusters an account may have further permissions.
    pub fn from_objects(objects: &[Value]) -> Self {
        let objects = objects.iter().filter(|object| RBAC_KINDS.iter().any(|kind| object["kind"] == *kind));
        Self { known: Some(objects.map(|object| Manifest { object: object.clone(), file: String::new() }).collect()) }
    }

    /// Whether the pod has a token of an account that may create the problem's missing object.
    pub fn include(&self, pod: &Pod, problem: &Problem) -> bool {
        let Some(account) = account_with_token(pod) else { return false };
        let Some(rbac_objects) = &self.known else { return account != "default" };
        let kinds = match &problem.cause {
            // `object` has the form `KIND NAME`.
            StartupCause::MissingObject { object } => vec![object.split(' ').next().unwrap_or_default()],
            // Otherwise, the container needs a key that is missing from a ConfigMap or Secret.
            _ => vec!["ConfigMap", "Secret"],
        };
        let manifests = Manifests::new(rbac_objects);
        let namespace = pod.namespace().unwrap_or_default();
        let target_namespace = &problem.workload.namespace;
        kinds
            .into_iter()
            .any(|kind| rights::may_create(&manifests, (namespace.as_str(), account), kind, target_namespace))
    }
}

fn account_with_token(pod: &Pod) -> Option<&str> {
    let spec = pod.spec.as_ref()?;
    let sources = spec.volumes.iter().flatten().filter_map(|volume| volume.projected.as_ref()?.sources.as_ref());
    let has_token = sources.flatten().any(|source| source.service_account_token.is_some());
    let account = spec.service_account_name.as_deref().filter(|name| !name.is_empty());
    has_token.then_some(account.unwrap_or("default"))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::startup::WorkloadRef;
    use serde_json::json;

    #[test]
    fn only_pods_with_the_right_to_it_may_still_create_what_is_missing() {
        let account = json!({"kind": "ServiceAccount", "metadata": {"name": "maker", "namespace": "shop"}});
        let role = json!({"kind": "Role", "metadata": {"name": "maker", "namespace": "shop"},
            "rules": [{"apiGroups": [""], "resources": ["secrets"], "verbs": ["create"]}]});
        let binding = json!({"kind": "RoleBinding", "metadata": {"name": "maker", "namespace": "shop"},
            "roleRef": {"kind": "Role", "name": "maker"}, "subjects": [{"kind": "ServiceAccount", "name": "maker"}]});
        let without_rights = || Creators::from_objects(std::slice::from_ref(&account));
        let with_rights = || Creators::from_objects(&[account.clone(), role.clone(), binding.clone()]);
        let missing = |object: &str| StartupCause::MissingObject { object: object.to_owned() };
        let no_key = || StartupCause::ContainerNotCreated { message: "couldn't find key".to_owned() };
        for (creators, account, has_token, cause, expected) in [
            (without_rights(), "maker", true, missing("Secret tls"), false),
            (with_rights(), "maker", true, missing("Secret tls"), true),
            (with_rights(), "maker", true, missing("ConfigMap settings"), false),
            (with_rights(), "maker", true, no_key(), true),
            (with_rights(), "maker", false, missing("Secret tls"), false),
            (with_rights(), "default", true, missing("Secret tls"), false),
            (with_rights(), "of-others", true, missing("Secret tls"), true),
            // On a shared cluster, someone else may have given the account permissions.
            (Creators::default(), "maker", true, missing("Secret tls"), true),
            (Creators::default(), "default", true, missing("Secret tls"), false),
        ] {
            let token = if has_token { json!([{"serviceAccountToken": {"path": "token"}}]) } else { json!([]) };
            let pod = json!({"metadata": {"name": "maker", "namespace": "shop"}, "spec": {"containers": [],
                "serviceAccountName": account, "volumes": [{"name": "token", "projected": {"sources": token}}]}});
            let pod: Pod = serde_json::from_value(pod).unwrap();
            let problem =
                Problem { workload: WorkloadRef::new("Deployment", "shop", "web"), pod: None, container: None, cause };
            assert_eq!(creators.include(&pod, &problem), expected, "{account} {:?}", problem.cause);
        }
    }
}
