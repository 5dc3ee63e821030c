//! Shared by all stubs: shutdown, dependencies and listeners.

use std::net::SocketAddr;
use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result};
use async_nats::jetstream;
use axum::Router;
use axum::serve::ListenerExt;
use gauntlet_agent::lifecycle::LastClient;
use gauntlet_agent::settings::{env, millis};
use gauntlet_agent::stores::nats::link::NatsSettings;
use gauntlet_agent::stores::redis::link::RedisSettings;
use gauntlet_agent::{http_server, lifecycle};
use stub_support::redis_link::Link;
use tokio_util::sync::CancellationToken;

use crate::config_cache;
use crate::health::Health;
use crate::metrics::Metrics;

/// The JetStream streams for jobs and for job results, each as a name and a subject filter.
pub const JOBS: (&str, &str) = ("CORDUM_JOBS", "job.>");
pub const SYS: (&str, &str) = ("CORDUM_SYS", "sys.>");

/// How often a dependency is probed; the probe timeout is a multiple of this.
const WATCH_PERIOD: Duration = Duration::from_secs(1);

/// How long a dependency may be down before the health check fails.
const HEALTH_GRACE: Duration = Duration::from_secs(60);

/// How long JetStream may take to answer, or to acknowledge a message.
const NATS_ANSWER: Duration = Duration::from_secs(3);

pub struct Common {
    /// The name that distinguishes this instance from the other replicas.
    pub instance: String,
    /// Cancelled on SIGTERM.
    pub shutdown: CancellationToken,
    /// Cancelled when the servers must stop. That is a while after `shutdown`, once clients are no longer routed to
    /// this pod.
    pub stop: CancellationToken,
    pub health: Arc<Health>,
    pub metrics: Arc<Metrics>,
    pub last_client: LastClient,
    startup: Duration,
    /// Cancelled at least a second before `stop`. Clients are then asked to close their connections, so that the server
    /// does not close a connection during a request.
    leaving: CancellationToken,
}

impl Common {
    /// Reads the settings that all stubs share, and installs the SIGTERM handler.
    ///
    /// # Errors
    /// A malformed setting.
    pub fn from_process() -> Result<Self> {
        let shutdown = lifecycle::shutdown_on_signal()?;
        let drain = millis("DRAIN_MS", 2000)?;
        let last_client = LastClient::default();
        let stop = lifecycle::drained_of_clients(&shutdown, drain, last_client.clone());
        let leaving = lifecycle::closing_token(&shutdown, drain);
        Ok(Self {
            instance: env("HOSTNAME").unwrap_or_else(|| format!("process-{}", std::process::id())),
            shutdown,
            stop,
            leaving,
            last_client,
            health: Arc::new(Health::new(HEALTH_GRACE)),
            metrics: Arc::new(Metrics::default()),
            startup: millis("STARTUP_DEADLINE_MS", 60_000)?,
        })
    }

    /// The address to listen on: the value of the environment variable `name`, or else `port` on all interfaces.
    ///
    /// # Errors
    /// The variable's value is not a socket address.
    pub fn address(&self, name: &str, port: u16) -> Result<SocketAddr> {
        match env(name) {
            Some(text) => text.parse().with_context(|| format!("{name} is {text:?}, not address:port")),
            None => Ok(SocketAddr::from(([0, 0, 0, 0], port))),
        }
    }

    /// Connects to Redis and keeps probing it.
    ///
    /// # Errors
    /// Timeout or invalid settings.
    pub async fn redis(&self) -> Result<(Link, RedisSettings)> {
        self.redis_as("redis").await
    }

    /// Like [`Common::redis`], but the health report lists the new connection under `name`.
    ///
    /// # Errors
    /// As [`Common::redis`].
    pub async fn redis_as(&self, name: &'static str) -> Result<(Link, RedisSettings)> {
        let settings = RedisSettings::from_env(env)?;
        let link = lifecycle::retry_until_reached(name, self.startup, &self.shutdown, || async {
            let mut link = Link::connect(&settings).await?;
            probe_redis(&mut link).await?;
            Ok::<_, anyhow::Error>(link)
        })
        .await?;
        let watched = link.clone();
        self.watch(name, move || {
            let mut link = watched.clone();
            async move { probe_redis(&mut link).await }
        });
        Ok((link, settings))
    }

    /// Connects to NATS, ensures that both streams exist, and keeps probing.
    ///
    /// # Errors
    /// Timeout or invalid settings.
    pub async fn jetstream(&self, name: &str) -> Result<jetstream::Context> {
        let settings = NatsSettings::from_env(env)?;
        let js = lifecycle::retry_until_reached("nats", self.startup, &self.shutdown, || async {
            let client = settings.connect(name).await?;
            let js = jetstream::ContextBuilder::new().timeout(NATS_ANSWER).ack_timeout(NATS_ANSWER).build(client);
            for (stream, subject) in [JOBS, SYS] {
                js.get_or_create_stream(settings.stream(stream, subject))
                    .await
                    .with_context(|| format!("stream {stream} could not be found or created"))?;
            }
            Ok::<_, anyhow::Error>(js)
        })
        .await?;
        let watched = js.clone();
        self.watch("nats", move || {
            let js = watched.clone();
            async move {
                js.get_stream(JOBS.0).await.with_context(|| format!("stream {} does not answer", JOBS.0))?;
                Ok(())
            }
        });
        Ok(js)
    }

    /// Probes a dependency periodically and updates the health report.
    pub fn watch<F>(&self, name: &'static str, mut ask: impl FnMut() -> F + Send + 'static)
    where
        F: Future<Output = Result<()>> + Send,
    {
        let health = self.health.clone();
        let stop = self.stop.clone();
        health.seen(name, Ok(()));
        tokio::spawn(async move {
            loop {
                health.seen(
                    name,
                    tokio::time::timeout(WATCH_PERIOD * 5, ask()).await.ok().context("no answer").flatten(),
                );
                tokio::select! {
                    () = tokio::time::sleep(WATCH_PERIOD) => {}
                    () = stop.cancelled() => return,
                }
            }
        });
    }

    /// Serves `router` on `address` until the `stop` token is cancelled.
    ///
    /// # Errors
    /// The port is taken, or the listener breaks.
    pub async fn serve(&self, address: SocketAddr, router: Router) -> Result<()> {
        let last_client = self.last_client.clone();
        let listener = http_server::bind(address).await?.tap_io(move |_| last_client.arrived());
        tracing::info!(%address, "serving HTTP");
        http_server::serve(listener, http_server::closing_connections(router, self.leaving.clone()), self.stop.clone())
            .await
    }
}

/// A read that shows that Redis is usable, not merely alive.
async fn probe_redis(link: &mut Link) -> Result<()> {
    redis::cmd("GET").arg(config_cache::KEY).exec_async(link).await.context("redis does not answer")
}
