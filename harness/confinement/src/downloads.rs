//! Decides whether renderers may download charts and bases, and lists the files and environment variables that
//! downloads need.

use std::ffi::OsString;
use std::path::PathBuf;

pub use gauntlet_programs::source::upstream::VARIABLE;

/// The files for DNS resolution and TLS verification on common distributions. None of them is secret.
const FILES: [&str; 10] = [
    "/etc/resolv.conf",
    "/etc/hosts",
    "/etc/nsswitch.conf",
    "/etc/ssl/certs",
    "/etc/ssl/cert.pem",
    "/etc/pki/tls/certs",
    "/etc/pki/ca-trust",
    "/etc/ca-certificates",
    "/usr/share/ca-certificates",
    "/usr/local/share/ca-certificates",
];

/// The variables that name further certificate authorities.
const CA_VARIABLES: [&str; 3] = ["SSL_CERT_FILE", "SSL_CERT_DIR", "GIT_SSL_CAINFO"];

const PROXY_VARIABLES: [&str; 6] = ["HTTP_PROXY", "HTTPS_PROXY", "NO_PROXY", "http_proxy", "https_proxy", "no_proxy"];

/// Whether downloads are allowed. They are, unless the user has set the environment variable [`VARIABLE`] to `never`.
pub fn are_allowed() -> bool {
    std::env::var_os(VARIABLE).is_none_or(|value| value != "never")
}

pub(crate) fn files() -> Vec<PathBuf> {
    let ca_paths = CA_VARIABLES.into_iter().filter_map(std::env::var_os);
    let ca_paths = ca_paths.flat_map(|paths| std::env::split_paths(&paths).collect::<Vec<PathBuf>>());
    FILES.into_iter().map(PathBuf::from).chain(ca_paths).collect()
}

pub(crate) fn variables() -> impl Iterator<Item = (&'static str, OsString)> {
    CA_VARIABLES.into_iter().chain(PROXY_VARIABLES).filter_map(|name| Some((name, std::env::var_os(name)?)))
}
