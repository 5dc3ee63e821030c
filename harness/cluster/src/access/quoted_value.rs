//! Shortens the API server's validation errors. Such an error may quote a whole structure, such as a pod template,
//! before it says what is wrong.

/// The text that precedes the quoted value in a message.
const VALUE_PREFIX: &str = "Invalid value: ";

/// Quoted values of up to this many bytes are kept, because short ones, such as a label selector, help the reader.
const MAX_KEPT_BYTES: usize = 160;

/// The message with `…` in place of each long structure that it quotes.
pub(crate) fn without_long_values(message: &str) -> String {
    let mut shortened = String::new();
    let mut rest = message;
    while let Some((before, after)) = rest.split_once(VALUE_PREFIX) {
        shortened.extend([before, VALUE_PREFIX]);
        rest = after;
        if let Some(length) = structure_length(after).filter(|length| *length > MAX_KEPT_BYTES) {
            shortened.push('…');
            rest = &after[length..];
        }
    }
    shortened + rest
}

/// The length in bytes of the structure at the start of the text. The structure is JSON or, in older versions of
/// Kubernetes, Go syntax that begins with a type name.
fn structure_length(text: &str) -> Option<usize> {
    let mut depth = 0_usize;
    let mut is_in_string = false;
    let mut is_escaped = false;
    for (at, letter) in text.char_indices() {
        match letter {
            _ if is_escaped => is_escaped = false,
            '\\' if is_in_string => is_escaped = true,
            '"' => is_in_string = !is_in_string,
            _ if is_in_string => {}
            '{' | '[' => depth += 1,
            '}' | ']' => depth = depth.checked_sub(1)?,
            ':' if depth == 0 => return text[..at].ends_with(['}', ']']).then_some(at),
            _ => {}
        }
    }
    None
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_long_structures_are_left_out() {
        let long = "x".repeat(MAX_KEPT_BYTES);
        for (value, is_left_out) in [
            (format!(r#"{{"a":["{long}"],"b":"}}: \""}}"#), true),
            (format!(r#"core.PodTemplateSpec{{Name:"{long}", Labels:map[string]string{{"a":"b"}}}}"#), true),
            (format!(r#"[]string{{"{long}"}}"#), true),
            (r#"{"matchLabels":{"app":"web"}}"#.to_owned(), false),
            (format!(r#""{long}""#), false),
            (format!(r#"{{"cut off":"{long}"#), false),
            ("-1".to_owned(), false),
        ] {
            let message =
                |value: &str| format!("[a: Invalid value: {value}: immutable, b: Invalid value: 0: too small]");
            assert_eq!(without_long_values(&message(&value)), message(if is_left_out { "…" } else { &value }));
        }
    }
}
