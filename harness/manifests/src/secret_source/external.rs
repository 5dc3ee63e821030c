//! Works out which Secrets the External Secrets Operator would create. See
//! <https://external-secrets.io/latest/api/externalsecret/>.

use super::{Part, SecretSource, entries, template};
use crate::selector::selects;
use crate::{Manifest, Manifests, absent, list};
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};

/// The Secrets that an ExternalSecret or a ClusterExternalSecret asks the operator to create.
pub(super) fn sources<'a>(manifests: &Manifests<'a>, manifest: &'a Manifest) -> Vec<SecretSource<'a>> {
    let spec = &manifest.object["spec"];
    match manifest.kind() {
        "ExternalSecret" => Vec::from_iter(source(manifest, spec, manifest.namespace(), manifest.name())),
        "ClusterExternalSecret" => {
            let name = text(&spec["externalSecretName"]).unwrap_or(manifest.name());
            let in_namespace = |namespace| source(manifest, &spec["externalSecretSpec"], namespace, name);
            namespaces(manifests, spec).into_iter().filter_map(in_namespace).collect()
        }
        _ => vec![],
    }
}

fn source<'a>(manifest: &'a Manifest, spec: &'a Value, namespace: &'a str, name: &'a str) -> Option<SecretSource<'a>> {
    let target = &spec["target"];
    if target["creationPolicy"] == "None" || target["manifest"].is_object() {
        return None;
    }
    let name = text(&target["name"]).unwrap_or(name);
    let extracted = list(spec, "dataFrom").filter_map(|source| text(&source["extract"]["key"])).last();
    let source = SecretSource {
        namespace,
        name,
        keys: list(spec, "data").filter_map(key).collect(),
        is_complete: spec["dataFrom"][0].is_null(),
        place: extracted.unwrap_or(name).to_owned(),
        is_addition: target["creationPolicy"] == "Merge",
        ..SecretSource::new(manifest, &target["template"])
    };
    Some(with_template(source))
}

fn key(entry: &Value) -> Option<(String, Vec<Part>)> {
    let key = text(&entry["secretKey"])?;
    let remote = &entry["remoteRef"];
    let value = Part::hidden(text(&remote["key"]).unwrap_or(key), text(&remote["property"]).unwrap_or_default());
    Some((key.to_owned(), vec![value]))
}

/// Applies the ExternalSecret's `target.template` to the source. The template's keys replace the keys that are fetched
/// from the vault, or are added to them if `mergePolicy` is `Merge`.
fn with_template(mut source: SecretSource<'_>) -> SecretSource<'_> {
    let template_keys = template::keys(&source);
    let has_unknown_keys = !source.template["templateFrom"][0].is_null()
        || template_keys.len() < entries(&source.template["data"]).count();
    if !template_keys.is_empty() && source.template["mergePolicy"] != "Merge" {
        source.keys.clear();
        source.is_complete = true;
    }
    source.keys.extend(template_keys);
    source.is_complete &= !has_unknown_keys;
    source
}

/// Returns the namespaces in which a ClusterExternalSecret creates its Secret: those of the system's namespaces that it
/// lists or selects.
fn namespaces<'a>(manifests: &Manifests<'a>, spec: &Value) -> BTreeSet<&'a str> {
    let is_targeted = |name: &&str| {
        let declared = manifests.by_kind("Namespace").filter(|namespace| namespace.name() == *name);
        let labels = declared.flat_map(|namespace| crate::entries(&namespace.object["metadata"]["labels"]));
        let labels: BTreeMap<&str, &str> = labels.chain([("kubernetes.io/metadata.name", *name)]).collect();
        let mut selectors = list(spec, "namespaceSelectors").chain([&spec["namespaceSelector"]]);
        list(spec, "namespaces").any(|listed| listed == *name)
            || selectors.any(|selector| selector.is_object() && selects(selector, &labels))
    };
    manifests.namespaces().into_iter().filter(is_targeted).collect()
}

/// Whether the object is an ExternalSecret that needs nothing from outside of the manifests. Its operator must be in
/// the manifests, and each value must come from a generator or from a SecretStore with the `fake` provider.
pub(super) fn is_self_contained(manifests: &Manifests<'_>, manifest: &Manifest) -> bool {
    let spec = &manifest.object["spec"];
    let is_local = |entry: &Value| {
        if let Some(generator) = text(&entry["sourceRef"]["generatorRef"]["kind"]) {
            return ["Fake", "Password", "UUID"].contains(&generator);
        }
        let store_ref = entry["sourceRef"].get("storeRef").unwrap_or(&spec["secretStoreRef"]);
        let stores = manifests.by_kind(text(&store_ref["kind"]).unwrap_or("SecretStore"));
        let mut providers =
            stores.filter(|store| store_ref["name"] == store.name()).map(|store| &store.object["spec"]["provider"]);
        providers.any(|provider| provider["fake"].is_object())
    };
    manifest.kind() == "ExternalSecret"
        && list(spec, "data").chain(list(spec, "dataFrom")).all(is_local)
        && !absent::resources(manifests).into_iter().any(|absent| std::ptr::eq(absent, manifest))
}

fn text(value: &Value) -> Option<&str> {
    value.as_str().filter(|text| !text.is_empty())
}
