//! Finds values in variables and ConfigMaps that look like secret keys, regardless of their names. Digests and commit
//! ids do not count.

use super::compiled;
use super::tokens;
use regex::Regex;
use std::sync::LazyLock;

/// Text that looks random but is public: certificates, public keys, and digests that follow the name of their
/// algorithm.
static PUBLIC: LazyLock<Regex> = LazyLock::new(|| {
    compiled(concat!(
        r"-----BEGIN (?:CERTIFICATE|PUBLIC KEY)-----[^-]*-----END [A-Z ]+-----",
        r"|sha(?:256:[0-9a-f]{64}|512:[0-9a-f]{128})",
    ))
});

/// Matches one piece of an identifier: a word, a run of capitals, or a run of digits. A name such as
/// `ServiceAccountName` splits into a few long pieces, whereas a random key splits into many short ones.
static PIECE: LazyLock<Regex> = LazyLock::new(|| compiled("[A-Z]?[a-z]+|[A-Z]+|[0-9]+"));

static UUID: LazyLock<Regex> = LazyLock::new(|| compiled("^[0-9a-fA-F]{8}(?:-[0-9a-fA-F]{4}){3}-[0-9a-fA-F]{12}$"));

/// If a setting's name ends with one of these words, its hexadecimal value is a commit id or a digest, and not a key.
const VERSION_WORDS: [&str; 15] = [
    "build", "checksum", "commit", "commits", "digest", "git", "image", "ref", "release", "rev", "revision", "sha",
    "tag", "vcs", "version",
];

/// If a setting's name contains one of these words, a weaker test of randomness applies to its value, so that even
/// `harbour2024x` counts as a key.
const SECRET_WORDS: [&str; 8] = ["key", "pass", "passwd", "password", "pepper", "salt", "secret", "token"];

/// Finds the secret keys in `value`. `name` is the name of the variable or ConfigMap entry that has this value.
pub fn found(name: &str, value: &str) -> Vec<String> {
    let value = PUBLIC.replace_all(value, " ");
    let has_secret_name = has_word(name, &SECRET_WORDS) && !value.contains(char::is_whitespace);
    let mut keys = Vec::new();
    for line in value.lines() {
        let is_version =
            |run: &str| !has_secret_name && is_named_version(name, line.split(run).next().unwrap_or_default());
        let is_key = |word: &&str| {
            let mut runs = word.split(|letter: char| !letter.is_ascii_alphanumeric());
            UUID.is_match(word)
                || (has_secret_name && tokens::is_random(word))
                || runs.any(|run| if is_hex(run) { run.len() >= 16 && !is_version(run) } else { is_random(run) })
                || is_random_with_marks(word)
        };
        keys.extend(line.split(tokens::is_end).flat_map(candidates).filter(is_key).map(str::to_owned));
    }
    keys
}

/// Returns the parts of a word that may be secret keys. A URL or a path is split into segments, so that only the
/// segment with the key is redacted. For any other word, such as `name=value`, only the value is returned.
fn candidates(word: &str) -> Vec<&str> {
    if word.contains("://") || tokens::is_ordinary(word) {
        return word.split(['/', ':', '@', '=', '.', '#']).collect();
    }
    let is_padding = |value: &&str| value.bytes().all(|byte| byte == b'=');
    tokens::values(word).filter(|value| !is_padding(value)).last().into_iter().collect()
}

/// Whether a hexadecimal number is labelled as a version or a commit id. `before` is the text that precedes the number
/// in its line. Two words are compared with `VERSION_WORDS`:
///
/// - The word directly before the number, such as `revision` in `revision: HEX`.
/// - The last word of the key that the number is assigned to, such as `image` in `image: shop/web:HEX`. If the line has
///   no key, the last word of the setting's `name` is used, such as `COMMIT` in `GIT_COMMIT`.
fn is_named_version(name: &str, before: &str) -> bool {
    let key = before.trim_end_matches(|letter| !tokens::is_end(letter));
    let is_filler =
        |piece: &&str| piece.parse::<u64>().is_ok() || ["id", "hash"].contains(&piece.to_lowercase().as_str());
    let last = |text: &str| {
        PIECE
            .find_iter(text)
            .map(|piece| piece.as_str())
            .filter(|piece| !is_filler(piece))
            .last()
            .map(str::to_lowercase)
    };
    [last(before), last(key).or_else(|| last(name))].iter().flatten().any(|word| VERSION_WORDS.contains(&word.as_str()))
}

fn has_word(text: &str, words: &[&str]) -> bool {
    PIECE.find_iter(text).any(|piece| words.iter().any(|word| word.eq_ignore_ascii_case(piece.as_str())))
}

fn is_hex(run: &str) -> bool {
    run.bytes().all(|byte| byte.is_ascii_hexdigit()) && run.bytes().any(|byte| byte.is_ascii_alphabetic())
}

/// Whether a run of letters and digits looks random, unlike a name, a quantity or a time.
fn is_random(run: &str) -> bool {
    if run.len() >= 24 && PIECE.find(run).is_some_and(|piece| piece.len() == run.len()) {
        // The run is all digits, or all letters of one case. It counts as random if less than 30% of it is vowels,
        // which excludes joined words such as `validatingwebhookconfigurations`.
        return 10 * run.matches(|letter| "aeiouAEIOU".contains(letter)).count() < 3 * run.len();
    }
    if run.len() < 10 || run.bytes().filter(u8::is_ascii_alphabetic).count() < 4 {
        return false;
    }
    let pieces: Vec<&str> = PIECE.find_iter(run).map(|piece| piece.as_str()).collect();
    let numbers = pieces.iter().filter(|piece| piece.starts_with(|letter: char| letter.is_ascii_digit())).count();
    match numbers {
        0 | 1 => pieces.len() >= 5 && 3 * pieces.len() > run.len(),
        _ => 5 * pieces.len() >= run.len(),
    }
}

