//! Titles and details of check results.

use super::anomaly::{self, examples, shortfalls};
use super::ingress::{self, ingress_mistake, ingress_mistakes};
use super::jobs;
use super::mistake::{by_object, limited_use, mistake, silent_routes};
use super::not_observed::{late_service_rules, not_observed, overloaded};
use super::words::{count, is, list, milliseconds, number, plural, seconds, seconds_beside};
use super::{backup, matrix, property, startup};
use gauntlet_core::checkers::Anomalies;
use gauntlet_core::checkers::job_runs::InterruptedJobs;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::finding::{AlertState, Allowed, Finding, NameNotCovered, PropertyDifference};
use gauntlet_core::matrix::Cell;
use gauntlet_core::{Check, CheckResult, Outcome, Situation, Subject, names};
use std::collections::BTreeMap;
use std::time::Duration;

/// The label of a result's outcome.
pub fn word(result: &CheckResult) -> &'static str {
    match (result.outcome, result.unconfirmed_outcome) {
        (Outcome::Held, _) => "held",
        (Outcome::Broken, _) => "broken",
        (Outcome::Unknown, _) => "unknown",
        (Outcome::Accepted, _) => "accepted failure",
        (Outcome::NotJudged, _) => "not judged",
        (Outcome::Unconfirmed, Some(Outcome::Held)) => "unconfirmed, looks held",
        (Outcome::Unconfirmed, Some(Outcome::Broken)) => "unconfirmed, looks broken",
        (Outcome::Unconfirmed, _) => "unconfirmed, unknown",
    }
}

/// The check's title, which states the expected behaviour.
pub fn title(result: &CheckResult) -> String {
    match &result.finding {
        Finding::Recorded { title, .. } => title.clone(),
        Finding::Conformance { .. } if result.check.id.name() != names::EXPIRED_CERTIFICATE_REFUSED => {
            format!("{} of {} as promised", result.check.id.name().replace('-', " "), subject(&result.check))
        }
        _ => expected(&result.check),
    }
}

