//! Test clients for a port that must enforce mutual TLS: one with a valid certificate, and several that must be
//! refused. They connect through port forwarding as in [`forward`], so the keys stay in this process and no
//! NetworkPolicy applies.

mod names;
mod protocol;

pub use protocol::{Protocol, Response};

use crate::access::{Access, retry};
use crate::forward::{self, Port};
use crate::tls;
use embedded_transfer::trust;
use gauntlet_core::Error;
use gauntlet_core::contract::prerequisites::TlsKey;
use gauntlet_core::error::WithContext;
use k8s_openapi::api::core::v1::Secret;
use kube::Api;
use names::AnyName;
use rustls::client::danger::ServerCertVerifier;
use rustls::client::{Resumption, WebPkiServerVerifier};
use rustls::pki_types::pem::{self, PemObject};
use rustls::pki_types::{CertificateDer, PrivateKeyDer, ServerName};
use rustls::{CertificateError, ClientConfig, RootCertStore};
use std::io;
use std::sync::Arc;
use std::time::Duration;
use tokio::io::{AsyncRead, AsyncWrite};
use tokio_rustls::TlsConnector;

/// Servers answer or refuse at once; those that wait for TLS to begin give up after a few seconds.
const ANSWERS_WITHIN: Duration = Duration::from_secs(10);

/// The credentials that a client presents.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Credentials {
    /// No TLS at all.
    PlainText,
    NoCertificate,
    /// A certificate that another authority signed.
    OtherAuthority,
    /// The right certificate, but expired.
    Expired,
    RightCertificate,
}

/// The result of a connection attempt.
#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Reply {
    Answered,
    /// The connection closed without a response, with this error.
    Refused(String),
    /// The client rejected the server's certificate, for this reason.
    ServerNotTrusted(String),
    /// The server's certificate does not cover the host name, but is otherwise valid.
    NameNotCovered {
        /// The certificate's names, as rustls formats them.
        presented: Vec<String>,
    },
    /// The connection stayed open, and no answer came.
    Silent,
}

/// The parameters of a connection attempt.
#[derive(Debug, Clone, Copy)]
pub struct Attempt<'a> {
    pub protocol: Protocol,
    pub credentials: Credentials,
    /// The server's host name.
    pub host: &'a str,
    /// Whether the server's certificate must cover that name. Its issuer and validity period are always verified.
    pub verifies_name: bool,
}

/// A certificate chain and its key, in PEM.
#[derive(Clone, Copy)]
pub struct Identity<'a> {
    pub certificate: &'a [u8],
    pub key: &'a [u8],
}

/// TLS client configurations for one store, for each of the [`Credentials`].
#[derive(Clone)]
pub struct Clients {
    verifier: Arc<WebPkiServerVerifier>,
    verifying_names: Configurations,
    any_name: Configurations,
}

#[derive(Clone)]
struct Configurations {
    no_certificate: Arc<ClientConfig>,
    other_authority: Arc<ClientConfig>,
    expired: Option<Arc<ClientConfig>>,
    right_certificate: Arc<ClientConfig>,
}

impl Clients {
    /// Builds clients from the Secret's certificate, key and CA. Includes a client with an expired certificate if this
    /// process signed the Secret's certificate.
    ///
    /// # Errors
    /// The secret cannot be read, or lacks one of them.
    pub async fn from_secret(access: &Access, namespace: &str, name: &str) -> Result<Self, Error> {
        let doing = || format!("cannot use the client certificate in secret {namespace}/{name}");
        let secrets: Api<Secret> = Api::namespaced(access.client.clone(), namespace);
        let data = secrets.get(name).await.with_context(doing)?.data.unwrap_or_default();
        let value = |key: TlsKey| data.get(key.name()).map(|value| value.0.as_slice()).unwrap_or_default();
        let right = Identity { certificate: value(TlsKey::Certificate), key: value(TlsKey::PrivateKey) };
        let expired = access.signers.expired(&String::from_utf8_lossy(right.certificate))?;
        let expired = expired.as_ref().map(|data| {
            let value = |key: TlsKey| data.get(key.name()).map(String::as_bytes).unwrap_or_default();
            Identity { certificate: value(TlsKey::Certificate), key: value(TlsKey::PrivateKey) }
        });
        Self::new(value(TlsKey::Authority), right, expired).with_context(doing)
    }

