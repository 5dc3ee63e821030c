//! A proxy that lets an S3 server answer for any endpoint, with or without TLS. Each bucket exists once it is named,
//! and every access key is accepted. It stores nothing itself.
//!
//! - `authority`: certificates
//! - `translation`: the forms of requests

mod authority;
mod translation;

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::sync::atomic::{AtomicUsize, Ordering};

use anyhow::{Context, Result};
use axum::Router;
use axum::body::{Body, Bytes, to_bytes};
use axum::extract::{Request, State};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use http::request::Parts;
use http::{Method, StatusCode};
use rustls::ServerConfig;

use crate::lifecycle::{self, LastClient};
use crate::tls_or_plain::TlsOrPlain;
use crate::{http_client, http_server};
use authority::Authority;

/// In bytes.
const LARGEST_BODY: usize = 1 << 30;

/// Headers about the way in which a request was sent.
const NOT_PASSED_ON: [&str; 9] = [
    "authorization",
    "content-encoding",
    "content-length",
    "expect",
    "host",
    "transfer-encoding",
    "x-amz-content-sha256",
    "x-amz-decoded-content-length",
    "x-amz-trailer",
];

#[derive(clap::Args)]
pub struct GatewayArgs {
    #[arg(long)]
    port: u16,
    /// The S3 server, which asks for no login.
    #[arg(long)]
    server: SocketAddr,
    /// The domains and addresses of the endpoints.
    hosts: Vec<String>,
}

struct Gateway {
    args: GatewayArgs,
    client: reqwest::Client,
    /// How many requests had no signature.
    unsigned: AtomicUsize,
}

/// Serves until SIGTERM. `/_authority` has the certificate to trust, and `/_unsigned` the number of refused requests.
pub async fn run(args: GatewayArgs) -> Result<()> {
    let authority = Authority::new(args.hosts.iter().filter(|it| it.parse::<Ipv4Addr>().is_ok()).cloned().collect())?;
    let pem = authority.pem();
    let tls = ServerConfig::builder().with_no_client_auth().with_cert_resolver(Arc::new(authority));
    let listener = http_server::bind((Ipv4Addr::UNSPECIFIED, args.port).into()).await?;
    let listener = TlsOrPlain::with_config(tls, listener, LastClient::default())?;
    let gateway = Gateway { args, client: http_client::plain(|it| it)?, unsigned: AtomicUsize::new(0) };
    let router = Router::new()
        .route("/_authority", get(move || std::future::ready(pem.clone())))
        .route("/_unsigned", get(unsigned))
        // Scripts wait for it before they upload.
        .route("/minio/health/{probe}", get(|| std::future::ready(StatusCode::OK)))
        .fallback(answer)
        .with_state(Arc::new(gateway));
    http_server::serve(listener, router, lifecycle::shutdown_on_signal()?).await
}

async fn unsigned(State(gateway): State<Arc<Gateway>>) -> String {
    gateway.unsigned.load(Ordering::Relaxed).to_string()
}

async fn answer(State(gateway): State<Arc<Gateway>>, request: Request) -> Response {
    gateway.answer(request).await.unwrap_or_else(|error| {
        tracing::warn!("{error}");
        refusal(StatusCode::INTERNAL_SERVER_ERROR, "InternalError")
    })
}

fn refusal(status: StatusCode, code: &str) -> Response {
    let body = format!("<Error><Code>{code}</Code><Message>{code}</Message></Error>");
    (status, [("content-type", "application/xml")], body).into_response()
}

impl Gateway {
    async fn answer(&self, request: Request) -> Result<Response> {
        let (head, body) = request.into_parts();
        let header = |name: &str| head.headers.get(name).and_then(|it| it.to_str().ok()).unwrap_or_default();
        let query = head.uri.query().unwrap_or_default();
        let mut body = to_bytes(body, LARGEST_BODY).await.context("cannot read a request")?;
        if !header("authorization").starts_with("AWS") && !query.contains("Signature=") {
            self.unsigned.fetch_add(1, Ordering::Relaxed);
            return Ok(refusal(StatusCode::FORBIDDEN, "AccessDenied"));
        }
        if header("x-amz-content-sha256").starts_with("STREAMING-") {
            body = translation::unchunked(&body).context("a request has malformed chunks")?.into();
        }
        let (bucket, key) = translation::bucket_and_key(header("host"), head.uri.path(), &body, &self.args.hosts);
        let url = format!("http://{}/{bucket}", self.args.server);
        if !bucket.is_empty() {
            let created = self.client.put(&url).send().await.context("cannot create a bucket")?;
            if !created.status().is_success() && created.status() != StatusCode::CONFLICT {
                return Ok(relayed(created));
            }
        }
        let is_setting = translation::is_about_setting(query);
        match head.method {
            Method::PUT if is_setting || key.is_empty() => Ok(StatusCode::OK.into_response()),
            _ if is_setting => Ok(refusal(StatusCode::NOT_IMPLEMENTED, "NotImplemented")),
            _ if key.is_empty() => self.pass_on(&head, format!("{url}?{query}"), body).await,
            _ => self.pass_on(&head, format!("{url}/{key}?{query}"), body).await,
        }
    }

    async fn pass_on(&self, head: &Parts, url: String, body: Bytes) -> Result<Response> {
        let mut headers = head.headers.clone();
        for name in NOT_PASSED_ON {
            headers.remove(name);
        }
        headers.insert("content-length", body.len().into());
        let request = self.client.request(head.method.clone(), url).headers(headers).body(body);
        Ok(relayed(request.send().await.context("the S3 server does not answer")?))
    }
}

fn relayed(response: reqwest::Response) -> Response {
    http::Response::<reqwest::Body>::from(response).map(Body::new)
}
