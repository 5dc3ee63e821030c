//! The summary text of failed promises, shared by all reports. A *promise* is a guarantee that the system's contract
//! states, such as "a replica takes over from a lost primary".

use crate::lists::distinct;
use crate::model::{RunModel, ScenarioOutcome};
use crate::text;
use crate::text::check::{lists_examples, summary};
use gauntlet_checks::startup::NotStarted;
use gauntlet_findings::{Finding, Outcome};
use gauntlet_recording::cause::{Cause, Explanation};
use gauntlet_recording::coverage::is_untested;
use gauntlet_recording::{CheckResult, Verdict};
use std::path::Path;

/// A promise that failed in a scenario.
pub struct FailedPromise<'a> {
    /// The promise's text from the contract, if the run recorded it. `reference` says where the text comes from.
    pub says: Option<&'a str>,
    pub reference: &'a str,
    /// Whether the promise comes from a contract, rather than from one of Gauntlet's built-in checks.
    is_of_contract: bool,
    /// The failed result that provides the headline.
    pub lead: &'a CheckResult,
    /// The other failed results of the same promise.
    pub others: Vec<&'a CheckResult>,
    /// The explanations of all failed results of the promise.
    pub explanations: Vec<&'a Explanation>,
}

/// One entry for each failed promise of a scenario. An entry's `lead` is chosen from the promise's failed results:
/// first by whether the result has a summary sentence, then by whether its time of failure is known.
pub fn failed_promises<'a>(run: &'a RunModel, outcome: &'a ScenarioOutcome) -> Vec<FailedPromise<'a>> {
    let observations = &outcome.observations;
    let mut results: Vec<&CheckResult> =
        observations.checks.iter().filter(|result| result.is_failed() && !observations.is_in_doubt(result)).collect();
    let promises = distinct(results.iter().copied().map(|result| result.check.promise.as_str()));
    results.sort_by_key(|result| (summary(result).is_none(), result.moment.is_none()));
    let promise_entry = |id: &str| {
        let mut promise_results = results.iter().copied().filter(|result| result.check.promise == id);
        let says = run.promise(id).map(|promised| promised.says.as_str()).filter(|says| !says.is_empty());
        let explanation_of = |result: &CheckResult| {
            outcome.observations.explanations.iter().find(|explanation| explanation.check == result.check)
        };
        let explanations = promise_results.clone().filter_map(explanation_of).collect();
        let is_of_contract =
            run.header.iter().any(|header| header.contract_promises().any(|promised| promised.id == id));
        let reference = run.reference(id);
        Some(FailedPromise {
            says,
            reference,
            is_of_contract,
            lead: promise_results.next()?,
            others: promise_results.collect(),
            explanations,
        })
    };
    promises.into_iter().filter_map(promise_entry).collect()
}

