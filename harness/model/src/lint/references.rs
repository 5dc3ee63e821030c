//! Missing objects that pods, token Secrets and RoleBindings refer to.

use super::causes::Cause;
use super::{Lint, LintFinding, Problem, Reference, distinct};
use gauntlet_findings::built_in_check::{BuiltInCheck, REFERS, STARTS};
use gauntlet_findings::{findings, words};
use gauntlet_manifests::pod_template::service_account;
use gauntlet_manifests::secret_source::SecretSource;
use gauntlet_manifests::workload::{RequiredObject, Workload};
use gauntlet_manifests::{Manifest, list, rights};
use serde_json::Value;

findings! {
    SpareVolume { config_map: String } = "spare-volume"
        => format!("an unmounted volume refers to ConfigMap {config_map}, which is missing");
    MissingKey { object: String, key: String } = "missing-key"
        => format!("its pods use the key {key} of {object}, which has no such key");
    OtherSecretName { needed: String, source: String, written: String } = "other-secret-name"
        => format!("its pods need Secret {needed}, but {source} writes Secret {written}");
    KeyNotInSource { secret: String, key: String, source: String, keys: Vec<String> } = "key-not-in-source" => {
        let keys = if keys.is_empty() { "no keys".to_owned() } else { format!("only {}", words::list(keys)) };
        format!("its pods use the key {key} of Secret {secret}, but {source} has {keys}")
    };
}

/// ConfigMaps that Kubernetes, Istio and OpenShift write into every namespace.
const BUILT_IN_CONFIG_MAPS: [&str; 3] = ["kube-root-ca.crt", "istio-ca-root-cert", "openshift-service-ca.crt"];

/// The type of a ServiceAccount token Secret, and the keys that Kubernetes adds to such a Secret.
const ACCOUNT_TOKEN_KEYS: (&str, [&str; 3]) = ("kubernetes.io/service-account-token", ["token", "ca.crt", "namespace"]);

