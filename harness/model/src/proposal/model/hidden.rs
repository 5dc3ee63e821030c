//! Generates the values that are hidden, that is, encrypted or kept in a vault. Each [source](SecretSource) of a
//! Secret, such as a SealedSecret, is replaced by a plain Secret with the same keys. This happens even if the source's
//! operator is deployed, since the operator would lack the private key or the vault.

use super::Model;
use super::secrets::{certificate, files_read, read, tls_keys};
use crate::contract::OverlayContract;
use crate::contract::prerequisites::{Piece, Prerequisites, SecretValue, SourcedSecret, TlsKey};
use crate::proposal::{generated, needs};
use gauntlet_findings::findings;
use gauntlet_findings::problem::Problems;
use gauntlet_manifests::secret_source::{self, Hidden, Part, SecretSource};
use gauntlet_manifests::{Manifests, dns, labels, sops};
use std::collections::BTreeMap;

findings! {
    HiddenValues { objects: Vec<String> } = "hidden-values"
        => format!("generated values replace those that are encrypted or in a vault: {}", objects.join(", "));
}

/// The keys of the built-in types: <https://kubernetes.io/docs/concepts/configuration/secret/#secret-types>.
const SECRET_TYPES: [(&str, &[&str]); 5] = [
    ("kubernetes.io/basic-auth", &["username", "password"]),
    ("kubernetes.io/dockercfg", &[".dockercfg"]),
    ("kubernetes.io/dockerconfigjson", &[".dockerconfigjson"]),
    ("kubernetes.io/ssh-auth", &["ssh-privatekey"]),
    ("kubernetes.io/tls", &["tls.crt", "tls.key"]),
];

/// Replaces each source of a Secret by a generated Secret, and the ciphertext in other objects by placeholder values.
pub(super) fn add(
    model: &mut Model,
    user_contract: OverlayContract<'_>,
    manifests: &Manifests<'_>,
    is_simulated: bool,
) -> Result<(), Problems> {
    let contract = user_contract.contract;
    let relies_on_cluster =
        !is_simulated && contract.origin.lists_prerequisites && contract.prerequisites.crds.is_empty();
    let is_resolved_on_cluster = |source: &SecretSource<'_>| {
        source.is_self_contained(manifests)
            || (relies_on_cluster && manifests.undefined().any(|custom| std::ptr::eq(custom, source.manifest)))
    };
    let mut sources = secret_source::sources(manifests);
    sources.retain(|source| dns::is_label(source.namespace) && !is_resolved_on_cluster(source));
    sources.iter_mut().filter(|source| !source.is_complete).for_each(|source| add_used_keys(manifests, source));
    let values = values(manifests, &sources);
    let mut generated_objects = Vec::new();
    for mut source in sources {
        for manifest in source.merged.iter().chain([&source.manifest]) {
            model.left_out.extend(model.objects.extract_if(.., |object| *object == manifest.object));
        }
        let secret_type = secret_type(&source);
        if without_listed_keys(user_contract, &mut source) {
            generated_objects.push(format!("Secret {}/{} ({})", source.namespace, source.name, source.tool()));
            add_certificate(&mut model.contract.prerequisites, user_contract, manifests, &mut source)?;
        }
        model.contract.prerequisites.sourced.push(secret(source, secret_type, &values));
    }
    for object in model.objects.iter_mut().filter(|object| sops::has_ciphertext(object)) {
        *object = sops::with_values(object, &generated::setting);
        let [kind, name] =
            [&object["kind"], &object["metadata"]["name"]].map(|field| field.as_str().unwrap_or_default());
        generated_objects.push(format!("{kind} {name} (SOPS)"));
    }
    model.contract.add_namespaces_of(&model.left_out);
    model.remarks.extend((!generated_objects.is_empty()).then(|| HiddenValues { objects: generated_objects }.into()));
    Ok(())
}

