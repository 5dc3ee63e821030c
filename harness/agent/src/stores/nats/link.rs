//! Connects to NATS: a list of servers, with or without TLS.

use std::future::{Ready, ready};
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use async_nats::jetstream::context::{CreateStreamErrorKind, GetStreamErrorKind};
use async_nats::jetstream::message::StreamMessage;
use async_nats::jetstream::publish::PublishAck;
use async_nats::jetstream::stream::{
    Config, DiscardPolicy, RawMessageError, RawMessageErrorKind, RetentionPolicy, StorageType, Stream,
};
use async_nats::jetstream::{self, ErrorCode};
use async_nats::{Client, ConnectOptions, Event, ReconnectToServer, Server, ServerAddr, ServerInfo};
use gauntlet_model::credentials::{Credentials, is_nkey_seed};
use parking_lot::Mutex;

use crate::settings::env;
use crate::stores::credentials;
use crate::tls::TlsFiles;

/// Checks that an acknowledgement proves that the message is stored. One with sequence 0 does not. It means that an
/// earlier message with the same id is still in flight, and may never be stored. nats-server 2.10 answers a retry this
/// way while there is no quorum (nats-server, pull request 5827).
///
/// # Errors
/// The acknowledgement has no sequence.
pub fn stored(ack: PublishAck) -> Result<PublishAck> {
    ensure!(ack.sequence > 0, "an earlier message of the same id is known, but not stored");
    Ok(ack)
}

/// NATS server addresses and connection settings.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NatsSettings {
    /// The URLs of the servers, each `nats://host:port` or `tls://host:port`.
    pub servers: Vec<String>,
    pub tls: Option<TlsFiles>,
    /// Replicas of each JetStream stream.
    pub replicas: usize,
}

impl NatsSettings {
    /// Reads the settings from the variables `NATS_URL`, `NATS_TLS_*` and `NATS_JS_REPLICAS`. `get` looks up a
    /// variable.
    ///
    /// # Errors
    /// As [`TlsFiles::from_env`], or `NATS_JS_REPLICAS` is not a number.
    pub fn from_env(get: impl Fn(&str) -> Option<String>) -> Result<Self> {
        let replicas = match get("NATS_JS_REPLICAS") {
            Some(text) => text.trim().parse().with_context(|| format!("NATS_JS_REPLICAS is {text:?}, not a number"))?,
            None => 1,
        };
        let servers = get("NATS_URL").unwrap_or_else(|| "nats://nats:4222".into());
        Ok(Self {
            servers: servers.split(',').map(|server| server.trim().to_owned()).filter(|s| !s.is_empty()).collect(),
            tls: TlsFiles::from_env("NATS", get)?,
            replicas,
        })
    }

    /// Tries the servers in the order of `servers`, and connects to the first that responds. The client reconnects
    /// automatically, but only to these servers. Other servers of the cluster are advertised by IP address, which their
    /// certificates do not cover.
    ///
    /// # Errors
    /// The settings are invalid, or no server responds.
    pub async fn connect(&self, name: &str) -> Result<Client> {
        let mut credentials = credentials::client()?;
        credentials.password = credentials.password.or_else(|| env("GAUNTLET_NATS_PASSWORD"));
        self.connect_with(name, options(&credentials)?).await
    }

    /// As [`Self::connect`], with these credentials.
    ///
    /// # Errors
    /// As [`Self::connect`], or the server rejects the credentials.
    pub async fn connect_with(&self, name: &str, credentials: ConnectOptions) -> Result<Client> {
        let servers = self
            .servers
            .iter()
            .map(|server| server.parse::<ServerAddr>().with_context(|| format!("{server:?} is not a NATS address")))
            .collect::<Result<Vec<_>>>()?;
        let mut options = credentials
            .name(name)
            .connection_timeout(Duration::from_secs(5))
            .ping_interval(Duration::from_secs(2))
            .request_timeout(Some(Duration::from_secs(5)))
            .ignore_discovered_servers()
            .retain_servers_order()
            .reconnect_to_server_callback(in_turn())
            .max_reconnects(None)
            .reconnect_delay_callback(|attempts| Duration::from_millis((attempts as u64 * 50).min(500)))
            .event_callback(|event| async move { log(&event) });
        if let Some(tls) = &self.tls {
            options = options.require_tls(true).tls_client_config(tls.client_config()?);
        }
        let client = options.connect(servers).await.context("nats does not answer")?;
        tracing::info!(server = client.server_info().server_name, "connected to nats");
        Ok(client)
    }

    /// The `server_name` of the server at this address.
    ///
    /// # Errors
    /// The settings are invalid, or the server does not respond.
    pub async fn name_of(&self, server: &str) -> Result<String> {
        let single_server = Self { servers: vec![server.to_owned()], ..self.clone() };
        Ok(single_server.connect("gauntlet-peers").await?.server_info().server_name)
    }

    /// Returns the configuration for a stream like those of the systems under test: it is stored on disk, is
    /// replicated, and never discards acknowledged messages.
    pub fn stream(&self, name: &str, subject: &str) -> Config {
        Config {
            name: name.into(),
            subjects: vec![subject.into()],
            num_replicas: self.replicas,
            storage: StorageType::File,
            retention: RetentionPolicy::Limits,
            discard: DiscardPolicy::New,
            duplicate_window: Duration::from_secs(120),
            ..Config::default()
        }
    }
}

/// The `max_bytes` of a stream, if the account requires such a limit. The account reserves this size for each replica.
const BOUNDED_BYTES: i64 = 8 << 20;

