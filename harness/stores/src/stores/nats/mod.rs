//! NATS, with or without JetStream.
//!
//! - `driver`, `test_data`: the driver for NATS with JetStream; `core`: the driver for NATS without it
//! - `peers`: replica state as reported by stream leaders
//! - `status`: converts that state to the status type that all stores share

mod core;
mod credentials;
mod driver;
mod needs;
mod peers;
mod recognition;
mod restore;
mod status;
mod survey;
mod test_data;

pub(super) use needs::needs;
pub(super) use recognition::recognise;

use gauntlet_recording::certificate_names::NameNotCovered;
use serde::Deserialize;

/// How often JetStream syncs to disk without a `sync_interval`.
const DEFAULT_SYNC_INTERVAL: &str = "2m";

/// NATS servers with JetStream.
#[derive(Debug, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct JetStream {
    /// The number of servers.
    servers: u32,
    /// The number of replicas of every stream.
    stream_replicas: u32,
    /// The names of the system's streams.
    streams: Vec<String>,
    /// How often the servers sync to disk: a duration, or `always`. Without it, JetStream's default of two minutes
    /// is assumed.
    #[serde(default)]
    sync_interval: Option<String>,
    /// For an inferred store: the servers whose certificates do not cover their names, although the other servers' do.
    #[serde(skip)]
    misnamed: Vec<NameNotCovered>,
}