pub(super) fn expected(check: &Check) -> String {
    let of = subject(check);
    let (during, after) = (check.situation.as_ref().map(during), check.situation.as_ref().map(after));
    let during = |text: &str| format!("{text}{}", during.as_ref().map_or(String::new(), |when| format!(" {when}")));
    let after = |text: &str| format!("{text}{}", after.as_ref().map_or(String::new(), |when| format!(" {when}")));
    match check.id.name() {
        names::ACKNOWLEDGED_WRITES => format!("acknowledged writes to {of} are not lost"),
        names::ALERT_FIRES => format!("the alert {of} reaches an Alertmanager when its targets are unreachable"),
        names::ALERT_SILENT => format!("the alert {of} does not fire while the system is healthy"),
        names::ALERT_WAITS => format!("the alert {of} fires once its cause has lasted for the promised duration"),
        names::ALWAYS_A_POD => during(&format!("{of} always has a pod that is ready")),
        names::ANSWERS_IN_TIME => during(&format!("{of} answers in time")),
        names::BACKUP_FAILED_JOBS_KEPT => "as many failed backup jobs are kept as promised".to_owned(),
        names::BACKUP_FILES => "the backup's files are complete".to_owned(),
        names::BACKUP_JOB => during("the backup job succeeds"),
        names::BACKUP_NOT_SUSPENDED => "the backup schedule is not suspended".to_owned(),
        names::BACKUP_RESTORES => after(&format!("{of} is restored from its backup")),
        names::BACKUP_SCHEDULE => "the backup schedule is the promised one".to_owned(),
        names::BACKUP_SUCCESSFUL_JOBS_KEPT => "as many successful backup jobs are kept as promised".to_owned(),
        names::BACKUP_WITH_ROOM => "the backup job succeeds on a volume with enough free space".to_owned(),
        names::BACKUP_TAKEN => format!("{of} can be backed up"),
        names::BUDGET_PROTECTS_REST => during(&format!("the disruption budget of {of} protects its remaining pods")),
        names::CANARY_COMPLETES => format!("the canary release of {of} completes in time"),
        names::CANARY_WEIGHTS => format!("a new version of {of} gets the promised shares of requests"),
        names::CERTIFICATE_FITS => format!("certificates of the Ingress {of} are valid and match its hosts"),
        names::CERTIFICATE_LIFETIME => format!("certificates that {of} serves are valid for as long as promised"),
        names::CERTIFICATE_SERVED => format!("TLS clients of the Ingress {of} get a valid certificate for their host"),
        names::COMMAND_WORKS => during(&format!("`{of}` works as documented")),
        names::COMMITS_CONFIRMED => {
            format!("a replica of {of} confirms each commit before it is acknowledged to clients")
        }
        names::COMPLETE_BACKUP_RESTORES => during("everything is restored from a backup that succeeded"),
        names::CONFINEMENT => format!("pods of {of} have no more privileges than promised"),
        names::CONNECTIONS_SUFFICE => format!("{of} has enough connections for all pods"),
        names::CONSUMER_RESUMES => "the consumer resumes where it left off".to_owned(),
        names::CORRUPTED_BACKUP_REFUSED => "a restore from a corrupted file does not report success".to_owned(),
        names::CORS_AS_SET => {
            format!("the Ingress {of} allows CORS requests from the configured origins and no others")
        }
        names::DATA_MIGRATED => format!("the new {of} has everything that the old one held"),
        names::DATA_RESTORED => after("everything acknowledged before the backup is restored"),
        names::DATA_UNREADABLE => during("not all data can be read"),
        names::DRAIN_COMPLETES => format!("draining {of} completes"),
        names::EVENTS_DELIVERED => format!("the event streams of {of} announce its jobs"),
        names::EVENT_STREAM_STAYS => format!("the event streams of {of} stay open"),
        names::EVICTED_PODS_RETURN => format!("evicted pods of {of} become ready again"),
        names::EMPTY_BACKUP_REFUSED => "a restore from an empty file does not report success".to_owned(),
        names::ENOUGH_MEMORY => during(&format!("no container of {of} is OOM-killed")),
        names::EVICTION_GRANTED => format!("an eviction that the disruption budget of {of} allows is granted"),
        names::EVICTION_REFUSED => format!("an eviction that the disruption budget of {of} does not allow is refused"),
        names::EXPIRED_CERTIFICATE_REFUSED => format!("{of} refuses clients whose certificate has expired"),
        names::FEW_REQUESTS_FAIL => during(&format!("hardly any request to {of} fails")),
        names::HTTPS_REDIRECT => format!("the Ingress {of} redirects HTTP to HTTPS"),
        names::IDENTITY_FROM_TOKEN => format!("{of} gets the identity in a token, and not one that a client claims"),
        names::INCOMPLETE_BACKUP_REPORTED => during("no incomplete backup reports success"),
        names::INTACT_BACKUP_RESTORES => "the backup is restored once its file is complete again".to_owned(),
        names::INTERRUPTED_RUNS_REPEATED => "a run that a kill interrupts is repeated".to_owned(),
        names::JOB_ENDS => format!("{of} completes"),
        names::NEW_JOBS_SUCCEED => "jobs that are accepted after the fault succeed".to_owned(),
        names::JOBS_DONE => "jobs are accepted and completed in time".to_owned(),
        names::JOBS_END_ONCE => "every accepted job finishes exactly once".to_owned(),
        names::NO_JOB_DUPLICATED => "no job finishes twice or is rerun needlessly".to_owned(),
        names::NO_JOB_LOST => "every accepted job finishes".to_owned(),
        names::LOG_ARCHIVED => format!("the write-ahead log of {of} is archived"),
        names::MAJORITY_SERVED => during(&format!("clients of {of} are served")),
        names::MANIFESTS_ACCEPTED => "the API accepts every object".to_owned(),
        names::MANIFESTS_CONSISTENT => "the manifests have no mistakes".to_owned(),
        names::MAXIMUM_STARTS => format!("{of} can run its autoscaler's maximum number of replicas"),
        names::MEMBERS_AGREE => format!("all members of {of} form one cluster with one leader"),
        names::MEMBERS_CATCH_UP => after(&format!("all members of {of} have caught up")),
        names::MESSAGES_INTACT => format!("messages acknowledged by {of} are stored exactly once and in order"),
        names::MIGRATION_WORKS => "every step of the migration works".to_owned(),
        names::METRIC_THERE => format!("the metric {of} exists"),
        names::MIGRATION_COMPLETES => format!("an interrupted migration by {of} is completed by another run"),
        names::LIMITS_APPLIED => format!("a container without resources gets the promised defaults in {of}"),
        names::MUTUAL_TLS => format!("{of} serves only clients with a certificate, over TLS"),
        names::NAMES_COVERED => format!("certificates of {of} cover the names by which clients know it"),
        names::NOTHING_ACKNOWLEDGED => during("nothing is acknowledged"),
        names::NONE_LEFT_OVER => after("no pod is left over"),
        names::NO_REPEATED_WARNINGS => format!("{of} has no repeated Warning events"),
        names::NO_UNKNOWN_VALUES => format!("{of} holds no value that no client wrote"),
        names::ONE_PRIMARY => format!("{of} has one primary at a time"),
        names::OVERLAY_BUILDS => format!("`{of}` refers to a folder that builds"),
        names::PERMISSIONS => format!("{of} has exactly the promised Kubernetes API permissions"),
        names::PODS_STAY => format!("pods of {of} are not replaced"),
        names::REQUESTS_NOT_CUT => format!("pods of {of} finish in-flight requests before they terminate"),
        names::PRIMARY_REJOINS => "the old primary rejoins as a replica in sync".to_owned(),
        names::PROCEDURE_WORKS => during(&format!("the procedure `{of}` does what it says")),
        names::QUORUM_DURING_ROLLOUT => format!("a rollout leaves a quorum of {of} ready"),
        names::QUORUM_IN_OTHER_ZONES => format!("the loss of any zone leaves a quorum of {of}"),
        names::QUORUM_KEPT => format!("every eviction leaves a quorum of {of} ready"),
        names::RATE_LIMITED => format!("the Ingress {of} refuses requests above its limit, and none below"),
        names::REACHABILITY => format!("{of} reaches its allowed destinations and no others"),
        names::READS_CURRENT => format!("reads of {of} see all previously acknowledged writes"),
        names::READS_NEED_QUORUM => during(&format!("{of} answers no linearizable read")),
        names::REPLACED_ELSEWHERE => during("other nodes take over its pods"),
        names::REPLICAS_CURRENT => after("all replicas of all streams are current again"),
        names::REPLICATED_WRITES => format!("writes to {of} that a replica acknowledged are not lost"),
        names::REPLICA_TAKEOVER => "a replica takes over from the lost primary".to_owned(),
        names::REPLICAS_IN_SYNC => "every replica is in sync with its primary".to_owned(),
        names::REPLICAS_PER_PRIMARY => "every primary has as many replicas as promised".to_owned(),
        names::RESTORE_WORKS => after("the documented restore works"),
        names::REVISIONS_KEPT => format!("every member of {of} has each write in its revision"),
        names::ROLLBACK_POSSIBLE => format!("a bad release of {of} can be rolled back"),
        names::ROUTES_ANSWER => format!("every route of the Ingress {of} leads to a pod that answers"),
        names::SCALES_IN => format!("the autoscaler of {of} removes pods after the load, down to its minimum"),
        names::SCALE_UP_PACE => format!("the autoscaler of {of} adds pods at the promised rate"),
        names::SCALES_OUT => format!("the autoscaler of {of} adds pods up to its maximum"),
        names::CLIENT_RECOVERS => format!("{} able to write once all pods are ready", who(check.subject.as_ref())),
        names::SERVICE_RECOVERS => format!("{} served again once all pods are ready", who(check.subject.as_ref())),
        names::SERVED_AGAIN => after(&format!("{} served again in time", who(check.subject.as_ref()))),
        names::SERVED_BY_RELEASE => "no pod of the previous release still answers".to_owned(),
        names::SERVICE_ANSWERS => during(&format!("the Service {of} answers")),
        names::SESSION_AFFINITY => format!("the Ingress {of} routes a returning client to the same pod"),
        names::SHARD_SERVED_AGAIN => "clients of the lost shard are served again in time".to_owned(),
        names::SLOTS_SERVED if check.situation.is_some() => during(&format!("all slots of {of} are served")),
        names::SLOTS_SERVED => "all slots are served without the lost primary".to_owned(),
        names::SPREAD_OVER_ZONES => format!("pods of {of} are in several zones"),
        names::STAYS_READY => format!("pods of {of} stay ready and do not restart"),
        names::STEADY_STATE => after("the system returns to its steady state"),
        names::STREAM_REPLICAS => "every stream has its replicas".to_owned(),
        names::SURVIVORS_KEEP_RUNNING => during("no other container restarts"),
        names::SYMPTOM_GOES => format!("the symptom `{of}` disappears once its cause is corrected"),
        names::SYMPTOM_SHOWS => format!("the documented cause of `{of}` produces it"),
        names::TARGET_SCRAPED => format!("Prometheus scrapes every target of {of}"),
        names::THRESHOLDS => format!("the autoscaler of {of} adds pods above its promised targets, and none below"),
        names::TIMEOUTS_AS_SET => format!("the Ingress {of} keeps idle connections open for its configured timeouts"),
        names::TLS_VERSIONS => format!("the Ingress {of} offers exactly the configured TLS versions"),
        names::TOKENS_REQUIRED => format!("{of} serves only requests with a valid token"),
        names::TRANSACTIONS_WHOLE => format!("transactions of {of} are atomic"),
        names::TRUNCATED_BACKUP_REFUSED => "a restore from a truncated file does not report success".to_owned(),
        names::SLOW_RESPONSE_ARRIVES => format!("the Ingress {of} waits more than a minute for an HTTP response"),
        names::WEBSOCKET_STAYS => format!("a WebSocket through the Ingress {of} stays open while it is idle"),
        names::WRITES_NEED_QUORUM => during(&format!("{of} acknowledges no write")),
        names::WORKLOAD_STARTS => format!("{of} starts and becomes ready"),
        names::VOLUMES_CLOSED => format!("unrelated pods cannot mount the volumes {of}"),
        names::VOLUMES_BOUND_TO_NODE if check.situation.as_ref().is_some_and(|it| *it != Situation::NoFault) => {
            during(&format!("the volume {of} keeps its pod from other nodes"))
        }
        names::VOLUMES_BOUND_TO_NODE => format!("the volumes {of} keep their pods on one node"),
        names::VOLUMES_RETAINED => format!("the data of the volumes {of} outlives their claims"),
        names::VOLUMES_SHARED => format!("pods on several nodes write to the volumes {of}"),
        names::UNAVAILABILITY => during(&format!("{of} is not unavailable for too long")),
        // Checks without a title of their own use their name.
        other => {
            let about = check.subject.as_ref().map_or(String::new(), |_| format!(" ({of})"));
            during(&format!("{}{about}", other.replace('-', " ")))
        }
    }
}

