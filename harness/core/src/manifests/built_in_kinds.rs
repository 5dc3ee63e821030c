//! The kinds that the API server of the default version of Kubernetes serves without any add-on.
//!
//! The list is that of `kubectl api-resources`, in each served version. A test compares it with a running server.

const KINDS: &str = include_str!("built_in_kinds.txt");

/// Each as `GROUP/VERSION/KIND`, or `v1/KIND` in the core group.
pub fn with_versions() -> impl Iterator<Item = &'static str> {
    KINDS.lines()
}

/// Their names, such as `Deployment`.
pub fn names() -> impl Iterator<Item = &'static str> {
    with_versions().filter_map(|kind| kind.rsplit('/').next())
}
