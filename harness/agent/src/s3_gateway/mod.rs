//! A proxy in front of a test S3 server, which lets that server stand in for any S3 endpoint that a deployment uses,
//! with or without TLS. A bucket is created when a request first names it. The proxy itself stores nothing.
//!
//! - `authority`: issues a certificate for each host name
//! - `copy`: copies a range of an object into a part of an upload, which the server cannot
//! - `signature`: checks that a request is signed with keys from the deployment's Secrets
//! - `translation`: converts requests into the style that the server accepts

mod authority;
mod copy;
mod signature;
mod translation;

use std::net::{Ipv4Addr, SocketAddr};
use std::path::PathBuf;
use std::sync::Arc;

use anyhow::{Context, Result};
use axum::Router;
use axum::body::{Body, Bytes, to_bytes};
use axum::extract::{Request, State};
use axum::response::{IntoResponse, Response};
use axum::routing::get;
use http::request::Parts;
use http::{Method, StatusCode};
use parking_lot::Mutex;
use rustls::ServerConfig;

use crate::lifecycle::{self, LastClient};
use crate::tls_or_plain::TlsOrPlain;
use crate::{http_client, http_server};
use authority::Authority;
use signature::{Refusal, Signed};

/// The size limit of a body, in bytes.
const LARGEST_BODY: usize = 1 << 30;

/// Headers that only describe how a request was sent, and are not forwarded to the server.
const NOT_FORWARDED: [&str; 9] = [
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
    /// The S3 server, which asks for no credentials.
    #[arg(long)]
    server: SocketAddr,
    /// A file with the access key IDs and secret keys to accept, one to a line.
    #[arg(long)]
    keys: PathBuf,
    /// The domains and addresses of the endpoints.
    hosts: Vec<String>,
}

struct Gateway {
    args: GatewayArgs,
    client: reqwest::Client,
    keys: Vec<String>,
    /// The reason for the last refused request. Reading `/_refusal` clears it.
    refusal: Mutex<Option<Refusal>>,
}

/// Serves until SIGTERM. `GET /_authority` returns the CA certificate that clients have to trust. `GET /_refusal`
/// returns the S3 error code of the last refused request, and clears it.
pub async fn run(args: GatewayArgs) -> Result<()> {
    let authority =
        Authority::new(args.hosts.iter().filter(|host| host.parse::<Ipv4Addr>().is_ok()).cloned().collect())?;
    let pem = authority.pem();
    let tls = ServerConfig::builder().with_no_client_auth().with_cert_resolver(Arc::new(authority));
    let listener = http_server::bind((Ipv4Addr::UNSPECIFIED, args.port).into()).await?;
    let listener = TlsOrPlain::with_config(tls, listener, LastClient::default())?;
    let keys = std::fs::read_to_string(&args.keys).with_context(|| format!("cannot read {}", args.keys.display()))?;
    let keys = keys.lines().map(str::to_owned).collect();
    let gateway = Gateway { args, client: http_client::plain(|builder| builder)?, keys, refusal: Mutex::default() };
    let router = Router::new()
        .route("/_authority", get(move || std::future::ready(pem.clone())))
        .route("/_refusal", get(last_refusal))
        // Backup scripts wait for this health endpoint before they upload.
        .route("/minio/health/{probe}", get(|| std::future::ready(StatusCode::OK)))
        .fallback(answer)
        .with_state(Arc::new(gateway));
    http_server::serve(listener, router, lifecycle::shutdown_on_signal()?).await
}

async fn last_refusal(State(gateway): State<Arc<Gateway>>) -> &'static str {
    gateway.refusal.lock().take().map_or("", Into::into)
}

async fn answer(State(gateway): State<Arc<Gateway>>, request: Request) -> Response {
    gateway.answer(request).await.unwrap_or_else(|error| {
        tracing::warn!("{error}");
        refusal(StatusCode::INTERNAL_SERVER_ERROR, "InternalError")
    })
}

fn refusal(status: StatusCode, code: &str) -> Response {
    xml(status, format!("<Error><Code>{code}</Code><Message>{code}</Message></Error>"))
}

fn xml(status: StatusCode, body: String) -> Response {
    (status, [("content-type", "application/xml")], body).into_response()
}

impl Gateway {
    async fn answer(&self, request: Request) -> Result<Response> {
        let (head, body) = request.into_parts();
        let header = |name: &str| head.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default();
        let query = head.uri.query().unwrap_or_default();
        let sent = to_bytes(body, LARGEST_BODY).await.context("cannot read a request")?;
        let body = if header("x-amz-content-sha256").starts_with("STREAMING-") {
            translation::unchunked(&sent).context("a request has malformed chunks")?.into()
        } else {
            sent.clone()
        };
        let (bucket, key) = translation::bucket_and_key(header("host"), head.uri.path(), &body, &self.args.hosts);
        if let Err(why) = (Signed { head: &head, body: &sent, bucket }).verify(&self.keys) {
            *self.refusal.lock() = Some(why);
            return Ok(refusal(StatusCode::FORBIDDEN, why.into()));
        }
        let url = format!("http://{}/{bucket}", self.args.server);
        if !bucket.is_empty() {
            let created = self.client.put(&url).send().await.context("cannot create a bucket")?;
            if !created.status().is_success() && created.status() != StatusCode::CONFLICT {
                return Ok(relayed(created));
            }
        }
        let is_setting = translation::is_about_setting(query);
        let is_about_tags = !key.is_empty() && translation::has_parameter(query, "tagging");
        let is_copy_of_part = head.headers.contains_key(copy::SOURCE) && translation::has_parameter(query, "uploadId");
        match head.method {
            Method::GET if is_about_tags => self.tags(format!("{url}/{key}")).await,
            Method::DELETE if is_about_tags => Ok(StatusCode::NO_CONTENT.into_response()),
            Method::PUT if is_copy_of_part => {
                copy::part(&self.client, self.args.server, &head.headers, &format!("{url}/{key}?{query}")).await
            }
            // The bucket exists by now. Changes of settings are acknowledged and ignored.
            Method::PUT if is_setting || key.is_empty() => Ok(StatusCode::OK.into_response()),
            _ if is_setting => Ok(refusal(StatusCode::NOT_IMPLEMENTED, "NotImplemented")),
            _ if key.is_empty() => self.forward(&head, format!("{url}?{query}"), body).await,
            _ => self.forward(&head, format!("{url}/{key}?{query}"), body).await,
        }
    }

    /// Answers a request for the tags of the object at `url`. Tags are not kept, so an object has none.
    async fn tags(&self, url: String) -> Result<Response> {
        let object = self.client.head(url).send().await.context("the S3 server does not answer")?;
        if object.status() == StatusCode::NOT_FOUND {
            return Ok(refusal(StatusCode::NOT_FOUND, "NoSuchKey"));
        }
        object.error_for_status().context("cannot look for an object")?;
        Ok(xml(StatusCode::OK, "<Tagging><TagSet></TagSet></Tagging>".to_owned()))
    }

    async fn forward(&self, head: &Parts, url: String, body: Bytes) -> Result<Response> {
        let mut headers = head.headers.clone();
        for name in NOT_FORWARDED {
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