pub(super) fn subject(check: &Check) -> &str {
    match &check.subject {
        Some(Subject::Publishers) => "the publishers",
        Some(Subject::Consumer) => "the consumer",
        subject => subject.as_ref().and_then(Subject::name).unwrap_or("the system"),
    }
}

fn who(subject: Option<&Subject>) -> String {
    match subject {
        Some(Subject::Publishers) => "publishers are".to_owned(),
        Some(Subject::Consumer) => "the consumer is".to_owned(),
        Some(Subject::Client(name)) => format!("clients of {name} are"),
        _ => "clients are".to_owned(),
    }
}

pub(super) fn during(situation: &Situation) -> String {
    match situation {
        Situation::PodDown(pod) => format!("while {pod} is down"),
        Situation::PeerDown => "while a peer is down".to_owned(),
        Situation::QuorumLost => "without a quorum".to_owned(),
        Situation::ShardDown => "while a shard is down".to_owned(),
        Situation::CutOffFromPeers(pod) => format!("while {pod} is cut off from its peers"),
        Situation::CutOffFromClients(pod) => format!("while {pod} is cut off from its clients"),
        Situation::NodeDrained(node) => format!("during the drain of {node}"),
        Situation::PodsEvicted(workload) => format!("during the evictions of {workload}"),
        Situation::DataDeleted => "after all data was deleted".to_owned(),
        Situation::VolumesLost => "after the volumes were lost".to_owned(),
        Situation::VolumeFull => "while the volume is full".to_owned(),
        Situation::Restarted => "during the rolling restart".to_owned(),
        Situation::PodsKilled => "while lost pods are replaced".to_owned(),
        Situation::NodesDrained => "while nodes are drained".to_owned(),
        Situation::NodeLost => "while a node is down".to_owned(),
        Situation::NodeFrozen => "while a node is frozen".to_owned(),
        Situation::NodeIsolated => "while a node is cut off".to_owned(),
        Situation::ZoneLost => "while a zone is down".to_owned(),
        Situation::PowerCut => "after a power cut".to_owned(),
        Situation::ApiAway => "while the API server is down".to_owned(),
        Situation::ControlPlaneLeaderLost => "while a control plane node is down".to_owned(),
        Situation::ReleaseFailed => "while bad releases are rolled out".to_owned(),
        Situation::Upgraded => "during the upgrade".to_owned(),
        Situation::ProceduresFollowed => "while documented commands are run".to_owned(),
        Situation::MigrationInterrupted => "while a migration is interrupted".to_owned(),
        Situation::WorkersKilled => "while workers are killed".to_owned(),
        Situation::Loaded => "while its pods are busy".to_owned(),
        Situation::ScaledDown => "while autoscalers remove pods".to_owned(),
        Situation::NoFault => "without a fault".to_owned(),
    }
}

