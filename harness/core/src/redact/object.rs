//! Secrets identified by their position in a Kubernetes object.

use super::{REDACTED, harmless, names, sentences, shape};
use crate::manifests::list;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Map, Value};

const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// The classification of a string by its position in an object.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Sensitivity {
    /// An entry of a Secret.
    Entry,
    /// A value under a secret-like name. `is_sure` is set if the name is unambiguous.
    Secret {
        is_sure: bool,
    },
    /// A connection string, which may contain a password.
    Connection,
    Text,
}

type Visit<'a> = dyn FnMut(Sensitivity, &mut String) + 'a;

/// Whether the object is a Secret. The items of a list response from the API server have no `kind`, so such an item is
/// recognized by its `type` and `data` fields.
pub fn is_secret(object: &Value) -> bool {
    object["kind"] == "Secret" || (object["kind"].is_null() && object["type"].is_string() && object["data"].is_object())
}

/// Parses the annotation in which `kubectl apply` stores the last applied configuration of an object.
pub fn last_applied(object: &Value) -> Option<Value> {
    serde_json::from_str(object["metadata"]["annotations"][LAST_APPLIED].as_str()?).ok()
}

/// The object with its secrets redacted.
pub fn redacted(mut object: Value, text: &dyn Fn(&str) -> String) -> Value {
    if let Some(metadata) = object.get_mut("metadata").and_then(Value::as_object_mut) {
        metadata.remove("managedFields");
        if let Some(annotations) = metadata.get_mut("annotations").and_then(Value::as_object_mut) {
            annotations.remove(LAST_APPLIED);
        }
    }
    walk(&mut object, &mut |sensitivity, string| {
        let replacement = match sensitivity {
            Sensitivity::Entry | Sensitivity::Secret { .. } => REDACTED.to_owned(),
            Sensitivity::Connection if shape::without(string) == *string => REDACTED.to_owned(),
            Sensitivity::Connection | Sensitivity::Text => text(string),
        };
        if replacement != *string {
            *string = replacement;
        }
    });
    object
}

/// Calls `visit` for each string in an object, with the string's [`Sensitivity`]. A reference such as `$(DB_PASSWORD)`
/// is skipped where a secret is expected.
pub fn walk(object: &mut Value, visit: &mut Visit<'_>) {
    let secret = is_secret(object);
    let kind = object["kind"].clone();
    let is_data = |field: &str| ["data", "stringData"].contains(&field);
    let Some(fields) = object.as_object_mut() else { return within(object, visit) };
    for (field, value) in fields {
        match value {
            Value::Object(entries) if secret && is_data(field) => {
                entries.values_mut().for_each(|value| {
                    if let Value::String(text) = value {
                        visit(Sensitivity::Entry, text)
                    }
                });
            }
            Value::Object(entries) if field == "binaryData" => binary(entries, visit),
            // Entries of a ConfigMap are often variables.
            Value::Object(entries) if field == "data" && (kind.is_null() || kind == "ConfigMap") => {
                variables(entries, visit);
            }
            value => within(value, visit),
        }
    }
}

