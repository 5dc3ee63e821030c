//! Secrets recognized by their format in any context: private keys, service tokens, webhook URLs.

use super::compiled;
use super::harmless;
use super::names::{ENDS, NAMES};
use super::spans::{Span, shifted};
use regex::Regex;
use std::sync::LazyLock;

/// PEM-style blocks of private keys, seeds and credentials. Matches to the end of the text if the END line is
/// truncated.
static BLOCK: LazyLock<Regex> = LazyLock::new(|| {
    const WHAT: &str = "(?:[A-Z0-9 ]*PRIVATE KEY(?: BLOCK)?|[A-Z ]*NKEY SEED|NATS [A-Z]+ JWT)";
    compiled(&format!(r"-----BEGIN {WHAT}-+[\s\S]*?(?:-+END {WHAT}-+|\z)"))
});

/// Matches the end of a private key block whose BEGIN line was cut off, as in the tail of a log.
static TAIL: LazyLock<Regex> = LazyLock::new(|| {
    compiled(concat!(
        r"(?m)(?:^(?:[0-9]{4}-[0-9T:.+Z-]+ )?[ \t]*(?:[A-Za-z0-9+/]{4,}={0,3}|[A-Za-z0-9+/]{1,3}=)\r?\n)*",
        r#"[^\n\s"']*[ \t]*-----END (?:[A-Z0-9 ]*PRIVATE KEY(?: BLOCK)?|[A-Z ]*NKEY SEED)-+"#
    ))
});

/// Tokens recognized by their prefix: JWTs, NATS seeds, and tokens of some well-known services.
static TOKEN: LazyLock<Regex> = LazyLock::new(|| {
    // ASCII only: tokens contain nothing else, and Unicode classes would make the automaton huge.
    let beginnings = [
        r"\beyJ[\w-]{8,}\.[\w-]{8,}\.[\w-]*",
        r"\bS[AOUCNX][A-Z2-7]{56}\b",
        r"\bA[KS]IA[0-9A-Z]{16}\b",
        r"\bgh[pousr]_\w{20,}",
        r"\bgithub_pat_\w{20,}",
        r"\bglpat-[\w-]{16,}",
        r"\bnpm_[A-Za-z0-9]{30,}",
        r"\bAIza[\w-]{30,}",
        r"\bxox[abeprs]-[\w-]{10,}",
        r"\bsk-[\w-]{20,}",
        r"\b[sr]k_(?:live|test)_\w{10,}",
        r"\bwhsec_\w{20,}",
        r"\bhvs\.[\w-]{20,}",
        r"\bSG\.[\w-]{16,}\.[\w-]{16,}",
        r"\bAGE-SECRET-KEY-1[0-9A-Z]{20,}",
        // An htpasswd or crypt password hash.
        r"\$(?:apr1|2[aby]|5|6|y)\$[./A-Za-z0-9$=]{20,}",
        // A Telegram bot token.
        r"\b[0-9]{8,10}:[\w-]{35}\b",
    ];
    compiled(&format!("(?-u){}", beginnings.join("|")))
});

/// Webhook URLs, which are secret because the URL alone authorizes posting. The part that names the service is kept.
static WEBHOOK: LazyLock<Regex> = LazyLock::new(|| {
    let services = [
        r"hooks\.slack\.com/(?:services|workflows|triggers)/",
        r"discord(?:app)?\.com/api/webhooks/",
        r"webhook\.office\.com/webhookb2/",
        r"outlook\.office(?:365)?\.com/webhook/",
        r"logic\.azure\.com(?::[0-9]+)?/workflows/",
        r"chat\.googleapis\.com/v1/spaces/",
        r"api\.telegram\.org/bot",
        r"hooks\.zapier\.com/hooks/catch/",
        r"ifttt\.com/trigger/",
        r"hc-ping\.com/",
        // Mattermost and other self-hosted services.
        r"://[0-9A-Za-z.:-]+/hooks/",
    ];
    compiled(&format!(r#"(?:{})([^\s"'<>\\]{{8,}})"#, services.join("|")))
});

/// Matches a password that is alone on its line, after a line such as `Use the following password:`.
static ON_NEXT_LINE: LazyLock<Regex> = LazyLock::new(|| {
    compiled(&format!(
        r"(?im)\b(?:password|passphrase|token)\b[^\n]*:[ \t\r]*\n(?:{TIME}[ \t\r]*\n){{0,3}}{TIME}[ \t]*({MIXED})[ \t\r]*$"
    ))
});

/// Matches a secret-like YAML key that begins a block scalar, such as `password: |`. Group 1 is the key's indentation.
/// The following lines belong to the value as long as they are indented further.
static BLOCK_SCALAR: LazyLock<Regex> = LazyLock::new(|| {
    compiled(&format!(r"(?im-u)^{TIME}( *(?:- )?)[\w./-]*(?:{NAMES}){ENDS}: +[|>][0-9+-]{{0,2}} *\r?\n"))
});

/// The optional timestamp prefix of a container log line.
const TIME: &str = "(?:[0-9]{4}-[0-9T:.+Z-]+ )?";

/// A line with its indentation and its text.
static LINE: LazyLock<Regex> = LazyLock::new(|| compiled(&format!(r"(?m)^{TIME}( *)([^\r\n]*)")));

/// A value that is not an ordinary word: it has letters next to digits, or special characters.
pub const MIXED: &str = r#"[^\s"'<>]{3,}(?:[A-Za-z][0-9]|[0-9][A-Za-z]|[!#$%^&*+])[^\s"'<>]*|[^\s"'<>]*(?:[A-Za-z][0-9]|[0-9][A-Za-z]|[!#$%^&*+])[^\s"'<>]{3,}"#;

/// Returns the spans of the secrets in `text` that the patterns of this module match.
pub fn found(text: &str) -> Vec<Span> {
    let mut spans: Vec<Span> = TOKEN.find_iter(text).map(|found| found.range()).collect();
    let parts = [&*WEBHOOK, &*ON_NEXT_LINE].into_iter().flat_map(|pattern| pattern.captures_iter(text));
    spans.extend(parts.filter_map(|found| found.get(1)).map(|found| found.range()));
    if text.contains(": |") || text.contains(": >") {
        spans.extend(block_scalars(text));
    }
    if text.contains("-----") {
        let blocks: Vec<Span> = BLOCK.find_iter(text).map(|found| found.range()).collect();
        let is_in_block = |tail: &Span| blocks.iter().any(|block| block.start <= tail.start && tail.end <= block.end);
        let tails = TAIL.find_iter(text).map(|found| found.range()).filter(|tail| !is_in_block(tail));
        spans.extend(tails);
        spans.extend(blocks);
    }
    spans
}

/// The lines of secrets written as YAML block scalars.
fn block_scalars(text: &str) -> Vec<Span> {
    let of_block = |name: regex::Captures<'_>| {
        let depth = name[1].len();
        let start = name.get_match().end();
        let lines = LINE.captures_iter(&text[start..]).filter(|line| !line[2].is_empty());
        let lines = lines.take_while(move |line| line[1].len() > depth).filter_map(|line| line.get(2));
        lines.filter(|line| !harmless::is_reference(line.as_str())).map(move |line| shifted(&line.range(), start))
    };
    BLOCK_SCALAR.captures_iter(text).flat_map(of_block).collect()
}