impl<'a> FailedPromise<'a> {
    /// The finding that says which writes were lost, and how they relate to the fault.
    pub fn lost(&self) -> Option<&'a Finding> {
        self.explanations.iter().find_map(|explanation| explanation.lost.as_ref())
    }

    /// The distinct causes of the promise's failed results.
    pub fn causes(&self) -> Vec<&'a Cause> {
        distinct(self.explanations.iter().flat_map(|explanation| &explanation.causes))
    }

    /// The paths of the logs of pods that are gone or have crashed.
    pub fn logs(&self) -> Vec<&'a String> {
        distinct(self.explanations.iter().flat_map(|explanation| &explanation.logs))
    }

    /// Explains the failure in labelled lines, such as `lost:`, `cause:` and `where:`. The path in the `log:` line is
    /// prefixed with `directory`.
    fn explained(&self, directory: &Path) -> Vec<String> {
        let causes = self.causes();
        let findings = |is_guess: bool| {
            let findings = causes.iter().filter(|cause| cause.is_guess == is_guess).flat_map(|cause| &cause.finding);
            findings.map(|finding| finding.message.replace('\n', "; ")).collect::<Vec<String>>().join("; ")
        };
        let places = distinct(causes.iter().filter_map(|cause| place(cause)));
        let log = self.logs().first().filter(|_| places.is_empty()).map(|log| directory.join(log));
        let lines = [
            ("lost", self.lost().map(ToString::to_string).unwrap_or_default()),
            ("cause", findings(false)),
            ("possible cause", findings(true)),
            ("where", places.join("; ")),
            ("log", log.map(|log| log.display().to_string()).unwrap_or_default()),
        ];
        lines
            .into_iter()
            .filter(|(_, text)| !text.is_empty())
            .map(|(label, text)| format!("  {label}: {text}"))
            .collect()
    }

    /// The short form for the terminal: an item for each result, then the explanation with the promise's id. Lines that
    /// are already in `already_printed` are omitted.
    fn brief_lines(&self, directory: &Path, already_printed: &[String]) -> Vec<String> {
        let results = std::iter::once(self.lead).chain(self.others.iter().copied());
        let mut explained = self.explained(directory);
        let explanation = explained.join("\n");
        let mut items = distinct(results.map(|result| item(result, &explanation)));
        explained
            .retain(|line| !already_printed.iter().flat_map(|earlier| earlier.lines()).any(|earlier| earlier == line));
        let label = if self.is_of_contract { "promise" } else { "check" };
        explained.push(format!("  {label}: {}", self.lead.check.promise));
        items.push(explained.join("\n"));
        items
    }

    /// The headline: the summary of the `lead` result or, if it has none, `Failed:` followed by the promise's text.
    pub fn sentence(&self) -> String {
        let what = || self.says.map_or_else(|| self.lead.check.title(), str::to_owned);
        summary(self.lead).unwrap_or_else(|| format!("Failed: {}", what()))
    }

    /// Plain-text form: the headline with the promise's id and reference, its explanation, then one line per result.
    pub fn lines(&self) -> Vec<String> {
        let place = [self.lead.check.promise.as_str(), self.reference];
        let place = place.into_iter().filter(|part| !part.is_empty()).collect::<Vec<&str>>().join(", ");
        let results = std::iter::once(self.lead).chain(self.others.iter().copied());
        std::iter::once(format!("{} ({place})", self.sentence()))
            .chain(self.explained(Path::new("")))
            .chain(results.map(|result| format!("  {}", seen(result).replace('\n', "\n    "))))
            .collect()
    }
}

/// Where the cause is in the manifests, such as `deploy/db.yaml:20 (StatefulSet db, containers[db].livenessProbe)`. The
/// file and the line are left out if they are unknown.
fn place(cause: &Cause) -> Option<String> {
    let field = cause.field.as_ref()?;
    Some(cause.line.as_ref().map_or_else(|| field.to_string(), |line| format!("{line} ({field})")))
}

/// What was expected, and what was seen.
pub fn seen(result: &CheckResult) -> String {
    format!("expected: {}; seen: {}", result.check.title(), result.finding)
}

/// Formats a failed check as a list item: its summary, then the lines of its finding that repeat neither the summary
/// nor the `explanation` that follows the item.
fn item(result: &CheckResult, explanation: &str) -> String {
    let Some(sentence) = summary(result) else { return format!("- {}", seen(result).replace('\n', "\n    ")) };
    let finding = result.finding.to_string();
    // The summary of a startup failure already has the finding's first line (the cause) and the end of the log, so
    // these lines are left out below.
    let not_started = result.finding.read::<NotStarted>().filter(|failure| failure.summary(&result.check) == sentence);
    let is_quoted = |line: &str| not_started.is_some() && sentence.contains(line.trim());
    let lines = finding.lines().skip(usize::from(lists_examples(result) || not_started.is_some()));
    let lines =
        lines.filter(|line| !is_quoted(line) && !is_stated_in(line, &sentence) && !is_stated_in(line, explanation));
    let new_lines: Vec<&str> = lines.skip_while(|line| is_repetition(line, &sentence)).collect();
    let pod = not_started.as_ref().and_then(pod_line).unwrap_or_default();
    match new_lines.is_empty() {
        true => format!("- {sentence}{pod}"),
        false => format!("- {sentence}{pod}\n  seen: {}", new_lines.join("\n    ").trim_start()),
    }
}