    /// Builds clients from the server's CA in PEM and the client identities.
    ///
    /// # Errors
    /// An input is not valid PEM, or a certificate and key cannot be used together.
    pub fn new(authority: &[u8], right: Identity<'_>, expired: Option<Identity<'_>>) -> Result<Self, Unusable> {
        let mut roots = RootCertStore::empty();
        for certificate in certificates(authority)? {
            roots.add(certificate)?;
        }
        let (certificate, key) = tls::client_of_other_authority()?;
        let other = Identity { certificate: certificate.as_bytes(), key: key.as_bytes() };
        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let verifier = WebPkiServerVerifier::builder_with_provider(Arc::new(roots), provider).build()?;
        let configurations = |verifier: Arc<dyn ServerCertVerifier>| {
            Ok::<_, Unusable>(Configurations {
                no_certificate: configuration(&verifier, None)?,
                other_authority: configuration(&verifier, Some(other))?,
                expired: expired.map(|expired| configuration(&verifier, Some(expired))).transpose()?,
                right_certificate: configuration(&verifier, Some(right))?,
            })
        };
        let any_name = configurations(trust::verifier(Arc::new(AnyName::new(verifier.clone()))))?;
        let verifying_names = configurations(verifier.clone())?;
        Ok(Self { verifier, verifying_names, any_name })
    }

    /// Whether there is a client with an expired certificate.
    pub fn have_expired(&self) -> bool {
        self.any_name.expired.is_some()
    }

    /// Makes a connection attempt. A broken connection looks like one that the server closed, so a refusal is retried
    /// once.
    ///
    /// # Errors
    /// The port could not be forwarded, or no client has such credentials.
    pub async fn probe(&self, access: &Access, port: Port<'_>, attempt: Attempt<'_>) -> Result<Reply, String> {
        match self.probe_once(access, port, attempt).await? {
            Reply::Refused(_) => self.probe_once(access, port, attempt).await,
            reply => Ok(reply),
        }
    }

    /// The length of the validity period of the certificate that a port presents to `host`'s clients, trusted or not.
    ///
    /// # Errors
    /// The port could not be forwarded, or presented no certificate.
    pub async fn lifetime(
        &self,
        access: &Access,
        port: Port<'_>,
        protocol: Protocol,
        host: &str,
    ) -> Result<Duration, String> {
        let (clients, verifier) = self.with_own_verifier();
        let attempt = Attempt { protocol, credentials: Credentials::RightCertificate, host, verifies_name: false };
        let reply = clients.probe(access, port, attempt).await;
        verifier.lifetime().ok_or_else(|| match reply {
            Ok(Reply::Refused(why) | Reply::ServerNotTrusted(why)) | Err(why) => why,
            Ok(_) => "no certificate was presented".to_owned(),
        })
    }

    /// A copy in which the client with the right certificate has a verifier that has seen no server yet.
    fn with_own_verifier(&self) -> (Self, Arc<AnyName>) {
        let mut clients = self.clone();
        let verifier = Arc::new(AnyName::new(self.verifier.clone()));
        let configuration: &mut ClientConfig = Arc::make_mut(&mut clients.any_name.right_certificate);
        configuration.dangerous().set_certificate_verifier(trust::verifier(verifier.clone()));
        (clients, verifier)
    }

    async fn probe_once(&self, access: &Access, port: Port<'_>, attempt: Attempt<'_>) -> Result<Reply, String> {
        let connecting = retry::over_broken_streams(&access.retry_stats, || forward::connect(access, port));
        let (stream, refusal) = connecting.await?;
        let conversation = self.probe_stream(stream, attempt);
        tokio::select! {
            biased;
            reply = tokio::time::timeout(ANSWERS_WITHIN, conversation) => reply.unwrap_or(Ok(Reply::Silent)),
            Some(why) = refusal => Ok(Reply::Refused(why.trim().to_owned())),
        }
    }

