//! Streams of manifests, read as `kubectl` reads them.

use super::syntax::problem_in;
use gauntlet_findings::problem::Problem;
use serde_json::Value;
use serde_saphyr::{DuplicateKeyPolicy, Error};
use std::borrow::Cow;

/// Parses a stream of documents as `kubectl` does: numbers such as `0755` are octal, the last of two equal keys counts,
/// JSON objects need no separator, empty documents are skipped, and `List` objects are flattened.
///
/// # Errors
/// The first syntax error; or the documents are too large once their aliases are expanded.
pub fn parse_all(file: &str, text: &str) -> Result<Vec<Value>, Box<Problem>> {
    let text = text.trim_start_matches('\u{feff}');
    let json = || serde_json::Deserializer::from_str(text).into_iter().collect::<Result<Vec<Value>, _>>().ok();
    let documents = match text.trim_start().starts_with('{').then(json).flatten() {
        Some(documents) => documents,
        None => documents(text).map_err(|error| Box::new(problem_in(file, text, &error)))?,
    };
    Ok(documents.into_iter().filter(|document| !document.is_null()).flat_map(listed).collect())
}

fn documents(text: &str) -> Result<Vec<Value>, Error> {
    // The YAML library rejects some input that `kubectl` accepts. After such an error, the text is repaired and parsed
    // again. Each repair costs a full parse, so larger texts get fewer repairs.
    let repairs = ((32 << 20) / (text.len() + 1)).clamp(4, 1_000);
    let parsed = |text: &str| serde_saphyr::from_multiple_with_options(text, manifest_options());
    let mut result = parsed(text);
    let mut text = Cow::Borrowed(text);
    for _ in 0..repairs {
        let Some(repaired_text) = result.as_ref().err().and_then(|error| repaired(&text, error)) else { break };
        result = parsed(&repaired_text);
        text = Cow::Owned(repaired_text);
    }
    result
}

/// Returns the parser options for manifests. The library's default size limits suit a configuration file, so they are
/// raised to leave room for the CRDs of several large operators.
fn manifest_options() -> serde_saphyr::Options {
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

/// Rewrites the text at the position of this error, so that the YAML library reads it the way `kubectl` does.
fn repaired(text: &str, error: &Error) -> Option<String> {
    let error = error.without_snippet();
    let offset = usize::try_from(error.location()?.span().offset()).ok()?;
    let (before, after) = text.split_at(text.char_indices().nth(offset)?.0);
    let error_contains = |part: &str| error.to_string().contains(part);
    match error {
        // A commit id such as `123e4567` looks like a float that overflows. `kubectl` reads it as a string, so quote
        // it.
        Error::NonFiniteFloat { value, .. } if value.contains(|letter: char| letter.is_ascii_digit()) => {
            Some(format!("{before}'{value}'{}", after.strip_prefix(value.as_str())?))
        }
        // Indent the continuation line of a quoted string. This is harmless, because its leading blanks are not part of
        // the string.
        _ if error_contains("invalid indentation in multiline quoted") => Some(format!("{before}{:64}{after}", "")),
        _ if error_contains("comments must be separated") => Some(format!("{before} {after}")),
        // Quote a lone `-`, as in `[kubectl, apply, -f, -]`.
        _ if error_contains("plain scalar cannot start with '-'") => {
            Some(format!("{before}'-'{}", after.strip_prefix('-')?))
        }
        _ if error_contains("unknown escape character") => {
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
    let Some(kind) = kind else { return vec![document] };
    let is_empty = kind.is_empty() && document["items"].is_null();
    if !(document["items"].is_array() || is_empty) {
        return vec![document];
    }
    let version = document["apiVersion"].clone();
    let Value::Array(items) = document["items"].take() else { return vec![] };
    let with_inherited_type = |mut item: Value| {
        if let Some(object) = item.as_object_mut()
            && !kind.is_empty()
        {
            object.entry("kind").or_insert_with(|| kind.as_str().into());
            object.entry("apiVersion").or_insert_with(|| version.clone());
        }
        item
    };
    items.into_iter().map(with_inherited_type).flat_map(listed).collect()
}
