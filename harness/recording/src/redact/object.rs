//! Classifies the strings of a Kubernetes object by their position, and withholds the settings among them.

use super::public::Public;
use super::{REDACTED, compiled, harmless, names};
use regex::Regex;
use serde_json::{Map, Value};
use std::sync::LazyLock;

const LAST_APPLIED: &str = "kubectl.kubernetes.io/last-applied-configuration";

/// The fields of Kubernetes' own kinds below which the user may write anything.
const FREE_FORM: [&str; 5] = ["annotations", "parameters", "volumeAttributes", "options", "mountOptions"];

/// The fields of a custom resource that refer to other objects.
const REFERENCES: [&str; 7] = ["name", "namespace", "kind", "apiVersion", "secretName", "image", "imageName"];

/// What precedes the value in one argument: `--flag=`, `NAME=` or the `-p` of `-pVALUE`.
static BEFORE_VALUE: LazyLock<Regex> =
    LazyLock::new(|| compiled(r"^(--?[A-Za-z][0-9A-Za-z_.:-]*=|-[A-Za-z])|^([A-Z][A-Z_]+=)[^\s=]\S*$"));

/// An option without a value: a long one, or a few short ones.
static FLAG: LazyLock<Regex> = LazyLock::new(|| compiled(r"^(?:--(?:[a-z][a-z0-9.-]*)?|-[A-Za-z]?|-[ceuxl]{2,4})$"));

/// What a string is, judged by its position in an object.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Place {
    /// An entry of a Secret.
    Secret,
    /// A variable, a header, an entry of a ConfigMap, or a field of a custom resource.
    Setting,
    /// An entry of a ConfigMap in base64.
    Binary,
    Annotation,
    /// A value on a command line. Its name is that of the option before it.
    Argument,
    /// A field whose meaning Kubernetes defines, such as a name, a label or an image.
    Field,
    /// What the cluster has written: a status or a message.
    Report,
}

/// Takes the place of a string, its name and the string.
type Visit<'a> = dyn FnMut(Place, &str, &mut String) + 'a;

/// Whether the object is a Secret. The items of a list response from the API server have no `kind`, so such an item is
/// recognized by its `type` and `data` fields.
pub fn is_secret(object: &Value) -> bool {
    object["kind"] == "Secret" || (object["kind"].is_null() && object["type"].is_string() && object["data"].is_object())
}

/// Parses the annotation in which `kubectl apply` stores the last applied configuration of an object.
pub fn last_applied(object: &Value) -> Option<Value> {
    serde_json::from_str(object["metadata"]["annotations"][LAST_APPLIED].as_str()?).ok()
}

/// The object without the settings that are not shown to be harmless. `text` redacts all that remains.
pub fn redacted(mut object: Value, public: &Public, text: &dyn Fn(&str) -> String) -> Value {
    walk(&mut object, &mut |place, name, string| {
        *string = match place {
            Place::Secret | Place::Binary => REDACTED.to_owned(),
            Place::Setting | Place::Annotation | Place::Argument => text(&public.shown(name, string)),
            Place::Field if is_secret_field(name, string) => REDACTED.to_owned(),
            Place::Field | Place::Report => text(string),
        };
    });
    object
}

/// Whether a field has a name such as `token`, and a value that is no reference.
pub fn is_secret_field(name: &str, value: &str) -> bool {
    names::is_secret_name(name) && !harmless::is_reference(value)
}

/// Calls `visit` for each string in an object. Removes `managedFields` and the last-applied configuration, which repeat
/// the object.
pub fn walk(object: &mut Value, visit: &mut Visit<'_>) {
    let is_secret = is_secret(object);
    let is_config_map = object["kind"] == "ConfigMap" || (object["kind"].is_null() && object["revision"].is_null());
    let group = object["apiVersion"].as_str().and_then(|version| version.split_once('/')).map(|(group, _)| group);
    let is_custom = group.is_some_and(|group| group.contains('.') && !group.ends_with(".k8s.io"));
    if let Some(metadata) = object.get_mut("metadata").and_then(Value::as_object_mut) {
        metadata.shift_remove("managedFields");
        if let Some(annotations) = metadata.get_mut("annotations").and_then(Value::as_object_mut) {
            annotations.shift_remove(LAST_APPLIED);
        }
    }
    let Some(fields) = object.as_object_mut() else { return within(object, Place::Field, "", visit) };
    for (field, value) in fields {
        let place = match field.as_str() {
            "data" | "stringData" if is_secret => Place::Secret,
            "data" if is_config_map => Place::Setting,
            "binaryData" => Place::Binary,
            "status" | "message" | "note" => Place::Report,
            "apiVersion" | "kind" | "metadata" => Place::Field,
            field if is_custom || FREE_FORM.contains(&field) => Place::Setting,
            _ => Place::Field,
        };
        match value {
            // The user chooses the keys of these entries, so that a key such as `name` means nothing.
            Value::Object(entries)
                if ["data", "stringData", "binaryData"].contains(&field.as_str()) && place != Place::Field =>
            {
                entries.iter_mut().for_each(|(name, value)| within(value, place, name, visit));
            }
            value => within(value, place, field, visit),
        }
    }
}