/// Whether `text` contains the message of `line`. A label before the message, such as `Liveness probe failed:`, is
/// ignored. A short message never counts, since it could match by chance.
fn is_stated_in(line: &str, text: &str) -> bool {
    const MIN_CHARS: usize = 30;
    let message = line.split_once(": ").map_or(line, |(_, message)| message).trim();
    message.len() >= MIN_CHARS && text.contains(message)
}

/// The line of an item that names the pod and the container that did not start.
fn pod_line(failure: &NotStarted) -> Option<String> {
    let container = failure.container.as_ref().map_or(String::new(), |name| format!(", container {name}"));
    Some(format!("\n  pod: {}{container}", failure.pod.as_ref()?))
}

/// Whether `earlier_text` already contains all numbers and words of `line`. Short words such as `for` are ignored.
fn is_repetition(line: &str, earlier_text: &str) -> bool {
    let significant_words = |text: &str| -> Vec<String> {
        let significant_words =
            text.split_whitespace().map(|word| word.trim_matches(|letter: char| !letter.is_alphanumeric()));
        significant_words
            .filter(|word| word.len() > 3 || word.contains(char::is_numeric))
            .map(str::to_lowercase)
            .collect()
    };
    let earlier_words = significant_words(earlier_text);
    significant_words(line).iter().all(|word| earlier_words.contains(word))
}

impl ScenarioOutcome {
    /// The [reasons](Self::reasons) without repetitions, for the terminal. `directory` is the run's directory.
    pub fn brief_reasons(&self, run: &RunModel, directory: &Path) -> Vec<String> {
        if self.verdict != Verdict::Failed {
            return distinct(self.reasons(run).into_iter());
        }
        let mut reasons = self.of_search();
        let found = self.observations.found.as_ref();
        // If a search found this failure, `found.sentence` already ends with the failure's summary. Do not list that
        // summary again.
        let repeats_search_result =
            |line: &&str| line.starts_with("- ") && found.is_some_and(|found| is_repetition(line, &found.sentence));
        for failed in failed_promises(run, self) {
            for text in failed.brief_lines(directory, &reasons) {
                let new_lines: Vec<&str> = text.lines().skip_while(repeats_search_result).collect();
                reasons.extend((!new_lines.is_empty()).then(|| new_lines.join("\n")));
            }
        }
        reasons.extend(distinct(self.unresolved()));
        reasons
    }

    /// The reasons why the scenario did not pass: each failed promise, followed by its checks.
    pub fn reasons(&self, run: &RunModel) -> Vec<String> {
        let verdict_reasons = match self.verdict {
            Verdict::Failed => {
                let failed = failed_promises(run, self);
                failed.iter().flat_map(FailedPromise::lines).chain(self.unresolved()).collect()
            }
            _ => text::verdict::reasons(&self.verdict, &self.observations),
        };
        [self.of_search(), verdict_reasons].concat()
    }

    /// The summary lines of a search's outcome. They describe either one failure that the search found, or the totals
    /// of all its rounds. Empty for other scenarios.
    pub fn of_search(&self) -> Vec<String> {
        let found = self.observations.found.iter().flat_map(|found| [found.sentence.clone(), found.replayed()]);
        found.chain(self.observations.searched.iter().map(|searched| searched.sentence())).collect()
    }

