//! The contract's prerequisites, created before the overlay is applied: namespaces, CRDs, certificates, Secrets,
//! claims.

use crate::access::Access;
use crate::apply;
use crate::startup::Existing;
use crate::tls::{Issuer, Signers};
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::prerequisites::{Claim, Secret, SecretValue};
use gauntlet_core::error::WithContext;
use gauntlet_core::{Error, yaml};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::Path;
use std::sync::Arc;

/// Creates the prerequisites. `folder` is the contract's folder.
///
/// # Errors
/// A file cannot be read, or the API rejected an object.
pub async fn create(access: &Access, run: &str, deployment: Deployment<'_>, folder: &Path) -> Result<(), Error> {
    apply::apply(access, run, all(&access.signers, deployment, folder)?).await?;
    Ok(())
}

/// Creates only the missing prerequisites. Existing ones are in use, so their values must not change.
///
/// # Errors
/// As [`create`].
pub async fn complete(access: &Access, run: &str, deployment: Deployment<'_>, folder: &Path) -> Result<(), Error> {
    let namespaces = deployment.contract.prerequisites.namespaces.iter().map(|namespace| namespace.value.clone());
    let existing = Existing::read(access, &namespaces.collect()).await;
    let is_missing = |object: &Value| {
        let at = |path: &str| object.pointer(path).and_then(Value::as_str).unwrap_or_default();
        !existing.has(at("/kind"), at("/metadata/namespace"), at("/metadata/name"))
    };
    let objects = all(&access.signers, deployment, folder)?.into_iter().filter(is_missing).collect();
    apply::apply(access, run, objects).await?;
    Ok(())
}

fn all(signers: &Signers, deployment: Deployment<'_>, folder: &Path) -> Result<Vec<Value>, Error> {
    let mut objects = definitions(deployment, folder)?;
    objects.extend(namespaces(deployment));
    let mut data = certificates(signers, deployment)?;
    // An invented Secret may have a certificate beside other values.
    for wanted in deployment.secrets() {
        data.entry((wanted.namespace.value.clone(), wanted.name.value.clone())).or_default().extend(values(wanted)?);
    }
    objects.extend(data.iter().map(|((namespace, name), data)| secret(namespace, name, data)));
    objects.extend(deployment.claims().map(claim));
    Ok(objects)
}

/// The CRDs and claims among the prerequisites: they need permissions beyond those of every run.
///
/// # Errors
/// A file that cannot be read.
pub fn crds_and_claims(deployment: Deployment<'_>, folder: &Path) -> Result<Vec<Value>, Error> {
    let mut objects = definitions(deployment, folder)?;
    objects.extend(deployment.claims().map(claim));
    Ok(objects)
}

/// What decides the prerequisites, without the values that are generated. It has the literal values of Secrets.
///
/// # Errors
/// A file that cannot be read.
pub fn described(deployment: Deployment<'_>, folder: &Path) -> Result<Vec<Value>, Error> {
    let mut all = [crds_and_claims(deployment, folder)?, namespaces(deployment)].concat();
    all.extend(deployment.contract.prerequisites.authorities.iter().map(|it| json!([*it.name, it.common_name])));
    all.extend(deployment.secrets().map(|it| json!([*it.namespace, *it.name, format!("{:?}", it.values)])));
    all.extend(deployment.certificates().map(|it| {
        let contents = format!("{:?}", (&it.common_name, &it.dns_names, &it.usage, &it.keys, &it.aliases));
        json!([*it.namespace, *it.secret, *it.authority, contents])
    }));
    Ok(all)
}

fn definitions(deployment: Deployment<'_>, folder: &Path) -> Result<Vec<Value>, Error> {
    let mut all = Vec::new();
    for file in &deployment.contract.prerequisites.crds {
        let path = folder.join(&file.path.value);
        let text = crate::render::text_of(&path)?;
        let name = path.display().to_string();
        all.extend(yaml::parse_all(&name, &text).map_err(|problem| Error::input(problem.to_string()))?);
    }
    Ok(all)
}

fn namespaces(deployment: Deployment<'_>) -> Vec<Value> {
    let names = deployment.contract.prerequisites.namespaces.iter();
    names.map(|name| json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name.value}})).collect()
}

/// The data of Secrets, by namespace and name.
type Secrets = BTreeMap<(String, String), BTreeMap<String, String>>;

fn certificates(signers: &Signers, deployment: Deployment<'_>) -> Result<Secrets, Error> {
    let mut issuers = BTreeMap::new();
    for authority in &deployment.contract.prerequisites.authorities {
        issuers.insert(authority.name.value.as_str(), Arc::new(Issuer::new(authority)?));
    }
    let mut secrets = Secrets::new();
    for certificate in deployment.certificates() {
        // Validated when the contract was parsed.
        let Some(issuer) = issuers.get(certificate.authority.value.as_str()) else { continue };
        let data = signers.issue(issuer, certificate)?;
        secrets.insert((certificate.namespace.value.clone(), certificate.secret.value.clone()), data);
    }
    Ok(secrets)
}

fn values(wanted: &Secret) -> Result<BTreeMap<String, String>, Error> {
    let value = |value: &SecretValue| match value {
        SecretValue::Literal(text) => Ok(text.clone()),
        SecretValue::RandomHex(bytes) => random_hex(*bytes),
    };
    wanted.values.iter().map(|(key, v)| Ok((key.clone(), value(v)?))).collect()
}

/// Random hex digits. Never derived from the run's seed, so that a report does not reveal secrets.
fn random_hex(bytes: u16) -> Result<String, Error> {
    let mut buffer = vec![0_u8; usize::from(bytes)];
    std::fs::File::open("/dev/urandom")
        .and_then(|mut file| std::io::Read::read_exact(&mut file, &mut buffer))
        .with_context(|| "cannot generate a random secret")?;
    // The first digit is a letter: NATS, for one, reads a variable that begins with a decimal digit as a number.
    if let Some(first) = buffer.first_mut() {
        *first = 0xa0 + *first % 0x60;
    }
    Ok(buffer.iter().fold(String::new(), |mut text, byte| {
        let _ = write!(text, "{byte:02x}");
        text
    }))
}

fn secret(namespace: &str, name: &str, data: &BTreeMap<String, String>) -> Value {
    let encoded: BTreeMap<&String, String> = data.iter().map(|(key, value)| (key, BASE64.encode(value))).collect();
    json!({
        "apiVersion": "v1", "kind": "Secret", "type": "Opaque",
        "metadata": {"name": name, "namespace": namespace},
        "data": encoded,
    })
}

fn claim(claim: &Claim) -> Value {
    json!({
        "apiVersion": "v1", "kind": "PersistentVolumeClaim",
        "metadata": {"name": claim.name.value, "namespace": claim.namespace.value},
        "spec": {"accessModes": ["ReadWriteOnce"], "resources": {"requests": {"storage": claim.storage}}},
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn random_secrets_are_as_long_as_asked_and_differ() {
        let a = random_hex(32).unwrap();
        let b = random_hex(32).unwrap();
        assert_eq!(a.len(), 64);
        assert_ne!(a, b);
    }

    #[test]
    fn random_secrets_do_not_look_like_numbers() {
        assert!((0..100).all(|_| random_hex(4).unwrap().starts_with(char::is_alphabetic)));
    }
}
