//! Finds the words that may be secrets in a file that is stored in a Secret, such as a configuration file or a list of
//! users. A word is judged only by how random it looks, so the file's format and key names do not matter.

use super::compiled;
use regex::Regex;
use std::sync::LazyLock;

/// The minimum length of a random-looking word. A shorter word may just as well be part of the file's syntax.
const SHORTEST: usize = 8;

/// Common non-secret strings that mix letters and digits.
static ORDINARY: LazyLock<Regex> = LazyLock::new(|| {
    let forms = [
        // A host, a path or both, with an optional scheme and port.
        r"(?:[a-z][a-z0-9+]*:)?/{0,2}[a-z0-9-]*(?:\.[a-z0-9-]+)+(?::[0-9]+)?(?:/[a-z0-9._~-]*)*",
        r"(?:[a-z][a-z0-9+]*:)?//[a-z0-9-]+(?::[0-9]+)?(?:/[a-z0-9._~-]*)*",
        r"[a-z][a-z0-9-]*:[0-9]{1,5}(?:/[a-z0-9._~-]*)*",
        r"(?:/[a-z0-9._~-]+)+/?",
        // A name that ends with a number, such as the pod `redis-0` or the zone `eu-central-1a`.
        r"[a-z][a-z_.-]*[0-9]{1,2}[a-z]?",
        // A version or image tag; a quantity; a timestamp.
        r"(?:[a-z][a-z/-]*:)?v?[0-9]+(?:\.[0-9]+)+(?:[+-][a-z0-9.]+)?",
        r"[0-9]+[A-Za-z]{1,3}",
        r"[0-9]{4}-[0-9]{2}-[0-9]{2}T[0-9:.+Z-]*",
        // Algorithms.
        r"(?i:(?:[a-z]+[0-9]*[_-])*(?:aes|sha|tls|utf|x)[_-]?[0-9]+(?:[_-][a-z0-9]+)*)",
    ];
    compiled(&format!("^(?:{})$", forms.join("|")))
});

/// The random-looking words of a document.
pub fn random_words(document: &str) -> impl Iterator<Item = &str> {
    document.split(is_end).filter_map(|word| values(word).filter(|value| is_random(value)).last())
}

/// Whether a character ends a word.
pub fn is_end(letter: char) -> bool {
    letter.is_whitespace() || "\"'`,;<>{}[]()|&?\\".contains(letter)
}

/// Yields the word, and then what remains after each leading name is removed. For `user:name=value`, it yields
/// `user:name=value`, `name=value` and `value`.
pub fn values(word: &str) -> impl Iterator<Item = &str> {
    let is_name = |name: &str| name.bytes().all(|byte| byte.is_ascii_alphanumeric() || b"_.-*".contains(&byte));
    std::iter::successors(Some(word), move |word| {
        word.split_once(['=', ':']).filter(|(name, _)| is_name(name) && !is_random(name)).map(|(_, value)| value)
    })
}

/// Whether a word looks random: it is long enough, mixes letters and digits, and has no ordinary form.
pub fn is_random(word: &str) -> bool {
    let has = |is: fn(&u8) -> bool| word.as_bytes().iter().any(is);
    word.len() >= SHORTEST && has(u8::is_ascii_alphabetic) && has(u8::is_ascii_digit) && !is_ordinary(word)
}

/// Whether a word is a host, a path, a version or the like.
pub fn is_ordinary(word: &str) -> bool {
    ORDINARY.is_match(word)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_secret_is_found_by_its_letters_and_digits() {
        for (document, found) in [
            ("db:5432:shop:app:b7Xq91mfa", "b7Xq91mfa"),
            ("{\"alice\": \"k8dz4Qpw1\"}", "k8dz4Qpw1"),
            ("<add key=\"Db\" value=\"k8dz4Qpw1\"/>", "k8dz4Qpw1"),
            ("alice: k8dz4Qpw1:b7Xq91mfa", "k8dz4Qpw1:b7Xq91mfa"),
            ("https://example.com/in?k=k8dz4Qpw1&x=1", "k8dz4Qpw1"),
        ] {
            assert_eq!(random_words(document).collect::<Vec<_>>(), [found], "{document}");
        }
    }

    #[test]
    fn names_places_amounts_and_algorithms_are_none() {
        for word in [
            "redis-0.redis.shop.svc.cluster.local:6379",
            "https://mail2.example.org:587/api/v1",
            "nats://nats-12:4222",
            "postgres-14:5432",
            "/etc/tls1/server.key",
            "eu-central-1a",
            "registry/api:1.25.3",
            "v1.25.3-alpine3",
            "300000ms",
            "2026-01-02T03:04:05Z",
            "ECDHE-RSA-AES128-GCM-SHA256",
            "production",
            "1234567890",
        ] {
            assert_eq!(random_words(word).next(), None, "{word}");
        }
    }
}
