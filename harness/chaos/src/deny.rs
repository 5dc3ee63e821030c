//! Denies all traffic into pods of our own by a NetworkPolicy, until healed: whether policies are enforced at all, shown
//! before anything is concluded from silence.

use crate::disturbance::Disturbance;
use crate::fault::{Fault, FaultContext};
use async_trait::async_trait;
use gauntlet_cluster::access::{RUN_LABEL, said};
use gauntlet_cluster::exec::ContainerRef;
use gauntlet_cluster::probe::{self, Target};
use gauntlet_core::matrix::Seen;
use gauntlet_core::matrix::judge::Enforcement;
use gauntlet_core::{Error, Observed, Proof};
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::Api;
use kube::api::PostParams;
use serde_json::json;
use std::collections::BTreeMap;
use std::sync::OnceLock;
use std::time::Duration;
use tokio::time::Instant;

/// How long enforcement may take to follow a policy.
const FOLLOWS_WITHIN: Duration = Duration::from_secs(30);

/// One try.
const PATIENCE: Duration = Duration::from_secs(2);

/// Between tries; what a pod reaches cannot be watched.
const ASK_EVERY: Duration = Duration::from_millis(200);

/// So many tries in a row must agree before anything is concluded: a network that follows a policy node by node, or that
/// refuses only so often in a second, says something else from one moment to the next.
const AGREE: usize = 3;

/// Who asks whom, both pods of ours.
#[derive(Debug, Clone)]
pub struct Canary {
    pub namespace: String,
    pub pod: String,
    pub container: String,
    pub target: Target,
}

impl Canary {
    /// What one try comes to.
    ///
    /// # Errors
    /// It could not be tried.
    pub async fn ask(&self, fault_context: &FaultContext) -> Result<Seen, Error> {
        let place = ContainerRef { namespace: &self.namespace, pod: &self.pod, container: &self.container };
        let seen =
            probe::probe(fault_context.cluster.access(), place, std::slice::from_ref(&self.target), PATIENCE).await?;
        seen.first().copied().ok_or_else(|| Error::harness("the prober said nothing"))
    }

    /// Asks until its target answers and goes on doing so, as it has to without a policy.
    pub async fn is_answered(&self, fault_context: &FaultContext) -> Proof {
        self.tries(fault_context, false).await.0
    }

    /// Asks until the answers are those that a policy, or the lack of one, leads to, and stay so. With all tries.
    async fn tries(&self, fault_context: &FaultContext, has_policy: bool) -> (Proof, Vec<Try>) {
        let wanted = if has_policy { is_denied } else { is_open };
        let deadline = Instant::now() + FOLLOWS_WITHIN;
        let mut tries = Vec::new();
        loop {
            let began = Instant::now();
            match self.ask(fault_context).await {
                Ok(seen) => tries.push(Try { began, seen }),
                Err(trouble) => return (Proof::Missing(trouble.message), tries),
            }
            let (pod, target) = (self.pod.clone(), self.target.to_string());
            let seen: Vec<Seen> = tries[tries.len().saturating_sub(AGREE)..].iter().map(|one| one.seen).collect();
            if agreed(&tries, wanted).is_some() {
                return (Proof::Shown(Observed::Canary { pod, target, seen, has_policy }), tries);
            }
            if Instant::now() >= deadline {
                let policy = if has_policy { "under a policy that denies it" } else { "without a policy" };
                let seen = seen.iter().map(Seen::to_string).collect::<Vec<String>>().join(", ");
                return (Proof::Missing(format!("{pod} → {target} {policy}; last seen: {seen}")), tries);
            }
            tokio::time::sleep(ASK_EVERY).await;
        }
    }
}

/// When the canary asked, and what it saw.
#[derive(Debug, Clone, Copy)]
struct Try {
    began: Instant,
    seen: Seen,
}

/// The last tries, where all of them are as wanted.
fn agreed(tries: &[Try], wanted: fn(Seen) -> bool) -> Option<&[Try]> {
    let last = tries.get(tries.len().checked_sub(AGREE)?..)?;
    last.iter().all(|one| wanted(one.seen)).then_some(last)
}

/// How policies deny, where they do: a refusal among silences is one that was not held back.
fn enforcement(tries: &[Try]) -> Option<Enforcement> {
    let refused = agreed(tries, is_denied)?.iter().any(|one| one.seen == Seen::Refused);
    Some(if refused { Enforcement::Rejects } else { Enforcement::Drops })
}

