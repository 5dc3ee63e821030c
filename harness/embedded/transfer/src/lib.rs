//! HTTP for what comes from other machines: images from registries, and programs from download sites.
//!
//! - [`Client`]: sends requests with time-outs, tells the user about retries, and resumes interrupted downloads
//! - [`Failure`]: distinguishes a machine without a network from a server that is slow or busy
//! - `attempts`: how often and when a request is repeated
//! - [`Proxies`]: which proxy the environment names for an address
//! - [`trust`]: custom verification of server certificates

mod attempts;
mod client;
mod failure;
mod proxies;
pub mod trust;

pub use client::{Client, Notify, body};
pub use failure::{Failure, Kind};
pub use proxies::Proxies;
