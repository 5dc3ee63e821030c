//! The API server of the embedded Kubernetes.
//!
//! - [`catalog`]: the served resources; [`versions`]: conversion between served and stored versions
//! - [`registry`]: the write pipeline; [`ApiServer`] implements [`embedded_apimachinery::Api`]
//! - [`admission`]: mutating and validating admission
//! - [`schema`]: schema defaulting and validation of writes
//! - [`auth`]: authentication, authorization and the cluster's certificates
//! - [`server`]: HTTPS; [`discovery`], [`tables`], [`subresources`]: responses other than plain objects
//!
//! - [`protobuf`]: bodies that Go clients send
//!
//! Deliberately not implemented: webhooks, aggregated API servers, protobuf responses, audit logs.

mod admission;
pub mod auth;
pub mod catalog;
mod discovery;
mod protobuf;
mod registry;
mod schema;
mod server;
mod subresources;
mod tables;
mod versions;

pub use auth::pki::{Identity, Pki, PkiError};
pub use registry::{ApiServer, Options, refusals};
pub use server::{Server, serve};
