//! An image whose layers are in the cache, and the errors for an image that cannot be obtained.

use std::fmt;
use std::path::PathBuf;

use oci_client::config::Config;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Image {
    /// The digest of the image's manifest or index. For an image from a local engine, or from an archive without
    /// manifests, the digest of its configuration, which is the image id.
    pub digest: String,
    pub origin: Origin,
    /// The digests of the image's uncompressed layers, the lowest first.
    pub layers: Vec<String>,
    pub config: Config,
}

/// Where an image came from.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Origin {
    Archive(PathBuf),
    /// A local engine, by the name of its program.
    Engine(String),
    /// A registry, by the host that served the image, which may be a mirror.
    Registry(String),
    /// The cache, with the host that served the image in an earlier run.
    Cache(String),
}

impl fmt::Display for Origin {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Archive(path) => write!(f, "the archive {}", path.display()),
            Self::Engine(program) => write!(f, "the local {program}"),
            Self::Registry(host) => write!(f, "the registry {host}"),
            Self::Cache(host) => write!(f, "the registry {host}, cached"),
        }
    }
}

/// Why an image could not be obtained. The messages contain no credentials.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "kebab-case")]
pub enum Failure {
    /// The registry says that the image does not exist, or the name is invalid. No cluster could run it.
    #[error("{0}")]
    Missing(String),
    /// The image may exist, but this machine cannot get it. For example, the registry is unreachable or denies access,
    /// or the pull policy forbids the pull.
    #[error("{0}")]
    Unavailable(String),
    /// The image is damaged, is unsafe or cannot be stored, or its registry is unresponsive or busy. Unlike for
    /// `Unavailable`, Gauntlet does not fall back to a stub or a packaged program.
    #[error("{0}")]
    Unusable(String),
}

impl Failure {
    /// Returns a function for `map_err` that turns an error into [`Self::Unusable`], with `doing` as its context.
    pub(crate) fn unusable<E: fmt::Display>(doing: impl fmt::Display) -> impl FnOnce(E) -> Self {
        move |error| Self::Unusable(format!("{doing}: {error}"))
    }
}
