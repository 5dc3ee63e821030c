//! The `assert` and `error` actions. Both watch the objects, so that `throughout` sees every version of each object.

use super::attempts::{ActionResult, Unmet};
use super::objects::{Selection, description};
use crate::experiments::matching::{self, Difference};
use crate::experiments::schedule::{Action, RetryLimits};
use futures::StreamExt;
use futures::future::try_join_all;
use gauntlet_cluster::view::watches;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::Error;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_findings::words::plural;
use gauntlet_recording::Redactor;
use gauntlet_recording::redact::REDACTED;
use kube::ResourceExt;
use kube::api::{DynamicObject, ListParams};
use kube::runtime::WatchStreamExt;
use kube::runtime::watcher::{self, Event};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::time::{Instant, timeout_at};

/// The timeout for the initial list of the objects. This time does not count against the assertion's own timeout.
const LISTED_WITHIN: Duration = Duration::from_secs(30);

/// The objects that a watch has delivered, by name.
type Objects = BTreeMap<String, Value>;

/// Watches for all objects of the action at once.
pub(super) async fn check(ctx: &ScenarioContext, action: &Action) -> Result<ActionResult, Error> {
    let must_match = matches!(action, Action::Assert(_));
    let mut selections = Vec::new();
    for written in action.objects() {
        let selection = Selection::new(ctx, written).await?;
        if !must_match {
            selection.ensure_namespace(ctx).await?;
        }
        selections.push(selection);
    }
    let watches: Vec<_> =
        selections.iter().map(|selection| watch(ctx, selection, must_match, action.retry_limits())).collect();
    Ok(try_join_all(watches).await?.into_iter().collect())
}

async fn watch(
    ctx: &ScenarioContext,
    selection: &Selection,
    must_match: bool,
    retry_limits: RetryLimits,
) -> Result<ActionResult, Error> {
    let ListParams { label_selector, field_selector, .. } = selection.parameters();
    let config = watcher::Config { label_selector, field_selector, ..watches() };
    let mut events = watcher::watcher(selection.api.clone(), config).default_backoff().boxed();
    let watch_for = retry_limits.throughout.unwrap_or(retry_limits.timeout);
    let mut objects = Objects::new();
    let mut is_complete = false;
    let mut began = None;
    let mut last_result = Err("the API does not answer".to_owned());
    let first_deadline = Instant::now() + LISTED_WITHIN;
    while let Ok(Some(event)) = timeout_at(began.map_or(first_deadline, |began| began + watch_for), events.next()).await
    {
        match event {
            Ok(event) => is_complete = update(&mut objects, event),
            Err(error) => last_result = Err(error.to_string()),
        }
        if !std::mem::take(&mut is_complete) {
            continue;
        }
        let after = began.get_or_insert_with(Instant::now).elapsed();
        match (judge(&selection.object, &objects, must_match, &ctx.redactor), retry_limits.throughout) {
            (Ok(()), None) => return Ok(Ok(())),
            (Err(why), Some(_)) => return Ok(Err(Unmet(format!("after {:.1} s, {why}", after.as_secs_f64())))),
            (ending, _) => {
                last_result = Ok(ending.map_err(|why| Unmet(format!("after {}, {why}", HumanDuration(watch_for)))))
            }
        }
    }
    if began.is_some() && last_result.is_err() {
        // List the objects again: a watch that has resumed gives no sign of that until its next event.
        let now = selection.list().await?.iter().map(entry).collect();
        return Ok(judge(&selection.object, &now, must_match, &ctx.redactor));
    }
    last_result.map_err(|why| Error::harness(format!("cannot watch {}: {why}", description(&selection.object))))
}

/// Applies a watch event to `objects`. Returns `false` while the watcher is still listing the objects, because
/// `objects` is incomplete until the list ends.
fn update(objects: &mut Objects, event: Event<DynamicObject>) -> bool {
    match &event {
        Event::Init => objects.clear(),
        Event::InitApply(object) | Event::Apply(object) => objects.extend([entry(object)]),
        Event::Delete(object) => drop(objects.remove(&object.name_any())),
        Event::InitDone => {}
    }
    !matches!(event, Event::Init | Event::InitApply(_))
}

fn entry(object: &DynamicObject) -> (String, Value) {
    (object.name_any(), json!(object))
}

/// Checks that some object matches or, if `must_match` is false, that none does. A failure shows the closest object.
fn judge(expected: &Value, objects: &Objects, must_match: bool, redactor: &Redactor) -> ActionResult {
    let kind = expected["kind"].as_str().unwrap_or_default();
    let mut fields = expected.clone();
    // The items of a list response have neither `kind` nor `apiVersion`.
    fields.as_object_mut().into_iter().for_each(|keys| keys.retain(|key, _| key != "kind" && key != "apiVersion"));
    let compared = objects.iter().map(|(name, object)| (name, matching::differences(&fields, object)));
    match compared.min_by_key(|(_, differences)| differences.len()) {
        None if must_match => Err(Unmet(format!("there is no {}", description(expected)))),
        Some((name, differences)) if differences.is_empty() && !must_match => {
            Err(Unmet(format!("{kind} {name} matches, and no object may")))
        }
        Some((name, differences)) if !differences.is_empty() && must_match => {
            let diff = diff(kind, &differences, redactor);
            Err(Unmet(match objects.len() {
                1 => format!("{kind} {name} does not match\n{diff}"),
                count => format!("none of {} matches; {kind} {name} comes closest\n{diff}", plural(count, "object")),
            }))
        }
        _ => Ok(()),
    }
}

fn diff(kind: &str, differences: &[Difference], redactor: &Redactor) -> String {
    matching::diff(differences, |path, value| match kind {
        "Secret" if path.starts_with("data") || path.starts_with("stringData") => REDACTED.to_owned(),
        _ => redactor.text(&value.to_string()),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn assert_needs_one_object_that_matches_and_error_needs_none() {
        let pod = |phase: &str| (phase.to_lowercase(), json!({"status": {"phase": phase}}));
        let expected = json!({"apiVersion": "v1", "kind": "Pod", "status": {"phase": "Running"}});
        for (phases, of_assert, of_error) in [
            (&[][..], "there is no Pod", ""),
            (&["Pending"], "Pod pending does not match", ""),
            (&["Pending", "Failed"], "none of 2 objects matches", ""),
            (&["Pending", "Running"], "", "Pod running matches"),
        ] {
            let objects: Objects = phases.iter().map(|phase| pod(phase)).collect();
            for (is_wanted, says) in [(true, of_assert), (false, of_error)] {
                let why = judge(&expected, &objects, is_wanted, &Redactor::default()).err().unwrap_or_default().0;
                assert!(why.contains(says) && why.is_empty() == says.is_empty(), "{phases:?}: {why}");
            }
        }
    }

    #[test]
    fn the_diff_of_a_secret_has_no_value() {
        let objects = Objects::from([("db".to_owned(), json!({"data": {"a": "YWN0dWFs"}}))]);
        let expected = json!({"kind": "Secret", "data": {"a": "d2FudGVk"}});
        let why = judge(&expected, &objects, true, &Redactor::default()).unwrap_err().0;
        assert!(why.contains("data.a") && !why.contains("YWN0") && !why.contains("d2Fu"), "{why}");
    }
}
