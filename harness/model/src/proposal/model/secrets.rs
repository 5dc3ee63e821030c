//! Generates the Secrets that the manifests lack. One CA signs all certificates, and each certificate is valid for both
//! servers and clients, so any two certificates work together for mutual TLS.

use super::parse;
use crate::contract::OverlayContract;
use crate::contract::prerequisites::{Prerequisites, TlsKey};
use crate::proposal::generated;
use gauntlet_findings::problem::Problems;
use gauntlet_manifests::container::Container;
use gauntlet_manifests::{Manifests, list};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

/// The name of the CA that signs the certificates of a run.
const AUTHORITY: &str = "gauntlet";

/// Generates the values and certificates of the `missing` Secrets. Each is given as a contract entry with the keys that
/// pods refer to.
pub(super) fn generate(
    user_contract: OverlayContract<'_>,
    manifests: &Manifests<'_>,
    namespaces: &BTreeSet<&str>,
    missing: &[Value],
) -> Result<Prerequisites, Problems> {
    let mut secrets = Vec::new();
    let mut certificates = Vec::new();
    let mut aliases = Vec::new();
    for secret in missing {
        let [namespace, name] = ["namespace", "name"].map(|field| secret[field].as_str().unwrap_or_default());
        let mut values = secret["values"].as_object().cloned().unwrap_or_default();
        let has_unknown_keys = values.is_empty();
        for key in files_read(manifests, namespace, name) {
            values.entry(key.clone()).or_insert_with(|| generated::value(manifests, (namespace, name), &key));
        }
        let tls_parts = tls_keys(values.keys());
        values.retain(|key, _| !tls_parts.contains_key(key));
        if has_unknown_keys || !tls_parts.is_empty() {
            certificates.push(certificate(manifests, namespace, name));
            aliases.push(tls_parts);
        }
        if !values.is_empty() {
            secrets.push(json!({"name": name, "namespace": namespace, "values": values}));
        }
    }
    // Unlike in a contract, a Secret may appear in both lists here, so each list is validated separately.
    let mut prerequisites = read(user_contract, namespaces, "certificates", certificates)?;
    prerequisites.secrets = read(user_contract, namespaces, "secrets", secrets)?.secrets;
    prerequisites.certificates.iter_mut().zip(aliases).for_each(|(certificate, aliases)| certificate.aliases = aliases);
    Ok(prerequisites)
}

/// Parses `entries` as the list `key` of a contract's prerequisites, together with the certificate authority.
pub(super) fn read(
    user_contract: OverlayContract<'_>,
    namespaces: &BTreeSet<&str>,
    key: &str,
    entries: Vec<Value>,
) -> Result<Prerequisites, Problems> {
    let authorities = json!([{"name": AUTHORITY, "commonName": "Gauntlet"}]);
    let prerequisites = json!({"namespaces": namespaces, "authorities": authorities, key: entries});
    Ok(parse(user_contract, json!({"prerequisites": prerequisites}))?.prerequisites)
}

/// The contract entry for a generated certificate. The certificate covers every Service and pod of its namespace, and
/// the hosts of the Ingresses and Gateways that use the Secret. It also has the names that cert-manager would give it,
/// since servers may read a user name from a certificate.
pub(super) fn certificate(manifests: &Manifests<'_>, namespace: &str, secret: &str) -> Value {
    let mut requests = manifests.in_namespace("Certificate", namespace).map(|request| &request.object["spec"]);
    let request = requests.find(|spec| spec["secretName"] == secret).unwrap_or(&Value::Null);
    let mut names = generated::dns_names(manifests, namespace);
    let entries = manifests.by_kind("Ingress").flat_map(|ingress| list(&ingress.object["spec"], "tls"));
    let hosts = entries.filter(|entry| entry["secretName"] == secret).flat_map(|entry| list(entry, "hosts"));
    let listeners = manifests.by_kind("Gateway").flat_map(|gateway| list(&gateway.object["spec"], "listeners"));
    let listeners = listeners
        .filter(|listener| list(&listener["tls"], "certificateRefs").any(|reference| reference["name"] == secret));
    let hosts = hosts.chain(listeners.map(|listener| &listener["hostname"]));
    names.extend(list(request, "dnsNames").chain(hosts).filter_map(Value::as_str).map(str::to_owned));
    json!({
        "secret": secret,
        "namespace": namespace,
        "authority": AUTHORITY,
        "commonName": request["commonName"].as_str().unwrap_or(secret),
        "dnsNames": names,
        "usage": ["server", "client"],
    })
}

/// The keys whose names suggest a certificate, its private key or its CA. A private key alone does not imply TLS.
pub(super) fn tls_keys<'a>(keys: impl Iterator<Item = &'a String>) -> BTreeMap<String, TlsKey> {
    let parts: BTreeMap<String, TlsKey> = keys.filter_map(|key| Some((key.clone(), tls_key(key)?))).collect();
    let is_tls = parts.iter().any(|(key, part)| *part != TlsKey::PrivateKey || key == part.name());
    if is_tls { parts } else { BTreeMap::new() }
}

