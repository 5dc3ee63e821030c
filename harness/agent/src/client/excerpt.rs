//! Shortens the body of a request or a response, so that an error message can quote it.

/// How much of a body a message quotes, in characters.
const MAX_CHARACTERS: usize = 300;

/// Returns the start of a text, on one line. The text is cut only at a separator, such as a space or a quote, because a
/// secret that was cut in half would not be recognised when the reports are redacted.
pub fn excerpt(text: &str) -> String {
    let line = text.split_whitespace().take(MAX_CHARACTERS).collect::<Vec<_>>().join(" ");
    let Some((end, _)) = line.char_indices().nth(MAX_CHARACTERS) else { return line };
    let cut_at = line[..end].rfind([' ', '"', '&', '<']).unwrap_or(0);
    format!("{}…", &line[..cut_at])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_value_is_cut_in_half() {
        assert_eq!(excerpt("no\n  database\n"), "no database");
        let padding = "a".repeat(MAX_CHARACTERS - 15);
        assert_eq!(excerpt(&format!("{padding}&password=correct-horse")), format!("{padding}…"));
    }
}
