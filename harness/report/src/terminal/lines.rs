//! Pure functions that map events to output lines.

use crate::matrix;
use crate::text::check::{lists_examples, observed, word};
use crate::text::metric;
use crate::times::duration;
use gauntlet_findings::Outcome;
use gauntlet_findings::words::plural;
use gauntlet_recording::coverage::is_untested;
use gauntlet_recording::event::{Event, RunHeader, Stage};
use gauntlet_recording::verdict::Reason;
use gauntlet_recording::{CheckResult, Proof, Verdict};

/// Lines that are always printed, in CI and on a terminal: verdicts, and everything that keeps a scenario from passing.
pub fn essential(event: &Event) -> Option<String> {
    match event {
        Event::DeploymentDigest { differs, .. } if !differs.is_empty() => {
            Some(format!("note: {}", differs.join("\nnote: ")))
        }
        Event::Note { scenario: None, text } => Some(text.clone()),
        Event::Remark { remark } => Some(remark.to_string()),
        Event::FaultProven { scenario, proof: missing @ Proof::Missing(_), .. } => {
            Some(format!("[{scenario}] not proven that the fault took effect: {missing}"))
        }
        Event::FaultHealed { scenario, proof: missing @ Proof::Missing(_), .. } => {
            Some(format!("[{scenario}] not proven that the fault was healed: {missing}"))
        }
        Event::Checked { scenario, result } if is_untested(&result.check) => {
            Some(format!("[{scenario}] {}", result.finding))
        }
        Event::Checked { scenario, result } => Some(format!("[{scenario}] {}", problem(result)?)),
        // The final table lists all skipped scenarios together.
        Event::ScenarioFinished { verdict: Verdict::Skipped { .. }, .. } => None,
        Event::ScenarioFinished { scenario, verdict, took_ms, observations, .. } => {
            let error = error(verdict).or(observations.errors.first().map(String::as_str));
            let found = observations.found.as_ref().map(|found| found.sentence.as_str());
            let causes = observations.explanations.iter().flat_map(|explanation| &explanation.causes);
            let mut observed = causes.filter(|cause| !cause.is_guess && *verdict == Verdict::Failed);
            let cause = observed.find_map(|cause| cause.finding.as_ref()?.message.lines().next());
            let why = error.or(found).or(cause).map(|message| format!(": {message}")).unwrap_or_default();
            Some(format!("[{scenario}] {} after {}{why}", verdict.word(), duration(*took_ms)))
        }
        Event::Error { stage, message, hints } => {
            let hints: String = hints.iter().map(|hint| format!("\nhint: {hint}")).collect();
            Some(format!("could not {}: {message}{hints}", stage.title()))
        }
        Event::Interrupted => Some("interrupted: cleaned up".to_owned()),
        _ => None,
    }
}

/// Formats a check that failed, was inconclusive or gave a warning as one line. `None` for other checks.
fn problem(result: &CheckResult) -> Option<String> {
    let in_full = || format!("expected that {}; seen: {}", result.check.title(), result.finding);
    let text = match result.outcome {
        Outcome::Failed | Outcome::Inconclusive => {
            let without_examples = result.failure().filter(|_| result.is_failed() && lists_examples(result));
            format!("check {}: {}", word(result), without_examples.unwrap_or_else(in_full))
        }
        Outcome::Warning => format!("warning: {}", result.failure().unwrap_or_else(in_full)),
        _ => return None,
    };
    Some(text.lines().map(str::trim).collect::<Vec<&str>>().join(" | "))
}

/// The error that made a scenario inconclusive. It may affect all later scenarios.
fn error(verdict: &Verdict) -> Option<&str> {
    let Verdict::Inconclusive { reasons } = verdict else { return None };
    reasons.iter().find_map(|reason| match reason {
        Reason::Error { message } => Some(message.as_str()),
        _ => None,
    })
}

/// Progress lines for logs without a live display. A full run has about 50 faults, so only `--verbose` and the HTML
/// report list them.
pub fn progress(event: &Event) -> Option<String> {
    match event {
        Event::RunStarted(header) => {
            let mutant = header.mutant.as_ref().map_or(String::new(), |mutant| format!(" with mutant {mutant}"));
            let scenarios = plural(header.expected_ms.len(), "scenario");
            let scenarios = header
                .part_of
                .as_ref()
                .map_or(scenarios.clone(), |whole| format!("{scenarios} in shard {}", whole.shard));
            let deployment = deployment(&header.system, &header.overlay);
            let cluster = cluster(&header.provider);
            Some(format!(
                "run {}: testing {deployment}{mutant} on {cluster}, {scenarios}, seed {}",
                header.run, header.seed
            ))
        }
        Event::StageFinished { stage: Stage::SteadyState, took_ms } => {
            Some(format!("waited {} for the deployment to become ready", duration(*took_ms)))
        }
        Event::ScenarioStarted { scenario, summary, .. } => Some(format!("[{scenario}] {summary}")),
        // A passed trial of a search prints nothing, because the line that starts the next trial already shows the
        // progress.
        Event::TrialFinished { verdict: Verdict::Passed(_), .. } => None,
        Event::TrialFinished { scenario, verdict, took_ms } => {
            let why = error(verdict).map(|message| format!(": {message}")).unwrap_or_default();
            Some(format!("[{scenario}] {} after {}{why}", verdict.word(), duration(*took_ms)))
        }
        Event::RunFinished { took_ms, .. } => Some(format!("run finished after {}", duration(*took_ms))),
        _ => None,
    }
}

