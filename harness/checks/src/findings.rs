//! The findings of the checks on client histories. The engine reads some of their values to decide whether an
//! overloaded machine may have caused a failure.

use gauntlet_findings::findings;
use gauntlet_findings::words::{self, count, list, milliseconds, number, seconds, seconds_beside, was};
use gauntlet_histories::checkers::{Anomalies, sentences};
use gauntlet_histories::history::OperationGroup;
use serde::{Deserialize, Serialize};

findings! {
    pub NoLongerReady { pods: Vec<String> } = "no-longer-ready" => format!("{} no longer ready", list(pods));
}

findings! {
    /// How many acknowledged writes were lost. If `by_replica` is set, the numbers cover only the writes that a replica
    /// had acknowledged too.
    #[derive(Deserialize)]
    pub Losses { lost: u64, acknowledged: u64, allowed: Allowed, examples: Anomalies, by_replica: bool } = "losses"
        => losses(*lost, *acknowledged, *allowed, examples)
        => {
            let writes = match *by_replica {
                true => "writes to {subject} that a replica had acknowledged",
                false => "acknowledged writes to {subject}",
            };
            let were = was(*lost);
            let lost = count(*lost);
            let all = count(*acknowledged);
            format!("{lost} of {all} {writes} {were} lost{}", allowed.clause())
        };
    #[derive(Deserialize)]
    pub HistoryChecked { acknowledged: u64, anomalies: Anomalies } = "history-checked" => match anomalies.total() {
        0 => format!("all of {}", count(*acknowledged)),
        _ => sentences::examples(anomalies),
    };
    pub CleanControl { operations: u64 } = "clean-control"
        => format!("{operations} operations without the fault, and nothing lost");
    /// The longest time without a successful operation while the client was trying.
    #[derive(Deserialize)]
    pub Unavailable { client: String, group: Option<OperationGroup>, us: u64, limit_us: u64 } = "unavailable"
        => format!("unavailable for up to {}{}", seconds_beside(*us, *limit_us), words::allowed(Some(*limit_us)))
        => {
            let whose = group.as_ref().map_or(String::new(), |group| format!(" ({})", group.title()));
            let took = seconds_beside(*us, *limit_us);
            let allowed = seconds(*limit_us);
            format!("{client} did not serve its clients for {took}{whose}; {allowed} are allowed")
        };
    /// Unavailability that exceeded the limit only because DNS returned a pod's old address. `name` is the pod's DNS
    /// name, and `stale_us` is how long DNS kept returning the old address after the pod was ready again.
    pub StaleAddress { client: String, name: String, us: u64, stale_us: u64, limit_us: u64 } = "stale-address"
        => {
            let took = seconds_beside(*us, *limit_us);
            let allowed = seconds(*limit_us);
            let stale = seconds(*stale_us);
            format!("unavailable for {took}, {allowed} allowed; for {stale} of it DNS lacked the new address of {name}")
        }
        => {
            let took = seconds_beside(*us, *limit_us);
            let allowed = seconds(*limit_us);
            let stale = seconds(*stale_us);
            format!(
                "DNS lacked the new address of {name} for {stale} after its pod was ready again, \
                 so that clients did not reach {client} for {took}; {allowed} are allowed"
            )
        };
    /// Requests whose connection the server closed before responding.
    pub InterruptedRequests { interrupted: u64, of: u64, limit: u64 } = "interrupted-requests"
        => format!(
            "{} of {} requests were interrupted and have an unknown outcome, {limit} allowed",
            count(*interrupted),
            count(*of)
        )
        => "pods of {subject} ended in the middle of requests: {finding}";
    #[derive(Deserialize)]
    pub FailedRequests {
        failed: u64,
        of: u64,
        limit_percent: f64,
        /// Too many requests failed, but only in bursts no longer than a Service takes to update its endpoints.
        in_short_bursts: bool,
    } = "failed-requests"
        => format!("{} of {} requests failed, {} % allowed", count(*failed), count(*of), number(*limit_percent))
        => {
            let failed = count(*failed);
            let all = count(*of);
            let allowed = number(*limit_percent);
            format!("{failed} of {all} requests to {{subject}} failed{{during}}; {allowed} % are allowed")
        };
    pub RequestLatency { p99_us: u64, requests: u64, limit_us: u64 } = "request-latency"
        => {
            let took = milliseconds(*p99_us);
            let allowed = milliseconds(*limit_us);
            format!("p99 latency of {} requests was {took}, {allowed} allowed", count(*requests))
        }
        => {
            let took = milliseconds(*p99_us);
            let allowed = milliseconds(*limit_us);
            format!("99 % of the requests to {{subject}} took up to {took}{{during}}; {allowed} are allowed")
        };
    /// The outcomes of publishes at a time when the broker must acknowledge none, because it has no quorum. An
    /// unanswered publish timed out or lost its connection.
    pub PublishOutcomes { refused: u64, unanswered: u64, acknowledged: u64 } = "publish-outcomes"
        => format!(
            "{} of {} publishes were acknowledged",
            count(*acknowledged),
            count(acknowledged + refused + unanswered)
        )
        => "{finding}{during}, but none may be acknowledged";
    /// The number of requests that succeeded at a time when all had to fail, because the store had no quorum.
    pub MustFail { succeeded: u64, of: u64 } = "must-fail"
        => format!("{} of {} requests succeeded", count(*succeeded), count(*of));
    /// The longest time in which no pod of a Service was ready.
    pub WithoutPods { us: u64 } = "without-pods"
        => format!("no ready pod for {}", seconds(*us))
        => format!("for {} no pod of {{subject}} was ready{{during}}", seconds(*us));
}

