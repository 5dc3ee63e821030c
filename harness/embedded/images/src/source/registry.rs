//! Images of registries and their mirrors.
//!
//! Rule: github.com/opencontainers/distribution-spec, "Pull" and "Error Codes".

use std::error::Error;
use std::path::{Path, PathBuf};
use std::time::Duration;

use async_trait::async_trait;
use futures::future::select_ok;
use oci_client::client::{Certificate, CertificateEncoding, ClientConfig, ClientProtocol};
use oci_client::errors::{OciDistributionError, OciErrorCode};
use oci_client::secrets::RegistryAuth;
use oci_client::{Client, Reference, RegistryOperation, manifest};
use tokio::net::TcpStream;
use tokio::time::timeout;
use tokio_util::io::StreamReader;

use super::{AvailableImage, Content, Source, credentials, resolve};
use crate::{Failure, Origin, Settings};

/// The time for a name to be resolved and a connection to be accepted. A machine without a network may not report that.
const REACHED_WITHIN: Duration = Duration::from_millis(1500);

/// How long a registry that was reached may be silent, and how long it may take for a manifest.
const SILENT_AT_MOST: Duration = Duration::from_secs(30);

const MEDIA_TYPES: [&str; 4] = [
    manifest::OCI_IMAGE_INDEX_MEDIA_TYPE,
    manifest::OCI_IMAGE_MEDIA_TYPE,
    manifest::IMAGE_MANIFEST_LIST_MEDIA_TYPE,
    manifest::IMAGE_MANIFEST_MEDIA_TYPE,
];

/// Where Docker and Podman have a folder with the authorities of each registry.
const AUTHORITIES: [&str; 2] = ["/etc/docker/certs.d", "/etc/containers/certs.d"];

/// A repository, and a client that may read it.
pub struct Repository {
    client: Client,
    reference: Reference,
    login: RegistryAuth,
}

/// Where an image is asked for, in order: the mirrors of its registry, and last the registry.
pub fn places(wanted: &Reference, settings: &Settings) -> Vec<Reference> {
    let mirrors = settings.mirrors.iter().filter(|mirror| mirror.registry == wanted.registry());
    let at = |host: &str, repository: String| match wanted.digest() {
        Some(digest) => Reference::with_digest(host.to_owned(), repository, digest.to_owned()),
        None => Reference::with_tag(host.to_owned(), repository, wanted.tag().unwrap_or("latest").to_owned()),
    };
    let mirrors = mirrors.map(|mirror| at(&mirror.host, format!("{}{}", mirror.prefix, wanted.repository())));
    mirrors.chain([wanted.clone()]).collect()
}

/// Asks one registry for an image, with each login until one is accepted.
pub async fn find(
    reference: &Reference,
    settings: &Settings,
    secrets: &[String],
) -> Result<(Repository, AvailableImage), Failure> {
    let host = reference.registry();
    let is_plain = settings.insecure.iter().any(|insecure| insecure == host);
    reach(reference.resolve_registry(), is_plain).await?;
    let logins = credentials::logins(host, secrets).await;
    let mut refusal = None;
    for login in &logins.all {
        let client = client(host, is_plain, &settings.authorities).await?;
        let repository = Repository { client, reference: reference.clone(), login: login.clone() };
        match repository.read_manifest(reference).await {
            Ok(document) => {
                let offer = resolve(&repository, Origin::Registry(host.to_owned()), document).await?;
                return Ok((repository, offer));
            }
            Err(error) if is_refusal(&error) => drop(refusal.get_or_insert(repository.words(&error))),
            // A registry may hide from a user without a login what it would show to the one that it has refused.
            Err(_) if refusal.is_some() => break,
            Err(error) => return Err(repository.failure(&error)),
        }
    }
    let tried =
        if logins.all.len() > 1 { "refuses the credentials" } else { "wants a login, or has no such repository" };
    let problem = logins.problem.map(|problem| format!(" (the login of this user: {problem})")).unwrap_or_default();
    Err(Failure::Unavailable(format!("{host} {tried}: {}{problem}", refusal.unwrap_or_default())))
}

