//! Values that appear in the position of a secret but are not secrets.

use super::REDACTED;
use super::compiled;
use regex::Regex;
use std::sync::LazyLock;

/// A shell or Kubernetes variable expansion. Expansions with a default value do not match: the default may be a secret.
static REFERENCE: LazyLock<Regex> =
    LazyLock::new(|| compiled(r"^\$(?:[A-Z_][A-Z0-9_]*|[0-9@*#]|\([^()]*\)|\{[A-Za-z_]\w*(?::?[-=]|:?\?[^}]*)?\})$"));

/// Words from messages about secrets, and boolean-like values.
const WORDS: [&str; 39] = [
    "true",
    "false",
    "null",
    "none",
    "nil",
    "<nil>",
    "<none>",
    "<empty>",
    "<unset>",
    "<redacted>",
    "yes",
    "no",
    "not",
    "is",
    "was",
    "are",
    "has",
    "must",
    "cannot",
    "could",
    "failed",
    "error",
    "found",
    "wrong",
    "bad",
    "rejected",
    "invalid",
    "missing",
    "expired",
    "expires",
    "required",
    "unknown",
    "unauthorized",
    "disabled",
    "enabled",
    "command",
    "authentication",
    "login",
    REDACTED,
];

/// More words that follow `password` or `token` in prose: `password reset refused`, `token audience rejected`.
const PROSE_WORDS: [&str; 55] = [
    "access",
    "account",
    "attempt",
    "audience",
    "been",
    "cache",
    "change",
    "check",
    "claim",
    "claims",
    "count",
    "does",
    "exchange",
    "field",
    "file",
    "format",
    "from",
    "grant",
    "hash",
    "have",
    "header",
    "history",
    "issuer",
    "kind",
    "length",
    "login",
    "logon",
    "lookup",
    "mismatch",
    "name",
    "object",
    "policy",
    "prompt",
    "refresh",
    "request",
    "reset",
    "review",
    "rotate",
    "rule",
    "scope",
    "sent",
    "signature",
    "store",
    "that",
    "this",
    "type",
    "update",
    "user",
    "username",
    "value",
    "volume",
    "were",
    "when",
    "will",
    "with",
];

/// Whether the value is empty, already redacted, or a variable reference.
pub fn is_reference(value: &str) -> bool {
    value.is_empty() || is_redacted(value) || REFERENCE.is_match(value)
}

/// Whether the value is the path of a key file. A setting that is named like a key holds such a path as often as it
/// holds the key itself.
pub fn is_key_file(value: &str) -> bool {
    is_path(value) && [".key", ".pem"].iter().any(|end| value.ends_with(end))
}

/// Whether the value is a path such as `/var/run/secrets/token`, which locates a secret but is not one.
pub fn is_path(value: &str) -> bool {
    let is_part = |part: &str| part.bytes().all(|byte| byte.is_ascii_lowercase() || b"0123456789._-".contains(&byte));
    value.strip_prefix('/').is_some_and(|path| path.contains('/') && path.split('/').all(is_part))
}

/// Whether a value in free text is not a secret: a reference, a common word, a key file, a small number, punctuation or
/// a format specifier.
pub fn is_harmless(value: &str) -> bool {
    let value = value.trim_matches(['\\', '"', '\'']);
    let is_punctuation = !value.contains(|letter: char| letter.is_alphanumeric());
    let is_small_number = value.len() < 4 && value.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
    let is_format_specifier = value.len() == 2 && value.starts_with('%');
    // A quote before one of these characters is a closing quote, and a second colon is a `::` path separator.
    let is_syntax = value.starts_with([' ', ',', '}', ')', ']', ':']);
    is_reference(value)
        || is_punctuation
        || is_small_number
        || is_format_specifier
        || is_syntax
        || is_key_file(value)
        || begins_with_word(value)
}

/// Whether a word that follows a keyword such as `password` is prose: one of the words above, or an inflected verb.
pub fn is_prose_word(word: &str) -> bool {
    let is_lower_case = word.bytes().all(|byte| byte.is_ascii_lowercase());
    let is_inflected = is_lower_case && ["ed", "ing", "tion"].iter().any(|end| word.ends_with(end));
    is_inflected || PROSE_WORDS.contains(&word.to_lowercase().as_str())
}

fn begins_with_word(value: &str) -> bool {
    let word = value.split(char::is_whitespace).next().unwrap_or_default();
    WORDS.contains(&word.trim_end_matches([':', ',', '.', ';']).to_lowercase().as_str()) || is_redacted(word)
}

/// Whether the value is already redacted, ignoring leading punctuation.
fn is_redacted(value: &str) -> bool {
    value.trim_start_matches(|c: char| !c.is_alphanumeric()).starts_with(REDACTED)
}
