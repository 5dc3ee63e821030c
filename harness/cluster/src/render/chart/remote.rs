//! Fetches charts from repositories. The Helm process that fetches a chart has the user's credentials, and cannot read
//! the manifests under test.

use super::credentials::{self, url_of};
use super::{CHART, only_file, output};
use crate::render::{NotRendered, downloads};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_machine::confinement::Confined;
use serde_json::json;
use std::ffi::OsString;
use std::path::Path;

/// A chart of a repository.
pub struct Remote<'a> {
    /// The chart's name in `repository`. If there is no `repository`, this is a full reference such as
    /// `oci://example.com/shop`: see [`is_remote`].
    pub name: &'a str,
    /// The repository's URL. For a dependency, it may also be `@NAME` or `alias:NAME`, where `NAME` was registered with
    /// `helm repo add`.
    pub repository: Option<&'a str>,
    /// A version or a range; by default the latest.
    pub version: Option<&'a str>,
}

impl Remote<'_> {
    /// The chart's archive, fetched with `helm pull`.
    pub(super) async fn pulled(&self) -> Result<Vec<u8>, NotRendered> {
        let helm = self.pull(vec!["--destination=archive".into()], None).await?;
        Ok(only_file(&helm, "archive")?)
    }

    /// Fetches the chart and unpacks it into `directory`. The sandbox lets Helm write only below `writable`, so a
    /// crafted directory or chart name cannot make it write elsewhere.
    pub async fn unpack(&self, directory: &Path, writable: &Path) -> Result<(), NotRendered> {
        self.pull(vec!["--untar".into(), "--untardir".into(), directory.into()], Some(writable)).await.map(drop)
    }

    async fn pull(&self, mut arguments: Vec<OsString>, writable: Option<&Path>) -> Result<Confined, NotRendered> {
        arguments.splice(..0, ["pull".into(), format!("--version={}", self.version.unwrap_or_default()).into()]);
        let mut name = self.name.to_owned();
        match self.repository.map(|url| (url.split("://").next().unwrap_or_default(), url)) {
            Some(("oci", url)) => name = format!("{}/{name}", url.trim_end_matches('/')),
            Some(("http" | "https", url)) => arguments.push(format!("--repo={url}").into()),
            Some(_) => return Err(self.unavailable("that takes a plugin of Helm")),
            None => {}
        }
        let helm = credentials::with_indexes(credentials::helm_for(&name)?);
        let helm = writable.into_iter().fold(helm, Confined::writing);
        std::fs::create_dir(helm.directory().join("archive")).with_context(|| "cannot create a temporary directory")?;
        arguments.extend(["--".into(), name.into()]);
        output(&helm, arguments).await.map_err(|error| self.failure(&helm, &error))?;
        Ok(helm)
    }

    /// The chart's archive, fetched with `helm dependency update` as the dependency of an otherwise empty chart.
    pub(super) async fn as_dependency(&self) -> Result<Vec<u8>, NotRendered> {
        let helm = credentials::helm_for(self.repository.unwrap_or_default())?;
        let dependency = json!({"name": self.name, "repository": self.repository, "version": self.version});
        let parent = json!({"apiVersion": "v2", "name": "parent", "version": "1.0.0", "dependencies": [dependency]});
        helm.write(&format!("parent/{CHART}"), parent.to_string())?;
        let updated = output(&helm, ["dependency", "update", "parent"].map(OsString::from).to_vec()).await;
        updated.map_err(|error| self.failure(&helm, &error))?;
        Ok(only_file(&helm, "parent/charts")?)
    }

    fn failure(&self, helm: &Confined, error: &Error) -> NotRendered {
        if let Some(refusal) = helm.refused_download(&error.message) {
            return refusal.into();
        }
        // Helm reports an unreachable repository as a file that is missing from its cache.
        let has_no_index = error.message.contains("no cached repository");
        self.unavailable(if has_no_index { "the repository gives no index" } else { &error.message })
    }

    fn unavailable(&self, why: &str) -> NotRendered {
        let of_repository = self.repository.map(|url| format!(" of {url}")).unwrap_or_default();
        downloads::unavailable(&format!("the chart {}{of_repository}", self.name), why)
    }
}

/// Whether the name is not a local file but a chart that Helm fetches: `REPOSITORY/CHART`, `oci://…` or an archive's
/// URL.
pub fn is_remote(name: &Path) -> bool {
    !name.exists() && name.to_str().and_then(url_of_chart).is_some()
}

fn url_of_chart(name: &str) -> Option<String> {
    match name.split_once("://") {
        Some((scheme, rest)) => (scheme == "oci" || rest.contains(".tgz")).then(|| name.to_owned()),
        None => url_of(name.split_once('/').filter(|(_, chart)| !chart.contains('/'))?.0),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_names_of_helm_are_fetched() {
        for (name, expected) in [
            ("oci://example.com/charts/shop", true),
            ("https://example.com/shop-1.0.0.tgz", true),
            ("https://example.com/all.yaml", false),
            ("no-such-repository/shop", false),
            ("shop", false),
        ] {
            assert_eq!(is_remote(Path::new(name)), expected, "{name}");
        }
    }
}
