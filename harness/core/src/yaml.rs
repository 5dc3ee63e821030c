//! The wrapper around the YAML library: strict parsing into types, with the position of every error.

use crate::problem::Problem;
use crate::suggest;
use serde::de::{DeserializeOwned, IgnoredAny, MapAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use serde_saphyr::{DuplicateKeyPolicy, Error};
use std::borrow::Cow;
use std::fmt;
use std::ops::Deref;

/// Parses one document. Unknown keys are refused by the types (`deny_unknown_fields`), duplicate keys here.
///
/// # Errors
/// The first mistake, with its position and, for an unknown key or value, those that are allowed there.
pub fn parse<T: DeserializeOwned>(file: &str, text: &str) -> Result<T, Box<Problem>> {
    serde_saphyr::from_str(text).map_err(|error| Box::new(problem(file, &error)))
}

/// Parses a stream of documents as `kubectl` does: numbers such as `0755` are octal, the last of two equal keys counts,
/// JSON objects need no separator, empty documents are skipped, and `List` objects are flattened.
///
/// # Errors
/// As [`parse`]; or the documents are too large once their aliases are expanded.
pub fn parse_all(file: &str, text: &str) -> Result<Vec<Value>, Box<Problem>> {
    let text = text.trim_start_matches('\u{feff}');
    let json = || serde_json::Deserializer::from_str(text).into_iter().collect::<Result<Vec<Value>, _>>().ok();
    let documents = match text.trim_start().starts_with('{').then(json).flatten() {
        Some(documents) => documents,
        None => documents(text).map_err(|error| Box::new(problem(file, &error)))?,
    };
    Ok(documents.into_iter().filter(|document| !document.is_null()).flat_map(listed).collect())
}

fn documents(text: &str) -> Result<Vec<Value>, Error> {
    // Each repair parses the text again.
    let repairs = ((32 << 20) / (text.len() + 1)).clamp(4, 1_000);
    let parsed = |text: &str| serde_saphyr::from_multiple_with_options(text, of_manifests());
    let (mut text, mut result) = (Cow::Borrowed(text), parsed(text));
    for _ in 0..repairs {
        let Some(better) = result.as_ref().err().and_then(|error| repaired(&text, error)) else { break };
        result = parsed(&better);
        text = Cow::Owned(better);
    }
    result
}

/// The library's default limits suit a configuration file. These leave room for the CRDs of several large operators.
fn of_manifests() -> serde_saphyr::Options {
    serde_saphyr::options! {
        legacy_octal_numbers: true,
        duplicate_keys: DuplicateKeyPolicy::LastWins,
        emit_comments: false,
        budget: serde_saphyr::budget! {
            max_documents: 100_000,
            max_nodes: 2_000_000,
            max_events: 4_000_000,
            max_depth: 100,
            enforce_alias_anchor_ratio: false,
        },
    }
}

/// The text changed so that the library reads at the place of this error what `kubectl` reads there.
fn repaired(text: &str, error: &Error) -> Option<String> {
    let error = error.without_snippet();
    let offset = usize::try_from(error.location()?.span().offset()).ok()?;
    let (before, after) = text.split_at(text.char_indices().nth(offset)?.0);
    let says = |part: &str| error.to_string().contains(part);
    match error {
        // A commit id such as `123e4567` is too large for a number, and so a string.
        Error::NonFiniteFloat { value, .. } if value.contains(|letter: char| letter.is_ascii_digit()) => {
            Some(format!("{before}'{value}'{}", after.strip_prefix(value.as_str())?))
        }
        // Blanks at the start of such a line are no part of the string.
        _ if says("invalid indentation in multiline quoted") => Some(format!("{before}{:64}{after}", "")),
        _ if says("comments must be separated") => Some(format!("{before} {after}")),
        // As in `[kubectl, apply, -f, -]`.
        _ if says("plain scalar cannot start with '-'") => Some(format!("{before}'-'{}", after.strip_prefix('-')?)),
        _ if says("unknown escape character") => {
            let mut letters = after.strip_prefix('"')?.char_indices();
            let at = loop {
                match letters.next()? {
                    (_, '"') => return None,
                    (at, '\\') if letters.next()?.1 == '\'' => break at + 1,
                    _ => {}
                }
            };
            Some(format!("{before}{}{}", &after[..at], &after[at + 1..]))
        }
        _ => None,
    }
}

/// The document itself, or the items of a `List`. Items of a typed list inherit its kind and API version.
fn listed(mut document: Value) -> Vec<Value> {
    let kind = document["kind"].as_str().and_then(|kind| kind.strip_suffix("List")).map(str::to_owned);
    let is_empty = kind.as_deref() == Some("") && document["items"].is_null();
    let (Some(kind), true) = (kind, document["items"].is_array() || is_empty) else { return vec![document] };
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

impl AsRef<str> for Located<String> {
    fn as_ref(&self) -> &str {
        &self.value
    }
}

impl<T> Located<T> {
    /// A value that is in no file, such as a default.
    pub const fn nowhere(value: T) -> Self {
        Self { value, line: 0, column: 0 }
    }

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

/// The top-level keys of a document.
pub struct Keys(pub Vec<Located<String>>);

impl<'de> Deserialize<'de> for Keys {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_map(Self(vec![]))
    }
}

impl<'de> Visitor<'de> for Keys {
    type Value = Self;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("keys with values")
    }

    fn visit_map<A: MapAccess<'de>>(mut self, mut map: A) -> Result<Self, A::Error> {
        while let Some((key, IgnoredAny)) = map.next_entry()? {
            self.0.push(key);
        }
        Ok(self)
    }
}

