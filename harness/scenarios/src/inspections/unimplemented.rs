//! Gauntlet imitates controllers such as the Prometheus Operator, but does not implement all of their settings. This
//! module skips a check if such a setting could have changed its result. Pure.

use gauntlet_findings::words::list;
use gauntlet_findings::{Outcome, findings};
use gauntlet_recording::CheckResult;
use serde_json::Value;
use std::collections::BTreeSet;

findings! {
    UnimplementedSettings { controller: String, settings: Vec<String> } = "unimplemented-settings"
        => format!("Gauntlet's substitute for {controller} does not implement {}", list(settings));
}

/// A setting that was left out, and that can change the result of a check.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Setting {
    pub name: String,
    /// Whether the setting could turn a failed check into a passed one. If not, the setting only restricts, and so
    /// could only make a passed check fail.
    pub can_repair: bool,
}

/// Returns the result unchanged, or skips the check if the real controller could give another result with these
/// settings.
pub fn qualified(result: CheckResult, controller: &str, settings: impl IntoIterator<Item = Setting>) -> CheckResult {
    let could_change = |setting: &Setting| match result.outcome {
        Outcome::Passed => true,
        Outcome::Failed => setting.can_repair,
        _ => false,
    };
    let names: BTreeSet<String> =
        settings.into_iter().filter(could_change).map(|setting| format!("`{}`", setting.name)).collect();
    if names.is_empty() {
        return result;
    }
    let controller = controller.to_owned();
    let settings = names.into_iter().collect();
    result.check.skipped(UnimplementedSettings { controller, settings })
}

/// The fields of an object that are set and are not in `known`. Each is assumed to be able to make a check either pass
/// or fail.
pub fn fields(object: &Value, known: &[&str]) -> Vec<Setting> {
    let set = object.as_object().into_iter().flatten().filter(|(_, value)| !value.is_null());
    let unknown = set.filter(|(name, _)| !known.contains(&name.as_str()));
    unknown.map(|(name, _)| Setting { name: name.clone(), can_repair: true }).collect()
}
