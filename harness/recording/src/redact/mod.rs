//! Redaction: withholds every value of a setting that is not shown to be harmless, and removes those values, the values
//! of Secrets and text that looks like a secret from all other text.
//!
//! All output of a run is redacted at its source: diagnostics files before they are written, events before they are
//! published. Reports are built from events, so they need no further redaction.
//!
//! - [`object`]: the settings of an object, identified by their position
//! - [`helm`], [`query`]: the settings of `--set`, and those in a URL
//! - [`public`], [`vocabulary`]: the values that are harmless
//! - [`learned`], [`values`]: extracts secrets and settings from objects, so that they are recognized elsewhere
//! - [`requests`]: credentials in the requests of a contract
//! - [`known`], [`withheld`]: find the values of secrets and of settings in any text
//! - [`shape`], [`patterns`], [`blocks`], [`url`], [`sentences`], [`pairs`]: secrets identified by pattern
//! - [`names`], [`harmless`]: names that announce a secret in text, and words after them that are none
//! - [`plain`]: high-confidence detection of plaintext secrets, for findings about manifests
//! - [`tokens`]: random-looking words within a document
//! - [`forms`], [`view`]: encodings of values, and decoded views of text
//! - [`findings`]: the fields of events, and the messages of findings, which repeat their values
//! - [`spans`]: text ranges and their replacement

mod blocks;
mod findings;
mod forms;
mod harmless;
pub mod helm;
mod known;
mod learned;
mod names;
mod object;
mod pairs;
mod patterns;
pub mod plain;
mod public;
pub mod query;
mod requests;
mod sentences;
mod shape;
mod spans;
mod tokens;
mod url;
mod values;
mod view;
mod vocabulary;
mod withheld;

use crate::event::Record;
pub use gauntlet_findings::REDACTED;
use gauntlet_model::contract::Contract;
use known::Known;
use learned::Learned;
use regex::Regex;
use serde_json::Value;
use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Arc, PoisonError, RwLock};

/// The keys of `--set`, `--from-set` and `--get` whose values were withheld from a command.
pub fn withheld_from(command: &str) -> Vec<String> {
    let words = shlex::split(command).unwrap_or_default();
    let keys = words.windows(2).flat_map(|pair| match pair[0].as_str() {
        "--set" | "--from-set" => helm::withheld_keys(&pair[1]),
        "--get" => query::withheld_names(&pair[1]),
        _ => vec![],
    });
    keys.map(str::to_owned).collect()
}

/// Redacts the secrets of a run. Clones share the known values.
///
/// ```
/// use gauntlet_recording::Redactor;
/// use serde_json::json;
///
/// let redactor = Redactor::default();
/// redactor.learn([&json!({
///     "kind": "Secret",
///     "metadata": {"name": "redis"},
///     "stringData": {"password": "correct-horse"},
/// })]);
/// assert_eq!(redactor.text("connected with correct-horse"), "connected with REDACTED");
/// ```
#[derive(Debug, Clone, Default)]
pub struct Redactor {
    known: Arc<RwLock<Arc<Known>>>,
    /// The names that are never redacted, in lower case.
    public: Arc<BTreeSet<String>>,
    /// Names of Secret objects.
    secret_objects: Arc<BTreeSet<String>>,
}

impl Redactor {
    /// A redactor that never redacts these names, such as workload names, even if a Secret contains them. Reports would
    /// be unreadable without them.
    pub fn with_exempt_names(names: impl IntoIterator<Item = String>) -> Self {
        let public = names.into_iter().map(|name| name.to_lowercase()).collect();
        Self { public: Arc::new(public), ..Self::default() }
    }

    /// Exempts the names of these Secret objects from pattern matching. In a contract, such a name follows a key such
    /// as `secret`, and would be mistaken for a secret value.
    #[must_use]
    pub fn with_secret_names(self, secret_objects: impl IntoIterator<Item = String>) -> Self {
        Self { secret_objects: Arc::new(secret_objects.into_iter().collect()), ..self }
    }

