//! Images of registries and their mirrors.
//!
//! Rule: github.com/opencontainers/distribution-spec, "Pull" and "Error Codes".

use std::path::{Path, PathBuf};
use std::sync::Arc;

use async_trait::async_trait;
use embedded_transfer::{Client, Kind, Notify, body};
use futures::TryStreamExt;
use oci_client::errors::{OciEnvelope, OciError, OciErrorCode};
use oci_client::secrets::RegistryAuth;
use oci_client::{Reference, manifest};
use reqwest::Certificate;
use reqwest::header::{ACCEPT, HeaderMap, HeaderValue};
use tokio_util::io::StreamReader;

use super::session::{Challenge, Session};
use super::{AvailableImage, Content, Source, credentials, resolve};
use crate::{Failure, Origin, Settings, digest};

const MEDIA_TYPES: [&str; 4] = [
    manifest::OCI_IMAGE_INDEX_MEDIA_TYPE,
    manifest::OCI_IMAGE_MEDIA_TYPE,
    manifest::IMAGE_MANIFEST_LIST_MEDIA_TYPE,
    manifest::IMAGE_MANIFEST_MEDIA_TYPE,
];

/// The directories in which Docker and Podman keep CA certificates, in one subdirectory for each registry.
const AUTHORITIES: [&str; 2] = ["/etc/docker/certs.d", "/etc/containers/certs.d"];

/// A repository, and a client that may read it.
pub struct Repository {
    session: Arc<Session>,
    reference: Reference,
}

/// A registry's response to a manifest request that did not succeed.
struct ErrorResponse {
    status: u16,
    errors: Vec<OciError>,
}

/// Returns the references under which to look for an image, in order: one for each mirror of its registry, and last the
/// original reference.
pub fn places(wanted: &Reference, settings: &Settings) -> Vec<Reference> {
    let mirrors = settings.mirrors.iter().filter(|mirror| mirror.registry == wanted.registry());
    let at = |host: &str, repository: String| match wanted.digest() {
        Some(digest) => Reference::with_digest(host.to_owned(), repository, digest.to_owned()),
        None => Reference::with_tag(host.to_owned(), repository, wanted.tag().unwrap_or("latest").to_owned()),
    };
    let mirrors = mirrors.map(|mirror| at(&mirror.host, format!("{}{}", mirror.prefix, wanted.repository())));
    mirrors.chain([wanted.clone()]).collect()
}

/// Asks one registry for an image, with each set of credentials until one is accepted.
pub async fn find(
    reference: &Reference,
    settings: &Settings,
    secrets: &[String],
    notify: Notify,
) -> Result<(Repository, AvailableImage), Failure> {
    let host = reference.registry();
    let scheme = if settings.insecure.iter().any(|insecure| insecure == host) { "http" } else { "https" };
    let api = format!("{scheme}://{}/v2/", reference.resolve_registry());
    let client = client(host, &settings.authorities, notify).await?;
    let first_response = client.repeat(host, || client.get(&api, |request| request)).await.map_err(failed(host))?;
    let challenge = Challenge::from_response(&api, &first_response);
    let found_credentials = credentials::find(host, secrets).await;
    let token = format!("the token for {reference}");
    let mut access_error = None;
    for credentials in &found_credentials.all {
        let session = Session::new(client.clone(), &api, reference.repository(), credentials.clone());
        if let Some(challenge) = &challenge
            && !client.repeat(&token, || session.log_in(challenge)).await.map_err(failed(host))?
        {
            access_error.get_or_insert_with(|| "its token service gave no token".to_owned());
            continue;
        }
        let repository = Repository { session: Arc::new(session), reference: reference.clone() };
        match repository.read_manifest(reference.digest().or(reference.tag()).unwrap_or("latest")).await? {
            Ok(document) => {
                let offer = resolve(&repository, Origin::Registry(host.to_owned()), document).await?;
                return Ok((repository, offer));
            }
            Err(error_response) if error_response.is_access_denied() => {
                access_error.get_or_insert_with(|| error_response.description(credentials));
            }
            // Earlier credentials were refused, so report that instead of this error. A registry may answer "not found"
            // to anonymous users for an image that valid credentials would show.
            Err(_) if access_error.is_some() => break,
            Err(error_response) => return Err(repository.failure(&error_response)),
        }
    }
    let tried = if found_credentials.all.len() > 1 {
        "refuses the credentials"
    } else {
        "wants credentials, or has no such repository"
    };
    let problem = found_credentials
        .problem
        .map(|problem| format!(" (the credentials of this user: {problem})"))
        .unwrap_or_default();
    Err(Failure::Unavailable(format!("{host} {tried}: {}{problem}", access_error.unwrap_or_default())))
}

/// Returns a function for `map_err` that converts a transfer error. A transient error becomes `Unusable`, never
/// `Unavailable`. Otherwise a brief outage of the registry would make a run test a stub or a packaged program instead
/// of the image.
fn failed(host: &str) -> impl Fn(embedded_transfer::Failure) -> Failure {
    move |failure| match failure.kind {
        Kind::Disturbed(_) => Failure::Unusable(format!("{host} does not serve it now: {failure}")),
        Kind::Silent => Failure::Unusable(format!("{host} is silent: {failure}; without a network, use --pull never")),
        Kind::Unreachable => Failure::Unavailable(format!("{host} cannot be reached: {failure}")),
        // A TLS client reports this error when the server answers in plain HTTP.
        Kind::Permanent if failure.message.contains("InvalidContentType") => {
            Failure::Unavailable(format!("{host} does not speak TLS; --insecure-registry {host} allows plain HTTP"))
        }
        Kind::Permanent => Failure::Unavailable(format!("{host} does not serve it: {failure}")),
    }
}

