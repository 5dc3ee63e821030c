//! A YAML document as a tree with positions. Aliases and merge keys are resolved.

use serde::de::{MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer};
use serde_json::Value;
use serde_saphyr::{Span, Spanned};
use std::fmt;

/// A key or a value. Lines and columns are counted from 1.
pub(super) struct Node {
    pub line: u64,
    pub column: u64,
    pub content: Content,
}

pub(super) enum Content {
    Null,
    /// A scalar keeps both its value and its text, and the target type decides which is used: `1.10` is the number 1.1,
    /// but also the text of a version.
    Scalar {
        value: Value,
        text: String,
    },
    List(Vec<Node>),
    Map(Vec<(Node, Node)>),
}

impl Node {
    pub fn parse(source: &str) -> Result<Self, serde_saphyr::Error> {
        let source = source.trim_start_matches('\u{feff}');
        let letters: Vec<char> = source.chars().collect();
        serde_saphyr::from_str(source).map(|parsed| Self::new(parsed, &letters))
    }

    /// Parses a file into one node for each document.
    pub fn parse_each(source: &str) -> Result<Vec<Self>, serde_saphyr::Error> {
        let source = source.trim_start_matches('\u{feff}');
        let letters: Vec<char> = source.chars().collect();
        let documents: Vec<Spanned<Parsed>> = serde_saphyr::from_multiple(source)?;
        Ok(documents.into_iter().map(|parsed| Self::new(parsed, &letters)).collect())
    }

    fn new(parsed: Spanned<Parsed>, source: &[char]) -> Self {
        let child = |parsed| Self::new(parsed, source);
        let content = match parsed.value {
            Parsed::Scalar(Value::Null) => Content::Null,
            Parsed::Scalar(Value::String(text)) => Content::Scalar { value: text.as_str().into(), text },
            Parsed::Scalar(value) => Content::Scalar { value, text: excerpt(source, parsed.defined.span()) },
            Parsed::List(items) => Content::List(items.into_iter().map(child).collect()),
            Parsed::Map(entries) => {
                Content::Map(entries.into_iter().map(|(key, value)| (child(key), child(value))).collect())
            }
        };
        Self { line: parsed.referenced.line(), column: parsed.referenced.column(), content }
    }

    /// Creates a node for a number, without a position.
    pub fn from_number(number: u64) -> Self {
        Self { line: 0, column: 0, content: Content::Scalar { value: number.into(), text: number.to_string() } }
    }

    /// A scalar as it is written, without quotes.
    pub fn text(&self) -> Option<&str> {
        match &self.content {
            Content::Scalar { text, .. } => Some(text),
            _ => None,
        }
    }

    /// The items of a list. A key without a value counts as an empty list.
    pub fn items(&self) -> Option<&[Self]> {
        match &self.content {
            Content::List(items) => Some(items),
            Content::Null => Some(&[]),
            _ => None,
        }
    }

    /// The keys and values of a map. A key without a value counts as an empty map.
    pub fn entries(&self) -> Option<&[(Self, Self)]> {
        match &self.content {
            Content::Map(entries) => Some(entries),
            Content::Null => Some(&[]),
            _ => None,
        }
    }
}

fn excerpt(source: &[char], span: Span) -> String {
    source.iter().skip(span.offset() as usize).take(span.len() as usize).collect()
}

/// A node as the YAML library reports it, without the original text of numbers and booleans.
enum Parsed {
    Scalar(Value),
    List(Vec<Spanned<Parsed>>),
    Map(Vec<(Spanned<Parsed>, Spanned<Parsed>)>),
}

impl<'de> Deserialize<'de> for Parsed {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(ParsedVisitor)
    }
}

struct ParsedVisitor;

impl<'de> Visitor<'de> for ParsedVisitor {
    type Value = Parsed;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("any value")
    }

    fn visit_unit<E>(self) -> Result<Parsed, E> {
        Ok(Parsed::Scalar(Value::Null))
    }

    fn visit_bool<E>(self, value: bool) -> Result<Parsed, E> {
        Ok(Parsed::Scalar(value.into()))
    }

    fn visit_i64<E>(self, value: i64) -> Result<Parsed, E> {
        Ok(Parsed::Scalar(value.into()))
    }

    fn visit_u64<E>(self, value: u64) -> Result<Parsed, E> {
        Ok(Parsed::Scalar(value.into()))
    }

    fn visit_f64<E>(self, value: f64) -> Result<Parsed, E> {
        Ok(Parsed::Scalar(value.into()))
    }

    fn visit_str<E>(self, value: &str) -> Result<Parsed, E> {
        Ok(Parsed::Scalar(value.into()))
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Parsed, A::Error> {
        let mut items = Vec::new();
        while let Some(item) = list.next_element()? {
            items.push(item);
        }
        Ok(Parsed::List(items))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Parsed, A::Error> {
        let mut entries = Vec::new();
        while let Some(entry) = map.next_entry()? {
            entries.push(entry);
        }
        Ok(Parsed::Map(entries))
    }
}
