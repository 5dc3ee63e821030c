//! TLS without certificate verification: probes check that a server responds, not its identity.

use std::sync::Arc;

use embedded_transfer::trust::{self, Presented, Trust};
use rustls::ClientConfig;
use rustls::pki_types::ServerName;
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;

pub async fn connect(stream: TcpStream, host: &str) -> Result<TlsStream<TcpStream>, String> {
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let config = ClientConfig::builder_with_provider(provider)
        .with_safe_default_protocol_versions()
        .map_err(|error| error.to_string())?
        .dangerous()
        .with_custom_certificate_verifier(trust::verifier(Arc::new(AnyServer)))
        .with_no_client_auth();
    let name = ServerName::try_from(host.to_owned()).map_err(|error| error.to_string())?;
    TlsConnector::from(Arc::new(config))
        .connect(name, stream)
        .await
        .map_err(|error| format!("remote error: tls: {error}"))
}

#[derive(Debug)]
struct AnyServer;

impl Trust for AnyServer {
    // Checking a signature parses the certificate, and rustls refuses those of X.509 version 1.
    const CHECKS_SIGNATURES: bool = false;

    fn judge(&self, _: &Presented<'_>) -> Result<(), rustls::Error> {
        Ok(())
    }
}
