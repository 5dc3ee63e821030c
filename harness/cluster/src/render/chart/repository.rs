//! Charts that are named by a repository or a URL.

use gauntlet_core::manifests::list;
use gauntlet_core::yaml;
use serde_json::Value;
use std::path::{Path, PathBuf};

/// Whether this is no file, and a name under which Helm fetches a chart: `REPOSITORY/CHART`,
/// `oci://…` or an archive's URL.
pub fn is_remote(name: &Path) -> bool {
    !name.exists() && name.to_str().and_then(url_of_chart).is_some()
}

pub(super) fn url_of_chart(name: &str) -> Option<String> {
    match name.split_once("://") {
        Some((scheme, rest)) => (scheme == "oci" || rest.contains(".tgz")).then(|| name.to_owned()),
        None => url_of(name.split_once('/').filter(|(_, chart)| !chart.contains('/'))?.0),
    }
}

/// The URL that `helm repo add` has recorded under a name.
pub(super) fn url_of(repository: &str) -> Option<String> {
    let path = |variable: &str| std::env::var_os(variable).map(PathBuf::from);
    let of_user = || Some(path("XDG_CONFIG_HOME").or_else(|| Some(path("HOME")?.join(".config")))?.join("helm"));
    let usual = || Some(path("HELM_CONFIG_HOME").or_else(of_user)?.join("repositories.yaml"));
    let text = std::fs::read_to_string(path("HELM_REPOSITORY_CONFIG").or_else(usual)?).ok()?;
    let known: Value = yaml::parse("repositories.yaml", &text).ok()?;
    list(&known, "repositories").find(|it| it["name"] == repository)?["url"].as_str().map(str::to_owned)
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