fn tls_key(name: &str) -> Option<TlsKey> {
    let name = name.to_lowercase();
    let has = |words: &[&str]| name.split(['.', '-', '_']).any(|word| words.contains(&word));
    match name.rsplit_once('.')?.1 {
        "key" | "pem" if has(&["key", "privkey"]) => Some(TlsKey::PrivateKey),
        "crt" | "cert" | "pem" if has(&["ca", "cacert", "root", "rootca"]) => Some(TlsKey::Authority),
        "crt" | "cert" | "pem" => Some(TlsKey::Certificate),
        _ => None,
    }
}

/// The keys that containers read as files from a Secret that is mounted without `items`. A key counts if a `subPath`
/// names it. It also counts if the container's settings mention its path, and its name suggests a TLS file or a
/// credential, which Gauntlet can generate.
pub(super) fn files_read(manifests: &Manifests<'_>, namespace: &str, secret: &str) -> BTreeSet<String> {
    let is_whole = |source: &Value, field: &str| source[field] == secret && source["items"][0].is_null();
    let mut files = BTreeSet::new();
    for workload in &manifests.users_of_secret(namespace, secret) {
        for spec in workload.all_containers() {
            let container = Container { manifests, workload, spec };
            for mount in list(spec, "volumeMounts") {
                let volume = list(workload.spec(), "volumes").find(|volume| volume["name"] == mount["name"]);
                let volume = volume.unwrap_or(&Value::Null);
                if is_whole(&volume["secret"], "secretName")
                    || list(&volume["projected"], "sources").any(|source| is_whole(&source["secret"], "name"))
                {
                    files.extend(files_named_below_mount(&container, mount));
                }
            }
        }
    }
    files.retain(|name| !name.is_empty() && name != "." && !name.starts_with(".."));
    files
}

/// The names of the files in a volume mount that the container reads, but that no object in the manifests provides.
fn files_named_below_mount(container: &Container<'_>, mount: &Value) -> Vec<String> {
    let name = |text: &str| {
        text.chars().take_while(|character| character.is_ascii_alphanumeric() || "._-".contains(*character)).collect()
    };
    let files = container.files();
    let is_missing = |path: &str| files.iter().all(|(known, _)| known != path);
    let path = mount["mountPath"].as_str().unwrap_or_default().trim_end_matches('/');
    if let Some(sub_path) = mount["subPath"].as_str().filter(|path| !path.is_empty()) {
        return Vec::from_iter(is_missing(path).then(|| name(sub_path)));
    }
    let directory = format!("{path}/");
    let mut texts: Vec<String> = container.arguments().map(str::to_owned).collect();
    texts.extend(container.variables().into_iter().map(|(_, value)| value));
    texts.extend(files.iter().filter_map(|(_, file)| file.text.clone()));
    let mut names: Vec<String> =
        texts.iter().flat_map(|text| text.split(directory.as_str()).skip(1)).map(name).collect();
    let is_credential =
        |name: &str| ["password", "secret", "token", "user", "username"].iter().any(|ending| name.ends_with(ending));
    names.retain(|name| tls_key(name).is_some() || is_credential(&name.to_lowercase()));
    names.retain(|name| is_missing(&format!("{directory}{name}")));
    names
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Contract;
    use gauntlet_manifests::Manifest;

    #[test]
    fn a_mounted_secret_has_the_files_that_settings_name() {
        let args = ["--cert=/s/server.pem", "--key /s/server-key.pem", "/s/root.crt", "/s/password", "/s/db.conf"];
        let container = json!({"name": "db", "args": args, "volumeMounts": [{"name": "s", "mountPath": "/s"}]});
        let spec = json!({"containers": [container], "volumes": [{"name": "s", "secret": {"secretName": "db"}}]});
        let all = Manifest::rendered(&[
            json!({"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "db"},
                "spec": {"template": {"metadata": {"labels": {"app": "db"}}, "spec": spec}}}),
            json!({"apiVersion": "cert-manager.io/v1", "kind": "Certificate", "metadata": {"name": "db"},
                "spec": {"secretName": "db", "commonName": "shop"}}),
        ]);
        let empty = Contract::empty("shop", "live", "deploy").unwrap();
        let missing = [json!({"name": "db", "namespace": "default"})];
        let user_contract = empty.for_overlay(None).unwrap();
        let generated = generate(user_contract, &Manifests::new(&all), &["default"].into(), &missing).unwrap();
        let certificate = &generated.certificates[0];
        let aliases: Vec<_> = certificate.aliases.iter().map(|(key, part)| (key.as_str(), part.name())).collect();
        assert_eq!(aliases, [("root.crt", "ca.crt"), ("server-key.pem", "tls.key"), ("server.pem", "tls.crt")]);
        assert_eq!(certificate.common_name, "shop");
        assert_eq!(Vec::from_iter(generated.secrets[0].values.keys()), ["password"]);
    }

    #[test]
    fn a_key_without_a_certificate_is_not_for_tls() {
        assert!(tls_keys(["license.key".to_owned(), "api-key".to_owned()].iter()).is_empty());
    }
}
