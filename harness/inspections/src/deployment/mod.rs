//! The deployment itself, without any fault: whether it is what the contract says,
//! and whether it comes up and stays so.

mod calls;
mod conformance;
mod empty_services;
mod limits;
mod manifests;
mod ports;
mod ready;
mod store_settings;

pub use conformance::Conformance;
pub use manifests::InManifests;
pub use manifests::Manifests;
pub use ready::Ready;
