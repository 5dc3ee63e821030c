//! The complete Kubernetes API permissions of service accounts.

use gauntlet_core::contract::check::Validation;
use gauntlet_core::contract::reference::{OverlayFilter, Ref};
use gauntlet_core::contract::section::Entry;
use gauntlet_core::yaml::Located;
use serde::Deserialize;

/// A ServiceAccount with all its permissions. Anything not listed must be denied, in every namespace.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct AccountAccess {
    /// The name of the ServiceAccount.
    pub account: Located<String>,
    /// The namespace of the ServiceAccount.
    pub namespace: Ref,
    /// Everything that the account may do. If empty, it has no permissions.
    #[serde(default)]
    pub may: Vec<Permission>,
    /// The id of the promise that this entry is checked for.
    pub promise: Ref,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}

/// Each of the verbs on each of the resources, in the namespace of the account.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Permission {
    /// RBAC verbs, such as `get`. `*` stands for all.
    pub verbs: Vec<Located<String>>,
    /// In `kubectl` notation: `secrets`, `pods/exec`, `deployments.apps`, `deployments.apps/scale`. `*` stands for all.
    pub resources: Vec<Located<String>>,
}

impl Entry for AccountAccess {
    const KEY: &'static str = "access";
    const DESCRIPTION: &'static str = "The complete Kubernetes API permissions of service accounts.";

    fn promise(&self) -> Option<&Ref> {
        Some(&self.promise)
    }

    fn overlays(&self) -> &OverlayFilter {
        &self.overlays
    }

    fn namespace(&self) -> Option<&Ref> {
        Some(&self.namespace)
    }

    fn validate(&self, validation: &mut Validation<'_>) {
        let names = self.may.iter().flat_map(|it| it.verbs.iter().chain(&it.resources));
        names.chain([&self.account]).for_each(|name| validation.not_empty(name));
    }
}
