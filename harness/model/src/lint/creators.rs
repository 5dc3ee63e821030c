//! Finds what may create an object that the manifests lack, such as an operator. A reference to a missing object is
//! left unchecked only if such a creator could create an object of that kind, namespace and name.

use super::{Lint, siblings};
use gauntlet_manifests::autoscaler::KEDA;
use gauntlet_manifests::rights::{covers, rules_for};
use gauntlet_manifests::{Manifest, Manifests, custom, list, nested};
use serde::Serialize;
use serde_json::Value;
use std::collections::BTreeSet;

/// Something that may supply an object that the manifests refer to but lack.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Creator {
    /// This is a system namespace, such as `kube-system`, in which the cluster creates objects itself.
    Cluster { namespace: String },
    /// This role, such as `Role launcher`, lets a service account create the object.
    Role { role: String },
    /// The operator of this custom resource, such as `Kafka events`, is not in the manifests.
    Operator { resource: String },
    /// This other application on the same cluster may define the object: lint could not read all of its manifests.
    Unread { application: String },
    /// The selector has labels that operators or the pods themselves set.
    Labels,
    /// Another Helm release may supply the Service: this chart runs a single program, and the programs that it calls
    /// are installed separately.
    Release,
}

/// Namespaces for a cluster's own pods, roles and settings, which are not part of any deployment.
const SYSTEM_NAMESPACES: [&str; 2] = ["kube-system", "kube-public"];

/// Kinds that install other manifests, whose objects may have any name.
const INSTALLERS: [&str; 5] = ["Application", "ApplicationSet", "HelmChart", "HelmRelease", "Kustomization"];

/// An object that the manifests lack.
pub(super) struct Wanted<'w> {
    kind: &'w str,
    namespace: &'w str,
    /// The object's name, or the values of the labels that select it.
    names: Vec<&'w str>,
}

impl<'w> Wanted<'w> {
    pub(super) fn named(kind: &'w str, namespace: &'w str, name: &'w str) -> Self {
        Self { kind, namespace, names: vec![name] }
    }

    /// Pods that match a selector.
    pub(super) fn selected(namespace: &'w str, selector: &'w Value) -> Self {
        let label_values = selector["matchLabels"].as_object().into_iter().flat_map(|labels| labels.values());
        let in_expressions = list(selector, "matchExpressions").filter(|expression| expression["operator"] == "In");
        let values = label_values.chain(in_expressions.flat_map(|expression| list(expression, "values")));
        Self { kind: "Pod", namespace, names: values.filter_map(Value::as_str).collect() }
    }

    /// The API groups and resources through which such an object can be created. For example, creating a Deployment
    /// creates pods.
    fn resources(&self) -> &'static [(&'static str, &'static [&'static str])] {
        match self.kind {
            "Pod" => &[
                ("", &["pods"]),
                ("apps", &["deployments", "statefulsets", "daemonsets", "replicasets"]),
                ("batch", &["jobs", "cronjobs"]),
            ],
            "PersistentVolumeClaim" => &[("", &["persistentvolumeclaims"]), ("apps", &["statefulsets"])],
            "ConfigMap" => &[("", &["configmaps"])],
            "Secret" => &[("", &["secrets"])],
            "Service" => &[("", &["services"])],
            "ServiceAccount" => &[("", &["serviceaccounts"])],
            "Endpoints" => &[("", &["endpoints"])],
            "EndpointSlice" => &[("discovery.k8s.io", &["endpointslices"])],
            "Deployment" => &[("apps", &["deployments"])],
            "StatefulSet" => &[("apps", &["statefulsets"])],
            "Role" => &[("rbac.authorization.k8s.io", &["roles"])],
            "NetworkPolicy" => &[("networking.k8s.io", &["networkpolicies"])],
            "TriggerAuthentication" => &[(KEDA, &["triggerauthentications"])],
            _ => &[],
        }
    }

    /// Whether the role allows creating this object, or a controller that would create it.
    fn is_allowed_by(&self, role: &Manifest) -> bool {
        ["Role", "ClusterRole"].contains(&role.kind())
            && self.resources().iter().any(|(group, resources)| {
                rules_for(&role.object, &["create"], resources).any(|rule| covers(rule, "apiGroups", &[group]))
            })
    }

    /// Whether the operator of a custom resource may create this object. Operators name and label their objects after
    /// the custom resource or its kind, or as the resource specifies.
    fn may_come_from(&self, custom: &Manifest) -> bool {
        if custom::is_passive(custom) {
            return false;
        }
        let spec = &custom.object["spec"];
        let kind = custom.kind().to_lowercase();
        // A resource without a namespace may be cluster-scoped.
        let covers_namespace =
            custom.stated_namespace().is_none_or(|namespace| namespace == self.namespace) || has(spec, self.namespace);
        let is_related = |name: &&str| {
            let delimited = |name: &str| format!("-{}-", name.replace(['.', '_'], "-"));
            let is_of_kind = name.contains(&kind) || (!name.is_empty() && kind.starts_with(name));
            let is_stated = has(spec, name) || has(&custom.object["metadata"]["labels"], name);
            delimited(name).contains(&delimited(custom.name())) || is_of_kind || is_stated
        };
        covers_namespace
            && (INSTALLERS.contains(&custom.kind()) || self.names.is_empty() || self.names.iter().any(is_related))
    }
}