fn within(value: &mut Value, visit: &mut Visit<'_>) {
    match value {
        Value::String(string) => visit(Sensitivity::Text, string),
        Value::Array(list) => {
            let command = names::Command::from_line(&list.iter().filter_map(Value::as_str).collect::<Vec<_>>());
            arguments(list, command, visit);
        }
        Value::Object(fields) => entries(fields, visit),
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

/// Visits a list as a command line, where a flag may mark the next argument as a secret.
fn arguments(list: &mut [Value], command: names::Command, visit: &mut Visit<'_>) {
    let mut is_announced = false;
    let mut may_be_announced = false;
    for value in list {
        let announces = value.as_str().is_some_and(|word| command.announces_secret(word));
        let may_announce = value.as_str().is_some_and(|word| command.may_announce_secret(word));
        match value {
            Value::String(string) if harmless::is_reference(string) => {}
            Value::String(string)
                if is_announced || command.is_secret(string) || (may_be_announced && sentences::is_random(string)) =>
            {
                visit(Sensitivity::Secret { is_sure: true }, string);
            }
            value => within(value, visit),
        }
        (is_announced, may_be_announced) = (announces, may_announce);
    }
}

fn entries(fields: &mut Map<String, Value>, visit: &mut Visit<'_>) {
    let variable = fields.get("name").and_then(Value::as_str).map(str::to_owned);
    // The program is often in `command` and its arguments in `args`.
    let lists = ["command", "args"].into_iter().filter_map(|field| fields.get(field)?.as_array());
    let command = names::Command::from_line(&lists.flatten().filter_map(Value::as_str).collect::<Vec<_>>());
    for (name, value) in fields {
        match (value, &variable) {
            (Value::String(string), Some(variable)) if name == "value" => visit_named(variable, true, string, visit),
            (Value::String(string), _) => visit_named(name, false, string, visit),
            (Value::Array(list), _) if name == "args" => arguments(list, command, visit),
            (Value::Object(annotations), _) if name == "annotations" => variables(annotations, visit),
            (value, _) => within(value, visit),
        }
    }
}

/// Visits a map whose keys the user chooses, such as annotations or a ConfigMap's data. Each key is treated like the
/// name of an environment variable.
fn variables(entries: &mut Map<String, Value>, visit: &mut Visit<'_>) {
    for (name, value) in entries {
        match value {
            Value::String(string) => visit_named(name, true, string, visit),
            value => within(value, visit),
        }
    }
}

fn visit_named(name: &str, is_variable: bool, string: &mut String, visit: &mut Visit<'_>) {
    let is_sure = names::is_certainly_secret(name);
    let is_secret = names::is_secret_name(name) || (is_variable && names::is_secret_variable(name));
    if !is_secret {
        let sensitivity = if names::is_connection(name, string) { Sensitivity::Connection } else { Sensitivity::Text };
        visit(sensitivity, string);
    } else if !harmless::is_reference(string) && (is_sure || !harmless::is_key_file(string)) {
        visit(Sensitivity::Secret { is_sure }, string);
    }
}

/// The name and value of each entry of a ConfigMap and of each variable in an `env`, at any depth.
pub fn settings(object: &Value) -> Vec<(&str, String)> {
    let is_map = object["kind"] == "ConfigMap" || (object["kind"].is_null() && !is_secret(object));
    let entries = |field: &str| {
        let entries = object[field].as_object().filter(|_| is_map).into_iter().flatten();
        entries.filter_map(|(name, value)| Some((name.as_str(), value.as_str()?)))
    };
    let decoded = |encoded: &str| String::from_utf8(crate::bytes::decode(encoded).ok()?).ok();
    let mut found: Vec<(&str, String)> = entries("data").map(|(name, value)| (name, value.to_owned())).collect();
    found.extend(entries("binaryData").filter_map(|(name, encoded)| Some((name, decoded(encoded)?))));
    let mut unvisited = vec![object];
    while let Some(value) = unvisited.pop() {
        let variables =
            list(value, "env").filter_map(|variable| Some((variable["name"].as_str()?, variable["value"].as_str()?)));
        found.extend(variables.map(|(name, value)| (name, value.to_owned())));
        unvisited
            .extend(value.as_object().into_iter().flat_map(Map::values).chain(value.as_array().into_iter().flatten()));
    }
    found
}

/// Visits a ConfigMap's `binaryData`, decoding the values that are UTF-8 text.
fn binary(entries: &mut Map<String, Value>, visit: &mut Visit<'_>) {
    for (name, value) in entries {
        let Value::String(encoded) = value else { continue };
        let text = crate::bytes::decode(encoded).ok().and_then(|bytes| String::from_utf8(bytes).ok());
        match text {
            Some(text) => {
                let mut replacement = text.clone();
                visit_named(name, true, &mut replacement, visit);
                if replacement != text {
                    *encoded = STANDARD.encode(replacement);
                }
            }
            None => visit_named(name, true, encoded, visit),
        }
    }
}

/// Maps every string in a JSON value, recursively.
pub fn each_string(value: &mut Value, text: &dyn Fn(&str) -> String) {
    match value {
        Value::String(string) => *string = text(string),
        Value::Array(list) => list.iter_mut().for_each(|value| each_string(value, text)),
        Value::Object(fields) => fields.values_mut().for_each(|value| each_string(value, text)),
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}
