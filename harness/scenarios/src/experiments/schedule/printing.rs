//! Writes an experiment as a file, with one line for each fault and each action.

use super::{Action, Clients, Impact, Needs, Schedule};
use gauntlet_findings::built_in_check::PASSES_OWN_TESTS;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_model::proposal::flow;
use gauntlet_recording::Redactor;
use serde_json::{Value, json};

/// The experiment as YAML, with the secrets in the objects of its actions redacted.
pub fn print(entry: &Schedule, redactor: &Redactor) -> String {
    let mut lines = vec![format!("name: {}", flow(&json!(entry.name)))];
    let mut keys = json!({
        "description": entry.description,
        "forEach": entry.for_each,
        "promise": (entry.promise.value != PASSES_OWN_TESTS.id).then_some(&entry.promise),
        "atStart": entry.at_start.then_some(true),
        "needs": (entry.needs != Needs::default()).then_some(&entry.needs),
        "impact": (entry.impact != Impact::default()).then_some(entry.impact),
        "clients": (entry.clients != Clients::default()).then_some(&entry.clients),
        "before": entry.before,
        "checks": entry.checks,
        "services": entry.services,
    });
    shorten(&mut keys);
    lines.extend(keys.as_object().into_iter().flatten().map(|(key, value)| format!("{key}: {}", flow(value))));
    lines.push("steps:".to_owned());
    for step in &entry.steps {
        if let Some(action) = step.action() {
            lines.push(format!("  - {}", flow(&step.with_checks(written(action, redactor)))));
            continue;
        }
        lines.push("  - faults:".to_owned());
        for timed in &step.faults {
            // Shorten only the values. A fault without a target is written as `dns-outage: null`, and shortening the
            // whole entry would remove that key.
            let mut fault = json!(timed);
            fault.as_object_mut().into_iter().flat_map(|keys| keys.values_mut()).for_each(shorten);
            lines.push(format!("      - {}", flow(&fault)));
        }
        let mut keys = json!(step);
        shorten(&mut keys);
        if !step.meanwhile.is_empty() {
            keys["meanwhile"] = step.meanwhile.iter().map(|action| written(action, redactor)).collect();
        }
        let others = keys.as_object().into_iter().flatten().filter(|(key, _)| *key != "faults");
        lines.extend(others.map(|(key, value)| format!("    {key}: {}", flow(value))));
    }
    lines.join("\n") + "\n"
}

/// An action as it is written in a file. Objects, bodies and expectations keep their empty values, which are meaningful
/// there.
fn written(action: &Action, redactor: &Redactor) -> Value {
    let mut action = action.clone();
    let objects: Value = action.objects().iter().map(|object| redactor.object(object.clone())).collect();
    if let Some((resource, _)) = action.source_mut() {
        *resource = objects;
    }
    let mut written = json!(action);
    for settings in written.as_object_mut().into_iter().flat_map(|keys| keys.values_mut()) {
        let Some(keys) = settings.as_object_mut() else {
            shorten(settings);
            continue;
        };
        keys.retain(|_, value| !value.is_null());
        for (key, value) in keys {
            match (key.as_str(), value) {
                ("expect", Value::Object(expected)) => expected.retain(|_, value| !value.is_null()),
                ("timeout" | "throughout" | "within", time) => shorten(time),
                _ => {}
            }
        }
    }
    written
}

/// Removes empty values, and writes durations in seconds where possible: `5000ms` becomes `5s`.
fn shorten(value: &mut Value) {
    match value {
        Value::Object(keys) => {
            keys.retain(|_, value| !value.is_null() && *value != json!([]));
            keys.values_mut().for_each(shorten);
        }
        Value::Array(items) => items.iter_mut().for_each(shorten),
        Value::String(text) if text.ends_with("000ms") => {
            if let Some(time) = HumanDuration::parse(text) {
                *text = format!("{}s", time.0.as_secs());
            }
        }
        _ => {}
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_manifests::yaml;

    #[test]
    fn a_schedule_is_printed_as_it_was_read() {
        let text = r#"name: bad-day
atStart: true
steps:
  - faults:
      - {partition-from-peers: {primary: db}, id: a, until: {new-primary: db}, atMost: "60s"}
      - {kill: [web, {same-pod: a}], after: {began: a}, plus: "1500ms"}
      - {dns-outage: null, for: "5s"}
      - {calls: {from: web, to: db, are: {lossy: "20%"}}}
      - {pause: {of: web}}
    meanwhile: [await-steady, {wait: "2s"}]
    services: [{name: web, errorsAtMost: "0.5%"}]
  - faults:
      - api-outage
    recoversWithin: "120s"
  - {patch: {resource: [{kind: ConfigMap, metadata: {name: web}, data: {url: null}}]}}
  - {exec: {in: web, command: [ls], expect: {stdout: ""}, timeout: "5s"}}
  - await-steady
  - {await-steady: null, checks: [one-primary]}
"#;
        let read: Schedule = yaml::parse("schedule.yaml", text).unwrap();
        assert_eq!(print(&read, &Redactor::default()), text);
    }
}
