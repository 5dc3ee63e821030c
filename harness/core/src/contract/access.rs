//! The complete Kubernetes API permissions of service accounts.

use super::model::{Only, Ref};
use crate::yaml::Located;
use serde::Deserialize;

/// A ServiceAccount with all its permissions. Anything not listed must be denied, in every namespace.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct AccountAccess {
    pub account: Located<String>,
    pub namespace: Ref,
    /// If empty, the account has no permissions.
    #[serde(default)]
    pub may: Vec<Permission>,
    pub promise: Ref,
    #[serde(default)]
    pub overlays: Only,
}

/// Each of the verbs on each of the resources, in the namespace of the account.
#[derive(Debug, Clone, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Permission {
    /// RBAC verbs, such as `get`. `*` stands for all.
    pub verbs: Vec<Located<String>>,
    /// In `kubectl` notation: `secrets`, `pods/exec`, `deployments.apps`, `deployments.apps/scale`. `*` stands for all.
    pub resources: Vec<Located<String>>,
    /// Only objects of these names.
    #[serde(default)]
    pub names: Vec<String>,
    /// In all namespaces, and on cluster-scoped resources.
    #[serde(default)]
    pub everywhere: bool,
}
