//! Access to the Kubernetes API for the nodes and the network of an embedded cluster.
//!
//! - [`resource`]: the resources that they use; [`object`]: objects as JSON values; [`status`]: errors of the API
//! - [`store`]: the cache of objects, which all reads use; [`api`]: the trait for requests to the API server
//! - [`client`]: implements that trait and fills the cache, with `kube`; [`fake`]: an in-memory API server for tests
//! - [`selector`]: label selectors; [`quantity`], [`timestamp`]: the scalar formats of the API
//! - [`pod_resources`]: a pod's total limits; [`pvcs`]: the PVCs of a pod
//! - [`recorder`]: the Event recorder
//! - [`delays`]: simulated delays, and which pods they affected

pub mod api;
pub mod client;
pub mod delays;
pub mod fake;
pub mod object;
pub mod pod_resources;
pub mod pvcs;
pub mod recorder;
pub mod resource;
pub mod status;
pub mod store;
pub mod timestamp;

pub use api::Api;
pub use gauntlet_api_formats::{pattern, quantity, replacement, selector};
pub use object::{Object, ObjectKey};
pub use resource::GroupResource;
pub use status::{Result, Status};
pub use store::{Change, Store, Watcher};
