//! Connections to Services: URL to address mapping, client TLS, and detection of refused connections.

use std::collections::HashMap;
use std::error::Error as StdError;
use std::io::{self, ErrorKind};
use std::net::{IpAddr, SocketAddr};
use std::sync::Arc;

use anyhow::Chain;
use embedded_transfer::trust::{self, Presented, Trust};
use gauntlet_manifests::certificate::ServerCertificate;
use gauntlet_model::contract::objective::is_over_tls;
use http::{Extensions, Uri};
use hyper_util::client::legacy::{self, connect::HttpInfo};
use hyper_util::rt::TokioIo;
use rustls::client::{Resumption, verify_server_cert_signed_by_trust_anchor, verify_server_name};
use rustls::crypto::WebPkiSupportedAlgorithms;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use rustls::server::ParsedCertificate;
use rustls::{CertificateError, ClientConfig, Error, OtherError, RootCertStore, SupportedProtocolVersion};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;
use tokio_rustls::client::TlsStream;
use tokio_util::either::Either;
use tonic::transport::{Channel, Endpoint};

use super::config::ServiceConfig;
use super::wrong_answer::{WrongAnswer, is_wrong_answer};

/// ALPN protocol ids.
pub const HTTP1: &str = "http/1.1";
pub const HTTP2: &str = "h2";

pub type Connection = Either<TcpStream, TlsStream<TcpStream>>;

/// The host of a URL.
pub fn host(url: &str) -> Option<&str> {
    authority(url).split(':').next()
}

/// `HOST:PORT` of a URL, with `address` in place of the host if it is given.
pub fn address_of(url: &str, address: Option<IpAddr>) -> String {
    let default_port = if is_over_tls(url) { "443" } else { "80" };
    let (host, port) = authority(url).rsplit_once(':').unwrap_or((authority(url), default_port));
    let known = address.zip(port.parse().ok());
    known.map_or_else(|| format!("{host}:{port}"), |(address, port)| SocketAddr::new(address, port).to_string())
}

fn authority(url: &str) -> &str {
    url.split("://").nth(1).unwrap_or(url).split('/').next().unwrap_or_default()
}

/// The root cause of an error. The errors that wrap it add nothing but the address.
pub fn innermost(error: &dyn StdError) -> String {
    let mut error = error;
    while let Some(source) = error.source() {
        error = source;
    }
    error.to_string()
}

/// Whether the connection was refused. `RedisError` needs its own test, because its source cannot be downcast to
/// `io::Error`.
pub fn is_refusal<'a>(mut causes: impl Iterator<Item = &'a (dyn StdError + 'static)>) -> bool {
    causes.any(|cause| {
        cause.downcast_ref::<io::Error>().is_some_and(|error| error.kind() == ErrorKind::ConnectionRefused)
            || cause.downcast_ref().is_some_and(redis::RedisError::is_connection_refusal)
    })
}

/// Whether the server definitely did not process an HTTP/2 request. That is so if the connection closed before the
/// request was sent, or if the server sent GOAWAY with `NO_ERROR` and a last stream id below that of the request (RFC
/// 9113, 8.7).
pub fn was_not_processed<'a>(mut causes: impl Iterator<Item = &'a (dyn StdError + 'static)>) -> bool {
    let is_graceful_go_away =
        |error: &h2::Error| error.is_go_away() && error.is_remote() && error.reason() == Some(h2::Reason::NO_ERROR);
    causes.any(|cause| {
        cause.downcast_ref().is_some_and(is_graceful_go_away)
            || cause.downcast_ref().is_some_and(hyper::Error::is_canceled)
    })
}

/// The local address of the connection that `error` reports as reset by the server, if that is what it reports.
pub fn reset_connection(error: &reqwest::Error) -> Option<SocketAddr> {
    let is_reset = |cause: &io::Error| cause.kind() == ErrorKind::ConnectionReset;
    if !Chain::new(error).any(|cause| cause.downcast_ref().is_some_and(is_reset)) {
        return None;
    }
    let connected = Chain::new(error).find_map(|cause| cause.downcast_ref::<legacy::Error>()?.connect_info())?;
    let mut extras = Extensions::new();
    connected.get_extras(&mut extras);
    local_address(&extras)
}

/// The local address of the connection over which the response with these extensions came.
pub fn local_address(extensions: &Extensions) -> Option<SocketAddr> {
    extensions.get().map(HttpInfo::local_addr)
}

