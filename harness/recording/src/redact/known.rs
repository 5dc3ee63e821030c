//! Finds known secret values in their common encodings.

use super::learned::{Entry, Learned};
use super::public::Public;
use super::spans::{self, Span};
use super::withheld::{self, Withheld};
use super::{forms, harmless, tokens, view, vocabulary};
use aho_corasick::{AhoCorasick, MatchKind};
use std::borrow::Cow;
use std::collections::BTreeSet;

/// Shorter values are searched for only as whole words, like the values of settings.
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

/// The secret values that have been learned so far, and the Aho-Corasick matchers that find all of them in one pass.
#[derive(Debug, Clone, Default)]
pub struct Known {
    forms: BTreeSet<String>,
    finder: Option<AhoCorasick>,
    /// Matches the values that are long enough to be wrapped across lines.
    wrapped_finder: Option<AhoCorasick>,
    /// Such a name is not learned as a secret even if it is the value of a secret-like key, as in
    /// `auth-secret: orders-login`.
    names: Public,
    withheld: Withheld,
    /// Matches public names. A secret value is not redacted where it is part of one.
    public: Option<AhoCorasick>,
    short: BTreeSet<String>,
}

impl Known {
    /// A copy extended with the learned values.
    pub fn with(&self, learned: Learned, public: &BTreeSet<String>) -> Self {
        let mut extended = self.clone();
        extended.names.extend(learned.names.into_iter().chain(public.iter().cloned()));
        extended.withheld.extend(learned.settings, &extended.names);
        let is_public = |text: &str| COMMON.contains(&text) || public.contains(text);
        let length = |value: &[u8]| plain(value).len();
        let is_short = |entry: &&Entry| {
            (1..withheld::SHORTEST).contains(&length(&entry.value)) && !is_public(&plain(&entry.value))
        };
        extended.short.extend(learned.secrets.iter().filter(is_short).map(|entry| entry.name.clone()));
        let candidate_values =
            learned.candidates.into_iter().filter(|value| extended.is_distinctive(value)).map(String::into_bytes);
        let within: Vec<Vec<u8>> = learned.secrets.iter().flat_map(|entry| extended.within(&entry.value)).collect();
        let values = learned.secrets.into_iter().map(|entry| entry.value).chain(candidate_values).chain(within);
        let parts = values.flat_map(|value| forms::parts(&value));
        let worth_redacting = parts.filter(|part| length(part) >= SHORTEST && !is_public(&plain(part)));
        let new_forms: Vec<String> = worth_redacting.flat_map(|part| forms::forms(&part)).collect();
        extended.forms.extend(new_forms);
        extended.public = extended.public.or_else(|| public_finder(public));
        if extended.forms.len() > self.forms.len() {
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
        let words = std::str::from_utf8(document).into_iter().flat_map(tokens::random_words);
        words.filter(|word| self.is_distinctive(word)).map(Vec::from).collect()
    }

    /// Whether a candidate value is worth searching for: not a name, a path or a common word.
    fn is_distinctive(&self, candidate: &str) -> bool {
        let text = candidate.trim();
        !self.names.is_name(text) && !vocabulary::is_common(text) && !harmless::is_path(text)
    }

    pub fn public(&self) -> &Public {
        &self.names
    }

    /// Returns the keys of Secrets whose values are too short to search for, each as `KEY of NAMESPACE/NAME`.
    pub fn too_short(&self) -> &BTreeSet<String> {
        &self.short
    }

    /// The text with the known secrets redacted.
    pub fn without_secrets<'a>(&self, text: &'a str) -> Cow<'a, str> {
        spans::covered(text, self.secrets_in(text.as_bytes()))
    }

    /// The text with the known secrets and the values of withheld settings redacted.
    pub fn without<'a>(&self, text: &'a str) -> Cow<'a, str> {
        let mut spans = self.secrets_in(text.as_bytes());
        spans.extend(self.outside_of_names(self.withheld.found(text.as_bytes(), &self.names), text.as_bytes()));
        spans::covered(text, spans)
    }

    fn secrets_in(&self, text: &[u8]) -> Vec<Span> {
        self.outside_of_names(view::in_every_view(text, |text| self.read(text)), text)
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
