//! Finds workloads that use leader election but lack RBAC permissions on Leases. Their pods become ready, but no pod
//! becomes the leader, so no work is done.
//!
//! Rule: kubernetes.io/docs/concepts/architecture/leases, "Leader election". A candidate must get, create and update a
//! Lease.

use super::{Lint, Problem};
use gauntlet_findings::built_in_check::{BuiltInCheck, STARTS};
use gauntlet_findings::{findings, words};
use gauntlet_manifests::container::Container;
use gauntlet_manifests::pod_template::service_account;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, list, rights};

findings! {
    NoRightOnLeases { container: String, setting: String, account: String, verbs: Vec<String> } = "no-right-on-leases"
        => format!(
            "its container {container} elects a leader ({setting}), but ServiceAccount {account} lacks {} on leases \
             of coordination.k8s.io, so no pod can become the leader",
            words::list(verbs)
        );
}

/// A setting turns leader election on if its key ends with one of these strings.
const SWITCHES: [&str; 5] =
    ["leaderelect", "leaderelection", "leaderelectenabled", "leaderelectionenabled", "leaderelectionenable"];

/// A command-line option, an environment variable, or an entry of a configuration file.
struct Setting {
    name: String,
    /// The letters of the setting's name, in lower case.
    key: String,
    value: String,
}

impl Setting {
    fn new(name: &str, value: &str) -> Self {
        let key = name.to_lowercase().replace(['-', '_', '.'], "");
        Self { name: name.to_owned(), key, value: value.trim_matches(['"', '\'']).to_lowercase() }
    }

    fn is_switch(&self) -> bool {
        SWITCHES.iter().any(|switch| self.key.ends_with(switch))
            && !["disable", "noleader", "noenable", "skip"].iter().any(|word| self.key.contains(word))
    }
}

pub(super) fn without_rights<'a>(lint: &Lint<'a, '_>, workload: &Workload<'a>) -> Vec<(BuiltInCheck, Problem)> {
    let account = service_account(workload.spec());
    if account != "default" && !lint.manifests.has("ServiceAccount", workload.namespace, account) {
        return vec![];
    }
    let mut containers = Container::all(lint.manifests, workload);
    Vec::from_iter(containers.find_map(|container| Some((STARTS, problem(lint, &container, account)?))))
}

/// The problem of a container that turns on leader election, if its account lacks permissions on Leases.
fn problem(lint: &Lint<'_, '_>, container: &Container<'_>, account: &str) -> Option<Problem> {
    let settings = settings(container);
    let switch = settings
        .iter()
        .rfind(|setting| setting.is_switch())
        .filter(|setting| ["true", "1"].contains(&setting.value.as_str()))?;
    let value = |endings: &[&str]| {
        let setting = settings.iter().rfind(|setting| endings.iter().any(|ending| setting.key.ends_with(ending)))?;
        Some(setting.value.as_str()).filter(|value| !value.is_empty())
    };
    let lock = value(&["resourcelock", "electiontype", "locktype"]);
    // With a kubeconfig, the program does not act as the pod's ServiceAccount.
    if lock.is_some_and(|lock| !lock.contains("lease")) || value(&["kubeconfig"]).is_some() {
        return None;
    }
    let lease_namespace = value(&["electionnamespace", "electnamespace", "electresourcenamespace", "leasenamespace"]);
    let account_bindings = bindings(lint, container.workload, account);
    let applicable_bindings: Vec<&Manifest> = account_bindings
        .iter()
        .copied()
        .filter(|binding| reaches(binding, container.workload, lease_namespace))
        .collect();
    let is_allowed = |verb: &str, group: &str, resource: &str| {
        applicable_bindings.iter().any(|binding| grants(lint, binding, verb, group, resource))
    };
    let lease_exists = lint.manifests.by_kind("Lease").next().is_some();
    let needed = ["get", "create", "update"].into_iter().filter(|verb| *verb != "create" || !lease_exists);
    let verbs: Vec<String> =
        needed.filter(|verb| !is_allowed(verb, "coordination.k8s.io", "leases")).map(Into::into).collect();
    if verbs.is_empty() {
        return None;
    }
    // Older programs lock a ConfigMap or Endpoints instead, and an account without any role may get one elsewhere. In
    // both cases the finding is only a warning.
    let has_other_lock =
        lock.is_none() && ["configmaps", "endpoints"].iter().any(|resource| is_allowed("update", "", resource));
    let setting = switch.name.clone();
    let finding = NoRightOnLeases { container: container.name().into(), setting, account: account.into(), verbs };
    Some(Problem::new(container.name(), finding).error_if(!account_bindings.is_empty() && !has_other_lock))
}

