//! TLS to a server whose certificate is not verified. Certificates are not even parsed, because a store may use X.509
//! version 1 certificates, which rustls would refuse.

use std::sync::Arc;

use anyhow::{Context, Result};
use embedded_transfer::trust::{self, Presented, Trust};
use gauntlet_model::credentials::Tls;
use rustls::client::verify_server_name;
use rustls::crypto::ring;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::server::ParsedCertificate;
use rustls::sign::{CertifiedKey, SingleCertAndKey};
use rustls::{ClientConfig, Error};

/// # Errors
/// The client's certificate or key is unusable.
pub fn client_config(tls: &Tls) -> Result<ClientConfig> {
    let verifier = trust::verifier(Arc::new(AnyServer::default()));
    let builder = ClientConfig::builder().dangerous().with_custom_certificate_verifier(verifier);
    let Some(identity) = &tls.identity else { return Ok(builder.with_no_client_auth()) };
    let unusable = || format!("the certificate from {} is unusable", identity.origin);
    let chain: Result<Vec<_>, _> = CertificateDer::pem_slice_iter(identity.certificate.as_bytes()).collect();
    let key = PrivateKeyDer::from_pem_slice(identity.key.as_bytes()).with_context(unusable)?;
    let key = ring::sign::any_supported_type(&key).with_context(unusable)?;
    let certified = CertifiedKey::new(chain.with_context(unusable)?, key);
    Ok(builder.with_client_cert_resolver(Arc::new(SingleCertAndKey::from(certified))))
}

/// As [`client_config`], but the certificate has to name the pod or its Service, regardless of who signed it.
pub fn with_name_check(tls: &Tls) -> Result<ClientConfig> {
    let mut config = client_config(tls)?;
    config.dangerous().set_certificate_verifier(trust::verifier(Arc::new(AnyServer { checks_name: true })));
    Ok(config)
}

/// Checks that the certificate covers `name`, which has the form `POD.SERVICE.NAMESPACE.svc`. Shorter and longer forms
/// are accepted too, with or without the pod, such as `POD.SERVICE` or `SERVICE.NAMESPACE.svc.cluster.local`.
fn check_name(certificate: &CertificateDer<'_>, name: &ServerName<'_>) -> Result<(), Error> {
    let certificate = ParsedCertificate::try_from(certificate)?;
    let full = format!("{}.cluster.local", name.to_str());
    let labels: Vec<&str> = full.split('.').collect();
    let parts = (0..2).flat_map(|from| (from + 1..=labels.len()).map(move |to| from..to));
    let mut forms = parts.filter_map(|part| ServerName::try_from(labels[part].join(".")).ok());
    match forms.any(|form| verify_server_name(&certificate, &form).is_ok()) {
        true => Ok(()),
        false => verify_server_name(&certificate, name),
    }
}

#[derive(Debug, Default)]
struct AnyServer {
    checks_name: bool,
}

impl Trust for AnyServer {
    const CHECKS_SIGNATURES: bool = false;

    fn judge(&self, presented: &Presented<'_>) -> Result<(), Error> {
        if self.checks_name { check_name(presented.certificate, presented.name) } else { Ok(()) }
    }
}
