//! The Services client: sends requests to each Service continuously, using the protocol of its URL: HTTP, HTTP/2, gRPC,
//! WebSocket, server-sent events, Redis, NATS, DNS or a plain TCP connect. Each Service has two workers: one reuses its
//! connections, and the other connects for each request. A request is *ok*, *refused* if its connection was refused,
//! *failed* if it definitely failed for another reason, and otherwise *unknown*.

use async_trait::async_trait;
use parking_lot::Mutex;
use std::collections::{HashMap, HashSet};
use std::error::Error as _;
use std::net::SocketAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};

use anyhow::{Chain, Result};
use futures::TryFutureExt;
use gauntlet_histories::history::{Operation, OperationGroup, Reply, is_wrong_status};
use reqwest::redirect::Policy;
use reqwest::{ClientBuilder, StatusCode, Version};
use tokio::net::TcpStream;
use tokio::task::{JoinError, JoinSet};
use tokio::time::{MissedTickBehavior, timeout};
use tokio_util::sync::CancellationToken;
use tonic::transport::Channel;
use tonic::{Code, ConnectError};
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_check_response::ServingStatus;
use tonic_health::pb::health_client::HealthClient;

use super::config::{Config, ServiceConfig};
use super::connection::{
    HTTP1, HTTP2, Tls, address_of, host, innermost, is_refusal, local_address, reset_connection, was_not_processed,
};
use super::dns_query;
use super::excerpt::excerpt;
use super::recorder::{Completion, Recorder};
use super::store_clients::StoreClients;
use super::streams::{Streams, with_header};
use super::wrong_answer::is_wrong_answer;
use super::{Client, Workers};
use crate::{http_client, lifecycle};

/// Maximum number of in-flight requests per worker.
const MAX_IN_FLIGHT: usize = 32;

/// How long a new worker waits for a first connection to succeed, before it starts to record requests. A NetworkPolicy
/// may allow a new pod's traffic only a moment after the pod has started.
const ADMITTED_WITHIN: Duration = Duration::from_secs(3);

/// Time without a response after which a connection counts as dead.
const DEAD_CONNECTION_TIMEOUT: Duration = Duration::from_secs(3);

/// If a connection closes within this time after a request was sent, the server may have closed it before the request
/// arrived.
const CLOSE_RACE_WINDOW: Duration = Duration::from_millis(250);

/// How long to wait for the body of an error response, which the error message quotes.
const BODY_TIMEOUT: Duration = Duration::from_millis(100);

/// Two clients: one that connects for each request, and one that keeps its connections.
struct HttpClients {
    fresh: reqwest::Client,
    kept: reqwest::Client,
}

impl HttpClients {
    fn new(common: impl Fn(ClientBuilder) -> ClientBuilder) -> Result<Self> {
        let fresh = http_client::plain(|builder| common(builder).pool_max_idle_per_host(0))?;
        Ok(Self { fresh, kept: http_client::plain(common)? })
    }

    fn select(&self, reuses_connection: bool) -> &reqwest::Client {
        if reuses_connection { &self.kept } else { &self.fresh }
    }
}

pub struct ServicesClient {
    services: Vec<ServiceConfig>,
    http1: HttpClients,
    http2: HttpClients,
    /// The client for streaming responses.
    streaming: reqwest::Client,
    streams: Streams,
    store_clients: StoreClients,
    tls: Tls,
    /// Reused gRPC channels, by URL.
    channels: Mutex<HashMap<String, Channel>>,
    /// The local addresses of the kept HTTP/1.1 connections that have carried a response.
    answered: Mutex<HashSet<SocketAddr>>,
    /// The suggested URLs ([`ServiceConfig::suggested_url`]) that have responded at least once without a server error.
    served: Mutex<HashSet<String>>,
    pause: Duration,
    timeout: Duration,
}