/// The keys that a struct is parsed from. Serde tells them only to a deserializer.
pub fn fields_of<T: DeserializeOwned>() -> &'static [&'static str] {
    struct Fields<'a>(&'a mut &'static [&'static str]);

    impl<'de> Deserializer<'de> for Fields<'_> {
        type Error = serde::de::value::Error;

        fn deserialize_any<V: Visitor<'de>>(self, _: V) -> Result<V::Value, Self::Error> {
            Err(serde::de::Error::custom("there is no value"))
        }

        fn deserialize_struct<V: Visitor<'de>>(
            self,
            _: &'static str,
            fields: &'static [&'static str],
            visitor: V,
        ) -> Result<V::Value, Self::Error> {
            *self.0 = fields;
            self.deserialize_any(visitor)
        }

        serde::forward_to_deserialize_any! {
            bool i8 i16 i32 i64 u8 u16 u32 u64 f32 f64 char str string bytes byte_buf option unit unit_struct
            newtype_struct seq tuple tuple_struct map enum identifier ignored_any
        }
    }

    let mut fields: &[&str] = &[];
    let _ = T::deserialize(Fields(&mut fields));
    fields
}

/// Converts a parser error to a [`Problem`], without the source snippet.
pub fn problem(file: &str, error: &Error) -> Problem {
    let error = error.without_snippet();
    let (line, column) = error.location().map_or((0, 0), |at| (at.line(), at.column()));
    let (message, suggestion) = match error {
        Error::SerdeUnknownField { field, expected, .. } => {
            (format!("unknown key `{field}`"), Some(suggest::allowed(field, expected)))
        }
        Error::SerdeUnknownVariant { variant, expected, .. } => {
            (format!("unknown value `{variant}`"), Some(suggest::allowed(variant, expected)))
        }
        Error::SerdeMissingField { field, .. } => (format!("missing key `{field}`"), None),
        Error::DuplicateMappingKey { key: Some(key), .. } => (format!("key `{key}` is given twice"), None),
        other => (explained(&other.to_string()), None),
    };
    Problem { file: file.to_owned(), line, column, message, suggestion }
}

const TOO_LARGE: &str = "it is too large or too deeply nested once its aliases are expanded";

/// Fragments of parser errors, and the messages shown to the user instead.
const PARSER: [(&str, &str); 15] = [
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
    ("unit enum variant", "this value has no settings: write its name alone"),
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
        assert_eq!(problem.suggestion.as_deref(), Some("did you mean `replicas`? allowed here: replicas"));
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
            (r#"{a: "\d", b: "\'"}"#, "not valid YAML: while parsing a quoted scalar, found unknown escape character"),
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
            ("{kind: List, items: null}", vec![]),
            ("{kind: AllowList, spec: {}}", vec!["AllowList"]),
        ] {
            let objects = parse_all("f.yaml", text).unwrap();
            let found: Vec<&str> = objects.iter().map(|object| object["kind"].as_str().unwrap()).collect();
            assert_eq!(found, kinds, "{text}");
        }
    }

    #[test]
    fn manifests_are_read_as_kubectl_reads_them() {
        for (text, expected) in [
            ("a: 1\nb: {c: 1, c: 2}\na: 3", r#"[{"a":3,"b":{"c":2}}]"#),
            ("a:\n  b: \"x\ny\n  z\"\n  c: 'x\n\n'", r#"[{"a":{"b":"x y z","c":"x\n"}}]"#),
            ("a: 'x'# one\nb: |# two\n  y\n", r#"[{"a":"x","b":"y\n"}]"#),
            ("a: [-f, -]\nb: {c: -}", r#"[{"a":["-f","-"],"b":{"c":"-"}}]"#),
            (r#"a: "\\'it\'s""#, r#"[{"a":"\\'it's"}]"#),
            ("a: {b: 1}\na: {c: 2}", r#"[{"a":{"c":2}}]"#),
            ("é: 123e4567\nb: [9e999, 1e3]", r#"[{"é":"123e4567","b":["9e999",1000.0]}]"#),
            ("\u{feff}{\"a\": 1}\n{\"a\": \"\\ud83d\\ude00\"}", r#"[{"a":1},{"a":"😀"}]"#),
        ] {
            let expected: Vec<Value> = serde_json::from_str(expected).unwrap();
            assert_eq!(parse_all("f.yaml", text).unwrap(), expected, "{text}");
        }
    }

    #[test]
    fn many_documents_and_many_aliases_of_one_anchor_are_read() {
        assert_eq!(parse_all("f.yaml", &"---\na: 1\n".repeat(2_000)).unwrap().len(), 2_000);
        assert!(parse_all("f.yaml", &format!("a: &a 1\nb: [{}]", "*a, ".repeat(500))).is_ok());
    }

    #[test]
    fn aliases_cannot_fill_the_memory() {
        let text = format!("a: &a {}\nb: [{}]", "x".repeat(100_000), "*a, ".repeat(2_000));
        assert_eq!(parse_all("f.yaml", &text).map(|_| ()).unwrap_err().message, TOO_LARGE);
    }
}
