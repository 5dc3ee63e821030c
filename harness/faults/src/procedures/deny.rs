//! Denies all ingress to Gauntlet's own pods with a NetworkPolicy, until the fault is healed. This proves that the
//! cluster enforces policies. Only then can an unanswered probe be taken as evidence that a policy blocks the traffic.

use crate::Disturbance;
use crate::disturbance::{FaultContext, Proven, recorded};
use async_trait::async_trait;
use gauntlet_cluster::Cluster;
use gauntlet_cluster::access::{RUN_LABEL, error_message, unless_missing};
use gauntlet_cluster::exec::ContainerRef;
use gauntlet_cluster::poll::{Pace, poll_with};
use gauntlet_cluster::probe::{self, Target};
use gauntlet_cluster::progress::Logged;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_recording::matrix::ProbeResult;
use gauntlet_recording::matrix::judge::Enforcement;
use k8s_openapi::api::networking::v1::NetworkPolicy;
use kube::Api;
use kube::api::{DeleteParams, PostParams};
use parking_lot::Mutex;
use serde::{Deserialize, Serialize};
use serde_json::json;
use std::collections::BTreeMap;
use std::sync::{Arc, OnceLock};
use std::time::Duration;
use tokio::time::Instant;

findings! {
    CanaryConnections {
        pod: String,
        target: String,
        seen: Vec<ProbeResult>,
        has_policy: bool,
    } = "canary-connections" => {
        let policy = if *has_policy { "under a policy that denies it" } else { "without a policy" };
        format!("{pod} → {target}: {} {policy}", results(seen))
    };
}

/// How long a policy change may take to be enforced.
const ENFORCED_WITHIN: Duration = Duration::from_secs(30);

/// Timeout of one probe.
const PROBE_TIMEOUT: Duration = Duration::from_secs(2);

/// Interval between probes; connectivity cannot be watched.
const PROBE_INTERVAL: Duration = Duration::from_millis(200);

/// The number of consecutive probes that must agree. Results fluctuate while a policy is applied node by node, or if
/// the network rate-limits rejections.
const AGREEING_PROBES: usize = 3;

/// A test connection from one of Gauntlet's pods to another, which shows whether a policy is enforced.
#[derive(Debug, Clone)]
pub struct Canary {
    pub namespace: String,
    pub pod: String,
    pub container: String,
    pub target: Target,
}

impl Canary {
    /// Probes the target once.
    pub async fn probe(&self, ctx: &FaultContext) -> Result<ProbeResult, Error> {
        let container = ContainerRef { namespace: &self.namespace, pod: &self.pod, container: &self.container };
        let probe_results =
            probe::probe(ctx.cluster.access(), container, std::slice::from_ref(&self.target), PROBE_TIMEOUT).await?;
        probe_results.first().copied().ok_or_else(|| Error::harness("the prober returned no result"))
    }

    /// Probes until the target responds consistently, as it must without a policy.
    pub async fn is_answered(&self, ctx: &FaultContext) -> Proven {
        self.tries(ctx, false).await.0
    }

    /// Probes until consecutive results agree with what is expected: denied if `has_policy` is set, and open otherwise.
    /// Returns the proof and all attempts.
    async fn tries(&self, ctx: &FaultContext, has_policy: bool) -> (Proven, Vec<Attempt>) {
        let is_expected = if has_policy { is_denied } else { is_open };
        let tries = Mutex::new(Vec::new());
        let probe = async || {
            let began = Instant::now();
            let seen = match self.probe(ctx).await {
                Ok(seen) => seen,
                Err(error) => return Ok(Err(error.into())),
            };
            let mut tries = tries.lock();
            tries.push(Attempt { began, seen });
            if agreed(&tries, is_expected).is_none() {
                return Err(last_results(&tries)
                    .iter()
                    .map(ProbeResult::to_string)
                    .collect::<Vec<String>>()
                    .join(", "));
            }
            Ok(Ok(self.observed(&tries, has_policy)))
        };
        let policy = if has_policy { "under a policy that denies it" } else { "without a policy" };
        let path = format!("{} → {} {policy}", self.pod, self.target);
        let polled = poll_with(Pace::Every(PROBE_INTERVAL), &Logged, &path, ENFORCED_WITHIN, probe).await;
        let tries = tries.into_inner();
        let proof = polled.unwrap_or_else(|_| Err(self.observed(&tries, has_policy)));
        (proof, tries)
    }

