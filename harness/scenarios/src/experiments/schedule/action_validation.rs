//! Validates one action, before a cluster starts.

use super::action::{Action, Assertion, Change, Exec, Http, Run};
use super::placeholder::is_placeholder;
use crate::experiments::matching;
use gauntlet_faults::target::Target;
use serde_json::{Value, json};
use std::ops::RangeInclusive;
use std::time::Duration;

/// The longest time that an action may wait: half of the time limit of an experiment.
pub(super) const LONGEST_WAIT: Duration = Duration::from_secs(1800);

/// Why the action cannot be taken, whatever the deployment is.
pub(super) fn problem(action: &Action) -> Option<String> {
    let specific_problem = match action {
        Action::Apply(change) | Action::Patch(change) | Action::Delete(change) => change_problem(action, change),
        Action::Assert(assertion) | Action::Error(assertion) => assertion_problem(action, assertion),
        Action::Exec(exec) => exec_problem(exec),
        Action::Run(Run { command, expect, .. }) => command_problem(command, &json!(expect)),
        Action::Http(http) => request_problem(http),
        Action::AwaitReady { workload, .. } | Action::Scale { workload, .. } => is_placeholder(workload)
            .then(|| "this step needs the name of a workload; `await-steady` waits for all".to_owned()),
        _ => None,
    };
    specific_problem.or_else(|| times_problem(action).map(str::to_owned))
}

fn times_problem(action: &Action) -> Option<&'static str> {
    let retry_limits = action.retry_limits();
    let mut times = retry_limits.throughout.into_iter().chain([retry_limits.timeout]);
    if times.any(|time| time.is_zero() || time > LONGEST_WAIT) {
        Some("a time is above 0 and at most 30m")
    } else if retry_limits.retries && retry_limits.throughout.is_some() {
        Some("a step has `retry` or `throughout`: write two steps to wait for something and then to watch it")
    } else {
        None
    }
}

fn change_problem(action: &Action, change: &Change) -> Option<String> {
    let is_unnamed = |object: &Value| !object["metadata"]["name"].is_string();
    let selects_all = |object: &Value| {
        is_unnamed(object) && object["metadata"]["labels"].as_object().is_none_or(serde_json::Map::is_empty)
    };
    // Named objects may have further fields, so that `delete` can use the same file as `apply`.
    let has_other_fields = |object: &Value| {
        let mut keys = object.as_object().into_iter().flat_map(|fields| fields.keys());
        is_unnamed(object) && keys.any(|key| !["apiVersion", "kind", "metadata"].contains(&key.as_str()))
    };
    objects_problem(action, change.file.is_some()).or_else(|| match action {
        Action::Apply(_) if action.objects().iter().any(is_unnamed) => Some("`apply` needs `metadata.name`".to_owned()),
        Action::Delete(_) if action.objects().iter().any(has_other_fields) => {
            Some("`delete` selects by `metadata.name` or `metadata.labels`, and by no other field".to_owned())
        }
        _ if action.objects().iter().any(selects_all) => {
            Some("an object needs `metadata.name`, or `metadata.labels` that select several".to_owned())
        }
        _ => change.refused.as_ref().and_then(matching::mistake),
    })
}

fn assertion_problem(action: &Action, assertion: &Assertion) -> Option<String> {
    if assertion.timeout.is_some() && assertion.throughout.is_some() {
        return Some("an assertion has `timeout` or `throughout`: write two steps to have both".to_owned());
    }
    objects_problem(action, assertion.file.is_some()).or_else(|| matching::mistake(&assertion.resource))
}

fn objects_problem(action: &Action, has_file: bool) -> Option<String> {
    if action.objects().is_empty() != has_file {
        return Some("this step needs either `resource` or `file`".to_owned());
    }
    action.objects().iter().find_map(|object| {
        let is_text = |value: &Value| value.is_string() || value.is_null();
        if !object["kind"].is_string() {
            return Some("an object needs a `kind`".to_owned());
        }
        if let Some(key) = ["name", "namespace", "labels"].into_iter().find(|key| object.get(key).is_some()) {
            return Some(format!("`{key}` belongs under `metadata`"));
        }
        let metadata = &object["metadata"];
        let is_usable = (metadata.is_object() || metadata.is_null())
            && is_text(&object["apiVersion"])
            && is_text(&metadata["namespace"]);
        (!is_usable).then(|| "`metadata` has keys, and `apiVersion` and `namespace` are texts".to_owned())
    })
}

fn exec_problem(exec: &Exec) -> Option<String> {
    let is_role = |target: &Target| {
        matches!(target, Target::One(_) | Target::All(_) | Target::Primary(_) | Target::Replica(_) | Target::Pod(_))
    };
    if !exec.pods.0.iter().all(|target| is_role(target) && !is_placeholder(target.name())) {
        return Some("`in` is the name of a workload, or has `all`, `primary`, `replica` or `pod`".to_owned());
    }
    command_problem(&exec.command, &json!(exec.expect))
}

