//! Creates the contract's prerequisites, which must exist before the overlay is applied: namespaces, CRDs,
//! certificates, Secrets and PVCs.

use crate::access::Access;
use crate::startup::Existing;
use crate::tls::{Issuer, Signers};
use crate::{apply, namespaces};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_manifests::yaml;
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::prerequisites::{Piece, Pvc, Secret, SecretValue, SourcedSecret};
use k8s_openapi::api::core::v1 as api;
use kube::api::{Api, Patch, PatchParams};
use parking_lot::Mutex;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

/// Creates the prerequisites. `directory` is the contract's directory.
///
/// # Errors
/// A file cannot be read, or the API rejected an object.
pub async fn create(
    access: &Access,
    run: &str,
    deployment: OverlayContract<'_>,
    directory: &Path,
) -> Result<(), Error> {
    apply::apply(access, run, all(&access.signers, deployment, directory)?).await
}

/// Like [`create`], but creates only the objects and Secret keys that are missing. Existing objects are left alone:
/// Secret values are in use and must not change, and a namespace must keep the labels that the manifests have given it.
pub async fn complete(
    access: &Access,
    run: &str,
    deployment: OverlayContract<'_>,
    directory: &Path,
) -> Result<(), Error> {
    let names = deployment.contract.prerequisites.namespaces.iter().map(|name| name.value.clone()).collect();
    let existing = Existing::read(access, &names).await;
    for name in &names {
        namespaces::ensure(access, run, name).await?;
    }
    let is_missing = |object: &Value| {
        let at = |path: &str| object.pointer(path).and_then(Value::as_str).unwrap_or_default();
        at("/kind") != "Namespace" && !existing.has(at("/kind"), at("/metadata/namespace"), at("/metadata/name"))
    };
    let (missing, present): (Vec<_>, Vec<_>) =
        all(&access.signers, deployment, directory)?.into_iter().partition(is_missing);
    apply::apply(access, run, missing).await?;
    for sourced in &deployment.contract.prerequisites.sourced {
        if let Some(object) = present.iter().find(|object| is_secret_of(object, sourced)) {
            add_keys(access, sourced, &object["data"]).await?;
        }
    }
    Ok(())
}

fn is_secret_of(object: &Value, sourced: &SourcedSecret) -> bool {
    let metadata = &object["metadata"];
    object["kind"] == "Secret" && metadata["namespace"] == sourced.namespace && metadata["name"] == sourced.name
}

/// Adds to an existing Secret the keys of `data` that it lacks. An operator would do the same after keys were added to
/// the Secret's source, such as a SealedSecret. Existing values are kept.
async fn add_keys(access: &Access, sourced: &SourcedSecret, data: &Value) -> Result<(), Error> {
    let doing = || format!("cannot add keys to the Secret {}/{}", sourced.namespace, sourced.name);
    let secrets: Api<api::Secret> = Api::namespaced(access.client.clone(), &sourced.namespace);
    let present = secrets.get(&sourced.name).await.with_context(doing)?.data.unwrap_or_default();
    let mut added = data.as_object().cloned().unwrap_or_default();
    added.retain(|key, _| !present.contains_key(key));
    let patch = Patch::Merge(json!({"data": added}));
    secrets.patch(&sourced.name, &PatchParams::default(), &patch).await.with_context(doing).map(drop)
}

fn all(signers: &Signers, deployment: OverlayContract<'_>, directory: &Path) -> Result<Vec<Value>, Error> {
    let mut objects = definitions(deployment, directory)?;
    objects.extend(namespaces(deployment));
    let mut data = certificates(signers, deployment)?;
    // A generated Secret may have a certificate beside other values.
    for wanted in deployment.secrets() {
        data.entry((wanted.namespace.value.clone(), wanted.name.value.clone())).or_default().extend(values(wanted));
    }
    for sourced in &deployment.contract.prerequisites.sourced {
        let others = data.remove(&(sourced.namespace.clone(), sourced.name.clone()));
        objects.push(sourced_secret(sourced, others.unwrap_or_default()));
    }
    objects.extend(data.iter().map(|((namespace, name), data)| secret(namespace, name, data)));
    objects.extend(deployment.pvcs().map(pvc));
    Ok(objects)
}

/// Returns the CRDs and PVCs among the prerequisites. A run that has any of these needs additional permissions to
/// create them.
///
/// # Errors
/// A file that cannot be read.
pub fn crds_and_pvcs(deployment: OverlayContract<'_>, directory: &Path) -> Result<Vec<Value>, Error> {
    let mut objects = definitions(deployment, directory)?;
    objects.extend(deployment.pvcs().map(pvc));
    Ok(objects)
}

/// Describes the prerequisites as values that can be compared to detect a change. The description omits generated
/// values, but includes the literal values of Secrets.
///
/// # Errors
/// A file that cannot be read.
pub fn described(deployment: OverlayContract<'_>, directory: &Path) -> Result<Vec<Value>, Error> {
    let mut all = [crds_and_pvcs(deployment, directory)?, namespaces(deployment)].concat();
    all.extend(
        deployment
            .contract
            .prerequisites
            .authorities
            .iter()
            .map(|authority| json!([*authority.name, authority.common_name])),
    );
    all.extend(
        deployment.secrets().map(|secret| json!([*secret.namespace, *secret.name, format!("{:?}", secret.values)])),
    );
    all.extend(deployment.contract.prerequisites.sourced.iter().map(|source| json!(format!("{source:?}"))));
    all.extend(deployment.certificates().map(|certificate| {
        let contents = format!(
            "{:?}",
            (
                &certificate.common_name,
                &certificate.dns_names,
                &certificate.usage,
                &certificate.keys,
                &certificate.aliases
            )
        );
        json!([*certificate.namespace, *certificate.secret, *certificate.authority, contents])
    }));
    Ok(all)
}

