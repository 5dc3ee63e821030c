//! Losing members of an etcd.
//!
//! - [`answers`]: the status that members report about themselves and their leader
//! - [`member_loss`]: the scenario

pub mod answers;
pub mod member_loss;

pub use member_loss::MemberLoss;
