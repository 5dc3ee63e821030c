//! One HTTP request that the agent sends for a step of a test, and its result.

use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

#[derive(Debug, Serialize, Deserialize)]
pub struct Request {
    pub method: String,
    pub url: String,
    pub headers: BTreeMap<String, String>,
    pub body: Option<String>,
    pub timeout_ms: u64,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(untagged)]
pub enum Outcome {
    Response {
        status: u16,
        /// The headers, by lower-case name. The values of a repeated header are joined by `, `.
        headers: BTreeMap<String, String>,
        body: String,
    },
    /// There was no complete response.
    Failure { error: String },
}