fn command_problem(command: &[String], expected: &Value) -> Option<String> {
    if command.first().is_none_or(|program| program.is_empty() || program.contains(' ')) {
        return Some("`command` lists a program and its arguments; for a script write [sh, -c, SCRIPT]".to_owned());
    }
    range_problem(&expected["exitCode"], "exitCode", 0..=255).or_else(|| matching::mistake(expected))
}

/// An error message if a step expects a number outside the `possible` range.
fn range_problem(expected: &Value, key: &str, possible: RangeInclusive<u64>) -> Option<String> {
    let number = expected.as_u64().or_else(|| expected.as_str()?.parse().ok());
    let is_possible = expected.is_null() || expected.is_object() || number.is_some_and(|n| possible.contains(&n));
    let bounds = format!("from {} to {}", possible.start(), possible.end());
    (!is_possible).then(|| format!("`{key}` is a number {bounds}, or has operators such as `$atLeast`"))
}

fn request_problem(http: &Http) -> Option<String> {
    let expect = http.expect.clone().unwrap_or_default();
    let has_host = |url: http::Uri| matches!(url.scheme_str(), Some("http" | "https")) && url.host().is_some();
    if !http.url.parse().is_ok_and(has_host) {
        return Some(format!("`{}` is no URL such as http://web:8080/cart", http.url));
    }
    if http.method().parse::<http::Method>().is_err() {
        return Some(format!("`{}` is no HTTP method", http.method()));
    }
    let mut headers = http.headers.iter().flat_map(|headers| headers.keys());
    if let Some(name) = headers.find(|name| name.parse::<http::HeaderName>().is_err()) {
        return Some(format!("`{name}` is no name of a header"));
    }
    if expect.error.is_some() && (expect.status.is_some() || expect.headers.is_some() || expect.body.is_some()) {
        return Some("a request that ends with an `error` has no status, headers or body".to_owned());
    }
    range_problem(&json!(expect.status), "status", 100..=599).or_else(|| matching::mistake(&json!(expect)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_action_that_could_not_be_taken_or_could_not_fail_is_refused() {
        for (action, says) in [
            ("assert: {resource: {kind: Pod, status: {phase: Running}}, throughout: 5s}", ""),
            ("delete: {resource: {kind: Pod, metadata: {labels: {app: web}}}}", ""),
            ("exec: {in: {primary: db}, command: [ls], expect: {stdout: {$contains: a}}, retry: true}", ""),
            ("assert: {}", "either `resource` or `file`"),
            ("assert: {resource: []}", "either `resource` or `file`"),
            ("error: {resource: {kind: Pod, name: web}}", "belongs under `metadata`"),
            ("error: {resource: {kind: Pod, metadata: web}}", "`metadata` has keys"),
            ("error: {resource: {metadata: {name: web}}}", "needs a `kind`"),
            ("error: {resource: {kind: Pod, status: {$has: a}}}", "`$has`"),
            ("error: {resource: {kind: Pod}, timeout: 1s, throughout: 1s}", "`timeout` or `throughout`"),
            ("error: {resource: {kind: Pod}, throughout: 0s}", "above 0"),
            ("delete: {resource: {kind: Pod}}", "select several"),
            ("apply: {resource: {kind: Pod, metadata: {labels: {a: b}}}}", "needs `metadata.name`"),
            ("exec: {in: {each: db}, command: [ls]}", "`in` is the name"),
            ("run: {command: [ls -l]}", "lists a program"),
            ("run: {command: [ls], retry: true, throughout: 1s}", "`retry` or `throughout`"),
            ("http: {url: web/cart}", "no URL"),
            ("http: {url: 'http://web', expect: {status: 200, error: a}}", "has no status"),
            ("delete: {resource: {kind: Pod, metadata: {labels: {a: b}}, status: {phase: Failed}}}", "no other field"),
            ("error: {resource: {kind: Deployment, spec: {'(replicas > `1`)': true}}}", "is an expression"),
            ("http: {url: 'http://web', headers: {a b: c}}", "no name of a header"),
            ("http: {url: 'http://web', expect: {status: 2xx}}", "from 100 to 599"),
            ("run: {command: [ls], expect: {exitCode: 256}}", "from 0 to 255"),
            ("wait: 5h", "at most 30m"),
        ] {
            let found = problem(&gauntlet_manifests::yaml::parse("step", action).unwrap()).unwrap_or_default();
            assert!(found.contains(says) && found.is_empty() == says.is_empty(), "{action}: {found}");
        }
    }
}
