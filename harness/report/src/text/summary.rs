//! One-sentence summaries of broken checks, for readers who know neither the check nor the scenario.

use super::anomaly::of_all;
use super::check::{
    after, conformance, detail, during, expected, finding, names_not_covered, refusals, subject, title,
};
use super::ingress::ingress_mistakes;
use super::mistake::{by_object, silent_routes};
use super::words::{count, group, is, list, milliseconds, number, plural, seconds, seconds_beside, was};
use super::{backup, matrix, startup};
use gauntlet_core::contract::network::Expected;
use gauntlet_core::finding::{Allowed, Finding};
use gauntlet_core::matrix::Cell;
use gauntlet_core::{Check, CheckResult, Outcome, Situation, names};

/// Summarizes a broken check in one sentence: the subject, the counts, the time and the limit. `None` if the promise's
/// own text is clearer.
pub fn summary(result: &CheckResult) -> Option<String> {
    // A startup failure is reported even if it might have been transient.
    let may_pass = result.outcome == Outcome::Unknown && matches!(result.finding, Finding::NotStarted { .. });
    if result.seen_outcome() != Outcome::Broken && !may_pass {
        return None;
    }
    let (check, of) = (&result.check, subject(&result.check));
    Some(match (check.id.name(), &result.finding) {
        (_, Finding::Recorded { summary, .. }) => return summary.clone(),
        (_, Finding::StaleAddress { client, name, us, stale_us, limit_us }) => format!(
            "DNS lacked the new address of {name} for {} after its pod was ready again, so that clients did not reach {client} for {}; {} are allowed",
            seconds(*stale_us),
            seconds_beside(*us, *limit_us),
            seconds(*limit_us)
        ),
        (_, Finding::CutRequests { .. }) => format!("pods of {of} ended in the middle of requests: {}", detail(result)),
        (_, Finding::Evictions { granted, allowed, other_pods, .. }) if granted > allowed && !other_pods.is_empty() => {
            let others = list(other_pods);
            format!("{granted} pods of {of} were evicted at once, since its budget also counts other pods: {others}")
        }
        (_, Finding::Unavailable { client, group: concerned, us, limit_us }) => {
            let whose = concerned.as_ref().map_or(String::new(), |name| format!(" ({})", group(name)));
            let (took, allowed) = (seconds_beside(*us, *limit_us), seconds(*limit_us));
            format!("{client} did not serve its clients for {took}{whose}; {allowed} are allowed")
        }
        (name, Finding::Losses { lost, acknowledged, allowed, .. }) => {
            let by = if name == names::REPLICATED_WRITES { "a replica" } else { "it" };
            let (lost_text, all, were) = (count(*lost), count(*acknowledged), was(*lost));
            let allowed = match allowed {
                Allowed::Count(allowed) => format!("{allowed} may be"),
                Allowed::Percent(allowed) => format!("{} % may be", number(*allowed)),
            };
            format!("{lost_text} of {all} writes to {of} that {by} had acknowledged {were} lost; {allowed}")
        }
        (_, Finding::FailedRequests { failed, of: all, limit_percent, .. }) => {
            let (failed, all, allowed) = (count(*failed), count(*all), number(*limit_percent));
            format!("{failed} of {all} requests to {of} failed{}; {allowed} % are allowed", when(check))
        }
        (_, Finding::Latency { p99_us, limit_us, .. }) => {
            let (took, allowed) = (milliseconds(*p99_us), milliseconds(*limit_us));
            format!("99 % of the requests to {of} took up to {took}{}; {allowed} are allowed", when(check))
        }
        (_, Finding::WithoutPods { us }) => format!("for {} no pod of {of} was ready{}", seconds(*us), when(check)),
        (names::NO_UNKNOWN_VALUES, Finding::History { anomalies, .. }) => {
            format!("{of} holds {} that no client wrote", plural(anomalies.total() as usize, "value"))
        }
        (name, Finding::History { acknowledged, anomalies }) => {
            let things = match name {
                names::JOBS_END_ONCE | names::NO_JOB_DUPLICATED | names::NO_JOB_LOST => "accepted jobs".to_owned(),
                names::READS_CURRENT | names::TRANSACTIONS_WHOLE => format!("reads of {of}"),
                names::REVISIONS_KEPT => format!("writes that {of} had acknowledged"),
                names::CONSUMER_RESUMES => format!("messages that a consumer of {of} had acknowledged"),
                _ => format!("messages that {of} had acknowledged"),
            };
            of_all(*acknowledged, &things, anomalies)
        }
        (names::NOTHING_ACKNOWLEDGED, Finding::Refusals { acknowledged, .. }) => {
            let publishes = if *acknowledged == 1 { "publish" } else { "publishes" };
            let (number, were) = (count(*acknowledged), was(*acknowledged));
            format!("{number} {publishes} {were} acknowledged{}; none may be", when(check))
        }
        (name, Finding::MustFail { succeeded, of: all }) => {
            let requests = if name == names::READS_NEED_QUORUM { "linearizable reads" } else { "writes" };
            let (succeeded, all) = (count(*succeeded), count(*all));
            format!("{succeeded} of {all} {requests} of {of} succeeded{}; none may", when(check))
        }
        (names::EVICTION_GRANTED, Finding::Evictions { granted: 0, allowed, replicas, .. }) => {
            format!("no pod of {of} could be evicted while all {replicas} were ready; its budget allows {allowed}")
        }
        (names::EVICTION_GRANTED, Finding::Evictions { granted, allowed, replicas, within_us, .. }) => {
            let within = seconds(*within_us);
            format!("{granted} of {replicas} pods of {of} were evicted within {within}; its budget allows {allowed}")
        }
        (_, Finding::Evictions { granted, allowed, .. }) => {
            format!(
                "{granted} pods of {of} were evicted at once and no eviction was refused; its budget allows {allowed}"
            )
        }
        (names::SERVICE_ANSWERS, Finding::Message { text }) => format!("the Service {of} does not answer: {text}"),
        (names::SERVICE_ANSWERS, Finding::NoAnswer { url, message }) => {
            format!("the Service {of} does not answer: {url}: {message}")
        }
        (names::EVICTED_PODS_RETURN, Finding::TimedOut { after_us, last_seen, .. }) => {
            let (time, seen) = (seconds(*after_us), seen(last_seen.as_ref()));
            format!("not all pods of {of} were ready again {time} after the evictions{seen}")
        }
        (names::EVICTED_PODS_RETURN, Finding::Message { text }) => {
            format!("not all pods of {of} were ready again after the evictions: {text}")
        }
        (_, Finding::Members { ready, of: all, quorum, during, after_us, .. }) => {
            let (few, enough) = (u64::from(*ready), u64::from(*quorum));
            let text = format!("only {ready} of {all} {of} {} ready; {quorum} {} a quorum", was(few), is(enough));
            match during {
                Some(Situation::NodeDrained(node)) => format!("{} into the drain of {node} {text}", seconds(*after_us)),
                Some(Situation::PodsEvicted(pods)) => {
                    format!("{} into the evictions of {pods} {text}", seconds(*after_us))
                }
                _ => text,
            }
        }
        (names::SCALES_IN, Finding::TimedOut { after_us, last_seen, .. }) => {
            let (time, seen) = (seconds(*after_us), seen(last_seen.as_ref()));
            format!("the autoscaler of {of} had not removed all pods above its minimum {time} after the load{seen}")
        }
        (names::SCALES_IN, finding) => {
            format!("the autoscaler of {of} does not remove pods as it should: {}", self::finding(finding))
        }
        (names::SCALES_OUT, Finding::TimedOut { after_us, last_seen, .. }) => {
            let (time, seen) = (seconds(*after_us), seen(last_seen.as_ref()));
            format!("the autoscaler of {of} had not added pods up to its maximum after {time} under load{seen}")
        }
        (names::SCALES_OUT, finding) => format!("the autoscaler of {of} adds no pods: {}", self::finding(finding)),
        (names::SCALE_UP_PACE, Finding::TimedOut { after_us, last_seen, .. }) => {
            let (time, seen) = (seconds(*after_us), seen(last_seen.as_ref()));
            format!("the autoscaler of {of} added too few pods within {time}{seen}")
        }
        (names::SCALE_UP_PACE, finding) => {
            format!("the autoscaler of {of} adds pods faster than promised: {}", self::finding(finding))
        }
        (names::MAXIMUM_STARTS, Finding::TimedOut { last_seen, .. }) => {
            format!("{of} cannot reach its autoscaler's maximum of pods{}", seen(last_seen.as_ref()))
        }
        (names::MAXIMUM_STARTS, finding @ Finding::NotStarted { .. }) => {
            format!("{of} cannot reach its autoscaler's maximum of pods: {}", self::finding(finding))
        }
        (names::SYMPTOM_SHOWS, Finding::TimedOut { after_us, last_seen, .. }) => {
            let (time, seen) = (seconds(*after_us), seen(last_seen.as_ref()));
            format!("the documented cause of `{of}` had not produced it after {time}{seen}")
        }
        (names::SYMPTOM_GOES, finding) => {
            format!("the symptom `{of}` did not disappear when its cause was corrected: {}", self::finding(finding))
        }
        (names::DRAIN_COMPLETES, blocked @ Finding::NoEvictionAllowed { .. }) => {
            format!("{of} cannot be drained: {}", self::finding(blocked))
        }
        (names::DRAIN_COMPLETES, Finding::TimedOut { after_us, last_seen, .. }) => {
            format!("{of} was not empty {} after its drain had begun{}", seconds(*after_us), seen(last_seen.as_ref()))
        }
        (names::STEADY_STATE, Finding::TimedOut { after_us, last_seen, .. }) => {
            let after = check.situation.as_ref().map_or(String::new(), |situation| format!(" {}", after(situation)));
            let time = seconds(*after_us);
            format!("the system was not in its steady state {time}{after}{}", seen(last_seen.as_ref()))
        }
        (names::REPLACED_ELSEWHERE, Finding::TimedOut { after_us, last_seen, .. }) => {
            let (time, seen) = (seconds(*after_us), seen(last_seen.as_ref()));
            format!("other nodes had not taken over all pods {time} after they were evicted{seen}")
        }
        (names::NONE_LEFT_OVER, Finding::TimedOut { after_us, last_seen, .. }) => {
            let after = check.situation.as_ref().map_or(String::new(), |situation| format!(" {}", after(situation)));
            format!("evicted pods had not terminated {}{after}{}", seconds(*after_us), seen(last_seen.as_ref()))
        }
        (_, Finding::InterruptedJobs(_)) => detail(result),
        (names::SPREAD_OVER_ZONES, finding) => {
            format!("{of} is configured to spread over zones, but {}", self::finding(finding))
        }
        (_, Finding::OutsideZone { .. }) => format!("{of} has too many pods in one zone: {}", detail(result)),
        (names::ONE_PRIMARY, Finding::Primaries { members }) => {
            format!("{of} had several primaries at the same time, which accept different writes: {}", list(members))
        }
        (names::COMMITS_CONFIRMED, finding @ Finding::Confirmations { .. }) => {
            format!("losing the primary of {of} may lose acknowledged writes: {}", self::finding(finding))
        }
        (names::REPLICA_TAKEOVER, Finding::Took { us, limit_us }) => {
            let allowed = limit_us.map_or(String::new(), |limit| format!("; {} are allowed", seconds(limit)));
            format!("a replica took over from {of} only after {}{allowed}", seconds(*us))
        }
        (names::REPLICA_TAKEOVER, Finding::TimedOut { after_us, limit_us, .. }) => {
            let allowed = limit_us.map_or(String::new(), |limit| format!("; {} are allowed", seconds(limit)));
            format!("no replica took over from {of} within {}{allowed}", seconds(*after_us))
        }
        (names::PRIMARY_REJOINS, Finding::TimedOut { after_us, last_seen, .. }) => {
            let time = seconds(*after_us);
            format!("{of} was not an in-sync replica {time} after it could start again{}", seen(last_seen.as_ref()))
        }
        (names::REPLICAS_CURRENT, Finding::TimedOut { after_us, last_seen, .. }) => {
            let after = check.situation.as_ref().map_or(String::new(), |situation| format!(" {}", after(situation)));
            let time = seconds(*after_us);
            format!("not every replica of every stream was current {time}{after}{}", seen(last_seen.as_ref()))
        }
        (names::SLOTS_SERVED, Finding::Majority { agree, of: all }) => {
            format!("{agree} of {all} nodes saw every slot served without {of}; a majority is required")
        }
        (names::SLOTS_SERVED, Finding::TimedOut { last_seen, .. }) => {
            format!("{of} did not fail over{}{}", when(check), seen(last_seen.as_ref()))
        }
        (names::CONFINEMENT, Finding::Conformance { properties, differences }) => {
            format!(
                "processes of {of} run with other privileges than promised: {}",
                conformance(properties, differences)
            )
        }
        (names::PERMISSIONS, Finding::Conformance { properties, differences }) => {
            format!("{of} has other permissions than promised: {}", conformance(properties, differences))
        }
        (
            names::EVENTS_DELIVERED
            | names::EVENT_STREAM_STAYS
            | names::IDENTITY_FROM_TOKEN
            | names::VOLUMES_BOUND_TO_NODE
            | names::VOLUMES_CLOSED
            | names::VOLUMES_RETAINED
            | names::VOLUMES_SHARED,
            finding,
        ) => {
            format!("it is not true that {}: {}", expected(check), self::finding(finding))
        }
        (_, Finding::NamesNotCovered { certificates }) => names_not_covered(certificates),
        (names::MUTUAL_TLS | names::EXPIRED_CERTIFICATE_REFUSED, Finding::Conformance { properties, differences }) => {
            format!("{of} does not enforce mutual TLS: {}", conformance(properties, differences))
        }
        (names::THRESHOLDS, Finding::Conformance { properties, differences }) => {
            format!(
                "the autoscaler of {of} has other thresholds than promised: {}",
                conformance(properties, differences)
            )
        }
        (names::TOKENS_REQUIRED, Finding::Conformance { properties, differences }) => {
            format!("{of} does not check tokens as promised: {}", conformance(properties, differences))
        }
        (names::CANARY_WEIGHTS, Finding::Conformance { properties, differences }) => {
            format!("a new version of {of} gets other shares than promised: {}", conformance(properties, differences))
        }
        (_, Finding::Conformance { properties, differences }) => {
            format!("{of} is not deployed as promised: {}", conformance(properties, differences))
        }
        (_, Finding::Mistakes { messages }) => refusals(messages).join("; "),
        (_, Finding::InManifests { mistakes }) => by_object(mistakes).join("; "),
        (_, Finding::IngressMistakes { mistakes }) => ingress_mistakes(mistakes).join("; "),
        (_, Finding::SilentRoutes { mistakes, last_seen }) => silent_routes(mistakes, last_seen).join("; "),
        (_, Finding::NotAccepted { messages }) => format!("the API refused {}", refusals(messages).join("; ")),
        (names::JOB_ENDS, Finding::NotStarted { cause, log, .. }) => startup::summary_of_job(of, cause, log),
        (_, Finding::NotStarted { cause, log, .. }) => startup::summary(of, cause, log),
        (_, Finding::Restarts { .. }) => format!("{}, though no fault was injected there", detail(result)),
        (_, Finding::StreamReplicas { .. }) => detail(result),
        (names::REACHABILITY, Finding::Reachability { unexpected, more, .. }) => {
            return unexpected.first().map(|first| reached(first, unexpected.len() - 1 + *more as usize));
        }
        (names::BACKUP_JOB, Finding::TimedOut { after_us, .. }) => {
            format!("the backup of {of} had not ended after {}", seconds(*after_us))
        }
        (names::BACKUP_JOB, finding) => format!("the backup of {of} failed: {}", self::finding(finding)),
        (names::BACKUP_FILES, _) => format!("the backup of {of} left no complete set of files: {}", detail(result)),
        (names::BACKUP_TAKEN, finding) => format!("{of} cannot be backed up: {}", self::finding(finding)),
        (names::LOG_ARCHIVED, finding) => {
            format!("the write-ahead log of {of} is not archived: {}", self::finding(finding))
        }
        (names::BACKUP_RESTORES, finding) => {
            format!("{of} was not restored from a backup that reported success: {}", self::finding(finding))
        }
        (names::EMPTY_BACKUP_REFUSED, _) => format!("a restore of {of} reported success from an empty file"),
        (names::CORRUPTED_BACKUP_REFUSED, _) => format!("a restore of {of} reported success from a corrupted file"),
        (names::COMPLETE_BACKUP_RESTORES, finding @ Finding::RestoreFailed { .. }) => {
            let taken = format!("a backup of {of} that was taken{}", when(check));
            format!("{taken} reported success and was not restored: {}", self::finding(finding))
        }
        (names::RESTORE_WORKS, finding) => {
            let after = check.situation.as_ref().map_or(String::new(), |situation| format!(" {}", after(situation)));
            format!("the documented restore of {of} failed{after}: {}", self::finding(finding))
        }
        (names::DATA_MIGRATED, finding) => {
            format!("the new {of} differs from the old one: {}", self::finding(finding))
        }
        (names::MIGRATION_WORKS, finding) => format!("the migration failed: {}", self::finding(finding)),
        (names::COMMAND_WORKS | names::OVERLAY_BUILDS, finding) => {
            format!("the documented command `{of}` fails{}: {}", when(check), self::finding(finding))
        }
        (names::PROCEDURE_WORKS, finding) => {
            format!("the procedure `{of}` does not do what it says{}: {}", when(check), self::finding(finding))
        }
        (_, Finding::Dataset(comparison)) => backup::not_restored(comparison, of),
        (names::INCOMPLETE_BACKUP_REPORTED, finding) => {
            let why = self::finding(finding);
            format!("a backup of {of} could not save everything{}, and still {why}", when(check))
        }
        (names::TRUNCATED_BACKUP_REFUSED, finding) => {
            format!("a restore of {of} reported success without all of its backup: {}", self::finding(finding))
        }
        (names::REPLICAS_PER_PRIMARY, Finding::Value { expected, found }) => {
            format!("the primary {of} has {found} of the {expected} replicas that are promised")
        }
        (names::JOBS_DONE, Finding::NoAnswer { url, message }) => format!("{of} refuses jobs: {url}: {message}"),
        (_, Finding::Value { .. }) => {
            format!("for the backup of {of}, it is not true that {}: {}", title(result), detail(result))
        }
        _ => return None,
    })
}

fn when(check: &Check) -> String {
    check.situation.as_ref().map_or(String::new(), |situation| format!(" {}", during(situation)))
}

fn seen(last_seen: Option<&String>) -> String {
    last_seen.map_or(String::new(), |seen| format!(": {seen}"))
}

fn reached(first: &Cell, others: usize) -> String {
    let (from, to, port) = (&first.from, &first.to, matrix::port(first));
    let more = if others > 0 { format!("; {others} more of its connections went wrong") } else { String::new() };
    match first.expected {
        Expected::Allowed(_) => format!("{from} got no answer from {to} on {port}, which a rule allows{more}"),
        Expected::Denied(_) | Expected::Open(_) => {
            format!("{from} reached {to} on {port}, which no rule allows{more}")
        }
    }
}
