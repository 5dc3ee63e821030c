//! Describes which certificate a server must present to external clients, and finds the Secrets that the manifests name
//! for that certificate.

use super::list;
use serde::{Deserialize, Serialize};
use serde_json::Value;

/// The certificate that a server must present to TLS clients.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum ServerCertificate {
    /// Any certificate is accepted, because Gauntlet does not know which certificates in-cluster clients trust.
    #[default]
    Any,
    /// A certificate that matches the host and is currently valid.
    ForHost,
    /// The certificate must satisfy `ForHost` and be one of these PEM certificates. An empty list accepts none.
    OneOf(Vec<String>),
}

/// Returns the names of the TLS Secrets that an Ingress uses for a host. If there are none, the ingress controller
/// presents its default certificate.
pub fn secrets_of_ingress<'a>(ingress: &'a Value, host: &str) -> Vec<&'a str> {
    let own = entries_naming(ingress, host);
    // An entry without hosts applies to hosts that no other entry names.
    let others = || list(&ingress["spec"], "tls").filter(|entry| list(entry, "hosts").next().is_none()).collect();
    let entries = if own.is_empty() { others() } else { own };
    let names = entries.into_iter().filter_map(|entry| entry["secretName"].as_str());
    names.filter(|name| !name.is_empty()).collect()
}

/// The entries of an Ingress's `tls` that name a host, exactly or with a wildcard.
pub fn entries_naming<'a>(ingress: &'a Value, host: &str) -> Vec<&'a Value> {
    let names_host = |entry: &&Value| list(entry, "hosts").filter_map(Value::as_str).any(|name| covers(name, host));
    list(&ingress["spec"], "tls").filter(names_host).collect()
}

/// Whether a pattern matches a host, exactly or with `*` in place of its leading labels.
pub fn covers(pattern: &str, host: &str) -> bool {
    let pattern = pattern.to_ascii_lowercase();
    let host = host.to_ascii_lowercase();
    pattern.strip_prefix('*').map_or(pattern == host, |end| host.ends_with(end))
}

/// Returns the first certificate in a PEM file, which is the server's own. The rest of the file is dropped, since it
/// may contain the private key.
pub fn first_in(pem: &str) -> Option<String> {
    const END: &str = "-----END CERTIFICATE-----";
    let begin = pem.find("-----BEGIN CERTIFICATE-----")?;
    let length = pem[begin..].find(END)? + END.len();
    Some(format!("{}\n", &pem[begin..begin + length]))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_host_has_the_secrets_of_the_entries_that_name_it_or_of_those_without_hosts() {
        let tls = json!([
            {"hosts": ["shop.example"], "secretName": "shop"},
            {"hosts": ["*.cart.example"], "secretName": "carts"},
            {"hosts": ["plain.example"]},
            {"secretName": "rest"},
        ]);
        let ingress = json!({"spec": {"tls": tls}});
        for (host, expected) in [
            ("shop.example", vec!["shop"]),
            ("SHOP.example", vec!["shop"]),
            ("a.cart.example", vec!["carts"]),
            ("plain.example", vec![]),
            ("other.example", vec!["rest"]),
        ] {
            assert_eq!(secrets_of_ingress(&ingress, host), expected, "{host}");
        }
        assert!(secrets_of_ingress(&json!({"spec": {}}), "shop.example").is_empty());
    }

    #[test]
    fn only_the_first_certificate_of_a_file_is_taken() {
        let block = |what: &str, text: &str| format!("-----BEGIN {what}-----\n{text}\n-----END {what}-----\n");
        let own = block("CERTIFICATE", "own");
        let issuer = block("CERTIFICATE", "issuer");
        let key = block("PRIVATE KEY", "key");
        for (file, expected) in [
            (format!("{own}{issuer}"), Some(own.clone())),
            (format!("{key}{own}{key}"), Some(own.clone())),
            (key.clone(), None),
            ("-----BEGIN CERTIFICATE-----\ncut off".to_owned(), None),
            (String::new(), None),
        ] {
            assert_eq!(first_in(&file), expected, "{file}");
        }
    }
}