    /// Makes the attempt over an existing connection. Waits for as long as the server keeps it open.
    ///
    /// # Errors
    /// No client has such credentials.
    pub async fn probe_stream(
        &self,
        stream: impl AsyncRead + AsyncWrite + Unpin,
        attempt: Attempt<'_>,
    ) -> Result<Reply, String> {
        let configurations = if attempt.verifies_name { &self.verifying_names } else { &self.any_name };
        let configuration = match attempt.credentials {
            Credentials::PlainText => None,
            Credentials::NoCertificate => Some(&configurations.no_certificate),
            Credentials::OtherAuthority => Some(&configurations.other_authority),
            Credentials::Expired => {
                Some(configurations.expired.as_ref().ok_or("no client has an expired certificate")?)
            }
            Credentials::RightCertificate => Some(&configurations.right_certificate),
        };
        let answered = match configuration {
            None => attempt.protocol.probe(stream).await,
            Some(configuration) => encrypted(stream, attempt, configuration).await,
        };
        Ok(answered.map_or_else(|error| refused(&error), |()| Reply::Answered))
    }
}

/// The error when clients cannot be built.
pub type Unusable = Box<dyn std::error::Error + Send + Sync>;

fn configuration(
    verifier: &Arc<dyn ServerCertVerifier>,
    identity: Option<Identity<'_>>,
) -> Result<Arc<ClientConfig>, Unusable> {
    let provider = Arc::new(rustls::crypto::ring::default_provider());
    let builder = ClientConfig::builder_with_provider(provider).with_safe_default_protocol_versions()?;
    let builder = builder.dangerous().with_custom_certificate_verifier(verifier.clone());
    let mut configuration = match identity {
        Some(Identity { certificate, key }) => {
            builder.with_client_auth_cert(certificates(certificate)?, PrivateKeyDer::from_pem_slice(key)?)?
        }
        None => builder.with_no_client_auth(),
    };
    // A resumed session presents no certificate.
    configuration.resumption = Resumption::disabled();
    Ok(Arc::new(configuration))
}

/// All certificates of a file, which has at least one.
fn certificates(text: &[u8]) -> Result<Vec<CertificateDer<'static>>, pem::Error> {
    let found = CertificateDer::pem_slice_iter(text).collect::<Result<Vec<_>, _>>()?;
    if found.is_empty() { Err(pem::Error::NoItemsFound) } else { Ok(found) }
}

/// Starts TLS and waits for a response: with TLS 1.3 a client learns only then that its certificate was refused.
async fn encrypted(
    mut stream: impl AsyncRead + AsyncWrite + Unpin,
    attempt: Attempt<'_>,
    configuration: &Arc<ClientConfig>,
) -> io::Result<()> {
    attempt.protocol.greeting(&mut stream).await?;
    let name = ServerName::try_from(attempt.host.to_owned()).map_err(io::Error::other)?;
    let stream = TlsConnector::from(configuration.clone()).connect(name, stream).await?;
    attempt.protocol.probe(stream).await
}

fn refused(error: &io::Error) -> Reply {
    let cause = error.get_ref().and_then(|cause| cause.downcast_ref::<rustls::Error>());
    match cause {
        Some(rustls::Error::InvalidCertificate(CertificateError::NotValidForNameContext { presented, .. })) => {
            Reply::NameNotCovered { presented: presented.clone() }
        }
        Some(rustls::Error::InvalidCertificate(why)) => Reply::ServerNotTrusted(why.to_string()),
        _ if error.kind() == io::ErrorKind::UnexpectedEof => Reply::Refused("the connection was closed".to_owned()),
        _ => Reply::Refused(error.to_string()),
    }
}

#[cfg(test)]
mod tests {
    use super::protocol::line;
    use super::*;
    use Credentials::{Expired, NoCertificate, OtherAuthority, PlainText, RightCertificate};
    use gauntlet_core::contract::prerequisites::{Authority, Certificate};
    use gauntlet_core::yaml;
    use rustls::ServerConfig;
    use rustls::server::WebPkiClientVerifier;
    use std::collections::BTreeMap;
    use tokio::io::AsyncWriteExt;
    use tokio_rustls::TlsAcceptor;

