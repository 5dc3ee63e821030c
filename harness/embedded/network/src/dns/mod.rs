//! DNS of the cluster: the zone `cluster.local` and its reverse names, nothing else.
//!
//! - [`zone`]: a name's records, computed from the API's objects at the time of the query (pure)
//! - [`answers`]: the cache, whose answers may be stale
//! - [`misses`]: the names that did not resolve
//! - [`server`]: serves the answers over UDP and TCP
//!
//! No query is forwarded to another server. Names outside the zone get NXDOMAIN, except for external hosts that are
//! allowed ([`crate::egress`]), diverted ([`crate::diverted`]) or replaced by a Service.

pub mod answers;
pub mod misses;
pub mod server;
pub mod zone;

pub use answers::{Answers, Cache};
pub use misses::Misses;
pub use server::serve;
