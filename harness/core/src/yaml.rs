//! The wrapper around the YAML library: strict parsing into types, with the position of every error.

use crate::problem::Problem;
use crate::suggest;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use serde_saphyr::Error;
use std::ops::Deref;

/// Parses one document. Unknown keys are refused by the types (`deny_unknown_fields`), duplicate keys here.
///
/// # Errors
/// The first mistake, with its position and, for a name that resembles a known one, the likely name.
pub fn parse<T: DeserializeOwned>(file: &str, text: &str) -> Result<T, Box<Problem>> {
    serde_saphyr::from_str(text).map_err(|error| Box::new(problem(file, &error)))
}

/// Parses a stream of documents as `kubectl` does: numbers such as `0755` are octal, empty documents are skipped, and
/// `List` objects are flattened.
///
/// # Errors
/// As [`parse`].
pub fn parse_all(file: &str, text: &str) -> Result<Vec<Value>, Box<Problem>> {
    let options = serde_saphyr::options! { legacy_octal_numbers: true };
    let documents: Vec<Value> =
        serde_saphyr::from_multiple_with_options(text, options).map_err(|error| Box::new(problem(file, &error)))?;
    Ok(documents.into_iter().filter(|document| !document.is_null()).flat_map(listed).collect())
}

/// The document itself, or the items of a `List`. Items of a typed list inherit its kind and API version.
fn listed(mut document: Value) -> Vec<Value> {
    let kind = document["kind"].as_str().and_then(|kind| kind.strip_suffix("List")).map(str::to_owned);
    let (Some(kind), true) = (kind, document["items"].is_array()) else { return vec![document] };
    let version = document["apiVersion"].clone();
    let Value::Array(items) = document["items"].take() else { return vec![] };
    let whole = |mut item: Value| {
        if let (Some(object), false) = (item.as_object_mut(), kind.is_empty()) {
            object.entry("kind").or_insert_with(|| kind.as_str().into());
            object.entry("apiVersion").or_insert_with(|| version.clone());
        }
        item
    };
    items.into_iter().map(whole).flat_map(listed).collect()
}

/// A value and its position in its file.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Located<T> {
    pub value: T,
    pub line: u64,
    pub column: u64,
}

impl<T> Deref for Located<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.value
    }
}

impl<T> Located<T> {
    /// A mistake at this value.
    pub fn problem(&self, file: &str, message: impl Into<String>) -> Problem {
        Problem {
            file: file.to_owned(),
            line: self.line,
            column: self.column,
            message: message.into(),
            suggestion: None,
        }
    }
}

impl<'de, T: Deserialize<'de>> Deserialize<'de> for Located<T> {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let spanned = serde_saphyr::Spanned::<T>::deserialize(deserializer)?;
        let at = spanned.referenced;
        Ok(Self { value: spanned.value, line: at.line(), column: at.column() })
    }
}

/// Converts a parser error to a [`Problem`], without the source snippet.
pub fn problem(file: &str, error: &Error) -> Problem {
    let error = error.without_snippet();
    let (line, column) = error.location().map_or((0, 0), |at| (at.line(), at.column()));
    let (message, suggestion) = match error {
        Error::SerdeUnknownField { field, expected, .. } => {
            (format!("unknown key `{field}`"), suggest::sentence(field, expected.iter().copied()))
        }
        Error::SerdeUnknownVariant { variant, expected, .. } => {
            (format!("unknown value `{variant}`"), suggest::sentence(variant, expected.iter().copied()))
        }
        Error::SerdeMissingField { field, .. } => (format!("missing key `{field}`"), None),
        Error::DuplicateMappingKey { key: Some(key), .. } => (format!("key `{key}` is given twice"), None),
        other => (explained(&other.to_string()), None),
    };
    Problem { file: file.to_owned(), line, column, message, suggestion }
}

/// Fragments of parser errors, and the messages shown to the user instead.
const PARSER: [(&str, &str); 12] = [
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

#[cfg(test)]
mod tests {
    use super::*;

    #[derive(Debug, Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Sample {
        #[allow(dead_code)]
        replicas: Located<u32>,
    }

    #[test]
    fn unknown_key_is_reported_with_position_and_suggestion() {
        let problem = parse::<Sample>("f.yaml", "replicas: 1\nreplcas: 2\n").unwrap_err();
        assert_eq!(problem.to_string(), "f.yaml:2:1: unknown key `replcas`");
        assert_eq!(problem.suggestion.as_deref(), Some("did you mean `replicas`?"));
    }

    #[test]
    fn parser_errors_are_rephrased_for_users() {
        for (text, message) in [
            ("a: 1\n: c", "a key or a string is missing here"),
            ("a: [1", "not valid YAML: unclosed bracket '['"),
            ("a: {b: 1\nc: 2}", "keys in `{ }` lack a comma"),
            ("a: *all", "`*` refers to an undefined anchor: put the value in quotes"),
            ("a:\n\tb: 1", "YAML allows no tabs for indentation: use spaces"),
            ("a:\n  b: 1\n c: 1", "this does not fit to the keys above it: check the indentation and the quotes"),
            ("a: b: c", "an extra `:`, or a key above is missing its `:`: quote values that contain `:`"),
        ] {
            assert_eq!(parse_all("f.yaml", text).unwrap_err().message, message, "{text}");
        }
        assert_eq!(parse::<Sample>("f.yaml", "- a\n").unwrap_err().message, "keys with values are expected here");
    }

    #[test]
    fn a_duplicate_key_is_refused() {
        let problem = parse::<Sample>("f.yaml", "replicas: 1\nreplicas: 2\n").unwrap_err();
        assert_eq!(problem.to_string(), "f.yaml:2:1: key `replicas` is given twice");
    }

    #[test]
    fn a_located_value_knows_its_line_and_column() {
        let sample: Sample = parse("f.yaml", "\nreplicas: 7\n").unwrap();
        assert_eq!((sample.replicas.value, sample.replicas.line, sample.replicas.column), (7, 2, 11));
    }

    #[test]
    fn numbers_of_manifests_that_begin_with_zero_are_octal() {
        assert_eq!(parse_all("f.yaml", "defaultMode: 0755").unwrap(), [serde_json::json!({"defaultMode": 493})]);
    }

    #[test]
    fn a_stream_of_documents_is_read_without_the_empty_ones() {
        assert_eq!(parse_all("f.yaml", "a: 1\n---\n---\nb: 2\n").unwrap().len(), 2);
    }

    #[test]
    fn a_list_is_read_as_the_objects_in_it() {
        for (text, kinds) in [
            (
                "{kind: List, apiVersion: v1, items: [{kind: Pod}, {kind: List, items: [{kind: Job}]}]}",
                vec!["Pod", "Job"],
            ),
            ("{kind: PodList, apiVersion: v1, items: [{metadata: {name: a}}]}", vec!["Pod"]),
            ("{kind: List, items: []}", vec![]),
            ("{kind: AllowList, spec: {}}", vec!["AllowList"]),
        ] {
            let objects = parse_all("f.yaml", text).unwrap();
            let found: Vec<&str> = objects.iter().map(|object| object["kind"].as_str().unwrap()).collect();
            assert_eq!(found, kinds, "{text}");
        }
    }
}
