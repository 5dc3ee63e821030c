//! A listener that accepts both TLS and plaintext, detected from the client's first byte.

use std::io;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use axum::serve::Listener;
use rcgen::{CertifiedKey, KeyPair};
use rustls::ServerConfig;
use rustls::pki_types::PrivatePkcs8KeyDer;
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::mpsc::{self, Receiver, Sender};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::server::TlsStream;
use tokio_util::either::Either;

use crate::lifecycle::LastClient;

/// The first byte of a TLS handshake.
const HANDSHAKE: u8 = 0x16;

/// Delay after an accept error, such as too many open files.
const PAUSE: Duration = Duration::from_millis(100);

type Connection = Either<TcpStream, TlsStream<TcpStream>>;

/// A listener that yields each connection once its first byte has arrived. A connection that sends nothing, such as a
/// TCP probe, does not block the others.
pub struct TlsOrPlain {
    address: SocketAddr,
    ready: Receiver<(Connection, SocketAddr)>,
}

impl TlsOrPlain {
    /// Uses a new self-signed certificate.
    ///
    /// # Errors
    /// The certificate could not be generated, or the listener has no address.
    pub fn new(listener: TcpListener, last_client: LastClient) -> Result<Self> {
        let certified = rcgen::generate_simple_self_signed(["localhost".to_owned()]).context("no certificate")?;
        Self::with_certificate(&certified, listener, last_client)
    }

    /// Uses the given certificate.
    ///
    /// # Errors
    /// The certificate cannot be used, or the listener has no address.
    pub fn with_certificate(
        certified: &CertifiedKey<KeyPair>,
        listener: TcpListener,
        last_client: LastClient,
    ) -> Result<Self> {
        let key = PrivatePkcs8KeyDer::from(certified.signing_key.serialize_der()).into();
        let config =
            ServerConfig::builder().with_no_client_auth().with_single_cert(vec![certified.cert.der().clone()], key);
        let mut config = config.context("the certificate cannot be used")?;
        config.alpn_protocols = vec![b"h2".to_vec(), b"http/1.1".to_vec()];
        Self::with_config(config, listener, last_client)
    }

    /// # Errors
    /// The listener has no address.
    pub fn with_config(config: ServerConfig, listener: TcpListener, last_client: LastClient) -> Result<Self> {
        let (accepted, ready) = mpsc::channel(1);
        let address = listener.local_addr()?;
        tokio::spawn(accept(listener, TlsAcceptor::from(Arc::new(config)), accepted, last_client));
        Ok(Self { address, ready })
    }
}

/// Accepts connections until the receiver is dropped.
async fn accept(
    listener: TcpListener,
    tls: TlsAcceptor,
    accepted: Sender<(Connection, SocketAddr)>,
    last_client: LastClient,
) {
    loop {
        let next = tokio::select! {
            next = listener.accept() => next,
            () = accepted.closed() => return,
        };
        let Ok((stream, from)) = next else {
            tokio::time::sleep(PAUSE).await;
            continue;
        };
        last_client.arrived();
        let tls = tls.clone();
        let accepted = accepted.clone();
        tokio::spawn(async move {
            if let Ok(Some(connection)) = begin(stream, tls).await {
                // Fails only if the receiver was dropped.
                let _ = accepted.send((connection, from)).await;
            }
        });
    }
}

/// Detects the protocol and does the TLS handshake. `None` if the client closes without sending anything.
async fn begin(stream: TcpStream, tls: TlsAcceptor) -> io::Result<Option<Connection>> {
    let mut first = [0];
    Ok(match stream.peek(&mut first).await? {
        0 => None,
        _ if first[0] == HANDSHAKE => Some(Either::Right(tls.accept(stream).await?)),
        _ => Some(Either::Left(stream)),
    })
}

impl Listener for TlsOrPlain {
    type Io = Connection;
    type Addr = SocketAddr;

    async fn accept(&mut self) -> (Connection, SocketAddr) {
        match self.ready.recv().await {
            Some(client) => client,
            // This cannot happen: the accept task keeps its sender until this receiver is dropped.
            None => std::future::pending().await,
        }
    }

    fn local_addr(&self) -> io::Result<SocketAddr> {
        Ok(self.address)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{http_client, http_server, listener};
    use tokio_util::sync::CancellationToken;

    #[tokio::test]
    async fn clients_are_answered_over_tls_and_without() {
        // Install the TLS provider, as every agent command does at startup.
        let _ = rustls::crypto::ring::default_provider().install_default();
        let bound = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = bound.local_addr().unwrap();
        let stop = CancellationToken::new();
        let served = tokio::spawn(http_server::serve(
            TlsOrPlain::new(bound, LastClient::default()).unwrap(),
            listener::router(),
            stop.clone(),
        ));
        // A silent connection must not block other clients.
        let _silent = TcpStream::connect(address).await.unwrap();
        let client = http_client::plain(|builder| builder.tls_danger_accept_invalid_certs(true)).unwrap();
        for scheme in ["http", "https"] {
            let answer = client.get(format!("{scheme}://{address}/")).send().await.unwrap();
            assert!(answer.status().is_success(), "{scheme}");
        }
        drop(client);
        stop.cancel();
        served.await.unwrap().unwrap();
        assert!(TcpStream::connect(address).await.is_err());
    }
}
