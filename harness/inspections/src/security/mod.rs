//! Security scenarios: pod privileges, seen from inside (`security.pods`); mutual TLS of stores (`security.tls`); and
//! requests without a valid token (`security.tokens`).
//! (`security.access`).

mod pods;

pub use pods::SecurityPods;
