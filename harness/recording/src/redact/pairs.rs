//! Secrets in name/value pairs in text, as in lists of variables and headers: `name: DB_PASSWORD`, then `value:`.

use super::compiled;
use super::names;
use super::spans::Span;
use regex::Regex;
use std::sync::LazyLock;

/// Matches `name: X` followed by `value: Y`, on the same line or the next. An unquoted value extends to the end of its
/// line.
static PAIR: LazyLock<Regex> = LazyLock::new(|| {
    compiled(concat!(
        r#"(?-u:\b)[Nn]ame\\?["']?[ \t]*[:=][ \t]*\\?["']?([0-9A-Za-z_./-]+)\\?["']?[ \t]*,?\s*"#,
        r#"\\?["']?[Vv]alue\\?["']?[ \t]*[:=][ \t]*"#,
        r#"(\\"(?:[^"\\]|\\\\(?:\\"|\\\\|[^"\\]))*\\"|"(?:[^"\\]|\\.)*"|'[^']*'|[^\s"'{}\[\]\\](?:[^\n"'{}]*[^\s"'{}])?)"#
    ))
});

/// The spans of values with secret-like names, including their quotes.
pub fn found(text: &str) -> Vec<Span> {
    // A quick test for `value` or `Value`, which avoids running the regex on most texts.
    if !text.contains("alue") {
        return vec![];
    }
    let pairs = PAIR.captures_iter(text).filter_map(|pair| Some((pair.get(1)?, pair.get(2)?)));
    pairs.filter(|(name, _)| names::is_secret_variable(name.as_str())).map(|(_, value)| value.range()).collect()
}
