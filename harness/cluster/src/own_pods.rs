//! Creates Gauntlet's own pods within the LimitRanges and ResourceQuotas of their namespaces.

use crate::access::Access;
use crate::agent_pod::AGENT_LABEL;
use crate::apply::{self, NotApplied, Refusal};
use crate::limit_range;
use crate::poll::{NotYet, poll_until};
use crate::progress::Progress;
use gauntlet_findings::Error;
use parking_lot::Mutex;
use serde_json::Value;
use std::time::Duration;

/// The namespaces of a shared cluster in which objects may be created.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Namespaces {
    /// Only the namespaces that the run owns.
    OfRun,
    /// Also the namespaces of other owners, whose objects are not changed.
    Any,
}

/// Applies pods and the objects that they need, all with the run's label. The pods are applied last, after their
/// resources have been fitted to the LimitRanges of their namespaces. A pod that exceeds a ResourceQuota is retried for
/// up to `within`, since other pods may finish and free up quota. Does not wait for the pods to run.
///
/// # Errors
/// The API refused an object, or a quota had no room in time.
pub async fn create(
    access: &Access,
    run: &str,
    objects: Vec<Value>,
    namespaces: Namespaces,
    within: Duration,
    progress: &dyn Progress,
) -> Result<(), Error> {
    let among_others = namespaces == Namespaces::Any;
    let (pods, others): (Vec<Value>, Vec<Value>) = objects.into_iter().partition(|object| object["kind"] == "Pod");
    if !others.is_empty() {
        apply::apply_in(access, run, others, among_others).await?;
    }
    if pods.is_empty() {
        return Ok(());
    }
    let pending = Mutex::new(limit_range::fit_pods(access, pods).await?);
    let try_to_create = || attempt(access, run, &pending, among_others);
    match poll_until(progress, "room in a ResourceQuota", within, try_to_create).await {
        Ok(created) => created,
        Err(timed_out) => {
            Err(Error::harness(timed_out.to_string()).hint("raise the quota to leave room for Gauntlet's pods"))
        }
    }
}

/// Tries once to apply the pending pods. Returns `Err` if some pods exceed a quota and should be retried, and leaves
/// only those pods in `pending`. Otherwise returns `Ok` with the final result.
async fn attempt(
    access: &Access,
    run: &str,
    pending: &Mutex<Vec<Value>>,
    among_others: bool,
) -> Result<Result<(), Error>, NotYet> {
    let pods: Vec<Value> = pending.lock().clone();
    match apply::apply_in(access, run, pods, among_others).await {
        Ok(_) => Ok(Ok(())),
        Err(NotApplied::Refused { refusals, .. }) if only_lack_room(&refusals) => {
            let is_refused = |pod: &Value| refusals.iter().any(|refusal| refusal.object == apply::name_of(pod));
            pending.lock().retain(is_refused);
            Err(NotYet(refusals.first().map(|refusal| refusal.message.clone()).unwrap_or_default()))
        }
        Err(error @ NotApplied::Refused { .. }) => Ok(Err(Error::from(error).hint(format!(
            "if an admission policy or webhook refuses them, exempt pods with the label {AGENT_LABEL}"
        )))),
        Err(error) => Ok(Err(error.into())),
    }
}

/// Whether all refusals come from a ResourceQuota that may have room later.
fn only_lack_room(refusals: &[Refusal]) -> bool {
    refusals.iter().all(|refusal| lacks_room(&refusal.message))
}

/// Whether the API's message says that a quota is exceeded, is not yet computed, or was changed by a concurrent
/// request. The status code does not distinguish these from other refusals.
fn lacks_room(message: &str) -> bool {
    ["exceeded quota:", "status unknown for quota:", "Operation cannot be fulfilled on resourcequotas"]
        .iter()
        .any(|text| message.contains(text))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_quotas_that_may_get_room_are_waited_for() {
        let exceeded = "pods \"a\" is forbidden: exceeded quota: q, requested: pods=1, used: pods=5, limited: pods=5";
        let incomplete = "pods \"a\" is forbidden: failed quota: q: must specify limits.cpu for: agent";
        let refusal =
            |message: &str| Refusal { object: "Pod n/a".to_owned(), message: message.to_owned(), is_invalid: true };
        for (refusals, expected) in [
            (vec![refusal(exceeded), refusal(exceeded)], true),
            (vec![refusal("pods \"a\" is forbidden: status unknown for quota: q, resources: pods")], true),
            (vec![refusal(incomplete)], false),
            (vec![refusal(exceeded), refusal(incomplete)], false),
        ] {
            assert_eq!(only_lack_room(&refusals), expected, "{refusals:?}");
        }
    }
}
