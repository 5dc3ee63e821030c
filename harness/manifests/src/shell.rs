//! A minimal shell parser that finds the wait loops, such as `until pg_isready; do sleep 1; done`, that a script always
//! executes. It stops at the first construct that it does not understand.

use std::iter::Peekable;
use std::str::Chars;

#[derive(Debug, Clone, PartialEq, Eq)]
pub enum Token {
    /// A word without its quotes; `$` stands for a value known only at run time. Redirections are words, too.
    Word(String),
    /// A semicolon or the end of a line.
    End,
    /// `&&`, `||` or a pipe.
    Joint,
    /// `&`: the preceding command runs in the background.
    Background,
    /// A parenthesis, the end of a branch of `case`, or something that is not understood.
    Bracket,
}

use Token::{Background, Bracket, End, Joint, Word};

/// The shell's reserved words. The commands after such a word may not run, because they belong to a condition, a loop
/// or a function.
const RESERVED: [&str; 18] = [
    "if", "then", "elif", "else", "fi", "for", "select", "in", "while", "until", "do", "done", "case", "esac", "{",
    "}", "function", "coproc",
];

/// Tokenizes a script up to the first unsupported construct.
pub fn tokens(script: &str) -> Vec<Token> {
    let script = script.replace("\\\n", " ");
    let mut rest = script.chars().peekable();
    let mut tokens: Vec<Token> = Vec::new();
    while let Some(next) = rest.peek().copied() {
        match next {
            '\n' | ';' | '&' | '|' | '(' | ')' => {
                let token = operator(next, &mut rest);
                // An empty line does not end a command, and neither does a line break after `&&`.
                if token != End || matches!(tokens.last(), Some(Word(_) | Bracket)) {
                    tokens.push(token);
                }
            }
            '#' => while rest.next_if(|next| *next != '\n').is_some() {},
            _ if next.is_whitespace() => {
                rest.next();
            }
            _ => match word(&mut rest) {
                Some(word) => tokens.push(Word(word)),
                None => {
                    tokens.push(Bracket);
                    return tokens;
                }
            },
        }
    }
    tokens
}

fn operator(first: char, rest: &mut Peekable<Chars<'_>>) -> Token {
    rest.next();
    let is_double = rest.next_if_eq(&first).is_some();
    match (first, is_double) {
        ('\n', _) | (';', false) => End,
        ('&', false) if rest.peek() == Some(&'>') => Word(">".to_owned()),
        ('&', false) => Background,
        ('&' | '|', _) => Joint,
        _ => Bracket,
    }
}

/// Reads a word. `None` for an unterminated quote or a here-document.
fn word(rest: &mut Peekable<Chars<'_>>) -> Option<String> {
    let mut word = String::new();
    while let Some(next) = rest.peek().copied() {
        let ends = next.is_whitespace() || ";|()".contains(next) || (next == '&' && !word.ends_with('>'));
        if ends {
            break;
        }
        rest.next();
        match next {
            '\'' => loop {
                match rest.next()? {
                    '\'' => break,
                    quoted => word.push(quoted),
                }
            },
            '"' => loop {
                match rest.next()? {
                    '"' => break,
                    '\\' => word.push(rest.next()?),
                    quoted => push(quoted, rest, &mut word)?,
                }
            },
            '\\' => word.push(rest.next()?),
            '<' if word.ends_with('<') => return None,
            _ => push(next, rest, &mut word)?,
        }
    }
    Some(word)
}

/// Appends `next` to `word`. If `next` begins a command substitution, skips the substitution and appends only `$`.
/// Returns `None` if the substitution is not closed.
fn push(next: char, rest: &mut Peekable<Chars<'_>>, word: &mut String) -> Option<()> {
    word.push(if next == '`' { '$' } else { next });
    if next == '`' {
        while rest.next()? != '`' {}
    } else if next == '$' && rest.next_if_eq(&'(').is_some() {
        let mut depth = 1;
        while depth > 0 {
            match rest.next()? {
                '(' => depth += 1,
                ')' => depth -= 1,
                _ => {}
            }
        }
    }
    Some(())
}

/// Returns the commands that a script waits for, each as a list of words. These are the conditions of the
/// `until COMMAND` and `while ! COMMAND` loops that the script always executes.
pub fn awaited(tokens: &[Token]) -> Vec<Vec<&str>> {
    let mut rest = tokens;
    let mut found = Vec::new();
    loop {
        rest = match rest {
            [End | Background, after @ ..] => after,
            [Word(first), ..] if first == "until" || first == "while" => {
                let Some((condition, after)) = wait_loop(rest) else { return found };
                found.push(condition);
                after
            }
            [Word(first), ..] if !RESERVED.contains(&first.as_str()) => match after_command(rest) {
                Some(after) => after,
                None => return found,
            },
            _ => return found,
        };
    }
}