/// Checks that the host accepts a connection, or a proxy that the environment names.
async fn reach(host: &str, is_plain: bool) -> Result<(), Failure> {
    let variables = if is_plain { ["http_proxy", "HTTP_PROXY"] } else { ["https_proxy", "HTTPS_PROXY"] };
    let proxies = variables.into_iter().chain(["all_proxy", "ALL_PROXY"]).filter_map(|name| std::env::var(name).ok());
    let addresses = proxies.map(|url| address(&url, 80)).chain([address(host, if is_plain { 80 } else { 443 })]);
    let why = match timeout(REACHED_WITHIN, select_ok(addresses.map(|it| Box::pin(TcpStream::connect(it))))).await {
        Ok(Ok(_)) => return Ok(()),
        Ok(Err(error)) => error.to_string(),
        Err(_) => format!("no connection within {} ms", REACHED_WITHIN.as_millis()),
    };
    Err(Failure::Unavailable(format!("{host} cannot be reached: {why}")))
}

/// `host:port` of a URL or a host.
fn address(url: &str, port: u16) -> String {
    let port = if url.starts_with("https://") { 443 } else { port };
    let host = url.rsplit("://").next().and_then(|rest| rest.split('/').next()?.rsplit('@').next()).unwrap_or(url);
    let has_port = host.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
    if has_port { host.to_owned() } else { format!("{host}:{port}") }
}

async fn client(host: &str, is_plain: bool, authorities: &[PathBuf]) -> Result<Client, Failure> {
    let folders = AUTHORITIES.iter().flat_map(|folder| Path::new(folder).join(host).read_dir()).flatten().flatten();
    let installed = folders.map(|entry| entry.path()).filter(|path| path.extension().is_some_and(|it| it == "crt"));
    let read = |path: PathBuf| {
        let data = std::fs::read(&path).map_err(Failure::unusable(format!("cannot read {}", path.display())))?;
        Ok(Certificate { encoding: CertificateEncoding::Pem, data })
    };
    let config = ClientConfig {
        protocol: if is_plain { ClientProtocol::Http } else { ClientProtocol::Https },
        extra_root_certificates: installed
            .chain(authorities.iter().cloned())
            .map(read)
            .collect::<Result<_, Failure>>()?,
        connect_timeout: Some(SILENT_AT_MOST),
        read_timeout: Some(SILENT_AT_MOST),
        ..ClientConfig::default()
    };
    // It fails only if there is a provider already.
    let _ = rustls::crypto::ring::default_provider().install_default();
    // This reads the authorities of the system.
    let built = tokio::task::spawn_blocking(move || Client::try_from(config)).await;
    let doing = "cannot set up TLS with the certificate authorities of this machine";
    built.map_err(Failure::unusable(doing))?.map_err(Failure::unusable(doing))
}

fn is_refusal(error: &OciDistributionError) -> bool {
    match error {
        OciDistributionError::RegistryError { envelope, .. } => {
            envelope.errors.iter().any(|it| matches!(it.code, OciErrorCode::Unauthorized | OciErrorCode::Denied))
        }
        OciDistributionError::AuthenticationFailure(_)
        | OciDistributionError::UnauthorizedError { .. }
        | OciDistributionError::ServerError { code: 403, .. } => true,
        _ => false,
    }
}

/// Only an error of the protocol counts: a proxy or another web server answers 404 too.
fn is_absence(error: &OciDistributionError) -> bool {
    let OciDistributionError::RegistryError { envelope, .. } = error else { return false };
    let absent = [OciErrorCode::ManifestUnknown, OciErrorCode::NameUnknown, OciErrorCode::NotFound];
    envelope.errors.iter().any(|it| absent.contains(&it.code))
}

