//! The user's own tests: containers that run around faults, and are judged by their exit code.

use super::reference::{OverlayFilter, Ref};
use super::store::five_minutes;
use crate::duration::HumanDuration;
use crate::expectation::PASSES_OWN_TESTS;
use crate::yaml::Located;
use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;

/// A container that tests the system, such as k6, Hurl, Playwright or a script. It passes if it exits with 0.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct UserTest {
    /// The name in reports.
    pub name: Located<String>,
    /// The container as in a pod, without a name: `image`, and fields such as `command`, `env` and `resources`.
    /// It gets the variable `GAUNTLET_WHEN`.
    pub container: Value,
    /// Files that the container finds in `/tests`, by their names.
    #[serde(default)]
    pub files: BTreeMap<String, String>,
    /// When it runs. Defaults to `before` and `after`. With an empty list, only `experiments` run it.
    #[serde(default = "before_and_after")]
    pub when: Vec<When>,
    /// It runs in the scenarios whose name contains one of these, as with `--only`;
    /// empty means in all that inject a fault.
    #[serde(default)]
    pub scenarios: Vec<Located<String>>,
    /// The namespace of its pod. Defaults to that of the first workload.
    #[serde(default)]
    pub namespace: Option<String>,
    /// Labels of its pod, for NetworkPolicies.
    #[serde(default)]
    pub labels: BTreeMap<String, String>,
    /// The time limit of one run.
    #[serde(default = "five_minutes")]
    pub within: HumanDuration,
    /// The id of the promise that this entry is checked for. Without it, it counts for a built-in expectation.
    #[serde(default = "passes_own_tests")]
    pub promise: Ref,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}

/// When a test runs in a scenario.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Deserialize, schemars::JsonSchema)]
#[serde(rename_all = "kebab-case")]
pub enum When {
    /// Once before the first fault.
    Before,
    /// From right before each fault until it is healed. A test that ends earlier is started again.
    During,
    /// Once after the recovery from the last fault.
    After,
}

impl When {
    pub const fn as_str(self) -> &'static str {
        match self {
            Self::Before => "before",
            Self::During => "during",
            Self::After => "after",
        }
    }
}

/// What a test or an experiment counts for if it names no promise.
pub fn passes_own_tests() -> Ref {
    Located::nowhere(PASSES_OWN_TESTS.id.to_owned())
}

fn before_and_after() -> Vec<When> {
    vec![When::Before, When::After]
}

impl UserTest {
    /// Whether it runs at this point of the scenario with this name.
    pub fn runs(&self, when: When, scenario: &str) -> bool {
        let is_selected = self.scenarios.is_empty() || self.scenarios.iter().any(|it| scenario.contains(it.as_str()));
        is_selected && self.when.contains(&when)
    }
}
