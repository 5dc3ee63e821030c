//! Secret redaction: removes known secret values in any encoding, and text that looks like a secret.
//!
//! All output of a run is redacted at its source: diagnostics files before they are written, events before they are
//! published. Reports are built from events, so they need no further redaction.
//!
//! - [`object`]: secrets identified by their position in an object
//! - [`shape`], [`patterns`], [`blocks`], [`url`], [`sentences`], [`pairs`]: secrets identified by pattern
//! - [`names`], [`harmless`]: names that indicate a secret, and values that are exempt
//! - [`keys`]: values of variables and ConfigMaps that look like keys
//! - [`plain`]: high-confidence detection of plaintext secrets, for findings about manifests
//! - [`learned`]: extracts secrets from objects, so that they are recognized elsewhere
//! - [`requests`]: credentials in the requests of a contract
//! - [`known`]: finds known values in any text
//! - [`tokens`]: candidate secrets within a document stored in a Secret
//! - [`forms`], [`view`]: encodings of values, and decoded views of text
//! - [`findings`]: the messages of findings, which repeat their values
//! - [`spans`]: text ranges and their replacement

mod blocks;
mod findings;
mod forms;
mod harmless;
mod keys;
mod known;
mod learned;
mod names;
mod object;
mod pairs;
mod patterns;
pub mod plain;
mod requests;
mod sentences;
mod shape;
mod spans;
mod tokens;
mod url;
mod view;

use crate::contract::Contract;
use crate::event::Record;
use known::Known;
use learned::Learned;
use regex::Regex;
use serde_json::Value;
use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::sync::{Arc, PoisonError, RwLock};

/// The placeholder for a redacted value.
pub const REDACTED: &str = "REDACTED";

/// Redacts the secrets of a run. Clones share the known values.
///
/// ```
/// use gauntlet_core::Redactor;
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

    /// Learns the secrets in these objects, so that they are redacted from any later text. These are the values of
    /// Secrets, and the values in other objects that look like secrets or have a secret-like name.
    pub fn learn<'a>(&self, objects: impl IntoIterator<Item = &'a Value>) {
        self.add(Learned::from_objects(objects));
    }

    /// Adds the credentials that are written out in the contract's requests to the known values.
    pub fn learn_requests(&self, contract: &Contract) {
        self.add(Learned { candidates: requests::credentials(contract), ..Learned::default() });
    }

    /// Adds passwords and keys that were found in settings to the known values.
    pub fn learn_values(&self, values: impl IntoIterator<Item = String>) {
        let candidates = values.into_iter().map(|value| learned::Candidate { value, is_sure: true });
        self.add(Learned { candidates: candidates.collect(), ..Learned::default() });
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

    /// Redacts known secret values in JSON Lines. Only string values are changed, never numbers or field names, so that
    /// each line stays valid JSON. Unlike [`Self::text`], this does not redact text that merely looks like a secret.
    pub fn lines(&self, text: &str) -> String {
        let known = self.current();
        let without = |text: &str| known.without(text).into_owned();
        let line = |line: &str| {
            let Cow::Owned(redacted) = known.without(line) else { return line.to_owned() };
            let Ok(mut value) = serde_json::from_str::<Value>(line) else { return redacted };
            object::each_string(&mut value, &without);
            value.to_string()
        };
        text.lines().map(|text| line(text) + "\n").collect()
    }

    /// Redacts known values and anything that looks like a secret.
    pub fn text(&self, text: &str) -> String {
        let is_name = |value: &str| self.secret_objects.contains(value);
        shape::without_but(&self.current().without(text), is_name).into_owned()
    }

    /// Redacts a Kubernetes object: Secret data and all strings. Removes `managedFields` and the last-applied
    /// configuration.
    pub fn object(&self, object: Value) -> Value {
        object::redacted(object, &|text| self.text(text))
    }

    /// Redacts every string in an event, except for the keywords of the event's own schema, such as the names of enum
    /// variants. A keyword is kept even if a Secret happens to have the same value, because it is public and the event
    /// cannot be deserialized without it.
    ///
    /// # Errors
    /// The redacted event cannot be deserialized.
    pub fn record(&self, record: &Record) -> Result<Record, serde_json::Error> {
        let original = serde_json::to_value(record)?;
        let is_word = |text: &str| text.bytes().all(|letter| letter.is_ascii_lowercase() || b"-_".contains(&letter));
        let changed_words = RefCell::new(BTreeSet::new());
        let redact_except = |spared: &BTreeSet<String>| {
            let mut value = original.clone();
            findings::each_string(&mut value, &|text| self.current().without(text).into_owned(), &|text| {
                let redacted = if spared.contains(text) { text.to_owned() } else { self.text(text) };
                if redacted != text && is_word(text) {
                    changed_words.borrow_mut().insert(text.to_owned());
                }
                redacted
            });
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
mod shape_tests;
#[cfg(test)]
mod tests;
