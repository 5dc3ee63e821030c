//! The privileges of pods, seen from inside (`security.pods`).

mod pods;

pub use pods::SecurityPods;
