//! Compares what a step has observed with what it expects. This module does no I/O.
//!
//! Matching works as in Chainsaw and kuttl. A map matches if the value of each expected key matches. A list matches if
//! it has the same length and each item matches. `null` matches a missing key. A map whose keys begin with `$` holds
//! [`Operators`].

use regex::Regex;
use serde::Deserialize;
use serde_json::{Map, Value};

/// How much of a value a difference shows.
const SHOWN_CHARACTERS: usize = 300;
const SHOWN_LINES: usize = 20;

/// Conditions on one value. All that are given must hold.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct Operators {
    /// A text must contain this substring, and a list must have an item that matches this value.
    #[serde(rename = "$contains")]
    contains: Option<Value>,
    /// A regular expression, which may match anywhere in a text.
    #[serde(rename = "$matches")]
    matches: Option<String>,
    #[serde(rename = "$atLeast")]
    at_least: Option<f64>,
    #[serde(rename = "$atMost")]
    at_most: Option<f64>,
    /// The value must not match this. `{$not: null}` accepts any value other than null.
    #[serde(rename = "$not", default, deserialize_with = "given")]
    not: Option<Value>,
}

/// Deserializes a present key to `Some`, even if its value is `null`. By default serde would read `null` as `None`.
fn given<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<Option<Value>, D::Error> {
    Value::deserialize(deserializer).map(Some)
}

impl Operators {
    fn are_in(keys: &Map<String, Value>) -> bool {
        keys.keys().any(|key| key.starts_with('$'))
    }

    fn hold_for(&self, actual: &Value) -> bool {
        let text = text_of(actual);
        let number = text.as_deref().and_then(|text| text.trim().parse::<f64>().ok());
        let is_part = |part: &Value| match actual {
            Value::Array(items) => items.iter().any(|item| is_match(part, item)),
            _ => text.as_ref().zip(text_of(part)).is_some_and(|(text, part)| text.contains(&part)),
        };
        let is_found = |pattern: &String| {
            Regex::new(pattern).is_ok_and(|pattern| text.as_ref().is_some_and(|text| pattern.is_match(text)))
        };
        self.contains.as_ref().is_none_or(is_part)
            && self.matches.as_ref().is_none_or(is_found)
            && self.at_least.is_none_or(|minimum| number.is_some_and(|number| number >= minimum))
            && self.at_most.is_none_or(|maximum| number.is_some_and(|number| number <= maximum))
            && self.not.as_ref().is_none_or(|unwanted| !is_match(unwanted, actual))
    }
}

/// A value that is not as expected.
#[derive(Debug, PartialEq)]
pub struct Difference {
    /// As in `status.conditions[0].type`.
    pub path: String,
    pub expected: Value,
    pub actual: Value,
}

/// Why a value cannot be an expectation, for example because of an unknown operator.
pub fn mistake(expected: &Value) -> Option<String> {
    match expected {
        Value::Object(keys) if Operators::are_in(keys) => match Operators::deserialize(expected) {
            Err(error) => Some(error.to_string()),
            Ok(_) if keys.iter().any(|(key, value)| value.is_null() && key != "$not") => {
                Some(format!("an operator of {expected} has no value"))
            }
            Ok(Operators { matches: Some(pattern), .. }) if Regex::new(&pattern).is_err() => {
                Some(format!("`{pattern}` is no regular expression"))
            }
            Ok(Operators { at_least: Some(minimum), at_most: Some(maximum), .. }) if minimum > maximum => {
                Some(format!("no number is at least {minimum} and at most {maximum}"))
            }
            Ok(_) => keys.values().find_map(mistake),
        },
        // Chainsaw evaluates keys that begin with `(` or `~`. Here they would never match, so an `error` step could
        // never fail.
        Value::Object(keys) => match keys.keys().find(|key| key.starts_with(['(', '~'])) {
            Some(key) => Some(format!("`{key}` is an expression of Chainsaw; use an operator such as `$atLeast`")),
            None => keys.values().find_map(mistake),
        },
        Value::Array(items) => items.iter().find_map(mistake),
        _ => None,
    }
}

pub fn is_match(expected: &Value, actual: &Value) -> bool {
    differences(expected, actual).is_empty()
}