pub(super) fn after(situation: &Situation) -> String {
    match situation {
        Situation::PodDown(pod) => format!("after the loss of {pod}"),
        Situation::PeerDown => "after the loss of a peer".to_owned(),
        Situation::QuorumLost => "after the loss of the quorum".to_owned(),
        Situation::ShardDown => "after the loss of a shard".to_owned(),
        Situation::CutOffFromPeers(pod) => format!("after {pod} was cut off from its peers"),
        Situation::CutOffFromClients(pod) => format!("after {pod} was cut off from its clients"),
        Situation::NodeDrained(node) => format!("after the drain of {node}"),
        Situation::PodsEvicted(workload) => format!("after the evictions of {workload}"),
        Situation::VolumeFull => "after the volume was full".to_owned(),
        Situation::Restarted => "after the rolling restart".to_owned(),
        Situation::PodsKilled => "after the loss of a pod of each workload".to_owned(),
        Situation::NodeLost => "after the loss of a node".to_owned(),
        Situation::NodeFrozen => "after a node was frozen".to_owned(),
        Situation::NodeIsolated => "after a node was cut off".to_owned(),
        Situation::ZoneLost => "after the loss of a zone".to_owned(),
        Situation::ApiAway => "after the API server was down".to_owned(),
        Situation::ControlPlaneLeaderLost => "after the loss of a control plane node".to_owned(),
        Situation::ReleaseFailed => "after the rollback of a bad release".to_owned(),
        Situation::Upgraded => "after the upgrade".to_owned(),
        Situation::ProceduresFollowed => "after the documented commands".to_owned(),
        Situation::MigrationInterrupted => "after an interrupted migration".to_owned(),
        Situation::WorkersKilled => "after the loss of workers".to_owned(),
        other => during(other),
    }
}

