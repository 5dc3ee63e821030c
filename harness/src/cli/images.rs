//! Arguments that say where the images of a deployment come from, and which hosts their programs may reach.

use clap::Args;
use gauntlet_findings::Error;
use gauntlet_manifests::list;
use gauntlet_provider_embedded::{AllowedHost, Mirror, Policy, Settings};
use std::path::PathBuf;

pub const IMAGES: &str = "Images";

/// Sets the default of `--pull`.
const PULL_VARIABLE: &str = "GAUNTLET_PULL";

/// The limit of the cache of images, in MiB.
const CACHE_VARIABLE: &str = "GAUNTLET_IMAGE_CACHE_MIB";

const DOCKER_SETTINGS: &str = "/etc/docker/daemon.json";

#[derive(Debug, Args)]
pub struct ImageArgs {
    /// Load images from a `docker save` archive
    ///
    /// An OCI layout works too. The archive may be compressed with gzip, zstd, xz or bzip2. Can be repeated.
    #[arg(long, help_heading = IMAGES, value_name = "PATH")]
    pub image_archive: Vec<PathBuf>,

    /// When to pull images from registries: missing (default), always or never
    ///
    /// Unless the value is `always`, Gauntlet first looks in the local Docker or Podman and in its own cache. The
    /// environment variable GAUNTLET_PULL sets the default.
    #[arg(long, help_heading = IMAGES, value_name = "WHEN", hide_short_help = true)]
    pub pull: Option<Policy>,

    /// Pull from a mirror first, and from REGISTRY only if that fails (can be repeated)
    #[arg(long, help_heading = IMAGES, value_name = "REGISTRY=HOST[/PATH]", hide_short_help = true)]
    pub registry_mirror: Vec<Mirror>,

    /// Trust the certificate authorities in a PEM file for registries (can be repeated)
    #[arg(long, help_heading = IMAGES, value_name = "FILE", hide_short_help = true)]
    pub registry_ca: Vec<PathBuf>,

    /// Use plain HTTP for a registry (can be repeated)
    #[arg(long, help_heading = IMAGES, value_name = "HOST[:PORT]", hide_short_help = true)]
    pub insecure_registry: Vec<String>,

    /// Allow pods to connect to a TCP port outside the cluster (can be repeated)
    ///
    /// HOST:PORT=OTHER:PORT redirects these connections to another server, such as a mock on this machine.
    #[arg(long, help_heading = IMAGES, value_name = "HOST:PORT", hide_short_help = true)]
    pub allow_host: Vec<AllowedHost>,
}

impl ImageArgs {
    /// The settings that say where images come from. `is_packaged` means that the contract asks for programs from this
    /// machine's packages in place of images. Images then come only from archives, unless `--pull` is given.
    ///
    /// # Errors
    /// A variable is invalid, or a file does not exist.
    pub fn settings(&self, is_packaged: bool) -> Result<Settings, Error> {
        let is_packaged = is_packaged && self.pull.is_none();
        let default = if is_packaged { Policy::Never } else { variable(PULL_VARIABLE)?.unwrap_or(Policy::Missing) };
        if let Some(absent) = self.image_archive.iter().chain(&self.registry_ca).find(|path| !path.exists()) {
            return Err(Error::input(format!("{} does not exist", absent.display())));
        }
        let defaults = Settings::default();
        let mut settings = Settings {
            policy: self.pull.unwrap_or(default),
            archives: self.image_archive.clone(),
            asks_engines: !is_packaged,
            mirrors: self.registry_mirror.clone(),
            insecure: self.insecure_registry.clone(),
            authorities: self.registry_ca.clone(),
            cache_limit: variable::<u32>(CACHE_VARIABLE)?.map_or(defaults.cache_limit, |mib| u64::from(mib) << 20),
        };
        // Most machines have no such file, and on some only root may read it.
        if let Ok(text) = std::fs::read_to_string(DOCKER_SETTINGS) {
            add_mirrors_of_docker(&mut settings, &text);
        }
        Ok(settings)
    }
}

/// Adds the Docker Hub mirrors from the text of Docker's `daemon.json`. Mirrors with credentials in their URL are left
/// out.
fn add_mirrors_of_docker(settings: &mut Settings, daemon: &str) {
    let Ok(daemon) = serde_json::from_str(daemon) else { return };
    for (scheme, address) in list(&daemon, "registry-mirrors").filter_map(|url| url.as_str()?.split_once("://")) {
        let Ok(mirror) = format!("docker.io={address}").parse::<Mirror>() else { continue };
        settings.insecure.extend((scheme == "http").then(|| mirror.host.clone()));
        settings.mirrors.push(mirror);
    }
}

fn variable<T: std::str::FromStr<Err: std::fmt::Display>>(name: &str) -> Result<Option<T>, Error> {
    let text = std::env::var_os(name).filter(|text| !text.is_empty()).map(|text| text.to_string_lossy().into_owned());
    text.map(|text| text.parse().map_err(|why| Error::input(format!("{name} is `{text}`: {why}")))).transpose()
}

/// Parses `NAME=IMAGE`.
pub fn replacement(text: &str) -> Result<(String, String), String> {
    let parts = text.split_once('=').filter(|(name, image)| !name.is_empty() && !image.is_empty());
    parts.map(|(name, image)| (name.to_owned(), image.to_owned())).ok_or_else(|| "expected NAME=IMAGE".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mirror_of_docker_is_reached_by_plain_http_only_if_its_url_says_so() {
        let mut settings = Settings::default();
        add_mirrors_of_docker(&mut settings, r#"{"registry-mirrors": ["https://a.example/", "http://b.example:80"]}"#);
        assert_eq!(Vec::from_iter(settings.mirrors.iter().map(|mirror| &mirror.host)), ["a.example", "b.example:80"]);
        assert_eq!(settings.insecure, ["b.example:80"]);
    }
}
