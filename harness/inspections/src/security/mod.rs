//! Security scenarios: pod privileges, seen from inside (`security.pods`); mutual TLS of stores (`security.tls`); and
//! requests without a valid token (`security.tokens`).
//! (`security.access`); and mutual TLS of stores (`security.tls`).

mod pods;
mod tls;

pub use pods::SecurityPods;
pub use tls::SecurityTls;