/// A policy that lets nobody reach the pods with some labels.
pub struct DenyIngress {
    run: String,
    policy: String,
    labels: BTreeMap<String, String>,
    canary: Canary,
    made: Option<Instant>,
    tries: OnceLock<Vec<Try>>,
}

impl DenyIngress {
    /// `run` is the label of everything that is made.
    pub fn new(run: &str, policy: &str, labels: BTreeMap<String, String>, canary: Canary) -> Self {
        Self { run: run.to_owned(), policy: policy.to_owned(), labels, canary, made: None, tries: OnceLock::new() }
    }

    fn tries(&self) -> &[Try] {
        self.tries.get().map_or(&[], Vec::as_slice)
    }

    /// From the answer of the API server to the beginning of the first try from which on all were denied: enforcement took
    /// no longer. Not known to less than the time between two tries.
    pub fn enforced_after(&self) -> Option<Duration> {
        let denied = agreed(self.tries(), is_denied)?.first()?;
        Some(denied.began.duration_since(self.made?))
    }

    /// How the policy denies, where it took effect.
    pub fn enforcement(&self) -> Option<Enforcement> {
        enforcement(self.tries())
    }

    /// Whether the pods were still reached, each time, when there was no more time to wait.
    pub fn is_ignored(&self) -> bool {
        agreed(self.tries(), is_open).is_some()
    }
}

fn is_open(seen: Seen) -> bool {
    seen == Seen::Open
}

fn is_denied(seen: Seen) -> bool {
    matches!(seen, Seen::Timeout | Seen::Refused)
}

#[async_trait]
impl Fault for DenyIngress {
    fn disturbance(&self) -> Disturbance {
        Disturbance::Policy { namespace: self.canary.namespace.clone(), policy: self.policy.clone() }
    }

    async fn act(&mut self, fault_context: &FaultContext) -> Result<(), Error> {
        let api: Api<NetworkPolicy> =
            Api::namespaced(fault_context.cluster.access().client.clone(), &self.canary.namespace);
        let policy = json!({
            "metadata": {"name": self.policy, "namespace": self.canary.namespace, "labels": {RUN_LABEL: self.run}},
            "spec": {"podSelector": {"matchLabels": self.labels}, "policyTypes": ["Ingress"]},
        });
        let policy = serde_json::from_value(policy).map_err(|error| Error::harness(error.to_string()))?;
        let created = api.create(&PostParams::default(), &policy).await;
        self.made = Some(Instant::now());
        created.map(drop).map_err(|error| Error::harness(said(&error)))
    }

    async fn took_effect(&self, fault_context: &FaultContext) -> Proof {
        let (proof, tries) = self.canary.tries(fault_context, true).await;
        let _ = self.tries.set(tries);
        proof
    }

    async fn is_healed(&self, fault_context: &FaultContext) -> Proof {
        self.canary.is_answered(fault_context).await
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use Seen::{Open, Refused, Timeout};

    fn tries(seen: &[Seen]) -> Vec<Try> {
        seen.iter().map(|seen| Try { began: Instant::now(), seen: *seen }).collect()
    }

    #[test]
    fn only_answers_that_agree_tell_whether_and_how_policies_deny() {
        use Enforcement::{Drops, Rejects};
        for (seen, expected) in [
            (&[][..], None),
            (&[Timeout, Timeout], None),
            (&[Timeout, Timeout, Timeout], Some(Drops)),
            (&[Refused, Refused, Refused], Some(Rejects)),
            // Refusals that are held back are silence.
            (&[Refused, Timeout, Timeout], Some(Rejects)),
            (&[Timeout, Refused, Timeout], Some(Rejects)),
            // The policy has come to one node and not yet to the other.
            (&[Timeout, Open, Timeout], None),
            (&[Refused, Open, Timeout, Timeout, Timeout], Some(Drops)),
            (&[Timeout, Timeout, Timeout, Open], None),
            (&[Timeout, Timeout, Seen::ProbeFailed], None),
        ] {
            assert_eq!(enforcement(&tries(seen)), expected, "{seen:?}");
        }
    }

    #[test]
    fn policies_are_ignored_where_everything_stays_open() {
        let ignored = |seen: &[Seen]| agreed(&tries(seen), is_open).is_some();
        assert!(ignored(&[Timeout, Open, Open, Open]));
        assert!(!ignored(&[Open, Open, Timeout]));
        assert!(!ignored(&[Open, Open]));
    }
}
