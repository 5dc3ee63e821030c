//! Security scenarios: pod privileges, seen from inside (`security.pods`); mutual TLS of stores (`security.tls`); and
//! requests without a valid token (`security.tokens`).

mod gateway;
mod identity;
mod pods;
mod tls;
pub(crate) mod tokens;

pub use pods::SecurityPods;
pub use tls::SecurityTls;
pub use tokens::SecurityTokens;