    /// Learns the values of the Secrets and settings in these objects, so that they are redacted from any later text.
    /// Also learns the objects' names, which are harmless as values.
    pub fn learn<'a>(&self, objects: impl IntoIterator<Item = &'a Value>) {
        self.add(Learned::from_objects(objects));
    }

    /// Adds the credentials that are written out in the contract's requests to the known values.
    pub fn learn_requests(&self, contract: &Contract) {
        self.add(requests::credentials(contract));
    }

    /// Learns the values in the query and the headers of a request that a test sends.
    pub fn learn_request(&self, url: &str, headers: &BTreeMap<String, String>) {
        let mut learned = Learned::default();
        query::parameters(url).for_each(|(name, value)| learned.setting(name, value));
        headers.iter().for_each(|(name, value)| learned.setting(name, value));
        self.add(learned);
    }

    /// Adds passwords and keys that were found in settings to the known values.
    pub fn learn_values(&self, values: impl IntoIterator<Item = String>) {
        self.add(Learned { candidates: values.into_iter().collect(), ..Learned::default() });
    }

    /// Learns the values of a chart, from the contents of values files and from the arguments of `--set`.
    pub fn learn_chart<'a>(&self, files: &[Value], set: impl IntoIterator<Item = &'a String>) {
        let mut learned = Learned::default();
        files.iter().for_each(|values| learned.chart_values("", values));
        for (key, value) in set.into_iter().flat_map(|argument| helm::assignments(argument)) {
            learned.names.extend(key.split('.').map(str::to_owned));
            helm::items(value).iter().for_each(|item| learned.setting(key, item));
        }
        self.add(learned);
    }

    /// The argument of a `--set` without the values that are not shown to be harmless.
    pub fn set_argument(&self, argument: &str) -> String {
        let known = self.current();
        let shown = |(key, value): (&str, &str)| {
            let is_harmless = |item: &String| known.public().is_harmless_as(key, item) && self.text(item) == *item;
            let value = if helm::items(value).iter().all(is_harmless) { value } else { REDACTED };
            if key.is_empty() { value.to_owned() } else { format!("{key}={value}") }
        };
        helm::assignments(argument).into_iter().map(shown).collect::<Vec<String>>().join(",")
    }

    /// The URL without the values of its query that are not shown to be harmless.
    pub fn url(&self, url: &str) -> String {
        let known = self.current();
        query::withheld(url, |name, value| known.public().is_harmless_as(name, value))
    }

    fn add(&self, learned: Learned) {
        // Hold the write lock throughout, or a concurrent update would be lost.
        let mut known = self.known.write().unwrap_or_else(PoisonError::into_inner);
        *known = Arc::new(known.with(learned, &self.public));
    }

    /// Returns the keys of Secrets whose values are too short to search for. Those values may appear in the output.
    pub fn too_short(&self) -> BTreeSet<String> {
        self.current().too_short().clone()
    }

    fn current(&self) -> Arc<Known> {
        self.known.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Redacts known values in data that is read again, as JSON Lines. Each line stays valid JSON: only strings are
    /// changed, and the values of settings only where another program is quoted. Unlike [`Self::text`], this does not
    /// redact text that merely looks like a secret.
    pub fn lines(&self, text: &str) -> String {
        let known = self.current();
        let line = |line: &str| {
            let Cow::Owned(redacted) = known.without(line) else { return line.to_owned() };
            let Ok(mut value) = serde_json::from_str::<Value>(line) else { return redacted };
            redact_data(&mut value, &known, false);
            value.to_string()
        };
        text.lines().map(|text| line(text) + "\n").collect()
    }

    /// Redacts the known values of secrets and settings, and nothing else.
    pub fn values(&self, text: &str) -> String {
        self.current().without(text).into_owned()
    }

    /// Redacts known values and anything that looks like a secret.
    pub fn text(&self, text: &str) -> String {
        self.without_patterns(&self.current().without(text))
    }

    fn without_patterns(&self, text: &str) -> String {
        shape::without(text, |value| self.secret_objects.contains(value)).into_owned()
    }

    /// Redacts a Kubernetes object: withholds the data of a Secret and every setting that is not shown to be harmless,
    /// and redacts all other strings as text. Removes `managedFields` and the last-applied configuration.
    pub fn object(&self, object: Value) -> Value {
        object::redacted(object, self.current().public(), &|text| self.text(text))
    }

    /// Redacts every string in an event, except for the keywords of the event's own schema, such as the names of enum
    /// variants. A keyword is kept even if a Secret happens to have the same value, because it is public and the event
    /// cannot be deserialized without it.
    ///
    /// # Errors
    /// The redacted event cannot be deserialized.
    pub fn record(&self, record: &Record) -> Result<Record, serde_json::Error> {
        let original = serde_json::to_value(record)?;
        let known = self.current();
        let is_word = |text: &str| text.bytes().all(|letter| letter.is_ascii_lowercase() || b"-_".contains(&letter));
        let changed_words = RefCell::new(BTreeSet::new());
        let redact_except = |spared: &BTreeSet<String>| {
            let mut value = original.clone();
            let noting = |text: &str, without_values: Cow<'_, str>| {
                let redacted =
                    if spared.contains(text) { text.to_owned() } else { self.without_patterns(&without_values) };
                if redacted != text && is_word(text) {
                    changed_words.borrow_mut().insert(text.to_owned());
                }
                redacted
            };
            let redactions = findings::Redactions {
                secrets: &|text| known.without_secrets(text).into_owned(),
                patterns: &|text| noting(text, known.without_secrets(text)),
                all: &|text| noting(text, known.without(text)),
            };
            findings::each_string(&mut value, &redactions);
            serde_json::from_value::<Record>(value)
        };
        // If the fully redacted event no longer deserializes, a schema keyword was redacted. Find the keywords by
        // redacting one changed word at a time, and keep only those.
        redact_except(&BTreeSet::new()).or_else(|_| {
            let words: BTreeSet<String> = changed_words.take();
            let is_schema_keyword =
                |word: &&String| redact_except(&words.iter().filter(|other| other != word).cloned().collect()).is_err();
            redact_except(&words.iter().filter(is_schema_keyword).cloned().collect())
        })
    }
}

