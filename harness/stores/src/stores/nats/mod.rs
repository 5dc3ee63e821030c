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

use gauntlet_model::contract::store_settings::JetStream;

/// How often JetStream syncs to disk without a `sync_interval`.
const DEFAULT_SYNC_INTERVAL: &str = "2m";
