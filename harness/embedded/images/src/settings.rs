//! The user's settings for where images may come from.

use std::fmt;
use std::path::PathBuf;
use std::str::FromStr;

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Settings {
    pub policy: Policy,
    /// Files from `docker save`, and OCI layouts as directories or files. These take precedence over every other
    /// source.
    pub archives: Vec<PathBuf>,
    /// Whether the local Docker and Podman are asked.
    pub asks_engines: bool,
    /// Registry mirrors, which are asked in this order before the registry itself.
    pub mirrors: Vec<Mirror>,
    /// Registries, as `host` or `host:port`, that are reached by plain HTTP.
    pub insecure: Vec<String>,
    /// PEM files with certificate authorities, beside those of the system.
    pub authorities: Vec<PathBuf>,
    /// The size in bytes above which layers that are not in use are removed. No single layer may be larger.
    pub cache_limit: u64,
}

impl Default for Settings {
    /// Returns settings with no source of images.
    fn default() -> Self {
        Self {
            policy: Policy::Never,
            archives: vec![],
            asks_engines: false,
            mirrors: vec![],
            insecure: vec![],
            authorities: vec![],
            cache_limit: 20 << 30,
        }
    }
}

impl Settings {
    /// Whether there is any source of images.
    pub fn has_source(&self) -> bool {
        self.policy != Policy::Never || self.asks_engines || !self.archives.is_empty()
    }
}

/// The pull policy, which decides when an image is pulled from a registry.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, strum::Display)]
#[strum(serialize_all = "lowercase")]
pub enum Policy {
    /// Pull an image only if it is not on this machine yet.
    Missing,
    /// Pull every image, except those that an archive has.
    Always,
    Never,
}

impl FromStr for Policy {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let found = [Self::Missing, Self::Always, Self::Never].into_iter().find(|policy| policy.to_string() == text);
        found.ok_or_else(|| "expected missing, always or never".to_owned())
    }
}

/// A mirror of a registry. On the command line it is written as `REGISTRY=HOST[:PORT][/PATH]`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Mirror {
    pub registry: String,
    pub host: String,
    /// The path that precedes repository names on the mirror. It is empty or ends with `/`.
    pub prefix: String,
}

impl FromStr for Mirror {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let parts = text.split_once('=').filter(|(registry, to)| !registry.is_empty() && !to.is_empty());
        let (registry, to) = parts.filter(|_| !text.contains("://") && !text.contains('@')).ok_or(
            "expected REGISTRY=HOST[:PORT][/PATH], without a scheme or a user; \
             --insecure-registry HOST allows plain HTTP",
        )?;
        let (host, path) = to.split_once('/').unwrap_or((to, ""));
        let prefix = path.split('/').filter(|part| !part.is_empty()).map(|part| format!("{part}/")).collect();
        Ok(Self { registry: registry.to_owned(), host: host.to_owned(), prefix })
    }
}

impl fmt::Display for Mirror {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(format!("{}={}/{}", self.registry, self.host, self.prefix).trim_end_matches('/'))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_mirror_has_a_registry_a_host_and_perhaps_a_path() {
        for (text, prefix) in [("a.example=cache:5000", ""), ("a.example=cache:5000/proxy/a", "proxy/a/")] {
            let mirror: Mirror = text.parse().unwrap();
            assert_eq!((mirror.host.as_str(), mirror.prefix.as_str()), ("cache:5000", prefix));
            assert_eq!(mirror.to_string(), text);
        }
        for text in ["cache:5000", "a.example=", "a.example=http://cache", "a.example=me:secret@cache"] {
            assert!(text.parse::<Mirror>().is_err(), "{text}");
        }
    }
}
