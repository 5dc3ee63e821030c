//! Checks of evictions, quorums, drains and steady state, from recorded observations. Times are in microseconds since
//! 1970.

use gauntlet_findings::finding::{AsExpected, Finding, TimedOut};
use gauntlet_findings::findings;
use gauntlet_findings::words::{is, list, plural, seconds, was};
use gauntlet_histories::checkers::{Counted, Shortfall};
use gauntlet_model::Situation;
use gauntlet_recording::check::{Check, CheckResult, Metric, Unit};
use gauntlet_recording::{check_kinds, names};
use serde::{Deserialize, Serialize};

check_kinds! {
    pub EVICTED_PODS_RETURN = "evicted-pods-return", "evicted pods of {subject} become ready again",
        "not all pods of {subject} were ready again after the evictions: {finding}";
    EVICTION_GRANTED = "eviction-granted", "an eviction that the PDB of {subject} allows is granted";
    EVICTION_REFUSED = "eviction-refused",
        "an eviction that the PDB of {subject} does not allow is refused";
}

findings! {
    NodeEmptied { evicted: usize, refusals: u64 } = "node-emptied"
        => format!("{} evicted, {refusals} evictions refused meanwhile", plural(*evicted, "pod"));
    NoEvictionAllowed { pdb: String } = "no-eviction-allowed"
        => format!("the PDB {pdb} allows no eviction although all of its pods are ready");
    /// Evictions that were requested at the same time. `other_pods` are the pods of other workloads that the same PDB
    /// selects.
    Granted { granted: u32, allowed: u32, replicas: u32, within_us: u64, other_pods: Vec<String> } = "evictions-granted"
        => format!("{granted} granted at once, {allowed} allowed")
        => match granted {
            0 => format!(
                "no pod of {{subject}} could be evicted while all {replicas} were ready; its PDB allows {allowed}"
            ),
            _ if granted > allowed && !other_pods.is_empty() => format!(
                "{granted} pods of {{subject}} were evicted at once, since its PDB also counts other pods: {}",
                list(other_pods)
            ),
            _ => format!(
                "{granted} of {replicas} pods of {{subject}} were evicted within {}; its PDB allows {allowed}",
                seconds(*within_us)
            ),
        };
    /// The lowest number of ready members, counted only at the moments when a member began to terminate.
    FewestReady { ready: u32, of: u32, quorum: u32, leaving: Vec<String> } = "fewest-ready"
        => format!("{ready} of {of} ready at the lowest point, {quorum} {} a quorum", is(u64::from(*quorum)));
}

const ONE_TOO_MANY: &str = "one eviction more than the PDB allows was granted";

/// Checks that a PDB grants the evictions it allows and refuses one more.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Evictions {
    /// The check from which the results take their promise and subject.
    pub check: Check,
    /// The number of the workload's pods. All of them were ready before the evictions.
    pub replicas: u32,
    /// How many concurrent evictions the PDB allows.
    pub limit: u32,
    /// The evictions, in the order in which they were requested.
    pub requested: Vec<Eviction>,
    /// The pods of other workloads that the same PDB selects.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub other_pods: Vec<String>,
    /// Set if the pods were not all ready again by the deadline.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub not_back: Option<Late>,
}

/// An eviction that was requested, and the answer.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Eviction {
    pub at_us: u64,
    pub pod: String,
    /// Why the eviction was refused; `None` if it was granted.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub refused: Option<String>,
}

/// A wait that timed out: its condition was still not met at the deadline.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Late {
    pub at_us: u64,
    pub after_us: u64,
    pub last_seen: String,
}

