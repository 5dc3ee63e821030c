//! Formatting of numbers, times and lists for sentences.

use crate::duration::HumanDuration;
use std::collections::BTreeMap;
use std::time::Duration;

/// Formats a number with thousands separators, as in `2,310`.
pub fn count(number: u64) -> String {
    let digits = number.to_string();
    let mut text = String::new();
    for (index, digit) in digits.chars().enumerate() {
        if index > 0 && (digits.len() - index).is_multiple_of(3) {
            text.push(',');
        }
        text.push(digit);
    }
    text
}

/// Formats microseconds as seconds, as in `12 s` or `0.4 s`.
pub fn seconds(us: u64) -> String {
    human_duration(us).in_words()
}

/// Like [`seconds`], with more digits if the value exceeds the limit but would print the same: `5.02 s`.
pub fn seconds_beside(us: u64, limit_us: u64) -> String {
    match us > limit_us && seconds(us) == seconds(limit_us) {
        true => format!("{} s", number(us.div_ceil(1000) as f64 / 1000.0)),
        false => seconds(us),
    }
}

/// Formats microseconds as milliseconds, rounded up, as in `320 ms`.
pub fn milliseconds(us: u64) -> String {
    format!("{} ms", us.div_ceil(1000))
}

/// Formats with at most three decimals (six below 0.001), without trailing zeros.
pub fn number(value: f64) -> String {
    // A small measurement must not print as 0.
    let text = if value.abs() < 0.001 { format!("{value:.6}") } else { format!("{value:.3}") };
    text.trim_end_matches('0').trim_end_matches('.').to_owned()
}

/// Formats a count with its noun, as in `1 check` or `2 checks`.
pub fn plural(n: usize, word: &str) -> String {
    if n == 1 { format!("1 {word}") } else { format!("{} {word}s", count(n as u64)) }
}

/// Truncates the text at a word boundary to at most `max_chars` characters plus an ellipsis.
pub fn shortened(text: &str, max_chars: usize) -> String {
    let Some((end, _)) = text.char_indices().nth(max_chars) else { return text.to_owned() };
    let start = &text[..end];
    let whole_words = if text[end..].starts_with(char::is_whitespace) {
        start
    } else {
        // A single long word has no boundary to cut at.
        start.rfind(char::is_whitespace).map_or(start, |at| &start[..at])
    };
    format!("{}…", whole_words.trim_end().trim_end_matches([',', ';', ':']))
}

/// `was` for 1, otherwise `were`.
pub fn was(number: u64) -> &'static str {
    if number == 1 { "was" } else { "were" }
}

/// `is` for 1, otherwise `are`.
pub fn is(number: u64) -> &'static str {
    if number == 1 { "is" } else { "are" }
}

/// Capitalizes the first letter.
pub fn sentence(text: &str) -> String {
    let mut letters = text.chars();
    letters.next().map_or(String::new(), |first| first.to_uppercase().chain(letters).collect())
}

/// Joins names for a sentence: `a`, `a and b`, or `a, b and c`.
pub fn list(names: &[String]) -> String {
    match names {
        [] => String::new(),
        [only] => only.clone(),
        [first @ .., last] => format!("{} and {last}", first.join(", ")),
    }
}

/// The suffix that states a limit, as in `, 12 s allowed`; empty if there is no limit.
pub fn allowed(limit_us: Option<u64>) -> String {
    limit_us.map_or(String::new(), |limit| format!(", {} allowed", seconds(limit)))
}

/// Converts microseconds to a duration that prints as in contracts and alerting rules, such as `1m30s`.
pub fn human_duration(us: u64) -> HumanDuration {
    HumanDuration(Duration::from_micros(us))
}

/// `name: text` for each entry, one per line.
pub fn lines(texts: &BTreeMap<String, String>) -> String {
    texts.iter().map(|(name, text)| format!("{name}: {text}")).collect::<Vec<String>>().join("\n")
}

/// Formats counts by kind, as in `2 RuntimeClass, 1 Service`.
pub fn by_kind(kinds: &BTreeMap<String, usize>) -> String {
    let kinds: Vec<String> = kinds.iter().map(|(kind, count)| format!("{count} {kind}")).collect();
    kinds.join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn numbers_are_written_for_people() {
        for (number, text) in [(0, "0"), (412, "412"), (2_310, "2,310"), (1_000_000, "1,000,000")] {
            assert_eq!(count(number), text);
        }
    }

    #[test]
    fn numbers_have_no_more_decimals_than_they_need() {
        for (value, text) in
            [(9.0, "9"), (9.1, "9.1"), (0.12345, "0.123"), (100.0, "100"), (0.000_051_4, "0.000051"), (0.0, "0")]
        {
            assert_eq!(number(value), text);
        }
    }

    #[test]
    fn a_list_has_and_before_its_last_item() {
        let names = ["a", "b", "c"].map(str::to_owned);
        assert_eq!([list(&names[..1]), list(&names[..2]), list(&names)], ["a", "a and b", "a, b and c"]);
    }

    #[test]
    fn a_long_text_is_truncated_between_words() {
        let words = "seven77 ".repeat(40);
        for (text, expected) in [
            ("short".to_owned(), "short".to_owned()),
            ("x".repeat(180), "x".repeat(180)),
            ("x".repeat(181), format!("{}…", "x".repeat(180))),
            (format!("{}, and more", "x".repeat(178)), format!("{}…", "x".repeat(178))),
            (format!("{} more", "ü".repeat(180)), format!("{}…", "ü".repeat(180))),
            (words.clone(), format!("{}…", words[..22 * 8].trim_end())),
        ] {
            assert_eq!(shortened(&text, 180), expected);
        }
    }

    #[test]
    fn a_time_beyond_its_limit_does_not_read_as_the_limit() {
        for (us, expected) in [(5_020_000, "5.02 s"), (5_000_001, "5.001 s"), (4_990_000, "5 s"), (7_340_000, "7.3 s")]
        {
            assert_eq!(seconds_beside(us, 5_000_000), expected);
        }
    }
}
