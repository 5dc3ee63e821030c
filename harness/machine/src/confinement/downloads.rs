//! Decides whether renderers may download charts and bases, and lists the servers, files and environment
//! variables that downloads need.

use crate::confinement::destinations::{NOT_PUBLIC, Server, name_servers};
use parking_lot::Mutex;
use std::ffi::OsString;
use std::path::PathBuf;

pub use crate::programs::source::upstream::VARIABLE;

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

const PROXY_VARIABLES: [&str; 4] = ["HTTP_PROXY", "HTTPS_PROXY", "http_proxy", "https_proxy"];

const NO_PROXY_VARIABLES: [&str; 2] = ["NO_PROXY", "no_proxy"];

static ALLOWED: Mutex<Vec<Server>> = Mutex::new(Vec::new());

/// Allows downloads from a server that the user has named, even if its address is not public. **Never allow a server
/// that was read from a repository.**
pub fn allow(server: Server) {
    ALLOWED.lock().push(server);
}

/// Whether downloads are allowed. They are, unless the user has set the environment variable [`VARIABLE`] to `never`.
pub fn are_allowed() -> bool {
    std::env::var_os(VARIABLE).is_none_or(|value| value != "never")
}

pub(crate) fn files() -> Vec<PathBuf> {
    let ca_paths = CA_VARIABLES.into_iter().filter_map(std::env::var_os);
    let ca_paths = ca_paths.flat_map(|paths| std::env::split_paths(&paths).collect::<Vec<PathBuf>>());
    FILES.into_iter().map(PathBuf::from).chain(ca_paths).collect()
}

/// The servers that any download may use: those that the user has allowed, the user's proxies, and those of DNS.
pub(crate) fn servers() -> Vec<Server> {
    let proxies = PROXY_VARIABLES.into_iter().filter_map(|name| std::env::var(name).ok()?.parse().ok());
    ALLOWED.lock().iter().cloned().chain(proxies).chain(name_servers()).collect()
}

pub(crate) fn variables() -> impl Iterator<Item = (&'static str, OsString)> {
    let passed = CA_VARIABLES.into_iter().chain(PROXY_VARIABLES);
    let passed = passed.filter_map(|name| Some((name, std::env::var_os(name)?)));
    // A URL with an address that is not public bypasses the proxy, which would fetch it unchecked.
    let exceptions = NO_PROXY_VARIABLES.map(|name| {
        let mut entries = Vec::from_iter(std::env::var(name));
        entries.extend(NOT_PUBLIC.map(|(range, _)| range.to_owned()));
        (name, entries.join(",").into())
    });
    passed.chain(exceptions)
}
