//! Compares the deployment before and after one release replaces another.
//!
//! - [`configuration`], [`changes`]: which Secrets, ConfigMaps and pod templates a release changes
//! - [`immutable`]: why the API refuses a release; [`stale`]: pods that keep old settings; [`old_pods`]: pods that stay
//! - [`new_client`]: the access of a client that starts after a release; [`helm`]: `helm test` and `helm uninstall`

pub mod changes;
pub mod configuration;
pub mod helm;
pub mod immutable;
pub mod new_client;
pub mod old_pods;
pub mod stale;
