//! Checks style rules that rustfmt does not enforce: comments and macros keep to the line width, each `let` binds one
//! value, and no variable is named `it`.

use std::ops::Range;

use super::rust_files;

/// `max_width` in `rustfmt.toml`.
const WIDTH: usize = 120;
const INDENT: usize = 4;

/// A comment, a string, a quoted delimiter such as `')'`, or a single character.
struct Token {
    span: Range<usize>,
    is_string: bool,
}

fn tokens(code: &str) -> impl Iterator<Item = Token> {
    let mut end = 0;
    std::iter::from_fn(move || {
        let start = end;
        let string = string_length(&code[start..]);
        end += string.or_else(|| other_length(&code[start..]))?;
        Some(Token { span: start..end, is_string: string.is_some() })
    })
}

/// The length of the string literal with which `code` begins.
fn string_length(code: &str) -> Option<usize> {
    if let Some(raw) = code.strip_prefix('r') {
        let quoted = raw.trim_start_matches('#');
        let content = quoted.strip_prefix('"')?;
        let hashes = &raw[..raw.len() - quoted.len()];
        let (_, rest) = content.split_once(&format!("\"{hashes}"))?;
        return Some(code.len() - rest.len());
    }
    let mut characters = code.strip_prefix('"')?.chars();
    loop {
        match characters.next()? {
            '"' => return Some(code.len() - characters.as_str().len()),
            '\\' => _ = characters.next(),
            _ => {}
        }
    }
}

/// The length of the comment, the quoted delimiter or the single character with which `code` begins.
fn other_length(code: &str) -> Option<usize> {
    if code.starts_with("//") {
        return code.lines().next().map(str::len);
    }
    let delimiter = ["'\"'", "'\\\"'", "'('", "')'"].into_iter().find(|literal| code.starts_with(literal));
    delimiter.map(str::len).or_else(|| code.chars().next().map(char::len_utf8))
}

/// The numbers of the lines that are too wide and could be broken.
fn wide_lines(code: &str) -> Vec<usize> {
    let mut found = Vec::new();
    let mut start = 0;
    for (line, number) in code.split('\n').zip(1..) {
        if line.chars().count() > WIDTH && !is_unbreakable(code, start..start + line.len()) {
            found.push(number);
        }
        start += line.len() + 1;
    }
    found
}

/// Whether a line cannot be wrapped: it is a table row, or has a URL or a string too long for a line of its own.
fn is_unbreakable(code: &str, span: Range<usize>) -> bool {
    let line = code[span.clone()].trim_start();
    let indent = span.len() - line.len() + INDENT;
    let overflows = |text: &str| text.contains('\n') || indent + text.chars().count() >= WIDTH;
    let mut in_line = tokens(code).filter(|token| token.span.start < span.end && token.span.end > span.start);
    line.starts_with("//! |")
        || line.starts_with("/// |")
        || line.split(' ').any(|word| word.contains("://") && overflows(word))
        || in_line.any(|token| token.is_string && overflows(&code[token.span]))
}

/// The numbers of the lines on which a `let` destructures a tuple literal. A `let … else` is allowed, since its values
/// share the `else`.
fn tuple_lets(code: &str) -> Vec<usize> {
    let starts = code.match_indices("let (").map(|(start, _)| start);
    starts
        .filter(|start| binds_tuple(&code[start + "let ".len()..]))
        .filter(|start| tokens(code).any(|token| token.span.start == *start))
        .map(|start| code[..start].matches('\n').count() + 1)
        .collect()
}

/// Whether `code`, which starts at the pattern of a `let`, assigns a tuple literal such as `(x, y)`.
fn binds_tuple(code: &str) -> bool {
    let Some((_, value)) = after_parentheses(code).and_then(|rest| rest.split_once(['=', ';'])) else { return false };
    after_parentheses(value.trim_start()).is_some_and(|rest| rest.trim_start().starts_with([';', '{', '&']))
}

/// What follows the parentheses with which `code` begins.
fn after_parentheses(code: &str) -> Option<&str> {
    let inside = code.strip_prefix('(')?;
    let mut depth = 0;
    for Token { span, .. } in tokens(inside) {
        match &inside[span.clone()] {
            ")" if depth == 0 => return Some(&inside[span.end..]),
            ")" => depth -= 1,
            "(" => depth += 1,
            _ => {}
        }
    }
    None
}

