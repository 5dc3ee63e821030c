//! Sources of images, and how a manifest is resolved to the layers for this machine.
//!
//! - [`archive`]: files of `docker save`, and OCI layouts
//! - [`engine`]: the local Docker or Podman
//! - [`registry`]: registries and their mirrors
//! - `credentials`: finds the credentials for a registry; `session`: sends authenticated requests to it
//!
//! See github.com/opencontainers/image-spec, "Image Index", "Image Manifest" and "Image Configuration".

pub mod archive;
mod credentials;
pub mod engine;
pub mod registry;
mod session;

use std::pin::Pin;

use async_trait::async_trait;
use oci_client::config::{Architecture, Config, Os};
use oci_client::manifest::{ImageIndexEntry, OciDescriptor, OciManifest};
use serde::Deserialize;
use tokio::io::{AsyncBufRead, AsyncReadExt};

use crate::{Failure, Image, Origin, digest};

/// The largest manifest or configuration, in bytes. containerd has the same limit for manifests.
const LARGEST_DOCUMENT: u64 = 4 << 20;

/// The maximum number of layers in an image. Docker has the same limit.
const MOST_LAYERS: usize = 127;

/// The limit for following nested indexes. An archive's index points to an image's index, which points to a manifest.
const MOST_INDEXES: usize = 3;

pub type Content = Pin<Box<dyn AsyncBufRead + Send>>;

#[async_trait]
pub trait Source: Send + Sync {
    async fn manifest(&self, digest: &str) -> Result<Vec<u8>, Failure>;

    /// Opens a blob, given its [`Blob::location`].
    async fn open(&self, location: &str) -> Result<Content, Failure>;
}

/// Identifies a layer or an image configuration within a source.
#[derive(Clone, Debug)]
pub struct Blob {
    /// The blob's digest; in an archive without manifests, its path.
    pub location: String,
    pub size: u64,
}

impl Blob {
    fn from_descriptor(descriptor: &OciDescriptor) -> Result<Self, Failure> {
        digest::digits(&descriptor.digest)?;
        let size = u64::try_from(descriptor.size).map_err(Failure::unusable("a blob has a negative size"))?;
        Ok(Self { location: descriptor.digest.clone(), size })
    }

    pub fn digest(&self) -> Option<&str> {
        digest::digits(&self.location).is_ok().then_some(&self.location)
    }
}

/// An image that a source has, with a blob for each of its layers.
pub struct AvailableImage {
    pub image: Image,
    pub blobs: Vec<Blob>,
}

/// Follows a manifest or an index to the image for this machine.
async fn resolve(source: &dyn Source, origin: Origin, mut document: Vec<u8>) -> Result<AvailableImage, Failure> {
    let top = digest::sha256(&document);
    for _ in 0..=MOST_INDEXES {
        match serde_json::from_slice(&document)
            .map_err(Failure::unusable("its manifest is not an OCI or Docker one"))?
        {
            OciManifest::Image(manifest) => {
                let config = read(source, &manifest.config.digest).await?;
                let blobs = manifest.layers.iter().map(Blob::from_descriptor).collect::<Result<_, _>>()?;
                return offer(top, origin, &config, blobs);
            }
            OciManifest::ImageIndex(index) => document = source.manifest(for_this_machine(&index.manifests)?).await?,
        }
    }
    Err(Failure::Unusable(format!("it has more than {MOST_INDEXES} indexes inside of each other")))
}

/// Reads a small blob into memory. If `location` is a digest, the content is verified against it.
async fn read(source: &dyn Source, location: &str) -> Result<Vec<u8>, Failure> {
    let doing = || format!("cannot read {location}");
    let mut bytes = Vec::new();
    let mut content = source.open(location).await?.take(LARGEST_DOCUMENT + 1);
    content.read_to_end(&mut bytes).await.map_err(Failure::unusable(doing()))?;
    if content.limit() == 0 {
        return Err(Failure::unusable(doing())(format!("it is larger than {LARGEST_DOCUMENT} bytes")));
    }
    if location.starts_with("sha256:") {
        digest::check(location, &digest::sha256(&bytes)).map_err(Failure::unusable(doing()))?;
    }
    Ok(bytes)
}

