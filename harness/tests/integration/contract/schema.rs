//! Generates the JSON schema of `system.yaml` from the contract's types, and tests that the published one is current.
//!
//! `GAUNTLET_BLESS=1 cargo test --workspace --test integration contract::` regenerates it, and the reference page too.

use crate::support::{assert_published, root};
use gauntlet_findings::duration::HumanDuration;
use gauntlet_manifests::yaml;
use gauntlet_model::Contract;
use gauntlet_model::contract::policy::Ingress;
use gauntlet_model::proposal::SCHEMA_FILE;
use gauntlet_scenarios::experiments::schedule::Schedule;
use gauntlet_scenarios::registry;
use schemars::Schema;
use schemars::generate::SchemaSettings;
use schemars::transform::RecursiveTransform;
use serde_json::{Value, json};
use std::path::PathBuf;

/// The texts of the bundled contracts, sorted by system name.
pub(super) fn bundled() -> Vec<String> {
    let directories = std::fs::read_dir(root().join("scenarios/systems")).unwrap();
    let mut files: Vec<PathBuf> = directories.map(|directory| directory.unwrap().path().join("system.yaml")).collect();
    files.retain(|file| file.is_file());
    files.sort();
    assert!(!files.is_empty(), "the bundled contracts were not found");
    files.iter().map(|file| std::fs::read_to_string(file).unwrap()).collect()
}

/// The schema, in draft 7, which most editors support.
pub(super) fn schema() -> Value {
    let settings = SchemaSettings::draft07().with_transform(RecursiveTransform(for_editors));
    let mut generator = settings.into_generator();
    let sections = registry::sections();
    let sections: Vec<_> =
        sections.iter().filter_map(|section| Some((section.key, (section.schema)(&mut generator)?))).collect();
    let mut root = generator.into_root_schema_for::<Contract>().to_value();
    for (key, schema) in sections {
        root["properties"][key] = schema.to_value();
    }
    root
}

/// The schema of one YAML document in an experiment file.
pub(super) fn test_schema() -> Value {
    let settings = SchemaSettings::draft07().with_transform(RecursiveTransform(for_editors));
    settings.into_generator().into_root_schema_for::<Schedule>().to_value()
}

/// Adapts one node of the schema for editors. Removes Rust-specific details, and allows unquoted numbers and booleans
/// where the contract's parser accepts them as strings.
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

fn the_published_schema_is_that_of_the_contract() {
    assert_published(&root().join("scenarios/systems").join(SCHEMA_FILE), &format!("{:#}\n", schema()));
}

fn the_published_schema_of_a_test_is_that_of_an_experiment() {
    assert_published(&root().join("scenarios/experiments/test.schema.json"), &format!("{:#}\n", test_schema()));
}

fn bundled_contracts_name_the_schema_in_their_first_line() {
    let expected = format!("# yaml-language-server: $schema=../{SCHEMA_FILE}");
    for text in bundled() {
        assert_eq!(text.lines().next(), Some(expected.as_str()));
    }
}

fn every_part_of_the_schema_refuses_unknown_keys() {
    let schemas = [schema(), test_schema()];
    let mut parts = Vec::from_iter(&schemas);
    let mut closed = 0;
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

fn text_may_be_written_as_a_number_or_a_boolean() {
    let ingress = "{name: 7, routes: [], annotations: {rate: 20, factor: 1.5, other: true}}";
    let ingress: Ingress = yaml::parse("ingress", ingress).unwrap();
    assert_eq!(ingress.annotations.values().collect::<Vec<&String>>(), ["1.5", "true", "20"]);
    let keys = &schema()["definitions"]["Ingress"]["properties"];
    assert_eq!(keys["name"]["type"], json!(["string", "number"]));
    assert_eq!(keys["annotations"]["additionalProperties"]["type"], json!(["string", "number", "boolean"]));
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        the_published_schema_is_that_of_the_contract,
        the_published_schema_of_a_test_is_that_of_an_experiment,
        bundled_contracts_name_the_schema_in_their_first_line,
        every_part_of_the_schema_refuses_unknown_keys,
        text_may_be_written_as_a_number_or_a_boolean,
    ]
}
