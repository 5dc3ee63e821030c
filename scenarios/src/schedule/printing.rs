//! Writes a schedule as a contract has it, with one line for each fault.

use super::step::Step;
use gauntlet_core::duration::HumanDuration;
use gauntlet_proposal::flow;
use serde_json::{Value, json};

/// The key `experiments` with one entry.
pub fn print(name: &str, steps: &[Step]) -> String {
    let mut lines =
        vec!["experiments:".to_owned(), format!("  - name: {}", flow(&json!(name))), "    steps:".to_owned()];
    for step in steps {
        lines.push("      - faults:".to_owned());
        for timed in &step.faults {
            // The key of a fault without a target has no value, and must stay.
            let mut fault = json!(timed);
            fault.as_object_mut().into_iter().flat_map(|keys| keys.values_mut()).for_each(shorten);
            lines.push(format!("          - {}", flow(&fault)));
        }
        let mut keys = json!(step);
        shorten(&mut keys);
        let others = keys.as_object().into_iter().flatten().filter(|(key, _)| *key != "faults");
        lines.extend(others.map(|(key, value)| format!("        {key}: {}", flow(value))));
    }
    lines.join("\n") + "\n"
}

/// Removes empty values, and writes whole seconds as such.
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
    use crate::schedule::Schedule;
    use gauntlet_core::yaml;
    use std::collections::BTreeMap;

    #[test]
    fn a_schedule_is_printed_as_it_was_read() {
        let text = r#"experiments:
  - name: bad-day
    steps:
      - faults:
          - {cut-from-peers: {primary: db}, id: a, until: {new-primary: db}, atMost: "60s"}
          - {kill: [web, {same-pod: a}], after: {began: a}, plus: "1500ms"}
          - {dns-outage: null, for: "5s"}
          - {calls: {from: web, to: db, are: {lossy: "20%"}}}
          - {pause: {of: web}}
        meanwhile: [await-steady, {wait: "2s"}]
        services: [{name: web, errorsAtMost: "0.5%"}]
      - faults:
          - api-outage
        recoversWithin: "120s"
"#;
        let read: BTreeMap<String, Vec<Schedule>> = yaml::parse("schedule.yaml", text).unwrap();
        assert_eq!(print("bad-day", &read["experiments"][0].steps), text);
    }
}
