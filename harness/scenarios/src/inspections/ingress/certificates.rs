//! Certificates of Ingresses: which Secrets ingress-nginx searches for a host's certificate, and whether clients accept
//! that certificate. Does no I/O.

use super::table::Owner;
use gauntlet_findings::{Finding, findings};
use gauntlet_manifests::certificate::{entries_naming, first_in};
use gauntlet_manifests::{Manifest, list};
use rustls::client::{verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::ring;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::sign::CertifiedKey;
use rustls::{CertificateError, Error, InconsistentKeys, RootCertStore};
use serde::Serialize;
use serde_json::Value;
use std::collections::BTreeSet;
use std::fmt::Display;

findings! {
    pub CertificateInSecret { secret: String, problem: CertificateProblem } = "certificate-in-secret"
        => format!("the Secret {secret} {problem}");
    DefaultCertificate = "default-certificate"
        => "clients get the controller's default certificate: the Ingress names no Secret with a certificate for this \
            host and its key";
    ServedCertificate { problem: CertificateProblem } = "served-certificate"
        => format!("the server {problem}");
}

/// A host in the rules of an Ingress.
#[derive(Debug, PartialEq, Eq)]
pub struct Host {
    pub ingress: String,
    pub namespace: String,
    pub name: String,
    /// Whether a `tls` entry names the host, perhaps with a wildcard. Otherwise the host may be meant for plain HTTP.
    pub is_named: bool,
    /// The Secret of the host's `tls` entry. If no entry names the host, these are the Secrets of all entries, because
    /// ingress-nginx then searches all of them for a certificate that covers the host.
    pub secrets: Vec<String>,
}

impl Host {
    /// The namespace and name of its Ingress.
    pub fn owner(&self) -> Owner<'_> {
        (&self.namespace, &self.ingress)
    }
}

/// The Ingress hosts that have at least one TLS Secret.
pub fn hosts(objects: &[Value]) -> Vec<Host> {
    all_hosts(objects).into_iter().filter(|host| !host.secrets.is_empty()).collect()
}

/// The hosts of all Ingresses. For those without a Secret, the controller uses its default certificate.
pub fn all_hosts(objects: &[Value]) -> Vec<Host> {
    let manifests = Manifest::rendered(objects);
    let ingresses = manifests.iter().filter(|manifest| manifest.kind() == "Ingress");
    ingresses.flat_map(ingress_hosts).collect()
}

fn ingress_hosts(ingress: &Manifest) -> Vec<Host> {
    let spec = &ingress.object["spec"];
    let names = list(spec, "rules").filter_map(|rule| rule["host"].as_str()).filter(|name| !name.is_empty());
    let secret = |entry: &Value| entry["secretName"].as_str().map(str::to_owned);
    let host = |name: &str| {
        let is_named_host = |host: &Value| host.as_str().is_some_and(|host| host.eq_ignore_ascii_case(name));
        let tls_entry = list(spec, "tls").find(|entry| list(entry, "hosts").any(is_named_host));
        Host {
            ingress: ingress.name().to_owned(),
            namespace: ingress.namespace().to_owned(),
            name: name.to_owned(),
            is_named: !entries_naming(&ingress.object, name).is_empty(),
            secrets: match tls_entry {
                Some(entry) => secret(entry).into_iter().collect(),
                None => list(spec, "tls").filter_map(secret).collect(),
            },
        }
    };
    names.collect::<BTreeSet<&str>>().into_iter().map(host).collect()
}

/// Whether the manifests ask a controller to create the Secret of a host: by an annotation of its Ingress, as for
/// cert-manager, or by a custom resource that names it.
pub fn is_requested(objects: &[Value], host: &Host, secret: &str) -> bool {
    let requests_secret = |manifest: &Manifest| match manifest.kind() {
        "Ingress" => {
            let mut annotations = manifest.object["metadata"]["annotations"].as_object().into_iter().flatten();
            manifest.name() == host.ingress
                && annotations.any(|(name, _)| name.ends_with("issuer") || name.ends_with("acme"))
        }
        "Certificate" => manifest.object["spec"]["secretName"] == secret,
        kind => {
            kind.ends_with("Secret")
                && (manifest.name() == secret || manifest.object["spec"]["target"]["name"] == secret)
        }
    };
    Manifest::rendered(objects)
        .iter()
        .any(|manifest| manifest.namespace() == host.namespace && requests_secret(manifest))
}

