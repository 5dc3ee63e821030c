//! Identifies one field of one object in the manifests.

use super::Manifest;
use serde::{Deserialize, Serialize};
use std::fmt;

/// A field of an object in the manifests. The field need not exist, since its absence may be the cause of a failure.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct Field {
    pub kind: String,
    pub namespace: String,
    pub name: String,
    /// Keys joined by dots, with the name or the index of a list's item in brackets: `containers[web].livenessProbe`.
    /// Outer keys may be left out. Empty for the whole object.
    pub path: String,
    /// The field's rendered value, which distinguishes a patch from the line that it overrides. The value is not
    /// recorded, since it may be secret.
    #[serde(skip)]
    pub value: Option<String>,
}

impl Field {
    pub fn new(manifest: &Manifest, path: impl Into<String>) -> Self {
        let [kind, namespace, name] = [manifest.kind(), manifest.namespace(), manifest.name()].map(str::to_owned);
        Self { kind, namespace, name, path: path.into(), value: None }
    }

    /// Sets [`Self::value`], unless the value is a list, a map or null.
    #[must_use]
    pub fn with_value(self, value: &serde_json::Value) -> Self {
        let from_number_or_bool = || (value.is_number() || value.is_boolean()).then(|| value.to_string());
        Self { value: value.as_str().map(str::to_owned).or_else(from_number_or_bool), ..self }
    }
}

impl fmt::Display for Field {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let separator = if self.path.is_empty() { "" } else { ", " };
        write!(f, "{} {}{separator}{}", self.kind, self.name, self.path)
    }
}
