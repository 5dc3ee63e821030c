//! Generates the JSON schema of `system.yaml` from the contract's types, and tests that the published one is current.
//!
//! `UPDATE_SCHEMA=1 cargo test -p gauntlet-core --lib contract` regenerates it, and the reference page too.

use super::Contract;
use super::objective::Percent;
use super::series::Series;
use crate::duration::HumanDuration;
use crate::proposal::SCHEMA_FILE;
use crate::yaml::{self, Located};
use schemars::generate::SchemaSettings;
use schemars::transform::RecursiveTransform;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Serialize, Serializer};
use serde_json::{Value, json};
use std::borrow::Cow;
use std::path::{Path, PathBuf};

/// A path in the repository.
pub(super) fn in_repository(path: &str) -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..").join(path)
}

/// The texts of the bundled contracts, by the names of their systems.
pub(super) fn bundled() -> Vec<String> {
    let folders = std::fs::read_dir(in_repository("scenarios/systems")).unwrap();
    let mut files: Vec<PathBuf> = folders.map(|folder| folder.unwrap().path().join("system.yaml")).collect();
    files.retain(|file| file.is_file());
    files.sort();
    assert!(!files.is_empty(), "the bundled contracts were not found");
    files.iter().map(|file| std::fs::read_to_string(file).unwrap()).collect()
}

/// Asserts that a generated file of the repository has this text. With `UPDATE_SCHEMA` it writes the file first.
pub(super) fn assert_published(path: &str, text: &str) {
    if std::env::var_os("UPDATE_SCHEMA").is_some() {
        std::fs::create_dir_all(in_repository(path).parent().unwrap()).unwrap();
        std::fs::write(in_repository(path), text).unwrap();
    }
    let published = std::fs::read_to_string(in_repository(path)).unwrap();
    assert!(published == text, "{path} is stale: run this test with UPDATE_SCHEMA=1");
}

/// The schema, in draft 7, which most editors support.
pub(super) fn schema() -> Value {
    let settings = SchemaSettings::draft07().with_transform(RecursiveTransform(for_editors));
    settings.into_generator().into_root_schema_for::<Contract>().to_value()
}

/// Removes what is specific to Rust from one part of the schema, and allows the scalars that YAML reads as text.
fn for_editors(schema: &mut Schema) {
    let Some(schema) = schema.as_object_mut() else { return };
    schema.shift_remove("format");
    if let Some(Value::String(text)) = schema.get_mut("description") {
        *text = text.replace('\n', " ");
    }
    let default = schema.get("default").cloned().unwrap_or_default();
    if default.is_null() || default == "" {
        schema.shift_remove("default");
    } else if let Some(duration) = default.as_str().and_then(HumanDuration::parse) {
        schema["default"] = duration.to_string().into();
    }
    // `cpu: 4` needs no quotes, and neither does a label or an annotation with the value `true`.
    if !["enum", "const", "pattern"].iter().any(|key| schema.contains_key(*key)) {
        match schema.get_mut("type") {
            Some(kind) if *kind == "string" => *kind = json!(["string", "number"]),
            Some(kind) if *kind == json!(["string", "null"]) => *kind = json!(["string", "number", "null"]),
            _ => {}
        }
    }
    if let Some(values) = schema.get_mut("additionalProperties").filter(|values| values["type"] == "string") {
        values["type"] = json!(["string", "number", "boolean"]);
    }
}

/// A position is not written in the file.
impl<T: JsonSchema> JsonSchema for Located<T> {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        T::schema_name()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        generator.subschema_for::<T>()
    }
}

/// The schema has only defaults that can be serialized.
impl<T: Serialize> Serialize for Located<T> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        self.value.serialize(serializer)
    }
}

/// The schema of a type that is parsed from a string.
macro_rules! written_as {
    ($type:ty, $title:literal, $pattern:literal) => {
        impl JsonSchema for $type {
            fn inline_schema() -> bool {
                true
            }

            fn schema_name() -> Cow<'static, str> {
                $title.into()
            }

            fn json_schema(_: &mut SchemaGenerator) -> Schema {
                json_schema!({"title": $title, "type": "string", "pattern": $pattern})
            }
        }
    };
}

written_as!(HumanDuration, "duration", "^([0-9]+(ms|s|m|h))+$");
written_as!(Percent, "percentage", r"^(100(\.0*)?|[0-9]{1,2}(\.[0-9]*)?|\.[0-9]+) *%$");
written_as!(
    Series,
    "series",
    r"^([^{}]*[^{} ]|.+\{.*\}) +(_|[-+]?[0-9.]+([eE][-+]?[0-9]+)?([-+][0-9.]+([eE][-+]?[0-9]+)?)?)$"
);

#[test]
fn the_published_schema_is_that_of_the_contract() {
    assert_published(&format!("scenarios/systems/{SCHEMA_FILE}"), &format!("{:#}\n", schema()));
}

#[test]
fn bundled_contracts_name_the_schema_in_their_first_line() {
    let expected = format!("# yaml-language-server: $schema=../{SCHEMA_FILE}");
    for text in bundled() {
        assert_eq!(text.lines().next(), Some(expected.as_str()));
    }
}

#[test]
fn every_part_of_the_schema_refuses_unknown_keys() {
    let schema = schema();
    let (mut parts, mut closed) = (vec![&schema], 0);
    while let Some(part) = parts.pop() {
        if part.get("properties").is_some() {
            assert_eq!(part["additionalProperties"], false, "{part}");
            closed += 1;
        }
        parts.extend(part.as_object().into_iter().flat_map(|fields| fields.values()));
        parts.extend(part.as_array().into_iter().flatten());
    }
    assert!(closed > 50, "only {closed} types were found");
}

#[test]
fn patterns_agree_with_the_parser() {
    fn assert_agrees<T: JsonSchema + serde::de::DeserializeOwned>(right: &[&str], wrong: &[&str]) {
        let schema = T::json_schema(&mut SchemaGenerator::default()).to_value();
        let pattern = regex::Regex::new(schema["pattern"].as_str().unwrap()).unwrap();
        for text in right.iter().chain(wrong) {
            let is_parsed = yaml::parse::<T>("text", &json!(text).to_string()).is_ok();
            assert_eq!([pattern.is_match(text), is_parsed], [right.contains(text); 2], "{text}");
        }
    }
    assert_agrees::<HumanDuration>(&["500ms", "0s", "1m30s", "1h"], &["", "15", "1.5s", "1m30", "1d", "-1s"]);
    assert_agrees::<Percent>(&["0%", "0.1%", ".5%", "50 %", "100%"], &["0.1", "101%", "100.5%", "-1%", "many%"]);
    assert_agrees::<Series>(
        &["up 0", "up _", "up{job=\"a b\"} -1.5", "free 1e3", "errors 0+10", "free -5-2"],
        &["up", "0", "up{job=\"a b\"}", "up{job=\"a\" 0", "up nan", "up 0+10x60", "up 0+"],
    );
}

#[test]
fn text_may_be_written_as_a_number_or_a_boolean() {
    let quota = "{name: 7, namespace: shop, hard: {pods: 20, cpu: 1.5, other: true}}";
    let quota: super::policy::Quota = yaml::parse("quota", quota).unwrap();
    assert_eq!(quota.hard.values().collect::<Vec<&String>>(), ["1.5", "true", "20"]);
    let keys = &schema()["definitions"]["Quota"]["properties"];
    assert_eq!(keys["name"]["type"], json!(["string", "number"]));
    assert_eq!(keys["hard"]["additionalProperties"]["type"], json!(["string", "number", "boolean"]));
}