pub fn differences(expected: &Value, actual: &Value) -> Vec<Difference> {
    differences_at("", expected, actual)
}

fn differences_at(path: &str, expected: &Value, actual: &Value) -> Vec<Difference> {
    let is_same = match (expected, actual) {
        (Value::Object(keys), _) if Operators::are_in(keys) => {
            Operators::deserialize(expected).is_ok_and(|operators| operators.hold_for(actual))
        }
        (Value::Object(keys), Value::Null) if keys.is_empty() => false,
        (Value::Object(keys), Value::Object(_) | Value::Null) => {
            let dot = if path.is_empty() { "" } else { "." };
            let at_key = |(key, value): (&String, _)| differences_at(&format!("{path}{dot}{key}"), value, &actual[key]);
            return keys.iter().flat_map(at_key).collect();
        }
        (Value::Array(items), Value::Array(others)) if items.len() == others.len() => {
            let pairs = items.iter().zip(others).enumerate();
            return pairs
                .flat_map(|(index, (item, other))| differences_at(&format!("{path}[{index}]"), item, other))
                .collect();
        }
        // If a map or a list is expected of a text, such as a response body, parse the text as JSON.
        (Value::Object(_) | Value::Array(_), Value::String(text)) => match serde_json::from_str(text) {
            Ok(parsed @ (Value::Object(_) | Value::Array(_))) => return differences_at(path, expected, &parsed),
            _ => false,
        },
        (Value::Null, _) => actual.is_null(),
        (Value::Number(number), Value::Number(other)) => number == other || is_same_fraction(expected, actual),
        // Compare other scalars as text, because YAML reads `stdout: 3` as a number while the actual output is a
        // string.
        _ => text_of(expected).is_some_and(|text| text_of(actual) == Some(text)),
    };
    let difference = || Difference { path: path.to_owned(), expected: expected.clone(), actual: actual.clone() };
    (!is_same).then(difference).into_iter().collect()
}

fn is_same_fraction(one: &Value, other: &Value) -> bool {
    (one.is_f64() || other.is_f64()) && one.as_f64() == other.as_f64()
}

/// A string, number or boolean as text.
pub fn text_of(value: &Value) -> Option<String> {
    match value {
        Value::String(text) => Some(text.clone()),
        Value::Number(_) | Value::Bool(_) => Some(value.to_string()),
        _ => None,
    }
}

/// For each difference, what was expected and what was found. `show` may redact a value.
pub fn diff(differences: &[Difference], show: impl Fn(&str, &Value) -> String) -> String {
    let mut lines = vec!["--- expected".to_owned(), "+++ actual".to_owned()];
    for Difference { path, expected, actual } in differences {
        let text = |value: &Value| if value.is_null() { "(missing)".to_owned() } else { show(path, value) };
        let [expected, actual] = [expected, actual].map(text);
        let same = same_lines(&expected, &actual);
        lines.extend(shown(path, &expected, same).iter().map(|line| format!("- {line}")));
        lines.extend(shown(path, &actual, same).iter().map(|line| format!("+ {line}")));
    }
    lines.join("\n")
}

/// The number of leading lines that two JSON-encoded strings have in common.
fn same_lines(one: &str, other: &str) -> usize {
    let [one, other] = [one, other].map(|json| serde_json::from_str::<String>(json).unwrap_or_default());
    one.lines().zip(other.lines()).take_while(|(line, other)| line == other).count()
}

/// Formats a JSON-encoded value for a diff, and shortens it if it is long. A multi-line string is shown line by line,
/// without its first `skipped` lines.
fn shown(path: &str, json: &str, skipped: usize) -> Vec<String> {
    let shortened = |line: &str| {
        let more = if line.chars().count() > SHOWN_CHARACTERS { " …" } else { "" };
        line.chars().take(SHOWN_CHARACTERS).collect::<String>() + more
    };
    let Some(text) = serde_json::from_str::<String>(json).ok().filter(|text| text.lines().count() > 1) else {
        return vec![format!("{path}: {}", shortened(json))];
    };
    let place = if skipped == 0 { String::new() } else { format!(" (from line {})", skipped + 1) };
    let mut lines = vec![format!("{path}: |{place}")];
    lines.extend(text.lines().skip(skipped).take(SHOWN_LINES).map(|line| format!("  {}", shortened(line))));
    lines.extend(text.lines().nth(skipped + SHOWN_LINES).map(|_| "  …".to_owned()));
    lines
}

