//! `agent exchange`: sends the HTTP request that its standard input describes, and prints the whole response.

use crate::http_client;
use anyhow::{Context, Result};
use gauntlet_recording::exchange::{Outcome, Request};
use reqwest::redirect::Policy;
use std::collections::BTreeMap;
use std::time::Duration;

/// Reading of a response's body stops once this many bytes have arrived.
const LONGEST_BODY: usize = 4 << 20;

/// # Errors
/// Fails if the input is not a valid request. A request that gets no response is not an error: it returns
/// [`Outcome::Failure`].
pub async fn run() -> Result<Outcome> {
    let line = std::io::stdin().lines().next().context("there is no input")??;
    let request: Request = serde_json::from_str(&line).context("the input is no request")?;
    let client = http_client::plain(|builder| {
        let timeout = Duration::from_millis(request.timeout_ms);
        builder.tls_danger_accept_invalid_certs(true).redirect(Policy::none()).timeout(timeout)
    })?;
    let mut builder = client.request(request.method.parse().context("the method is invalid")?, &request.url);
    for (name, value) in &request.headers {
        builder = builder.header(name, value);
    }
    if let Some(body) = request.body {
        builder = builder.body(body);
    }
    let built = builder.build().context("the request is invalid")?;
    let failure = |error: reqwest::Error| format!("{:#}", anyhow::Error::new(error.without_url()));
    Ok(send(&client, built).await.unwrap_or_else(|error| Outcome::Failure { error: failure(error) }))
}

async fn send(client: &reqwest::Client, request: reqwest::Request) -> reqwest::Result<Outcome> {
    let mut response = client.execute(request).await?;
    let mut headers = BTreeMap::new();
    for name in response.headers().keys() {
        let values = response.headers().get_all(name).iter().map(|value| String::from_utf8_lossy(value.as_bytes()));
        headers.insert(name.to_string(), values.collect::<Vec<_>>().join(", "));
    }
    let mut body = Vec::new();
    while body.len() < LONGEST_BODY
        && let Some(chunk) = response.chunk().await?
    {
        body.extend_from_slice(&chunk);
    }
    Ok(Outcome::Response { status: response.status().as_u16(), headers, body: String::from_utf8_lossy(&body).into() })
}
