//! The documented procedure by which certificates are renewed.

use gauntlet_manifests::yaml::Located;
use gauntlet_model::contract::check::Validation;
use gauntlet_model::contract::command::Command;
use gauntlet_model::contract::reference::{OverlayFilter, Ref};
use gauntlet_model::contract::section::{Entry, SectionEntry};
use serde::Deserialize;

/// What operators do once Secrets have their new certificates.
#[derive(Debug, Clone, Deserialize, schemars::JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Renewal {
    /// The commands as printed, in order. Each begins with `kubectl` and needs no shell.
    pub commands: Vec<Located<String>>,
    /// The id of the promise that this entry is checked for.
    pub promise: Ref,
    /// The overlays to which this entry applies; empty means all.
    #[serde(default)]
    pub overlays: OverlayFilter,
}

impl SectionEntry for Renewal {
    const KEY: &'static str = "renewals";
    const DESCRIPTION: &'static str = "Documented commands that make servers use renewed certificates.";
}

impl Entry for Renewal {
    fn promise(&self) -> Option<&Ref> {
        Some(&self.promise)
    }

    fn overlays(&self) -> &OverlayFilter {
        &self.overlays
    }

    fn validate(&self, validation: &mut Validation<'_>) {
        if self.commands.is_empty() {
            validation.add(&self.promise, "an entry of `renewals` needs `commands`");
        }
        for command in &self.commands {
            if let Err(why) = Command::parse(command) {
                validation.add(command, format!("this command cannot be run: {why}"));
            }
        }
    }
}
