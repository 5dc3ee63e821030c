//! Recognizes values that stand where a secret is expected but are not secrets, as in `password: $(DB_PASSWORD)` or
//! `token: expired`.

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

/// Whether the value is the path of a key file, as in `TLS_KEY=/etc/tls/tls.key`. A setting with such a name often
/// holds the path instead of the key itself.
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
    // A value that starts with one of these characters was matched by mistake. In `msg="invalid token:" err="x"`, the
    // closing quote looks like the start of a value, and in `Token::new`, the second colon does.
    let is_syntax = value.starts_with([' ', ',', '}', ')', ']', ':']);
    is_reference(value)
        || is_punctuation
        || is_small_number
        || is_format_specifier
        || is_syntax
        || is_key_file(value)
        || begins_with_word(value)
}

/// Whether a word that follows a keyword such as `password` is ordinary prose. It is if it is in `PROSE_WORDS`, or if
/// it is in lower case and ends with `ed`, `ing` or `tion`.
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
