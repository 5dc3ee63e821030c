//! Redacts findings. The fixed wording of a finding's message often looks like a secret, as in
//! `API token of web: mounted`, and must not be redacted. The secret patterns are therefore applied to the values from
//! which the message was built. They are applied to the message itself only if one of those values contains a secret.

use serde_json::{Map, Value};

type Redact<'a> = &'a dyn Fn(&str) -> String;

/// The fields of events that hold only names, paths and Gauntlet's own wording. A setting may have any word as its
/// value, and must not take that word out of these.
const OWN_FIELDS: [&str; 19] = [
    "after",
    "command",
    "diagnostics",
    "during",
    "event",
    "failure",
    "fault",
    "id",
    "kind",
    "logs",
    "options",
    "path",
    "promise",
    "promises",
    "rerun",
    "scenario",
    "scenarios",
    "summary",
    "title",
];

/// Three ways to redact a string, of which each finds more than the one before.
pub struct Redactions<'a> {
    /// Finds the values of secrets.
    pub secrets: Redact<'a>,
    /// Also finds text that looks like a secret.
    pub patterns: Redact<'a>,
    /// Also finds the values of settings.
    pub all: Redact<'a>,
}

/// Redacts every string of an event. A finding's code is never changed. If a finding's values contain no secret, its
/// message and summary lose only the values of secrets.
pub fn each_string(value: &mut Value, redact: &Redactions<'_>) {
    match value {
        Value::String(text) => *text = (redact.all)(text),
        Value::Array(items) => items.iter_mut().for_each(|item| each_string(item, redact)),
        Value::Object(fields) if ["code", "values", "message"].iter().all(|key| fields.contains_key(*key)) => {
            finding(fields, redact);
        }
        Value::Object(fields) => {
            let own = Redactions { all: redact.patterns, ..*redact };
            for (name, field) in fields {
                each_string(field, if OWN_FIELDS.contains(&name.as_str()) { &own } else { redact });
            }
        }
        _ => {}
    }
}

fn finding(fields: &mut Map<String, Value>, redact: &Redactions<'_>) {
    let original = fields["values"].clone();
    // The names of values are not those of fields: a value named `command` is the user's.
    let values = fields["values"].as_object_mut().into_iter().flat_map(|values| values.values_mut());
    values.for_each(|value| each_string(value, redact));
    let changed = changes(&original, &fields["values"]);
    for key in ["message", "summary"] {
        let Some(Value::String(sentence)) = fields.get_mut(key) else { continue };
        // Some patterns match only at the start or the end of a text, so they would miss a value in the middle of the
        // sentence. Replace each changed value with its redacted form first.
        let replaced =
            changed.iter().fold(sentence.clone(), |text, (before, after)| text.replace(before.trim(), after.trim()));
        *sentence = if changed.is_empty() { (redact.secrets)(&replaced) } else { (redact.all)(&replaced) };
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
    use crate::property::{Compared, PropertyDifference};
    use crate::{Event, Record, Redactor};
    use gauntlet_findings::finding::{ExternalCause, Finding, RequestFailed};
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
