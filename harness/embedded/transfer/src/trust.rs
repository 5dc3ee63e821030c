//! TLS for clients that have a rule of their own for the certificates of servers.

use rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use rustls::crypto::{WebPkiSupportedAlgorithms, ring, verify_tls12_signature, verify_tls13_signature};
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::{DigitallySignedStruct, Error, SignatureScheme};
use std::fmt::Debug;
use std::sync::Arc;

/// What a server has presented in a handshake.
pub struct Presented<'a> {
    pub certificate: &'a CertificateDer<'a>,
    pub intermediates: &'a [CertificateDer<'a>],
    /// The name that the client has asked for.
    pub name: &'a ServerName<'a>,
    pub now: UnixTime,
}

/// Which servers a client trusts.
pub trait Trust: Debug + Send + Sync + 'static {
    /// Whether the server must prove that it has the private key of its certificate. This check fails for a certificate
    /// that cannot be parsed.
    const CHECKS_SIGNATURES: bool = true;

    /// # Errors
    /// The server is not trusted, which ends the handshake.
    fn judge(&self, presented: &Presented<'_>) -> Result<(), Error>;
}

/// Wraps `trust` in a certificate verifier for rustls.
pub fn verifier(trust: Arc<impl Trust>) -> Arc<dyn ServerCertVerifier> {
    Arc::new(Verifier { trust, algorithms: ring::default_provider().signature_verification_algorithms })
}

#[derive(Debug)]
struct Verifier<T> {
    trust: Arc<T>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl<T: Trust> ServerCertVerifier for Verifier<T> {
    fn verify_server_cert(
        &self,
        certificate: &CertificateDer<'_>,
        intermediates: &[CertificateDer<'_>],
        name: &ServerName<'_>,
        _: &[u8],
        now: UnixTime,
    ) -> Result<ServerCertVerified, Error> {
        self.trust.judge(&Presented { certificate, intermediates, name, now })?;
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        match T::CHECKS_SIGNATURES {
            true => verify_tls12_signature(message, certificate, signature, &self.algorithms),
            false => Ok(HandshakeSignatureValid::assertion()),
        }
    }

    fn verify_tls13_signature(
        &self,
        message: &[u8],
        certificate: &CertificateDer<'_>,
        signature: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, Error> {
        match T::CHECKS_SIGNATURES {
            true => verify_tls13_signature(message, certificate, signature, &self.algorithms),
            false => Ok(HandshakeSignatureValid::assertion()),
        }
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        self.algorithms.supported_schemes()
    }
}
