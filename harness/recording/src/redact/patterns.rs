//! Regexes that find a secret by the text around it, such as `password=`. Each regex has keywords, and runs only on
//! lines that contain one of them. This saves time, because most log lines contain no keyword.

use super::blocks::MIXED;
use super::compiled;
use super::names::{ENDS, FLAGS, NAMES};
use super::spans::Span;
use aho_corasick::AhoCorasick;
use regex::Regex;
use std::sync::LazyLock;

/// A quoted or unquoted value, including one whose closing quote is truncated.
const VALUE: &str = r#"\\"(?:[^"\\]|\\\\(?:\\"|\\\\|[^"\\]))*\\"|"(?:[^"\\]|\\.)*"|'[^']*'|\\?["'][^\s"'\\][^"'\\\n]*|\$\([^)\n]*\)|\$\{[^}\n]*\}|[^\s,;&|"'{}\[\]()<>\\](?:[^\s"'<>\\]|\\[^\s"'nrtu])*"#;

/// What precedes a password in the configuration of Redis, Valkey and Sentinel.
const REDIS_DIRECTIVES: &str = concat!(
    "requirepass|masterauth|primaryauth|tls(?:-client)?-key-file-pass|",
    r"sentinel[ \t]+(?:sentinel-pass|auth-pass[ \t]+\S+|set[ \t]+\S+[ \t]+auth-pass)"
);

const WORDS: [&str; 32] = [
    "pass",
    "pwd",
    "secret",
    "token",
    "key",
    "cred",
    "salt",
    "auth",
    "_pw",
    ".pw",
    "-pw",
    "bearer",
    "cookie",
    "://",
    "@tcp(",
    "@unix(",
    "curl",
    "mysql",
    "mariadb",
    "redis-cli",
    "setuser",
    "user ",
    "--user",
    "identified by",
    "new value",
    "login code",
    "signature=",
    "sig=",
    "value",
    "mongo",
    "x-honeycomb-team",
    "environment variable",
];

/// Every secret-like name contains one of these keywords.
const NAME_KEYWORDS: &[&str] = &["pass", "pwd", "secret", "token", "key", "cred", "salt", "auth", "_pw", ".pw", "-pw"];
const URL_KEYWORDS: &[&str] = &["://", "@tcp(", "@unix("];

static FINDER: LazyLock<AhoCorasick> = LazyLock::new(|| {
    AhoCorasick::builder().ascii_case_insensitive(true).build(WORDS).expect("the words are constants of this module")
});

/// Finds the keywords of `WORDS` in a text, from left to right. Yields the span of each, and a mask in which only that
/// keyword's bit is set.
pub fn words(text: &str) -> impl Iterator<Item = (Span, u32)> {
    FINDER.find_overlapping_iter(text).map(|found| (found.range(), 1 << found.pattern().as_u32()))
}

/// The bit mask of these keywords.
fn mask(words: &[&str]) -> u32 {
    WORDS.iter().enumerate().filter(|(_, word)| words.contains(word)).map(|(bit, _)| 1 << bit).sum()
}

pub static URLS: LazyLock<u32> = LazyLock::new(|| mask(URL_KEYWORDS));
pub static NAMED: LazyLock<u32> = LazyLock::new(|| mask(NAME_KEYWORDS));

/// Restricts `\w` and `\b` in a pattern to ASCII, which suffices for the names of secrets. Unicode classes make the
/// compiled regexes huge, and slow on non-ASCII text.
fn in_ascii(pattern: &str) -> String {
    pattern.replace(r"[\w", "[0-9A-Za-z_").replace(r"\b", r"(?-u:\b)")
}

/// Nouns that denote a secret in prose.
const SECRET_NOUNS: &str = "(?:password|passphrase|secret|token|api[ -]?key|access key|credentials?)";

/// Adjectives with which servers announce a generated secret.
const GENERATED: &str = "(?:generated|created|temporary|initial|default|random|one-time)";

/// Matches a word that looks more like a password than like a database name. It is used for `mysql -p WORD`, where
/// MySQL expects a database name but users often put the password.
const NO_DATABASE: &str = r#"[^\s"'|;&\\-][^\s"'|;&\\]*(?:[a-z][A-Z]|[0-9][A-Za-z]|-[a-z]+-)[^\s"'|;&\\]*"#;