impl ServicesClient {
    /// # Errors
    /// The HTTP clients cannot be set up.
    pub fn new(config: &Config) -> Result<Self> {
        let tls = Tls::new(&config.services);
        let common = |builder: ClientBuilder, protocols: &[&str]| {
            let builder = builder.redirect(Policy::none()).tls_backend_preconfigured(tls.with_alpn(protocols));
            // With port 0, the URL's port is used.
            let known = config.services.iter().filter_map(|service| Some((host(&service.url)?, service.address?)));
            known.fold(builder, |builder, (host, address)| builder.resolve(host, SocketAddr::new(address, 0)))
        };
        let timed = |builder, protocol| common(builder, &[protocol]).timeout(config.op_timeout());
        let streaming = |builder| {
            let builder = common(builder, &[HTTP2, HTTP1])
                .connect_timeout(config.op_timeout())
                .tcp_user_timeout(DEAD_CONNECTION_TIMEOUT);
            builder
                .tcp_keepalive(DEAD_CONNECTION_TIMEOUT / 3)
                .tcp_keepalive_interval(DEAD_CONNECTION_TIMEOUT / 3)
                .tcp_keepalive_retries(2)
        };
        Ok(Self {
            channels: Mutex::default(),
            answered: Mutex::default(),
            served: Mutex::default(),
            services: config.services.clone(),
            http1: HttpClients::new(|builder| timed(builder, HTTP1))?,
            // A timed-out HTTP/2 request leaves its connection in the pool, so let TCP close dead connections.
            http2: HttpClients::new(|builder| {
                timed(builder, HTTP2).http2_prior_knowledge().tcp_user_timeout(DEAD_CONNECTION_TIMEOUT)
            })?,
            streaming: http_client::plain(streaming)?,
            streams: Streams::new(tls.clone()),
            store_clients: StoreClients::default(),
            tls: tls.clone(),
            pause: config.pause(),
            timeout: config.op_timeout(),
        })
    }