/// The fields of histories and of the inputs of checks that quote another program.
const QUOTING_FIELDS: [&str; 9] =
    ["error", "last_seen", "log", "message", "output", "problem", "summary", "text", "why"];

fn redact_data(value: &mut Value, known: &Known, is_quoted: bool) {
    match value {
        Value::String(text) if is_quoted => *text = known.without(text).into_owned(),
        Value::String(text) => *text = known.without_secrets(text).into_owned(),
        Value::Array(items) => items.iter_mut().for_each(|item| redact_data(item, known, is_quoted)),
        Value::Object(fields) => {
            let is_finding = fields.contains_key("code") && fields.contains_key("message");
            for (name, field) in fields {
                let quotes = match name.as_str() {
                    "code" | "kind" => false,
                    // A check's subject must stay the same as in the events, or a recheck would not find its result.
                    "subject" => is_quoted || field.is_object(),
                    "values" => is_quoted || is_finding,
                    name => is_quoted || QUOTING_FIELDS.contains(&name),
                };
                redact_data(field, known, quotes);
            }
        }
        Value::Null | Value::Bool(_) | Value::Number(_) => {}
    }
}

fn compiled(pattern: &str) -> Regex {
    Regex::new(pattern).expect("the pattern is a constant")
}

#[cfg(test)]
mod known_tests;
#[cfg(test)]
mod learned_tests;
#[cfg(test)]
mod planted_tests;
#[cfg(test)]
mod settings_tests;
#[cfg(test)]
mod shape_tests;
#[cfg(test)]
mod tests;
