//! Tracks settings whose effect Gauntlet cannot determine, such as a value from an encrypted Secret, and the objects
//! that each such setting can affect.

use crate::Manifest;
use crate::gitops::shape::entries;
use base64::prelude::{BASE64_STANDARD, Engine};
use serde_json::Value;

/// Keys by which objects find each other. An unknown value below one of them can affect any object.
const LINKING_KEYS: [&str; 5] = ["labels", "selector", "matchLabels", "ports", "namespace"];

/// Keys that hold free text. Under these keys, the placeholder for an unknown value can cause only findings whose
/// message quotes the placeholder, so such findings are easy to recognize.
const FREE_TEXT_KEYS: [&str; 9] =
    ["value", "args", "command", "image", "annotations", "stringData", "host", "hosts", "hostnames"];

/// A setting whose effect is unknown. The objects that it affects are not checked.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Unknown {
    /// A sentence that names the setting.
    pub setting: String,
    /// The text that is rendered instead of the unknown value, if the setting is a single value.
    placeholder: Option<String>,
    /// The kind and name of each affected object; `None` if all objects of the application are affected.
    objects: Option<Vec<[String; 2]>>,
    /// Whether the placeholder appears only in free text, such as the value of an environment variable.
    is_only_text: bool,
}

impl Unknown {
    /// An unknown setting that can affect the whole application.
    pub fn new(setting: String) -> Self {
        Self { setting, placeholder: None, objects: None, is_only_text: false }
    }

    /// An unknown setting that changes no object.
    pub fn without_objects(setting: String) -> Self {
        Self { objects: Some(vec![]), ..Self::new(setting) }
    }

    /// An unknown value with this name, which is rendered as its [`placeholder`].
    pub(crate) fn of_value(setting: String, name: &str) -> Self {
        Self { placeholder: Some(placeholder(name)), ..Self::new(setting) }
    }

    pub fn affects(&self, manifest: &Manifest) -> bool {
        let is_manifest = |[kind, name]: &[String; 2]| kind == manifest.kind() && name == manifest.name();
        self.objects.as_ref().is_none_or(|objects| objects.iter().any(is_manifest))
    }

    /// Whether the setting can cause a finding with this message, in an object that it [affects](Self::affects).
    pub fn may_cause(&self, message: &str) -> bool {
        !self.is_only_text || self.placeholder.as_ref().is_some_and(|placeholder| message.contains(placeholder))
    }

    /// Whether the setting may even change which objects exist.
    pub fn affects_all(&self) -> bool {
        self.objects.is_none()
    }

    /// Copies the setting to a child application, for use when the setting affects the child's declaration. The copy
    /// can affect all objects of the child.
    pub fn inherited(&self) -> Self {
        Self { objects: None, is_only_text: false, ..self.clone() }
    }

    /// Limits the setting's effect to the objects that contain its placeholder. If no object does, the effect stays
    /// unlimited, because a template may have branched on the value.
    pub(crate) fn narrow(&mut self, all: &[Manifest]) {
        let Some(placeholder) = &self.placeholder else { return };
        let encoded = BASE64_STANDARD.encode(placeholder);
        let contains_placeholder =
            |manifest: &&Manifest| has_text(&manifest.object, &|text| text.contains(placeholder) || text == encoded);
        let with_placeholder: Vec<&Manifest> = all.iter().filter(contains_placeholder).collect();
        if !with_placeholder.is_empty() {
            self.limit(&with_placeholder, all);
        }
    }

    /// Limits the setting's effect to the objects that contain the value. If one of them is a ConfigMap, the objects
    /// that refer to that ConfigMap are affected too.
    pub(crate) fn limit(&mut self, with_value: &[&Manifest], all: &[Manifest]) {
        let Some(placeholder) = &self.placeholder else { return };
        if with_value.iter().any(|manifest| {
            manifest.name().contains(placeholder) || occurs_below_linking_key(&manifest.object, placeholder)
        }) {
            return;
        }
        self.is_only_text = with_value.iter().all(|manifest| {
            has_text(&manifest.object, &|text| text.contains(placeholder))
                && (manifest.kind() == "ConfigMap" || !occurs_outside_free_text(&manifest.object, placeholder))
        });
        let is_affected_config_map =
            |name: &str| with_value.iter().any(|manifest| manifest.kind() == "ConfigMap" && manifest.name() == name);
        let readers = all.iter().filter(|manifest| has_text(&manifest.object["spec"], &is_affected_config_map));
        let affected = with_value.iter().copied().chain(readers);
        self.objects = Some(affected.map(|manifest| [manifest.kind(), manifest.name()].map(str::to_owned)).collect());
    }
}

/// The text to render instead of an unknown value: `DB_HOST` gives `unknown-db-host`. The text is valid in object names
/// and host names.
pub(crate) fn placeholder(name: &str) -> String {
    let words = name.split(|letter: char| !letter.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    ["unknown"].into_iter().chain(words).collect::<Vec<&str>>().join("-").to_lowercase()
}

fn has_text(value: &Value, is_wanted: &dyn Fn(&str) -> bool) -> bool {
    match value {
        Value::String(text) => is_wanted(text),
        Value::Array(items) => items.iter().any(|item| has_text(item, is_wanted)),
        _ => entries(value).any(|(_, value)| has_text(value, is_wanted)),
    }
}

fn occurs_outside_free_text(value: &Value, placeholder: &str) -> bool {
    match value {
        Value::String(text) => text.contains(placeholder),
        Value::Array(items) => items.iter().any(|item| occurs_outside_free_text(item, placeholder)),
        _ => entries(value).any(|(key, child)| {
            !FREE_TEXT_KEYS.contains(&key.as_str()) && occurs_outside_free_text(child, placeholder)
        }),
    }
}

fn occurs_below_linking_key(value: &Value, placeholder: &str) -> bool {
    let is_below = |(key, value): (&String, &Value)| match LINKING_KEYS.contains(&key.as_str()) {
        true => has_text(value, &|text| text.contains(placeholder)),
        false => occurs_below_linking_key(value, placeholder),
    };
    entries(value).any(is_below)
        || value.as_array().into_iter().flatten().any(|element| occurs_below_linking_key(element, placeholder))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_value_in_a_text_causes_only_findings_that_quote_it() {
        for (key, expected) in [("value", [true, false]), ("replicas", [true, true])] {
            let mut unknown = Unknown::of_value(String::new(), "A");
            unknown.narrow(&Manifest::rendered(&[json!({"spec": {key: "unknown-a"}})]));
            assert_eq!(["it calls unknown-a", "it is refused"].map(|message| unknown.may_cause(message)), expected);
        }
    }

    #[test]
    fn a_value_affects_the_objects_that_have_it_unless_others_find_them_by_it() {
        for (labels, host, expected) in [
            ("web", "db.unknown-zone", [true, true, false]),
            ("unknown-zone", "db", [true; 3]),
            ("web", "db", [true; 3]),
        ] {
            let all = Manifest::rendered(&[
                json!({"kind": "ConfigMap", "metadata": {"name": "a", "labels": {"a": labels}}, "data": {"a": host}}),
                json!({"kind": "Pod", "metadata": {"name": "b"}, "spec": {"volumes": [{"configMap": {"name": "a"}}]}}),
                json!({"kind": "Pod", "metadata": {"name": "c"}}),
            ]);
            let mut unknown = Unknown::of_value(String::new(), "ZONE");
            unknown.narrow(&all);
            assert_eq!([0, 1, 2].map(|n| unknown.affects(&all[n])), expected, "{labels} {host}");
        }
    }
}