    fn identity(data: &BTreeMap<String, String>) -> Identity<'_> {
        let value = |key: TlsKey| data[key.name()].as_bytes();
        Identity { certificate: value(TlsKey::Certificate), key: value(TlsKey::PrivateKey) }
    }

    /// Clients, and a server for `redis.shop.svc` that may insist on certificates.
    fn both(is_strict: bool) -> (Clients, TlsAcceptor) {
        let authority: Authority = yaml::parse("a", "{name: a, commonName: Shop}").unwrap();
        let certificate =
            "{secret: redis, namespace: shop, authority: a, commonName: redis, dnsNames: [redis.shop.svc],
            usage: [server, client]}";
        let certificate: Certificate = yaml::parse("c", certificate).unwrap();
        let issuer = tls::Issuer::new(&authority).unwrap();
        let issued = issuer.issue(&certificate).unwrap();
        let expired = issuer.issue_expired(&certificate).unwrap();
        let authority = issued[TlsKey::Authority.name()].as_bytes();
        let right = identity(&issued);
        let clients = Clients::new(authority, right, Some(identity(&expired))).unwrap();

        let provider = Arc::new(rustls::crypto::ring::default_provider());
        let mut roots = RootCertStore::empty();
        roots.add(certificates(authority).unwrap().remove(0)).unwrap();
        let verifier = WebPkiClientVerifier::builder_with_provider(roots.into(), provider.clone());
        let verifier = if is_strict { verifier } else { verifier.allow_unauthenticated() }.build().unwrap();
        let builder = ServerConfig::builder_with_provider(provider).with_safe_default_protocol_versions().unwrap();
        let builder = builder.with_client_cert_verifier(verifier);
        let key = PrivateKeyDer::from_pem_slice(right.key).unwrap();
        let config = builder.with_single_cert(certificates(right.certificate).unwrap(), key).unwrap();
        (clients, TlsAcceptor::from(Arc::new(config)))
    }

    async fn reply(is_strict: bool, attempt: Attempt<'_>) -> Reply {
        let (clients, acceptor) = both(is_strict);
        let (client_end, server_end) = tokio::io::duplex(64 * 1024);
        let serving = async {
            let Ok(mut stream) = acceptor.accept(server_end).await else { return };
            if line(&mut stream).await.is_ok() {
                stream.write_all(b"-NOAUTH Authentication required.\r\n").await.unwrap();
                stream.flush().await.unwrap();
            }
        };
        tokio::join!(clients.probe_stream(client_end, attempt), serving).0.unwrap()
    }

    fn attempt(credentials: Credentials) -> Attempt<'static> {
        let response = Response::Line { prefixes: &["-"], refusals: &[] };
        let protocol = Protocol { has_greeting: false, request: b"PING\r\n", response };
        Attempt { protocol, credentials, host: "redis.shop.svc", verifies_name: true }
    }

    #[tokio::test]
    async fn a_strict_server_answers_the_right_certificate_only() {
        assert_eq!(reply(true, attempt(RightCertificate)).await, Reply::Answered);
        for credentials in [PlainText, NoCertificate, OtherAuthority, Expired] {
            let reply = reply(true, attempt(credentials)).await;
            assert!(matches!(reply, Reply::Refused(_)), "{credentials:?}: {reply:?}");
        }
        assert_eq!(reply(false, attempt(NoCertificate)).await, Reply::Answered);
    }

    #[tokio::test]
    async fn the_lifetime_is_that_of_the_certificate_served_even_if_it_is_not_trusted() {
        // Each call has its own authority.
        let (clients, _) = both(true);
        let (_, acceptor) = both(true);
        let (clients, verifier) = clients.with_own_verifier();
        assert_eq!(verifier.lifetime(), None);
        let (client_end, server_end) = tokio::io::duplex(64 * 1024);
        let asking = clients.probe_stream(client_end, Attempt { verifies_name: false, ..attempt(RightCertificate) });
        let (reply, _) = tokio::join!(asking, acceptor.accept(server_end));
        assert!(matches!(reply, Ok(Reply::ServerNotTrusted(_))), "{reply:?}");
        let issued = rcgen::CertificateParams::default();
        let seconds = issued.not_after.unix_timestamp() - issued.not_before.unix_timestamp() + 1;
        assert_eq!(verifier.lifetime(), Some(Duration::from_secs(seconds.unsigned_abs())));
    }

    #[tokio::test]
    async fn host_names_are_checked_only_when_requested() {
        let stranger = Attempt { host: "redis.bank.svc", ..attempt(RightCertificate) };
        let presented = vec!["DnsName(\"redis.shop.svc\")".to_owned()];
        assert_eq!(reply(true, stranger).await, Reply::NameNotCovered { presented });
        assert_eq!(reply(true, Attempt { verifies_name: false, ..stranger }).await, Reply::Answered);
    }
}
