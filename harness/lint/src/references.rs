//! Missing objects that pods, token Secrets and RoleBindings refer to.

use super::{Lint, Mistake, Problem, Reference};
use gauntlet_core::expectation::{Expectation, REFERS, STARTS};
use gauntlet_core::findings;
use gauntlet_core::manifests::pod_template::service_account;
use gauntlet_core::manifests::workload::Workload;
use gauntlet_core::manifests::{Manifest, list};
use serde_json::Value;

findings! {
    MissingKey { object: String, key: String } = "missing-key"
        => format!("its pods use the key {key} of {object}, which has no such key");
}

/// ConfigMaps that every namespace has.
const BUILT_IN_CONFIG_MAPS: [&str; 1] = ["kube-root-ca.crt"];

/// The keys that a cluster puts into a Secret of this type.
const ACCOUNT_TOKEN_KEYS: (&str, [&str; 3]) = ("kubernetes.io/service-account-token", ["token", "ca.crt", "namespace"]);

impl<'a> Lint<'a, '_> {
    /// Missing objects that pods need to start. Secrets, StorageClasses and PriorityClasses usually come from
    /// elsewhere.
    pub(super) fn references(&self, workload: &Workload<'a>) -> Vec<Mistake<'a>> {
        let mut problems = Vec::new();
        let templates = || list(&workload.manifest.object["spec"], "volumeClaimTemplates");
        let is_made = |name: &str| templates().any(|template| template["metadata"]["name"] == name);
        for needed in workload.needs().into_iter().filter(|needed| !is_made(needed.name)) {
            let mut found = self.manifests.by_kind(needed.kind);
            let found = found.find(|it| (it.namespace(), it.name()) == (workload.namespace, needed.name));
            match (found, needed.key) {
                (Some(found), Some(key)) if !has_key(&found.object, key) => {
                    let object = format!("{} {}", needed.kind, needed.name);
                    let about = format!("{object} {key}");
                    problems.push(Problem::new(about, MissingKey { object, key: key.to_owned() }));
                }
                (None, _)
                    if needed.kind != "Secret"
                        && !BUILT_IN_CONFIG_MAPS.contains(&needed.name)
                        && !(needed.kind == "PersistentVolumeClaim"
                            && self.is_claimed(workload.namespace, needed.name)) =>
                {
                    problems.push(self.missing(workload.manifest, Reference::Pods, needed.kind, needed.name));
                }
                _ => {}
            }
        }
        let account = Some(service_account(workload.spec())).filter(|name| *name != "default");
        let is_missing = |name: &&str| !self.manifests.has("ServiceAccount", workload.namespace, name);
        let account = account.filter(is_missing);
        let missing = |name: &str| self.missing(workload.manifest, Reference::Pods, "ServiceAccount", name);
        problems.extend(account.map(missing));
        problems.sort_unstable_by(Problem::order);
        problems.dedup();
        let mistake = |problem| Mistake { breaks: STARTS, manifest: workload.manifest, problem };
        problems.into_iter().map(mistake).collect()
    }

    /// Whether a StatefulSet creates this claim for one of its pods.
    fn is_claimed(&self, namespace: &str, claim: &str) -> bool {
        let is_ordinal = |rest: &str| !rest.is_empty() && rest.bytes().all(|byte| byte.is_ascii_digit());
        let mut sets =
            self.manifests.workloads.iter().filter(|it| (it.kind, it.namespace) == ("StatefulSet", namespace));
        sets.any(|set| {
            list(&set.manifest.object["spec"], "volumeClaimTemplates").any(|template| {
                let template = template["metadata"]["name"].as_str().unwrap_or_default();
                claim.strip_prefix(&format!("{template}-{}-", set.name)).is_some_and(is_ordinal)
            })
        })
    }

    /// A cluster deletes the token Secret of a ServiceAccount that does not exist.
    pub(super) fn token(&self, secret: &'a Manifest) -> Vec<(Expectation, Problem)> {
        const ACCOUNT: &str = "kubernetes.io/service-account.name";
        let account = secret.object["metadata"]["annotations"][ACCOUNT].as_str();
        let account = account.filter(|name| {
            secret.object["type"] == ACCOUNT_TOKEN_KEYS.0
                && *name != "default"
                && !self.manifests.has("ServiceAccount", secret.namespace(), name)
        });
        let problem = account.map(|name| self.missing(secret, Reference::Token, "ServiceAccount", name));
        problem.into_iter().map(|problem| (REFERS, problem)).collect()
    }

    /// A binding's Role must exist in its namespace. ClusterRoles usually come from elsewhere.
    pub(super) fn binding(&self, binding: &'a Manifest) -> Vec<(Expectation, Problem)> {
        let role = &binding.object["roleRef"];
        let name = role["name"].as_str().filter(|_| role["kind"] == "Role");
        let missing = name.filter(|name| !self.manifests.has("Role", binding.namespace(), name));
        missing.map(|name| (REFERS, self.missing(binding, Reference::Binding, "Role", name))).into_iter().collect()
    }
}

fn has_key(object: &Value, key: &str) -> bool {
    let (kind, keys) = ACCOUNT_TOKEN_KEYS;
    (object["type"] == kind && keys.contains(&key))
        || ["data", "stringData", "binaryData"].iter().any(|part| object[*part].get(key).is_some())
}

#[cfg(test)]
mod tests {
    use crate::tests::found;

    #[test]
    fn an_empty_name_is_that_of_the_default_service_account() {
        for (account, mistakes) in [("''", 0), ("default", 0), ("web", 1)] {
            let pod = format!("{{kind: Pod, metadata: {{name: web}}, spec: {{serviceAccountName: {account}}}}}");
            assert_eq!(found(&pod).len(), mistakes, "{account}");
        }
    }
}
