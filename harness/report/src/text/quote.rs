//! Removes repetitions from messages that are quoted from a server or a library.

/// The characters that separate two messages on one line.
const SEPARATORS: [char; 4] = [':', ';', '|', ' '];

/// Collapses a message that is repeated back to back within the line. Such repeats occur when a server gives the same
/// answer to several commands, or when a library reports an error as its own cause.
pub fn without_repeats(line: &str) -> String {
    let mut words: Vec<String> = Vec::new();
    for word in line.split_inclusive(' ') {
        match words.last_mut() {
            Some(last) if word.trim_end_matches(SEPARATORS).is_empty() => last.push_str(word),
            _ => words.push(word.to_owned()),
        }
        if let Some(length) = (2..=words.len() / 2).find(|length| ends_with_repeat(&words, *length)) {
            let second = words.len() - length;
            words.drain(second - length..second);
        }
    }
    words.concat()
}

/// Whether the last `length` words repeat a whole message that comes right before them.
fn ends_with_repeat(words: &[String], length: usize) -> bool {
    let (first, second) = words[words.len() - 2 * length..].split_at(length);
    let is_end = |word: &String| word.trim_end().ends_with(['.', ':', ';', '|']);
    let is_same =
        |(one, other): (&String, &String)| one.trim_end_matches(SEPARATORS) == other.trim_end_matches(SEPARATORS);
    first.last().is_some_and(is_end) && first.iter().zip(second).all(is_same)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_that_follows_itself_is_kept_once() {
        for (line, expected) in [
            ("db: NOAUTH: Login required.: NOAUTH: Login required.", "db: NOAUTH: Login required."),
            ("Login required. Login required. Login required.", "Login required."),
            ("  seen: no route; ; no route | no route; next", "  seen: no route; next"),
        ] {
            assert_eq!(without_repeats(line), expected);
        }
    }

    #[test]
    fn other_repetitions_stay() {
        for line in ["kill web, kill web, kill web", "db: db: refused", "a: no route; b: no route", "    0 0 0 0"] {
            assert_eq!(without_repeats(line), line);
        }
    }
}