fn keys_of_type(source: &SecretSource<'_>) -> Option<&'static [&'static str]> {
    SECRET_TYPES.into_iter().find(|(name, _)| source.template["type"] == *name).map(|(_, keys)| keys)
}

/// The stated type, if the API accepts it with these keys.
fn secret_type(source: &SecretSource<'_>) -> String {
    let is_valid = |name: &&str| match keys_of_type(source) {
        Some(keys) => keys.iter().all(|key| source.keys.contains_key(*key)),
        None => !name.starts_with("kubernetes.io/") && !sops::is_encrypted(name),
    };
    source.template["type"].as_str().filter(is_valid).unwrap_or("Opaque").to_owned()
}

/// Adds the keys that pods or the Secret's type need. This is for a source that does not list all of its keys, such as
/// an ExternalSecret with `dataFrom`.
fn add_used_keys(manifests: &Manifests<'_>, source: &mut SecretSource<'_>) {
    let named = needs::secret_keys(manifests, (source.namespace, source.name));
    let named = named.iter().chain(keys_of_type(source).unwrap_or_default()).map(|key| (*key).to_owned());
    for key in named.chain(files_read(manifests, source.namespace, source.name)) {
        let value = vec![source.hidden(&key)];
        source.keys.entry(key).or_insert(value);
    }
}

/// Removes the keys whose values the contract gives. Returns whether anything is left to generate.
fn without_listed_keys(user_contract: OverlayContract<'_>, source: &mut SecretSource<'_>) -> bool {
    let place = (source.namespace, source.name);
    let secrets = user_contract.secrets().filter(|secret| (secret.namespace.as_str(), secret.name.as_str()) == place);
    let certificates = user_contract
        .certificates()
        .filter(|certificate| (certificate.namespace.as_str(), certificate.secret.as_str()) == place);
    let mut listed: Vec<&str> = secrets.flat_map(|secret| secret.values.keys()).map(String::as_str).collect();
    listed.extend(certificates.flat_map(|certificate| &certificate.keys).map(|key| key.name()));
    let is_unknown = source.keys.is_empty() && listed.is_empty() && !source.is_complete;
    source.keys.retain(|key, _| !listed.contains(&key.as_str()));
    is_unknown || source.keys.values().any(|parts| is_hidden(parts))
}

fn is_hidden(parts: &[Part]) -> bool {
    parts.iter().any(|part| matches!(part, Part::Hidden(_)))
}

/// If one of the source's TLS keys has a hidden value, removes these keys from the source and generates a certificate
/// for them instead. A Secret without known keys also gets a certificate, since it may be for TLS.
fn add_certificate(
    prerequisites: &mut Prerequisites,
    user_contract: OverlayContract<'_>,
    manifests: &Manifests<'_>,
    source: &mut SecretSource<'_>,
) -> Result<(), Problems> {
    let aliases: BTreeMap<String, TlsKey> = tls_keys(source.keys.keys());
    if !source.keys.is_empty() && !aliases.keys().any(|key| is_hidden(&source.keys[key])) {
        return Ok(());
    }
    source.keys.retain(|key, _| !aliases.contains_key(key));
    let entry = certificate(manifests, source.namespace, source.name);
    let mut parsed = read(user_contract, &[source.namespace].into(), "certificates", vec![entry])?;
    for mut certificate in parsed.certificates {
        certificate.keys.retain(|key| !source.is_complete || aliases.contains_key(key.name()));
        certificate.aliases.clone_from(&aliases);
        prerequisites.certificates.push(certificate);
    }
    parsed
        .authorities
        .retain(|new| prerequisites.authorities.iter().all(|authority| authority.name.value != new.name.value));
    prerequisites.authorities.extend(parsed.authorities);
    Ok(())
}

/// Chooses what kind of value to generate for each hidden value, such as a token or a password. If several Secrets
/// share a hidden value, they all get the same kind. If they would need different kinds, a password is preferred, since
/// it fits most uses.
fn values(manifests: &Manifests<'_>, sources: &[SecretSource<'_>]) -> BTreeMap<Hidden, SecretValue> {
    let mut values = BTreeMap::new();
    for source in sources {
        for (key, parts) in &source.keys {
            for part in parts {
                let Part::Hidden(hidden) = part else { continue };
                let remote = if hidden.name.is_empty() { &hidden.place } else { &hidden.name };
                let name = if parts.len() == 1 { key } else { remote };
                let form = generated::form(manifests, (source.namespace, source.name), name);
                let chosen = values.entry(hidden.clone()).or_insert(generated::TOKEN);
                if *chosen == generated::TOKEN || form == generated::PASSWORD {
                    *chosen = form;
                }
            }
        }
    }
    values
}

fn secret(source: SecretSource<'_>, secret_type: String, values: &BTreeMap<Hidden, SecretValue>) -> SourcedSecret {
    let piece = |part| match part {
        Part::Plain(text) => Piece::Given(text),
        Part::Hidden(id) => Piece::Generated { value: values[&id].clone(), id: format!("{}#{}", id.place, id.name) },
    };
    let labels = labels(&source.template["metadata"]["labels"]).into_iter();
    SourcedSecret {
        namespace: source.namespace.to_owned(),
        name: source.name.to_owned(),
        secret_type,
        labels: labels.filter(|(_, value)| !value.contains("{{") && !sops::is_encrypted(value)).collect(),
        values: source.keys.into_iter().map(|(key, parts)| (key, parts.into_iter().map(piece).collect())).collect(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::model;

    const SHOP: &str = "
kind: Pod
metadata: {name: web}
spec:
  volumes:
    - projected: {sources: [secret: {name: client, items: [key: password]}, secret: {name: server, items: [key: typo]}]}
---
{apiVersion: external-secrets.io/v1, kind: ExternalSecret, metadata: {name: client}, spec: {dataFrom: [extract: {key: db}]}}
---
apiVersion: external-secrets.io/v1
kind: ExternalSecret
metadata: {name: server}
spec: {data: [{secretKey: word, remoteRef: {key: db, property: password}}]}
---
kind: Secret
metadata: {name: tls}
type: kubernetes.io/tls
data: {tls.crt: YQ==, tls.key: 'ENC[AES256_GCM,data:YQ==,iv:Yg==,tag:Yw==,type:str]'}
---
{kind: ConfigMap, metadata: {name: settings}, data: {PORT: 'ENC[AES256_GCM,data:YQ==,iv:Yg==,tag:Yw==,type:str]'}}
";

    #[test]
    fn sources_give_way_to_secrets_with_their_keys_and_no_others() {
        for entries in ["", "prerequisites: {}"] {
            let Model { contract, objects, .. } = model(entries, SHOP);
            let Prerequisites { sourced, secrets, certificates, .. } = contract.prerequisites;
            assert!(secrets.is_empty());
            assert_eq!(sourced[0].values["password"], sourced[1].values["word"]);
            assert_eq!(Vec::from_iter(sourced[1].values.keys()), ["word"]);
            assert_eq!((sourced[2].secret_type.as_str(), sourced[2].values.len()), ("kubernetes.io/tls", 0));
            assert_eq!(certificates[0].keys, [TlsKey::Certificate, TlsKey::PrivateKey]);
            assert_eq!((objects.len(), objects[1]["data"]["PORT"].as_str()), (2, Some("80")));
        }
    }

    #[test]
    fn a_value_that_the_contract_gives_is_not_generated() {
        let entries = "prerequisites: {secrets: [{name: server, namespace: default, values: {word: {literal: a}}}]}";
        assert!(model(entries, SHOP).contract.prerequisites.sourced[1].values.is_empty());
    }
}
