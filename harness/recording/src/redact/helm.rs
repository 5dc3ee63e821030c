//! The values in the argument of Helm's `--set`, such as `a=1,b={2,3}`.

use super::REDACTED;

/// Splits the argument into keys and values. A comma that is escaped or in braces belongs to a value. Text without a
/// key is returned as a value.
pub fn assignments(argument: &str) -> Vec<(&str, &str)> {
    let mut is_escaped = false;
    let mut is_in_list = false;
    let mut previous = ' ';
    let parts = argument.split(|letter: char| {
        let is_separator = letter == ',' && !is_escaped && !is_in_list;
        is_in_list = (is_in_list && letter != '}') || (letter == '{' && previous == '=');
        is_escaped = letter == '\\' && !is_escaped;
        previous = letter;
        is_separator
    });
    parts.map(|part| part.split_once('=').unwrap_or(("", part))).collect()
}

/// The keys whose values were withheld from the argument.
pub fn withheld_keys(argument: &str) -> Vec<&str> {
    assignments(argument).into_iter().filter(|(_, value)| *value == REDACTED).map(|(key, _)| key).collect()
}

/// The items of a list, or the one value, without escapes.
pub(super) fn items(value: &str) -> Vec<String> {
    let list = value.strip_prefix('{').and_then(|list| list.strip_suffix('}'));
    let items: Vec<&str> = list.map_or_else(|| vec![value], |list| list.split(',').collect());
    items
        .into_iter()
        .map(|item| item.split(r"\\").map(|part| part.replace('\\', "")).collect::<Vec<_>>().join(r"\"))
        .collect()
}
