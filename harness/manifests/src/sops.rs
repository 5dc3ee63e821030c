//! Recognises values that SOPS has encrypted, and substitutes other values for them. SOPS leaves keys readable, so an
//! encrypted object keeps its structure. Nothing is decrypted.

use crate::bytes;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD as BASE64;
use regex::Regex;
use serde_json::Value;
use std::sync::LazyLock;

/// The advice that the user gets for an object for which [`is_unreadable`] is true.
pub const TO_READ: &str = "let SOPS encrypt only values (encrypted_regex: ^(data|stringData)$), or pipe in the \
    output of `sops decrypt` and name `-` as the input";

/// Whether a text contains a value that SOPS has encrypted. The text may be a single value or a whole file.
pub fn is_encrypted(text: &str) -> bool {
    static VALUE: LazyLock<Regex> =
        LazyLock::new(|| Regex::new(r"ENC\[AES256_GCM,data:[^,\]]*,iv:[^\]]*\]").expect("the pattern is valid"));
    text.contains("ENC[") && VALUE.is_match(text)
}

/// Whether an object contains an encrypted value. Values in base64, as kustomize's generators write them, are detected
/// too.
pub fn has_ciphertext(object: &Value) -> bool {
    let mut encoded = base64_field(object).and_then(|field| object[field].as_object()).into_iter().flatten();
    contains_encrypted(object) || encoded.any(|(_, value)| is_ciphertext(value))
}

/// Whether SOPS encrypted fields for which [`with_values`] has no substitute, such as `spec.replicas`.
pub fn is_unreadable(object: &Value) -> bool {
    has_ciphertext(object) && has_ciphertext(&with_values(object, &|_| String::new()))
}

/// A copy of the object without SOPS metadata. Each encrypted variable, annotation, and entry of a Secret or ConfigMap
/// is replaced by `value(name)`. Other fields stay encrypted.
pub fn with_values(object: &Value, value: &dyn Fn(&str) -> String) -> Value {
    let mut plain = object.clone();
    let Some(fields) = plain.as_object_mut().filter(|_| has_ciphertext(object)) else { return plain };
    fields.remove("sops");
    if let Some(encoded) = base64_field(object) {
        fields.retain(|field, content| field != "type" || !contains_encrypted(content));
        for field in ["data", "stringData", "binaryData"] {
            let Some(entries) = fields.get_mut(field).and_then(Value::as_object_mut) else { continue };
            entries.retain(|key, _| !is_metadata(key));
            for (key, entry) in entries.iter_mut().filter(|(_, entry)| is_ciphertext(entry)) {
                *entry = if field == encoded { BASE64.encode(value(key)) } else { value(key) }.into();
            }
        }
    }
    replace_settings(&mut plain, value);
    plain
}

/// Whether this key is metadata that SOPS adds to an encrypted `.env` file, such as `sops_version`.
pub(super) fn is_metadata(key: &str) -> bool {
    key.starts_with("sops_")
}

/// Whether an entry of a Secret or a ConfigMap is encrypted.
pub(super) fn is_ciphertext(entry: &Value) -> bool {
    let is_inside = |text| bytes::decode(text).is_ok_and(|bytes| is_encrypted(&String::from_utf8_lossy(&bytes)));
    entry.as_str().is_some_and(|text| is_encrypted(text) || is_inside(text))
}

fn base64_field(object: &Value) -> Option<&'static str> {
    match object["kind"].as_str()? {
        "Secret" => Some("data"),
        "ConfigMap" => Some("binaryData"),
        _ => None,
    }
}

fn contains_encrypted(value: &Value) -> bool {
    super::nested(value).filter_map(Value::as_str).any(is_encrypted)
}

fn replace_settings(within: &mut Value, value: &dyn Fn(&str) -> String) {
    let annotations = within.get_mut("annotations").and_then(Value::as_object_mut).into_iter().flatten();
    annotations.filter(|(_, text)| contains_encrypted(text)).for_each(|(name, text)| *text = value(name).into());
    let variables = within.get_mut("env").and_then(Value::as_array_mut).into_iter().flatten();
    for variable in variables.filter(|variable| contains_encrypted(&variable["value"])) {
        variable["value"] = value(variable["name"].as_str().unwrap_or_default()).into();
    }
    match within {
        Value::Array(items) => items.iter_mut().for_each(|item| replace_settings(item, value)),
        Value::Object(fields) => fields.values_mut().for_each(|field| replace_settings(field, value)),
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    const HIDDEN: &str = "ENC[AES256_GCM,data:YQ==,iv:Yg==,tag:Yw==,type:str]";

    #[test]
    fn only_encrypted_values_are_replaced() {
        let file = BASE64.encode(format!("token: {HIDDEN}\n"));
        let pod = |value: &str| json!({"spec": {"containers": [{"env": [{"name": "a", "value": value}]}]}});
        let script = json!({"kind": "ConfigMap", "data": {"sops_check": "grep -F 'ENC[AES256_GCM,' $1"}});
        for (object, expected) in [
            (
                json!({"kind": "Secret", "type": HIDDEN, "stringData": {"a": HIDDEN, "b": "c"}, "sops": {}}),
                json!({"kind": "Secret", "stringData": {"a": "a", "b": "c"}}),
            ),
            (
                json!({"kind": "Secret", "data": {"a": file, "sops_version": "Mw=="}}),
                json!({"kind": "Secret", "data": {"a": "YQ=="}}),
            ),
            (pod(HIDDEN), pod("a")),
            (script.clone(), script),
        ] {
            assert_eq!(with_values(&object, &str::to_owned), expected);
            assert!(!is_unreadable(&object), "{object}");
        }
    }

    #[test]
    fn an_object_with_other_encrypted_fields_is_unreadable() {
        assert!(is_unreadable(&json!({"kind": "Deployment", "spec": {"replicas": HIDDEN}})));
    }
}