    async fn work(
        self: Arc<Self>,
        recorder: Arc<Recorder>,
        process: u32,
        service: ServiceConfig,
        reuses_connection: bool,
        running: CancellationToken,
    ) -> Result<()> {
        self.await_admission(&service).await;
        let service = self.with_answered_protocol(service).await;
        // Start requests at a steady rate, without waiting for earlier responses. Otherwise a request that is stuck on
        // a dead pod would hide that other pods respond.
        let mut under_way = JoinSet::new();
        let mut has_succeeded = false;
        let mut turns = tokio::time::interval(service.pause_ms.map_or(self.pause, Duration::from_millis));
        turns.set_missed_tick_behavior(MissedTickBehavior::Delay);
        'sending: while !running.is_cancelled() {
            while under_way.len() >= MAX_IN_FLIGHT {
                has_request_succeeded(under_way.join_next().await)?;
            }
            under_way.spawn(self.clone().send_request(recorder.clone(), process, service.clone(), reuses_connection));
            turns.tick().await;
            while let Some(end) = under_way.try_join_next() {
                let is_ok = has_request_succeeded(Some(end))?;
                if service.until_failure && has_succeeded && !is_ok {
                    break 'sending;
                }
                has_succeeded |= is_ok;
            }
        }
        while let Some(end) = under_way.join_next().await {
            has_request_succeeded(Some(end))?;
        }
        Ok(())
    }

    /// Waits until a connection succeeds, or for [`ADMITTED_WITHIN`]. After that, the requests record the failures.
    async fn await_admission(&self, service: &ServiceConfig) {
        let never_cancelled = CancellationToken::new();
        let address = address_of(&service.url, service.address);
        let connect = || TcpStream::connect(address.clone());
        if let Err(error) =
            lifecycle::retry_until_reached(&service.name, ADMITTED_WITHIN, &never_cancelled, connect).await
        {
            tracing::debug!("{error:#}");
        }
    }

    /// Switches the Service to its suggested URL if a request to that URL succeeds. The suggestion comes from the
    /// port's name, which may be misleading.
    async fn with_answered_protocol(&self, service: ServiceConfig) -> ServiceConfig {
        let is_same_port = |url: &String| service.url == format!("tcp://{}", address_of(url, None));
        let suggested = service.suggested_url.clone().filter(is_same_port);
        let Some(url) = suggested else { return service };
        let suggested = ServiceConfig { url, ..service.clone() };
        // `false`: over a new connection.
        if self.request(&suggested, false).await.error.is_none() { suggested } else { service }
    }

    /// Returns whether the request succeeded.
    async fn send_request(
        self: Arc<Self>,
        recorder: Arc<Recorder>,
        process: u32,
        service: ServiceConfig,
        reuses_connection: bool,
    ) -> Result<bool> {
        let group = OperationGroup::Service(service.name.clone());
        let scheme = service.url.split_once("://").map_or("", |(scheme, _)| scheme);
        let target = match scheme {
            "grpc" | "grpcs" | "tcp" | "dns" => service.url[scheme.len() + 3..].to_owned(),
            _ => service.url.clone(),
        };
        let operation = match scheme {
            "grpc" | "grpcs" => Operation::GrpcHealth { target },
            "tcp" => Operation::Connect { target },
            "dns" => Operation::DnsQuery { target },
            "ws" | "wss" => Operation::WebSocket { target },
            "sse" | "sses" => Operation::EventStream { target },
            "redis" | "sentinel" | "nats" => Operation::WriteAndRead { target },
            _ => Operation::HttpProbe { target },
        };
        let id = recorder.invoke(process, &group, operation)?;
        let completion = self.request(&service, reuses_connection).await;
        let is_ok = completion.error.is_none();
        recorder.complete(id, completion).map(|()| is_ok)
    }

    async fn request(&self, service: &ServiceConfig, reuses_connection: bool) -> Completion {
        let written = |()| Reply::WriteAndRead;
        match service.url.split_once("://").map_or("", |(scheme, _)| scheme) {
            "grpc" | "grpcs" if reuses_connection => self.check_kept(service).await,
            "grpc" | "grpcs" => self.check(service, None).await,
            "tcp" => {
                let address = address_of(&service.url, service.address);
                self.with_timeout(TcpStream::connect(&address).map_ok(|_| Reply::Connect).err_into()).await
            }
            "dns" => {
                let address = address_of(&service.url, service.address);
                self.with_timeout(dns_query::send(&address).map_ok(|()| Reply::DnsQuery)).await
            }
            "ws" | "wss" => self.with_timeout(self.streams.ping(service, reuses_connection)).await,
            "sse" | "sses" => self.with_timeout(self.streams.listen(&self.streaming, service, reuses_connection)).await,
            "redis" => self.with_timeout(self.store_clients.redis(service, reuses_connection).map_ok(written)).await,
            "sentinel" => {
                self.with_timeout(self.store_clients.sentinel(service, reuses_connection).map_ok(written)).await
            }
            "nats" => self.with_timeout(self.store_clients.nats(service, reuses_connection).map_ok(written)).await,
            _ => self.get(service, reuses_connection).await,
        }
    }

    async fn with_timeout(&self, work: impl Future<Output = Result<Reply>>) -> Completion {
        match timeout(self.timeout, work).await {
            Ok(Ok(reply)) => Completion::ok(reply),
            Ok(Err(error)) => unserved(error.as_ref(), format!("{error:#}")),
            Err(_) => self.timed_out(),
        }
    }

    fn timed_out(&self) -> Completion {
        Completion::unknown(format!("no answer within {} ms", self.timeout.as_millis()))
    }

    /// Like [`Self::check`], but reuses the connection of the previous call if that call succeeded. After a failure it
    /// reconnects, because an unresponsive pod may never recover while other pods are serving.
    async fn check_kept(&self, service: &ServiceConfig) -> Completion {
        let channels = || self.channels.lock();
        let known = channels().get(&service.url).cloned();
        let channel = known.map_or_else(|| self.tls.channel(service), Ok);
        let Ok(channel) = channel else { return self.check(service, None).await };
        let completion = self.check(service, Some(channel.clone())).await;
        match completion.error {
            None => channels().insert(service.url.clone(), channel),
            Some(_) => channels().remove(&service.url),
        };
        completion
    }

    /// Sends a gRPC health check. It counts as ok if the server has no health service, and as failed if the server
    /// returns `UNAVAILABLE` or `NOT_SERVING`.
    ///
    /// A call that the server provably never saw is sent once more, as gRPC's own libraries do whatever their settings
    /// ("transparent retries", gRFC A6). Otherwise no server could shut down without failing calls.
    async fn check(&self, service: &ServiceConfig, kept: Option<Channel>) -> Completion {
        let channel = match kept.map_or_else(|| self.tls.channel(service), Ok) {
            Ok(channel) => channel,
            Err(error) => return Completion::failed(error.to_string()),
        };
        let call = |channel| async { HealthClient::new(channel).check(HealthCheckRequest::default()).await };
        let called = async {
            match call(channel).await {
                Err(status) if was_not_processed(Chain::new(&status)) => match self.tls.channel(service) {
                    Ok(new_channel) => call(new_channel).await,
                    Err(_) => Err(status),
                },
                answer => answer,
            }
        };
        match timeout(self.timeout, called).await {
            Ok(Ok(answer)) if answer.get_ref().status() == ServingStatus::NotServing => {
                Completion::failed("the server reports NOT_SERVING")
            }
            Ok(Ok(_)) => Completion::ok(Reply::GrpcHealth { code: Code::Ok.into() }),
            Ok(Err(status)) if status.source().is_none() && status.code() != Code::Unavailable => {
                Completion::ok(Reply::GrpcHealth { code: status.code().into() })
            }
            Ok(Err(status)) if status.source().is_none() => Completion::failed(innermost(&status)),
            Ok(Err(status)) if Chain::new(&status).any(|cause| cause.is::<ConnectError>()) => {
                unserved(&status, innermost(&status))
            }
            Ok(Err(status)) => Completion::unknown(innermost(&status)),
            Err(_) => self.timed_out(),
        }
    }

    /// Sends an HTTP GET request. If the server closes a reused connection that it takes to be idle, the request is
    /// sent once more, as browsers and proxies do (RFC 9112, 9.3.1). No server can avoid that race.
    async fn get(&self, service: &ServiceConfig, reuses_connection: bool) -> Completion {
        let (clients, url) = match service.url.split_once("://") {
            Some(("h2c", rest)) => (&self.http2, format!("http://{rest}")),
            Some(("h2", rest)) => (&self.http2, format!("https://{rest}")),
            _ => (&self.http1, service.url.clone()),
        };
        let send = |reuses_connection| with_header(clients.select(reuses_connection).get(&url), service).send();
        let begun = Instant::now();
        let answer = match send(reuses_connection).await {
            // Retry over a new connection.
            Err(error) if reuses_connection && self.has_crossed_close(&error, begun.elapsed()) => send(false).await,
            Ok(answer) if reuses_connection && answer.version() == Version::HTTP_11 => {
                self.answered.lock().extend(local_address(answer.extensions()));
                Ok(answer)
            }
            answer => answer,
        };
        match answer {
            Ok(answer)
                if is_success_status(service, answer.status())
                    && !self.has_stopped_serving(service, answer.status()) =>
            {
                Completion::ok(Reply::HttpProbe { status: answer.status().as_u16() })
            }
            Ok(answer) => {
                let is_wrong = is_wrong_status(answer.status().as_u16());
                Completion::failed(described(service, answer).await).wrong_if(is_wrong)
            }
            Err(error) if error.is_connect() => unserved(&error, innermost(&error)),
            // The request may have been served.
            Err(error) => Completion::unknown(innermost(&error)),
        }
    }

    /// Whether a request that failed `after` this time was sent on a connection that the server closed as an idle one.
    ///
    /// A server that shuts down may stop reading long before it closes its connections. Its kernel then resets each one
    /// with unread data (RFC 1122, 4.2.2.13). A server that has read a request and drops it ends the connection without
    /// a reset. That distinction does not hold for HTTP/2, where the unread data may be that of another request.
    fn has_crossed_close(&self, error: &reqwest::Error, after: Duration) -> bool {
        if error.is_connect() || error.is_timeout() {
            return false;
        }
        let was_unread = reset_connection(error).is_some_and(|address| self.answered.lock().remove(&address));
        was_unread || after < CLOSE_RACE_WINDOW
    }

    /// Whether `status` is a server error from a suggested URL that has earlier responded without one. A suggested URL
    /// is only a guess, so one that has always returned 500, for example, does not count as failing. Any other status
    /// marks the URL as working.
    fn has_stopped_serving(&self, service: &ServiceConfig, status: StatusCode) -> bool {
        if service.suggested_url.as_ref() != Some(&service.url) {
            return false;
        }
        let reply = Reply::HttpProbe { status: status.as_u16() };
        if reply.server_failure().is_some() {
            return self.served.lock().contains(&service.url);
        }
        self.served.lock().insert(service.url.clone());
        false
    }
}

