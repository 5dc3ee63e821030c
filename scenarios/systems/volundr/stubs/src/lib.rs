//! Stubs for Volundr, whose images are not public. The checklist names three endpoints and no variables: the other
//! paths and the spelling of settings were chosen here. No adapter is implemented.
//!
//! - `api`: `PROGRAM stub volundr-api` keeps sessions in PostgreSQL
//! - `skuld`: `PROGRAM stub volundr-skuld`, the broker of one session, keeps its messages on the session's volume

mod api;
mod skuld;

pub use api::{API, run_api};
pub use skuld::{SKULD, run_skuld};