/// The container's settings: `leaderElect` from mounted files, then variables, then options. Later ones override
/// earlier ones.
fn settings(container: &Container<'_>) -> Vec<Setting> {
    let mut found = Vec::new();
    for text in container.files().into_iter().filter_map(|(_, file)| file.text) {
        let entries = text.lines().filter_map(|line| line.trim().split_once(": "));
        found.extend(entries.filter(|(key, _)| *key == "leaderElect").map(|(key, value)| Setting::new(key, value)));
    }
    found.extend(container.variables().iter().map(|(name, value)| Setting::new(name, value)));
    let lines = container.arguments().flat_map(str::lines).filter(|line| !line.trim_start().starts_with('#'));
    let argv: Vec<&str> =
        lines.flat_map(str::split_whitespace).map(|word| word.trim_matches(['"', '\'', ';'])).collect();
    for (at, word) in argv.iter().enumerate().filter(|(_, word)| word.starts_with('-')) {
        let as_flag = Setting::new(word, "true");
        found.push(match (word.split_once('='), argv.get(at + 1)) {
            (Some((name, value)), _) => Setting::new(name, value),
            (None, Some(next)) if !as_flag.is_switch() || *next == "false" => Setting::new(word, next),
            _ => as_flag,
        });
    }
    found
}

/// The role bindings of the workload's ServiceAccount. If the workload states no namespace, every binding with a
/// subject of that name counts, whatever the subject's namespace.
fn bindings<'a>(lint: &Lint<'a, '_>, workload: &Workload<'_>, account: &str) -> Vec<&'a Manifest> {
    let mut found = rights::bindings(lint.manifests, workload.namespace, account);
    if workload.manifest.stated_namespace().is_none() {
        let names_account =
            |binding: &&Manifest| list(&binding.object, "subjects").any(|subject| subject["name"] == account);
        found.extend(lint.manifests.all.iter().copied().filter(names_account));
    }
    found
}

/// Whether a binding may apply in the Lease's namespace. If no setting names that namespace, the Lease is assumed to be
/// in the pod's namespace or in `kube-system`.
fn reaches(binding: &Manifest, workload: &Workload<'_>, lease_namespace: Option<&str>) -> bool {
    if binding.kind() == "ClusterRoleBinding" {
        return true;
    }
    match lease_namespace {
        Some(lease_namespace) => {
            lease_namespace.contains('$')
                || binding
                    .stated_namespace()
                    .map_or(lease_namespace != "kube-system", |namespace| namespace == lease_namespace)
        }
        None => [workload.namespace, "kube-system"].contains(&binding.namespace()),
    }
}

/// Whether the binding's role allows the verb on the resource. A role that is not in the manifests may allow anything,
/// unless it is one of Kubernetes' read-only roles.
fn grants(lint: &Lint<'_, '_>, binding: &Manifest, verb: &str, group: &str, resource: &str) -> bool {
    const READERS: [&str; 3] = ["view", "system:auth-delegator", "extension-apiserver-authentication-reader"];
    let Some(role) = rights::role(lint.manifests, binding) else {
        return !READERS.iter().any(|reader| binding.object["roleRef"]["name"] == *reader);
    };
    let wanted = [("verbs", verb), ("apiGroups", group), ("resources", resource)];
    // A rule with `resourceNames` never allows `create`.
    let mut rules = list(role, "rules").filter(|rule| verb != "create" || list(rule, "resourceNames").next().is_none());
    rules.any(|rule| wanted.iter().all(|(key, word)| rights::covers(rule, key, &[word])))
}