/// The hint for requests that may have been routed to terminated pods.
const LEFT_TOO_EARLY: &str = "\nhint: requests failed only in short bursts, as when a Service still routes to a terminated pod: \
                              kube-proxy updates its rules about a second late. Add a preStop hook that sleeps for a few seconds \
                              (an embedded cluster simulates that delay, and --ideal shows whether it is the cause)";

/// Describes what a check observed, with numbers.
pub fn detail(result: &CheckResult) -> String {
    match (result.check.id.name(), &result.finding) {
        (names::EVICTION_REFUSED, Finding::Evictions { refusal: Some(refusal), .. }) => refusal.clone(),
        (names::STEADY_STATE, Finding::AsExpected) => "everything is ready".to_owned(),
        (_, Finding::FailedRequests { in_short_bursts: true, .. })
            if result.check.situation.as_ref().is_some_and(Situation::is_planned) =>
        {
            finding(&result.finding) + LEFT_TOO_EARLY
        }
        (_, finding) => self::finding(finding),
    }
}

/// Describes a finding, independently of any check.
pub fn finding(finding: &Finding) -> String {
    match finding {
        Finding::AsExpected => "as expected".to_owned(),
        Finding::Message { text } => text.clone(),
        Finding::Observed { observed } => super::proof::observed(observed),
        Finding::Unproven { reason } => super::proof::unproven(reason),
        Finding::Volume { state } => super::volume::volume(state),
        Finding::NoRollback { is_paused: true } => "it is paused".to_owned(),
        Finding::NoRollback { is_paused: false } => "no rollout history found".to_owned(),
        Finding::Took { us, limit_us } => format!("after {}{}", seconds(*us), allowed(*limit_us)),
        Finding::TimedOut { after_us, limit_us, last_seen } => {
            let last_seen = last_seen.as_ref().map_or(String::new(), |seen| format!("; last seen: {seen}"));
            format!("timed out after {}{}{last_seen}", seconds(*after_us), allowed(*limit_us))
        }
        Finding::Value { expected, found } => format!("{found}, promised {expected}"),
        Finding::Majority { agree, of } => format!("{agree} of {of} members agree"),
        Finding::Insufficient { reasons } => shortfalls(reasons),
        Finding::Losses { lost, acknowledged, allowed, examples } => losses(*lost, *acknowledged, *allowed, examples),
        Finding::History { acknowledged, anomalies } if anomalies.total() == 0 => {
            format!("all of {}", count(*acknowledged))
        }
        Finding::History { anomalies, .. } => examples(anomalies),
        Finding::Unavailable { us, limit_us, .. } => {
            format!("unavailable for up to {}{}", seconds_beside(*us, *limit_us), allowed(Some(*limit_us)))
        }
        Finding::StaleAddress { name, us, stale_us, limit_us, .. } => {
            let (took, stale) = (seconds_beside(*us, *limit_us), seconds(*stale_us));
            format!(
                "unavailable for {took}{}; for {stale} of it DNS lacked the new address of {name}",
                allowed(Some(*limit_us))
            )
        }
        Finding::CutRequests { cut, of, limit } => {
            format!(
                "{} of {} requests were interrupted and have an unknown outcome, {limit} allowed",
                count(*cut),
                count(*of)
            )
        }
        Finding::FailedRequests { failed, of, limit_percent, .. } => {
            let allowed = number(*limit_percent);
            format!("{} of {} requests failed, {allowed} % allowed", count(*failed), count(*of))
        }
        Finding::Latency { p99_us, requests, limit_us } => {
            let (took, requests) = (milliseconds(*p99_us), count(*requests));
            format!("p99 latency of {requests} requests was {took}, {} allowed", milliseconds(*limit_us))
        }
        Finding::Refusals { refused, unanswered, acknowledged } => {
            let all = acknowledged + refused + unanswered.unwrap_or(0);
            format!("{} of {} publishes were acknowledged", count(*acknowledged), count(all))
        }
        Finding::MustFail { succeeded, of } => {
            format!("{} of {} requests succeeded", count(*succeeded), count(*of))
        }
        Finding::Evictions { granted, allowed, .. } => format!("{granted} granted at once, {allowed} allowed"),
        Finding::Connections { open, needed, refusal } => {
            let refusal = refusal.as_ref().map_or(String::new(), |refusal| format!(": {refusal}"));
            format!("{open} connections were open at once, up to {needed} are needed{refusal}")
        }
        Finding::Members { ready, of, quorum, .. } => {
            format!("{ready} of {of} ready at the lowest, {quorum} {} a quorum", is(u64::from(*quorum)))
        }
        Finding::NoEvictionAllowed { budget } => {
            format!("the disruption budget {budget} allows no eviction although all of its pods are ready")
        }
        Finding::Drained { evicted, refusals } => {
            format!("{} evicted, {refusals} evictions refused meanwhile", plural(*evicted, "pod"))
        }
        Finding::NotAccepted { messages } | Finding::Mistakes { messages } => refusals(messages).join("\n"),
        Finding::InManifest { mistake: kind } => mistake(kind),
        Finding::InManifests { mistakes } => by_object(mistakes).join("\n"),
        Finding::SilentRoutes { mistakes, last_seen } => silent_routes(mistakes, last_seen).join("\n"),
        Finding::Status { url, status } => format!("{url} answers with {status}"),
        Finding::NoAnswer { url, message } => format!("{url}: {message}"),
        Finding::IngressMistake { mistake } => ingress_mistake(mistake),
        Finding::IngressMistakes { mistakes } => ingress_mistakes(mistakes).join("\n"),
        Finding::RateLimit { refused, of, within_us, per_second } => {
            ingress::rate_limit(*refused, *of, *within_us, *per_second)
        }
        Finding::SessionAffinity { returning, new } => ingress::session_affinity(*returning, *new),
        Finding::NotDeployed { component } => super::inapplicable::not_deployed(*component).to_owned(),
        Finding::TlsVersions { found, is_default, wanted } => {
            ingress::tls_versions(found, *is_default, wanted.as_deref())
        }
        Finding::TimeoutsConfigured { reason } => ingress::timeouts_configured(*reason),
        Finding::NotStarted { pod, container, cause, log, may_be_too_early, delays, invented } => {
            let hints = [startup::invented(invented), startup::late(*may_be_too_early, delays)].concat();
            format!("{}{hints}", startup::detail(pod, container, cause, log))
        }
        Finding::Conformance { properties, differences } => conformance(properties, differences),
        Finding::WithoutPods { us } => format!("none for {}", seconds(*us)),
        Finding::ContainerEnded { pod, reason: Some(reason), .. } => {
            format!("a container of {pod} was killed: {reason}")
        }
        Finding::ContainerEnded { pod, exit_code, reason: None } => {
            format!("a container of {pod} exited with code {exit_code}")
        }
        Finding::Replaced { pods } => format!("new pods replaced {}", list(pods)),
        Finding::InterruptedJobs(interrupted) => interrupted_jobs(interrupted),
        Finding::OneZone { zone } => format!("all of its pods are in {zone}"),
        Finding::OutsideZone { zone, pods, quorum } => {
            format!("the loss of {zone} leaves {pods} of its pods, promised at least {quorum}")
        }
        Finding::ScaleDownDisabled => "`selectPolicy: Disabled` prevents scale-down".to_owned(),
        Finding::AddedTooFast { pods, allowed } => format!("{pods} pods at a time when {allowed} were allowed"),
        Finding::LimitedUse(limited) => limited_use(*limited),
        Finding::NotMeasured { message } => message.clone(),
        Finding::BelowMinimum { pods, least } => format!("{pods} pods are left, promised at least {least}"),
        Finding::RemovedTooSoon { after_us, window_us } => {
            let promised = window_us.map_or("none".to_owned(), |us| format!("none within {}", seconds(us)));
            format!("a pod was removed after {}, promised {promised}", seconds(*after_us))
        }
        Finding::RemovedTooFast { pods, allowed } => {
            format!("{pods} pods were left at a time when its policies require at least {allowed}")
        }
        Finding::NoBackup => "there is no complete backup to restore from".to_owned(),
        Finding::NotSaved { program, cause } => format!("`{program}` {}", backup::not_saved(cause)),
        Finding::NotArchived { cause } => backup::not_archived(cause),
        Finding::SymptomsAbsent { symptoms } => {
            let symptoms: Vec<String> = symptoms.iter().map(|symptom| format!("`{symptom}`")).collect();
            format!("no sign of {} without the fault", list(&symptoms))
        }
        Finding::Alert { state } => alert(state),
        Finding::MonitorRejected { endpoint, field, rule, cause } => {
            super::relabeling::monitor_rejected(*endpoint, field, *rule, cause)
        }
        Finding::JobsNotDone { of, states, late, limit_us } => jobs::not_done(*of, states, *late, *limit_us),
        Finding::NotObserved { reason } => not_observed(reason),
        Finding::Overloaded { seen, runnable, processors } => overloaded(&self::finding(seen), *runnable, *processors),
        Finding::LateServiceRules { seen, us } => late_service_rules(&self::finding(seen), *us),
        Finding::NamesNotCovered { certificates } => names_not_covered(certificates),
        Finding::NoLongerReady { pods } => format!("{} no longer ready", list(pods)),
        Finding::LivenessFails { messages } => {
            let pods = messages.iter().map(|(pod, message)| format!("{pod}: {message}"));
            pods.collect::<Vec<String>>().join("; ")
        }
        Finding::Restarts { pods, restarted } if restarted.is_empty() => {
            format!("the same containers in {}", list(pods))
        }
        Finding::Restarts { restarted, .. } => {
            let restarts = restarted.iter().map(|restart| match restart.now {
                Some(now) => format!("{} restarted ({} restarts before, {now} now)", restart.pod, restart.before),
                None => format!("{} has no container any more", restart.pod),
            });
            restarts.collect::<Vec<String>>().join("; ")
        }
        Finding::OldPods { services } => {
            let answered = services.iter().map(|(service, workloads)| format!("{service} by {}", list(workloads)));
            let answered: Vec<String> = answered.collect();
            format!("Services are served by workloads that are not in the release: {}", answered.join("; "))
        }
        Finding::TakenOver { by } => format!("{by} took over"),
        Finding::Primaries { members } => match &members[..] {
            [one] => format!("{one} alone"),
            all => format!("{} at the same time", list(all)),
        },
        Finding::Confirmations { replicas: 0, .. } => "no replica confirms what is committed".to_owned(),
        Finding::Confirmations { are_awaited: false, .. } => "the primary waits for no replica".to_owned(),
        Finding::Confirmations { replicas, .. } => format!("by {}", plural(*replicas as usize, "replica")),
        Finding::StreamReplicas { expected, streams } => {
            let wrong = streams.iter().filter(|(_, replicas)| **replicas != Some(*expected));
            let wrong = wrong.map(|(stream, replicas)| match replicas {
                Some(replicas) => format!("{stream} has {replicas} replicas, not {expected}"),
                None => format!("there is no stream {stream}"),
            });
            let wrong: Vec<String> = wrong.collect();
            let names: Vec<String> = streams.keys().cloned().collect();
            if wrong.is_empty() { format!("{} with {expected} each", list(&names)) } else { wrong.join("; ") }
        }
        Finding::Reachability { allowed, denied, not_judged, unexpected, more } => {
            if unexpected.is_empty() {
                return format!("{allowed} allowed and answered, {denied} denied and silent, {not_judged} not judged");
            }
            let mut lines: Vec<String> = unexpected.iter().map(connection).collect();
            lines.extend((*more > 0).then(|| format!("and {more} more")));
            lines.join("\n")
        }
        Finding::BackupJob { end, files } => format!("{}{}", backup::job_end(end), backup::left_files(files)),
        Finding::BackupFiles { time: Some(time), .. } => format!("the files from {time}"),
        Finding::BackupFiles { time: None, expected, found } => {
            let found = if found.is_empty() { "no files at all".to_owned() } else { list(found) };
            format!("no complete set of {} from the time of the job; found {found}", list(expected))
        }
        Finding::CommandFailed { exit_code: Some(code), message } => format!("it exited with code {code}: {message}"),
        Finding::CommandFailed { exit_code: None, message } => {
            format!("it timed out; last output: {message}")
        }
        Finding::RestoreFailed { step, of, action, message } => format!("step {step} of {of} ({action}): {message}"),
        Finding::RestoredDamaged { file, damage } => format!("it reported success {}", backup::damaged(file, *damage)),
        Finding::DataReadable => "all data could be read".to_owned(),
        Finding::Dataset(comparison) => backup::dataset(comparison),
        Finding::Recorded { detail, .. } => detail.clone(),
    }
}