/// Whether this string is anywhere in the value.
fn has(value: &Value, text: &str) -> bool {
    nested(value).any(|part| *part == *text)
}

/// The RoleBindings, then the ClusterRoleBindings, whose role may allow to create something.
pub(super) fn creating_bindings<'a>(manifests: &Manifests<'a>) -> Vec<&'a Manifest> {
    let roles = manifests.by_kind("Role").chain(manifests.by_kind("ClusterRole"));
    let creates = |role: &&Manifest| list(&role.object, "rules").any(|rule| covers(rule, "verbs", &["create"]));
    let names: BTreeSet<&str> = roles.filter(creates).map(Manifest::name).collect();
    let bindings = manifests.by_kind("RoleBinding").chain(manifests.by_kind("ClusterRoleBinding"));
    bindings
        .filter(|binding| binding.object["roleRef"]["name"].as_str().is_some_and(|name| names.contains(name)))
        .collect()
}

impl<'a> Lint<'a, '_> {
    /// The first thing that may supply the object.
    pub(super) fn creator(&self, wanted: Wanted<'_>) -> Option<Creator> {
        if SYSTEM_NAMESPACES.contains(&wanted.namespace) {
            return Some(Creator::Cluster { namespace: wanted.namespace.to_owned() });
        }
        let kind_and_name = |manifest: &Manifest| format!("{} {}", manifest.kind(), manifest.name());
        if let Some(application) = self.unread_supplier(wanted.namespace, &wanted.names) {
            return Some(Creator::Unread { application: application.to_owned() });
        }
        let resources = if self.unread.is_some() { &self.custom } else { &self.without_operator };
        let mut operated = resources.iter().filter(|custom| self.unread.is_none() || !siblings::is_followed(custom));
        if let Some(custom) = operated.find(|custom| wanted.may_come_from(custom)) {
            return Some(Creator::Operator { resource: kind_and_name(custom) });
        }
        let role = self.roles_in(wanted.namespace).into_iter().find(|role| wanted.is_allowed_by(role))?;
        Some(Creator::Role { role: kind_and_name(role) })
    }

    /// Finds what may create pods that match the selector of `from`. Returns `None` if the selector is evidently meant
    /// for a workload in the manifests. That is the case if the workload has the same name as `from`, and its pods have
    /// one of the selector's label values.
    pub(super) fn creator_of_pods(&self, from: &Manifest, selector: &Value) -> Option<Creator> {
        let wanted = Wanted::selected(from.namespace(), selector);
        let mut workloads = self.manifests.workloads.iter();
        let has_intended_workload = workloads.any(|workload| {
            (workload.namespace, workload.name) == (from.namespace(), from.name())
                && workload.labels().values().any(|value| wanted.names.contains(value))
        });
        if has_intended_workload { None } else { self.creator(wanted) }
    }

    /// Whether the manifests define an account that neither their pods nor their custom resources use.
    pub(super) fn is_unused(&self, account: &Value) -> bool {
        let name = account["name"].as_str().unwrap_or_default();
        name != "default"
            && self.manifests.named("ServiceAccount", name).next().is_some()
            && !self.pods.accounts.contains(name)
            && !self.undefined.iter().any(|custom| custom.name() == name || has(&custom.object["spec"], name))
    }

    /// The roles that service accounts have in a namespace.
    fn roles_in(&self, namespace: &str) -> Vec<&'a Manifest> {
        let is_used_account = |subject: &Value| {
            (subject["kind"] == "ServiceAccount" && !self.is_unused(subject))
                || subject["name"].as_str().is_some_and(|name| name.starts_with("system:serviceaccount"))
        };
        let of_kind =
            |kind: &'static str| self.creating_bindings.iter().copied().filter(move |binding| binding.kind() == kind);
        let role_bindings = of_kind("RoleBinding").filter(|binding| binding.namespace() == namespace);
        // When a whole cluster is linted, there is always some controller that may create anything. So a
        // ClusterRoleBinding then counts only if one of its subjects is in this namespace.
        let is_relevant = |binding: &&Manifest| {
            self.unread.is_none() || list(&binding.object, "subjects").any(|subject| subject["namespace"] == namespace)
        };
        let bindings = role_bindings.chain(of_kind("ClusterRoleBinding").filter(is_relevant));
        let role = |binding: &Manifest| {
            let role_ref = &binding.object["roleRef"];
            let is_visible = |role: &Manifest| role.kind() == "ClusterRole" || role.namespace() == namespace;
            self.manifests.named(role_ref["kind"].as_str()?, role_ref["name"].as_str()?).find(|role| is_visible(role))
        };
        bindings.filter(|binding| list(&binding.object, "subjects").any(is_used_account)).filter_map(role).collect()
    }
}

