//! Security scenarios: pod privileges, seen from inside (`security.pods`); service account permissions
//! (`security.access`); mutual TLS of stores (`security.tls`); and requests without a valid token (`security.tokens`).

mod access;
mod gateway;
mod identity;
mod pods;
mod tls;
pub(crate) mod tokens;

pub use access::SecurityAccess;
pub use pods::SecurityPods;
pub use tls::SecurityTls;
pub use tokens::SecurityTokens;
