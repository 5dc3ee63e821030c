//! A server certificate verifier that checks the issuer but not the host name, and keeps the certificate.

use rustls::client::WebPkiServerVerifier;
use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{CertificateError, DigitallySignedStruct, SignatureScheme};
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

impl ServerCertVerifier for AnyName {
    fn verify_server_cert(
        &self,
        end_entity: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        server_name: &ServerName<'_>,
        ocsp_response: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        self.presented.get_or_init(|| end_entity.to_vec());
        match self.inner.verify_server_cert(end_entity, intermediates, server_name, ocsp_response, now) {
            // The inner verifier checks names last.
            Err(rustls::Error::InvalidCertificate(
                CertificateError::NotValidForName | CertificateError::NotValidForNameContext { .. },
            )) => Ok(ServerCertVerified::assertion()),
            verified => verified,
        }
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.inner.verify_tls12_signature(message, certificate, signature)
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        self.inner.verify_tls13_signature(message, certificate, signature)
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.inner.supported_verify_schemes()
    }
}
