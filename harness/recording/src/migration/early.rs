//! Converts early schema 3 to the current format. Types that occur in many places, such as checks and findings, are
//! recognised by their fields.

use super::command;
use super::renames::{self, Table, renamed};
use gauntlet_findings::finding::Finding;
use serde_json::{Value, json};
use std::borrow::Cow;

/// Whether an event has a name that only early schema 3 has. The first event of every such run lists the built-in
/// checks.
pub fn is_early(event: &Value) -> bool {
    let is_old = |table: Table, name: &Value| table.iter().any(|(old, _)| name == old);
    let has_old_outcome = |result: &Value| is_old(renames::OUTCOMES, &result["outcome"]);
    items(&event["promises"]).any(|promise| is_old(renames::BUILT_IN_CHECKS, &promise["id"]))
        || event["verdict"]["held"].is_number()
        || items(&event["observations"]["checks"]).any(has_old_outcome)
        || has_old_outcome(&event["result"])
}

/// Converts all events of a run.
pub fn events(events: &mut [Value]) {
    let results = events.iter().flat_map(|event| items(&event["observations"]["checks"]));
    let checked: Vec<Value> = results.map(|result| result["promise"].clone()).collect();
    for event in events {
        match event["event"].as_str().unwrap_or_default() {
            "run-started" => header(event, &checked),
            "scenario-finished" => scenario(event),
            "diagnostics-collected" => at(event, "/file", |file| rename_field(file, "cut", "truncated")),
            "baseline-compared" => *event = comparison_as_note(event),
            _ => {}
        }
        at(event, "/stage", |stage| rename(stage, &[("packages", "start")]));
        at(event, "/fault", fault_id);
        at(event, "/verdict", |verdict| rename_field(verdict, "held", "checks"));
        shared_types(event);
    }
}

/// `checked` has the promises of the run's results.
fn header(header: &mut Value, checked: &[Value]) {
    rename_field(header, "stand_ins", "stubs");
    rename_field(header, "accepted", "expected_failures");
    for place in ["/rerun", "/options", "/part_of/command"] {
        at(header, place, convert_command);
    }
    each(header, "/expected_failures", |failure| {
        at(failure, "/promise", |promise| rename(promise, renames::BUILT_IN_CHECKS));
        at(failure, "/check", |check| rename(check, renames::CHECKS));
        if let Some(Value::String(until)) = take(failure, "until") {
            at(failure, "/reason", |reason| rewrite(reason, |reason| format!("{reason} (until {until})")));
        }
    });
    each(header, "/promises", |promise| {
        at(promise, "/id", |id| rename(id, renames::BUILT_IN_CHECKS));
        rename_field(promise, "judged_by", "checked_by");
        rename_field(promise, "judged_in", "checked_by_system");
    });
    // Every run listed all built-in checks. One that no longer exists would be taken for a promise of the contract.
    if let Some(Value::Array(promises)) = header.get_mut("promises") {
        let is_removed = |id: &Value| renames::REMOVED_BUILT_IN_CHECKS.iter().any(|removed| id == removed);
        promises.retain(|promise| !is_removed(&promise["id"]) || checked.contains(&promise["id"]));
    }
}

fn scenario(finished: &mut Value) {
    at(finished, "/rerun", convert_command);
    each(finished, "/verdict/reasons", |reason| at(reason, "/fault", fault_id));
    let Some(observations) = finished.get_mut("observations") else { return };
    each(observations, "/faults", |fault| {
        at(fault, "/id", fault_id);
        at(fault, "/interval/kind", |kind| rename(kind, renames::FAULTS));
    });
    each(observations, "/coverage", |coverage| {
        each(coverage, "/faults", |kind| rename(kind, renames::FAULTS));
        for list in ["/programs", "/gaps"] {
            each(coverage, list, |name| rename(name, &[("stand-in", "stub")]));
        }
    });
    each(observations, "/searched/exposure", |exposure| {
        let rename_faults = |counts: &mut Value| {
            renames::FAULTS_OF_EXPERIMENTS.iter().for_each(|(old, new)| rename_field(counts, old, new));
        };
        at(exposure, "/kinds", rename_faults);
        at(exposure, "/pairs", rename_faults);
        each(exposure, "/pairs", rename_faults);
    });
    at(observations, "/lacking", |capability| rename(capability, renames::CAPABILITIES));
    if is_removed_capability(&observations["lacking"]) {
        observations["inapplicable"] = lacks("the cluster", &observations["lacking"], &Value::Null);
        take(observations, "lacking");
    }
}

