//! Isolates the input, which may be an untrusted pull request, from the rest of the user's machine.
//!
//! - [`grants`]: the paths that the user has named; this process reads no other paths as input
//! - `repository`: finds the repository that a named path belongs to
//! - `ignored`: the files of a repository that git ignores; [`git`]: runs git
//! - `withheld`: says why a path may not be read
//! - `reader`: opens input files; `program`: starts a program that interprets input
//! - `limits`: limits the time, memory and output of such a program; [`downloads`]: its network access
//! - `destinations`: the addresses that such a program may connect to
//! - [`kernel`]: handles kernels that cannot confine programs

mod destinations;
pub mod downloads;
pub mod git;
pub mod grants;
mod ignored;
pub mod kernel;
mod limits;
mod program;
mod reader;
mod repository;
mod withheld;

pub use destinations::{NotAServer, Server};
pub use limits::{Exceeded, TEXT_MIB};
pub use program::Confined;
pub use reader::{bytes_of, denied_in, entries, open, resolve, text, text_of};
pub use repository::{checkout_of, repository_of};
