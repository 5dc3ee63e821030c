//! The credentials that the harness has found for this client. They take precedence over a protocol's own environment
//! variables, such as `PGPASSWORD`.

use anyhow::{Context, Result};
use gauntlet_model::credentials::{ClientCredentials, Credentials, VARIABLE};
use rustls::ClientConfig;

use crate::settings::env;
use crate::tls::{TlsFiles, unverified};

/// Reads the credentials from the environment variables that `get` returns.
///
/// # Errors
/// `GAUNTLET_CREDENTIALS` is invalid.
pub fn from_env(get: impl Fn(&str) -> Option<String>) -> Result<ClientCredentials> {
    let Some(text) = get(VARIABLE) else { return Ok(ClientCredentials::default()) };
    // Discard the parser's error, since it may quote a secret.
    serde_json::from_str(&text).ok().with_context(|| format!("{VARIABLE} is invalid"))
}

/// The credentials for reads and writes.
pub fn client() -> Result<Credentials> {
    Ok(from_env(env)?.client)
}

/// Returns the name of a key or a subject that this client may write to. If the credentials allow writes only under a
/// prefix such as `app:`, that prefix is prepended to `name`.
pub fn prefixed(name: &str) -> Result<String> {
    Ok(client()?.prefix + name)
}

/// The TLS configuration from the credentials, or else from `files`.
///
/// # Errors
/// A certificate or a key is unusable.
pub fn tls(credentials: &Credentials, files: Option<&TlsFiles>) -> Result<Option<ClientConfig>> {
    credentials.tls.as_ref().map(unverified::client_config).or_else(|| files.map(TlsFiles::client_config)).transpose()
}