impl Evictions {
    /// Returns the results of up to three checks: at least one eviction was granted and no more than the limit, an
    /// eviction was refused, and the pods became ready again. No refusal is expected if the PDB allows evicting all
    /// pods, and no grant is expected if it allows no eviction.
    pub fn check(&self) -> Vec<CheckResult> {
        let granted: Vec<&Eviction> = self.requested.iter().filter(|eviction| eviction.refused.is_none()).collect();
        let refusal = self.requested.iter().find_map(|eviction| eviction.refused.clone());
        let limit = self.limit as usize;
        let granted_count = granted.len();
        let excess_eviction_ms = granted.get(limit).map(|eviction| eviction.at_us / 1000);
        let within_us = granted.last().zip(granted.first()).map_or(0, |(last, first)| last.at_us - first.at_us);
        let granted = u32::try_from(granted_count).unwrap_or(u32::MAX);
        let allowed = self.limit;
        let replicas = self.replicas;
        let finding = || Granted { granted, allowed, replicas, within_us, other_pods: self.other_pods.clone() };
        let too_few = || {
            let operations = Counted::Evictions;
            let seen = self.requested.len() as u64;
            let needed = u64::from(self.limit) + 1;
            Finding::from(Shortfall::TooFew { operations, seen, needed })
        };

        let check = self.check.named(EVICTION_GRANTED);
        // A PDB that allows no evictions correctly grants none.
        let grant_result =
            (limit > 0 || excess_eviction_ms.is_some()).then(|| match (self.requested.first(), excess_eviction_ms) {
                (None, _) => check.inconclusive(too_few()),
                (_, Some(at_ms)) => check.failed(finding()).at(at_ms).labelled(ONE_TOO_MANY),
                (Some(first), None) if granted_count == 0 => {
                    check.failed(finding()).at(first.at_us / 1000).labelled("the first eviction was refused")
                }
                _ => check.passed(finding()),
            });
        let check = self.check.named(EVICTION_REFUSED);
        let refusal_result = (self.limit < self.replicas).then(|| match (&refusal, excess_eviction_ms) {
            (Some(refusal), _) => check.passed(Finding::quote(refusal)),
            (None, Some(at_ms)) => check.failed(finding()).at(at_ms).labelled(ONE_TOO_MANY),
            (None, None) => check.inconclusive(too_few()),
        });
        [grant_result, refusal_result, Some(check_return(&self.check, self.not_back.as_ref()))]
            .into_iter()
            .flatten()
            .collect()
    }
}

/// Checks only that evicted pods become ready again. Used instead of [`Evictions`] if the contract does not limit the
/// number of evictions.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct EvictedPods {
    pub check: Check,
    pub not_back: Option<Late>,
}

impl EvictedPods {
    pub fn check(&self) -> CheckResult {
        check_return(&self.check, self.not_back.as_ref())
    }
}

/// Checks that the evicted pods became ready again. `not_back` is set if they did not do so in time.
fn check_return(check: &Check, not_back: Option<&Late>) -> CheckResult {
    let check = check.named(EVICTED_PODS_RETURN);
    let Some(Late { at_us, after_us, last_seen }) = not_back else { return check.passed(AsExpected) };
    let last_seen = Some(last_seen.clone());
    check.failed(TimedOut { after_us: *after_us, limit_us: None, last_seen }).at(at_us / 1000)
}

/// Checks that every eviction left a quorum ready.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Quorum {
    pub check: Check,
    /// The number of members in steady state.
    pub members: u32,
    /// The minimum number of ready members.
    pub quorum: u32,
    /// The drains and evictions that began while the members were watched, in the order of their start times.
    pub disruptions: Vec<DrainStart>,
    /// The state of the members at the start, and after every change.
    pub seen: Vec<Members>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DrainStart {
    pub at_us: u64,
    pub what: Situation,
}

/// The members of a quorum at one moment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Members {
    pub at_us: u64,
    pub ready: u32,
    /// Members that had just started terminating.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub leaving: Vec<String>,
}