    fn observed(&self, tries: &[Attempt], has_policy: bool) -> Finding {
        let pod = self.pod.clone();
        let target = self.target.to_string();
        Finding::from(CanaryConnections { pod, target, seen: last_results(tries), has_policy })
    }
}

/// One canary probe: its start time and result.
#[derive(Debug, Clone, Copy)]
struct Attempt {
    began: Instant,
    seen: ProbeResult,
}

/// The results of up to `AGREEING_PROBES` last attempts.
fn last_results(tries: &[Attempt]) -> Vec<ProbeResult> {
    tries[tries.len().saturating_sub(AGREEING_PROBES)..].iter().map(|attempt| attempt.seen).collect()
}

/// The last `AGREEING_PROBES` attempts, if all of them satisfy `is_expected`.
fn agreed(tries: &[Attempt], is_expected: fn(ProbeResult) -> bool) -> Option<&[Attempt]> {
    let last = tries.get(tries.len().checked_sub(AGREEING_PROBES)?..)?;
    last.iter().all(|attempt| is_expected(attempt.seen)).then_some(last)
}

/// Returns whether the cluster rejects or drops denied traffic, or `None` if the last probes were not all denied. One
/// refusal among timeouts counts as `Rejects`, because a network that rate-limits its rejections drops the other
/// packets.
fn enforcement(tries: &[Attempt]) -> Option<Enforcement> {
    let refused = agreed(tries, is_denied)?.iter().any(|attempt| attempt.seen == ProbeResult::Refused);
    Some(if refused { Enforcement::Rejects } else { Enforcement::Drops })
}

/// A policy that denies all ingress to the pods with the given labels.
#[derive(Serialize, Deserialize)]
pub struct DenyIngress {
    namespace: String,
    policy: String,
    #[serde(skip)]
    run: String,
    #[serde(skip)]
    labels: BTreeMap<String, String>,
    #[serde(skip)]
    canary: OnceLock<Canary>,
    #[serde(skip)]
    effect: Arc<DenyEffect>,
}

impl DenyIngress {
    /// `run` is the id of the run, with which the policy is labelled.
    pub fn new(run: &str, policy: &str, labels: BTreeMap<String, String>, canary: Canary) -> Self {
        Self {
            run: run.to_owned(),
            policy: policy.to_owned(),
            labels,
            namespace: canary.namespace.clone(),
            canary: canary.into(),
            effect: Arc::default(),
        }
    }

    /// A handle from which the caller can read how the policy took effect, once the fault is injected.
    pub fn effect(&self) -> Arc<DenyEffect> {
        Arc::clone(&self.effect)
    }
}

/// What the canary saw after the policy was created. Empty until then.
#[derive(Debug, Default)]
pub struct DenyEffect {
    /// When the API server responded to the creation of the policy.
    created_at: OnceLock<Instant>,
    tries: OnceLock<Vec<Attempt>>,
}

impl DenyEffect {
    fn tries(&self) -> &[Attempt] {
        self.tries.get().map_or(&[], Vec::as_slice)
    }

    /// Returns how long the cluster took to enforce the policy, at most. The time is measured from the creation of the
    /// policy to the start of the first of the consecutive denied probes, so it may be too long by the time between two
    /// probes.
    pub fn enforced_after(&self) -> Option<Duration> {
        let denied = agreed(self.tries(), is_denied)?.first()?;
        Some(denied.began.duration_since(*self.created_at.get()?))
    }

    /// How the policy denies traffic, if it took effect.
    pub fn enforcement(&self) -> Option<Enforcement> {
        enforcement(self.tries())
    }