/// Runs are no longer compared while they run, so only a summary of the comparison is kept.
fn comparison_as_note(event: &Value) -> Value {
    let regressed = items(&event["metrics"]).filter(|metric| metric["change"] == "regressed");
    let regressed: Vec<String> =
        regressed.map(|metric| format!("{} of {}", text(&metric["metric"]), text(&metric["scenario"]))).collect();
    let regressed = if regressed.is_empty() { "nothing".to_owned() } else { regressed.join(", ") };
    let note = format!("compared with the run {}; regressed: {regressed}", text(&event["baseline"]));
    json!({"schema": event["schema"], "at_ms": event["at_ms"], "event": "note", "text": note})
}

/// Converts the checks, findings, metrics and reasons for skips at any depth.
fn shared_types(value: &mut Value) {
    let has = |value: &Value, fields: &[&str]| fields.iter().all(|field| value.get(field).is_some());
    if has(value, &["code", "values", "message"]) {
        finding(value);
    } else if has(value, &["id", "promise", "title"]) {
        check(value);
    } else if has(value, &["from", "to", "port"]) {
        // A cell of the network matrix.
        at(value, "/outcome", |outcome| rename(outcome, renames::OUTCOMES));
        at(value, "/outcome", |outcome| rename(outcome, &[("unconfirmed", "skipped")]));
    } else if has(value, &["id", "value", "unit"]) {
        rename(&mut value["id"], renames::METRICS);
    } else if has(value, &["kind"]) {
        tagged(value);
    }
    at(value, "/subject/kind", |kind| rename(kind, &[("shard", "store")]));
    children(value).for_each(shared_types);
}

fn finding(finding: &mut Value) {
    at(finding, "/code", |code| rename(code, renames::FINDINGS));
    for (old, new, codes) in renames::VALUES {
        if codes.contains(&text(&finding["code"])) {
            at(finding, "/values", |values| rename_field(values, old, new));
        }
    }
}

/// Converts a check, and its result if it has one.
fn check(check: &mut Value) {
    let with_new_name = |id: &str| match id.rsplit_once('/') {
        Some((scenario, name)) => format!("{scenario}/{}", renamed(renames::CHECKS, name)),
        None => id.to_owned(),
    };
    rewrite(&mut check["id"], with_new_name);
    rename(&mut check["promise"], renames::BUILT_IN_CHECKS);
    for place in ["/outcome", "/unconfirmed_outcome"] {
        at(check, place, |outcome| rename(outcome, renames::OUTCOMES));
    }
    if text(&check["outcome"]) == "unconfirmed" {
        let seen = text(&check["unconfirmed_outcome"]);
        check["outcome"] = if ["failed", "warning"].contains(&seen) { "warning" } else { "skipped" }.into();
    }
}

/// Converts the variants of enums that are tagged with `kind`.
fn tagged(value: &mut Value) {
    match value["kind"].as_str().unwrap_or_default() {
        "volume-in-use" => rename_field(value, "claim", "pvc"),
        "not-judged" => value["kind"] = "all-checks-skipped".into(),
        "disabled" => {
            let names: Vec<&str> = items(&value["expectations"]).map(text).collect();
            *value = skipped(vec![json!(Finding::quote(format!("its checks were disabled: {}", names.join(", "))))]);
        }
        "unsuited" | "missing-capabilities" => missing_capabilities(value),
        _ => rename(&mut value["kind"], renames::SITUATIONS),
    }
}

/// A skip that names a capability that no longer exists keeps its reasons as text.
fn missing_capabilities(reason: &mut Value) {
    let rename_capability = |lack: &mut Value| at(lack, "/capability", |name| rename(name, renames::CAPABILITIES));
    rename_capability(reason);
    each(reason, "/capabilities", rename_capability);
    let missing: Vec<&Value> = match reason.get("capabilities") {
        Some(list) => items(list).collect(),
        None => vec![&*reason],
    };
    if missing.iter().any(|lack| is_removed_capability(&lack["capability"])) {
        let who = reason.get("provider").and_then(Value::as_str).unwrap_or("the cluster");
        *reason = skipped(missing.iter().map(|lack| lacks(who, &lack["capability"], &lack["message"])).collect());
    }
}

