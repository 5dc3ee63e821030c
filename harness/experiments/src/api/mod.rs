//! Scenarios in which the API server is unavailable.

mod outage;

pub use outage::ApiServerOutage;
