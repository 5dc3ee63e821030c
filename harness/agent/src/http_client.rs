//! HTTP clients that also work without CA certificates, as in an image that contains only this program.

use anyhow::{Context, Result};
use reqwest::{Client, ClientBuilder};

/// Builds a client that loads no certificate authorities and uses no proxy. It supports HTTPS only if `configure` sets
/// up TLS.
///
/// # Errors
/// The client configuration is invalid.
pub fn plain(configure: impl Fn(ClientBuilder) -> ClientBuilder) -> Result<Client> {
    configure(Client::builder().tls_certs_only([]).no_proxy()).build().context("the HTTP client could not be set up")
}
