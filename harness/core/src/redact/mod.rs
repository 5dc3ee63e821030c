//! What must not be told, taken out of what is: secret values that are known, however they are encoded, and what looks
//! like one.
//!
//! Everything that a run writes or says passes here where it comes into being: files of diagnostics before they are written,
//! events before anybody sees them. Reports are made from events, so nothing has to be hidden in them again.
//!
//! - [`object`]: what is a secret by its place in an object
//! - [`shape`], [`patterns`], [`blocks`], [`url`], [`sentences`], [`pairs`]: what is one by its looks
//! - [`names`], [`harmless`]: which names say that one follows, and what is none although they do
//! - [`plain`]: what is surely one, so that manifests may be blamed for it
//! - [`learned`]: what objects tell of secrets, so that it is known elsewhere too
//! - [`known`]: values that are known, wherever they stand
//! - [`tokens`]: what may be one in a document that a Secret holds
//! - [`forms`], [`view`]: how they may be encoded, and texts read as decoders read them
//! - [`spans`]: parts of texts, and covering them

mod blocks;
mod forms;
mod harmless;
mod known;
mod learned;
mod names;
mod object;
mod pairs;
mod patterns;
pub(crate) mod plain;
mod sentences;
mod shape;
mod spans;
mod tokens;
mod url;
mod view;

use crate::event::Record;
use known::Known;
use learned::Learned;
use serde_json::Value;
use std::borrow::Cow;
use std::cell::RefCell;
use std::collections::BTreeSet;
use std::sync::{Arc, PoisonError, RwLock};

/// Stands where something was taken out.
pub const REDACTED: &str = "REDACTED";

/// Knows the secrets of a run. Clones share what they know.
///
/// ```
/// use gauntlet_core::Redactor;
/// use serde_json::json;
///
/// let redactor = Redactor::default();
/// redactor.learn([&json!({"kind": "Secret", "metadata": {"name": "redis"}, "stringData": {"password": "correct-horse"}})]);
/// assert_eq!(redactor.text("connected with correct-horse"), "connected with REDACTED");
/// ```
#[derive(Debug, Clone, Default)]
pub struct Redactor {
    known: Arc<RwLock<Arc<Known>>>,
    /// Names that everybody may know, in lower case.
    public: Arc<BTreeSet<String>>,
    /// Names of Secret objects.
    secret_objects: Arc<BTreeSet<String>>,
}

impl Redactor {
    /// Names of workloads and the like are no secrets, though a Secret may hold them: without them no report could be
    /// read.
    pub fn sparing(names: impl IntoIterator<Item = String>) -> Self {
        let public = names.into_iter().map(|name| name.to_lowercase()).collect();
        Self { public: Arc::new(public), ..Self::default() }
    }

    /// A Secret's name is told where a name such as `secret` announces it, as contracts do.
    #[must_use]
    pub fn naming(self, secret_objects: impl IntoIterator<Item = String>) -> Self {
        Self { secret_objects: Arc::new(secret_objects.into_iter().collect()), ..self }
    }

    /// From now on nothing that these objects hold as a secret is told: values of Secrets, and what is covered in any other
    /// object by its place or its looks.
    pub fn learn<'a>(&self, objects: impl IntoIterator<Item = &'a Value>) {
        let learned = Learned::of(objects);
        // Nobody else may learn in between, or it would be forgotten.
        let mut known = self.known.write().unwrap_or_else(PoisonError::into_inner);
        *known = Arc::new(known.with(learned, &self.public));
    }

    /// Keys of Secrets whose values are too short to be looked for in texts, so that these may tell them.
    pub fn too_short(&self) -> BTreeSet<String> {
        self.current().too_short().clone()
    }

    fn current(&self) -> Arc<Known> {
        self.known.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    /// Lines of JSON without the values that are known, which must be read again: nothing is guessed, and of a line in which
    /// something is known only texts are touched, neither numbers nor names of fields.
    pub fn lines(&self, text: &str) -> String {
        let known = self.current();
        let without = |text: &str| known.without(text).into_owned();
        let line = |line: &str| match (known.without(line), serde_json::from_str(line)) {
            (Cow::Owned(_), Ok(mut value)) => {
                object::each_string(&mut value, &without);
                value.to_string()
            }
            (redacted, _) => redacted.into_owned(),
        };
        text.lines().map(|text| line(text) + "\n").collect()
    }

    /// A text without what is known and without what looks like a secret.
    pub fn text(&self, text: &str) -> String {
        let is_name = |value: &str| self.secret_objects.contains(value);
        shape::without_but(&self.current().without(text), is_name).into_owned()
    }

    /// A Kubernetes object without data of Secrets, without the copies that tools keep of objects, and with all its
    /// texts redacted.
    pub fn object(&self, object: Value) -> Value {
        object::redacted(object, &|text| self.text(text))
    }

    /// Redacts every text in an event. Words of the schema stay, also where a secret such as `backup` is a part of them: they are public,
    /// and without them the event could not be read.
    ///
    /// # Errors
    /// It cannot be read once it is redacted.
    pub fn record(&self, record: &Record) -> Result<Record, serde_json::Error> {
        let original = serde_json::to_value(record)?;
        let is_word = |text: &str| text.bytes().all(|letter| letter.is_ascii_lowercase() || b"-_".contains(&letter));
        let changed_words = RefCell::new(BTreeSet::new());
        let sparing = |spared: &BTreeSet<String>| {
            let mut value = original.clone();
            object::each_string(&mut value, &|text| {
                let redacted = if spared.contains(text) { text.to_owned() } else { self.text(text) };
                if redacted != text && is_word(text) {
                    changed_words.borrow_mut().insert(text.to_owned());
                }
                redacted
            });
            serde_json::from_value::<Record>(value)
        };
        sparing(&BTreeSet::new()).or_else(|_| {
            let words: BTreeSet<String> = changed_words.take();
            let is_of_schema =
                |word: &&String| sparing(&words.iter().filter(|other| other != word).cloned().collect()).is_err();
            sparing(&words.iter().filter(is_of_schema).cloned().collect())
        })
    }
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
