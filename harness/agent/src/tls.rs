//! Client TLS from PEM files: the trusted CA and the client certificate.

pub mod unverified;

use std::io;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, bail};
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use rustls::{CertificateError, ClientConfig, RootCertStore};

/// The paths of the PEM files. Only the given CA is trusted, and host names are always verified.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TlsFiles {
    pub ca: PathBuf,
    /// The paths of the client's certificate chain and of its private key.
    pub identity: Option<(PathBuf, PathBuf)>,
}

impl TlsFiles {
    /// Reads `<prefix>_TLS_CA`, `_TLS_CERT` and `_TLS_KEY` through `get`. `None` if none of them is set.
    ///
    /// # Errors
    /// A certificate is set without a key, a key is set without a certificate, or both are set without a CA.
    pub fn from_env(prefix: &str, get: impl Fn(&str) -> Option<String>) -> Result<Option<Self>> {
        let path = |end: &str| get(&format!("{prefix}_TLS_{end}")).map(PathBuf::from);
        match (path("CA"), path("CERT"), path("KEY")) {
            (None, None, None) => Ok(None),
            (Some(ca), None, None) => Ok(Some(Self { ca, identity: None })),
            (Some(ca), Some(cert), Some(key)) => Ok(Some(Self { ca, identity: Some((cert, key)) })),
            (None, ..) => bail!("{prefix}_TLS_CERT or {prefix}_TLS_KEY is set without {prefix}_TLS_CA"),
            _ => bail!("{prefix}_TLS_CERT and {prefix}_TLS_KEY must be set together"),
        }
    }

    /// The certificates in the redis crate's format.
    ///
    /// # Errors
    /// A file that cannot be read.
    pub fn for_redis(&self) -> Result<redis::TlsCertificates> {
        let client_tls = match &self.identity {
            Some((cert, key)) => Some(redis::ClientTlsConfig { client_cert: read(cert)?, client_key: read(key)? }),
            None => None,
        };
        Ok(redis::TlsCertificates { client_tls, root_cert: Some(read(&self.ca)?) })
    }

    /// A rustls client configuration.
    ///
    /// # Errors
    /// A file cannot be read, or does not contain the expected certificate or key.
    pub fn client_config(&self) -> Result<ClientConfig> {
        let mut roots = RootCertStore::empty();
        for certificate in certificates(&self.ca)? {
            roots.add(certificate).with_context(|| format!("{} holds no usable CA", self.ca.display()))?;
        }
        let builder = ClientConfig::builder().with_root_certificates(roots);
        let Some((cert, key)) = &self.identity else { return Ok(builder.with_no_client_auth()) };
        let private = PrivateKeyDer::from_pem_file(key).map_err(|error| unusable(key, "private key", &error))?;
        builder.with_client_auth_cert(certificates(cert)?, private).with_context(|| {
            format!("{} and {} are not a valid certificate and key pair", cert.display(), key.display())
        })
    }
}

/// If a connection failed because of a host name mismatch, returns the names in the server's certificate, as rustls
/// formats them.
pub fn other_names(error: &anyhow::Error) -> Option<&[String]> {
    let mut causes = error.chain().filter_map(|cause| {
        // The error that an `io::Error` wraps is not part of the source chain.
        let wrapped = cause.downcast_ref::<io::Error>().and_then(io::Error::get_ref);
        wrapped
            .and_then(|wrapped| wrapped.downcast_ref::<rustls::Error>())
            .or_else(|| cause.downcast_ref::<rustls::Error>())
    });
    causes.find_map(|cause| match cause {
        rustls::Error::InvalidCertificate(CertificateError::NotValidForNameContext { presented, .. }) => {
            Some(presented.as_slice())
        }
        _ => None,
    })
}

fn certificates(path: &Path) -> Result<Vec<CertificateDer<'static>>> {
    CertificateDer::pem_file_iter(path)
        .and_then(Iterator::collect)
        .map_err(|error| unusable(path, "certificate", &error))
}

fn unusable(path: &Path, what: &str, error: &rustls::pki_types::pem::Error) -> anyhow::Error {
    anyhow::anyhow!("{} holds no usable {what}: {error}", path.display())
}

fn read(path: &Path) -> Result<Vec<u8>> {
    std::fs::read(path).with_context(|| format!("{} could not be read", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn from(vars: &[&str]) -> Result<Option<TlsFiles>> {
        TlsFiles::from_env("NATS", |name| vars.contains(&name).then(|| format!("/tls/{name}")))
    }

    #[test]
    fn certificate_names_are_found_in_wrapped_errors() {
        let expected = rustls::pki_types::ServerName::try_from("nats-1").unwrap();
        let presented = vec!["DnsName(\"redis\")".to_owned()];
        let cause = CertificateError::NotValidForNameContext { expected, presented: presented.clone() };
        let error = |cause: CertificateError| {
            let error = io::Error::new(io::ErrorKind::InvalidData, rustls::Error::InvalidCertificate(cause));
            anyhow::Error::new(error).context("nats does not answer")
        };
        assert_eq!(other_names(&error(cause)), Some(presented.as_slice()));
        assert_eq!(other_names(&error(CertificateError::Expired)), None);
        assert_eq!(other_names(&anyhow::anyhow!("connection refused")), None);
    }

    #[test]
    fn identity_needs_both_halves_and_a_ca() {
        assert_eq!(from(&[]).unwrap(), None);
        assert!(from(&["NATS_TLS_CA"]).unwrap().unwrap().identity.is_none());
        assert!(from(&["NATS_TLS_CA", "NATS_TLS_CERT", "NATS_TLS_KEY"]).unwrap().unwrap().identity.is_some());
        assert!(from(&["NATS_TLS_CA", "NATS_TLS_CERT"]).is_err());
        assert!(from(&["NATS_TLS_CERT", "NATS_TLS_KEY"]).is_err());
    }
}
