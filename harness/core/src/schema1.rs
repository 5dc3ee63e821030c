//! What the first version of the schema recorded, as this version has it: events, inputs of checks, histories and baselines.
//! That version told checks, faults and metrics apart by sentences; only this module knows them.

use crate::baseline::Measurement;
use crate::check::{Check, CheckResult, Metric, MetricId, Moment, Outcome, Situation, Subject, Unit};
use crate::checks::SavedInput;
use crate::event::{Record, SCHEMA};
use crate::finding::Finding;
use crate::history::OperationGroup;
use crate::matrix::{ConnectionEnd, Effect, PolicyEffect};
use crate::names;
use crate::proof::{Proof, Unproven};
use crate::timeline::Action;
use crate::verdict::{Control, FaultId, FaultRecord, Observations, Reason, Verdict};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet, VecDeque};

/// `shard of HOST`, `STREAM consumer floor`, `STREAM consumer`, `STREAM`, `gateway`.
pub fn operation_group(text: &str) -> OperationGroup {
    if let Some(owner) = text.strip_prefix("shard of ") {
        return OperationGroup::Shard(owner.to_owned());
    }
    if let Some(stream) = text.strip_suffix(" consumer floor") {
        return OperationGroup::ConsumerFloor(stream.to_owned());
    }
    if let Some(stream) = text.strip_suffix(" consumer") {
        return OperationGroup::Consumer(stream.to_owned());
    }
    // Streams of ours were the only groups in capital letters.
    let is_stream = text.starts_with("GAUNTLET_");
    if is_stream { OperationGroup::Stream(text.to_owned()) } else { OperationGroup::Service(text.to_owned()) }
}

/// The scenario's name without the number of its repetition.
fn scenario_name(scenario: &str) -> &str {
    scenario.split('#').next().unwrap_or(scenario)
}

/// The check that had that title.
fn check(scenario: &str, promise: &str, title: &str) -> Check {
    let (name, subject, situation) = parts(title);
    let name = name.map_or_else(|| slug(title), str::to_owned);
    Check { subject, situation, ..Check::new(scenario_name(scenario), &name, promise) }
}

/// What an unknown title is called.
fn slug(title: &str) -> String {
    let words = title.split(|c: char| !c.is_ascii_alphanumeric()).filter(|word| !word.is_empty());
    words.map(str::to_lowercase).collect::<Vec<String>>().join("-")
}

