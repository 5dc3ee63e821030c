//! The code that Gauntlet runs inside the cluster: one multi-call program, invoked as `gauntlet agent …`.
//!
//! - [`client`]: clients that use the system and record a history.
//! - [`stores`]: the client and the test dataset of each kind of store.
//! - [`nats_cli`]: a subset of the `nats` command.
//! - [`probe`]: network probes; [`request`], [`burst`]: HTTP requests; [`idle`]: keeps a container running, so that
//!   these commands can be executed in it.
//! - `install`: copies the agent to a volume, so that it can run in the image of a user's own client.
//! - [`self_test`]: checks from inside a pod that volumes, the API, DNS and Services work.
//! - [`handshake`]: the TLS versions and the certificate of a server.
//! - [`confinement`]: reads the security settings of another container; [`attempts`]: tries actions that the other
//!   container must not be allowed to perform.
//! - [`listener`]: a generic stub that stands in for a service and answers on its ports; [`jobs`], [`migrations`]: its
//!   job queue and database migrations, which a contract turns on with the key `jobs` of an image.
//! - [`node`]: the privileged node agent, which injects faults into the pods of its node.
//! - [`dataset`]: the files of backups and volumes.
//! - `s3_gateway`: lets an S3 server answer for any endpoint and bucket.
//! - [`unsynced`]: measures how much data a disk loses in a power loss.
//! - [`websocket`], [`event_stream`], [`tls`], [`http_client`],
//!   [`http_server`], [`lifecycle`], [`settings`], `output`: I/O code shared by these modules and by the
//!   system-specific stubs (`scenarios/systems/<name>/stubs`).
//!
//! This crate contains nothing specific to one system.

pub mod attempts;
pub mod burst;
mod cli;
pub mod client;
pub mod confinement;
pub mod dataset;
pub mod event_stream;
mod exchange;
pub mod handshake;
pub mod http_client;
pub mod http_server;
pub mod idle;
mod install;
pub mod jobs;
pub mod lifecycle;
pub mod listener;
pub mod migrations;
pub mod nats_cli;
pub mod node;
mod output;
pub mod probe;
pub mod request;
mod s3_gateway;
pub mod self_test;
pub mod settings;
pub mod stores;
pub mod tls;
mod tls_or_plain;
pub mod unsynced;
pub mod websocket;

pub use cli::{agent_arguments, dispatch};