/// The fields of an image's configuration that Gauntlet needs. Other fields, such as the history, are not parsed,
/// because their format varies between builders.
#[derive(Deserialize)]
struct ConfigFile {
    os: Option<Os>,
    architecture: Option<Architecture>,
    config: Option<Config>,
    rootfs: Root,
}

#[derive(Deserialize)]
struct Root {
    diff_ids: Option<Vec<String>>,
}

fn offer(digest: String, origin: Origin, config: &[u8], blobs: Vec<Blob>) -> Result<AvailableImage, Failure> {
    let file: ConfigFile = serde_json::from_slice(config).map_err(Failure::unusable("its configuration is invalid"))?;
    let os = file.os.filter(|os| !os.to_string().is_empty()).unwrap_or(Os::Linux);
    let architecture =
        file.architecture.filter(|architecture| !architecture.to_string().is_empty()).unwrap_or_default();
    if !is_this_machine(&os, &architecture) {
        return Err(other_platform(&format!("{os}/{architecture}")));
    }
    let layers = file.rootfs.diff_ids.unwrap_or_default();
    if layers.len() != blobs.len() || layers.len() > MOST_LAYERS {
        let listed = blobs.len();
        let described = layers.len();
        let why = format!(
            "its manifest has {listed} layers and its configuration {described}; at most {MOST_LAYERS} can be used"
        );
        return Err(Failure::Unusable(why));
    }
    layers.iter().try_for_each(|layer| digest::digits(layer).map(drop))?;
    Ok(AvailableImage { image: Image { digest, origin, layers, config: file.config.unwrap_or_default() }, blobs })
}

/// The digest of the entry for this machine's platform. An entry without a CPU variant is preferred, because it runs on
/// every processor of that architecture.
fn for_this_machine(entries: &[ImageIndexEntry]) -> Result<&str, Failure> {
    let fits = |entry: &&ImageIndexEntry| {
        entry.platform.as_ref().is_none_or(|platform| is_this_machine(&platform.os, &platform.architecture))
    };
    let rank = |entry: &&ImageIndexEntry| {
        entry.platform.as_ref().map_or((true, None), |platform| (false, platform.variant.clone()))
    };
    let found = entries.iter().filter(fits).min_by_key(rank).map(|entry| entry.digest.as_str());
    let platforms = entries.iter().filter_map(|entry| entry.platform.as_ref());
    let others = || {
        platforms.map(|platform| format!("{}/{}", platform.os, platform.architecture)).collect::<Vec<_>>().join(", ")
    };
    found.ok_or_else(|| other_platform(&others()))
}

fn is_this_machine(os: &Os, architecture: &Architecture) -> bool {
    *os == Os::Linux && *architecture == Architecture::default()
}

fn other_platform(platforms: &str) -> Failure {
    Failure::Unavailable(format!("it is for {platforms}, and this machine is linux/{}", Architecture::default()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_configuration_needs_no_platform_and_no_valid_history() {
        let config = json!({"architecture": "", "created": "", "history": [null], "rootfs": {"diff_ids": null}});
        assert!(offer(String::new(), Origin::Engine(String::new()), config.to_string().as_bytes(), vec![]).is_ok());
    }

    #[test]
    fn an_index_yields_the_plainest_entry_for_this_machine() {
        let own = Architecture::default().to_string();
        let entry = |digest: &str, os: &str, architecture: &str, variant: Option<&str>| -> ImageIndexEntry {
            let platform = json!({"os": os, "architecture": architecture, "variant": variant});
            serde_json::from_value(json!({"mediaType": "", "digest": digest, "size": 1, "platform": platform})).unwrap()
        };
        let mut entries = vec![entry("windows", "windows", &own, None), entry("other", "linux", "s390x", None)];
        assert!(matches!(for_this_machine(&entries), Err(Failure::Unavailable(why)) if why.contains("linux/s390x")));
        entries.extend([entry("newer", "linux", &own, Some("v3")), entry("plain", "linux", &own, None)]);
        assert_eq!(for_this_machine(&entries), Ok("plain"));
    }
}
