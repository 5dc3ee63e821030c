//! Pattern-based secret detection: private keys, tokens, URL credentials, and values after a name such as `password`.

use super::compiled;
use super::spans::{self, Span, shifted};
use super::{blocks, harmless, pairs, patterns, sentences, url, view};
use regex::Regex;
use std::borrow::Cow;
use std::sync::LazyLock;

/// The text with everything that looks like a secret redacted, except for the values for which `is_exempt` is true.
pub fn without(text: &str, is_exempt: impl Fn(&str) -> bool) -> Cow<'_, str> {
    spans::covered(text, found(text).into_iter().filter(|span| !is_exempt(&text[span.clone()])).collect())
}

/// The values in a text that look like secrets, so that they can be redacted elsewhere too.
pub fn values(text: &str) -> Vec<String> {
    found(text).into_iter().map(|span| text[span].to_owned()).collect()
}

fn found(text: &str) -> Vec<Span> {
    let plain = view::without_colours(text.as_bytes());
    let plain = plain.and_then(|view| Some((String::from_utf8(view.bytes.clone()).ok()?, view)));
    match plain {
        Some((plain, view)) => found_in(&plain).iter().map(|span| view.in_text(span)).collect(),
        None => found_in(text),
    }
}

fn found_in(text: &str) -> Vec<Span> {
    let mut spans = blocks::found(text);
    spans.extend(pairs::found(text).iter().filter_map(|value| secret(text, value)));
    for part in announcing(text) {
        let within = in_lines(&text[part.lines.clone()], part.words);
        spans.extend(within.iter().map(|span| shifted(span, part.lines.start)));
    }
    spans
}

fn in_lines(lines: &str, keyword_mask: u32) -> Vec<Span> {
    let mut spans = if keyword_mask & *patterns::URLS == 0 { vec![] } else { url::found(lines) };
    if keyword_mask & *patterns::NAMED != 0 {
        spans.extend(sentences::found(lines));
    }
    let after = patterns::AFTER.iter().filter(|(needed, _)| keyword_mask & needed != 0);
    spans.extend(after.flat_map(|(_, pattern)| following(lines, pattern)));
    for (_, context, value) in patterns::WITHIN.iter().filter(|(needed, ..)| keyword_mask & needed != 0) {
        for context in context.find_iter(lines) {
            let values = value.captures_iter(context.as_str()).filter_map(|found| found.get(1));
            let values = values.filter(|value| !harmless::is_reference(value.as_str()));
            spans.extend(values.map(|value| shifted(&value.range(), context.start())));
        }
    }
    spans
}

/// Finds the secrets that `pattern` captures after a name such as `password`.
///
/// In `Token::new(password=abc)`, the pattern first takes `Token:` for a name and the rest for its value. A value that
/// starts with a colon is therefore searched again, so that `abc` is still found.
fn following(lines: &str, pattern: &Regex) -> Vec<Span> {
    let mut spans = Vec::new();
    let mut from = 0;
    while let Some(found) = pattern.captures_at(lines, from) {
        let whole = found.get_match().range();
        let value = found.get(2).map_or(whole.end..whole.end, |value| value.range());
        spans.extend(secret(lines, &value));
        let is_syntax = value.start > whole.start && lines[value.clone()].starts_with(':');
        from = if is_syntax { value.start } else { whole.end };
    }
    spans
}

/// One or more consecutive lines that contain keywords such as `pass`. `words` is the bit mask of those keywords.
struct Part {
    lines: Span,
    words: u32,
}

/// Returns the lines of `text` that contain a keyword, and so may contain a secret. A line that opens a quoted string
/// is extended to the line that closes it.
fn announcing(text: &str) -> Vec<Part> {
    let mut parts: Vec<Part> = Vec::new();
    for (word, bit) in patterns::words(text) {
        match parts.last_mut() {
            Some(part) if word.start < part.lines.end => part.words |= bit,
            _ => parts.push(Part { lines: lines(text, word.start), words: bit }),
        }
    }
    parts
}

/// The line that contains `at`, extended to the line that closes an open quote.
fn lines(text: &str, at: usize) -> Span {
    const LINES: usize = 8;
    let start = text[..at].rfind('\n').map_or(0, |line| line + 1);
    let ends = text[at..].match_indices('\n').map(|(line, _)| at + line).chain([text.len()]);
    let is_whole = |end: &usize| text[start..*end].bytes().filter(|byte| *byte == b'"').count() % 2 == 0;
    let mut ends = ends.take(LINES);
    let first = ends.next().unwrap_or(text.len());
    let end = if is_whole(&first) { first } else { ends.find(is_whole).unwrap_or(first) };
    start..end
}

/// The secret part of a value, excluding its quotes and any following list items. `None` if it is not a secret.
fn secret(text: &str, value: &Span) -> Option<Span> {
    let whole = &text[value.clone()];
    let quote = ["\\\"", "\"", "'"].into_iter().find(|quote| whole.starts_with(quote));
    let inner = match quote {
        Some(quote) => quote.len()..whole.strip_suffix(quote).map_or(whole.len(), str::len).max(quote.len()),
        None => 0..end(whole),
    };
    (!harmless::is_harmless(&whole[inner.clone()])).then(|| shifted(&inner, value.start))
}

static PAIR: LazyLock<Regex> = LazyLock::new(|| compiled(r"^[,;&|]+\s*(?:$|\\?[\w.-]+[=:])"));

/// Returns the offset at which an unquoted value ends. It ends before the next name/value pair, as in `abc&user=x`, and
/// before an unmatched closing bracket, as in `abc)`.
fn end(value: &str) -> usize {
    let separators = value.match_indices([',', ';', '&', '|']).map(|(at, _)| at);
    let is_end = |at: &usize| PAIR.is_match(&value[*at..]) || harmless::is_reference(&value[..*at]);
    let mut end = separators.filter(|at| *at > 0).find(is_end).unwrap_or(value.len());
    for (open, close) in [('(', ')'), ('[', ']'), ('{', '}')].into_iter().cycle().take(9) {
        let kept = &value[..end];
        if kept.ends_with(close) && kept.matches(close).count() > kept.matches(open).count() {
            end -= 1;
        }
    }
    end
}