/// Like [`innermost`], but returns an error that [`is_refusal`] and [`is_wrong_answer`] still recognize.
pub fn shortened(error: &(dyn StdError + 'static)) -> anyhow::Error {
    let text = innermost(error);
    if is_refusal(Chain::new(error)) {
        return io::Error::new(ErrorKind::ConnectionRefused, text).into();
    }
    if is_wrong_answer(error) {
        return WrongAnswer(text).into();
    }
    anyhow::anyhow!(text)
}

/// The client TLS configuration for a set of Services.
#[derive(Clone, Debug)]
pub struct Tls(ClientConfig);

impl Tls {
    pub fn new(services: &[ServiceConfig]) -> Self {
        let host_and_certificate =
            |service: &ServiceConfig| Some((host(&service.url)?.to_ascii_lowercase(), service.certificate.clone()));
        // Skip entries that accept any certificate, so that they do not replace a stricter entry for the same host.
        let with_certificate = services.iter().filter(|service| service.certificate != ServerCertificate::Any);
        let builder = ClientConfig::builder();
        let algorithms = builder.crypto_provider().signature_verification_algorithms;
        let verifier = trust::verifier(Arc::new(Verifier {
            by_host: with_certificate.filter_map(host_and_certificate).collect(),
            algorithms,
        }));
        let mut config = builder.dangerous().with_custom_certificate_verifier(verifier).with_no_client_auth();
        // Disable resumption, since a resumed session presents no certificate to check.
        config.resumption = Resumption::disabled();
        Self(config)
    }

    /// The configuration with these ALPN protocols, in order of preference.
    pub fn with_alpn(&self, protocols: &[&str]) -> ClientConfig {
        let mut config = self.0.clone();
        config.alpn_protocols = protocols.iter().map(|protocol| protocol.as_bytes().to_vec()).collect();
        config
    }

    /// Connects to a Service, over TLS where its URL says so.
    ///
    /// # Errors
    /// The connection fails, or the server presents the wrong certificate.
    pub async fn connect(&self, service: &ServiceConfig, protocol: &str) -> io::Result<Connection> {
        let stream = TcpStream::connect(address_of(&service.url, service.address)).await?;
        stream.set_nodelay(true)?;
        if !is_over_tls(&service.url) {
            return Ok(Either::Left(stream));
        }
        let name = ServerName::try_from(host(&service.url).unwrap_or_default().to_owned()).map_err(io::Error::other)?;
        let connector = TlsConnector::from(Arc::new(self.with_alpn(&[protocol])));
        Ok(Either::Right(connector.connect(name, stream).await?))
    }

    /// A gRPC channel that connects lazily and reconnects. Requests carry the URL's host even if its address is known,
    /// since proxies route by it.
    ///
    /// # Errors
    /// The URL is invalid.
    pub fn channel(&self, service: &ServiceConfig) -> Result<Channel, tonic::transport::Error> {
        let scheme = if is_over_tls(&service.url) { "https" } else { "http" };
        let origin = Endpoint::from_shared(format!("{scheme}://{}", authority(&service.url)))?.uri().clone();
        // The connector handles TLS itself, since tonic's TLS requires a CA.
        let endpoint = Endpoint::from_shared(format!("http://{}", address_of(&service.url, service.address)))?;
        let tls = self.clone();
        let service = service.clone();
        let connector = tower::service_fn(move |_: Uri| {
            let tls = tls.clone();
            let service = service.clone();
            async move { tls.connect(&service, HTTP2).await.map(TokioIo::new) }
        });
        Ok(endpoint.origin(origin).connect_with_connector_lazy(connector))
    }
}

/// A client configuration for one TLS version that accepts any certificate.
pub fn accepting_any(version: &'static SupportedProtocolVersion) -> ClientConfig {
    let builder = ClientConfig::builder_with_protocol_versions(&[version]);
    let algorithms = builder.crypto_provider().signature_verification_algorithms;
    let verifier = trust::verifier(Arc::new(Verifier { by_host: HashMap::new(), algorithms }));
    builder.dangerous().with_custom_certificate_verifier(verifier).with_no_client_auth()
}

/// Checks a server's certificate against the [`ServerCertificate`] that is configured for its host. The issuer is not
/// verified.
#[derive(Debug)]
struct Verifier {
    /// The expected certificates, by lowercase host name. A host without an entry may present any certificate.
    by_host: HashMap<String, ServerCertificate>,
    algorithms: WebPkiSupportedAlgorithms,
}

impl Verifier {
    fn check(
        &self,
        presented: &CertificateDer<'_>,
        expected: &ServerCertificate,
        name: &ServerName<'_>,
        now: UnixTime,
    ) -> Result<(), Error> {
        if let ServerCertificate::OneOf(known) = expected {
            let is_presented = |pem: &String| {
                CertificateDer::from_pem_slice(pem.as_bytes()).is_ok_and(|certificate| certificate == *presented)
            };
            if !known.iter().any(is_presented) {
                return Err(certificate_error(
                    "the certificate is not that of the Secret which the deployment names for this host",
                ));
            }
        }
        let certificate = ParsedCertificate::try_from(presented)?;
        verify_server_name(&certificate, name)?;
        // This call only checks the validity period. Without trust anchors it always fails, but it reports an expired
        // or not yet valid certificate before it reports an unknown issuer.
        let no_roots = RootCertStore::empty();
        match verify_server_cert_signed_by_trust_anchor(&certificate, &no_roots, &[], now, self.algorithms.all) {
            Err(Error::InvalidCertificate(
                error @ (CertificateError::Expired
                | CertificateError::ExpiredContext { .. }
                | CertificateError::NotValidYet
                | CertificateError::NotValidYetContext { .. }),
            )) => Err(error.into()),
            _ => Ok(()),
        }
    }
}

fn certificate_error(text: &str) -> Error {
    Error::Other(OtherError(Arc::from(Box::<dyn StdError + Send + Sync>::from(text))))
}

impl Trust for Verifier {
    fn judge(&self, presented: &Presented<'_>) -> Result<(), Error> {
        let expected = self.by_host.get(&presented.name.to_str().to_ascii_lowercase());
        expected.map_or(Ok(()), |expected| self.check(presented.certificate, expected, presented.name, presented.now))
    }
}

#[cfg(test)]
#[path = "connection_tests.rs"]
mod tests;