/// Describes the creator as a clause that follows "unless" in a message.
pub(super) fn supplies(creator: &Creator) -> String {
    match creator {
        Creator::Cluster { namespace } => format!("the cluster supplies that in {namespace}"),
        Creator::Role { role } => format!("a program with {role} supplies that"),
        Creator::Operator { resource } => format!("the operator of {resource} supplies that"),
        Creator::Unread { application } => format!("what was not read of {application} supplies that"),
        Creator::Release => "another release supplies that".to_owned(),
        Creator::Labels => "an operator or the pods themselves set these labels".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use crate::lint::{LintFinding, check};
    use gauntlet_manifests::{Manifest, yaml};

    /// A PDB that selects no pods, and a Deployment whose ConfigMap is missing.
    const SHOP: &str = "
kind: Deployment
metadata: {name: web, namespace: shop}
spec: {template: {metadata: {labels: {app: web}}, spec: {containers: [{name: web, envFrom: [{configMapRef: {name: settings}}]}]}}}
---
{kind: PodDisruptionBudget, metadata: {name: pdb, namespace: shop}, spec: {selector: {matchLabels: {app: db-primary}}}}
";
    const PDB: &str = "PodDisruptionBudget";

    /// The kinds of the objects that are not checked. The others must be errors.
    fn unchecked(text: &str) -> Vec<String> {
        let manifests = Manifest::rendered(&yaml::parse_all("shop.yaml", text).unwrap());
        let found = check(&manifests, &[], |_| None);
        assert_eq!(found.findings.len() + found.unchecked.len(), 2, "{found:?}");
        found.unchecked.iter().map(|finding: &LintFinding<'_>| finding.manifest.kind().to_owned()).collect()
    }

    fn role(namespace: &str, group: &str, resource: &str, verb: &str, subject: &str) -> String {
        let metadata = format!("metadata: {{name: own, namespace: {namespace}}}");
        format!(
            "---\n{{kind: Role, {metadata}, rules: [{{apiGroups: ['{group}'], resources: ['{resource}'], verbs: [{verb}]}}]}}
---\n{{kind: RoleBinding, {metadata}, roleRef: {{kind: Role, name: own}}, subjects: [{subject}]}}\n"
        )
    }

    const IDLE: &str = "---\n{kind: ServiceAccount, metadata: {name: idle, namespace: shop}}";
    const ACCOUNT: &str = "{kind: ServiceAccount, name: default}";

    #[test]
    fn a_role_exempts_only_what_it_lets_a_program_create() {
        for (role, expected) in [
            (role("shop", "", "pods", "create", ACCOUNT), &[PDB][..]),
            (role("shop", "apps", "*", "create", ACCOUNT), &[PDB]),
            (role("shop", "", "configmaps", "create", ACCOUNT), &["Deployment"]),
            (role("shop", "*", "*", "create", ACCOUNT), &["Deployment", PDB]),
            (role("shop", "", "pods", "get", ACCOUNT), &[]),
            (role("shop", "example.com", "*", "create", ACCOUNT), &[]),
            (role("market", "", "pods", "create", ACCOUNT), &[]),
            (role("shop", "", "pods", "create", "{kind: Group, name: developers}"), &[]),
            (role("shop", "", "pods", "create", ""), &[]),
            (role("shop", "", "pods", "create", "{kind: ServiceAccount, name: idle}") + IDLE, &[]),
        ] {
            assert_eq!(unchecked(&format!("{SHOP}{role}")), expected, "{role}");
        }
    }

    #[test]
    fn a_custom_resource_exempts_only_what_is_named_after_it_or_in_it() {
        for (kind, name, namespace, spec, expected) in [
            ("Database", "db", "shop", "", &[PDB][..]),
            ("Database", "orders", "shop", "", &[]),
            ("Database", "orders", "shop", "output: settings", &["Deployment"]),
            ("Database", "db", "market", "", &[]),
            ("Database", "db", "market", "target: shop", &[PDB]),
            ("Settings", "orders", "shop", "", &["Deployment"]),
            ("HelmRelease", "orders", "shop", "", &["Deployment", PDB]),
            ("ServiceMonitor", "db", "shop", "", &[]),
        ] {
            let metadata = format!("metadata: {{name: {name}, namespace: {namespace}}}");
            let custom = format!("---\n{{apiVersion: example.com/v1, kind: {kind}, {metadata}, spec: {{{spec}}}}}");
            assert_eq!(unchecked(&format!("{SHOP}{custom}")), expected, "{custom}");
        }
    }

    #[test]
    fn a_selector_that_is_meant_for_a_workload_of_the_manifests_is_never_exempt() {
        let shop = SHOP.replace("name: pdb", "name: web").replace("app: db-primary", "k8s-app: web");
        assert_eq!(unchecked(&(shop + &role("shop", "", "pods", "create", ACCOUNT))), [""; 0]);
    }

    #[test]
    fn references_into_the_namespaces_of_the_cluster_are_not_checked() {
        assert_eq!(unchecked(&SHOP.replace("shop", "kube-system")), ["Deployment", PDB]);
    }
}
