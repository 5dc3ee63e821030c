//! Finds known secret values in their common encodings.

use super::learned::{Candidate, Entry, Learned};
use super::spans::{self, Span};
use super::view::{self, View};
use super::{forms, harmless, tokens};
use aho_corasick::{AhoCorasick, MatchKind};
use std::borrow::Cow;
use std::collections::BTreeSet;

/// Shorter values are not searched for: they would match everywhere.
const SHORTEST: usize = 6;

/// Minimum length for a value to be matched across line breaks. Shorter values would match unrelated adjacent words.
const SHORTEST_WRAPPED: usize = 20;

/// Words that often appear both in Secrets and in logs. They are not redacted, since replacing such a word everywhere
/// would reveal that it is the secret.
const COMMON: [&str; 14] = [
    "default",
    "password",
    "username",
    "secret",
    "localhost",
    "kubernetes",
    "cluster.local",
    "standard",
    "production",
    "development",
    "required",
    "disabled",
    "postgres",
    "postgresql",
];

/// Values that are not searched for even if a variable or an option with a secret-like name has them. They are ordinary
/// words, as in `AUTH=enabled`, or default passwords that are just a program's name. This list does not apply to the
/// values of Secrets.
const COMMON_OUTSIDE_SECRETS: [&str; 18] = [
    "enabled",
    "optional",
    "internal",
    "external",
    "invalid",
    "missing",
    "expired",
    "unknown",
    "changeme",
    "example",
    "mariadb",
    "mongodb",
    "rabbitmq",
    "cassandra",
    "clickhouse",
    "grafana",
    "prometheus",
    "elastic",
];

/// The secret values that have been learned so far, and the Aho-Corasick matchers that find all of them in one pass.
#[derive(Debug, Clone, Default)]
pub struct Known {
    forms: BTreeSet<String>,
    finder: Option<AhoCorasick>,
    /// Matches the values that are long enough to be wrapped across lines.
    wrapped_finder: Option<AhoCorasick>,
    /// Object names, labels and image names. Such a name is not learned as a secret even if it is the value of a
    /// secret-like key, as in `auth-secret: orders-login`.
    names: BTreeSet<String>,
    /// Matches public names. A secret value is not redacted where it is part of one.
    public: Option<AhoCorasick>,
    short: BTreeSet<String>,
}

impl Known {
    /// A copy extended with the learned values.
    pub fn with(&self, learned: Learned, public: &BTreeSet<String>) -> Self {
        let mut extended = self.clone();
        extended.names.extend(learned.names.iter().map(|name| name.to_lowercase()));
        let is_public = |text: &str| COMMON.contains(&text) || public.contains(text);
        let length = |value: &[u8]| plain(value).len();
        let is_short =
            |entry: &&Entry| (1..SHORTEST).contains(&length(&entry.value)) && !is_public(&plain(&entry.value));
        extended.short.extend(learned.secrets.iter().filter(is_short).map(|entry| entry.name.clone()));
        let candidate_values = learned
            .candidates
            .into_iter()
            .filter(|candidate| extended.is_distinctive(candidate))
            .map(|candidate| candidate.value.into_bytes());
        let within: Vec<Vec<u8>> = learned.secrets.iter().flat_map(|entry| extended.within(&entry.value)).collect();
        let values = learned.secrets.into_iter().map(|entry| entry.value).chain(candidate_values).chain(within);
        let parts = values.flat_map(|value| forms::parts(&value));
        let worth_redacting = parts.filter(|part| length(part) >= SHORTEST && !is_public(&plain(part)));
        let new_forms: Vec<String> = worth_redacting.flat_map(|part| forms::forms(&part)).collect();
        extended.forms.extend(new_forms);
        if extended.forms.len() > self.forms.len() {
            extended.public = public_finder(public);
            extended.finder = finder(&extended.forms);
            let joined =
                |form: &String| view::joined(form.as_bytes()).map_or(form.clone().into_bytes(), |view| view.bytes);
            let joined_forms: BTreeSet<Vec<u8>> =
                extended.forms.iter().map(joined).filter(|form| form.len() >= SHORTEST_WRAPPED).collect();
            extended.wrapped_finder = finder(&joined_forms);
        }
        extended
    }

    /// Returns the random-looking words in a Secret's value. The value may be a whole configuration file, of which a
    /// program logs only the password.
    fn within(&self, document: &[u8]) -> Vec<Vec<u8>> {
        let candidate = |token: &str| Candidate { value: token.to_owned(), is_sure: false };
        let candidates = std::str::from_utf8(document).into_iter().flat_map(tokens::random_words).map(candidate);
        candidates.filter(|token| self.is_distinctive(token)).map(|token| token.value.into_bytes()).collect()
    }

