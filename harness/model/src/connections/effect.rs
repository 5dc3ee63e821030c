//! What NetworkPolicies do to a connection.

use serde::{Deserialize, Serialize};

/// How NetworkPolicies treat a connection at one of its ends.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct PolicyEffect {
    pub end: ConnectionEnd,
    pub effect: Effect,
    /// Names of the policies with this effect.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub policies: Vec<String>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum ConnectionEnd {
    /// The end at which egress rules apply.
    Source,
    /// The end at which ingress rules apply.
    Destination,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum Effect {
    /// No policy selects this end, so it is open.
    NotSelected,
    Allowed,
    /// The effect depends on an address that is rewritten in transit.
    Unclear,
    Denied,
}

impl PolicyEffect {
    pub fn not_selected(end: ConnectionEnd) -> Self {
        Self { end, effect: Effect::NotSelected, policies: vec![] }
    }
}