fn interrupted_jobs(interrupted: &InterruptedJobs) -> String {
    let groups = [
        (interrupted.repeated, "ran again"),
        (interrupted.failed, "failed without another run"),
        (interrupted.skipped, "reported success without another run"),
        (interrupted.unfinished, "did not finish"),
    ];
    let parts: Vec<String> = groups.iter().filter(|(n, _)| *n > 0).map(|(n, what)| format!("{n} {what}")).collect();
    if parts.is_empty() {
        return "no kill interrupted a run".to_owned();
    }
    format!("of the jobs that a kill interrupted, {}", parts.join(", "))
}

fn alert(state: &AlertState) -> String {
    match state {
        AlertState::On { expression } => format!("it is firing: {expression}"),
        AlertState::NoRule => "no PrometheusRule defines it".to_owned(),
        AlertState::OtherSeverity { severity, promised } => format!("its severity is {severity}, promised {promised}"),
        AlertState::WithoutCause { expression } => {
            format!("it fires although its cause is absent: {expression}")
        }
        AlertState::TooEarly { promised_us } => {
            format!("it fires before its cause has lasted for {}", lasting(*promised_us))
        }
        AlertState::TooLate { after_us, promised_us } => {
            let (after, promised) = (lasting(*after_us), lasting(*promised_us));
            format!("it does not fire although its cause has lasted for {after}, promised {promised}")
        }
    }
}

