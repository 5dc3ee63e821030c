//! Server settings that the contract specifies for a store: when data is synced to disk,
//! and when a member counts as failed.

use gauntlet_checks::status;
use gauntlet_manifests::settings::Settings;
use gauntlet_model::contract::reference::Ref;
use gauntlet_recording::{CheckKind, check_kinds};

check_kinds! {
    pub SYNC_INTERVAL = "sync-interval", "{subject} syncs to disk at the promised interval",
        "{subject} is not deployed as promised: {finding}";
}

#[derive(Debug, Clone)]
pub struct Setting<'a> {
    pub check: CheckKind,
    /// The server's name for the setting.
    pub name: &'static str,
    pub expected: String,
    pub promise: Option<&'a Ref>,
    /// The value that the server uses if its configuration does not contain the setting.
    pub default: String,
    /// Another value that also satisfies the promise.
    pub stricter: Option<&'static str>,
    /// A directive that must be `yes` for the setting to have an effect.
    pub enabled_by: Option<&'static str>,
    /// Finds the value of the setting with this name in a workload's manifests.
    pub read: for<'s> fn(&'s Settings, &str) -> Option<&'s str>,
}

impl<'a> Setting<'a> {
    /// A directive of a configuration file or a command line.
    pub fn new(check: CheckKind, name: &'static str, expected: &str, default: &str, promise: Option<&'a Ref>) -> Self {
        let expected = expected.to_owned();
        let default = default.to_owned();
        Self {
            check,
            name,
            expected,
            promise,
            default,
            stricter: None,
            enabled_by: None,
            read: |all, name| all.directive(name),
        }
    }

    /// Whether a value from the server or its configuration equals the expected one, or is stricter.
    pub fn is_met_by(&self, found: &str) -> bool {
        status::is_met_by(&self.expected, self.stricter, found)
    }
}