    /// Whether the cluster ignores the policy: the last probes before the timeout all reached the pods.
    pub fn is_ignored(&self) -> bool {
        agreed(self.tries(), is_open).is_some()
    }
}

fn is_open(seen: ProbeResult) -> bool {
    seen == ProbeResult::Open
}

fn is_denied(seen: ProbeResult) -> bool {
    matches!(seen, ProbeResult::Timeout | ProbeResult::Refused)
}

#[async_trait]
impl Disturbance for DenyIngress {
    fn description(&self) -> String {
        format!("deny traffic with NetworkPolicy {}/{}", self.namespace, self.policy)
    }

    async fn inject(&self, ctx: &FaultContext) -> Result<(), Error> {
        let api: Api<NetworkPolicy> = Api::namespaced(ctx.cluster.access().client.clone(), &self.namespace);
        let policy = json!({
            "metadata": {"name": self.policy, "namespace": self.namespace, "labels": {RUN_LABEL: self.run}},
            "spec": {"podSelector": {"matchLabels": self.labels}, "policyTypes": ["Ingress"]},
        });
        let policy = serde_json::from_value(policy).map_err(|error| Error::harness(error.to_string()))?;
        let created = api.create(&PostParams::default(), &policy).await;
        let _ = self.effect.created_at.set(Instant::now());
        created.map(drop).map_err(|error| Error::harness(error_message(&error)))
    }

    async fn took_effect(&self, ctx: &FaultContext) -> Proven {
        let (proof, tries) = recorded(&self.canary)?.tries(ctx, true).await;
        let _ = self.effect.tries.set(tries);
        proof
    }

    async fn heal(&self, cluster: &dyn Cluster) -> Result<(), Error> {
        let Self { namespace, policy, .. } = self;
        let api: Api<NetworkPolicy> = Api::namespaced(cluster.access().client.clone(), namespace);
        unless_missing(api.delete(policy, &DeleteParams::default()).await).map_err(|error| {
            Error::harness(format!("cannot remove policy {namespace}/{policy}: {}", error_message(&error)))
        })
    }

    async fn is_healed(&self, ctx: &FaultContext) -> Proven {
        recorded(&self.canary)?.is_answered(ctx).await
    }
}

fn results(seen: &[ProbeResult]) -> String {
    match seen {
        [first, others @ ..] if !others.is_empty() && others.iter().all(|other| other == first) => {
            format!("{first} ({} times)", seen.len())
        }
        _ => seen.iter().map(ProbeResult::to_string).collect::<Vec<String>>().join(", then "),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use ProbeResult::{Open, Refused, Timeout};

    fn tries(seen: &[ProbeResult]) -> Vec<Attempt> {
        seen.iter().map(|seen| Attempt { began: Instant::now(), seen: *seen }).collect()
    }

    #[test]
    fn enforcement_needs_consecutive_denials() {
        use Enforcement::{Drops, Rejects};
        for (seen, expected) in [
            (&[][..], None),
            (&[Timeout, Timeout], None),
            (&[Timeout, Timeout, Timeout], Some(Drops)),
            (&[Refused, Refused, Refused], Some(Rejects)),
            // Rate-limited refusals appear as timeouts.
            (&[Refused, Timeout, Timeout], Some(Rejects)),
            (&[Timeout, Refused, Timeout], Some(Rejects)),
            // The policy has reached only one of the nodes.
            (&[Timeout, Open, Timeout], None),
            (&[Refused, Open, Timeout, Timeout, Timeout], Some(Drops)),
            (&[Timeout, Timeout, Timeout, Open], None),
            (&[Timeout, Timeout, ProbeResult::ProbeFailed], None),
        ] {
            assert_eq!(enforcement(&tries(seen)), expected, "{seen:?}");
        }
    }

    #[test]
    fn policies_are_ignored_where_everything_stays_open() {
        let ignored = |seen: &[ProbeResult]| agreed(&tries(seen), is_open).is_some();
        assert!(ignored(&[Timeout, Open, Open, Open]));
        assert!(!ignored(&[Open, Open, Timeout]));
        assert!(!ignored(&[Open, Open]));
    }
}
