//! Prerequisites: objects that the manifests use but do not define, which an installation guide would list.

use super::generated;
use super::row::{Draft, Row, flow, one_line, section};
use crate::lint::{credentials, sub_path_keys};
use gauntlet_manifests::image::short_name;
use gauntlet_manifests::pod_template::{Place, service_account};
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{EVERYWHERE, Manifest, Manifests, list, secret_source};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Write as _;

const UNKNOWN_KEYS_COMMENT: &str =
    "The keys of this Secret are unknown. Add them, or move it to `certificates` if it is a TLS Secret.";

/// The image of PostgreSQL does not start without this variable.
const POSTGRES_PASSWORD: &str = "POSTGRES_PASSWORD";

/// A namespace and a name in it.
type NamespacedName<'a> = (&'a str, &'a str);

/// Objects, each with the first workload that uses it and the referenced keys.
type Uses<'a> = BTreeMap<NamespacedName<'a>, (String, BTreeSet<&'a str>)>;

/// Writes the prerequisites. `definitions` is the file that defines third-party kinds; `client_secrets` are Secrets
/// that clients need.
pub fn write(text: &mut Draft, manifests: &Manifests<'_>, definitions: Option<&str>, client_secrets: Vec<Row>) {
    let namespaces: Vec<&str> = manifests.namespaces().into_iter().collect();
    let _ = writeln!(text, "\nprerequisites:\n  namespaces: {}", flow(&json!(namespaces)));
    for (namespace, manifest) in manifests.foreign_namespaces() {
        let origin = one_line(&manifest.origin());
        let explanation = match EVERYWHERE.contains(&namespace) {
            true => "which every cluster has: no action is needed",
            false => {
                "which appears to be externally owned: a run creates it, and refuses an existing cluster that has it"
            }
        };
        let _ = writeln!(text, "  # {origin} is for the namespace {namespace}, {explanation}.");
    }
    if let Some(path) = definitions {
        let row = Row::new("").with("path", path).with("from", "the add-on that defines these kinds in a real cluster");
        let comment =
            "Third-party kinds: their objects are accepted without validation, and no controller acts on them.";
        section(text, "  ", "crds", comment, &[row]);
    }
    let secrets: Vec<Row> = secrets(manifests).into_iter().chain(client_secrets).collect();
    section(
        text,
        "  ",
        "secrets",
        "Not in the manifests. Random values are generated for every run; literal ones are placeholders.",
        &secrets,
    );
    for source in secret_source::sources(manifests) {
        let keys = Vec::from_iter(source.keys.keys().map(String::as_str).chain((!source.is_complete).then_some("…")));
        let secret = format!("Secret {}/{} ({}: {})", source.namespace, source.name, source.tool(), keys.join(", "));
        let _ = writeln!(text, "  # {} gets generated values, except those under `secrets`.", one_line(&secret));
    }
    let pvcs: Vec<Row> = missing(manifests, "PersistentVolumeClaim").into_iter().map(pvc).collect();
    section(text, "  ", "pvcs", "Used but not in the manifests; the sizes are placeholders.", &pvcs);
    for ((namespace, name), (users, _)) in missing(manifests, "ConfigMap") {
        let _ = writeln!(
            text,
            "  # ConfigMap {namespace}/{name} is used by {users} and not in the manifests: add it to the overlay, \
             or pods do not start."
        );
    }
    for manifest in manifests.all.iter().filter(|manifest| has_pods(manifest)) {
        let origin = one_line(&manifest.origin());
        text.leave_out(&origin, "it has pods, but contracts do not support its kind: they are not checked");
        let _ = writeln!(text, "  # {origin} has pods, but contracts do not support its kind: they are not checked.");
    }
    for manifest in &manifests.nameless {
        let origin = one_line(&manifest.origin());
        let _ = writeln!(text, "  # {origin} cannot be applied, so it is left out: give it `metadata.name`.");
    }
    for (namespace, name, user) in missing_accounts(manifests) {
        let _ = writeln!(
            text,
            "  # ServiceAccount {namespace}/{name} is used by {user} and not in the manifests: add it to the overlay, \
             or no pod is created."
        );
    }
}

/// Secrets that are needed, but that the manifests define neither directly nor through a source such as a SealedSecret.
pub fn secrets(manifests: &Manifests<'_>) -> Vec<Row> {
    let sources = secret_source::sources(manifests);
    let mut missing = used_secrets(manifests);
    missing.retain(|&(namespace, name), _| {
        !manifests.has("Secret", namespace, name)
            && sources.iter().all(|source| (source.namespace, source.name) != (namespace, name))
    });
    missing.into_iter().map(|missing| secret(manifests, missing)).collect()
}

/// The keys of a Secret that pods or Ingresses need.
pub fn secret_keys<'a>(manifests: &Manifests<'a>, secret: NamespacedName<'_>) -> BTreeSet<&'a str> {
    used_secrets(manifests).into_iter().filter(|(name, _)| *name == secret).flat_map(|(_, (_, keys))| keys).collect()
}

/// Secrets that pods need, or that Ingresses need for credentials.
fn used_secrets<'a>(manifests: &Manifests<'a>) -> Uses<'a> {
    let mut used = used(manifests, "Secret");
    for ingress in manifests.by_kind("Ingress") {
        let Ok(Some(name)) = credentials(ingress) else { continue };
        let entry = used.entry((ingress.namespace(), name));
        entry.or_insert_with(|| (ingress.origin(), BTreeSet::new())).1.insert("auth");
    }
    for name in manifests.workloads.iter().flat_map(|workload| with_postgres_password(manifests, workload)) {
        if let Some((_, keys)) = used.get_mut(&name) {
            keys.insert(POSTGRES_PASSWORD);
        }
    }
    used
}