/// Checks a Secret's `tls.crt` and `tls.key` for a host. If one is missing or they do not match, ingress-nginx serves
/// its default certificate, which no client trusts.
pub fn problem(
    certificate: Option<&[u8]>,
    key: Option<&[u8]>,
    host: &str,
    now: UnixTime,
) -> Option<CertificateProblem> {
    let has = |bytes: &&[u8]| !bytes.is_empty();
    let Some(certificate) = certificate.filter(has) else { return Some(CertificateProblem::NoCertificate) };
    let Some(key) = key.filter(has) else { return Some(CertificateProblem::NoPrivateKey) };
    let certificate = match CertificateDer::from_pem_slice(certificate) {
        Ok(certificate) => certificate,
        Err(error) => return Some(CertificateProblem::UnreadableCertificate { message: error.to_string() }),
    };
    if let Err(problem) = covers(&certificate, host) {
        return Some(problem);
    }
    out_of_date(&certificate, now).or_else(|| key_problem(certificate, key))
}

/// The certificate and key, in one PEM file, that ingress-nginx serves for a host from a Secret's `tls.crt` and
/// `tls.key`. `None` where it serves its default certificate instead. It does serve expired certificates.
///
/// # Errors
/// The key is of a kind that Gauntlet's client does not support.
pub fn key_pair(certificate: &str, key: &str, host: &str) -> Result<Option<String>, Error> {
    let Some(certificate) = first_in(certificate) else { return Ok(None) };
    let parsed =
        (CertificateDer::from_pem_slice(certificate.as_bytes()), PrivateKeyDer::from_pem_slice(key.as_bytes()));
    let (Ok(public), Ok(private)) = parsed else { return Ok(None) };
    if covers(&public, host).is_err() {
        return Ok(None);
    }
    match CertifiedKey::from_der(vec![public], private, &ring::default_provider()) {
        Ok(_) => Ok(Some(format!("{certificate}{key}"))),
        Err(Error::InconsistentKeys(InconsistentKeys::KeyMismatch)) => Ok(None),
        Err(error) => Err(error),
    }
}

/// Why clients of `host` would reject the certificate from a TLS handshake. `presented` is that certificate, in DER.
/// `default` is the controller's default certificate, in PEM. The issuer is not verified.
pub fn rejection(presented: &[u8], default: &str, host: &str, now: UnixTime) -> Option<Finding> {
    let presented = CertificateDer::from(presented);
    if CertificateDer::from_pem_slice(default.as_bytes()).is_ok_and(|default| default == presented) {
        return Some(Finding::from(DefaultCertificate));
    }
    let other_host = covers(&presented, host).err();
    other_host.or_else(|| out_of_date(&presented, now)).map(|problem| Finding::from(ServedCertificate { problem }))
}

/// Whether a certificate is for a host.
///
/// # Errors
/// The certificate cannot be parsed, or is not valid for the host.
fn covers(certificate: &CertificateDer<'_>, host: &str) -> Result<(), CertificateProblem> {
    let other_host = |error: &dyn Display| CertificateProblem::OtherHost { message: error.to_string() };
    let certificate = ParsedCertificate::try_from(certificate).map_err(|error| other_host(&error))?;
    let host = host.replacen("*.", "any.", 1);
    let name = ServerName::try_from(host.as_str()).map_err(|error| other_host(&error))?;
    verify_server_name(&certificate, &name).map_err(|error| other_host(&error))
}

fn out_of_date(certificate: &CertificateDer<'_>, now: UnixTime) -> Option<CertificateProblem> {
    let certificate = ParsedCertificate::try_from(certificate).ok()?;
    let no_roots = RootCertStore::empty();
    let algorithms = ring::default_provider().signature_verification_algorithms;
    // The issuer does not matter here: the validity period is checked before it.
    let verified = verify_server_cert_signed_by_trust_anchor(&certificate, &no_roots, &[], now, algorithms.all);
    let days = |from: UnixTime, to: UnixTime| to.as_secs().saturating_sub(from.as_secs()) / 86400;
    match verified {
        Err(Error::InvalidCertificate(CertificateError::ExpiredContext { not_after, .. })) => {
            Some(CertificateProblem::Expired { days_ago: days(not_after, now) })
        }
        Err(Error::InvalidCertificate(CertificateError::NotValidYetContext { not_before, .. })) => {
            Some(CertificateProblem::NotYetValid { days_left: days(now, not_before) })
        }
        _ => None,
    }
}

fn key_problem(certificate: CertificateDer<'static>, key: &[u8]) -> Option<CertificateProblem> {
    let key = match PrivateKeyDer::from_pem_slice(key) {
        Ok(key) => key,
        Err(error) => return Some(CertificateProblem::UnreadablePrivateKey { message: error.to_string() }),
    };
    // Keys of a type that only nginx supports are not checked.
    match CertifiedKey::from_der(vec![certificate], key, &ring::default_provider()) {
        Err(Error::InconsistentKeys(InconsistentKeys::KeyMismatch)) => Some(CertificateProblem::OtherPrivateKey),
        _ => None,
    }
}