#[async_trait]
impl Client for ServicesClient {
    /// Starts the workers, without waiting for the Services to be reachable.
    async fn start(
        self: Arc<Self>,
        recorder: Arc<Recorder>,
        running: CancellationToken,
        _: Duration,
    ) -> Result<Workers> {
        let mut workers = Workers::new();
        let worker_settings = self.services.iter().flat_map(|service| [(service, false), (service, true)]);
        for (process, (service, reuses_connection)) in worker_settings.enumerate() {
            let process = u32::try_from(process).unwrap_or(u32::MAX);
            recorder.expect(OperationGroup::Service(service.name.clone()));
            let work =
                self.clone().work(recorder.clone(), process, service.clone(), reuses_connection, running.clone());
            workers.spawn(work);
        }
        Ok(workers)
    }

    /// This client keeps no lasting data, so there is nothing to read back.
    async fn verify(&self, _: &Arc<Recorder>) -> Result<()> {
        Ok(())
    }
}

/// Describes a response by its status and the start of its body. The request's token is redacted from the body.
async fn described(service: &ServiceConfig, answer: reqwest::Response) -> String {
    let status = format!("status {}", answer.status().as_u16());
    let Ok(Ok(body)) = timeout(BODY_TIMEOUT, answer.bytes()).await else { return status };
    let mut body = String::from_utf8_lossy(&body).into_owned();
    if let Some(token) = service.header.as_ref().and_then(|(_, value)| value.split_whitespace().last()) {
        body = body.replace(token, "{token}");
    }
    if body.trim().is_empty() { status } else { format!("{status} `{}`", excerpt(&body)) }
}

