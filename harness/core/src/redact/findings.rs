//! Redacts findings. The fixed wording of a finding's message often looks like a secret, as in
//! `API token of web: mounted`, and must not be redacted. The secret patterns are therefore applied to the values from
//! which the message was built. They are applied to the message itself only if one of those values contains a secret.

use serde_json::{Map, Value};

type Redact<'a> = &'a dyn Fn(&str) -> String;

/// Redacts every string with `redact_all`, except in findings. A finding's code is never changed. If a finding's values
/// contain no secret, its message and summary are only redacted with `redact_known`.
pub fn each_string(value: &mut Value, redact_known: Redact<'_>, redact_all: Redact<'_>) {
    match value {
        Value::String(text) => *text = redact_all(text),
        Value::Array(items) => items.iter_mut().for_each(|item| each_string(item, redact_known, redact_all)),
        Value::Object(fields) if ["code", "values", "message"].iter().all(|key| fields.contains_key(*key)) => {
            finding(fields, redact_known, redact_all);
        }
        Value::Object(fields) => fields.values_mut().for_each(|field| each_string(field, redact_known, redact_all)),
        _ => {}
    }
}

fn finding(fields: &mut Map<String, Value>, redact_known: Redact<'_>, redact_all: Redact<'_>) {
    let original = fields["values"].clone();
    each_string(&mut fields["values"], redact_known, redact_all);
    let changed = changes(&original, &fields["values"]);
    for key in ["message", "summary"] {
        let Some(Value::String(sentence)) = fields.get_mut(key) else { continue };
        // Some patterns match only at the start or the end of a text, so they would miss a value in the middle of the
        // sentence. Replace each changed value with its redacted form first.
        let replaced =
            changed.iter().fold(sentence.clone(), |text, (before, after)| text.replace(before.trim(), after.trim()));
        *sentence = if changed.is_empty() { redact_known(&replaced) } else { redact_all(&replaced) };
    }
}

/// The strings that differ between two values of the same shape.
fn changes(before: &Value, after: &Value) -> Vec<(String, String)> {
    match (before, after) {
        (Value::String(before), Value::String(after)) if before != after => vec![(before.clone(), after.clone())],
        (Value::Array(before), Value::Array(after)) => {
            before.iter().zip(after).flat_map(|(a, b)| changes(a, b)).collect()
        }
        (Value::Object(before), Value::Object(after)) => {
            before.values().zip(after.values()).flat_map(|(a, b)| changes(a, b)).collect()
        }
        _ => vec![],
    }
}

#[cfg(test)]
mod tests {
    use crate::finding::{ExternalCause, Finding, RequestFailed};
    use crate::property::{Compared, PropertyDifference};
    use crate::{Event, Record, Redactor};
    use serde_json::json;

    fn redacted(remark: impl Into<Finding>) -> String {
        let redactor = Redactor::default();
        redactor.learn([
            &json!({"kind": "Secret", "metadata": {"name": "db"}, "stringData": {"password": "correct-horse"}}),
        ]);
        redactor.record(&Record::new(0, Event::Remark { remark: remark.into() })).unwrap().to_line().unwrap()
    }

    #[test]
    fn a_secret_in_a_value_is_in_neither_the_message_nor_the_summary() {
        for (message, secret) in
            [("wrong: correct-horse", "correct-horse"), ("password=battery-staple", "battery-staple")]
        {
            let finding = Finding::from(RequestFailed { url: "http://web/".into(), message: message.into() });
            let inconclusive = ExternalCause { cause: Finding::quote("busy"), seen: finding.clone() };
            for line in [redacted(finding.summarized(message)), redacted(inconclusive)] {
                assert!(!line.contains(secret) && line.contains("REDACTED"), "{line}");
            }
        }
    }

    #[test]
    fn wording_that_looks_like_a_secret_is_kept() {
        let differences = vec![PropertyDifference::new("password", "a reference to a Secret", "plain-text")];
        let line = redacted(Compared { properties: vec![], differences });
        assert!(line.contains("password: plain-text, promised a reference to a Secret"), "{line}");
    }
}