#[cfg(test)]
mod tests {
    use super::*;

    fn value(text: &str) -> Value {
        gauntlet_manifests::yaml::parse("value", text).unwrap()
    }

    #[test]
    fn a_partial_value_differs_only_in_what_it_names() {
        for (expected, actual, paths) in [
            ("{a: {b: 1}}", "{a: {b: 1, c: 2}, d: 3}", ""),
            ("{a: {b: 1, c: 3}}", "{a: {b: 2}}", "a.b a.c"),
            ("{a: {b: 1}}", "{}", "a.b"),
            ("{a: {}}", "{}", "a"),
            ("{a: null}", "{b: 1}", ""),
            ("{a: null}", "{a: 0}", "a"),
            ("{a: 0}", "{}", "a"),
            ("{a: [{b: 1}]}", "{a: [{b: 1, c: 2}]}", ""),
            ("{a: [1]}", "{a: [1, 2]}", "a"),
            ("{a: [2, 1]}", "{a: [1, 2]}", "a[0] a[1]"),
            ("{a: 3, b: true, c: 1.0}", "{a: '3', b: 'true', c: 1}", ""),
            ("{a: 9007199254740993}", "{a: 9007199254740992}", "a"),
            ("{body: {ok: true}}", r#"{body: '{"ok": false}'}"#, "body.ok"),
            ("{body: {error: null}}", "{body: broken}", "body"),
            ("{a: {$contains: {b: 2}}}", "{a: [{b: 1}, {b: 2}]}", ""),
            ("{a: {$contains: {b: 3}}}", "{a: [{b: 1}, {b: 2}]}", "a"),
            ("{a: {$contains: ell, $not: {$matches: '^x'}}}", "{a: hello}", ""),
            ("{a: {$matches: ''}}", "{}", "a"),
            ("{a: {$atLeast: 2, $atMost: 3}, b: {$atLeast: 2}}", "{a: '3', b: 1}", "b"),
            ("{a: {$atMost: 3}}", "{}", "a"),
            ("{a: {$not: null}, b: {$not: null}}", "{a: 0}", "b"),
        ] {
            let found = differences(&value(expected), &value(actual));
            let found: Vec<&str> = found.iter().map(|difference| difference.path.as_str()).collect();
            assert_eq!(found.join(" "), paths, "{expected} {actual}");
        }
    }

    #[test]
    fn an_operator_that_could_never_be_judged_is_a_mistake() {
        for (expected, says) in [
            ("{a: [{$not: {$contains: b}}]}", ""),
            ("{a: [{$not: {$contain: b}}]}", "`$contain`"),
            ("{$atLeast: 1, b: 2}", "`b`"),
            ("{$atLeast: many}", "many"),
            ("{$atLeast: 3, $atMost: 2}", "no number"),
            ("{$contains: null}", "has no value"),
            ("{$matches: '('}", "no regular expression"),
        ] {
            let found = mistake(&value(expected)).unwrap_or_default();
            assert!(found.contains(says) && found.is_empty() == says.is_empty(), "{expected}: {found}");
        }
    }

    #[test]
    fn a_diff_has_the_expected_and_the_actual_value_of_each_path() {
        let found = differences(&value("{a: {b: 5}}"), &value("{}"));
        assert_eq!(diff(&found, |_, value| value.to_string()), "--- expected\n+++ actual\n- a.b: 5\n+ a.b: (missing)");
    }

    #[test]
    fn texts_of_several_lines_are_shown_from_the_first_that_differs() {
        let found = differences(&value(r#"{a: "one\ntwo"}"#), &value(r#"{a: "one\n2"}"#));
        let expected = "- a: | (from line 2)\n-   two\n+ a: | (from line 2)\n+   2";
        assert!(diff(&found, |_, value| value.to_string()).ends_with(expected));
    }
}
