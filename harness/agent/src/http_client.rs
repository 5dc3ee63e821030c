//! HTTP clients that also work without CA certificates, as in an image that contains only this program.

use anyhow::{Context, Result};
use reqwest::{Client, ClientBuilder};

/// Builds a client that trusts the machine's certificate authorities. If the machine has none, the client supports only
/// plain HTTP.
///
/// # Errors
/// The client configuration is invalid.
pub fn client(configure: impl Fn(ClientBuilder) -> ClientBuilder) -> Result<Client> {
    configure(Client::builder()).build().or_else(|_| plain(&configure))
}

/// Builds a client that loads no certificate authorities and uses no proxy. It supports HTTPS only if `configure` sets
/// up TLS.
///
/// # Errors
/// As with [`client`].
pub fn plain(configure: impl Fn(ClientBuilder) -> ClientBuilder) -> Result<Client> {
    configure(Client::builder().tls_certs_only([]).no_proxy()).build().context("the HTTP client could not be set up")
}
