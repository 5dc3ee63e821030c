//! Properties that were compared with a contract, and their promised and observed values.

use crate::check::{Check, CheckResult};
use gauntlet_findings::findings;
use gauntlet_findings::words::list;
use serde::{Deserialize, Serialize};
use std::fmt;

findings! {
    /// The result of comparing properties with a contract. `properties` names every property that was compared, and
    /// `differences` describes those that are not as promised.
    #[derive(Debug, Clone, Default, Deserialize)]
    pub Compared { properties: Vec<String>, differences: Vec<PropertyDifference> } = "compared"
        => match differences.is_empty() {
            true => list(properties),
            false => differences.iter().map(PropertyDifference::to_string).collect::<Vec<String>>().join("; "),
        };
}

impl Compared {
    /// The check passes if nothing differs, and fails otherwise.
    pub fn result(self, check: &Check) -> CheckResult {
        if self.differences.is_empty() { check.passed(self) } else { check.failed(self) }
    }
}

/// The text for [`PropertyDifference::found`] if the object does not exist or the field is not set.
pub const ABSENT: &str = "nothing";

/// The text for [`PropertyDifference::expected`] if the difference is that a whole object is missing.
pub const EXISTS: &str = "to exist";

/// A property that is not as promised. Each value is either quoted from a manifest, a contract or a store, or a
/// descriptive phrase.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct PropertyDifference {
    /// A label, such as `memory limit`.
    pub property: String,
    pub expected: String,
    pub found: String,
}

impl PropertyDifference {
    pub fn new(property: impl Into<String>, expected: impl Into<String>, found: impl Into<String>) -> Self {
        Self { property: property.into(), expected: expected.into(), found: found.into() }
    }
}

/// `replicas: 2, promised 3`, or `the Service does not exist`
impl fmt::Display for PropertyDifference {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.expected == EXISTS {
            return write!(f, "the {} does not exist", self.property);
        }
        write!(f, "{}: {}, promised {}", self.property, self.found, self.expected)
    }
}

/// The value as text, or [`ABSENT`].
pub fn or_absent(value: Option<impl ToString>) -> String {
    value.map_or_else(|| ABSENT.to_owned(), |value| value.to_string())
}
