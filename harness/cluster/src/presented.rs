//! Reads the TLS certificates that a pod presents on a port. The handshake is aborted as soon as the certificates
//! arrive, so no client certificate is needed.

use crate::access::Access;
use crate::forward::{self, Port};
use embedded_transfer::trust::{self, Presented, Trust};
use rustls::ClientConfig;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName};
use std::io;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncReadExt, AsyncWrite, AsyncWriteExt};
use tokio_rustls::TlsConnector;
use x509_parser::extensions::GeneralName;

/// The timeout for a handshake. A server that speaks another protocol may never answer.
const ANSWERS_WITHIN: Duration = Duration::from_secs(3);

/// PostgreSQL's `SSLRequest`: its length and its code.
const SSL_REQUEST: [u8; 8] = [0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f];

/// Certificates in DER, the server's own first.
pub type Chain = Vec<Vec<u8>>;

/// The plain-text exchange that a protocol requires before the TLS handshake.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum TlsPreamble {
    Nothing,
    /// The server first sends one line, as NATS does.
    Greeting,
    /// The client asks for TLS and the server agrees, as in PostgreSQL.
    Request,
}

/// The certificates in a PEM file; empty if any part of the file is invalid.
pub fn chain_in(pem: &[u8]) -> Chain {
    let found: Result<Chain, _> =
        CertificateDer::pem_slice_iter(pem).map(|parsed| parsed.map(|certificate| certificate.to_vec())).collect();
    found.unwrap_or_default()
}

/// A host name that the certificate covers, for servers that select their certificate by SNI.
pub fn host_of(certificate: &[u8]) -> Option<String> {
    let (_, parsed) = x509_parser::parse_x509_certificate(certificate).ok()?;
    parsed.subject_alternative_name().ok()??.value.general_names.iter().find_map(|name| match name {
        GeneralName::DNSName(name) => Some(name.replace('*', "any")),
        _ => None,
    })
}

/// Finds out which preamble a port needs before TLS, and which certificates it presents to clients of `host`. `None` if
/// no preamble leads to a certificate.
///
/// # Errors
/// The port could not be forwarded.
pub async fn discover(access: &Access, port: Port<'_>, host: &str) -> Result<Option<(TlsPreamble, Chain)>, String> {
    for preamble in [TlsPreamble::Nothing, TlsPreamble::Request, TlsPreamble::Greeting] {
        if let Some(chain) = chain(access, port, preamble, host).await? {
            return Ok(Some((preamble, chain)));
        }
    }
    Ok(None)
}

/// The certificates that a port presents to clients of `host`; `None` if it presents none after this preamble.
pub async fn chain(
    access: &Access,
    port: Port<'_>,
    preamble: TlsPreamble,
    host: &str,
) -> Result<Option<Chain>, String> {
    let (stream, node_error) = forward::connect(access, port).await.map_err(|interrupted| interrupted.why())?;
    let recorder = Arc::new(CertificateRecorder::default());
    tokio::select! {
        // The handshake always fails, because the recorder accepts no certificate.
        _ = tokio::time::timeout(ANSWERS_WITHIN, handshake(stream, preamble, host, recorder.clone())) => {}
        Some(_) = node_error => {}
    }
    Ok(recorder.0.get().cloned())
}

async fn handshake(
    mut stream: impl AsyncRead + AsyncWrite + Unpin,
    preamble: TlsPreamble,
    host: &str,
    recorder: Arc<CertificateRecorder>,
) -> io::Result<()> {
    match preamble {
        TlsPreamble::Nothing => {}
        TlsPreamble::Greeting => while stream.read_u8().await? != b'\n' {},
        TlsPreamble::Request => {
            stream.write_all(&SSL_REQUEST).await?;
            if stream.read_u8().await? != b'S' {
                return Ok(());
            }
        }
    }
    let builder = ClientConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()));
    let builder = builder.with_safe_default_protocol_versions().map_err(io::Error::other)?;
    let configuration =
        builder.dangerous().with_custom_certificate_verifier(trust::verifier(recorder)).with_no_client_auth();
    let name = ServerName::try_from(host.to_owned()).map_err(io::Error::other)?;
    TlsConnector::from(Arc::new(configuration)).connect(name, stream).await.map(drop)
}

/// A TLS verifier that records the server's certificates, and then rejects them.
#[derive(Debug, Default)]
struct CertificateRecorder(OnceLock<Chain>);

impl Trust for CertificateRecorder {
    fn judge(&self, presented: &Presented<'_>) -> Result<(), rustls::Error> {
        let chain = std::iter::once(presented.certificate).chain(presented.intermediates);
        self.0.get_or_init(|| chain.map(|certificate| certificate.to_vec()).collect());
        Err(rustls::Error::HandshakeNotComplete)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustls::ServerConfig;
    use rustls::pki_types::PrivateKeyDer;
    use tokio_rustls::TlsAcceptor;

    #[tokio::test]
    async fn the_certificate_is_seen_after_each_opening() {
        let pem = crate::tls::self_signed("*.shop.test").unwrap();
        let expected = chain_in(pem.as_bytes());
        assert_eq!(host_of(&expected[0]).as_deref(), Some("any.shop.test"));
        let builder = ServerConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()));
        let builder = builder.with_safe_default_protocol_versions().unwrap().with_no_client_auth();
        let key = PrivateKeyDer::from_pem_slice(pem.as_bytes()).unwrap();
        let acceptor =
            TlsAcceptor::from(Arc::new(builder.with_single_cert(vec![expected[0].clone().into()], key).unwrap()));
        for (preamble, request, answer) in [
            (TlsPreamble::Nothing, 0, ""),
            (TlsPreamble::Greeting, 0, "INFO {}\r\n"),
            (TlsPreamble::Request, SSL_REQUEST.len(), "S"),
        ] {
            let (client, mut server) = tokio::io::duplex(1 << 16);
            let recorder = Arc::new(CertificateRecorder::default());
            let serve = async {
                server.read_exact(&mut vec![0; request]).await.unwrap();
                server.write_all(answer.as_bytes()).await.unwrap();
                acceptor.accept(server).await.is_ok()
            };
            let (is_complete, _) = tokio::join!(serve, handshake(client, preamble, "any.shop.test", recorder.clone()));
            assert_eq!((recorder.0.get(), is_complete), (Some(&expected), false), "{preamble:?}");
        }
    }
}
