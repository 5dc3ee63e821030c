//! A server certificate verifier that checks the issuer but not the host name, and keeps the certificate.

use embedded_transfer::trust::{Presented, Trust};
use rustls::CertificateError;
use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::ServerCertVerifier;
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// Verifies everything but names.
#[derive(Debug)]
pub(super) struct AnyName {
    inner: Arc<WebPkiServerVerifier>,
    /// The first certificate that a server presented, in DER, whether or not it was trusted.
    presented: OnceLock<Vec<u8>>,
}

impl AnyName {
    pub(super) fn new(inner: Arc<WebPkiServerVerifier>) -> Self {
        Self { inner, presented: OnceLock::new() }
    }

    /// The length of the validity period of the first certificate presented; `None` without a readable one.
    pub(super) fn lifetime(&self) -> Option<Duration> {
        let (_, certificate) = x509_parser::parse_x509_certificate(self.presented.get()?).ok()?;
        let validity = certificate.validity();
        // The period includes its last second (RFC 5280, 4.1.2.5).
        let seconds = validity.not_after.timestamp() - validity.not_before.timestamp() + 1;
        Some(Duration::from_secs(u64::try_from(seconds).unwrap_or_default()))
    }
}

impl Trust for AnyName {
    fn judge(&self, presented: &Presented<'_>) -> Result<(), rustls::Error> {
        let Presented { certificate, intermediates, name, now } = *presented;
        self.presented.get_or_init(|| certificate.to_vec());
        match self.inner.verify_server_cert(certificate, intermediates, name, &[], now) {
            // The inner verifier checks names last.
            Err(rustls::Error::InvalidCertificate(
                CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. },
            )) => Ok(()),
            verified => verified.map(drop),
        }
    }
}
