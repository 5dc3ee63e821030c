//! Secrets in log messages: an unquoted word after a keyword such as `password`.

use super::compiled;
use super::spans::Span;
use super::{REDACTED, harmless, tokens};
use regex::Regex;
use std::sync::LazyLock;

/// The minimum length of a word that counts as a secret only because it looks random.
const SHORTEST_RANDOM: usize = 8;
/// The minimum length of a word that the context marks as a secret, as in `password hunter was rejected`.
const SHORTEST: usize = 4;

/// A keyword that denotes a secret, and the word after it.
static KEYWORD_AND_VALUE: LazyLock<Regex> = LazyLock::new(|| {
    compiled(concat!(
        r"(?i)(?-u:\b)(password|passwd|passphrase|secret|token|api[ -]?key|access key|credentials?)[ \t]+",
        r#"([^\s"'<>\\]+)"#
    ))
});

/// Text such as ` was rejected`. The word before this text is a secret, unless that word is ordinary prose.
static REFUSED: LazyLock<Regex> =
    LazyLock::new(|| compiled(r"(?i)^[,;]?[ \t]+(?:(?:is|was|has been)[ \t]+)?(?:refused|rejected)(?-u:\b)"));

/// Text such as ` for user`, as in `wrong password hunter for user bob`. The word between `password` and this text is a
/// secret, unless that word is ordinary prose.
static FOR_USER: LazyLock<Regex> = LazyLock::new(|| compiled(r"(?i)^[ \t]+for[ \t]+(?:user|role|account)(?-u:\b)"));

/// Matches a log field such as `user=bob`. In `got token user=bob`, the word after `token` is not a secret.
static FIELD: LazyLock<Regex> = LazyLock::new(|| compiled(r"^[A-Za-z_.-]*[=:]+[^=:]"));

/// Names of types and reasons: `ServiceAccount`, `tokenReview`.
static TYPE: LazyLock<Regex> = LazyLock::new(|| compiled(r"^[A-Z]?[a-z]+(?:[A-Z][a-z]{2,})+$"));

/// The spans of secrets in these log lines.
pub fn found(lines: &str) -> Vec<Span> {
    let mut spans = Vec::new();
    let mut from = 0;
    while let Some(captures) = KEYWORD_AND_VALUE.captures_at(lines, from) {
        let Some(keyword) = captures.get(1) else { break };
        let Some(word) = captures.get(2) else { break };
        let value = word.as_str().trim_end_matches([',', ';', ':', '.', ')', ']', '}']);
        let end = word.start() + value.len();
        // "Unexpected token" is a parser error.
        let is_parser = lines[..keyword.start()].trim_end().ends_with("nexpected");
        if !is_parser && is_secret(keyword.as_str(), value, &lines[end..]) {
            spans.push(word.start()..end);
        }
        // The word may itself be the next keyword.
        from = word.start();
    }
    spans
}

fn is_secret(keyword: &str, value: &str, after: &str) -> bool {
    // A placeholder, a shell substitution or a function call.
    let is_code = ["{", "(", "${", "$(", "%("].iter().any(|open| value.starts_with(open)) || value.ends_with('(');
    let is_harmless_value = harmless::is_harmless(value) || harmless::is_path(value) || FIELD.is_match(value);
    if value.contains(REDACTED) || is_code || is_harmless_value {
        return false;
    }
    let keyword = keyword.to_lowercase();
    let is_password = keyword.starts_with("pass");
    // After `secret`, the word may be the name of a Kubernetes Secret.
    let is_object = |marks: &[char]| keyword == "secret" && value.contains(marks);
    let is_certain = REFUSED.is_match(after) || (is_password && FOR_USER.is_match(after));
    if is_certain && !is_object(&['/']) && value.len() >= SHORTEST && !harmless::is_prose_word(value) {
        return true;
    }
    if is_password { is_random(value) } else { !is_object(&['-', '/']) && is_random_token(value) }
}

/// Whether a word looks like a password: mixed case, digits, or several hyphenated words.
pub fn is_random(word: &str) -> bool {
    let has_digit = word.bytes().any(|byte| byte.is_ascii_digit());
    let is_part = |part: &str| !part.is_empty() && part.bytes().all(|byte| byte.is_ascii_alphanumeric());
    let is_phrase = word.split('-').count() > 2 && word.split('-').all(is_part);
    let is_error = ["Error", "Exception"].iter().any(|end| word.ends_with(end));
    let is_address_or_path = word.contains(['.', '/', ':']) && tokens::is_ordinary(word);
    let is_algorithm = word.to_lowercase().contains("-sha-");
    let is_other = is_error || is_address_or_path || is_algorithm;
    word.len() >= SHORTEST_RANDOM && !is_other && (has_digit || is_phrase || is_mixed(word))
}

/// Whether a word looks like a token. Excludes object and type names, which also follow `token` in logs.
fn is_random_token(word: &str) -> bool {
    let is_mixed = word.len() >= SHORTEST_RANDOM && is_mixed(word) && !TYPE.is_match(word);
    tokens::is_random(word) || (is_mixed && !tokens::is_ordinary(word))
}

/// Whether the word has lowercase letters, and uppercase letters after the first character.
fn is_mixed(word: &str) -> bool {
    word.bytes().any(|byte| byte.is_ascii_lowercase()) && word.bytes().skip(1).any(|byte| byte.is_ascii_uppercase())
}