/// A duration in the notation of contracts and alerting rules.
pub(super) fn lasting(us: u64) -> HumanDuration {
    HumanDuration(Duration::from_micros(us))
}

pub(super) fn refusals(messages: &BTreeMap<String, String>) -> Vec<String> {
    messages.iter().map(|(object, message)| format!("{object}: {message}")).collect()
}

pub(super) fn names_not_covered(certificates: &[NameNotCovered]) -> String {
    let certificates = certificates.iter().map(|NameNotCovered { server, name, covers }| {
        let covers = if covers.is_empty() { "no name".to_owned() } else { list(covers) };
        format!("the certificate of {server} does not cover {name}; it covers {covers}")
    });
    certificates.collect::<Vec<String>>().join("; ")
}

/// Lists the differences from the promise, or the compared properties if there are none.
pub(super) fn conformance(properties: &[String], differences: &[PropertyDifference]) -> String {
    if differences.is_empty() {
        return list(properties);
    }
    differences.iter().map(property::difference).collect::<Vec<String>>().join("; ")
}

fn allowed(limit_us: Option<u64>) -> String {
    limit_us.map_or(String::new(), |limit| format!(", {} allowed", seconds(limit)))
}

fn losses(lost: u64, acknowledged: u64, allowed: Allowed, examples: &Anomalies) -> String {
    let share = format!("{} of {} lost", count(lost), count(acknowledged));
    let text = match allowed {
        Allowed::Count(allowed) => format!("{share}, {allowed} allowed"),
        Allowed::Percent(allowed) => {
            let percent = if acknowledged > 0 { lost as f64 / acknowledged as f64 * 100.0 } else { 0.0 };
            format!("{share} ({} %), {} % allowed", number(percent), number(allowed))
        }
    };
    if examples.examples.is_empty() { text } else { format!("{text}: {}", anomaly::examples(examples)) }
}

