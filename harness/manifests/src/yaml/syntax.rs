//! Rewrites the YAML library's errors in plain words. Most are syntax errors. Type errors, such as a missing key, come
//! from files that the `kube` crate parses with the same library.

use gauntlet_findings::problem::Problem;
use serde_saphyr::Error;

/// Converts a parser error to a [`Problem`], without the source snippet.
pub fn problem(file: &str, error: &Error) -> Problem {
    let error = error.without_snippet();
    let (line, column) = error.location().map_or((0, 0), |at| (at.line(), at.column()));
    let message = match error {
        Error::SerdeMissingField { field, .. } => format!("missing key `{field}`"),
        Error::DuplicateMappingKey { key: Some(key), .. } => format!("key `{key}` is given twice"),
        other => explained(&other.to_string()),
    };
    Problem { file: file.to_owned(), line, column, message, suggestion: None }
}

/// As [`problem`], but names a no-break space in or just above the line of the error. It looks like the space that YAML
/// needs there, and comes with text that was copied from a web page.
pub(super) fn problem_in(file: &str, text: &str, error: &Error) -> Problem {
    let found = problem(file, error);
    let lines = (1..=found.line).zip(text.lines()).filter(|(line, _)| line + 1 >= found.line);
    for (line, content) in lines {
        if content.contains(":\u{a0}") || content.trim_start_matches([' ', '-']).starts_with('\u{a0}') {
            let message = "this line has a no-break space (U+00A0): replace it with an ordinary space".to_owned();
            return Problem { line, column: 1, message, ..found };
        }
    }
    found
}

pub(super) const TOO_LARGE: &str = "it is too large or too deeply nested once its aliases are expanded";

/// Fragments of parser errors, and the messages shown to the user instead.
const PARSER: [(&str, &str); 14] = [
    ("budget breached", TOO_LARGE),
    ("alias replay", TOO_LARGE),
    ("cannot deserialize null into string", "a key or a string is missing here"),
    ("tabs disallowed", "YAML allows no tabs for indentation: use spaces"),
    ("block mapping", "this does not fit to the keys above it: check the indentation and the quotes"),
    ("block collection", "this does not fit to the list above it: check the indentation"),
    (
        "mapping values are not allowed",
        "an extra `:`, or a key above is missing its `:`: quote values that contain `:`",
    ),
    ("flow sequence", "a list in `[ ]` lacks a comma"),
    ("flow mapping", "keys in `{ }` lack a comma"),
    ("unknown anchor", "`*` refers to an undefined anchor: put the value in quotes"),
    ("anchor or alias", "`*` and `&` have a meaning in YAML: put the value in quotes"),
    ("expected string scalar", "a string is expected here"),
    ("expected sequence start", "a list is expected here"),
    ("expected mapping start", "keys with values are expected here"),
];

fn explained(message: &str) -> String {
    let message = message.lines().next().unwrap_or_default();
    // The position is reported separately.
    let message = message.split(" at line ").next().unwrap_or_default();
    let known = PARSER.iter().find(|(part, _)| message.contains(part));
    known.map_or_else(|| format!("not valid YAML: {message}"), |(_, meaning)| (*meaning).to_owned())
}