/// The numbers of the lines that have a variable named `it`, such as the parameter of a closure.
fn lines_with_it(code: &str) -> Vec<usize> {
    let is_in_name = |character: char| character.is_alphanumeric() || character == '_';
    let starts = tokens(code).map(|token| token.span.start);
    let mut found: Vec<usize> = starts
        .filter(|start| code[*start..].strip_prefix("it").is_some_and(|rest| !rest.starts_with(is_in_name)))
        .filter(|start| !code[..*start].ends_with(is_in_name))
        .map(|start| code[..start].matches('\n').count() + 1)
        .collect();
    found.dedup();
    found
}

/// The places in all Rust sources that break a rule, as `file:line`.
fn violations(rule: fn(&str) -> Vec<usize>) -> Vec<String> {
    let mut found = Vec::new();
    for file in rust_files(["docs", "harness", "scenarios"]) {
        let code = std::fs::read_to_string(&file).unwrap();
        found.extend(rule(&code).iter().map(|line| format!("{}:{line}", file.display())));
    }
    found
}

fn no_line_exceeds_the_width() {
    let found = violations(wide_lines);
    assert!(found.is_empty(), "wider than {WIDTH} columns:\n{}", found.join("\n"));
}

fn no_let_binds_a_tuple_literal() {
    let found = violations(tuple_lets);
    assert!(found.is_empty(), "write one `let` for each value:\n{}", found.join("\n"));
}

fn no_variable_is_named_it() {
    let found = violations(lines_with_it);
    assert!(found.is_empty(), "replace `it` with a noun, such as `pod`:\n{}", found.join("\n"));
}

fn only_what_cannot_be_broken_may_be_wide() {
    let half = "a".repeat(WIDTH / 2);
    let full = "a".repeat(WIDTH);
    for (code, expected) in [
        ("é".repeat(WIDTH), &[][..]),
        (format!("\n{full};"), &[2]),
        (format!("// \"{full}\""), &[1]),
        (format!("// https://example.com/{full}"), &[]),
        (format!("// https://example.com {full}"), &[1]),
        (format!("//! | {half} | {half} |"), &[]),
        (format!("f(\"{half}\", \"{half}\")"), &[1]),
        (format!("f(\"{full}\");\n{full};"), &[2]),
        (format!("r#\"\n\"{full}\n\"#"), &[]),
    ] {
        assert_eq!(wide_lines(&code), expected, "{code}");
    }
}

fn tuple_literals_are_told_from_other_values() {
    for (code, expected) in [
        ("let (a, b) = (x, y);", &[1][..]),
        ("\nlet (mut a, (b, _)): (u8, _) =\n    (f(')'), g(\")\"));", &[2]),
        ("if let (Some(a), true) = (x, y) {}", &[1]),
        ("let (Some(first), Some(last)) = (x, y) else { return };", &[]),
        ("let (a, b) = pair(x, y);", &[]),
        ("let (a, b) = (0..n).map(f).unzip();", &[]),
        ("let (a, b); c = (x, y);", &[]),
        ("// let (a, b) = (x, y);", &[]),
        ("\"let (a, b) = (x, y);\"", &[]),
    ] {
        assert_eq!(tuple_lets(code), expected, "{code}");
    }
}

fn the_name_it_is_told_from_other_words() {
    for (code, expected) in [
        ("pods.any(|it| it.is_ready())", &[1][..]),
        ("\nassert!(pods.any(|(_, it)| true));", &[2]),
        ("pods.iter().map(|item| item.limit + is_it)", &[]),
        ("// |it| it", &[]),
        ("\"|it| it\"", &[]),
    ] {
        assert_eq!(lines_with_it(code), expected, "{code}");
    }
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        no_line_exceeds_the_width,
        no_let_binds_a_tuple_literal,
        no_variable_is_named_it,
        only_what_cannot_be_broken_may_be_wide,
        tuple_literals_are_told_from_other_values,
        the_name_it_is_told_from_other_words,
    ]
}