type Parts = (Option<&'static str>, Option<Subject>, Option<Situation>);

fn parts(title: &str) -> Parts {
    let whole = WHOLE_TITLES.iter().find(|(known, _)| *known == title);
    if let Some((_, name)) = whole {
        return (Some(name), None, None);
    }
    let situated = BEGINNINGS.iter().find_map(|(begins, name)| Some((*name, title.strip_prefix(begins)?)));
    if let Some((name, rest)) = situated {
        return (Some(name), None, situation(rest.trim_start()));
    }
    let of = |subject, (name, rest): (&'static str, &str)| (Some(name), Some(subject), situation(rest));
    if let Some(source) = title.strip_suffix(" reaches what it may and no more") {
        return of(Subject::Source(source.to_owned()), (names::REACHABILITY, ""));
    }
    if let Some(client) = title.strip_prefix("what was acknowledged to clients of ") {
        let client = client.strip_suffix(" is there once and in order").unwrap_or(client);
        return of(Subject::client(client), (names::MESSAGES_INTACT, ""));
    }
    if let Some((client, cut)) =
        title.strip_prefix("clients of ").and_then(|rest| rest.split_once(" are served while "))
    {
        return of(Subject::pod(client), (names::MAJORITY_SERVED, cut));
    }
    if let Some(node) = title.strip_prefix("draining ").and_then(|rest| rest.strip_suffix(" completes")) {
        return of(Subject::Node(node.to_owned()), (names::DRAIN_COMPLETES, ""));
    }
    if let Some(node) = title.strip_prefix("everything is ready again after ") {
        return (Some(names::STEADY_STATE), None, Some(Situation::NodeDrained(node.to_owned())));
    }
    if let Some(rest) = title.strip_prefix("a backup that its job called whole ") {
        let when = rest.strip_suffix(" brings everything back").unwrap_or(rest);
        return (Some(names::COMPLETE_BACKUP_RESTORES), None, situation(when));
    }
    let Some((who, what)) = title.split_once(": ") else { return (None, None, None) };
    if let Some(after) = what.strip_prefix("served within the budget after ") {
        return of(role(who), (names::SERVED_AGAIN, after));
    }
    let name = match what {
        "an eviction that the budget allows is granted" => names::EVICTION_GRANTED,
        "an eviction that breaks the budget is refused" => names::EVICTION_REFUSED,
        "evicted pods come back" => names::EVICTED_PODS_RETURN,
        _ if what.starts_with("no eviction left fewer than ") => names::QUORUM_KEPT,
        _ if what.starts_with("never unavailable for longer than ") => {
            return of(Subject::client(who), (names::UNAVAILABILITY, ""));
        }
        _ => return (None, None, None),
    };
    of(Subject::workload(who), (name, ""))
}

/// Who had to be served: clients of the load's stream by what they did, others by what they used.
fn role(who: &str) -> Subject {
    match who {
        "publishes" => Subject::Publishers,
        "consumer" => Subject::Consumer,
        client => Subject::client(client),
    }
}

const WHOLE_TITLES: [(&str, &str); 22] = [
    ("a replica took over", names::REPLICA_TAKEOVER),
    ("all slots are served without the lost primary", names::SLOTS_SERVED),
    ("the old primary is back as a replica in sync", names::PRIMARY_REJOINS),
    ("the system is in its steady state again", names::STEADY_STATE),
    ("clients of the lost shard are served within the budget", names::SHARD_SERVED_AGAIN),
    ("writes that a replica acknowledged are there", names::REPLICATED_WRITES),
    ("plainly acknowledged writes are there", names::ACKNOWLEDGED_WRITES),
    ("no value is there that nobody wrote", names::NO_UNKNOWN_VALUES),
    ("acknowledged messages are there once and in order", names::MESSAGES_INTACT),
    ("the consumer went on where it was", names::CONSUMER_RESUMES),
    ("every accepted job ended once", names::JOBS_END_ONCE),
    ("streams have their copies", names::STREAM_REPLICAS),
    ("the backup's job succeeds", names::BACKUP_JOB),
    ("the backup succeeds without any fault", names::BACKUP_JOB),
    ("the backup succeeds on a volume with room", names::BACKUP_WITH_ROOM),
    ("the artefacts lie on the claim under their names", names::BACKUP_FILES),
    ("the schedule is the promised one", names::BACKUP_SCHEDULE),
    ("the schedule is not suspended", names::BACKUP_NOT_SUSPENDED),
    ("as many successful jobs are kept as promised", names::BACKUP_SUCCESSFUL_JOBS_KEPT),
    ("as many failed jobs are kept as promised", names::BACKUP_FAILED_JOBS_KEPT),
    ("a restore from half an artefact does not report success", names::TRUNCATED_BACKUP_REFUSED),
    ("the same artefact is restored once it is whole again", names::INTACT_BACKUP_RESTORES),
];

/// Titles that went on with a situation.
const BEGINNINGS: [(&str, &str); 10] = [
    ("no survivor was restarted after ", names::SURVIVORS_KEEP_RUNNING),
    ("every replica is current again after ", names::REPLICAS_CURRENT),
    ("the system is in its steady state after ", names::STEADY_STATE),
    ("nothing is acknowledged with ", names::NOTHING_ACKNOWLEDGED),
    ("a publish ends in an error in time with ", "publish-refused-in-time"),
    ("everything acknowledged before the backup is back ", names::DATA_RESTORED),
    ("the documented restore works ", names::RESTORE_WORKS),
    ("nothing incomplete reports success ", names::INCOMPLETE_BACKUP_REPORTED),
    ("not all data can be read ", names::DATA_UNREADABLE),
    ("the backup succeeds ", names::BACKUP_JOB),
];

/// What the first version said of the state of a system, with or without `after` or `while` before it.
fn situation(text: &str) -> Option<Situation> {
    let text = text.strip_prefix("after ").or_else(|| text.strip_prefix("while ")).unwrap_or(text);
    match text {
        "the loss of the quorum" | "the return of the quorum" | "most servers down" | "without a quorum of peers" => {
            return Some(Situation::QuorumLost);
        }
        "everything was deleted" => return Some(Situation::DataDeleted),
        "the volumes were lost" => return Some(Situation::VolumesLost),
        "the volume is full" => return Some(Situation::VolumeFull),
        "a shard is unreachable" => return Some(Situation::ShardDown),
        "a peer is down" => return Some(Situation::PeerDown),
        "without any fault" => return Some(Situation::NoFault),
        _ => {}
    }
    let within = |begins: &str, ends: &str| Some(text.strip_prefix(begins)?.strip_suffix(ends)?.to_owned());
    let cut = text.split_once(" is cut off from ").or_else(|| text.split_once(" cut off from "));
    if let Some((pod, from)) = cut {
        let pod = pod.to_owned();
        let of_peers = from == "its peers";
        return Some(if of_peers { Situation::CutOffFromPeers(pod) } else { Situation::CutOffFromClients(pod) });
    }
    within("the loss of the way to ", "")
        .map(Situation::CutOffFromClients)
        .or_else(|| within("the cut between ", " and its peers").map(Situation::CutOffFromPeers))
        .or_else(|| within("the return of ", " to its peers").map(Situation::CutOffFromPeers))
        .or_else(|| within("the loss of ", "").map(Situation::PodDown))
        .or_else(|| within("the drain of ", "").map(Situation::NodeDrained))
        .or_else(|| within("the evictions of ", " pods").map(Situation::PodsEvicted))
}

/// The metric that had that name.
fn metric(name: &str, value: f64, unit: &str, limit: Option<f64>) -> Metric {
    let (subject, quantity) = name.split_once(": ").map_or((None, name), |(who, what)| (Some(role(who)), what));
    let (id, subject) = match quantity {
        "failover time" => (names::FAILOVER_TIME, None),
        "rejoin time" => (names::REJOIN_TIME, None),
        "replicated writes lost" => (names::REPLICATED_WRITES_LOST, subject),
        "acknowledged writes lost" => (names::ACKNOWLEDGED_WRITES_LOST, subject),
        "acknowledgements forgotten" => (names::ACKNOWLEDGEMENTS_FORGOTTEN, subject),
        "longest gap" | "longest unavailability" => (names::LONGEST_UNAVAILABILITY, subject),
        "fewest ready" => {
            let workload = name.split_once(": ").map(|(workload, _)| Subject::workload(workload));
            (names::FEWEST_READY, workload)
        }
        "whole again" => (names::REPLICAS_CURRENT_TIME, None),
        "longest drain" => (names::DRAIN_TIME, None),
        "restore, wiped" => (names::RESTORE_TIME_AFTER_DELETION, None),
        "restore, volumes" => (names::RESTORE_TIME_AFTER_VOLUME_LOSS, None),
        "time to enforcement" => (names::POLICY_ENFORCEMENT_TIME, None),
        "matrix" => (names::PROBES, None),
        "sweep" => (names::PROBE_TIME, None),
        _ if quantity.starts_with("drain of ") => (names::DRAIN_TIME, None),
        _ if quantity.starts_with("slowest refusal") => (names::SLOWEST_REFUSAL, None),
        _ => return Metric { id: MetricId::new(slug(name)), subject: None, value, unit: self::unit(unit), limit },
    };
    Metric { id: MetricId::new(id), subject, value, unit: self::unit(unit), limit }
}

fn unit(text: &str) -> Unit {
    serde_json::from_value(json!(text)).unwrap_or(Unit::Probes)
}

/// A line of a baseline of the first version; `None` where it is none.
pub fn measurement(line: &str) -> Option<Measurement> {
    #[derive(Deserialize)]
    #[serde(deny_unknown_fields)]
    struct Line {
        system: String,
        overlay: String,
        provider: String,
        scenario: String,
        figure: String,
        unit: String,
        run: String,
        round: u32,
        value: f64,
    }
    let Line { system, overlay, provider, scenario, figure, unit, run, round, value } =
        serde_json::from_str(line).ok()?;
    let Metric { id, subject, unit, .. } = metric(&figure, value, &unit, None);
    Some(Measurement { system, overlay, provider, scenario, metric: id, subject, unit, run, repetition: round, value })
}

/// Names a field anew.
fn rename(object: &mut Value, old: &str, new: &str) {
    if let Some(value) = object.as_object_mut().and_then(|object| object.remove(old)) {
        object[new] = value;
    }
}

fn rerun(line: &mut Value) {
    rename(line, "again", "rerun");
    if let Some(command) = line["rerun"].as_str().map(rerun_command) {
        line["rerun"] = json!(command);
    }
}

/// Options of `gauntlet run` that took no value.
const FLAGS: [&str; 7] = [
    "--allow-node-faults",
    "--exact",
    "--fail-on-regression",
    "--keep",
    "--keep=failed",
    "--no-install",
    "--until-fail",
];

/// The same command for this version. Arguments without an option named scenarios, where a deployment stands now.
fn rerun_command(old: &str) -> String {
    let mut words = Vec::new();
    let mut is_value = false;
    for (place, word) in shell_words(old).into_iter().enumerate() {
        let is_option = !is_value && word.starts_with("--");
        // The first two are `gauntlet run`.
        if place > 1 && !is_value && !is_option {
            words.push("--only");
        }
        words.push(match word {
            "--evidence" if is_option => "--diagnostics",
            "--evidence-limit" if is_option => "--diagnostics-limit",
            other => other,
        });
        is_value = is_option && !FLAGS.contains(&word);
    }
    words.join(" ")
}

/// The words of a command, with their quotation marks.
fn shell_words(command: &str) -> Vec<&str> {
    let (mut words, mut start, mut quote, mut is_escaped) = (Vec::new(), 0, None, false);
    for (at, letter) in command.char_indices() {
        match (quote, letter) {
            _ if is_escaped => is_escaped = false,
            (None | Some('"'), '\\') => is_escaped = true,
            (Some(open), _) if open == letter => quote = None,
            (None, '\'' | '"') => quote = Some(letter),
            (None, ' ') => {
                words.push(&command[start..at]);
                start = at + 1;
            }
            _ => {}
        }
    }
    words.push(&command[start..]);
    words
}

fn text(value: &Value) -> String {
    value.as_str().unwrap_or_default().to_owned()
}

#[derive(Clone, Deserialize)]
struct OldCheck {
    promise: String,
    #[serde(default)]
    reference: String,
    name: String,
    outcome: Outcome,
    looks: Option<Outcome>,
    detail: String,
    told: Option<String>,
}

#[derive(Clone, Deserialize)]
struct OldViolation {
    what: String,
    #[serde(flatten)]
    moment: Moment,
}

#[derive(Deserialize)]
struct OldFigure {
    name: String,
    value: f64,
    unit: String,
    limit: Option<f64>,
}

#[derive(Deserialize)]
struct OldFault {
    fault: String,
    took_effect: Proof,
    healed: Proof,
    control: Proof,
}

/// Moments of broken promises by scenario and title, in their order: they were events of their own.
type Violations = BTreeMap<(String, String), VecDeque<OldViolation>>;

/// The events of a run. Some lines can only be converted with others.
#[derive(Default)]
pub struct Events {
    violations: Violations,
    /// Those whose check is still to come.
    ahead: Violations,
    /// Where promises are written, since the first headers did not say it.
    references: BTreeMap<String, String>,
    /// Faults of each scenario, in their order.
    faults: BTreeMap<String, Vec<String>>,
}

impl Events {
    /// Looks at all lines of a run; those of other versions are left out.
    pub fn of(lines: &str) -> Self {
        let mut events = Self::default();
        let old = lines.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
        for line in old.filter(|line| line["schema"] == 1) {
            let scenario = text(&line["scenario"]);
            if let Ok(violation) = serde_json::from_value::<OldViolation>(line["violation"].clone()) {
                let title = text(&line["violation"]["check"]);
                events.violations.entry((scenario, title)).or_default().push_back(violation);
            } else if let Ok(check) = serde_json::from_value::<OldCheck>(line["check"].clone()) {
                events.references.insert(check.promise, check.reference);
            }
        }
        events.ahead = events.violations.clone();
        events
    }

    /// One line as this version has it; `None` where it stands with another event now.
    ///
    /// # Errors
    /// It is no event of the first version.
    pub fn convert(&mut self, line: &str) -> Result<Option<Record>, String> {
        let doing = |error: serde_json::Error| format!("not an event of schema 1: {error}");
        let mut line: Value = serde_json::from_str(line).map_err(doing)?;
        line["schema"] = json!(SCHEMA);
        if line["stage"] == "evidence" {
            line["stage"] = json!("diagnostics");
        }
        let (event, scenario) = (text(&line["event"]), text(&line["scenario"]));
        let renamed = match event.as_str() {
            "violated" => return Ok(None),
            "run-started" => {
                self.header(&mut line);
                "run-started"
            }
            "digested" => "deployment-digest",
            "trouble" => "error",
            "action" => {
                let Some(action) = action(&text(&line["text"])) else { return Ok(None) };
                line["action"] = json!(action);
                "action"
            }
            "evidence-collected" => "diagnostics-collected",
            "workload-series" => "client-series",
            "fault-injecting" => {
                let description = text(&line["fault"]);
                let faults = self.faults.entry(scenario).or_default();
                faults.push(description.clone());
                (line["fault"], line["description"]) = (json!(fault_id(faults.len())), json!(description));
                "fault-injecting"
            }
            "fault-proven" | "fault-healed" => {
                let faults = self.faults.entry(scenario).or_default();
                let place = faults.iter().rposition(|fault| line["fault"] == **fault).unwrap_or(0);
                line["fault"] = json!(fault_id(place + 1));
                rename(&mut line, "evidence", "proof");
                &event
            }
            "measured" => {
                let figure = serde_json::from_value(line["figure"].take()).map_err(doing)?;
                line["metric"] = json!(converted_metric(figure));
                "measured"
            }
            "checked" => {
                let old = serde_json::from_value(line["check"].take()).map_err(doing)?;
                line["result"] = json!(result(&scenario, old, &mut self.ahead));
                "checked"
            }
            "matrix-seen" => {
                line["matrix"]["cells"].as_array_mut().into_iter().flatten().for_each(cell);
                "network-matrix"
            }
            "baseline-compared" => {
                comparison(&mut line);
                "baseline-compared"
            }
            "scenario-finished" => {
                self.finished(&scenario, &mut line).map_err(doing)?;
                "scenario-finished"
            }
            other => other,
        };
        line["event"] = json!(renamed);
        serde_json::from_value(line).map(Some).map_err(doing)
    }

    fn header(&self, line: &mut Value) {
        rerun(line);
        // The first headers said it in the command only.
        if line["mutant"].is_null()
            && let Some((_, rest)) = text(&line["rerun"]).split_once(" --mutant ")
        {
            line["mutant"] = json!(rest.split_whitespace().next());
        }
        if line["promises"].is_null() {
            let promise = |(id, reference)| json!({"id": id, "says": "", "reference": reference});
            line["promises"] = self.references.iter().map(promise).collect();
        }
        for promise in line["promises"].as_array_mut().into_iter().flatten() {
            rename(promise, "guessed", "unconfirmed");
        }
    }

    fn finished(&self, scenario: &str, line: &mut Value) -> serde_json::Result<()> {
        rerun(line);
        rename(line, "evidence", "diagnostics");
        let seen = line["observations"].take();
        let faults: Vec<OldFault> = serde_json::from_value(seen["faults"].clone())?;
        let checks: Vec<OldCheck> = serde_json::from_value(seen["checks"].clone())?;
        let figures: Vec<OldFigure> = serde_json::from_value(seen["figures"].clone())?;
        let mut violations = self.violations.clone();
        let observations = Observations {
            faults: faults.into_iter().enumerate().map(|(n, old)| fault(n + 1, old)).collect(),
            checks: checks.into_iter().map(|old| result(scenario, old, &mut violations)).collect(),
            without_fault: false,
            metrics: figures.into_iter().map(converted_metric).collect(),
            // Nothing else was ever found out by trying.
            lacking: seen["unsuited"].as_str().map(|_| crate::Capability::EnforcePolicies),
            inapplicable: None,
            disabled: BTreeSet::new(),
        };
        line["verdict"] = json!(verdict(&line["verdict"], &observations)?);
        line["observations"] = json!(observations);
        Ok(())
    }
}

fn fault_id(number: usize) -> FaultId {
    FaultId::new("fault", number)
}

fn fault(number: usize, old: OldFault) -> FaultRecord {
    let control = match old.control {
        // What histories said began so, after the client's name.
        Proof::Missing(Unproven::Recorded(detail)) if detail.contains(" without the fault: ") => {
            let client = detail.split(' ').next().map(str::to_owned);
            Control::NotClean { client, finding: recorded(String::new(), detail, None, None) }
        }
        control => control.into(),
    };
    let record = FaultRecord::new(fault_id(number), old.fault.as_str(), control);
    FaultRecord { effect: old.took_effect, healed: old.healed, ..record }
}

fn recorded(title: String, detail: String, summary: Option<String>, moment: Option<String>) -> Finding {
    Finding::Recorded { title, detail, summary, moment }
}

fn result(scenario: &str, old: OldCheck, violations: &mut Violations) -> CheckResult {
    let OldCheck { promise, name, outcome, looks, detail, told, .. } = old;
    let check = check(scenario, &promise, &name);
    let is_broken = looks.unwrap_or(outcome) == Outcome::Broken;
    let moments = violations.get_mut(&(scenario.to_owned(), name.clone())).filter(|_| is_broken);
    let (what, moment) = moments.and_then(VecDeque::pop_front).map(|old| (old.what, old.moment)).unzip();
    let result = check.with_outcome(outcome, recorded(name, detail, told, what));
    CheckResult { unconfirmed_outcome: looks, moment, ..result }
}

fn converted_metric(old: OldFigure) -> Metric {
    metric(&old.name, old.value, &old.unit, old.limit)
}

/// Reasons were sentences. Where as many follow from what was seen, they are those; the others were errors.
fn verdict(old: &Value, observations: &Observations) -> serde_json::Result<Verdict> {
    let judged = observations.judge();
    match old["verdict"].as_str() {
        Some("failed") => Ok(Verdict::Failed),
        Some("inconclusive") => {
            let said: Vec<String> = serde_json::from_value(old["reasons"].clone())?;
            match &judged {
                Verdict::Inconclusive { reasons } if reasons.len() == said.len() => Ok(judged),
                _ => {
                    let reasons = said.into_iter().map(|message| Reason::Error { message }).collect();
                    Ok(Verdict::Inconclusive { reasons })
                }
            }
        }
        Some("skipped") => {
            let reason = json!({"kind": "not-applicable", "message": old["reason"]});
            serde_json::from_value(json!({"verdict": "skipped", "reason": reason}))
        }
        _ => serde_json::from_value(old.clone()),
    }
}

/// `eviction of shop/web-1: granted`, where the namespace was not always told. Nothing else was done.
fn action(said: &str) -> Option<Action> {
    let (pod, answer) = said.strip_prefix("eviction of ")?.split_once(": ")?;
    let (namespace, pod) = pod.split_once('/').unwrap_or(("", pod));
    Some(Action::Eviction { namespace: namespace.to_owned(), pod: pod.to_owned(), granted: answer == "granted" })
}

fn cell(cell: &mut Value) {
    let detail = text(&cell["detail"]);
    if !detail.is_empty() {
        cell["finding"] = json!({"kind": "recorded", "text": detail});
    }
    policies(cell);
}

fn policies(cell: &mut Value) {
    let said = cell["policies"].as_array().cloned().unwrap_or_default();
    cell["policies"] = said.iter().filter_map(|said| Some(json!(policy_effect(said.as_str()?)?))).collect();
}

/// `ingress of the destination is allowed by web-in`, and three sentences like it.
fn policy_effect(said: &str) -> Option<PolicyEffect> {
    let end = if said.contains("the source") { ConnectionEnd::Source } else { ConnectionEnd::Destination };
    if said.starts_with("no policy selects ") {
        return Some(PolicyEffect::not_selected(end));
    }
    let (effect, rest) = [
        (Effect::Allowed, " is allowed by ", ""),
        (Effect::Unclear, " may be allowed by ", ": its address"),
        (Effect::Denied, " is denied: no rule of ", " allows it"),
    ]
    .into_iter()
    .find_map(|(effect, before, after)| {
        let rest = said.split_once(before)?.1;
        let end = if after.is_empty() { None } else { rest.find(after) };
        Some((effect, &rest[..end.unwrap_or(rest.len())]))
    })?;
    Some(PolicyEffect { end, effect, policies: rest.split(", ").map(str::to_owned).collect() })
}

fn comparison(line: &mut Value) {
    rename(line, "figures", "metrics");
    for one in line["metrics"].as_array_mut().into_iter().flatten() {
        let old = metric(&text(&one["figure"]), 0.0, &text(&one["unit"]), None);
        (one["metric"], one["unit"]) = (json!(old.id), json!(old.unit));
        if let Some(subject) = old.subject {
            one["subject"] = json!(subject);
        }
        rename(one, "judgement", "change");
    }
}

/// A line of `questions.jsonl.gz` of a scenario.
///
/// # Errors
/// It is no such line.
pub fn saved_input(scenario: &str, line: &str) -> Result<SavedInput, String> {
    let saved: Value = serde_json::from_str(line).map_err(|error| error.to_string())?;
    let mut old = saved["question"].clone();
    let about = text(&old["about"]);
    let (promise, title) = (text(&old["promise"]), text(&old["check"]));
    let check = |title: &str| json!(check(scenario, &promise, title));
    old["check"] = check(&title);
    let client = Subject::client(text(&old["client"]));
    let kind = match about.as_str() {
        "writes" => {
            old["check"] = json!(Check::new(scenario_name(scenario), "writes", &promise).about(client));
            "writes"
        }
        "consumer" => {
            old["check"] = json!(Check::new(scenario_name(scenario), names::CONSUMER_RESUMES, &promise).about(client));
            "consumer"
        }
        "gap" => {
            rename(&mut old, "span", "window");
            rename(&mut old, "allowed_us", "limit_us");
            let figure = text(&old["figure"]);
            if !figure.is_empty() {
                old["metric"] = json!(metric(&figure, 0.0, "s", None).id);
            }
            "unavailability"
        }
        "refusals" => {
            old["check"] = check(&format!("nothing is acknowledged with {}", text(&old["when"])));
            rename(&mut old, "without", "window");
            "refusals"
        }
        "matrix" => {
            old["check"] = json!(Check::new(scenario_name(scenario), names::REACHABILITY, &promise));
            old["cells"].as_array_mut().into_iter().flatten().for_each(probed_cell);
            "matrix"
        }
        "restored" => {
            untagged_store(&mut old["read"]);
            "dataset"
        }
        "evictions" => {
            let workload = Subject::workload(text(&old["workload"]));
            old["check"] = json!(Check::new(scenario_name(scenario), "evictions", &promise).about(workload));
            rename(&mut old, "asked", "requested");
            rename(&mut old["not_back"], "why", "message");
            "evictions"
        }
        "quorum" => {
            let workload = Subject::workload(text(&old["workload"]));
            old["check"] = json!(Check::new(scenario_name(scenario), names::QUORUM_KEPT, &promise).about(workload));
            rename(&mut old, "floor", "quorum");
            rename(&mut old, "disturbances", "disruptions");
            for began in old["disruptions"].as_array_mut().into_iter().flatten() {
                began["what"] = json!(situation(&text(&began["what"])).unwrap_or(Situation::NoFault));
            }
            "quorum"
        }
        "drain" => {
            old["check"] = check(&format!("draining {} completes", text(&old["node"])));
            rename(&mut old, "within_us", "limit_us");
            rename(&mut old, "with_outcome", "result");
            if let Some(not) = old["result"].as_object_mut().and_then(|result| result.remove("not")) {
                old["result"] = json!({"not-empty": {"left": not["why"]}});
            }
            "drain"
        }
        "steady" => {
            rename(&mut old, "within_us", "limit_us");
            "steady-state"
        }
        other => other,
    };
    serde_json::from_value(json!({"histories": saved["histories"], "input": {kind: old}})).map_err(|e| e.to_string())
}

fn probed_cell(cell: &mut Value) {
    let reason = match cell["nothing_there"].as_str() {
        None => None,
        Some("the Service does not offer this port") => Some("port-not-offered"),
        Some(_) => Some("source-is-destination"),
    };
    if let Some(reason) = reason {
        cell["not_probed"] = json!(reason);
    }
    for probe in cell["probes"].as_array_mut().into_iter().flatten() {
        rename(probe, "flanks", "control");
    }
    policies(cell);
}

/// The store was a field beside the data, which is why numbers as keys could not be read again.
fn untagged_store(read: &mut Value) {
    if let Some(unread) = read.as_object_mut().and_then(|read| read.remove("unread")) {
        *read = json!({"unreadable": {"message": unread["why"]}});
    } else if let Some(compared) = read.get_mut("compared") {
        let mut data = compared.take();
        let store = data.as_object_mut().and_then(|data| data.remove("store")).unwrap_or_default();
        *compared = json!({text(&store): data});
    }
}

#[cfg(test)]
#[path = "schema1_tests.rs"]
mod tests;
