//! What is compared between two releases, and the scenarios of releases that are procedures.
//!
//! - [`configuration`], [`changes`]: which Secrets, ConfigMaps and pod templates a release changes
//! - [`immutable`]: why the API refuses a release; [`stale`]: pods that keep old settings; [`old_pods`]: pods that stay
//! - [`new_client`], [`moved_data`]: the access and the data of a client that starts after a release
//! - `migrate`: the documented steps from one overlay to another; `helm`: Helm's commands on a chart

pub mod changes;
pub mod configuration;
mod helm;
pub mod immutable;
mod migrate;
pub mod moved_data;
pub mod new_client;
pub mod old_pods;
pub mod stale;

pub use helm::ReleaseHelm;
pub use migrate::{ReleaseMigrate, overlay_before};
pub use new_client::DATA_KEPT;
pub use stale::StaleSettings;
