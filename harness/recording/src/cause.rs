//! The likely causes of a failure, as far as observations show them. Causes never affect a verdict.

use crate::check::Check;
use gauntlet_findings::finding::Finding;
use gauntlet_manifests::field::Field;
use gauntlet_manifests::lines::Line;
use serde::{Deserialize, Serialize};

/// What is known about the cause of one failed check, in addition to the check's own finding.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Explanation {
    pub check: Check,
    /// Which writes were lost, in relation to the fault.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub lost: Option<Finding>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub causes: Vec<Cause>,
    /// The logs of the affected pods that are gone or have crashed, relative to the run's directory.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub logs: Vec<String>,
}

/// One likely cause of a failure, with the field of the manifests that it concerns.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Cause {
    /// Describes the cause. `None` if the check's own finding already does, and this cause only adds the field.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub finding: Option<Finding>,
    /// The field of the manifests that the user should look at.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub field: Option<Field>,
    /// Where that field is written.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line: Option<Line>,
    /// Whether the cause was inferred from the manifests, and not observed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_guess: bool,
}

impl Cause {
    pub fn new(finding: impl Into<Finding>, field: impl Into<Option<Field>>) -> Self {
        Self { finding: Some(finding.into()), field: field.into(), line: None, is_guess: false }
    }

    /// A cause that the manifests suggest, but that was not observed.
    pub fn guess(finding: impl Into<Finding>, field: impl Into<Option<Field>>) -> Self {
        Self { is_guess: true, ..Self::new(finding, field) }
    }

    /// A cause that only points to a field, for a failure whose own finding already describes the cause.
    pub fn at(field: Field) -> Self {
        Self { finding: None, field: Some(field), line: None, is_guess: false }
    }
}
