//! Parses a namespace's Pod Security labels.

use std::collections::BTreeMap;
use std::fmt;

use serde_json::{Value, json};

const PREFIX: &str = "pod-security.kubernetes.io/";

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Level {
    #[default]
    Privileged,
    Baseline,
    Restricted,
}

impl Level {
    fn parse(text: &str) -> Option<Self> {
        Some(match text {
            "privileged" => Self::Privileged,
            "baseline" => Self::Baseline,
            "restricted" => Self::Restricted,
            _ => return None,
        })
    }
}

/// The Kubernetes minor version whose rules apply; `latest` is the maximum value.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Version(pub u32);

impl Version {
    pub const LATEST: Self = Self(u32::MAX);

    fn parse(text: &str) -> Option<Self> {
        if text == "latest" {
            return Some(Self::LATEST);
        }
        let minor = text.strip_prefix("v1.")?;
        let plain = minor.bytes().all(|byte| byte.is_ascii_digit()) && (minor == "0" || !minor.starts_with('0'));
        minor.parse().ok().filter(|_| plain).map(Self)
    }
}

impl Default for Version {
    fn default() -> Self {
        Self::LATEST
    }
}

/// A level in a version, written `restricted:latest`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Standard {
    pub level: Level,
    pub version: Version,
}

impl fmt::Display for Standard {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let level = match self.level {
            Level::Privileged => "privileged",
            Level::Baseline => "baseline",
            Level::Restricted => "restricted",
        };
        match self.version {
            Version::LATEST => write!(f, "{level}:latest"),
            Version(minor) => write!(f, "{level}:v1.{minor}"),
        }
    }
}

/// A namespace's Pod Security standard for each mode.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Policy {
    /// Pods that violate it are refused.
    pub enforce: Standard,
    /// Violations are logged.
    pub audit: Standard,
    /// Violations are returned to the client as warnings.
    pub warn: Standard,
}

impl Policy {
    /// Parses a namespace's labels. Also returns a `Status` cause for each invalid label; an invalid `enforce` counts
    /// as the strictest level, the others as the least strict.
    pub fn of(labels: &BTreeMap<String, String>) -> (Self, Vec<Value>) {
        let (mut policy, mut causes) = (Self::default(), Vec::new());
        for (mode, standard, otherwise) in [
            ("enforce", &mut policy.enforce, Level::Restricted),
            ("audit", &mut policy.audit, Level::Privileged),
            ("warn", &mut policy.warn, Level::Privileged),
        ] {
            let mut wrong = |label: &str, value: &str, says: &str| {
                causes.push(
                    json!({"reason": "FieldValueInvalid", "message": format!("Invalid value: {value:?}: {says}"),
                    "field": format!("metadata.labels[{label}]")}),
                );
            };
            let label = format!("{PREFIX}{mode}");
            if let Some(value) = labels.get(&label) {
                standard.level = Level::parse(value).unwrap_or_else(|| {
                    wrong(&label, value, "must be one of privileged, baseline, restricted");
                    otherwise
                });
            }
            let label = format!("{PREFIX}{mode}-version");
            if let Some(value) = labels.get(&label) {
                standard.version = Version::parse(value).unwrap_or_else(|| {
                    wrong(&label, value, "must be \"latest\" or \"v1.x\"");
                    Version::LATEST
                });
            }
        }
        (policy, causes)
    }
}
