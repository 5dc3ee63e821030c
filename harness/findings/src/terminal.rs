//! Text for terminals and for the logs of CI. Names, messages and logs come from the input. A terminal obeys the
//! control characters in them, and a CI system obeys its commands.
//!
//! Whatever could be obeyed is written as JSON writes a character, such as `\u001b`, so JSON keeps its meaning.

use regex::Regex;
use std::sync::LazyLock;

/// The start of a command, in two parts. The character between the parts is the one to escape.
///
/// - GitHub Actions obeys `::` after the white space at the start of a line, and `##[` anywhere.
/// - Azure Pipelines obeys `##vso[` anywhere, and TeamCity has `##teamcity[`.
/// - GitLab's markers of sections end with control characters, and need no pattern.
///
/// The first two compare text by the rules of a language, which ignore invisible characters. So any characters outside
/// of ASCII may stand in between.
static COMMAND: LazyLock<Regex> = LazyLock::new(|| {
    let pattern = concat!(
        r"(?m)^(?<indent>[ [:^ascii:]]*):(?<colon>[[:^ascii:]]*:)",
        r"|(?<hash>#[[:^ascii:]]*)#(?<name>[A-Za-z[:^ascii:]]*\[)"
    );
    Regex::new(pattern).expect("the pattern is a constant")
});

/// The text without control characters and commands of CI. Line breaks are kept, and a tab becomes a space. Everything
/// that is printed passes through here.
///
/// ```
/// assert_eq!(gauntlet_findings::terminal::printable("a\u{1b}[2J\r\nb"), "a\\u001b[2J\nb");
/// ```
pub fn printable(text: &str) -> String {
    without_commands(&without_controls(text).replace('\t', " "))
}

/// The text with its control characters escaped, except for line breaks and tabs. The result is valid in XML.
pub fn without_controls(text: &str) -> String {
    let mut shown = String::with_capacity(text.len());
    for letter in text.replace("\r\n", "\n").chars() {
        // Unicode bidirectional controls reverse the direction of the text that follows.
        let reorders = matches!(letter, '\u{202a}'..='\u{202e}' | '\u{2066}'..='\u{2069}');
        let is_no_text = matches!(letter, '\u{2028}' | '\u{2029}' | '\u{fffe}' | '\u{ffff}');
        match letter {
            '\n' | '\t' => shown.push(letter),
            _ if letter.is_control() || reorders || is_no_text => {
                shown.push_str(&format!("\\u{:04x}", u32::from(letter)));
            }
            _ => shown.push(letter),
        }
    }
    shown
}

/// The text with the commands of CI escaped. Wrapping can move any word to the start of a line, so this must be the
/// last step before [`printable`] text is printed. It leaves colours as they are.
pub fn without_commands(text: &str) -> String {
    let escaped = |found: &regex::Captures<'_>| match found.name("indent") {
        Some(indent) => format!(r"{}\u003a{}", indent.as_str(), &found["colon"]),
        None => format!(r"{}\u0023{}", &found["hash"], &found["name"]),
    };
    COMMAND.replace_all(text, escaped).into_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn nothing_that_a_terminal_obeys_is_left() {
        for (text, expected) in [
            ("\u{1b}]0;title\u{7}", r"\u001b]0;title\u0007"),
            ("failed\rpassed", r"failed\u000dpassed"),
            ("\u{9b}2J\u{7f}\u{202e}", r"\u009b2J\u007f\u202e"),
            ("a\u{fffe}\u{ffff}\u{2028}", r"a\ufffe\uffff\u2028"),
            ("café\tone\r\ntwo\n", "café one\ntwo\n"),
        ] {
            assert_eq!(printable(text), expected);
            assert_eq!(printable(expected), expected);
        }
    }

    #[test]
    fn nothing_that_ci_obeys_is_left() {
        for (text, expected) in [
            ("::add-mask::x", r"\u003a:add-mask::x"),
            ("a\n \t\u{a0}::warning::b", "a\n  \u{a0}\\u003a:warning::b"),
            ("log: ##[group]a ###vso[task.setvariable]", r"log: #\u0023[group]a ##\u0023vso[task.setvariable]"),
            ("##teamcity[buildStatus status='SUCCESS']", r"#\u0023teamcity[buildStatus status='SUCCESS']"),
            ("#\u{200b}#v\u{ad}so[a.b]", "#\u{200b}\\u0023v\u{ad}so[a.b]"),
            ("section_start:1:a\r\u{1b}[0K", r"section_start:1:a\u000d\u001b[0K"),
            ("at [::1]:80 in std::fs, ## two [a]", "at [::1]:80 in std::fs, ## two [a]"),
        ] {
            assert_eq!(printable(text), expected);
            assert_eq!(printable(expected), expected);
        }
    }

    proptest! {
        #![proptest_config(ProptestConfig { rng_seed: proptest::test_runner::RngSeed::Fixed(1), ..Default::default() })]

        #[test]
        fn no_text_is_a_command_and_json_is_kept(text in "(#|:|\\[|vso|\\\\| |\n|\r|\u{200b}|\u{fffe}){0,16}") {
            let visible = printable(&text).replace('\u{200b}', "");
            prop_assert!(!visible.contains("##[") && !visible.contains("##vso["), "{visible}");
            prop_assert!(visible.lines().all(|line| !line.trim_start().starts_with("::")), "{visible}");
            let json = printable(&format!("{:#}", serde_json::json!([text])));
            prop_assert_eq!(serde_json::from_str::<Vec<String>>(&json).unwrap(), [text]);
        }
    }
}
