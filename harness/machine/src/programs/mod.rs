//! Finds the programs that Gauntlet runs, and fetches those that this machine lacks.
//!
//! - [`releases`]: which programs there are, in which versions, and their sources; [`Kubernetes`]: its version
//! - [`Finder`]: the places where they are looked for, and the cache
//! - [`source`]: Debian, conda-forge, upstream's releases and PyPI
//! - [`version`]: what programs report; [`notice`]: progress for the user
//! - `release`: a [`Release`], and the trait of its sources
//! - `machine`: the programs that are installed; [`packages`]: the command that installs more

mod default_version;
mod finder;
mod kubernetes;
mod lock;
mod machine;
pub mod notice;
pub mod packages;
mod release;
pub mod releases;
pub mod source;
pub mod version;

pub use finder::{Finder, Found, find};
pub use kubernetes::Kubernetes;
pub use machine::search_path;
pub use release::{NotFetched, Release, Source};
