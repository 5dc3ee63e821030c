//! Validates the HTTP request templates under `records` and `pipelines`. Reports templates that cannot be sent, and
//! templates with which a client could not verify anything, such as a `write` without `{value}`.

use super::Validation;
use crate::contract::objective::Pipeline;
use crate::contract::records::{Records, VISIBLE_AT_THE_LATEST, WRITES_PER_SECOND};
use crate::contract::request::{Request, no_value, placeholders};
use gauntlet_manifests::yaml::Located;
use std::collections::BTreeSet;

/// The placeholders whose values Gauntlet's clients fill in. A contract cannot define placeholders with these names.
const SUPPLIED: [&str; 5] = ["client", "id", "page", "previous", "value"];

pub(super) fn check(validation: &mut Validation<'_>) {
    let contract = validation.contract;
    contract.pipelines.iter().for_each(|entry| pipeline(validation, entry));
    for entry in &contract.records {
        let known = preparation(validation, entry);
        templates(validation, entry, &known);
        changes(validation, entry, &known);
        limits(validation, entry);
    }
}

/// The `known` placeholders together with `more`.
fn with(known: &BTreeSet<String>, more: &[&str]) -> BTreeSet<String> {
    known.iter().cloned().chain(more.iter().map(|name| (*name).to_owned())).collect()
}

/// Validates one request template. `known` holds the placeholders that have a value. Some keys, such as `id` and
/// `save`, make sense only in certain requests, and `allowed` lists those that this request may set.
fn request(validation: &mut Validation<'_>, request: &Located<Request>, known: &BTreeSet<String>, allowed: &[&str]) {
    request.problems(known).into_iter().for_each(|problem| validation.add(request, problem));
    let keys = [
        ("id", request.id.is_some()),
        ("value", request.value.value.is_some()),
        ("missing", !request.missing.is_empty()),
        ("save", !request.save.is_empty()),
        ("login", request.login),
    ];
    for (key, _) in keys.into_iter().filter(|(key, is_set)| *is_set && !allowed.contains(key)) {
        validation.add(request, format!("`{key}` has no meaning in this request"));
    }
}

fn pipeline(validation: &mut Validation<'_>, pipeline: &Pipeline) {
    let known = with(&BTreeSet::new(), &["id"]);
    request(validation, &pipeline.submit, &with(&known, &["value"]), &["id"]);
    request(validation, &pipeline.status, &known, &["value", "missing"]);
    if !pipeline.status.placeholders().contains("id") {
        validation.add(&pipeline.status, "`status` must contain {id}, where the id of the job goes");
    }
    if pipeline.status.value.value.is_none() {
        validation.add(&pipeline.status, "`status` needs `value`, where the response has the state of the job");
    }
    if pipeline.submit.id.is_none() && !pipeline.submit.placeholders().contains("id") {
        validation.add(&pipeline.submit, "`submit` needs `id`, where the response has it, or must contain {id}");
    }
}

/// Validates the `prepare` steps, and returns the placeholders that have a value after the last step.
fn preparation(validation: &mut Validation<'_>, records: &Records) -> BTreeSet<String> {
    let mut known: BTreeSet<String> = records.secrets.keys().cloned().chain(["client".to_owned()]).collect();
    for step in &records.prepare {
        request(validation, step, &known, &["save", "login"]);
        known.extend(step.save.keys().cloned());
    }
    let saved = records.prepare.iter().chain([&records.read]).flat_map(|step| step.save.keys());
    for name in records.secrets.keys().chain(saved) {
        if SUPPLIED.contains(&name.as_str()) || !placeholders(&format!("{{{name}}}")).eq([name.clone()]) {
            let hint = format!("use letters, digits and `_`, and none of {}", SUPPLIED.join(", "));
            validation.add_hinted(&records.name, format!("`{name}` cannot be the name of a placeholder"), hint);
        }
    }
    let shared_placeholders = records.headers.values().chain(&records.basic_auth).flat_map(|text| placeholders(text));
    shared_placeholders
        .filter(|name| !known.contains(name))
        .for_each(|name| validation.add(&records.name, no_value(&name, &known)));
    known
}

fn templates(validation: &mut Validation<'_>, records: &Records, known: &BTreeSet<String>) {
    let Records { write, read, list, .. } = records;
    request(validation, write, &with(known, &["id", "value"]), &["id"]);
    request(validation, read, &with(known, &["id", "value"]), &["value", "missing", "save"]);
    list.iter().for_each(|list| request(validation, list, &with(known, &["page", "value"]), &[]));
    let has_placeholder = |request: &Request, name: &str| request.placeholders().contains(name);
    if !has_placeholder(write, "value") {
        validation.add_hinted(write, "`write` must contain {value}", "in YAML it needs quotes: '{value}'");
    }
    if !has_placeholder(read, "id") && !has_placeholder(read, "value") {
        validation.add(read, "`read` must contain {id} or {value}");
    }
    if has_placeholder(read, "id") && write.id.is_none() && !has_placeholder(write, "id") {
        validation
            .add(write, "`read` uses {id}, so `write` needs `id`, where the response has it, or must contain {id}");
    }
    if let Some(list) = list.as_ref().filter(|list| has_placeholder(list, "page") && has_placeholder(list, "value")) {
        validation.add(list, "`list` has either {page} or {value}");
    }
}