/// Creates a stream unless it exists.
pub(super) async fn ensure_stream(js: &jetstream::Context, config: Config) -> Result<Stream> {
    let needs_size = |kind| match kind {
        CreateStreamErrorKind::JetStream(error) => error.error_code() == ErrorCode::STREAM_MAX_BYTES_REQUIRED,
        _ => false,
    };
    Ok(match js.get_or_create_stream(config.clone()).await {
        Err(error) if needs_size(error.kind()) => {
            js.create_stream(Config { max_bytes: BOUNDED_BYTES, ..config }).await?
        }
        stream => stream?,
    })
}

/// Whether JetStream says that it has no such stream.
pub(super) fn is_missing(kind: &GetStreamErrorKind) -> bool {
    matches!(kind, GetStreamErrorKind::JetStream(error) if error.error_code() == ErrorCode::STREAM_NOT_FOUND)
}

/// The message at a sequence number, or `None` if there is none.
pub(super) async fn message_at(stream: &Stream, sequence: u64) -> Result<Option<StreamMessage>, RawMessageError> {
    stream.get_raw_message(sequence).await.map(Some).or_else(|error| match error.kind() {
        RawMessageErrorKind::NoMessageFound => Ok(None),
        RawMessageErrorKind::JetStream(error) if error.error_code() == ErrorCode::NO_MESSAGE_FOUND => Ok(None),
        _ => Err(error),
    })
}

/// The options with which a client presents credentials.
pub(super) fn options(credentials: &Credentials) -> Result<ConnectOptions> {
    let mut options = match credentials.clone() {
        Credentials { password: Some(file), .. } if file.contains("BEGIN NATS USER JWT") => {
            ConnectOptions::with_credentials(&file)
                .with_context(|| format!("{} has no credentials", credentials.origin))?
        }
        Credentials { password: Some(seed), .. } if is_nkey_seed(&seed) => ConnectOptions::with_nkey(seed),
        Credentials { user: Some(user), password, .. } => {
            ConnectOptions::with_user_and_password(user, password.unwrap_or_default())
        }
        Credentials { password: Some(token), .. } => ConnectOptions::with_token(token),
        _ => ConnectOptions::new(),
    };
    if let Some(inbox) = &credentials.inbox {
        options = options.custom_inbox_prefix(inbox);
    }
    if let Some(config) = credentials::tls(credentials, None)? {
        options = options.require_tls(true).tls_client_config(config);
    }
    Ok(if credentials.tls.as_ref().is_some_and(|tls| tls.is_first) { options.tls_first() } else { options })
}

/// Returns a callback that chooses the server to reconnect to, in round-robin order. The server that was just lost
/// comes last, since an attempt to reach it could take a full timeout.
fn in_turn() -> impl Fn(Vec<Server>, ServerInfo) -> Ready<Option<ReconnectToServer>> + Send + Sync + 'static {
    let last_tried: Mutex<Option<usize>> = Mutex::default();
    move |servers, _| {
        let mut last_tried = last_tried.lock();
        let connected: Vec<bool> = servers.iter().map(|server| server.did_connect).collect();
        *last_tried = next(&connected, *last_tried);
        let server = last_tried.and_then(|index| servers.get(index));
        ready(server.map(|server| ReconnectToServer { addr: server.addr.clone(), delay: None }))
    }
}

/// Returns the index of the server to try next. Before the first connection, returns `None`, which lets the library try
/// all servers.
fn next(connected: &[bool], last_tried: Option<usize>) -> Option<usize> {
    let last = last_tried.or_else(|| connected.iter().position(|connected| *connected))?;
    Some((last + 1) % connected.len())
}

fn log(event: &Event) {
    match event {
        Event::Connected => tracing::debug!("the connection to nats is up"),
        event => tracing::warn!("nats: {event}"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn acknowledgement_without_a_sequence_is_rejected() {
        let ack = |text: &str| serde_json::from_str::<PublishAck>(text).unwrap();
        for (text, is_stored) in [
            (r#"{"stream":"S","seq":7}"#, true),
            (r#"{"stream":"S","seq":7,"duplicate":true}"#, true),
            (r#"{"stream":"S","seq":0,"duplicate":true}"#, false),
        ] {
            assert_eq!(stored(ack(text)).is_ok(), is_stored, "{text}");
        }
    }

    #[test]
    fn reconnects_rotate_through_the_servers() {
        for (connected, tried, expected) in [
            (&[false, false, false][..], None, None),
            (&[true, false, false], None, Some(1)),
            (&[false, false, true], None, Some(0)),
            (&[true, false, false], Some(1), Some(2)),
            (&[true, false, true], Some(2), Some(0)),
            (&[true], None, Some(0)),
        ] {
            assert_eq!(next(connected, tried), expected, "{connected:?} {tried:?}");
        }
    }

    #[test]
    fn servers_are_a_list() {
        let get = |name: &str| match name {
            "NATS_URL" => Some("tls://a:4222, tls://b:4222".to_owned()),
            "NATS_JS_REPLICAS" => Some("3".to_owned()),
            _ => None,
        };
        let settings = NatsSettings::from_env(get).unwrap();
        assert_eq!(settings.servers, ["tls://a:4222", "tls://b:4222"]);
        assert_eq!(settings.stream("S", "s.>").num_replicas, 3);
    }

    #[test]
    fn invalid_replica_count_is_quoted_in_the_error() {
        let error = NatsSettings::from_env(|name| (name == "NATS_JS_REPLICAS").then(|| "three".into())).unwrap_err();
        assert!(error.to_string().contains("\"three\""));
    }
}
