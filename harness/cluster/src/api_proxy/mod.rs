//! A loopback proxy between one `kubectl` or Helm process and the API server. The proxy keeps the cluster's credentials
//! to itself: the process gets a token that only this proxy accepts. `scope` decides which requests are forwarded.

mod scope;

pub use scope::Scope;

use crate::access::{Access, RUN_LABEL, error_message};
use crate::tls;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use futures::StreamExt;
use futures::stream::FuturesUnordered;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_machine::confinement::Confined;
use http::{Request, Response, StatusCode, header};
use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::server::conn::http1;
use hyper::upgrade::OnUpgrade;
use hyper_util::rt::TokioIo;
use kube::client::Body;
use rustls::pki_types::pem::PemObject;
use rustls::pki_types::{CertificateDer, PrivateKeyDer};
use scope::Decision;
use serde_json::{Value, json};
use std::sync::{Arc, OnceLock};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;

const HOST: &str = "127.0.0.1";

/// The text with which the proxy's response begins if the API server did not answer.
pub const NOT_FORWARDED: &str = "the API cannot be reached";

pub struct Proxy<'a> {
    access: &'a Access,
    run: &'a str,
    /// `None` allows every request. No scope is needed on a cluster that the run created, or for Helm, whose objects
    /// are checked in advance.
    scope: Option<Scope>,
    listener: TcpListener,
    /// The proxy uses TLS even on loopback, because `kubectl` sends a token only over TLS.
    tls: TlsAcceptor,
    certificate: String,
    token: String,
    refused: OnceLock<String>,
}