/// Why a TLS Secret is invalid for a host. A `message` is the error of the parser or the verifier.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, thiserror::Error)]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum CertificateProblem {
    #[error("has no tls.crt")]
    NoCertificate,
    #[error("has no tls.key")]
    NoPrivateKey,
    #[error("has no PEM certificate in tls.crt: {message}")]
    UnreadableCertificate { message: String },
    #[error("has no PEM private key in tls.key: {message}")]
    UnreadablePrivateKey { message: String },
    #[error("has a certificate that does not match the host: {message}")]
    OtherHost { message: String },
    #[error("has a certificate that expired {days_ago} days ago")]
    Expired { days_ago: u64 },
    #[error("has a certificate that is not valid for another {days_left} days")]
    NotYetValid { days_left: u64 },
    #[error("has a tls.key that does not match its tls.crt")]
    OtherPrivateKey,
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    /// For shop.example and *.shop.example, from 2020 to the end of 2119.
    const CERTIFICATE: &str = "-----BEGIN CERTIFICATE-----
MIIBWDCB/6ADAgECAgEBMAoGCCqGSM49BAMCMA8xDTALBgNVBAMMBHNob3AwIBcN
MjAwMTAxMDAwMDAwWhgPMjEyMDAxMDEwMDAwMDBaMA8xDTALBgNVBAMMBHNob3Aw
WTATBgcqhkjOPQIBBggqhkjOPQMBBwNCAAThjhR3EOBMDQpUg07TUOYcW5JRdLC9
kSGUAmthN2EJWKe03MU64asqTUXvGxaivUqAtpBuMNlyE+9KCJNVro1To0owSDAn
BgNVHREEIDAeggxzaG9wLmV4YW1wbGWCDiouc2hvcC5leGFtcGxlMB0GA1UdDgQW
BBSurcALlO/lMSltAULTbUD2/UHlmTAKBggqhkjOPQQDAgNIADBFAiEAh4Lyeijz
tCEIYTc89ufzFA9z1vtb9xdNCPiWHLxt224CICP0lpfyLf7DhayZ7BpyS3K+3jl5
o+pJqNVhwhsK76CJ
-----END CERTIFICATE-----
";

    /// The certificate's key, used only in these tests.
    const KEY: &str = "-----BEGIN PRIVATE KEY-----
MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgZg6dBJMrDgttGZyd
+09IBSKd8eRCS747o/Af4tI59PGhRANCAAThjhR3EOBMDQpUg07TUOYcW5JRdLC9
kSGUAmthN2EJWKe03MU64asqTUXvGxaivUqAtpBuMNlyE+9KCJNVro1T
-----END PRIVATE KEY-----
";

    /// A key that matches no certificate.
    const OTHER_KEY: &str = "-----BEGIN PRIVATE KEY-----