/// Patterns whose second group is the secret, each with a keyword mask. A line can match only if it contains one of the
/// keywords.
pub static AFTER: LazyLock<Vec<(u32, Regex)>> = LazyLock::new(|| {
    let patterns: [(&[&str], String); 38] = [
        (&["bearer"], r"(?i)(\bbearer\s+)([\w.~+/-]{12,}=*)".to_owned()),
        (
            &["auth"],
            r#"(?i)(\bauthorization\\?["']?\s*[:=]\s*\\?["']?(?:basic|bearer|digest|token)\s+)([^\s"'\\,]+)"#
                .to_owned(),
        ),
        // An `Authorization` header with any other scheme, or without a scheme. The value must be quoted, which shows
        // that the text sets the header.
        (
            &["auth"],
            r#"(?i)(\bauthorization\\?["']?[ \t]*[:=,>]*[ \t]*\\?["'](?:[a-z0-9-]+[ \t]+)?)([^\s"'\\]{6,})\\?["']"#
                .to_owned(),
        ),
        (&["auth"], format!(r"(?i)(\bauthorization[ \t]*[:=][ \t]*(?:[a-z0-9-]+[ \t]+)?)({MIXED})")),
        // A header that carries a key but has no secret-like name.
        (&["x-honeycomb-team"], format!(r#"(?i)(\bx-honeycomb-team\\?["']?[ \t]*[:=][ \t]*)({VALUE})"#)),
        // Log messages.
        (
            NAME_KEYWORDS,
            format!(
                r"(?i)(\blog(?:ged|ging)?[ -]?in[ \t]+with[ \t]+(?:the[ \t]+)?{SECRET_NOUNS}[ \t]+)(\S{{4,}})[ \t\r]*$"
            ),
        ),
        (&["new value"], format!(r"(?i)(\bnew value:[ \t]+)({MIXED})")),
        (&["login code"], format!(r"(?i)(\blogin code(?:[ \t]+is)?:?[ \t]+)({MIXED}|[0-9]{{4,}})")),
        (&["key"], format!(r"(?i)(\b(?:unseal|recovery) key(?: [0-9]+)?:[ \t]+)({MIXED})")),
        // runc rejects an environment variable that contains a NUL byte, and quotes the value in its error message.
        (&["environment variable"], r#"(\benvironment variable\b[^\n"]*\bnul[^\n"]*"[^\n"=]+=)(.+)""#.to_owned()),
        // SQL statements.
        (&["identified by"], r#"(?i)(\bidentified by[ \t]+(?:password[ \t]+)?)("[^"]+"|'[^']+')"#.to_owned()),
        (&["pass"], r#"(?i)(\bpassword(?:[ \t]+|[ \t]*\([ \t]*))("[^"]+"|'[^']+')"#.to_owned()),
        // Pre-signed URLs.
        (&["signature="], r"(?i)(\bx-(?:amz|goog)-signature=)([0-9a-z%/+=]+)".to_owned()),
        (&["sig="], r"(?i)((?:[?&;]|u0026)sig=)([0-9a-z%/+=_-]{6,})".to_owned()),
        (
            NAME_KEYWORDS,
            format!(r#"(?i)(\b(?:with|using)[ \t]+(?:the[ \t]+)?{SECRET_NOUNS}[ \t]+)("[^"]+"|'[^']+'|{MIXED})"#),
        ),
        (
            NAME_KEYWORDS,
            format!(
                r#"(?i)(\b{SECRET_NOUNS}(?:[ \t]+(?:for|of)[ \t][^\n:]+?)?[ \t]+(?:is|was|(?:set|changed|reset)[ \t]+to)[ \t]*:?[ \t]+)("[^"]+"|'[^']+'|{MIXED})"#
            ),
        ),
        (
            NAME_KEYWORDS,
            format!(
                r"(?i)((?:\b{GENERATED}\b[^\n:]*\b{SECRET_NOUNS}\b|\b{SECRET_NOUNS}\b(?:[^\n:]*\b{GENERATED}\b|[ \t]+for\b))[^\n:]*:[ \t]+)({MIXED})[ \t\r]*$"
            ),
        ),
        (NAME_KEYWORDS, format!(r#"(?i)(\\?["']?\b[\w./-]*(?:{NAMES}){ENDS}\\?["']?(?:[ \t]*=>?|:)[ \t]*)({VALUE})"#)),
        // A secret-like name whose value is an object, as in `"Password": {"value": "abc"}`.
        (
            &["value"],
            format!(
                r#"(?i)(\b[\w./-]*(?:{NAMES}){ENDS}\\?["']?[ \t]*:[ \t]*\{{[^{{}}\n]*?\bvalue\\?["']?[ \t]*:[ \t]*)({VALUE})"#
            ),
        ),
        // A line of `.netrc`.
        (
            &["pass"],
            r#"(?i)(\b(?:machine[ \t]+\S+|default)[ \t]+login[ \t]+\S+[ \t]+password[ \t]+)([^\s"'\\]+)"#.to_owned(),
        ),
        // An unquoted value that starts with a bracket, as in `PASSWORD={abc`. It must contain no `:` or `=`, which
        // would indicate structured data.
        (NAME_KEYWORDS, format!(r#"(?i)(\b[\w./-]*(?:{NAMES}){ENDS}=)([{{(\[<][^\s"'\\:=]{{3,}})"#)),
        (&["pass"], format!(r"(?i)(\bpass=)({VALUE})")),
        // A YAML line: the rest of the line is the value.
        (
            NAME_KEYWORDS,
            format!(
                r#"(?i)(^(?:[0-9]{{4}}-[0-9T:.+Z-]+ )?[ \t]*(?:- )?[\w./-]*(?:{NAMES}){ENDS}:[ \t]+)([^\s"'|>{{\[$#,=:][^\n,=:"'{{}}#]*[^\s,=:"'{{}}#])[ \t\r]*$"#
            ),
        ),
        (
            NAME_KEYWORDS,
            format!(r#"(?i)((?:^|[\s"'])--?[\w-]*(?:{FLAGS})[ \t]+)("[^"]*"|'[^']*'|[^\s"'|;&-][^\s"'|;&]*)"#),
        ),
        (&["pass", "auth"], format!(r#"(?i)(\b(?:{REDIS_DIRECTIVES})[ \t]+)("[^"]*"|'[^']*'|[^\s"'|;&]+)"#)),
        (&["redis-cli"], r#"(\bredis-cli\b[^\n|;&]*?\s-a[ \t]+)("[^"]*"|'[^']*'|[^\s"'|;&]+)"#.to_owned()),
        (&["curl"], r#"(\bcurl\b[^\n|;&]*?\s(?:-u[ \t]*|--user[ =]))("[^"]*"|'[^']*'|[^\s"'|;&]+)"#.to_owned()),
        (&["--user"], r#"(--user[ =][\w.-]+:)([^\s"':]*(?:[0-9][^\s"':0-9]|[^\s"':0-9][0-9])[^\s"':]*)"#.to_owned()),
        (
            &["mysql", "mariadb"],
            r#"(\b(?:mysql|mariadb)[\w-]*[ \t](?:[^\n|;&]*?[ \t])?-p)("[^"]*"|'[^']*'|[^\s"'|;&]+)"#.to_owned(),
        ),
        (
            &["mysql", "mariadb"],
            format!(r"(\b(?:mysql|mariadb)[\w-]*[ \t](?:[^\n|;&]*?[ \t])?-p[ \t]+)({NO_DATABASE})"),
        ),
        (
            &["mongo"],
            r#"(\bmongo[a-z]*[ \t](?:[^\n|;&]*?[ \t])?-p[ \t]+)("[^"]*"|'[^']*'|[^\s"'|;&-][^\s"'|;&]*)"#.to_owned(),
        ),
        // Command lines as lists.
        (
            &["mysql", "mariadb"],
            format!(r#"(\b(?:mysql|mariadb)[\w-]*\\?["'][^\n\]]*?["']-p\\?["'][ \t]*,?[ \t]*\\?["'])({NO_DATABASE})"#),
        ),
        (
            &["mongo", "redis-cli"],
            concat!(
                r#"(\b(?:redis-cli\\?["'][^\n\]]*?["']-a|mongo[a-z]*\\?["'][^\n\]]*?["']-p)\\?["'][ \t]*,?[ \t]*)"#,
                r#"(\\?"[^"\\]+\\?"|'[^']+')"#
            )
            .to_owned(),
        ),
        // Redis AUTH commands, as sent and as echoed by the server.
        (
            &["auth"],
            r#"(\bAUTH[ \t]+(?:[A-Za-z_.-]+[ \t]+)?)([^\s"'<>,]*[0-9][^\s"'<>]*(?:[ \t]+[^\s"'<>]*[0-9][^\s"'<>]*)?)"#
                .to_owned(),
        ),
        (&["auth"], r#"((?:^|> )AUTH[ \t]+)([^\s"'<>]+)[ \t\r]*$"#.to_owned()),
        (&["auth"], r#"(?i)(\\?"auth\\?"[ \t,]+(?:\\?"[^"\\]*\\?"[ \t,]+)?)(\\?"[^"\\]+\\?")"#.to_owned()),
        // Registry credentials in a Docker config.
        (
            &["auth"],
            r#"(\\?"auth\\?"[ \t]*:[ \t]*)(\\?"(?:[A-Za-z0-9+/]{4}){2,}(?:[A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?\\?")"#
                .to_owned(),
        ),
        (NAME_KEYWORDS, format!(r"(?i)(<[\w:.-]*(?:{NAMES}){ENDS}(?:\s[^<>]*)?>)([^<>]+)</")),
    ];
    patterns.iter().map(|(words, pattern)| (mask(words), compiled(&format!("(?m){}", in_ascii(pattern))))).collect()
});

/// Patterns for text that can hold several secrets: a Cookie header, and a Redis ACL rule. Each entry has a keyword
/// mask, a pattern for the whole text, and a pattern for one secret within it.
pub static WITHIN: LazyLock<[(u32, Regex, Regex); 2]> = LazyLock::new(|| {
    [
        (
            mask(&["cookie"]),
            compiled(r#"(?i)\b(?:set-)?cookie\\?["']?[ \t]*[:=][ \t\[]*\\?["']?[^\s"'\\=]+=[^\r\n"'\\]+"#),
            compiled(r#"[:;\["' \t][ \t]*[\w.-]+=([^;\s"'\\]+)"#),
        ),
        (
            mask(&["setuser", "user "]),
            compiled(r#"(?i)(?:\buser[ \t]+\S+[ \t]+(?:on|off|reset)\b|\bsetuser\b)[^\n]*"#),
            compiled(r#"[\s"'](?:>|#)([^\s"'\\>]+)"#),
        ),
    ]
});