/// The Secrets that a PostgreSQL container imports with `envFrom`, if nothing else sets its password. The password must
/// then be in one of these Secrets.
fn with_postgres_password<'a>(manifests: &Manifests<'a>, workload: &Workload<'a>) -> Vec<NamespacedName<'a>> {
    let lacks_password = |container: &&Value| {
        container["image"].as_str().is_some_and(|image| short_name(image) == "postgres")
            && !list(container, "env").any(|variable| variable["name"] == POSTGRES_PASSWORD)
            && !manifests.environment(workload.namespace, container).contains_key(POSTGRES_PASSWORD)
    };
    let sources = workload.containers().filter(lacks_password).flat_map(|container| list(container, "envFrom"));
    sources.filter_map(|source| Some((workload.namespace, source["secretRef"]["name"].as_str()?))).collect()
}

/// Whether an object has pods but is not of a known workload kind.
fn has_pods(manifest: &Manifest) -> bool {
    Workload::from_manifest(manifest).is_none()
        && Place::find(&manifest.object, &[Place::Controller, Place::Pod]).is_some()
}

/// Missing objects of a kind that pods need. `kube-root-ca.crt` exists in every namespace.
fn missing<'a>(manifests: &Manifests<'a>, kind: &str) -> Uses<'a> {
    let mut used = used(manifests, kind);
    used.retain(|(namespace, name), _| !manifests.has(kind, namespace, name) && *name != "kube-root-ca.crt");
    used
}

/// The objects of a kind that pods need. This includes the pods of workloads that a contract cannot list.
fn used<'a>(manifests: &Manifests<'a>, kind: &str) -> Uses<'a> {
    let mut used = Uses::new();
    let all = manifests
        .all
        .iter()
        .filter_map(|manifest| Workload::from_manifest(manifest).or_else(|| Workload::started_by(manifest)));
    for workload in all.filter(|workload| gauntlet_manifests::dns::is_label(workload.namespace)) {
        for needed in workload.needs().into_iter().chain(sub_path_keys(&workload)).filter(|needed| needed.kind == kind)
        {
            let entry = used.entry((workload.namespace, needed.name));
            let (_, keys) = entry.or_insert_with(|| (workload.manifest.origin(), BTreeSet::new()));
            keys.extend(needed.key);
        }
    }
    used
}

fn secret(
    manifests: &Manifests<'_>,
    ((namespace, name), (from, keys)): (NamespacedName<'_>, (String, BTreeSet<&str>)),
) -> Row {
    let values: BTreeMap<&str, Value> =
        keys.into_iter().map(|key| (key, generated::value(manifests, (namespace, name), key))).collect();
    let unknown = values.is_empty().then_some(UNKNOWN_KEYS_COMMENT);
    let row = Row::new(from).with_question(unknown).with("name", name).with("namespace", namespace);
    row.with("values", json!(values))
}

fn pvc(((namespace, name), (from, _)): (NamespacedName<'_>, (String, BTreeSet<&str>))) -> Row {
    Row::new(from).with("name", name).with("namespace", namespace).with("storage", "1Gi")
}

fn missing_accounts<'a>(manifests: &Manifests<'a>) -> Vec<(&'a str, &'a str, String)> {
    let account = |workload: &Workload<'a>| {
        let name = Some(service_account(workload.spec())).filter(|name| *name != "default")?;
        let exists = manifests.has("ServiceAccount", workload.namespace, name);
        (!exists).then(|| (workload.namespace, name, workload.manifest.origin()))
    };
    manifests.workloads.iter().filter_map(account).collect()
}
