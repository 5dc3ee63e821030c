//! Container images for embedded clusters: found, verified, and unpacked into a cache that all clusters share.
//!
//! ```text
//! archive │ Docker, Podman │ registry ──▶ Puller ──▶ unpacker: no privileges, the layer as its root ──▶ cache
//!                                           ▲
//! kubelets ──▶ service ─────────────────────┘   for images that no manifest has named
//! ```
//!
//! - [`Puller`]: which source is asked for an image, under the user's [`Settings`]
//! - `source`: archives, local engines and registries, and the credentials for those
//! - [`cache`]: unpacked layers, their locks and their eviction
//! - [`service`]: lets a cluster, which cannot read the user's files, ask for images
//! - `compression`: reads layers and archives that may be compressed

pub mod cache;
mod compression;
mod digest;
mod image;
mod puller;
pub mod service;
mod settings;
mod source;

pub use compression::{Decompressed, decompressed};
pub use image::{Failure, Image, Origin};
pub use puller::Puller;
pub use settings::{Mirror, Policy, Settings};
