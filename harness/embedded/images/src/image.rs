//! An image whose layers are in the cache, and the reasons why there may be none.

use std::fmt;
use std::path::PathBuf;

use oci_client::config::Config;
use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Image {
    /// That of its manifest or index. For an image of a local engine or of an archive without manifests, that of its
    /// configuration, which is its id.
    pub digest: String,
    pub origin: Origin,
    /// The digests of its uncompressed layers, the lowest first.
    pub layers: Vec<String>,
    pub config: Config,
}

/// Where an image came from.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Origin {
    Archive(PathBuf),
    /// The name of its program.
    Engine(String),
    /// The host that served it, which may be a mirror.
    Registry(String),
    /// As for a registry, in an earlier run.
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

/// Why there is no image. The texts have no credentials.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "kebab-case")]
pub enum Failure {
    /// Its registry says that it does not exist, or its name is invalid. No cluster could run it.
    #[error("{0}")]
    Missing(String),
    /// It may exist, but cannot be had here: no registry can be reached or may be asked, or one refuses.
    #[error("{0}")]
    Unavailable(String),
    /// What was delivered is damaged or unsafe or cannot be stored, or its registry is silent or busy.
    /// Nothing runs in its place.
    #[error("{0}")]
    Unusable(String),
}

impl Failure {
    /// For `map_err`: an error while `doing` something makes the image unusable.
    pub(crate) fn unusable<E: fmt::Display>(doing: impl fmt::Display) -> impl FnOnce(E) -> Self {
        move |error| Self::Unusable(format!("{doing}: {error}"))
    }
}