fn connection(cell: &Cell) -> String {
    let (port, expected, seen) = (matrix::port(cell), cell.expected.word(), matrix::seen(cell));
    let finding = matrix::finding(cell.finding.as_ref());
    let policies = matrix::policies(cell).join("; ");
    let policies = if policies.is_empty() { policies } else { format!(" ({policies})") };
    format!("{} {port}: expected {expected}, seen {seen}: {finding}{policies}", cell.to)
}

/// Describes the moment at which the promise was broken.
pub fn moment(result: &CheckResult) -> String {
    match &result.finding {
        Finding::Recorded { moment: Some(moment), .. } => moment.clone(),
        Finding::Unavailable { limit_us, .. } | Finding::StaleAddress { limit_us, .. } => {
            format!("no success for {}", seconds(*limit_us))
        }
        Finding::History { anomalies, .. } | Finding::Losses { examples: anomalies, .. } => {
            anomaly::moment(anomalies).unwrap_or("broken").to_owned()
        }
        Finding::Refusals { .. } => "acknowledged without a quorum".to_owned(),
        Finding::Evictions { granted: 0, .. } => "the first eviction was refused".to_owned(),
        Finding::Evictions { .. } => "one eviction more than the budget allows was granted".to_owned(),
        Finding::Members { ready, leaving, .. } => format!("{} left, {ready} ready", list(leaving)),
        Finding::Restarts { .. } => detail(result),
        Finding::TimedOut { .. } => format!("timed out waiting until {}", title(result)),
        _ => format!("no longer true: {}", title(result)),
    }
}

#[cfg(test)]
#[path = "check_tests.rs"]
mod tests;