/// Names the deployment under test. The overlay is left out if it is called `default` or has the system's name.
fn deployment(system: &str, overlay: &str) -> String {
    if [system, "default"].contains(&overlay) {
        system.to_owned()
    } else {
        format!("the {overlay} overlay of {system}")
    }
}

fn cluster(provider: &str) -> String {
    match provider {
        "embedded" => "Gauntlet's own local cluster".to_owned(),
        "kubeconfig" => "an existing cluster".to_owned(),
        other => format!("a {other} cluster"),
    }
}

/// Additional lines for `--verbose`.
pub fn verbose(event: &Event, header: Option<&RunHeader>) -> Option<String> {
    match event {
        Event::StageStarted { stage, detail } => Some(format!("{}: {detail}", stage.title())),
        Event::StageFinished { stage, took_ms } => Some(format!("{} took {}", stage.title(), duration(*took_ms))),
        Event::Waiting { .. } => waiting(event),
        Event::TrialFinished { scenario, verdict, took_ms } => {
            Some(format!("[{scenario}] {} after {}", verdict.word(), duration(*took_ms)))
        }
        Event::Note { scenario, text } => Some(format!("{}{text}", tag(scenario.as_ref()))),
        Event::Action { scenario, action } => {
            Some(format!("{}{}", tag(scenario.as_ref()), crate::text::action::action(action)))
        }
        Event::ClusterReady { cluster, kubernetes, nodes, found, .. } => {
            let found: String = found.iter().map(|(what, found)| format!("\n  {what}: {found}")).collect();
            Some(format!("cluster {cluster} is ready: Kubernetes {kubernetes}, nodes {}{found}", nodes.join(", ")))
        }
        Event::PhaseStarted { scenario, phase } => Some(format!("[{scenario}] {}", phase.title())),
        Event::FaultInjecting { scenario, description, .. } => Some(format!("[{scenario}] fault: {description}")),
        Event::FaultProven { scenario, proof: shown, .. } => Some(format!("[{scenario}] took effect: {shown}")),
        Event::FaultHealed { scenario, proof: shown, .. } => Some(format!("[{scenario}] healed: {shown}")),
        Event::Measured { scenario, metric } => {
            Some(format!("[{scenario}] {}: {}", metric::title(metric), metric::value(metric)))
        }
        Event::Checked { scenario, result } => {
            Some(format!("[{scenario}] {}: {}: {}", word(result), result.check.title(), observed(header, result)))
        }
        Event::NetworkMatrix { scenario, matrix } => Some(format!("[{scenario}] {}", matrix::render(matrix))),
        // The other events appear only in the final table or in the HTML report.
        _ => None,
    }
}

/// A limit of an hour or more only guards against a wait that never ends, and is not shown.
const UNLIMITED_MS: u64 = 3_600_000;

/// The line for a waiting event: the condition, the elapsed time and the last observation.
pub fn waiting(event: &Event) -> Option<String> {
    let Event::Waiting { scenario, what, last_seen, waited_ms, deadline_ms } = event else { return None };
    let waited = duration(*waited_ms);
    let limit = if *deadline_ms < UNLIMITED_MS { format!(" of {}", duration(*deadline_ms)) } else { String::new() };
    Some(format!("{}waiting for {what} ({waited}{limit}): {last_seen}", tag(scenario.as_ref())))
}

/// How an event changes the live display: the scenario whose status line changes, and the line's new text. The scenario
/// is `None` for the status line of the current stage.
pub fn live(event: &Event) -> Option<(Option<&str>, String)> {
    match event {
        Event::StageStarted { stage, detail } => Some((None, format!("{}: {detail}", stage.title()))),
        Event::Waiting { scenario, what, last_seen, deadline_ms, .. } => {
            let limit = if *deadline_ms < UNLIMITED_MS {
                format!(" (at most {})", duration(*deadline_ms))
            } else {
                String::new()
            };
            let text = format!("waiting for {what}{limit}: {last_seen}");
            Some((scenario.as_deref(), text))
        }
        Event::ScenarioStarted { scenario, summary, .. } => Some((Some(scenario), summary.clone())),
        Event::PhaseStarted { scenario, phase } => Some((Some(scenario), phase.title().to_owned())),
        Event::FaultInjecting { scenario, description, .. } => Some((Some(scenario), format!("fault: {description}"))),
        // Replace the waiting message, since the check now has its result.
        Event::Checked { scenario, result } => {
            Some((Some(scenario), format!("{}: {}", word(result), result.check.title())))
        }
        Event::FaultProven { scenario, proof, .. } | Event::FaultHealed { scenario, proof, .. } => {
            Some((Some(scenario), proof.to_string()))
        }
        _ => None,
    }
}

/// The scenario whose status line this event removes from the live display. `Some(None)` means the status line of the
/// current stage.
pub fn ended(event: &Event) -> Option<Option<&str>> {
    match event {
        Event::ScenarioFinished { scenario, .. }
        | Event::TrialFinished { scenario, .. }
        | Event::ScenarioPostponed { scenario } => Some(Some(scenario)),
        Event::StageFinished { .. } | Event::Error { .. } => Some(None),
        _ => None,
    }
}

/// `[scenario] ` or nothing.
fn tag(scenario: Option<&String>) -> String {
    scenario.map_or(String::new(), |name| format!("[{name}] "))
}
