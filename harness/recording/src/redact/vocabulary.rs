//! Two lists of ordinary words. Both only make exceptions: a word that is on neither list is treated as a secret.

use std::collections::BTreeSet;
use std::sync::LazyLock;

static SETTING_WORDS: LazyLock<BTreeSet<&str>> =
    LazyLock::new(|| include_str!("setting_words.txt").split_whitespace().collect());

static PROSE_WORDS: LazyLock<BTreeSet<&str>> =
    LazyLock::new(|| include_str!("prose_words.txt").split_whitespace().collect());

/// Whether the word is a usual choice of a setting, such as `debug`. Such a value is shown.
pub fn is_choice(word: &str) -> bool {
    SETTING_WORDS.contains(word.to_lowercase().as_str())
}

/// Whether logs and messages have the word anyway, such as `connection`. Such a value is withheld from objects, but not
/// searched for in text: the gaps would make the text unreadable, and would give the word away.
pub fn is_common(word: &str) -> bool {
    is_choice(word) || PROSE_WORDS.contains(word.to_lowercase().as_str())
}
