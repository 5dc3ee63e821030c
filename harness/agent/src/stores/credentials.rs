//! The credentials that the harness has found for this client. They take precedence over the variables of each
//! protocol.

use anyhow::{Context, Result};
use gauntlet_core::credentials::{ClientCredentials, Credentials, VARIABLE};
use rustls::ClientConfig;

use crate::settings::env;
use crate::tls::{TlsFiles, unverified};

/// The credentials among the variables that `get` gives.
///
/// # Errors
/// Their variable is invalid.
pub fn from_env(get: impl Fn(&str) -> Option<String>) -> Result<ClientCredentials> {
    let Some(text) = get(VARIABLE) else { return Ok(ClientCredentials::default()) };
    // The parser's error may quote a secret.
    serde_json::from_str(&text).ok().with_context(|| format!("{VARIABLE} is invalid"))
}

/// The credentials for reads and writes.
///
/// # Errors
/// As [`from_env`].
pub fn client() -> Result<Credentials> {
    Ok(from_env(env)?.client)
}

/// The name of a key or a subject among those that the user may write.
///
/// # Errors
/// As [`from_env`].
pub fn prefixed(name: &str) -> Result<String> {
    Ok(client()?.prefix + name)
}

/// The TLS of the credentials, or else that of these files.
///
/// # Errors
/// A certificate or a key is unusable.
pub fn tls(credentials: &Credentials, files: Option<&TlsFiles>) -> Result<Option<ClientConfig>> {
    credentials.tls.as_ref().map(unverified::client_config).or_else(|| files.map(TlsFiles::client_config)).transpose()
}
