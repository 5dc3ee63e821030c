//! Text for terminals. Names, messages and logs come from the input, and a terminal obeys the control
//! characters in them.

/// The text with control characters written as JSON writes them, such as `\u001b`, so that JSON stays valid.
/// Line breaks are kept, and a tab becomes a space. Everything that is printed passes through here.
///
/// ```
/// assert_eq!(gauntlet_core::terminal::printable("a\u{1b}[2J\r\nb"), "a\\u001b[2J\nb");
/// ```
pub fn printable(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for letter in text.replace("\r\n", "\n").chars() {
        // Unicode bidirectional controls reverse the direction of the text that follows.
        let reorders = matches!(letter, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
        match letter {
            '\n' => shown.push('\n'),
            '\t' => shown.push(' '),
            _ if letter.is_control() || reorders => shown.push_str(&format!("\\u{:04x}", u32::from(letter))),
            _ => shown.push(letter),
        }
    }
    shown
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn nothing_that_a_terminal_obeys_is_left() {
        for (text, expected) in [
            ("\u{1b}]0;title\u{7}", r"\u001b]0;title\u0007"),
            ("failed\rpassed", r"failed\u000dpassed"),
            ("\u{9b}2J\u{7f}\u{202e}", r"\u009b2J\u007f\u202e"),
            ("café\tone\r\ntwo\n", "café one\ntwo\n"),
        ] {
            assert_eq!(printable(text), expected);
            assert_eq!(printable(expected), expected);
        }
    }
}
