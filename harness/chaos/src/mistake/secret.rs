//! Mistakes in Secrets. The journal must not contain secret data, so the original values are saved in the Secret
//! itself, under backup keys.

use gauntlet_core::Error;
use serde_json::{Map, Value};

/// The prefix of the backup keys.
const KEPT: &str = "gauntlet-before.";

/// The patch of `data` that applies the mistake and saves the original values.
///
/// # Errors
/// The Secret lacks a key that the mistake changes.
pub fn with_values_kept(mistake: &Value, data: &Value) -> Result<Value, Error> {
    let mut patch = Map::new();
    for (key, wrong) in mistake.as_object().into_iter().flatten() {
        let Some(value) = data.get(key) else {
            return Err(Error::input(format!("the Secret has no key `{key}` that could be wrong")));
        };
        patch.insert(key.clone(), wrong.clone());
        patch.insert(format!("{KEPT}{key}"), value.clone());
    }
    Ok(patch.into())
}

/// The patch of `data` that restores the original values. Empty if none were saved.
pub fn with_values_back(data: &Value) -> Value {
    let kept = data.as_object().into_iter().flatten();
    let kept = kept.filter_map(|(key, value)| Some((key, key.strip_prefix(KEPT)?, value)));
    let patch: Map<String, Value> =
        kept.flat_map(|(key, name, value)| [(name.to_owned(), value.clone()), (key.clone(), Value::Null)]).collect();
    patch.into()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::mistake::patch::merged;
    use serde_json::json;

    #[test]
    fn a_secret_gets_its_values_back_from_itself() {
        let data = json!({"API_KEY": "a2V5", "OTHER": "eA=="});
        for mistake in [json!({"API_KEY": null}), json!({"API_KEY": "d3Jvbmc="})] {
            let wrong = merged(&data, &with_values_kept(&mistake, &data).unwrap());
            assert_eq!(wrong["API_KEY"], mistake["API_KEY"]);
            assert_eq!(merged(&wrong, &with_values_back(&wrong)), json!({"OTHER": "eA==", "API_KEY": "a2V5"}));
        }
        assert_eq!(with_values_back(&data), json!({}));
        assert!(with_values_kept(&json!({"NONE": null}), &data).is_err());
    }
}
