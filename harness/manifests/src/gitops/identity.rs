//! Decides which Git URLs refer to the repository that is checked out.

use crate::gitops::checkout::Checkout;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// A path that a declaration reads in a Git repository.
pub struct Mention {
    /// The repository's URL; `None` if the declaration's source is not in the manifests.
    pub url: Option<String>,
    pub path: PathBuf,
    /// Whether the source is the GitRepository that `flux bootstrap` creates, which points to the bootstrapped
    /// repository itself.
    pub is_bootstrap: bool,
}

impl Mention {
    /// Whether the checkout has the path. Every repository has a root, so the root counts only if it has a
    /// kustomization or a chart.
    pub fn fits(&self, checkout: &dyn Checkout) -> bool {
        match self.path.file_name() {
            Some(_) => checkout.exists(&self.path),
            None => checkout.kustomization(&self.path).is_some() || checkout.exists(Path::new("Chart.yaml")),
        }
    }
}

/// The Git addresses (host and path) that refer to the checked-out repository.
#[derive(Default)]
pub struct Identity {
    /// The addresses of the checkout's remotes and of Flux's bootstrap source.
    certain: BTreeSet<String>,
    /// The addresses that [`Self::learn`] assumes to refer to this repository.
    assumed: BTreeSet<String>,
}

impl Identity {
    /// Builds the identity from the URLs of the checkout's remotes. Remotes that are local directories are ignored.
    pub fn from_remotes<'a>(urls: impl Iterator<Item = &'a str>) -> Self {
        let urls = urls.filter(|url| url.contains(':') && !url.starts_with("file:"));
        Self { certain: urls.map(address).collect(), assumed: BTreeSet::new() }
    }

    /// Guesses the repository's URL if no declaration uses a URL that is already known. It picks the URL for which the
    /// most referenced paths exist in the checkout. If the checkout has remotes, the URL must have the same repository
    /// name as one of them, as the upstream of a fork does.
    pub fn learn(&mut self, mentions: &[Mention], checkout: &dyn Checkout) {
        let addressed = || mentions.iter().filter_map(|mention| Some((address(mention.url.as_ref()?), mention)));
        self.certain.extend(addressed().filter(|(_, mention)| mention.is_bootstrap).map(|(address, _)| address));
        if addressed().any(|(address, _)| self.certain.contains(&address)) {
            self.assumed.clone_from(&self.certain);
        }
        if !self.assumed.is_empty() {
            return;
        }
        let may_be_this_repository = |address: &str| {
            self.certain.is_empty()
                || self.certain.iter().any(|known| known.rsplit('/').next() == address.rsplit('/').next())
        };
        let mut paths: BTreeMap<String, BTreeSet<&Path>> = BTreeMap::new();
        for (address, mention) in
            addressed().filter(|(address, mention)| may_be_this_repository(address) && mention.fits(checkout))
        {
            paths.entry(address).or_default().insert(&mention.path);
        }
        let max_path_count = paths.values().map(BTreeSet::len).max();
        paths.retain(|_, url_paths| Some(url_paths.len()) == max_path_count);
        let is_undisputed =
            |url_paths: &BTreeSet<&Path>| paths.values().filter(|other| !other.is_disjoint(url_paths)).count() == 1;
        self.assumed = paths
            .iter()
            .filter(|(_, url_paths)| is_undisputed(url_paths))
            .map(|(address, _)| address.clone())
            .collect();
    }

    pub(crate) fn is_certain(&self, url: &str) -> bool {
        self.certain.contains(&address(url))
    }

    pub(crate) fn is_own(&self, url: &str) -> bool {
        self.is_certain(url) || self.assumed.contains(&address(url))
    }
}

/// Reduces a Git URL to its host and path, which are the same for HTTPS and SSH. The result has no credentials, so
/// messages may show it.
pub(crate) fn address(url: &str) -> String {
    let (rest, separator) = url.split_once("://").map_or((url, ':'), |(_, rest)| (rest, '/'));
    let rest = rest.rsplit_once('@').map_or(rest, |(_, rest)| rest);
    let rest = rest.split_once('?').map_or(rest, |(rest, _)| rest);
    let (host, path) = rest.split_once(separator).unwrap_or((rest, ""));
    let host = host.split_once(':').map_or(host, |(host, _)| host);
    format!("{host}/{}", path.trim_matches('/').trim_end_matches(".git")).to_lowercase()
}
