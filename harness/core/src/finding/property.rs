//! Properties that were compared with a contract, and their promised and observed values.

use serde::{Deserialize, Serialize};

/// A property that is not as promised.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct PropertyDifference {
    /// A label, such as `memory limit`.
    pub property: String,
    pub expected: PropertyValue,
    pub found: PropertyValue,
}

impl PropertyDifference {
    pub fn new(
        property: impl Into<String>,
        expected: impl Into<PropertyValue>,
        found: impl Into<PropertyValue>,
    ) -> Self {
        Self { property: property.into(), expected: expected.into(), found: found.into() }
    }

    /// An object that must exist and does not.
    pub fn missing(object: impl Into<String>) -> Self {
        Self::new(object, PropertyValue::Present, PropertyValue::Absent)
    }
}

/// The promised or the observed value of a property.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum PropertyValue {
    /// The object exists.
    Present,
    /// The object does not exist, or the field is not set.
    Absent,
    /// A list without elements.
    Empty,
    /// Deployed by this overlay.
    InOverlay {
        overlay: String,
    },
    /// Deployed by these overlays and no other.
    OnlyInOverlays {
        overlays: Vec<String>,
    },

    /// A selector selects the pods of this workload.
    PodsOf {
        workload: String,
    },
    /// A selector selects a Service that leads to this port of the workload.
    ServiceOf {
        workload: String,
        port: u16,
    },
    /// A selector does not select what it should.
    NotSelected,
    /// Something of at least one of these kinds refers to it.
    UsedBy {
        kinds: Vec<String>,
    },
    Unused,
    /// The contract lists the key of a Secret.
    Listed,
    /// A pod refers to a key that the contract does not list.
    NotListed,
    SecretReference,
    PlainText,

    /// Anti-affinity or a topology spread constraint keeps pods on different nodes.
    AntiAffinity,
    /// All pods fit on this many nodes, each with these quantities.
    FitsOnNodes {
        count: u32,
        cpu: String,
        memory: String,
    },
    /// The workload of each pod that fits on no node.
    Unschedulable {
        workloads: Vec<String>,
    },
    /// At most this quantity, which is the size of a node's disk.
    FitsOnDisk {
        size: String,
    },

    Allowed,
    NotAllowed,
    ReadOnly,
    Writable,
    /// Mounted, with the path if it was observed in a container.
    Mounted {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        path: Option<String>,
    },
    NotMounted,
    /// Any user but root.
    NotRoot,
    /// Any capabilities but these.
    Without {
        capabilities: Vec<String>,
    },
    /// The value that a process has. `id` is its PID in the container.
    OfProcess {
        value: Box<PropertyValue>,
        id: u32,
        name: String,
    },

    /// Clients are served. An observation has the pods, and the status if the protocol is HTTP.
    Served {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        status: Option<u16>,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pods: Vec<String>,
    },
    /// Clients are refused. An observation has the pods, and the status if the protocol is HTTP.
    Refused {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        status: Option<u16>,
        #[serde(default, skip_serializing_if = "Vec::is_empty")]
        pods: Vec<String>,
    },
    /// A certificate is valid and signed by the authority that clients know.
    Trusted,
    /// Clients reject the certificates of these pods with this error.
    NotTrusted {
        message: String,
        pods: Vec<String>,
    },

    /// A value as a manifest, a contract or a store has it. Older versions recorded every value as text.
    #[serde(untagged)]
    Literal(String),
}

impl PropertyValue {
    /// The promise that every pod serves a client.
    pub const SERVED: Self = Self::Served { status: None, pods: Vec::new() };

    /// The promise that every pod refuses a client.
    pub const REFUSED: Self = Self::Refused { status: None, pods: Vec::new() };

    /// A literal, or [`Self::Absent`] if there is no value.
    pub fn or_absent(value: Option<impl ToString>) -> Self {
        value.map_or(Self::Absent, |value| Self::Literal(value.to_string()))
    }
}

impl From<String> for PropertyValue {
    fn from(literal: String) -> Self {
        Self::Literal(literal)
    }
}

impl From<&str> for PropertyValue {
    fn from(literal: &str) -> Self {
        Self::Literal(literal.to_owned())
    }
}

/// A short form for the tables of this crate's tests: a literal as it is, and any other value as its variant.
#[cfg(test)]
impl std::fmt::Display for PropertyValue {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Literal(literal) => f.write_str(literal),
            other => write!(f, "{other:?}"),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::{from_value, json, to_value};

    #[test]
    fn text_is_read_as_a_literal_and_other_values_by_their_kind() {
        let of_process = PropertyValue::OfProcess { value: Box::new("0".into()), id: 7, name: "server".to_owned() };
        for (value, recorded) in [
            (PropertyValue::from("no rule has it"), json!("no rule has it")),
            (PropertyValue::from("absent"), json!("absent")),
            (PropertyValue::Absent, json!({"kind": "absent"})),
            (PropertyValue::REFUSED, json!({"kind": "refused"})),
            (of_process, json!({"kind": "of-process", "value": "0", "id": 7, "name": "server"})),
        ] {
            assert_eq!(to_value(&value).unwrap(), recorded);
            assert_eq!(from_value::<PropertyValue>(recorded).unwrap(), value);
        }
    }
}