fn definitions(deployment: OverlayContract<'_>, directory: &Path) -> Result<Vec<Value>, Error> {
    let mut all = Vec::new();
    for file in &deployment.contract.prerequisites.crds {
        let path = directory.join(&file.path.value);
        let text = gauntlet_machine::confinement::text_of(&path)?;
        let name = path.display().to_string();
        all.extend(yaml::parse_all(&name, &text).map_err(|problem| Error::input(problem.to_string()))?);
    }
    Ok(all)
}

fn namespaces(deployment: OverlayContract<'_>) -> Vec<Value> {
    let names = deployment.contract.prerequisites.namespaces.iter();
    names.map(|name| namespaces::object(&name.value)).collect()
}

/// The data of Secrets, by namespace and name.
type Secrets = BTreeMap<(String, String), BTreeMap<String, String>>;

fn certificates(signers: &Signers, deployment: OverlayContract<'_>) -> Result<Secrets, Error> {
    let mut issuers = BTreeMap::new();
    for authority in &deployment.contract.prerequisites.authorities {
        issuers.insert(authority.name.value.as_str(), Arc::new(Issuer::new(authority)?));
    }
    let mut secrets = Secrets::new();
    for certificate in deployment.certificates() {
        // Parsing the contract has already checked that the authority exists.
        let Some(issuer) = issuers.get(certificate.authority.value.as_str()) else { continue };
        let data = signers.issue(issuer, certificate)?;
        secrets.insert((certificate.namespace.value.clone(), certificate.secret.value.clone()), data);
    }
    Ok(secrets)
}

fn values(wanted: &Secret) -> BTreeMap<String, String> {
    let value = |value: &SecretValue| match value {
        SecretValue::Literal(text) => text.clone(),
        SecretValue::RandomHex(bytes) => random_hex(*bytes),
    };
    wanted.values.iter().map(|(key, wanted)| (key.clone(), value(wanted))).collect()
}

/// Builds the Secret that an operator would create from a source such as a SealedSecret. The Secret has the entries of
/// `data`, plus a value for each key of the source.
fn sourced_secret(sourced: &SourcedSecret, mut data: BTreeMap<String, String>) -> Value {
    for (key, pieces) in &sourced.values {
        data.insert(key.clone(), pieces.iter().map(text).collect());
    }
    let mut object = secret(&sourced.namespace, &sourced.name, &data);
    object["type"] = json!(sourced.secret_type);
    object["metadata"]["labels"] = json!(sourced.labels);
    object
}

/// Returns the text of one piece of a Secret's value. A random piece is generated once per process and then reused, so
/// that two releases of a deployment get the same Secret values.
fn text(piece: &Piece) -> String {
    static GENERATED_VALUES: Mutex<BTreeMap<String, String>> = Mutex::new(BTreeMap::new());
    match piece {
        Piece::Given(text) | Piece::Generated { value: SecretValue::Literal(text), .. } => text.clone(),
        Piece::Generated { id, value: SecretValue::RandomHex(bytes) } => {
            GENERATED_VALUES.lock().entry(id.clone()).or_insert_with(|| random_hex(*bytes)).clone()
        }
    }
}

/// Random hex digits. Never derived from the run's seed, so that a report does not reveal secrets.
fn random_hex(bytes: u16) -> String {
    // The first hex digit is always a letter, because some programs, such as NATS, parse a value that begins with a
    // decimal digit as a number.
    let byte = |at: u16| if at == 0 { rand::random_range(0xa0..=0xff_u8) } else { rand::random() };
    (0..bytes).map(|at| format!("{:02x}", byte(at))).collect()
}

fn secret(namespace: &str, name: &str, data: &BTreeMap<String, String>) -> Value {
    let encoded: BTreeMap<&String, String> = data.iter().map(|(key, value)| (key, BASE64.encode(value))).collect();
    json!({
        "apiVersion": "v1", "kind": "Secret", "type": "Opaque",
        "metadata": {"name": name, "namespace": namespace},
        "data": encoded,
    })
}

fn pvc(pvc: &Pvc) -> Value {
    json!({
        "apiVersion": "v1", "kind": "PersistentVolumeClaim",
        "metadata": {"name": pvc.name.value, "namespace": pvc.namespace.value},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": pvc.storage}}},
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_pieces_with_the_same_id_get_the_same_text() {
        let drawn = |id: &str| text(&Piece::Generated { id: id.to_owned(), value: SecretValue::RandomHex(16) });
        assert_eq!(drawn("db#password"), drawn("db#password"));
        assert_ne!(drawn("db#password"), drawn("db#token"));
    }

    #[test]
    fn random_secrets_are_as_long_as_asked_and_differ() {
        let a = random_hex(32);
        let b = random_hex(32);
        assert_eq!(a.len(), 64);
        assert_ne!(a, b);
    }

    #[test]
    fn random_secrets_do_not_look_like_numbers() {
        assert!((0..100).all(|_| random_hex(4).starts_with(char::is_alphabetic)));
    }
}
