//! `agent burst`: sends many requests at once from one address, to see whether a proxy limits their rate.

use std::net::SocketAddr;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use clap::Args;
use futures::{StreamExt, stream};
use gauntlet_recording::ingress_probe::Burst;
use http::StatusCode;
use reqwest::{Client, Url};

use crate::http_client;

/// Number of concurrent requests.
const CONCURRENCY: usize = 16;

const REQUEST_TIMEOUT: Duration = Duration::from_secs(8);

#[derive(Args)]
pub struct BurstArgs {
    /// `http://…`
    pub url: String,
    /// Address to connect to, instead of resolving the URL's host.
    #[arg(long, value_name = "ADDRESS:PORT")]
    pub at: SocketAddr,
    /// Number of requests.
    #[arg(long, value_name = "REQUESTS")]
    pub count: u32,
}

/// Sends the requests, and returns how many the proxy rejected and how long they took in total.
///
/// # Errors
/// A request got no response.
pub async fn burst(args: &BurstArgs) -> Result<Burst> {
    let url: Url = args.url.parse().context("not a URL")?;
    let host = url.host_str().context("the URL has no host")?.to_owned();
    let client = http_client::plain(|builder| {
        builder.resolve(&host, args.at).redirect(reqwest::redirect::Policy::none()).timeout(REQUEST_TIMEOUT)
    })?;
    let began = Instant::now();
    let mut answers = stream::iter((0..args.count).map(|_| is_refused(&client, &url))).buffer_unordered(CONCURRENCY);
    let mut refused = 0;
    while let Some(answer) = answers.next().await {
        refused += u32::from(answer.context("no answer")?);
    }
    Ok(Burst { refused, ms: u64::try_from(began.elapsed().as_millis()).unwrap_or(u64::MAX) })
}

/// Sends one request, and returns whether the proxy rejected it instead of forwarding it to a pod.
async fn is_refused(client: &Client, url: &Url) -> reqwest::Result<bool> {
    let answer = client.get(url.clone()).send().await?;
    // The proxy adds `X-Upstream` to responses that come from a pod.
    let has_rate_limit_status =
        [StatusCode::SERVICE_UNAVAILABLE, StatusCode::TOO_MANY_REQUESTS].contains(&answer.status());
    let is_refused = has_rate_limit_status && !answer.headers().contains_key("x-upstream");
    // A connection is reused only after its response body is read.
    answer.bytes().await?;
    Ok(is_refused)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::http_server;
    use axum::Router;
    use axum::routing::get;
    use tokio_util::sync::CancellationToken;

    #[tokio::test]
    async fn only_refusals_by_the_proxy_are_counted() {
        let _ = rustls::crypto::ring::default_provider().install_default();
        let busy = || async { (StatusCode::SERVICE_UNAVAILABLE, [("x-upstream", "0.010")]) };
        let router = Router::new()
            .route("/", get(|| async { "hello" }))
            .route("/limited", get(|| async { StatusCode::SERVICE_UNAVAILABLE }))
            .route("/too-many", get(|| async { StatusCode::TOO_MANY_REQUESTS }))
            .route("/busy", get(busy));
        let listener = http_server::bind("127.0.0.1:0".parse().unwrap()).await.unwrap();
        let at = listener.local_addr().unwrap();
        let stop = CancellationToken::new();
        let served = tokio::spawn(http_server::serve(listener, router, stop.clone()));
        for (path, refused) in [("/", 0), ("/limited", 40), ("/too-many", 40), ("/busy", 0)] {
            let args = BurstArgs { url: format!("http://shop.example{path}"), at, count: 40 };
            assert_eq!(burst(&args).await.unwrap().refused, refused, "{path}");
        }
        stop.cancel();
        tokio::time::timeout(Duration::from_secs(10), served).await.unwrap().unwrap().unwrap();
    }
}
