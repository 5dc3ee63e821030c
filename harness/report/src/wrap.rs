//! Fits prose and shell commands into the width of a terminal. Does no I/O.

use gauntlet_findings::terminal::printable;
use gauntlet_findings::words::shortened;
use textwrap::core::Word;
use textwrap::wrap_algorithms::wrap_first_fit;
use textwrap::{Options, WordSplitter};

/// The width of the summary in characters.
pub const WIDTH: usize = 80;

/// The maximum width of a progress line. Such a line is truncated instead of wrapped, so that `grep` finds all of it.
pub const LOG_WIDTH: usize = 160;

/// Wraps each line of a text at spaces, with a hanging indent. A word that is too long, such as a path, stays whole.
/// Every line of the result ends with a line break.
pub fn prose(text: &str, indentation: usize) -> String {
    let wrapped = |line: &str| {
        let words = line.trim_start_matches(' ');
        let first = indentation + (line.len() - words.len()).min(WIDTH / 4);
        hanging(words, first, first + 2)
    };
    printable(text).lines().map(wrapped).collect()
}

/// Wraps one line. Its beginning is indented by `first` columns, and its continuations by `rest`.
pub fn hanging(line: &str, first: usize, rest: usize) -> String {
    let first = " ".repeat(first);
    let rest = " ".repeat(rest);
    let options = Options::new(WIDTH).break_words(false).word_splitter(WordSplitter::NoHyphenation);
    textwrap::fill(line, options.initial_indent(&first).subsequent_indent(&rest)) + "\n"
}

/// Formats a command after the prefix `start`, and wraps it with the shell's line continuations (`\`).
pub fn command(start: &str, arguments: &[String], indentation: usize) -> String {
    let spaced: Vec<String> = arguments.iter().map(|argument| format!("{argument} ")).collect();
    let words: Vec<Word<'_>> = spaced.iter().map(String::as_str).map(Word::from).collect();
    let widths = [start.len(), indentation].map(|used| (WIDTH - " \\".len() - used) as f64);
    let joined = |line: &[Word<'_>]| line.iter().map(|word| word.word).collect::<Vec<&str>>().join(" ");
    let lines: Vec<String> = wrap_first_fit(&words, &widths).into_iter().map(joined).collect();
    format!("{start}{}\n", lines.join(&format!(" \\\n{:indentation$}", "")))
}

/// Splits a command at the spaces outside of quotes. An option and its value are one argument.
pub fn arguments(command: &str) -> Vec<String> {
    let mut quote = None;
    let mut is_escaped = false;
    let words = command.split(|letter: char| {
        match (quote, letter) {
            _ if is_escaped => is_escaped = false,
            (None | Some('"'), '\\') => is_escaped = true,
            (None, ' ') => return true,
            (None, '\'' | '"') => quote = Some(letter),
            (Some(opening_quote), _) if opening_quote == letter => quote = None,
            _ => {}
        }
        false
    });
    let lacks_value = |argument: &str| argument.starts_with("--") && !argument.contains(' ');
    let mut arguments: Vec<String> = Vec::new();
    for word in words.filter(|word| !word.is_empty()) {
        match arguments.last_mut() {
            Some(option) if lacks_value(option) && !word.starts_with("--") => *option = format!("{option} {word}"),
            _ => arguments.push(word.to_owned()),
        }
    }
    arguments
}

/// Truncates a text to one line of progress.
pub fn fitting(text: &str) -> String {
    // The ellipsis takes one character.
    shortened(&printable(text).replace('\n', " "), LOG_WIDTH - 1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn prose_is_wrapped_at_spaces_and_a_path_stays_whole() {
        let full = "x".repeat(WIDTH - 6);
        let path = "/directory".repeat(10);
        for (text, expected) in [
            ("short\n  inner".to_owned(), "  short\n    inner\n".to_owned()),
            (format!("{full} end"), format!("  {full} end\n")),
            (format!("{full} ends"), format!("  {full}\n    ends\n")),
            (format!("see {path} now"), format!("  see\n    {path}\n    now\n")),
            (format!("{full} a-b-c"), format!("  {full}\n    a-b-c\n")),
        ] {
            assert_eq!(prose(&text, 2), expected);
        }
    }

    #[test]
    fn a_command_is_split_neither_in_quotes_nor_between_an_option_and_its_value() {
        let split = arguments(r#"gauntlet run 'my shop' --exact --skip "it's \" so" --seed 7"#);
        assert_eq!(split, ["gauntlet", "run", "'my shop'", "--exact", r#"--skip "it's \" so""#, "--seed 7"]);
    }

    #[test]
    fn a_long_command_has_line_continuations() {
        let long = format!("gauntlet run{}", " --values production.yaml".repeat(8));
        let text = command("", &arguments(&long), 2);
        assert!(text.lines().count() > 2 && text.lines().all(|line| line.len() <= WIDTH), "{text}");
        assert_eq!(text.replace("\\\n  ", "").trim_end(), long);
    }
}
