//! The disturbances that no experiment can name, because only a procedure in Rust gives them a meaning.
//!
//! - [`deny`]: for the NetworkPolicy test
//! - [`truncate`], [`volumes`], [`wipe`]: for the backup scenarios
//! - [`test_changes`]: for the steps of a user's test

pub mod deny;
pub mod test_changes;
pub mod truncate;
pub mod volumes;
pub mod wipe;
