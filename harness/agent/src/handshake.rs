//! `agent handshake`: finds out which TLS versions a server accepts for a host name, and which certificate it presents.
//!
//! rustls completes a handshake for TLS 1.2 and 1.3. It does not implement older versions: for those the client sends a
//! `ClientHello` and reads the version of the `ServerHello`.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, bail};
use clap::Args;
use gauntlet_recording::ingress_probe::Handshakes;
use rustls::pki_types::ServerName;
use rustls::version::{TLS12, TLS13};
use rustls::{AlertDescription, Error, SupportedProtocolVersion};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_rustls::TlsConnector;

use crate::client::connection::accepting_any;

/// The timeout for all handshakes together.
const TIMEOUT: Duration = Duration::from_secs(20);

/// Codes from RFC 4346. `ALERT` and `HANDSHAKE` are types of records, `SERVER_HELLO` is a type of handshake message,
/// and the last two are alerts.
const ALERT: u8 = 21;
const HANDSHAKE: u8 = 22;
const SERVER_HELLO: u8 = 2;
const HANDSHAKE_FAILURE: u8 = 40;
const PROTOCOL_VERSION: u8 = 70;

#[derive(Args)]
pub struct HandshakeArgs {
    /// The server name to ask for (SNI).
    pub host: String,
    /// Address to connect to.
    #[arg(long, value_name = "ADDRESS:PORT")]
    pub at: SocketAddr,
}

/// Tries TLS 1.0 to 1.3.
///
/// # Errors
/// A handshake failed for a reason other than an unsupported version.
pub async fn handshakes(args: &HandshakeArgs) -> Result<Handshakes> {
    timeout(TIMEOUT, each_version(args)).await.context("no answer to a TLS handshake")?
}

async fn each_version(args: &HandshakeArgs) -> Result<Handshakes> {
    let mut found = Handshakes::default();
    for (name, minor) in [("TLSv1", 1), ("TLSv1.1", 2)] {
        if accepts_old(args, minor).await.with_context(|| format!("the {name} handshake failed"))? {
            found.versions.push(name.to_owned());
        }
    }
    for (name, version) in [("TLSv1.2", &TLS12), ("TLSv1.3", &TLS13)] {
        let presented = complete(args, version).await.with_context(|| format!("the {name} handshake failed"))?;
        if presented.is_some() {
            found.versions.push(name.to_owned());
            found.certificate = presented;
        }
    }
    Ok(found)
}

/// Completes a handshake with this TLS version. Returns the server's certificate, or `None` if the server refuses the
/// version.
async fn complete(args: &HandshakeArgs, version: &'static SupportedProtocolVersion) -> Result<Option<Vec<u8>>> {
    let name = ServerName::try_from(args.host.clone())?;
    let stream = TcpStream::connect(args.at).await?;
    match TlsConnector::from(Arc::new(accepting_any(version))).connect(name, stream).await {
        Ok(stream) => {
            let chain = stream.get_ref().1.peer_certificates().unwrap_or_default();
            Ok(Some(chain.first().context("the server has no certificate")?.to_vec()))
        }
        Err(error)
            if error.get_ref().and_then(|cause| cause.downcast_ref::<Error>()).is_some_and(is_version_refused) =>
        {
            Ok(None)
        }
        Err(error) => Err(error.into()),
    }
}

/// Whether the error means that the server refused the version, or chose an older one.
fn is_version_refused(error: &Error) -> bool {
    matches!(error, Error::AlertReceived(AlertDescription::ProtocolVersion) | Error::PeerIncompatible(_))
}

/// Whether the server accepts an old TLS version. `minor` is the minor version on the wire: 1 for TLS 1.0, 2 for TLS
/// 1.1.
async fn accepts_old(args: &HandshakeArgs, minor: u8) -> Result<bool> {
    let mut stream = TcpStream::connect(args.at).await?;
    stream.write_all(&client_hello(&args.host, minor)?).await?;
    let mut header = [0_u8; 5];
    stream.read_exact(&mut header).await?;
    let mut record = vec![0_u8; usize::from(u16::from_be_bytes([header[3], header[4]]))];
    stream.read_exact(&mut record).await?;
    is_accepted(header[0], &record, minor)
}

/// Decides from the server's first TLS record whether it accepts the version. A lack of a common cipher also counts as
/// a refusal: an Ed25519 certificate, for example, needs TLS 1.2. Any other alert is an error, since it says nothing
/// about the version.
fn is_accepted(kind: u8, record: &[u8], minor: u8) -> Result<bool> {
    match (kind, record) {
        (HANDSHAKE, [SERVER_HELLO, _, _, _, 3, chosen, ..]) => Ok(*chosen == minor),
        (ALERT, [_, HANDSHAKE_FAILURE | PROTOCOL_VERSION]) => Ok(false),
        (ALERT, [_, alert]) => bail!("the server sent alert {alert}"),
        _ => bail!("the answer is not TLS"),
    }
}

/// Builds a TLS record with a `ClientHello` that offers ciphers for both RSA and ECDSA certificates.
fn client_hello(host: &str, minor: u8) -> Result<Vec<u8>> {
    // ECDHE_ECDSA, ECDHE_RSA and RSA, each with AES_128_CBC_SHA.
    let ciphers = length_prefixed(&[], &[0xc0, 0x09, 0xc0, 0x13, 0x00, 0x2f])?;
    let server_name = length_prefixed(&[0, 0], &length_prefixed(&[], &length_prefixed(&[0], host.as_bytes())?)?)?;
    // P-256 and P-384.
    let groups = length_prefixed(&[0, 10], &length_prefixed(&[], &[0, 23, 0, 24])?)?;
    let extensions = length_prefixed(&[], &[server_name, groups].concat())?;
    // The version, the random bytes, no session, the ciphers, no compression.
    let hello = [vec![3, minor], vec![7; 32], vec![0], ciphers, vec![1, 0], extensions].concat();
    // `[1, 0]` is the message type `ClientHello`, followed by the high byte of the message's three-byte length.
    length_prefixed(&[HANDSHAKE, 3, 1], &length_prefixed(&[1, 0], &hello)?)
}

/// Concatenates `prefix`, the length of `content` in two bytes, and `content`.
fn length_prefixed(prefix: &[u8], content: &[u8]) -> Result<Vec<u8>> {
    let length = u16::try_from(content.len())?.to_be_bytes();
    Ok([prefix, length.as_slice(), content].concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_alert_about_version_or_ciphers_or_an_older_version_is_a_refusal() {
        for (kind, record, expected) in [
            (HANDSHAKE, vec![SERVER_HELLO, 0, 0, 70, 3, 2, 9], Some(true)),
            (HANDSHAKE, vec![SERVER_HELLO, 0, 0, 70, 3, 1, 9], Some(false)),
            (ALERT, vec![2, PROTOCOL_VERSION], Some(false)),
            (ALERT, vec![2, HANDSHAKE_FAILURE], Some(false)),
            (ALERT, vec![2, 80], None),
            (b'H', vec![], None),
        ] {
            assert_eq!(is_accepted(kind, &record, 2).ok(), expected, "{kind} {record:?}");
        }
    }

    #[test]
    fn a_client_hello_has_the_version_and_the_host() {
        let hello = client_hello("shop.example", 2).unwrap();
        assert_eq!(hello[..11], [HANDSHAKE, 3, 1, 0, 82, 1, 0, 0, 78, 3, 2]);
        assert_eq!(hello.len(), 87);
        assert!(hello.windows(12).any(|part| part == b"shop.example"));
    }
}
