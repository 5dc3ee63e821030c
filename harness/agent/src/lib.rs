//! What Gauntlet runs inside the cluster: one multi-call program, reached as `gauntlet agent …`.
//!
//! - [`workload`]: clients that use the system and record a history.
//! - [`cluster_view`]: what the nodes of a Redis Cluster say of it.
//! - [`nats_cli`]: a subset of the `nats` command.
//! - [`probe`]: whether targets can be reached; [`ask`], [`burst`]: what requests come to; [`idle`]: staying, so that both can be done there.
//! - [`confinement`]: how the processes of another container are confined.
//! - [`listener`]: the stand-in for any service of which only the ports are known; [`jobs`], [`migrations`]: work that it can do beside.
//! - [`node`]: powers over the pods of a node, while somebody renews the lease.
//! - [`dataset`]: known data for a backup to save, and what of it is there.
//! - [`unsynced`]: how much disks lose in a power cut.
//! - [`websocket`], [`event_stream`], [`redis_link`], [`nats_link`], [`etcd_link`], [`tls`], [`http_client`], [`http_server`], [`lifecycle`], [`settings`], `output`: the edges
//!   that these share, also with the stand-ins of single systems (`scenarios/standins`).
//!
//! It names no system.

pub mod ask;
pub mod burst;
mod cli;
pub mod cluster_view;
pub mod confinement;
pub mod dataset;
pub mod etcd_link;
pub mod event_stream;
pub mod http_client;
pub mod http_server;
pub mod idle;
pub mod jobs;
pub mod lifecycle;
pub mod listener;
pub mod migrations;
pub mod nats_cli;
pub mod nats_link;
pub mod node;
mod output;
pub mod postgres_connections;
pub mod postgres_link;
pub mod probe;
pub mod redis_link;
pub mod settings;
pub mod tls;
mod tls_or_plain;
pub mod unsynced;
pub mod websocket;
pub mod workload;

pub use cli::{asked, dispatch};
