//! Keeps the input, which may be a stranger's pull request, from the rest of the caller's machine.
//!
//! - [`grants`]: the paths that the caller has named, which are all that this process reads as input
//! - `repository`: which repository a named path belongs to
//! - `reader`: how Gauntlet opens input; `program`: how it starts a program that interprets input
//! - `limits`: the time, memory and output of such a program; [`downloads`]: its network
//! - [`kernel`]: what happens where the kernel cannot confine

pub mod downloads;
pub mod grants;
pub mod kernel;
mod limits;
mod program;
mod reader;
mod repository;

pub use limits::{Exceeded, TEXT_MIB};
pub use program::Confined;
pub use reader::{bytes_of, denied_in, entries, open, outside, resolve, text, text_of};
pub use repository::{checkout_of, repository_of};