/// Whether a word is a key that punctuation breaks into short runs, such as `x7-Kq!2mW_9z`.
fn is_random_with_marks(word: &str) -> bool {
    let classes: [fn(&u8) -> bool; 3] = [u8::is_ascii_lowercase, u8::is_ascii_uppercase, u8::is_ascii_digit];
    if word.len() < 10 || word.starts_with(['$', '%']) || !classes.iter().all(|is| word.as_bytes().iter().any(is)) {
        return false;
    }
    let letters: String = word.chars().filter(char::is_ascii_alphanumeric).collect();
    !tokens::is_ordinary(word) && is_random(&letters) && 3 * PIECE.find_iter(word).count() > letters.len()
}

#[cfg(test)]
mod tests {
    use crate::Redactor;
    use serde_json::json;

    const COMMIT: &str = "3f786850e387550fdab836ed7e6dc881de23001b";
    const DIGEST: &str = "9f86d081884c7d659a2feaa0c55ad015a3bf4f1b2b0b822cd15d6c15b0f00a08";

    /// The value as it is shown in a variable, in a ConfigMap and in a log.
    fn shown(name: &str, value: &str) -> [String; 3] {
        let pod = json!({"kind": "Pod", "spec": {"containers": [{"env": [{"name": name, "value": value}]}]}});
        let map = json!({"kind": "ConfigMap", "data": {name: value}});
        let result_for = |object: &serde_json::Value, place: &str| {
            let redactor = Redactor::default();
            redactor.learn([object]);
            (redactor.object(object.clone()).pointer(place).unwrap().as_str().unwrap().to_owned(), redactor.text(value))
        };
        let (variable, log) = result_for(&pod, "/spec/containers/0/env/0/value");
        let (entry, _) = result_for(&map, &format!("/data/{name}"));
        [variable, entry, log]
    }

    #[test]
    fn keys_are_redacted_whatever_they_are_called() {
        for (name, around, key) in [
            ("MAIL", "{}", "Harbour41Vx88kQ2"),
            ("MAIL", "{}", "k3j9x0q7w2m5z8r1"),
            ("MAIL", "{}", "qZxWvRtNpLkJhGfD"),
            ("MAIL", "{}", "x7-Kq!2mW_9zP4"),
            ("MAIL", "{}", "n4bQgYhMfWWaL+qgxVrQFaO/TxsrC4Is0V1sFbDwCgg="),
            ("MAIL", "{}", "7c9e6679-7425-40de-944b-e07fc1f90ae7"),
            ("SHARED", "{}", COMMIT),
            ("SIGNING", "{}", DIGEST),
            ("GITHUB_OAUTH", "{}", COMMIT),
            ("IMAGE_PROXY_SIGNING", "{}", DIGEST),
            ("app.json", "version: 2, signing: {}", DIGEST),
            ("MAIL", "{}", "83920174650192837465019283746501"),
            ("MAIL", "{}", "qkzmvhxrtwpldnebcgyfsjqkuzmvhxrt"),
            ("PASSWORD_OF_MAIL", "{}", "harbour2024x"),
            ("users.txt", "\"app\" \"{}\"\n", "Harbour41Vx88kQ2"),
            ("app.ini", "[mail]\nword={}\nport=25", "Harbour41Vx88kQ2"),
            ("HOOK", "https://hooks.example.org/in/{}", "Zk27QpLmVx3n"),
        ] {
            for shown in shown(name, &around.replace("{}", key)) {
                assert_eq!(shown, around.replace("{}", "REDACTED"), "{name}");
            }
        }
    }

    #[test]
    fn digests_commit_ids_and_settings_stay_readable() {
        for (name, value) in [
            ("SIDECAR", format!("example.org/shop/web:1.2@sha256:{DIGEST}").as_str()),
            ("GIT_COMMIT", COMMIT),
            ("APP_VERSION", &format!("1.4.0-{COMMIT}")),
            ("app.yaml", &format!("revision: {COMMIT}")),
            ("app.yaml", &format!("image: shop/web:{COMMIT}")),
            ("COMMIT_ID", COMMIT),
            ("KINDS", "validatingwebhookconfigurations"),
            ("FROM", "3f78685"),
            ("JAVA_OPTS", "-Xmx512m -XX:MaxRAMPercentage=75.0 -XX:+UseG1GC -Dlog4j2.formatMsgNoLookups=true"),
            ("CIPHERS", "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256:ECDHE-RSA-AES256-GCM-SHA384"),
            ("PEERS", "redis-0.redis.shop.svc.cluster.local:6379,s3.eu-central-1.amazonaws.com"),
            ("SINCE", "2026-01-02T03:04:05Z 20260102T030405Z 1h30m15s"),
            ("rules", "X509KeyPair http_2xx_total base64decode ServiceAccountName"),
            ("ca.crt", "-----BEGIN CERTIFICATE-----\nMIIB4zCCAYmgAwIBAgIUQ7x9\n-----END CERTIFICATE-----\n"),
        ] {
            assert_eq!(shown(name, value), [value; 3], "{name}");
        }
    }
}