/// The limit on lost writes, as a finding states it.
#[derive(Debug, Clone, Copy, PartialEq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Allowed {
    Count(u64),
    Percent(f64),
    /// Only writes that may not have reached a replica when the fault began.
    AroundFault,
}

impl Allowed {
    /// Returns the clause that states this limit at the end of a sentence, such as `; the limit is 2`. The clause is
    /// empty if no loss is allowed.
    fn clause(self) -> String {
        match self {
            Self::Count(0) => String::new(),
            Self::Percent(percent) if percent <= 0.0 => String::new(),
            Self::Count(_) | Self::Percent(_) => format!("; the limit is {self}"),
            Self::AroundFault => "; only writes around the time of the fault may be lost".to_owned(),
        }
    }
}

impl std::fmt::Display for Allowed {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            Self::Count(allowed) => allowed.fmt(f),
            Self::AroundFault => f.write_str("only those around the fault"),
            Self::Percent(allowed) => write!(f, "{} %", number(*allowed)),
        }
    }
}

fn losses(lost: u64, acknowledged: u64, allowed: Allowed, examples: &Anomalies) -> String {
    let share = format!("{} of {} lost", count(lost), count(acknowledged));
    let text = match allowed {
        Allowed::Count(_) | Allowed::AroundFault => format!("{share}, {allowed} allowed"),
        Allowed::Percent(allowed) => {
            let percent = if acknowledged > 0 { lost as f64 / acknowledged as f64 * 100.0 } else { 0.0 };
            // If the loss is far above the limit, one decimal place is enough.
            let percent = if percent > 2.0 * allowed + 1.0 { (percent * 10.0).floor() / 10.0 } else { percent };
            format!("{share} ({} %), {} % allowed", number(percent), number(allowed))
        }
    };
    if examples.examples.is_empty() { text } else { format!("{text}: {}", sentences::examples(examples)) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_limit_on_lost_writes_is_named_only_if_it_allows_a_loss() {
        for (allowed, expected) in [
            (Allowed::Count(0), ""),
            (Allowed::Percent(0.0), ""),
            (Allowed::Count(2), "; the limit is 2"),
            (Allowed::Percent(1.0), "; the limit is 1 %"),
        ] {
            assert_eq!(allowed.clause(), expected);
        }
    }
}
