//! Lists the kinds that the API server serves without any add-on. Planning, `init` and `lint` use this list, because
//! they have no API server to ask. A test compares the list with a running server.

use std::sync::LazyLock;

/// The kinds that `kubectl api-resources` lists, with a line for each served API version. A line has the form
/// `GROUP/VERSION/KIND [FIRST [LAST]]`, where `FIRST` and `LAST` are the first and last minor versions of Kubernetes
/// that serve the kind. Both are omitted if every supported version serves it.
const KINDS: &str = include_str!("built_in_kinds.txt");

/// A kind in one version of its API.
pub struct Kind {
    pub api_version: &'static str,
    pub name: &'static str,
    /// Whether the newest version of Kubernetes serves it.
    pub is_current: bool,
    /// Whether every supported version of Kubernetes serves it.
    pub is_everywhere: bool,
}

impl Kind {
    /// The API group; empty for the core group.
    pub fn group(&self) -> &'static str {
        self.api_version.split_once('/').map_or("", |(group, _)| group)
    }
}

/// The kinds that some supported version of Kubernetes serves.
pub fn all() -> &'static [Kind] {
    static ALL: LazyLock<Vec<Kind>> = LazyLock::new(|| {
        let kind = |line: &'static str| {
            let words: Vec<&str> = line.split(' ').collect();
            let (api_version, name) = words[0].rsplit_once('/')?;
            Some(Kind { api_version, name, is_current: words.len() < 3, is_everywhere: words.len() == 1 })
        };
        KINDS.lines().filter_map(kind).collect()
    });
    &ALL
}

/// The kinds that Kubernetes 1.`minor` serves, each as `GROUP/VERSION/KIND`, or `v1/KIND` in the core group.
pub fn served_by(minor: u32) -> impl Iterator<Item = &'static str> {
    KINDS.lines().filter_map(move |line| {
        let bound = |at: usize| line.split(' ').nth(at).and_then(|word| word.parse::<u32>().ok());
        let is_served = (bound(1).unwrap_or(0)..=bound(2).unwrap_or(u32::MAX)).contains(&minor);
        line.split(' ').next().filter(|_| is_served)
    })
}

/// The first minor version of Kubernetes that serves a kind, if that kind is current and older versions lack it.
pub fn added_in(api_version: &str, kind: &str) -> Option<u32> {
    let prefix = format!("{api_version}/{kind} ");
    KINDS.lines().find_map(|line| line.strip_prefix(&prefix)?.parse().ok())
}

/// The names of the kinds that the newest Kubernetes version serves, such as `Deployment`.
pub fn names() -> impl Iterator<Item = &'static str> {
    served_by(u32::MAX).filter_map(|kind| kind.rsplit('/').next())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_kind_is_served_from_its_first_version_to_its_last() {
        for (kind, minor, is_served) in [
            ("v1/Pod", 29, true),
            ("networking.k8s.io/v1/ServiceCIDR", 32, false),
            ("networking.k8s.io/v1/ServiceCIDR", 33, true),
            ("flowcontrol.apiserver.k8s.io/v1beta3/FlowSchema", 31, true),
            ("flowcontrol.apiserver.k8s.io/v1beta3/FlowSchema", 32, false),
        ] {
            assert_eq!(served_by(minor).any(|served| served == kind), is_served, "{kind} in 1.{minor}");
        }
        assert_eq!(added_in("networking.k8s.io/v1", "ServiceCIDR"), Some(33));
        assert_eq!(added_in("flowcontrol.apiserver.k8s.io/v1beta3", "FlowSchema"), None);
    }
}