impl<'a> Proxy<'a> {
    /// # Errors
    /// There is no free port, or no certificate could be made.
    pub async fn bind(access: &'a Access, run: &'a str, scope: Option<Scope>) -> Result<Self, Error> {
        let doing = || "cannot start the proxy for the API";
        let certificate_and_key = tls::self_signed(HOST)?;
        let public = CertificateDer::from_pem_slice(certificate_and_key.as_bytes()).with_context(doing)?;
        let private = PrivateKeyDer::from_pem_slice(certificate_and_key.as_bytes()).with_context(doing)?;
        let config = rustls::ServerConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()));
        let config = config.with_safe_default_protocol_versions().with_context(doing)?;
        let config = config.with_no_client_auth().with_single_cert(vec![public], private).with_context(doing)?;
        Ok(Self {
            access,
            run,
            scope,
            listener: TcpListener::bind((HOST, 0)).await.with_context(doing)?,
            tls: Arc::new(config).into(),
            certificate: certificate_and_key.split_inclusive("-----END CERTIFICATE-----").take(1).collect(),
            token: format!("{:032x}", rand::random::<u128>()),
            refused: OnceLock::new(),
        })
    }

    /// Lets a confined program connect to this proxy's port, and gives the program a kubeconfig for the proxy.
    ///
    /// # Errors
    /// The port is not known, or the kubeconfig cannot be written.
    pub fn admit(&self, program: Confined) -> Result<Confined, Error> {
        let kubeconfig = program.write("kubeconfig", self.kubeconfig(None)?.to_string())?;
        Ok(program.with_port(self.port()?).with_variable("KUBECONFIG", kubeconfig))
    }

    fn port(&self) -> Result<u16, Error> {
        Ok(self.listener.local_addr().with_context(|| "cannot find the port of the proxy for the API")?.port())
    }

    /// A kubeconfig for this proxy, with a default namespace or without one.
    ///
    /// # Errors
    /// The port is not known.
    pub fn kubeconfig(&self, namespace: Option<&str>) -> Result<Value, Error> {
        let server = format!("https://{HOST}:{}", self.port()?);
        let context = json!({"cluster": "run", "user": "run", "namespace": namespace.unwrap_or_default()});
        let cluster = json!({"server": server, "certificate-authority-data": BASE64.encode(&self.certificate)});
        Ok(json!({
            "apiVersion": "v1", "kind": "Config", "current-context": "run",
            "clusters": [{"name": "run", "cluster": cluster}],
            "users": [{"name": "run", "user": {"token": self.token}}],
            "contexts": [{"name": "run", "context": context}],
        }))
    }

    /// The method and path of the first request that was outside of the scope.
    pub fn refused(&self) -> Option<&str> {
        self.refused.get().map(String::as_str)
    }

    /// Serves requests until `work` finishes.
    ///
    /// # Errors
    /// The work fails, or no connection can be accepted.
    pub async fn serving<T>(&self, work: impl Future<Output = Result<T, Error>>) -> Result<T, Error> {
        let serve = accept(&self.listener, |stream| self.serve_connection(stream));
        tokio::select! {
            done = work => done,
            error = serve => Err(error).with_context(|| "the proxy for the API has stopped"),
        }
    }

    /// Serves one connection. Errors are ignored here, because `kubectl` reports a broken connection itself.
    async fn serve_connection(&self, stream: TcpStream) {
        let Ok(stream) = self.tls.accept(stream).await else { return };
        let service = hyper::service::service_fn(|request| self.answer(request));
        let _ = http1::Builder::new().serve_connection(TokioIo::new(stream), service).with_upgrades().await;
    }

    async fn answer(&self, request: Request<Incoming>) -> Result<Response<Body>, hyper::Error> {
        let token = request.headers().get(header::AUTHORIZATION);
        if token.is_none_or(|token| *token != format!("Bearer {}", self.token)) {
            return Ok(failure(StatusCode::UNAUTHORIZED, "wrong token"));
        }
        let answer = match self.allows(&request).await {
            Ok(true) => self.forward(request).await?,
            Ok(false) => {
                self.refused.get_or_init(|| format!("{} {}", request.method(), request.uri().path()));
                Ok(failure(StatusCode::FORBIDDEN, "this is outside of the run"))
            }
            Err(error) => Err(error),
        };
        Ok(answer.unwrap_or_else(|error| match error {
            kube::Error::Api(status) if status.code == 404 => failure(StatusCode::NOT_FOUND, &status.message),
            error => failure(StatusCode::BAD_GATEWAY, &format!("{NOT_FORWARDED}: {}", error_message(&error))),
        }))
    }

    async fn allows(&self, request: &Request<Incoming>) -> Result<bool, kube::Error> {
        let path = request.uri().path();
        match self.scope.as_ref().map_or(Decision::Allow, |scope| scope.decide(request.method(), path)) {
            Decision::Allow => Ok(true),
            Decision::Refuse => Ok(false),
            Decision::AllowIfOwned => {
                let get = Request::get(path).body(vec![]).map_err(kube::Error::HttpError)?;
                let object: Value = self.access.client.request(get).await?;
                Ok(object["metadata"]["labels"][RUN_LABEL] == self.run)
            }
        }
    }

    /// Sends the request to the API server with the cluster's credentials. The outer error means that the request's
    /// body could not be read; the inner error means that the API server could not be reached.
    async fn forward(
        &self,
        mut request: Request<Incoming>,
    ) -> Result<Result<Response<Body>, kube::Error>, hyper::Error> {
        let from_kubectl = hyper::upgrade::on(&mut request);
        let (mut head, body) = request.into_parts();
        for name in [header::AUTHORIZATION, header::HOST] {
            head.headers.remove(name);
        }
        let request = Request::from_parts(head, Body::from(body.collect().await?.to_bytes()));
        Ok(self.access.client.send(request).await.map(|mut response| {
            if response.status() == StatusCode::SWITCHING_PROTOCOLS {
                tokio::spawn(relay_streams(from_kubectl, hyper::upgrade::on(&mut response)));
            }
            response
        }))
    }
}

/// Serves connections concurrently until accepting one fails, and returns that error.
pub async fn accept<F: Future<Output = ()>>(listener: &TcpListener, serve: impl Fn(TcpStream) -> F) -> std::io::Error {
    let mut connections = FuturesUnordered::new();
    loop {
        tokio::select! {
            accepted = listener.accept() => match accepted {
                Ok((stream, _)) => connections.push(serve(stream)),
                Err(error) => return error,
            },
            Some(()) = connections.next() => {}
        }
    }
}

/// Copies the streams of `exec` in both directions until both ends have closed.
async fn relay_streams(kubectl: OnUpgrade, api: OnUpgrade) {
    if let Ok((kubectl, api)) = tokio::try_join!(kubectl, api) {
        let _ = tokio::io::copy_bidirectional(&mut TokioIo::new(kubectl), &mut TokioIo::new(api)).await;
    }
}

fn failure(status: StatusCode, message: &str) -> Response<Body> {
    let mut response = Response::new(Body::from(message.as_bytes().to_vec()));
    *response.status_mut() = status;
    response
}
