//! Label selectors: the string form of requests and the object form of specs.

mod label;
mod parser;
mod requirement;

pub use label::LabelSelector;