    /// Whether a candidate value is worth searching for: not an object name, a path or a common word.
    fn is_distinctive(&self, candidate: &Candidate) -> bool {
        let text = plain(candidate.value.as_bytes());
        let is_word =
            || text.len() < 12 && text.bytes().all(|byte| byte.is_ascii_alphabetic() || b"._-".contains(&byte));
        !self.names.contains(&text)
            && !COMMON_OUTSIDE_SECRETS.contains(&text.as_str())
            && !harmless::is_path(&candidate.value)
            && (candidate.is_sure || !is_word())
    }

    /// Returns the keys of Secrets whose values are too short to search for, each as `KEY of NAMESPACE/NAME`.
    pub fn too_short(&self) -> &BTreeSet<String> {
        &self.short
    }

    /// The text with the known values redacted.
    pub fn without<'a>(&self, text: &'a str) -> Cow<'a, str> {
        spans::covered(text, self.found(text.as_bytes()))
    }

    /// Finds the spans of known values in the raw text and in its decoded views. JSON escapes are decoded twice, since
    /// JSON is often nested in JSON.
    fn found(&self, text: &[u8]) -> Vec<Span> {
        let mut spans = self.read(text);
        let in_text = |view: &View| self.read(&view.bytes).iter().map(|part| view.in_text(part)).collect::<Vec<Span>>();
        let read = [view::percent_decoded(text), view::without_entities(text), view::without_colours(text)];
        spans.extend(read.iter().flatten().flat_map(in_text));
        if let Some(once) = view::unescaped(text) {
            spans.extend(in_text(&once));
            let twice = view::unescaped(&once.bytes);
            spans.extend(twice.iter().flat_map(in_text).map(|part| once.in_text(&part)));
        }
        self.outside_of_names(spans, text)
    }

    /// Drops the matches that lie within a public name. For example, if `shopping` is a secret value, it is not
    /// redacted in the node name `shopping-control-plane`.
    fn outside_of_names(&self, mut spans: Vec<Span>, text: &[u8]) -> Vec<Span> {
        let Some(public) = self.public.as_ref().filter(|_| !spans.is_empty()) else { return spans };
        // The matches do not overlap, so both their starts and their ends ascend.
        let names: Vec<Span> = public.find_iter(text).map(|found| found.range()).collect();
        spans.retain(|span| {
            let name = names.get(names.partition_point(|name| name.end < span.end));
            name.is_none_or(|name| span.start < name.start)
        });
        spans
    }

    /// Matches the text verbatim and with wrapped lines joined.
    fn read(&self, text: &[u8]) -> Vec<Span> {
        let Some(finder) = &self.finder else { return vec![] };
        let Some(wrapped_finder) = &self.wrapped_finder else { return vec![] };
        let mut spans = matches(finder, text);
        if let Some(view) = view::joined(text) {
            spans.extend(matches(wrapped_finder, &view.bytes).iter().map(|part| view.in_text(part)));
        }
        spans
    }
}

fn plain(value: &[u8]) -> String {
    String::from_utf8_lossy(value).trim().to_lowercase()
}

/// Builds a matcher for these forms. It prefers the longest match, so that a form which is a prefix of another does not
/// leave the rest of the longer one unredacted.
fn finder<T: AsRef<[u8]>>(forms: &BTreeSet<T>) -> Option<AhoCorasick> {
    AhoCorasick::builder().match_kind(MatchKind::LeftmostLongest).build(forms).ok()
}

/// A case-insensitive matcher for public names.
fn public_finder(names: &BTreeSet<String>) -> Option<AhoCorasick> {
    let names = names.iter().filter(|name| name.len() > SHORTEST);
    AhoCorasick::builder().match_kind(MatchKind::LeftmostLongest).ascii_case_insensitive(true).build(names).ok()
}

/// Returns the spans of `text` that `finder` matches, except for numbers that are only part of a longer number.
fn matches(finder: &AhoCorasick, text: &[u8]) -> Vec<Span> {
    let is_digit = |at: usize| text.get(at).is_some_and(u8::is_ascii_digit);
    let found = finder.find_iter(text).map(|found| found.range());
    let is_whole = |span: &Span| {
        let in_a_number = span.start.checked_sub(1).is_some_and(is_digit) || is_digit(span.end);
        !in_a_number || !text[span.clone()].iter().all(u8::is_ascii_digit)
    };
    found.filter(is_whole).collect()
}