impl Repository {
    /// The client checks the digest.
    async fn read_manifest(&self, reference: &Reference) -> Result<Vec<u8>, OciDistributionError> {
        let read = async {
            self.client.auth(reference, &self.login, RegistryOperation::Pull).await?;
            Ok(self.client.pull_manifest_raw(reference, &self.login, &MEDIA_TYPES).await?.0.to_vec())
        };
        timeout(SILENT_AT_MOST, read).await.map_err(|_| std::io::Error::from(std::io::ErrorKind::TimedOut))?
    }

    fn failure(&self, error: &OciDistributionError) -> Failure {
        let host = self.reference.registry();
        let words = self.words(error);
        match error {
            _ if is_absence(error) => Failure::Missing(format!("{host} says: {words}")),
            OciDistributionError::DigestError(_) => Failure::Unusable(format!("{host} sent a wrong manifest: {words}")),
            // What a TLS client makes of an answer in plain HTTP.
            _ if words.contains("InvalidContentType") => {
                Failure::Unavailable(format!("{host} does not speak TLS; --insecure-registry {host} allows plain HTTP"))
            }
            _ => Failure::Unavailable(format!("{host} does not serve it: {words}")),
        }
    }

    /// The cause of an error on one line, without URLs, which may be signed, and without the password.
    fn words(&self, error: &OciDistributionError) -> String {
        let words = match error {
            OciDistributionError::RegistryError { envelope, .. } => {
                envelope.errors.iter().map(|it| it.message.as_str()).collect::<Vec<_>>().join("; ")
            }
            OciDistributionError::ServerError { code, .. } => format!("HTTP status {code}"),
            OciDistributionError::UnauthorizedError { .. } => "HTTP status 401".to_owned(),
            // A token service may quote what it was sent.
            OciDistributionError::AuthenticationFailure(_) => "its token service gave no token".to_owned(),
            other => cause(other),
        };
        let words = match &self.login {
            RegistryAuth::Basic(_, password) if !password.is_empty() => words.replace(password, "…"),
            _ => words,
        };
        words.split_whitespace().collect::<Vec<_>>().join(" ").chars().take(300).collect()
    }
}

fn cause(error: &(dyn Error + 'static)) -> String {
    error.source().map_or_else(|| error.to_string(), cause)
}

#[async_trait]
impl Source for Repository {
    async fn manifest(&self, digest: &str) -> Result<Vec<u8>, Failure> {
        crate::digest::digits(digest)?;
        self.read_manifest(&self.reference.clone_with_digest(digest.to_owned()))
            .await
            .map_err(|error| self.failure(&error))
    }

    async fn open(&self, location: &str) -> Result<Content, Failure> {
        use futures::TryStreamExt;
        crate::digest::digits(location)?;
        let doing = format!("{} does not serve the blob {location}", self.reference.registry());
        let opened = self.client.pull_blob_stream(&self.reference, location).await;
        let stream = opened.map_err(|error| Failure::unusable(doing)(self.words(&error)))?.stream;
        Ok(Box::pin(StreamReader::new(stream.map_err(|error| std::io::Error::other(cause(&error))))))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mirrors_of_its_own_registry_are_asked_first() {
        let mirrors = ["a.example=cache:5000/a", "b.example=other"].map(|it| it.parse().unwrap()).into();
        let found = places(&"a.example/shop/web:1".parse().unwrap(), &Settings { mirrors, ..Settings::default() });
        assert_eq!(
            found.iter().map(Reference::whole).collect::<Vec<_>>(),
            ["cache:5000/a/shop/web:1", "a.example/shop/web:1"]
        );
    }

    #[test]
    fn the_address_of_a_proxy_has_a_port_and_no_login() {
        for (url, expected) in
            [("http://me:secret@proxy:3128/", "proxy:3128"), ("https://proxy", "proxy:443"), ("[::1]", "[::1]:80")]
        {
            assert_eq!(address(url, 80), expected);
        }
    }
}