async fn client(host: &str, authorities: &[PathBuf], notify: Notify) -> Result<Client, Failure> {
    let directories =
        AUTHORITIES.iter().flat_map(|directory| Path::new(directory).join(host).read_dir()).flatten().flatten();
    let installed = directories
        .map(|entry| entry.path())
        .filter(|path| path.extension().is_some_and(|extension| extension == "crt"));
    let mut trusted = Vec::new();
    for path in installed.chain(authorities.iter().cloned()) {
        let doing = format!("cannot read {}", path.display());
        let text = std::fs::read(&path).map_err(Failure::unusable(&doing))?;
        trusted.extend(Certificate::from_pem_bundle(&text).map_err(Failure::unusable(&doing))?);
    }
    let built = tokio::task::spawn_blocking(move || Client::new(trusted, notify)).await;
    let doing = "cannot set up TLS with the certificate authorities of this machine";
    built.map_err(Failure::unusable(doing))?.map_err(Failure::unusable(doing))
}

impl ErrorResponse {
    fn has_any(&self, codes: &[OciErrorCode]) -> bool {
        self.errors.iter().any(|error| codes.contains(&error.code))
    }

    fn is_access_denied(&self) -> bool {
        matches!(self.status, 401 | 403) || self.has_any(&[OciErrorCode::Unauthorized, OciErrorCode::Denied])
    }

    /// Whether the registry says that the image does not exist. Only an error of the distribution protocol counts: a
    /// proxy or another web server answers 404 too.
    fn is_not_found(&self) -> bool {
        self.has_any(&[OciErrorCode::ManifestUnknown, OciErrorCode::NameUnknown, OciErrorCode::NotFound])
    }

    /// The registry's message on one line, without the password.
    fn description(&self, credentials: &RegistryAuth) -> String {
        // Omit the message of a 401 response: it may quote the refused credentials in an encoding that the replacement
        // below would miss.
        if self.errors.is_empty() || self.status == 401 {
            return format!("HTTP status {}", self.status);
        }
        let description = self.errors.iter().map(|error| error.message.as_str()).collect::<Vec<_>>().join("; ");
        let description = match credentials {
            RegistryAuth::Basic(_, password) if !password.is_empty() => description.replace(password, "…"),
            _ => description,
        };
        description.split_whitespace().collect::<Vec<_>>().join(" ").chars().take(300).collect()
    }
}

impl Repository {
    /// Fetches a manifest and verifies its digest. `version` is a tag or a digest. For a tag, the manifest is verified
    /// against the digest that the registry states, if it states one.
    async fn read_manifest(&self, version: &str) -> Result<Result<Vec<u8>, ErrorResponse>, Failure> {
        let host = self.reference.registry();
        let accepted = HeaderValue::try_from(MEDIA_TYPES.join(", ")).map_err(Failure::unusable("invalid header"))?;
        let headers = HeaderMap::from_iter([(ACCEPT, accepted)]);
        let attempt = || async {
            let response = self.session.get(&format!("manifests/{version}"), headers.clone()).await?;
            let stated = response.headers().get("docker-content-digest").cloned();
            Ok((response.status().as_u16(), stated, body(response).await?))
        };
        let what = format!("the manifest of {}", self.reference);
        let (status, stated, document) = self.session.client.repeat(&what, attempt).await.map_err(failed(host))?;
        if status != 200 {
            let errors = serde_json::from_slice::<OciEnvelope>(&document).map_or(vec![], |envelope| envelope.errors);
            return Ok(Err(ErrorResponse { status, errors }));
        }
        let stated =
            stated.as_ref().and_then(|header| header.to_str().ok()).filter(|stated| digest::digits(stated).is_ok());
        if let Some(expected) = Some(version).filter(|version| version.contains(':')).or(stated) {
            let checked = digest::check(expected, &digest::sha256(&document));
            checked.map_err(Failure::unusable(format!("{host} sent a wrong manifest")))?;
        }
        Ok(Ok(document))
    }

    fn failure(&self, error_response: &ErrorResponse) -> Failure {
        let host = self.reference.registry();
        let description = error_response.description(&self.session.credentials);
        match error_response.is_not_found() {
            true => Failure::Missing(format!("{host} says: {description}")),
            false => Failure::Unavailable(format!("{host} does not serve it: {description}")),
        }
    }
}

#[async_trait]
impl Source for Repository {
    async fn manifest(&self, digest: &str) -> Result<Vec<u8>, Failure> {
        digest::digits(digest)?;
        self.read_manifest(digest).await?.map_err(|error_response| self.failure(&error_response))
    }

    async fn open(&self, location: &str) -> Result<Content, Failure> {
        let what = format!("the blob {:.12} of {}", digest::digits(location)?, self.reference);
        let path = format!("blobs/{location}");
        let session = self.session.clone();
        let pieces = self.session.client.clone().download(what, move |headers| {
            let path = path.clone();
            let session = session.clone();
            async move { session.get(&path, headers).await }
        });
        Ok(Box::pin(StreamReader::new(pieces.map_err(std::io::Error::other))))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn mirrors_of_its_own_registry_are_asked_first() {
        let mirrors = ["a.example=cache:5000/a", "b.example=other"].map(|mirror| mirror.parse().unwrap()).into();
        let found = places(&"a.example/shop/web:1".parse().unwrap(), &Settings { mirrors, ..Settings::default() });
        assert_eq!(
            found.iter().map(Reference::whole).collect::<Vec<_>>(),
            ["cache:5000/a/shop/web:1", "a.example/shop/web:1"]
        );
    }
}