impl Quorum {
    pub fn check(&self) -> CheckResult {
        let leaving = || self.seen.iter().filter(|members| !members.leaving.is_empty());
        let result = match leaving().min_by_key(|members| members.ready) {
            None => {
                let shortfall = Shortfall::TooFew { operations: Counted::Evictions, seen: 0, needed: 1 };
                self.check.inconclusive(shortfall)
            }
            Some(lowest) if lowest.ready >= self.quorum => self.check.passed(self.finding(lowest)),
            Some(lowest) => {
                let first = leaving().find(|members| members.ready < self.quorum).unwrap_or(lowest);
                let label = format!("{} left, {} ready", list(&lowest.leaving), lowest.ready);
                self.check.failed(self.finding(lowest)).at(first.at_us / 1000).labelled(label)
            }
        };
        let fewest = self.seen.iter().map(|members| members.ready).min();
        let metric = fewest.map(|fewest| Metric::new(names::FEWEST_READY, f64::from(fewest), Unit::Pods));
        metric.into_iter().fold(result, CheckResult::with)
    }

    fn finding(&self, moment: &Members) -> Finding {
        let disruption = self.disruptions.iter().rfind(|disruption| disruption.at_us <= moment.at_us);
        let time_phrase =
            match disruption.map(|disruption| (&disruption.what, seconds(moment.at_us - disruption.at_us))) {
                Some((Situation::NodeDrained(node), time)) => format!("{time} into the drain of {node} "),
                Some((Situation::PodsEvicted(pods), time)) => format!("{time} into the evictions of {pods} "),
                _ => String::new(),
            };
        let ready = moment.ready;
        let of = self.members;
        let quorum = self.quorum;
        let were = was(ready.into());
        let are = is(quorum.into());
        let summary = format!("{time_phrase}only {ready} of {of} {{subject}} {were} ready; {quorum} {are} a quorum");
        Finding::from(FewestReady { ready, of, quorum, leaving: moment.leaving.clone() }).summarized(summary)
    }
}

/// Checks that a node was drained within its time limit.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Drain {
    /// The check of the drain. Its subject is the node.
    pub check: Check,
    pub limit_us: u64,
    pub from_us: u64,
    pub to_us: u64,
    pub result: DrainResult,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum DrainResult {
    Empty {
        evicted: usize,
        refusals: u64,
    },
    /// Pods remained on the node. `left` describes them.
    NotEmpty {
        left: String,
    },
    /// A pod remained on the node because its PDB allows no eviction, even though all pods of that PDB are ready. More
    /// time would not have helped.
    Blocked {
        pdb: String,
    },
}

impl Drain {
    pub fn check(&self) -> CheckResult {
        let us = self.to_us.saturating_sub(self.from_us);
        match &self.result {
            DrainResult::Empty { evicted, refusals } => {
                let metric = Metric::seconds(names::DRAIN_TIME, us as f64 / 1e6).limit(self.limit_us as f64 / 1e6);
                let result = self.check.passed(NodeEmptied { evicted: *evicted, refusals: *refusals });
                // Draining a node without pods is trivial, so its duration is not recorded as a metric.
                if *evicted == 0 { result } else { result.with(metric) }
            }
            DrainResult::NotEmpty { left } => {
                let finding = Finding::from(TimedOut { after_us: us, limit_us: None, last_seen: Some(left.clone()) });
                self.check.failed(finding).at(self.to_us / 1000)
            }
            DrainResult::Blocked { pdb } => {
                self.check.failed(NoEvictionAllowed { pdb: pdb.clone() }).at(self.to_us / 1000)
            }
        }
    }
}

/// Checks that the system returned to its steady state in time.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct SteadyState {
    pub check: Check,
    pub from_us: u64,
    pub limit_us: u64,
    /// What kept the system from its steady state. A new entry is recorded whenever that changes.
    pub seen: Vec<UnmetCondition>,
}

#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct UnmetCondition {
    pub at_us: u64,
    /// The condition that was unmet; empty if all conditions were met.
    pub what: String,
}

impl SteadyState {
    pub fn check(&self) -> CheckResult {
        let last_seen = self.seen.last().map(|last| last.what.clone());
        if last_seen.as_deref() == Some("") {
            return self.check.passed(AsExpected);
        }
        let deadline_us = self.from_us.saturating_add(self.limit_us);
        let finding = Finding::from(TimedOut { after_us: self.limit_us, limit_us: None, last_seen });
        self.check.failed(finding).at(deadline_us / 1000)
    }
}

#[cfg(test)]
#[path = "disruption_tests.rs"]
mod tests;
