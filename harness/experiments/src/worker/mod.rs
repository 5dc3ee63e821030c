//! Scenarios for workloads that process the jobs that clients submit.

mod loss;

pub use loss::WorkerLoss;
