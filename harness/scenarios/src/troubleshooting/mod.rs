//! `troubleshooting.symptoms`: tests the symptoms that a system's document lists.
//!
//! - `symptoms`: the scenario
//! - `groups`: which symptoms are produced at the same time
//! - `probe`: detects whether a symptom is present
//! - `sign`: the pure part of that detection
//! - `cpu`: the CPU usage of containers
//! - `controller`: a harness pod in place of the ingress controller, for symptoms that are only visible from outside

mod controller;
mod cpu;
mod groups;
mod probe;
mod section;
mod sign;
mod symptoms;

pub use symptoms::TroubleshootingSymptoms;