fn changes(validation: &mut Validation<'_>, records: &Records, known: &BTreeSet<String>) {
    let Records { read, update, delete, .. } = records;
    let has_placeholder = |request: &Request, name: &str| request.placeholders().contains(name);
    let mut record_placeholders = with(known, &["id", "previous"]);
    record_placeholders.extend(read.save.keys().cloned());
    update.iter().for_each(|update| request(validation, update, &with(&record_placeholders, &["value"]), &[]));
    delete.iter().for_each(|delete| request(validation, delete, &record_placeholders, &[]));
    for (key, change, name) in [("update", update, "id"), ("update", update, "value"), ("delete", delete, "id")] {
        if let Some(change) = change.as_ref().filter(|change| !has_placeholder(change, name)) {
            validation.add(change, format!("`{key}` must contain {{{name}}}"));
        }
    }
    let is_changed = update.is_some() || delete.is_some();
    let mistakes = [
        (
            is_changed && has_placeholder(read, "value"),
            "with `update` or `delete`, `read` must find a record by {id} alone",
        ),
        (!is_changed && !read.save.is_empty(), "`save` in `read` needs `update` or `delete`"),
        (read.save.keys().any(|name| known.contains(name)), "`read` saves a placeholder that already has a value"),
        (records.update_appends && update.is_none(), "`updateAppends` needs `update`"),
        (records.linearizable && !is_changed, "`linearizable` needs `update` or `delete`"),
        (records.linearizable && !records.visible_within.0.is_zero(), "`linearizable` allows no `visibleWithin`"),
    ];
    for (_, mistake) in mistakes.into_iter().filter(|(is_made, _)| *is_made) {
        validation.add(&records.name, mistake);
    }
}

fn limits(validation: &mut Validation<'_>, records: &Records) {
    if !WRITES_PER_SECOND.contains(&records.writes_per_second) {
        let (min_rate, max_rate) = WRITES_PER_SECOND.into_inner();
        validation.add(&records.name, format!("writesPerSecond is not between {min_rate} and {max_rate}"));
    }
    if records.visible_within > VISIBLE_AT_THE_LATEST {
        validation.add(&records.name, format!("visibleWithin is more than {VISIBLE_AT_THE_LATEST}"));
    }
}

#[cfg(test)]
mod tests {
    use crate::Contract;

    #[test]
    fn records_that_could_verify_nothing_are_refused() {
        const WRITE: &str = "write: {post: 'http://web/n', body: '{value}', id: /id}";
        const READ: &str = "read: {get: 'http://web/n/{id}'}";
        const UPDATE: &str = "update: {put: 'http://web/n/{id}', body: '{previous} {value}'}";
        for (entry, expected) in [
            (format!("{WRITE}, {READ}, {UPDATE}, linearizable: true"), ""),
            (format!("{WRITE}, {READ}, {UPDATE}, linearizable: true, visibleWithin: 1s"), "allows no"),
            (format!("{WRITE}, {READ}, linearizable: true"), "needs `update` or `delete`"),
            (format!("{WRITE}, {READ}, updateAppends: true"), "needs `update`"),
            (format!("{WRITE}, {READ}, delete: {{post: 'http://web/n'}}"), "`delete` must contain {id}"),
            (format!("{WRITE}, {UPDATE}, read: {{get: 'http://web/{{value}}'}}"), "by {id} alone"),
            (format!("{WRITE}, {READ}"), ""),
            (format!("write: {{put: 'http://web/n/{{id}}', body: '{{value}}'}}, {READ}"), ""),
            (format!("write: {{post: 'http://web/n', body: a, id: /id}}, {READ}"), "must contain {value}"),
            (format!("write: {{post: 'http://web/n', body: '{{value}}'}}, {READ}"), "`write` needs `id`"),
            (format!("{WRITE}, read: {{get: 'http://web/n/1'}}"), "must contain {id} or {value}"),
            (format!("{WRITE}, read: {{get: 'http://web/n/{{id}}', id: /id}}"), "`id` has no meaning"),
            (format!("{WRITE}, {READ}, list: {{get: 'http://web/{{page}}/{{value}}'}}"), "either"),
            (format!("{WRITE}, {READ}, headers: {{a: '{{token}}'}}"), "{token} has no value"),
            (
                format!("{WRITE}, {READ}, headers: {{a: '{{t}}'}}, prepare: [{{get: 'http://web', save: {{t: /t}}}}]"),
                "",
            ),
            (format!("{WRITE}, {READ}, prepare: [{{get: 'http://web/{{t}}', save: {{t: /t}}}}]"), "{t} has no value"),
            (format!("{WRITE}, {READ}, secrets: {{id: {{secret: a, key: b}}}}"), "cannot be the name"),
            (format!("{WRITE}, {READ}, writesPerSecond: 0"), "not between 1 and 200"),
            (format!("{WRITE}, {READ}, visibleWithin: 1m"), "more than 30s"),
            (format!("{WRITE}, {READ}, promise: none"), "no promise is called"),
        ] {
            let text =
                format!("name: a\noverlays: {{a: {{path: a}}}}\npromises: []\nrecords: [{{name: notes, {entry}}}]");
            let problems =
                Contract::parse("system.yaml", &text).err().map(|error| error.to_string()).unwrap_or_default();
            assert!(problems.contains(expected) && problems.is_empty() == expected.is_empty(), "{entry}: {problems}");
        }
    }
}