/// Skips the first command, and returns the remaining tokens, beginning with its terminator. Returns `None` if the
/// command ends at a `Bracket`.
fn after_command(tokens: &[Token]) -> Option<&[Token]> {
    let end = tokens.iter().position(|token| matches!(token, End | Background | Bracket)).unwrap_or(tokens.len());
    Some(&tokens[end..]).filter(|after| after.first() != Some(&Bracket))
}

/// Parses an `until COMMAND` or `while ! COMMAND` loop. Returns the words of the command and the tokens after the loop.
/// Returns `None` for any other loop, and for a loop that runs in the background.
fn wait_loop(tokens: &[Token]) -> Option<(Vec<&str>, &[Token])> {
    let condition = match tokens {
        [Word(until), condition @ ..] if until == "until" => condition,
        [Word(_), Word(not), condition @ ..] if not == "!" => condition,
        _ => return None,
    };
    let end = condition.iter().position(|token| *token == End)?;
    let words = condition[..end].iter().map(|token| match token {
        Word(word) => Some(word.as_str()),
        _ => None,
    });
    let words = words.collect::<Option<Vec<&str>>>()?;
    let body = &condition[end + 1..];
    let mut depth = 0_usize;
    let mut is_command_start = true;
    for (index, token) in body.iter().enumerate() {
        match token {
            Word(word) if is_command_start && word == "do" => depth += 1,
            Word(word) if is_command_start && word == "done" => depth = depth.checked_sub(1)?,
            _ => {}
        }
        if depth == 0 {
            let after = after_command(&body[index + 1..])?;
            return (index > 0 && after.first() != Some(&Background)).then_some((words, after));
        }
        // The next command may follow `do` directly, without a separator.
        is_command_start = !matches!(token, Word(_));
    }
    None
}

/// The script of an `sh -c` command, if the command is one.
pub fn script<'a>(argv: &[&'a str]) -> Option<&'a str> {
    const SHELLS: [&str; 4] = ["sh", "ash", "bash", "dash"];
    let (shell, arguments) = argv.split_first()?;
    let is_last_option = |word: &&str| word.starts_with('-') && !word.starts_with("--") && word.ends_with('c');
    let option = arguments.iter().position(is_last_option)?;
    arguments.get(option + 1).copied().filter(|_| shell.rsplit('/').next().is_some_and(|name| SHELLS.contains(&name)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_loops_that_are_always_reached_count() {
        for (script, expected) in [
            ("until a b; do sleep 1; done", vec!["a b"]),
            (
                "set -e\n# first\necho 'wait; now' && date\nwhile ! a >/dev/null 2>&1\ndo\n  sleep 1\ndone",
                vec!["a >/dev/null 2>&1"],
            ),
            ("until a; do until b; do c; done; done; until d; do e; done && echo ok", vec!["a", "d"]),
            ("until a \"$(date +(x))\" `b`; do c; done", vec!["a $ $"]),
            ("until a &>/dev/null; do b; done", vec!["a > >/dev/null"]),
            ("sleep 1 & until a; do b; done", vec!["a"]),
            ("# until a; do b; done\necho hi", vec![]),
            ("echo until a; do b; done", vec![]),
            ("echo 'until a; do b; done'", vec![]),
            ("echo \"\nuntil a; do b; done\n\"", vec![]),
            ("if x; then until a; do b; done; fi", vec![]),
            ("x && until a; do b; done", vec![]),
            ("x ||\nuntil a; do b; done", vec![]),
            ("case $X in\n  y) until a; do b; done;;\nesac", vec![]),
            ("wait_for() { until a; do b; done; }\necho hi", vec![]),
            ("wait_for() {\n  until a; do b; done\n}\necho hi", vec![]),
            ("function w {\n  until a; do b; done\n}", vec![]),
            ("until a; do b; done &", vec![]),
            ("until a; do b; done > log & wait", vec![]),
            ("(until a; do b; done) &", vec![]),
            ("{ until a; do b; done; } &", vec![]),
            ("cat <<EOF\nuntil a; do b; done\nEOF", vec![]),
            ("until a || b; do c; done", vec![]),
            ("while a; do b; done", vec![]),
            ("until a; do b", vec![]),
            ("until 'a; do b; done", vec![]),
        ] {
            let tokens = tokens(script);
            let awaited: Vec<String> = awaited(&tokens).iter().map(|words| words.join(" ")).collect();
            assert_eq!(awaited, expected, "{script}");
        }
    }

    #[test]
    fn only_shells_run_scripts() {
        for (words, expected) in [
            (vec!["sh", "-c", "a"], Some("a")),
            (vec!["/bin/bash", "-e", "-xc", "a"], Some("a")),
            (vec!["echo", "-c", "a"], None),
            (vec!["sh", "a"], None),
            (vec![], None),
        ] {
            assert_eq!(script(&words), expected, "{words:?}");
        }
    }
}
