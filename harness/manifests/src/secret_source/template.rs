//! Evaluates the template from which an operator builds a Secret's values. Only plain references to other keys, such as
//! `{{ .password }}`, are resolved. This ensures that the password in a templated URL equals the password that the
//! server gets. A template that does anything else is treated as one unknown value.

use super::{Part, SecretSource, entries};
use crate::sops;
use std::collections::BTreeMap;

/// Template functions that leave alphanumeric text unchanged.
const WITHOUT_EFFECT: [&str; 3] = ["toString", "trim", "urlquery"];

/// The keys that the source's template defines, with their values. References in the template are resolved against the
/// keys that the source already has.
pub(super) fn keys(source: &SecretSource<'_>) -> BTreeMap<String, Vec<Part>> {
    let named = entries(&source.template["data"]).filter(|(key, _)| !key.contains("{{"));
    named
        .map(|(key, text)| {
            let parts = text.as_str().filter(|text| !sops::is_encrypted(text)).and_then(|text| parts(source, text));
            (key.clone(), parts.unwrap_or_else(|| vec![Part::hidden(source.name, key)]))
        })
        .collect()
}

fn parts(source: &SecretSource<'_>, mut text: &str) -> Option<Vec<Part>> {
    let mut parts = Vec::new();
    while let Some((before, rest)) = text.split_once("{{") {
        let (action, after) = rest.split_once("}}")?;
        let key = reference(action)?;
        parts.push(Part::Plain(before.to_owned()));
        parts.extend(source.keys.get(key).cloned().unwrap_or_else(|| vec![source.hidden(key)]));
        text = after;
    }
    parts.push(Part::Plain(text.to_owned()));
    parts.retain(|part| !matches!(part, Part::Plain(text) if text.is_empty()));
    Some(parts)
}

/// Returns the key that a template action refers to, if the action has the form `.key` or `index . "key"`.
fn reference(action: &str) -> Option<&str> {
    let mut pipeline = action.split('|').map(str::trim);
    let key = match pipeline.next()?.split_whitespace().collect::<Vec<&str>>()[..] {
        [field] => field.strip_prefix('.')?,
        ["index", ".", quoted] => quoted.strip_prefix('"')?.strip_suffix('"')?,
        _ => return None,
    };
    pipeline.all(|function| WITHOUT_EFFECT.contains(&function)).then_some(key)
}
