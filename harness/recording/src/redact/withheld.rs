//! Finds the values of withheld settings in text. Most of them are no secrets, so they are matched only as whole
//! words, and common words are left alone.

use super::public::Public;
use super::spans::Span;
use super::{forms, values, view, vocabulary};
use aho_corasick::{AhoCorasick, MatchKind};
use std::collections::BTreeSet;
use std::sync::{Arc, OnceLock};

/// Shorter values are not searched for: they would match everywhere.
pub const SHORTEST: usize = 4;

/// The minimum length of a value that is also searched for in base64 and in hex.
const SHORTEST_ENCODED: usize = 8;

/// The withheld values. Their matchers are built at the first search, since values are learned in many small steps.
#[derive(Debug, Clone, Default)]
pub struct Withheld {
    values: BTreeSet<String>,
    finders: Arc<OnceLock<Finders>>,
}

#[derive(Debug)]
struct Finders {
    words: Option<AhoCorasick>,
    encoded: Option<AhoCorasick>,
}

impl Withheld {
    pub fn extend(&mut self, values: impl IntoIterator<Item = String>, public: &Public) {
        for value in values.into_iter().filter(|value| value.len() >= SHORTEST && !public.is_harmless(value)) {
            for part in values::searched(&value) {
                if !self.values.contains(part) && is_searched(part, public) {
                    self.values.insert(part.to_owned());
                    self.finders = Arc::default();
                }
            }
        }
    }

    /// The spans of the values in the text and in its decoded views.
    pub fn found(&self, text: &[u8], public: &Public) -> Vec<Span> {
        if self.values.is_empty() {
            return vec![];
        }
        let finders = self.finders.get_or_init(|| {
            let long = self.values.iter().filter(|value| value.len() >= SHORTEST_ENCODED);
            let encoded = long.flat_map(|value| forms::encoded(value.as_bytes()));
            Finders {
                words: AhoCorasick::new(&self.values).ok(),
                encoded: AhoCorasick::builder().match_kind(MatchKind::LeftmostLongest).build(encoded).ok(),
            }
        });
        view::in_every_view(text, |text| {
            // A value may have turned out to be a name after it was learned.
            let is_withheld = |span: &Span| {
                is_whole_word(text, span) && !public.is_name(&String::from_utf8_lossy(&text[span.clone()]))
            };
            let words = finders.words.iter().flat_map(|finder| finder.find_overlapping_iter(text));
            let encoded = finders.encoded.iter().flat_map(|finder| finder.find_iter(text));
            words.map(|found| found.range()).filter(is_withheld).chain(encoded.map(|found| found.range())).collect()
        })
    }
}

fn is_searched(value: &str, public: &Public) -> bool {
    let is_common = |word: &str| word.len() < SHORTEST || vocabulary::is_common(word);
    let is_prose =
        value.split([' ', '-', '_']).all(|word| word.bytes().all(|byte| byte.is_ascii_alphabetic()) && is_common(word));
    // A phrase of common words may still be a passphrase.
    let is_ordinary = is_prose && value.matches([' ', '-', '_']).count() < 2;
    value.len() >= SHORTEST && value.contains(char::is_alphanumeric) && !is_ordinary && !public.is_harmless(value)
}

fn is_whole_word(text: &[u8], span: &Span) -> bool {
    let is_letter = |at: usize| text.get(at).is_some_and(u8::is_ascii_alphanumeric);
    let is_joined = |at: usize| at > 0 && is_letter(at - 1) && is_letter(at);
    // A value may be attached to a short option, as in `-pVALUE`.
    let follows_option =
        span.start >= 2 && text[span.start - 2] == b'-' && (span.start == 2 || !is_letter(span.start - 3));
    (follows_option || !is_joined(span.start)) && !is_joined(span.end)
}