MIGHAgEAMBMGByqGSM49AgEGCCqGSM49AwEHBG0wawIBAQQgsJ+Qovu7jep+o4Ep
Kfwo/rULCpT7t85fc6xpmivxJ56hRANCAAT2ZuO36cue88gTndGNCEGBqhU0j+F7
/2yVIiojut2rs0Rz9VfFv07RmFLP8qCWul9erG1X/cbTvkyn4pn+SENX
-----END PRIVATE KEY-----
";

    /// A day in 2030, as Unix time.
    const NOW: u64 = 1_893_456_000;

    fn found(certificate: Option<&str>, key: Option<&str>, host: &str, now: u64) -> Option<CertificateProblem> {
        let now = UnixTime::since_unix_epoch(std::time::Duration::from_secs(now));
        problem(certificate.map(str::as_bytes), key.map(str::as_bytes), host, now)
    }

    #[test]
    fn a_certificate_is_for_the_hosts_that_it_names() {
        for (host, expected) in [
            ("shop.example", true),
            ("www.shop.example", true),
            ("*.shop.example", true),
            ("a.b.shop.example", false),
            ("other.example", false),
        ] {
            assert_eq!(found(Some(CERTIFICATE), Some(KEY), host, NOW).is_none(), expected, "{host}");
        }
    }

    #[test]
    fn a_secret_needs_a_current_certificate_and_its_key() {
        let message = || CertificateDer::from_pem_slice(b"random").unwrap_err().to_string();
        let no_certificate = CertificateProblem::UnreadableCertificate { message: message() };
        let no_key = CertificateProblem::UnreadablePrivateKey { message: message() };
        for (certificate, key, now, expected) in [
            (Some(CERTIFICATE), Some(KEY), NOW, None),
            (None, Some(KEY), NOW, Some(CertificateProblem::NoCertificate)),
            (Some(""), Some(KEY), NOW, Some(CertificateProblem::NoCertificate)),
            (Some(CERTIFICATE), None, NOW, Some(CertificateProblem::NoPrivateKey)),
            (Some(CERTIFICATE), Some(""), NOW, Some(CertificateProblem::NoPrivateKey)),
            (Some("random"), Some(KEY), NOW, Some(no_certificate)),
            (Some(CERTIFICATE), Some("random"), NOW, Some(no_key)),
            (Some(CERTIFICATE), Some(OTHER_KEY), NOW, Some(CertificateProblem::OtherPrivateKey)),
            (Some(CERTIFICATE), Some(KEY), 4_733_683_200, Some(CertificateProblem::Expired { days_ago: 2 })),
            (Some(CERTIFICATE), Some(KEY), 1_575_158_400, Some(CertificateProblem::NotYetValid { days_left: 31 })),
        ] {
            assert_eq!(found(certificate, key, "shop.example", now), expected);
        }
    }

    #[test]
    fn a_secret_is_served_if_it_has_a_certificate_for_the_host_and_its_key() {
        for (certificate, key, host, is_served) in [
            (CERTIFICATE, KEY, "shop.example", true),
            (CERTIFICATE, KEY, "other.example", false),
            (CERTIFICATE, OTHER_KEY, "shop.example", false),
            (CERTIFICATE, "", "shop.example", false),
            ("", KEY, "shop.example", false),
        ] {
            assert_eq!(key_pair(certificate, key, host), Ok(is_served.then(|| format!("{CERTIFICATE}{KEY}"))));
        }
    }

    #[test]
    fn clients_reject_the_default_certificate_and_one_that_is_expired_or_for_another_host() {
        let presented = CertificateDer::from_pem_slice(CERTIFICATE.as_bytes()).unwrap();
        let rejection_at = |default: &str, host: &str, now: u64| {
            rejection(&presented, default, host, UnixTime::since_unix_epoch(std::time::Duration::from_secs(now)))
        };
        assert_eq!(rejection_at("", "shop.example", NOW), None);
        assert_eq!(rejection_at(CERTIFICATE, "shop.example", NOW), Some(Finding::from(DefaultCertificate)));
        let problem = CertificateProblem::Expired { days_ago: 2 };
        assert_eq!(rejection_at("", "shop.example", 4_733_683_200), Some(Finding::from(ServedCertificate { problem })));
        assert!(rejection_at("", "other.example", NOW).is_some());
    }

    #[test]
    fn a_wildcard_names_the_hosts_below_it() {
        let rules = json!([{"host": "shop.example"}, {"host": "www.shop.example"}]);
        let spec = json!({"rules": rules, "tls": [{"hosts": ["*.shop.example"], "secretName": "all"}]});
        let found = hosts(&[json!({"kind": "Ingress", "metadata": {"name": "shop"}, "spec": spec})]);
        assert_eq!(found.iter().map(|host| host.is_named).collect::<Vec<bool>>(), [false, true]);
    }

    #[test]
    fn a_host_has_the_secret_of_its_entry_or_any() {
        let rules = json!([{"host": "a.example"}, {"host": "b.example"}, {"host": "c.example"}, {}]);
        let tls =
            json!([{"hosts": ["A.example"], "secretName": "a"}, {"hosts": ["c.example"]}, {"secretName": "rest"}]);
        let ingress = json!({"kind": "Ingress", "metadata": {"name": "shop"}, "spec": {"rules": rules, "tls": tls}});
        let found = hosts(&[ingress]);
        let found: Vec<(&str, bool, String)> =
            found.iter().map(|host| (host.name.as_str(), host.is_named, host.secrets.join(" "))).collect();
        assert_eq!(found, [("a.example", true, "a".to_owned()), ("b.example", false, "a rest".to_owned())]);
    }

    #[test]
    fn a_certificate_is_requested_by_an_annotation_or_a_resource_that_names_its_secret() {
        let ingress = "web".to_owned();
        let namespace = "shop".to_owned();
        let host = Host { ingress, namespace, name: "shop.example".to_owned(), is_named: true, secrets: vec![] };
        for (kind, annotations, spec, expected) in [
            ("Ingress", json!({}), json!({}), false),
            ("Ingress", json!({"cert-manager.io/cluster-issuer": "a"}), json!({}), true),
            ("Certificate", json!({}), json!({"secretName": "tls"}), true),
            ("Certificate", json!({}), json!({"secretName": "other"}), false),
            ("ExternalSecret", json!({}), json!({"target": {"name": "tls"}}), true),
        ] {
            let metadata = json!({"name": "web", "namespace": "shop", "annotations": annotations});
            let object = json!({"kind": kind, "metadata": metadata, "spec": spec});
            assert_eq!(is_requested(&[object], &host, "tls"), expected, "{kind} {spec}");
        }
    }
}
