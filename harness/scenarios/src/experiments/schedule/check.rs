//! How checks are written in a file.

use gauntlet_checks::experiment::NamedCheck;
use gauntlet_manifests::yaml::Located;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::de::{Error, IntoDeserializer};
use serde::{Deserialize, Deserializer, Serialize};
use serde_json::{Value, json};
use std::borrow::Cow;

/// An entry of `before`. If it finds that the faults could prove nothing, no fault is injected.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize)]
#[serde(rename_all = "kebab-case")]
pub enum Precondition {
    ReleaseAccepted,
    HelmTestsPass,
    #[serde(untagged)]
    Check(NamedCheck),
}

/// The entries of `before` that are no checks, since they act.
const STEPS_BEFORE: [(&str, Precondition, &str); 2] = [
    ("release-accepted", Precondition::ReleaseAccepted, "The API accepts every object of the release to upgrade to."),
    ("helm-tests-pass", Precondition::HelmTestsPass, "`helm test` succeeds for each installed chart."),
];

impl<'de> Deserialize<'de> for Precondition {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let name = String::deserialize(deserializer)?;
        match STEPS_BEFORE.iter().find(|(known, ..)| *known == name) {
            Some((_, step, _)) => Ok(*step),
            None => NamedCheck::deserialize(name.into_deserializer()).map(Self::Check),
        }
    }
}

impl JsonSchema for Precondition {
    fn schema_name() -> Cow<'static, str> {
        "Precondition".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let checks = NamedCheck::json_schema(generator).to_value();
        let checks = checks["oneOf"].as_array().into_iter().flatten().zip(NamedCheck::ALL);
        let checks = checks.filter(|(_, check)| check.definition().needs_no_fault).map(|(form, _)| form.clone());
        let steps = STEPS_BEFORE.map(|(name, _, text)| json!({"type": "string", "const": name, "description": text}));
        schemars::json_schema!({"oneOf": checks.chain(steps).collect::<Value>()})
    }
}

/// A name under `checks`.
struct Written(NamedCheck);

impl<'de> Deserialize<'de> for Written {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let name = String::deserialize(deserializer)?;
        let line = match name.as_str() {
            "helm-uninstalls" => "`- helm-uninstalls` as the last entry of `steps`".to_owned(),
            "release-starts" => "`meanwhile: [release-starts]` in its step".to_owned(),
            _ if STEPS_BEFORE.iter().any(|(known, ..)| *known == name) => format!("`before: [{name}]`"),
            _ => return NamedCheck::deserialize(name.into_deserializer()).map(Self),
        };
        Err(Error::custom(format!("`{name}` acts, so it is no check: write {line}")))
    }
}

/// The list under `checks`.
#[derive(Deserialize)]
pub(super) struct List(#[serde(deserialize_with = "list")] pub Vec<Located<NamedCheck>>);

/// Reads the list under `checks`.
pub(super) fn list<'de, D: Deserializer<'de>>(deserializer: D) -> Result<Vec<Located<NamedCheck>>, D::Error> {
    let written = Vec::<Located<Written>>::deserialize(deserializer)?.into_iter();
    Ok(written.map(|Located { value, line, column }| Located { value: value.0, line, column }).collect())
}