/// The completion of a request that was definitely not served.
fn unserved(error: &(dyn std::error::Error + 'static), text: String) -> Completion {
    if is_refusal(Chain::new(error)) {
        return Completion::refused(text);
    }
    Completion::failed(text).wrong_if(is_wrong_answer(error))
}

/// Whether a status counts as success. By default, every status does. The URL may be that of a Kubernetes probe, where
/// a store may report itself as unhealthy for a while although it serves requests.
fn is_success_status(service: &ServiceConfig, status: StatusCode) -> bool {
    match service.expect {
        Some(expected) => status.as_u16() == expected,
        None => !service.fails_on_server_errors || !status.is_server_error(),
    }
}

/// Unwraps the result of a finished request task, and returns whether the request succeeded.
///
/// # Errors
/// The request could not be recorded.
fn has_request_succeeded(end: Option<Result<Result<bool>, JoinError>>) -> Result<bool> {
    Ok(end.transpose()?.transpose()? == Some(true))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::lifecycle::LastClient;
    use crate::tls_or_plain::TlsOrPlain;
    use crate::{http_server, listener};
    use axum::Router;
    use axum::http::StatusCode;
    use axum::routing::get;
    use gauntlet_histories::history::Outcome;
    use gauntlet_manifests::certificate::ServerCertificate;

    fn grpc_at(listener: &tokio::net::TcpListener) -> ServiceConfig {
        ServiceConfig { url: format!("grpc://{}", listener.local_addr().unwrap()), ..Default::default() }
    }

    /// A timeout for requests that are not expected to time out. It is long enough for a slow machine.
    const PATIENT_MS: u64 = 20_000;

    /// Sends three requests to each Service, and returns their outcomes. The first uses a new connection, and the other
    /// two share a reused one.
    async fn outcomes(services: &[ServiceConfig], op_timeout_ms: u64) -> Vec<(String, Outcome, Option<String>)> {
        let directory = tempfile::tempdir().unwrap();
        let recorder = Arc::new(Recorder::create(directory.path(), "client").unwrap());
        let client = ServicesClient::new(&Config { services: services.to_vec(), op_timeout_ms, ..Config::default() });
        let client = Arc::new(client.unwrap());
        for service in services {
            for keeps in [false, true, true] {
                client.clone().send_request(recorder.clone(), 0, service.clone(), keeps).await.unwrap();
            }
        }
        let attempts = recorder.history().unwrap().attempts;
        let seen = |attempt: gauntlet_histories::history::Attempt| {
            (attempt.group.map(String::from).unwrap_or_default(), attempt.outcome, attempt.error)
        };
        attempts.into_iter().map(seen).collect()
    }

    #[tokio::test]
    async fn over_tls_a_server_has_to_show_the_certificate_of_its_host() {
        let _ = rustls::crypto::ring::default_provider().install_default();
        let made = || rcgen::generate_simple_self_signed(["shop.example".to_owned()]).unwrap();
        let own = made();
        let other = made().cert.pem();
        let bound = http_server::bind("127.0.0.1:0".parse().unwrap()).await.unwrap();
        let at = bound.local_addr().unwrap();
        let server = TlsOrPlain::with_certificate(&own, bound, LastClient::default()).unwrap();
        let server = tokio::spawn(http_server::serve(server, listener::router(), CancellationToken::new()));
        let own = own.cert.pem();
        for (host, certificate, expected) in [
            ("shop.example", ServerCertificate::Any, Outcome::Ok),
            ("other.example", ServerCertificate::Any, Outcome::Ok),
            ("shop.example", ServerCertificate::ForHost, Outcome::Ok),
            ("other.example", ServerCertificate::ForHost, Outcome::Failed),
            ("shop.example", ServerCertificate::OneOf(vec![other.clone(), own]), Outcome::Ok),
            ("shop.example", ServerCertificate::OneOf(vec![other]), Outcome::Failed),
            ("shop.example", ServerCertificate::OneOf(vec![]), Outcome::Failed),
        ] {
            let services = ["https", "h2", "wss", "sses", "grpcs"].map(|scheme| ServiceConfig {
                name: scheme.to_owned(),
                url: format!("{scheme}://{host}:{}/", at.port()),
                address: Some(at.ip()),
                certificate: certificate.clone(),
                ..ServiceConfig::default()
            });
            let found = outcomes(&services, PATIENT_MS).await;
            assert_eq!(found.len(), 15);
            for (scheme, outcome, error) in found {
                assert_eq!(outcome, expected, "{scheme} of {host} with {certificate:?}: {error:?}");
            }
        }
        server.abort();
    }

    #[tokio::test]
    async fn closed_port_is_refused_and_silent_port_is_unknown() {
        let _ = rustls::crypto::ring::default_provider().install_default();
        let silent = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        // Bound but not listening, so that no other process can take the port.
        let closed = tokio::net::TcpSocket::new_v4().unwrap();
        closed.bind("127.0.0.1:0".parse().unwrap()).unwrap();
        let silent_at = silent.local_addr().unwrap();
        let closed_at = closed.local_addr().unwrap();
        for (at, schemes, within_ms, expected) in [
            (
                closed_at,
                &["http", "https", "h2c", "ws", "sse", "grpc", "grpcs", "tcp", "redis", "sentinel", "nats"][..],
                PATIENT_MS,
                Outcome::Refused,
            ),
            (silent_at, &["http", "grpc"][..], 100, Outcome::Unknown),
        ] {
            let service = |scheme: &&str| ServiceConfig { url: format!("{scheme}://{at}"), ..Default::default() };
            let services: Vec<ServiceConfig> = schemes.iter().map(service).collect();
            let found = outcomes(&services, within_ms).await;
            assert_eq!(found.len(), services.len() * 3);
            for (service, (_, outcome, error)) in services.iter().flat_map(|service| [service; 3]).zip(found) {
                assert_eq!(outcome, expected, "{}: {error:?}", service.url);
            }
        }
    }

    /// Accepts one HTTP/2 connection, waits for a request, and sends GOAWAY with this code and no processed streams.
    async fn go_away(listener: &tokio::net::TcpListener, code: u8) -> TcpStream {
        use tokio::io::{AsyncReadExt, AsyncWriteExt};
        const PREFACE: usize = 24;
        let headers = 1;
        let settings = 4;
        let goaway = 7;
        let (mut stream, _) = listener.accept().await.unwrap();
        stream.write_all(&[0, 0, 0, settings, 0, 0, 0, 0, 0]).await.unwrap();
        stream.read_exact(&mut [0; PREFACE]).await.unwrap();
        let mut head = [0; 9];
        while head[3] != headers {
            stream.read_exact(&mut head).await.unwrap();
            stream.read_exact(&mut vec![0; usize::from(head[1]) << 8 | usize::from(head[2])]).await.unwrap();
        }
        stream.write_all(&[0, 0, 8, goaway, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, code]).await.unwrap();
        stream
    }

    #[tokio::test]
    async fn only_a_call_that_a_graceful_shutdown_left_unprocessed_is_sent_again_and_only_once() {
        let _ = rustls::crypto::ring::default_provider().install_default();
        let no_error = 0;
        let internal_error = 2;
        for (codes, expected) in [
            (vec![no_error], Outcome::Ok),
            (vec![no_error, no_error], Outcome::Unknown),
            (vec![internal_error], Outcome::Unknown),
        ] {
            let bound = http_server::bind("127.0.0.1:0".parse().unwrap()).await.unwrap();
            let service = grpc_at(&bound);
            let goaway_codes = codes.clone();
            let server = tokio::spawn(async move {
                let mut open = Vec::new();
                for code in goaway_codes {
                    open.push(go_away(&bound, code).await);
                }
                http_server::serve(bound, listener::router(), CancellationToken::new()).await
            });
            let found = outcomes(&[service], PATIENT_MS).await;
            assert_eq!(found[0].1, expected, "{codes:?}: {found:?}");
            server.abort();
        }
    }

    #[tokio::test]
    async fn only_a_client_that_keeps_connections_repeats_a_request_that_crossed_a_close() {
        use tokio::io::AsyncReadExt;
        let _ = rustls::crypto::ring::default_provider().install_default();
        let client = ServicesClient::new(&Config::default()).unwrap();
        for keeps in [false, true] {
            let bound = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
            let service =
                ServiceConfig { url: format!("http://{}", bound.local_addr().unwrap()), ..Default::default() };
            let server = tokio::spawn(async move {
                bound.accept().await.unwrap().0.read_u8().await.unwrap();
                axum::serve(bound, Router::new()).await.unwrap();
            });
            assert_eq!(client.get(&service, keeps).await.error.is_none(), keeps);
            server.abort();
        }
    }

    #[tokio::test]
    async fn after_a_late_close_only_an_unread_request_on_a_used_connection_is_repeated() {
        use tokio::io::{AsyncReadExt, AsyncWriteExt};
        let _ = rustls::crypto::ring::default_provider().install_default();
        let read_request = async |stream: &mut TcpStream| {
            let mut request = Vec::new();
            while !request.ends_with(b"\r\n\r\n") {
                request.push(stream.read_u8().await.unwrap());
            }
        };
        for (is_used, is_read, expected) in [(true, false, true), (true, true, false), (false, false, false)] {
            let client = ServicesClient::new(&Config { op_timeout_ms: PATIENT_MS, ..Config::default() }).unwrap();
            let bound = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
            let service =
                ServiceConfig { url: format!("http://{}", bound.local_addr().unwrap()), ..Default::default() };
            let server = tokio::spawn(async move {
                let (mut stream, _) = bound.accept().await.unwrap();
                if is_used {
                    read_request(&mut stream).await;
                    stream.write_all(b"HTTP/1.1 204 No Content\r\n\r\n").await.unwrap();
                }
                stream.peek(&mut [0]).await.unwrap();
                if is_read {
                    read_request(&mut stream).await;
                }
                tokio::time::sleep(CLOSE_RACE_WINDOW).await;
                drop(stream);
                axum::serve(bound, Router::new()).await.unwrap();
            });
            if is_used {
                assert_eq!(client.get(&service, true).await.error, None);
                // Lets the connection return to the pool.
                tokio::task::yield_now().await;
            }
            let error = client.get(&service, true).await.error;
            assert_eq!(error.is_none(), expected, "used: {is_used}, read: {is_read}: {error:?}");
            server.abort();
        }
    }

    #[tokio::test]
    async fn an_answer_counts_whatever_its_status_unless_one_is_expected() {
        // Install the TLS provider, as every agent command does at startup.
        let _ = rustls::crypto::ring::default_provider().install_default();
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let router = Router::new()
            .route("/good", get(|| async { "" }))
            .route("/bad", get(|| async { (StatusCode::SERVICE_UNAVAILABLE, "cannot verify t0ken") }));
        let server = tokio::spawn(axum::serve(listener, router).into_future());
        let client = ServicesClient::new(&Config::default()).unwrap();
        let service =
            |url: &str| ServiceConfig { url: url.replace("ADDRESS", &address.to_string()), ..Default::default() };
        let header = Some(("Authorization".to_owned(), "Bearer t0ken".to_owned()));
        let bad = ServiceConfig { header, ..service("http://ADDRESS/bad") };
        for keeps in [false, true] {
            for url in ["http://ADDRESS/good", "h2c://ADDRESS/good"] {
                assert!(client.get(&service(url), keeps).await.error.is_none(), "{url}");
            }
            assert_eq!(client.get(&bad, keeps).await.reply, Some(Reply::HttpProbe { status: 503 }));
            for bad in [
                ServiceConfig { expect: Some(200), ..bad.clone() },
                ServiceConfig { fails_on_server_errors: true, ..bad.clone() },
            ] {
                assert_eq!(client.get(&bad, keeps).await.error.as_deref(), Some("status 503 `cannot verify {token}`"));
            }
        }
        let tcp = ServiceConfig { url: format!("tcp://{address}"), ..ServiceConfig::default() };
        assert!(client.request(&tcp, false).await.error.is_none());
        server.abort();
        let _ = server.await;
        assert!(client.request(&tcp, false).await.error.is_some_and(|error| error.contains("refused")));
    }

    #[tokio::test]
    async fn an_answer_that_no_delay_explains_is_marked_in_every_protocol() {
        let _ = rustls::crypto::ring::default_provider().install_default();
        let bound = http_server::bind("127.0.0.1:0".parse().unwrap()).await.unwrap();
        let address = bound.local_addr().unwrap();
        let certificate = rcgen::generate_simple_self_signed(["shop.example".to_owned()]).unwrap();
        let server = TlsOrPlain::with_certificate(&certificate, bound, LastClient::default()).unwrap();
        let status = |axum::extract::Path(status)| async move { StatusCode::from_u16(status).unwrap() };
        let router = Router::new().route("/{status}", get(status));
        let server = tokio::spawn(http_server::serve(server, router, CancellationToken::new()));
        let plain = [(200, true), (302, true), (401, true), (404, true), (429, false), (503, false)];
        let plain = ["http", "ws", "sse"].into_iter().flat_map(|scheme| plain.map(|answer| (scheme, answer)));
        // The certificate is that of another host.
        let over_tls = ["https", "wss", "sses", "grpcs"].map(|scheme| (scheme, (503, true)));
        for (scheme, (status, is_wrong)) in plain.chain(over_tls) {
            let service = ServiceConfig {
                url: format!("{scheme}://{address}/{status}"),
                expect: (scheme == "http").then_some(204),
                certificate: ServerCertificate::ForHost,
                ..ServiceConfig::default()
            };
            let config = Config { services: vec![service.clone()], op_timeout_ms: PATIENT_MS, ..Config::default() };
            let completion = ServicesClient::new(&config).unwrap().request(&service, false).await;
            let expected = (Outcome::Failed, is_wrong.then_some(Reply::WrongAnswer));
            assert_eq!((completion.outcome, completion.reply), expected, "{}: {:?}", service.url, completion.error);
        }
        server.abort();
    }

    #[tokio::test]
    async fn a_server_error_fails_a_suggested_url_once_that_has_served() {
        let _ = rustls::crypto::ring::default_provider().install_default();
        for (is_suggested, before, during, fails) in [
            (true, 200, 500, true),
            (true, 404, 503, true),
            (true, 501, 502, true),
            (true, 200, 404, false),
            (true, 501, 501, false),
            (true, 500, 500, false),
            (false, 200, 503, false),
        ] {
            let client = ServicesClient::new(&Config::default()).unwrap();
            let url = "http://web:80/robots.txt".to_owned();
            let service = ServiceConfig { suggested_url: is_suggested.then(|| url.clone()), url, ..Default::default() };
            let is_failure = |status: u16| client.has_stopped_serving(&service, StatusCode::from_u16(status).unwrap());
            assert!(!is_failure(before), "{before}");
            assert_eq!(is_failure(during), fails, "{before}, then {during}");
        }
    }

    #[tokio::test]
    async fn a_suggested_protocol_is_used_only_if_the_server_answers_it() {
        let _ = rustls::crypto::ring::default_provider().install_default();
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let address = listener.local_addr().unwrap();
        let server = tokio::spawn(axum::serve(listener, Router::new()).into_future());
        let client = ServicesClient::new(&Config::default()).unwrap();
        for (suggested, used) in [("http", "http"), ("dns", "tcp")] {
            let suggested_url = Some(format!("{suggested}://{address}"));
            let service = ServiceConfig { url: format!("tcp://{address}"), suggested_url, ..Default::default() };
            assert_eq!(client.with_answered_protocol(service).await.url, format!("{used}://{address}"));
        }
        server.abort();
    }

    #[tokio::test]
    async fn a_grpc_server_answers_whether_or_not_it_has_a_health_service() {
        let _ = rustls::crypto::ring::default_provider().install_default();
        let (_reporter, health) = tonic_health::server::health_reporter();
        let with = tonic::service::Routes::new(health).into_axum_router();
        let without = tonic::service::Routes::default().into_axum_router();
        let client = ServicesClient::new(&Config::default()).unwrap();
        for (router, expected) in [(with, Code::Ok), (without, Code::Unimplemented)] {
            let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
            let service = grpc_at(&listener);
            let server = tokio::spawn(axum::serve(listener, router).into_future());
            let reply = client.check(&service, None).await.reply;
            assert_eq!(reply, Some(Reply::GrpcHealth { code: expected.into() }));
            server.abort();
            let _ = server.await;
            assert!(client.check(&service, None).await.error.is_some_and(|error| error.contains("refused")));
        }
    }

    #[tokio::test]
    async fn a_kept_connection_that_falls_silent_is_given_up() {
        let _ = rustls::crypto::ring::default_provider().install_default();
        let client = ServicesClient::new(&Config::default()).unwrap();
        let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
        let service = grpc_at(&listener);
        let serve = async move {
            // Keep the first connection open without ever answering.
            let _first = listener.accept().await.unwrap();
            axum::serve(listener, tonic::service::Routes::default().into_axum_router()).await.unwrap();
        };
        let server = tokio::spawn(serve);
        assert!(client.check_kept(&service).await.error.is_some_and(|error| error.contains("no answer within")));
        for _ in 0..2 {
            assert_eq!(client.check_kept(&service).await.error, None);
        }
        assert_eq!(client.channels.lock().len(), 1);
        server.abort();
    }
}
