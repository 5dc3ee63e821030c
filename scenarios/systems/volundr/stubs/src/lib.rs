//! Stubs for Volundr, whose images are not public. Volundr's deployment checklist names three endpoints and no
//! environment variables, so this crate defines the other paths and the variable names. The stubs implement none of
//! Volundr's adapters.
//!
//! - `api`: `PROGRAM stub volundr-api` keeps sessions in PostgreSQL
//! - `skuld`: `PROGRAM stub volundr-skuld`, the broker of one session, keeps its messages on the session's volume

mod api;
mod skuld;

pub use api::{API, run_api};
pub use skuld::{SKULD, run_skuld};