fn is_removed_capability(capability: &Value) -> bool {
    renames::REMOVED_CAPABILITIES.contains(&text(capability))
}

fn lacks(who: &str, capability: &Value, message: &Value) -> Value {
    let why = message.as_str().map(|message| format!(": {message}")).unwrap_or_default();
    json!(Finding::quote(format!("{who} lacks the capability {}{why}", text(capability))))
}

fn skipped(reasons: Vec<Value>) -> Value {
    json!({"kind": "all-checks-skipped", "reasons": reasons})
}

fn fault_id(id: &mut Value) {
    rewrite(id, |id| match id.rsplit_once('-') {
        Some((kind, number)) => format!("{}-{number}", renamed(renames::FAULTS, kind)),
        None => id.to_owned(),
    });
}

fn convert_command(recorded: &mut Value) {
    rewrite(recorded, command::converted);
}

/// Converts the input of a check: an object whose one key is the kind of the input.
pub fn input(mut input: Value) -> Option<Value> {
    // The application's own tables were allowed to change, and today every table of a dataset must be the same.
    let dumps = items(&input["dataset"]["read"]["compared"]["tables"]);
    if dumps.flat_map(|dump| items(&dump["relations"])).any(|relation| relation["in_dataset"] == false) {
        return None;
    }
    rename_field(&mut input, "cuts", "interruptions");
    at(&mut input, "/writes", |writes| rename_field(writes, "tolerated", "allowance_windows"));
    children(&mut input).for_each(|fields| rename_field(fields, "excused", "tolerated"));
    at(&mut input, "/drain/result/blocked", |blocked| rename_field(blocked, "budget", "pdb"));
    at(&mut input, "/control", |control| {
        let Some(stream) = take(control, "stream") else { return };
        each(control, "/clients", |client| {
            if let Value::Object(client) = client {
                client.insert("stream".to_owned(), stream.clone());
            }
        });
    });
    each(&mut input, "/judgement/faults", |fault| at(fault, "/kind", |kind| rename(kind, renames::FAULTS)));
    each(&mut input, "/judgement/demands", |demand| {
        children(demand).for_each(|limit| rename_field(limit, "excusable", "tolerable"));
    });
    shared_types(&mut input);
    Some(input)
}

/// Converts one line of a history, with its line break.
pub fn history_line(line: &str) -> Cow<'_, str> {
    // Histories are long, so only the few lines that may need it are parsed.
    if !line.contains(r#""cut""#) {
        return line.into();
    }
    let Ok(mut entry) = serde_json::from_str::<Value>(line) else { return line.into() };
    at(&mut entry, "/reply/type", |reply| rename(reply, &[("cut", "interrupted")]));
    format!("{entry}\n").into()
}

fn text(value: &Value) -> &str {
    value.as_str().unwrap_or_default()
}

/// The items of a list, or the values of an object.
fn items(value: &Value) -> impl Iterator<Item = &Value> {
    value.as_array().into_iter().flatten().chain(value.as_object().into_iter().flat_map(|fields| fields.values()))
}

fn children(value: &mut Value) -> Box<dyn Iterator<Item = &mut Value> + '_> {
    match value {
        Value::Array(list) => Box::new(list.iter_mut()),
        Value::Object(fields) => Box::new(fields.values_mut()),
        _ => Box::new(std::iter::empty()),
    }
}

/// Changes the value at a JSON pointer, if there is one.
fn at(value: &mut Value, pointer: &str, change: impl FnOnce(&mut Value)) {
    if let Some(value) = value.pointer_mut(pointer) {
        change(value);
    }
}

/// Changes each of the [`children`] of the value at a JSON pointer.
fn each(value: &mut Value, pointer: &str, change: impl FnMut(&mut Value)) {
    at(value, pointer, |parent| children(parent).for_each(change));
}

fn take(object: &mut Value, field: &str) -> Option<Value> {
    object.as_object_mut()?.shift_remove(field)
}

fn rename_field(object: &mut Value, old: &str, new: &str) {
    if let Some(value) = take(object, old) {
        object[new] = value;
    }
}

fn rename(name: &mut Value, table: Table) {
    rewrite(name, |name| renamed(table, name).to_owned());
}

fn rewrite(value: &mut Value, change: impl FnOnce(&str) -> String) {
    if let Value::String(string) = value {
        *string = change(string);
    }
}
