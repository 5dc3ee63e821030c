//! HTTP for what comes from other machines: images from registries, and programs from download sites.
//!
//! - [`Client`]: requests with time-outs, which are repeated visibly; downloads go on where they broke off
//! - [`Failure`]: tells a machine without a network from a server that is slow or busy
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
