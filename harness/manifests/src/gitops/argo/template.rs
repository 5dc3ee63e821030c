//! Fills in the placeholders of an ApplicationSet's template. A Go template expression is understood only if it just
//! names a parameter.

use crate::gitops::resolution::NotRead;
use crate::gitops::shape::{map_texts, text};
use serde_json::Value;
use std::collections::BTreeMap;

/// The values for one Application, by their dotted names.
pub type Parameters = BTreeMap<String, String>;

/// Flattens a value into parameters with dotted names. With the prefix `values`, `{a: {b: 1}}` gives `values.a.b`.
pub fn parameters(prefix: &str, value: &Value) -> Parameters {
    let below = |key: &str, value| parameters(format!("{prefix}.{key}").trim_start_matches('.'), value);
    match value {
        Value::Object(entries) => entries.iter().flat_map(|(key, value)| below(key, value)).collect(),
        Value::Array(items) => items.iter().enumerate().flat_map(|(n, item)| below(&n.to_string(), item)).collect(),
        Value::Null => Parameters::new(),
        scalar => Parameters::from([(prefix.to_owned(), text(scalar))]),
    }
}

/// A copy of the template in which each placeholder is replaced by its parameter's value.
pub fn filled(template: &Value, parameters: &Parameters) -> Result<Value, NotRead> {
    map_texts(template, &mut |mut rest| {
        let mut result = String::new();
        while let Some((before, (inner, after))) =
            rest.split_once("{{").and_then(|(before, after)| Some((before, after.split_once("}}")?)))
        {
            let unknown = || NotRead::unavailable(format!("the template {{{{{inner}}}}} is not understood"));
            result.push_str(before);
            result.push_str(parameters.get(&name(inner)).ok_or_else(unknown)?);
            rest = after;
        }
        Ok((result + rest).into())
    })
}

/// The dotted name in `a.b`, `.a.b` or `index .a "b"`.
fn name(placeholder: &str) -> String {
    let name = match placeholder.split_whitespace().collect::<Vec<&str>>()[..] {
        ["index", name, key] => format!("{name}.{}", key.trim_matches('"')),
        _ => placeholder.trim().to_owned(),
    };
    name.trim_start_matches('.').to_owned()
}
