//! Collects from Kubernetes objects the values that must not appear in any text: those of Secrets and of settings.
//! Also collects the names in those objects, which must stay readable.

use super::object::{self, Place};
use super::{compiled, harmless, names, shape, values};
use regex::Regex;
use serde_json::Value;
use std::sync::LazyLock;

/// Settings that name a server, a port or something in a store. Findings are about these things, and must be able to
/// name them.
static NAMES_A_THING: LazyLock<Regex> = LazyLock::new(|| {
    compiled(concat!(
        r"(?i)(?:(?:^|[_.-])(?:db|port|stream)|(?-i:Port)",
        r"|host|hostname|addr|address|endpoint|database|db_?name|bucket|queue|topic|user|username)$"
    ))
});

/// Annotations whose values Kubernetes, Helm and the like define, and which findings quote.
static WELL_KNOWN: LazyLock<Regex> =
    LazyLock::new(|| compiled(r"(?:^|\.)(?:kubernetes\.io|k8s\.io|helm\.sh|argoproj\.io|prometheus\.io)/|^gauntlet"));

/// The secrets, settings and names found in a set of objects.
#[derive(Debug, Default)]
pub struct Learned {
    pub secrets: Vec<Entry>,
    /// Secrets outside of Secrets, such as the value of a variable named `DB_PASSWORD`.
    pub candidates: Vec<String>,
    /// The values of all settings, and the values in them.
    pub settings: Vec<String>,
    pub names: Vec<String>,
}

/// A value of a Secret.
#[derive(Debug)]
pub struct Entry {
    /// The key and its Secret, for use in messages.
    pub name: String,
    pub value: Vec<u8>,
}

impl Learned {
    pub fn from_objects<'a>(objects: impl IntoIterator<Item = &'a Value>) -> Self {
        let mut learned = Self::default();
        objects.into_iter().for_each(|object| learned.add(object));
        learned
    }

    fn add(&mut self, object: &Value) {
        if let Some(last) = object::last_applied(object) {
            self.add(&last);
        }
        // Skip the Secret in which Helm stores a release. It holds the whole compressed chart, which is too large to
        // search for.
        if object::is_secret(object) && object["type"] != "helm.sh/release.v1" {
            self.secret(object);
        }
        let keys = ["data", "stringData"].into_iter().filter_map(|field| object[field].as_object());
        self.names.extend(keys.flat_map(|entries| entries.keys().cloned()));
        let has_quoted_settings = has_quoted_settings(object);
        // Uses the same traversal as redaction, so that what is withheld there is learned.
        object::walk(&mut object.clone(), &mut |place, name, text| match place {
            Place::Secret => {}
            Place::Report => self.candidates.extend(shape::values(text)),
            Place::Field if object::is_secret_field(name, text) => self.setting(name, text),
            Place::Field => self.name(text),
            Place::Binary => decoded(text).iter().for_each(|text| self.setting(name, text)),
            Place::Annotation if WELL_KNOWN.is_match(name) => self.credentials(name, text),
            _ if has_quoted_settings => self.credentials(name, text),
            Place::Argument if is_script(name, text) => self.script(text),
            Place::Setting | Place::Annotation | Place::Argument => self.setting(name, text),
        });
    }

    /// Adds the value of a variable, an option or another setting.
    pub fn setting(&mut self, name: &str, text: &str) {
        self.credentials(name, text);
        let is_one_name = !text.contains([' ', '\n', ':', '@']);
        if !(is_one_name && NAMES_A_THING.is_match(name)) {
            self.settings.extend(values::of_setting(name, text));
            // Kubernetes unescapes `$$` to `$`.
            self.settings.extend(text.contains("$$").then(|| text.replace("$$", "$")));
        }
    }

    /// Adds the strings of a chart's values. Its keys are names, which Helm's errors quote.
    pub fn chart_values(&mut self, name: &str, values: &Value) {
        match values {
            Value::String(text) => self.setting(name, text),
            Value::Number(number) => self.setting(name, &number.to_string()),
            Value::Array(items) => items.iter().for_each(|item| self.chart_values(name, item)),
            Value::Object(fields) => {
                self.names.extend(fields.keys().cloned());
                fields.iter().for_each(|(name, value)| self.chart_values(name, value));
            }
            Value::Null | Value::Bool(_) => {}
        }
    }

    fn script(&mut self, text: &str) {
        self.credentials("", text);
        self.settings.extend(values::of_script(text));
    }

    /// Adds what is certainly a secret. Such a value is also found inside of other words.
    fn credentials(&mut self, name: &str, text: &str) {
        self.candidates.extend(shape::values(text));
        if names::is_certainly_secret(name) && !harmless::is_reference(text) {
            self.candidates.extend([text.to_owned(), text.replace("$$", "$")]);
        }
    }

    /// Adds a name and its parts, such as the tag of an image and the top directory of a path.
    fn name(&mut self, text: &str) {
        if text.contains(char::is_whitespace) || text.contains("://") {
            return self.candidates.extend(shape::values(text));
        }
        self.names.push(text.to_owned());
        self.names.extend(text.strip_prefix('/').and_then(|path| path.split('/').next()).map(|top| format!("/{top}")));
        let repository = text.rsplit_once(':').map(|(repository, _)| repository);
        let parts = text.split([':', '@', '/']).chain(text.split([':', '@', '/', '-', '.'])).chain(repository);
        self.names.extend(parts.filter(|part| part.len() < text.len()).map(str::to_owned));
    }

    fn secret(&mut self, secret: &Value) {
        let place =
            [&secret["metadata"]["namespace"], &secret["metadata"]["name"]].map(|part| part.as_str().unwrap_or("-"));
        for field in ["data", "stringData"] {
            for (key, text) in secret[field].as_object().into_iter().flatten() {
                let Some(text) = text.as_str() else { continue };
                let value =
                    if field == "data" { gauntlet_manifests::bytes::decode(text).ok() } else { Some(text.into()) };
                let Some(value) = value else { continue };
                if let Ok(text) = std::str::from_utf8(&value)
                    && !(NAMES_A_THING.is_match(key) && text.parse::<u16>().is_ok())
                {
                    self.settings.extend(values::of_secret(key, text));
                }
                self.secrets.push(Entry { name: format!("{key} of {}", place.join("/")), value });
            }
        }
    }
}

/// Whether findings quote the settings of the object: the alerts and monitors of Prometheus, and Gauntlet's own pods.
fn has_quoted_settings(object: &Value) -> bool {
    let text = |pointer: &str| object.pointer(pointer).and_then(Value::as_str).unwrap_or_default();
    text("/apiVersion").starts_with("monitoring.coreos.com/") || text("/metadata/name").starts_with("gauntlet-")
}

/// Whether an argument is a script: it has several words, and follows no option or one such as `-c` or `-ec`.
fn is_script(option: &str, argument: &str) -> bool {
    argument.contains(char::is_whitespace) && option.chars().all(|letter| "ceuxl".contains(letter))
}

fn decoded(encoded: &str) -> Option<String> {
    String::from_utf8(gauntlet_manifests::bytes::decode(encoded).ok()?).ok()
}