    /// Lists what remains unclear in a failed scenario: its inconclusive checks, then its errors and missing proofs.
    /// Checks that only report something as untested are left out, because the report lists them under "not tested".
    pub(crate) fn unresolved(&self) -> impl Iterator<Item = String> {
        let is_listed = |result: &&CheckResult| result.outcome == Outcome::Inconclusive && !is_untested(&result.check);
        let line = |result: &CheckResult| match summary(result).filter(|_| result.finding.is::<NotStarted>()) {
            Some(why) => format!("also not ready: {why}"),
            None => text::verdict::inconclusive_check(result),
        };
        let checks = self.observations.checks.iter().filter(is_listed).map(line);
        checks.chain(text::verdict::left_open(&self.observations))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::tests::{finished, header, model, observations};
    use gauntlet_checks::kinds::WORKLOAD_STARTS;
    use gauntlet_checks::startup::StartupCause;
    use gauntlet_findings::built_in_check::COMPLETE;
    use gauntlet_findings::{Finding, Outcome};
    use gauntlet_recording::check::Moment;
    use gauntlet_recording::{Check, Subject};

    fn result(promise: &str, name: &'static str, summary: Option<&str>) -> CheckResult {
        let finding = Finding { summary: summary.map(str::to_owned), ..Finding::quote("after 9.1 s") };
        Check::new("a", name, promise).failed(finding)
    }

    fn run(checks: Vec<CheckResult>) -> RunModel {
        let mut seen = observations(Outcome::Failed);
        seen.checks = checks;
        model([header(&["a"]), finished("a", seen.judge(), seen)])
    }

    #[test]
    fn an_item_repeats_nothing_of_its_summary() {
        for (summary, expected) in [
            (Some("web answered after 9.1 s"), "- web answered after 9.1 s"),
            (Some("web answered after 9 s"), "- web answered after 9 s\n  seen: after 9.1 s"),
            (None, "- expected: served in time; seen: after 9.1 s"),
        ] {
            assert_eq!(item(&result("p", "served in time", summary), ""), expected);
        }
    }

    #[test]
    fn a_startup_failure_states_its_cause_and_its_last_log_line_once() {
        let check = Check::new("a", WORKLOAD_STARTS, "p").about(Subject::workload("web"));
        let failure = NotStarted {
            pod: Some("web-0".into()),
            container: Some("main".into()),
            log: vec!["loading the settings".into(), "no such host: db".into()],
            ..NotStarted::new(StartupCause::CrashLoop { restarts: 2, exit_code: None })
        };
        let expected = [
            "- web does not start: its container crashes (2 restarts); its last log line: no such host: db",
            "  pod: web-0, container main",
            "  seen: loading the settings",
        ];
        assert_eq!(item(&check.failed(failure), ""), expected.join("\n"));
    }

    #[test]
    fn an_item_leaves_out_what_its_summary_or_its_cause_says() {
        let killed = "the container web was killed by its liveness probe";
        let refused = "dial tcp 10.0.0.1:80: connection refused";
        let finding = Finding::quote(format!("it crashes\n{killed}\nLiveness probe failed: {refused}"));
        let result = Check::new("a", "starts", "p").failed(finding.summarized(format!("web: {killed}")));
        assert_eq!(item(&result, &format!("  cause: {refused}")), format!("- web: {killed}\n  seen: it crashes"));
    }

    #[test]
    fn examples_of_lost_writes_are_left_out_of_an_item_and_hints_are_not() {
        let losses = Finding { code: "losses".into(), ..Finding::quote("key a is missing") }.summarized("1 was lost");
        let check = Check::new("a", "kept", "p");
        assert_eq!(item(&check.failed(losses.clone()), ""), "- 1 was lost");
        assert_eq!(item(&check.failed(losses.hint("add a PVC")), ""), "- 1 was lost\n  seen: hint: add a PVC");
    }

    #[test]
    fn a_guess_is_a_possible_cause_and_is_stated_once_for_all_promises() {
        let mut run = run(vec![result("p", "first", Some("late")), result("q", "second", Some("slow"))]);
        let seen = &mut run.outcomes[0].observations;
        let explanation = |result: &CheckResult| Explanation {
            check: result.check.clone(),
            lost: None,
            causes: vec![Cause::guess(Finding::quote("no preStop hook"), None)],
            logs: vec![],
        };
        seen.explanations = seen.checks.iter().map(explanation).collect();
        let reasons = run.outcomes[0].brief_reasons(&run, Path::new("r"));
        assert_eq!([&reasons[1], &reasons[3]], ["  possible cause: no preStop hook\n  check: p", "  check: q"]);
    }

    #[test]
    fn the_headline_falls_back_from_summary_to_promise_to_title() {
        for (promise, summary, expected) in [
            (
                "redis.failover",
                Some("Clients waited for 40 s"),
                "Clients waited for 40 s (redis.failover, guide, chapter 5)",
            ),
            ("redis.failover", None, "Failed: A replica takes over (redis.failover, guide, chapter 5)"),
            ("of an older contract", None, "Failed: served in time (of an older contract)"),
        ] {
            let run = run(vec![result(promise, "served in time", summary)]);
            let lines = failed_promises(&run, &run.outcomes[0])[0].lines();
            assert_eq!(lines[0], expected);
            assert!(lines[1].starts_with("  expected: served in time; seen: after 9.1 s"), "{lines:?}");
        }
    }

    #[test]
    fn a_failure_is_followed_by_the_later_error_and_by_what_that_may_explain() {
        let mut seen = observations(Outcome::Failed);
        seen.faults[0].healing_ms = Some(20);
        seen.faults[0].healed = gauntlet_recording::Proof::unchecked();
        seen.checks[0].recorded_ms = Some(10);
        seen.checks.push(Check::new("a", "steady", "q").failed(Finding::quote("no pod")).at(30));
        seen.errors.push("cannot start the node".into());
        let run = model([header(&["a"]), finished("a", seen.judge(), seen)]);
        let reasons = run.outcomes[0].reasons(&run);
        assert_eq!(
            reasons[2..],
            ["not completed: cannot start the node", "inconclusive, may have failed: steady: no pod"]
        );
    }

    #[test]
    fn a_failure_is_followed_by_the_checks_that_were_inconclusive() {
        let unread = Check::new("a", "kept", "q").inconclusive(Finding::quote("the store cannot be read"));
        let untested = Check::new("a", "tested", COMPLETE.id).inconclusive(Finding::quote("web has no client"));
        let run = run(vec![result("p", "served in time", None), unread, untested]);
        let outcome = &run.outcomes[0];
        for reasons in [outcome.reasons(&run), outcome.brief_reasons(&run, Path::new("r"))] {
            assert_eq!(reasons.last().unwrap(), "inconclusive: kept: the store cannot be read");
        }
        let markdown = crate::markdown::render(&run);
        assert!(markdown.contains("inconclusive: kept: the store cannot be read"), "{markdown}");
    }

    #[test]
    fn results_are_grouped_by_promise_with_the_most_informative_first() {
        let checks = |known: &str| {
            let checks =
                [("p", "first", None), ("q", "second", None), ("p", "third", None), ("p", "fourth", Some("So"))];
            let moment = |name| (name == known).then(Moment::default);
            checks
                .map(|(promise, name, summary)| CheckResult { moment: moment(name), ..result(promise, name, summary) })
        };
        let order = |known: &str| -> Vec<Vec<String>> {
            let run = run(checks(known).to_vec());
            let name = |result: &&CheckResult| result.check.id.name().to_owned();
            let failed = failed_promises(&run, &run.outcomes[0]);
            failed.iter().map(|one| std::iter::once(&one.lead).chain(&one.others).map(name).collect()).collect()
        };
        assert_eq!(order("third"), [vec!["fourth", "third", "first"], vec!["second"]]);
        assert_eq!(order(""), [vec!["fourth", "first", "third"], vec!["second"]]);
    }
}