impl<'a> Lint<'a, '_> {
    /// Reports missing objects and keys that the pods need in order to start. Missing Secrets, StorageClasses and
    /// PriorityClasses are normally not reported, because they are usually created outside the manifests.
    pub(super) fn references(&self, workload: &Workload<'a>) -> Vec<LintFinding<'a>> {
        let mut problems = Vec::new();
        let templates = || list(&workload.manifest.object["spec"], "volumeClaimTemplates");
        let is_from_claim_template = |name: &str| templates().any(|template| template["metadata"]["name"] == name);
        let source = |needed: &RequiredObject<'_>| {
            let mut sources = self.secret_sources.iter().filter(|_| needed.kind == "Secret");
            sources.find(|source| (source.namespace, source.name) == (workload.namespace, needed.name))
        };
        let used = workload.needs().into_iter().chain(sub_path_keys(workload));
        let keys_from_sources = used.filter_map(|needed| source(&needed).zip(needed.key));
        problems.extend(
            keys_from_sources.filter(|(source, key)| source.lacks(key)).map(|(source, key)| not_in_source(source, key)),
        );
        for needed in workload
            .needs()
            .into_iter()
            .filter(|needed| !is_from_claim_template(needed.name) && source(needed).is_none())
        {
            match (self.manifests.find(needed.kind, workload.namespace, needed.name), needed.key) {
                (Some(found), Some(key)) if !has_key(&found.object, key) => {
                    let object = format!("{} {}", needed.kind, needed.name);
                    let about = format!("{object} {key}");
                    let cause = Cause::Missing(about.clone());
                    problems.push(Problem::new(about, MissingKey { object, key: key.to_owned() }).caused_by(cause));
                }
                (None, _) if needed.kind == "Secret" => problems.extend(self.misnamed(workload.namespace, needed.name)),
                (None, _)
                    if needed.kind == "PersistentVolumeClaim" && self.is_claimed(workload.namespace, needed.name) => {}
                (None, _) if !BUILT_IN_CONFIG_MAPS.contains(&needed.name) => {
                    let missing = self.missing(workload.manifest, Reference::Pods, needed.kind, needed.name);
                    problems.push(spare_volume(workload, &needed).filter(|_| missing.is_checked()).unwrap_or(missing));
                }
                _ => {}
            }
        }
        let account = Some(service_account(workload.spec())).filter(|name| *name != "default");
        let is_missing = |name: &&str| !self.manifests.has("ServiceAccount", workload.namespace, name);
        let account = account.filter(is_missing);
        let missing = |name: &str| self.missing(workload.manifest, Reference::Pods, "ServiceAccount", name);
        problems.extend(account.map(missing));
        let finding = |problem| LintFinding { breaks: STARTS, manifest: workload.manifest, problem };
        distinct(problems).map(finding).collect()
    }

    /// Warns of a missing Secret if a Secret source, such as an ExternalSecret, has that name (or has it in its
    /// template) but writes a Secret with a different name.
    fn misnamed(&self, namespace: &str, needed: &str) -> Option<Problem> {
        let mut sources = self.secret_sources.iter().filter(|source| source.namespace == namespace);
        let intended_source =
            sources.find(|source| source.manifest.name() == needed || source.template["metadata"]["name"] == needed)?;
        let source = format!("{} {}", intended_source.manifest.kind(), intended_source.manifest.name());
        let finding = OtherSecretName { needed: needed.to_owned(), source, written: intended_source.name.to_owned() };
        Some(Problem::warning(format!("Secret {needed}"), finding))
    }

    /// Whether a StatefulSet creates this PVC for one of its pods.
    fn is_claimed(&self, namespace: &str, pvc: &str) -> bool {
        let is_ordinal = |rest: &str| !rest.is_empty() && rest.bytes().all(|byte| byte.is_ascii_digit());
        let mut sets = self
            .manifests
            .workloads
            .iter()
            .filter(|workload| (workload.kind, workload.namespace) == ("StatefulSet", namespace));
        sets.any(|set| {
            list(&set.manifest.object["spec"], "volumeClaimTemplates").any(|template| {
                let template = template["metadata"]["name"].as_str().unwrap_or_default();
                pvc.strip_prefix(&format!("{template}-{}-", set.name)).is_some_and(is_ordinal)
            })
        })
    }

    /// Reports a token Secret whose ServiceAccount is missing. Kubernetes deletes such a Secret.
    pub(super) fn token(&self, secret: &'a Manifest) -> Vec<(BuiltInCheck, Problem)> {
        const ACCOUNT: &str = "kubernetes.io/service-account.name";
        let account = secret.object["metadata"]["annotations"][ACCOUNT].as_str();
        let account = account.filter(|name| {
            secret.object["type"] == ACCOUNT_TOKEN_KEYS.0
                && *name != "default"
                && !self.manifests.has("ServiceAccount", secret.namespace(), name)
        });
        let problem = account.map(|name| self.missing(secret, Reference::Token, "ServiceAccount", name));
        let needs_secret = |workload: &Workload<'a>| {
            workload.namespace == secret.namespace() && workload.secrets().any(|need| need.name == secret.name())
        };
        Vec::from_iter(problem.map(|problem| (REFERS, problem.error_if(self.running().any(needs_secret)))))
    }

    /// Reports a binding whose Role is missing from its namespace. Missing ClusterRoles are not reported, because they
    /// are usually created outside the manifests.
    pub(super) fn binding(&self, binding: &'a Manifest) -> Vec<(BuiltInCheck, Problem)> {
        let role = &binding.object["roleRef"];
        let name = role["name"].as_str().filter(|_| role["kind"] == "Role");
        let missing = name.filter(|name| !self.manifests.has("Role", binding.namespace(), name));
        let Some(name) = missing else { return vec![] };
        // This is an error only if permissions are evidently lost: the intended role exists under another name or in
        // another scope, and nothing binds it.
        let roles = self.manifests.in_namespace("Role", binding.namespace()).chain(self.manifests.named("Role", name));
        let mut intended_roles = roles.chain(self.manifests.named("ClusterRole", name));
        let has_effect = intended_roles.any(|role| !self.is_bound(role))
            && list(&binding.object, "subjects").any(|subject| !self.is_unused(subject));
        vec![(REFERS, self.missing(binding, Reference::Binding, "Role", name).error_if(has_effect))]
    }

    fn is_bound(&self, role: &Manifest) -> bool {
        let mut bound = self.manifests.all.iter().filter_map(|binding| rights::role(self.manifests, binding));
        bound.any(|object| std::ptr::eq(object, &role.object))
    }
}

