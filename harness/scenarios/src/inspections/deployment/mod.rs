//! Scenarios that check the deployment without injecting a fault: whether it matches its contract, and whether it
//! becomes ready and stays ready.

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
