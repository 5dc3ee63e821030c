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

/// Where Docker and Podman have a directory with the authorities of each registry.
const AUTHORITIES: [&str; 2] = ["/etc/docker/certs.d", "/etc/containers/certs.d"];

/// A repository, and a client that may read it.
pub struct Repository {
    session: Arc<Session>,
    reference: Reference,
}

/// An answer without the manifest that was asked for.
struct Denial {
    status: u16,
    errors: Vec<OciError>,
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
    let greeting = client.repeat(host, || client.get(&api, |request| request)).await.map_err(failed(host))?;
    let challenge = Challenge::from_response(&api, &greeting);
    let candidates = credentials::find(host, secrets).await;
    let token = format!("the token for {reference}");
    let mut refusal = None;
    for credentials in &candidates.all {
        let session = Session::new(client.clone(), &api, reference.repository(), credentials.clone());
        if let Some(challenge) = &challenge
            && !client.repeat(&token, || session.log_in(challenge)).await.map_err(failed(host))?
        {
            refusal.get_or_insert_with(|| "its token service gave no token".to_owned());
            continue;
        }
        let repository = Repository { session: Arc::new(session), reference: reference.clone() };
        match repository.read_manifest(reference.digest().or(reference.tag()).unwrap_or("latest")).await? {
            Ok(document) => {
                let offer = resolve(&repository, Origin::Registry(host.to_owned()), document).await?;
                return Ok((repository, offer));
            }
            Err(denial) if denial.is_refusal() => drop(refusal.get_or_insert(denial.words(credentials))),
            // Report the earlier refusal: a registry may hide from anonymous users an image that valid credentials
            // would show.
            Err(_) if refusal.is_some() => break,
            Err(denial) => return Err(repository.failure(&denial)),
        }
    }
    let tried = if candidates.all.len() > 1 {
        "refuses the credentials"
    } else {
        "wants credentials, or has no such repository"
    };
    let problem =
        candidates.problem.map(|problem| format!(" (the credentials of this user: {problem})")).unwrap_or_default();
    Err(Failure::Unavailable(format!("{host} {tried}: {}{problem}", refusal.unwrap_or_default())))
}

/// For `map_err`. A transient error is never `Unavailable`, since it must not change which program a run tests.
fn failed(host: &str) -> impl Fn(embedded_transfer::Failure) -> Failure {
    move |failure| match failure.kind {
        Kind::Disturbed(_) => Failure::Unusable(format!("{host} does not serve it now: {failure}")),
        Kind::Silent => Failure::Unusable(format!("{host} is silent: {failure}; without a network, use --pull never")),
        Kind::Unreachable => Failure::Unavailable(format!("{host} cannot be reached: {failure}")),
        // What a TLS client makes of an answer in plain HTTP.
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

impl Denial {
    fn has_any(&self, codes: &[OciErrorCode]) -> bool {
        self.errors.iter().any(|error| codes.contains(&error.code))
    }

    fn is_refusal(&self) -> bool {
        matches!(self.status, 401 | 403) || self.has_any(&[OciErrorCode::Unauthorized, OciErrorCode::Denied])
    }

    /// Whether the registry says that the image does not exist. Only an error of the distribution protocol counts: a
    /// proxy or another web server answers 404 too.
    fn is_absence(&self) -> bool {
        self.has_any(&[OciErrorCode::ManifestUnknown, OciErrorCode::NameUnknown, OciErrorCode::NotFound])
    }

    /// The registry's message on one line, without the password.
    fn words(&self, credentials: &RegistryAuth) -> String {
        // Refused credentials may be quoted in any form.
        if self.errors.is_empty() || self.status == 401 {
            return format!("HTTP status {}", self.status);
        }
        let words = self.errors.iter().map(|error| error.message.as_str()).collect::<Vec<_>>().join("; ");
        let words = match credentials {
            RegistryAuth::Basic(_, password) if !password.is_empty() => words.replace(password, "…"),
            _ => words,
        };
        words.split_whitespace().collect::<Vec<_>>().join(" ").chars().take(300).collect()
    }
}

impl Repository {
    /// `version` is a tag or a digest. The manifest must have that digest, or else the one that the registry states.
    async fn read_manifest(&self, version: &str) -> Result<Result<Vec<u8>, Denial>, Failure> {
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
            return Ok(Err(Denial { status, errors }));
        }
        let stated =
            stated.as_ref().and_then(|header| header.to_str().ok()).filter(|stated| digest::digits(stated).is_ok());
        if let Some(expected) = Some(version).filter(|version| version.contains(':')).or(stated) {
            let checked = digest::check(expected, &digest::sha256(&document));
            checked.map_err(Failure::unusable(format!("{host} sent a wrong manifest")))?;
        }
        Ok(Ok(document))
    }

    fn failure(&self, denial: &Denial) -> Failure {
        let host = self.reference.registry();
        let words = denial.words(&self.session.credentials);
        match denial.is_absence() {
            true => Failure::Missing(format!("{host} says: {words}")),
            false => Failure::Unavailable(format!("{host} does not serve it: {words}")),
        }
    }
}

#[async_trait]
impl Source for Repository {
    async fn manifest(&self, digest: &str) -> Result<Vec<u8>, Failure> {
        digest::digits(digest)?;
        self.read_manifest(digest).await?.map_err(|denial| self.failure(&denial))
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
