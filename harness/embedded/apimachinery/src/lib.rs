//! Types and helpers shared by all components of the embedded Kubernetes.
//!
//! - [`resource`]: names of API resources and the built-in ones
//! - [`object`]: objects as JSON values and access to their metadata
//! - [`status`]: Kubernetes `Status` errors with their reasons and codes
//! - [`selector`]: label and field selectors
//! - [`placement`]: which nodes a pod may run on; [`pod_resources`]: a pod's total requests and limits;
//!   [`volume_match`]: matching volumes to claims; [`quota_usage`]: the quota usage of objects
//! - [`quantity`], [`intstr`], [`timestamp`]: the scalar formats of the API
//! - [`store`]: the log of revisions, with watches
//! - [`view`], [`informer`]: a component's object cache, and the watches that keep it current
//! - [`api`]: the in-process API server interface for controllers, the scheduler and kubelets
//! - [`kubelet`]: the kubelet interface that the API server calls (logs, exec, port-forward)
//! - [`recorder`]: the Event recorder
//! - [`delays`]: simulated delays, and which pods they affected
//!
//! Everything here is synchronous and in memory, except waiting on a [`store::Watcher`].

pub mod api;
pub mod delays;
pub mod informer;
pub mod intstr;
pub mod kubelet;
pub mod object;
pub mod placement;
pub mod pod_resources;
pub mod quantity;
pub mod quota_usage;
pub mod recorder;
pub mod resource;
pub mod selector;
pub mod status;
pub mod store;
pub mod time_zone;
pub mod timestamp;
pub mod view;
pub mod volume_match;

pub use api::{Actor, Api, ApiExt, DeleteOptions, Preconditions, Propagation};
pub use object::{Object, ObjectKey};
pub use resource::GroupResource;
pub use status::{Result, Status};
pub use store::{EventType, Store, WatchEvent, Watcher};