fn within(value: &mut Value, place: Place, name: &str, visit: &mut Visit<'_>) {
    match value {
        // The path of a probe may have a query.
        Value::String(string) if place == Place::Field && string.contains('?') => visit(Place::Setting, name, string),
        Value::String(string) => visit(place, name, string),
        Value::Number(number) if place != Place::Report => {
            let mut digits = number.to_string();
            visit(place, name, &mut digits);
            if place != Place::Field && digits != number.to_string() {
                *value = digits.into();
            }
        }
        Value::Array(list) => list.iter_mut().for_each(|item| within(item, place, name, visit)),
        Value::Object(fields) => entries(fields, place, visit),
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

fn entries(fields: &mut Map<String, Value>, place: Place, visit: &mut Visit<'_>) {
    let variable = fields.get("name").and_then(Value::as_str).map(str::to_owned);
    // The program is often in `command` and its arguments in `args`.
    let lists = ["command", "args"].into_iter().filter_map(|field| fields.get(field)?.as_array());
    let command = names::Command::from_line(&lists.flatten().filter_map(Value::as_str).collect::<Vec<_>>());
    let refers_to_remote = fields.contains_key("remoteRef");
    for (name, value) in fields {
        match (name.as_str(), value, &variable) {
            // In an ExternalSecret, this is the name of a key of the Secret that it creates.
            ("secretKey", Value::String(key), _) if refers_to_remote => visit(Place::Field, "name", key),
            ("value", value, Some(variable)) => within(value, Place::Setting, variable, visit),
            ("command", Value::Array(list), _) => {
                let is_program = list.first().and_then(Value::as_str).is_some_and(|word| !word.contains([' ', '=']));
                let (program, rest) = list.split_at_mut(usize::from(is_program));
                program.iter_mut().for_each(|program| within(program, Place::Field, name, visit));
                arguments(rest, command, visit);
            }
            ("args", Value::Array(list), _) => arguments(list, command, visit),
            (field, Value::Object(entries), _) if FREE_FORM.contains(&field) => {
                let place = if field == "annotations" { Place::Annotation } else { Place::Setting };
                entries.iter_mut().for_each(|(name, value)| within(value, place, name, visit));
            }
            (field, value, _) if FREE_FORM.contains(&field) => within(value, Place::Setting, name, visit),
            (field, Value::String(string), _) if place == Place::Setting && REFERENCES.contains(&field) => {
                visit(Place::Field, name, string);
            }
            (_, value, _) => within(value, place, name, visit),
        }
    }
}

/// Visits the values of a command line. The names of its options are no values.
fn arguments(list: &mut [Value], command: names::Command, visit: &mut Visit<'_>) {
    let mut option = String::new();
    for item in list {
        let Value::String(word) = item else {
            within(item, Place::Argument, &std::mem::take(&mut option), visit);
            continue;
        };
        let previous = std::mem::take(&mut option);
        if command.announces_secret(&previous) {
            visit(Place::Argument, "password", word);
        } else if FLAG.is_match(word) {
            option = word.clone();
        } else {
            let prefix = BEFORE_VALUE.captures(word).and_then(|found| found.get(1).or(found.get(2)));
            let prefix = prefix.map_or("", |prefix| prefix.as_str()).to_owned();
            let mut value = word[prefix.len()..].to_owned();
            let name = if prefix.is_empty() { &previous } else { &prefix };
            visit(Place::Argument, name.trim_matches(['-', '=']), &mut value);
            *word = prefix + &value;
        }
    }
}