/// Returns the keys of non-optional Secrets that containers mount with `subPath`. If such a key is missing, the kubelet
/// mounts an empty directory in its place.
pub fn sub_path_keys<'a>(workload: &Workload<'a>) -> Vec<RequiredObject<'a>> {
    let key = |mount: &'a Value| {
        let key = mount["subPath"].as_str().filter(|path| !["", "."].contains(path) && !path.contains('/'))?;
        let secret = &list(workload.spec(), "volumes").find(|volume| volume["name"] == mount["name"])?["secret"];
        let name =
            secret["secretName"].as_str().filter(|_| secret["optional"] != true && secret["items"][0].is_null())?;
        Some(RequiredObject { kind: "Secret", name, key: Some(key) })
    };
    workload.all_containers().flat_map(|container| list(container, "volumeMounts")).filter_map(key).collect()
}

fn not_in_source(source: &SecretSource<'_>, key: &str) -> Problem {
    let finding = KeyNotInSource {
        secret: source.name.to_owned(),
        key: key.to_owned(),
        source: match source.manifest.kind() {
            "Secret" => "its encrypted file".to_owned(),
            kind => format!("{kind} {}", source.manifest.name()),
        },
        keys: source.keys.keys().cloned().collect(),
    };
    let about = format!("Secret {} {key}", source.name);
    Problem::new(&about, finding).caused_by(Cause::Missing(about))
}

/// Warns of a missing ConfigMap that only unmounted volumes refer to. The kubelet does not set up such volumes.
fn spare_volume(workload: &Workload<'_>, needed: &RequiredObject<'_>) -> Option<Problem> {
    let mounts = || workload.all_containers().flat_map(|container| list(container, "volumeMounts"));
    let mounted =
        list(workload.spec(), "volumes").filter(|volume| mounts().any(|mount| mount["name"] == volume["name"]));
    let files = mounted
        .flat_map(|volume| list(&volume["projected"], "sources").chain([volume]))
        .map(|source| &source["configMap"]);
    let variables = workload.all_containers().flat_map(|container| {
        let single = list(container, "env").map(|variable| &variable["valueFrom"]["configMapKeyRef"]);
        single.chain(list(container, "envFrom").map(|source| &source["configMapRef"]))
    });
    let is_spare = needed.kind == "ConfigMap" && files.chain(variables).all(|source| source["name"] != needed.name);
    let problem = Problem::warning(needed.name, SpareVolume { config_map: needed.name.to_owned() });
    is_spare.then(|| problem.caused_by(Cause::Missing(format!("ConfigMap {}", needed.name))))
}

fn has_key(object: &Value, key: &str) -> bool {
    let (kind, keys) = ACCOUNT_TOKEN_KEYS;
    (object["type"] == kind && keys.contains(&key))
        || ["data", "stringData", "binaryData"].iter().any(|part| object[*part].get(key).is_some())
}

#[cfg(test)]
mod tests {
    use crate::lint::tests::found;

    #[test]
    fn a_sub_path_must_be_a_key_of_the_source() {
        let text = "{kind: Pod, metadata: {name: web}, spec: {volumes: [{name: v, secret: {secretName: login}}],
            containers: [volumeMounts: [{name: v, subPath: a}, {name: v, subPath: b}]]}}
---\n{apiVersion: bitnami.com/v1alpha1, kind: SealedSecret, metadata: {name: login}, spec: {encryptedData: {a: A}}}";
        assert_eq!(found(text).len(), 1);
    }

    #[test]
    fn a_key_is_missing_only_if_it_is_required_and_the_source_lists_all() {
        for (used, spec, findings) in [
            ("items: [key: a]", "data: [secretKey: a]", 0),
            ("items: [key: b]", "data: [secretKey: a]", 1),
            ("items: [key: b], optional: true", "data: [secretKey: a]", 0),
            ("items: [key: b]", "data: [secretKey: a], dataFrom: [extract: {key: all}]", 0),
        ] {
            let volume = format!("projected: {{sources: [secret: {{name: login, {used}}}]}}");
            let text = format!(
                "{{kind: Pod, metadata: {{name: web}}, spec: {{volumes: [{volume}]}}}}
---\n{{apiVersion: external-secrets.io/v1, kind: ExternalSecret, metadata: {{name: login}}, spec: {{{spec}}}}}"
            );
            assert_eq!(found(&text).len(), findings, "{used} {spec}");
        }
    }

    #[test]
    fn an_empty_name_is_that_of_the_default_service_account() {
        for (account, findings) in [("''", 0), ("default", 0), ("web", 1)] {
            let pod = format!("{{kind: Pod, metadata: {{name: web}}, spec: {{serviceAccountName: {account}}}}}");
            assert_eq!(found(&pod).len(), findings, "{account}");
        }
    }
}
