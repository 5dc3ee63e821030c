//! Merges the events of a run's shards into the events of one run, from which all reports are built as usual. Does no
//! I/O.

use crate::model::RunModel;
use gauntlet_findings::{ExitCode, Finding, findings};
use gauntlet_manifests::digest;
use gauntlet_manifests::digest::abbreviated;
use gauntlet_manifests::resolved_image::ResolvedImage;
use gauntlet_recording::event::{Event, Record, RunHeader};
use gauntlet_recording::run::judged_nothing;
use gauntlet_recording::shard::{self, Inputs, Whole};
use gauntlet_recording::{RunId, Verdict};
use std::collections::BTreeSet;

findings! {
    SeveralSeeds { seeds: Vec<String> } = "several-seeds"
        => format!(
            "the shards drew the seeds {}: the command of each scenario has its own, \
             and --seed gives all shards the same",
            seeds.join(", ")
        );
}

/// One shard's events. Error messages identify the shard by its `directory`.
pub struct Part {
    pub directory: String,
    pub records: Vec<Record>,
}

/// The events of the whole run, which gets the id `run`.
///
/// # Errors
/// A part is not a shard, a shard is missing or duplicated, or the shards had different inputs.
pub fn merge(mut parts: Vec<Part>, run: RunId) -> Result<Vec<Record>, String> {
    let models: Vec<RunModel> = parts.iter().map(|part| RunModel::from_records(&part.records)).collect();
    let mut shards = Vec::new();
    for (part, model) in parts.iter().zip(&models) {
        let (header, whole_run) = shard_header(model).ok_or_else(|| format!("{} is no shard", part.directory))?;
        shards.push((part.directory.clone(), whole_run.shard, inputs(model, header, whole_run)));
    }
    shard::check_complete(&shards).map_err(|error| error.message)?;
    let (header, allow_empty) = header(&models, run).ok_or("there is no shard")?;
    let mut reported_symptoms = BTreeSet::new();
    for part in &mut parts {
        part.records.iter_mut().for_each(|record| discard_duplicate_failure(&mut record.event, &mut reported_symptoms));
    }
    deduplicate_start_failures(&mut parts, &models);
    let mut records: Vec<Record> = parts.into_iter().flat_map(|part| part.records).collect();
    records.sort_by_key(|record| record.at_ms);
    let from_ms = records.first().map_or(0, |record| record.at_ms);
    let to_ms = records.last().map_or(0, |record| record.at_ms);
    let mut kept_paths = BTreeSet::new();
    let any_shard_has_images =
        models.iter().any(|model| model.deployed.iter().any(|(digest, _)| digest.images.is_some()));
    records.retain(|record| match &record.event {
        Event::RunStarted(_) | Event::RunFinished { .. } => false,
        Event::DiagnosticsCollected { file, .. } => kept_paths.insert(file.path.clone()),
        // A shard that started no cluster has fetched no images, so its digest does not cover images. Drop such a
        // digest if another shard's digest does cover them.
        Event::DeploymentDigest { digest, .. } => digest.images.is_some() == any_shard_has_images,
        // `Contents` counts the containers that ran their real image. Keep the event with the highest count.
        Event::Contents(contents) => models
            .iter()
            .flat_map(|model| &model.contents)
            .all(|other| other.real_containers <= contents.real_containers),
        _ => true,
    });
    let took_ms = models.iter().map(|model| model.last_ms - model.started_ms).max().unwrap_or(0);
    records.insert(0, Record::new(from_ms, Event::RunStarted(header)));
    records.push(Record::new(to_ms, Event::RunFinished { exit: exit(&models, allow_empty), took_ms }));
    Ok(records)
}

/// Drops a failure that a search found, if an earlier shard has reported the same symptom with the same verdict.
fn discard_duplicate_failure(event: &mut Event, reported_symptoms: &mut BTreeSet<(String, &'static str)>) {
    if let Event::ScenarioFinished { scenario, verdict, observations, .. } = event
        && observations
            .found
            .as_ref()
            .is_some_and(|found| !reported_symptoms.insert((found.symptom.clone(), verdict.word())))
    {
        *event = Event::TrialDiscarded { scenario: scenario.clone() };
    }
}

/// A shard's header, and what the shard recorded about the whole run. `None` if the run is not a shard.
fn shard_header(run: &RunModel) -> Option<(&RunHeader, &Whole)> {
    let header = run.header.as_ref()?;
    Some((header, header.part_of.as_ref()?))
}

/// The inputs that must be equal in all shards that recorded them. Each key is the input's name in the error message.
fn inputs(run: &RunModel, header: &RunHeader, whole_run: &Whole) -> Inputs {
    let short_hash = |text: &str| abbreviated(&digest::hash_bytes(text.as_bytes())).to_owned();
    let digest = run.deployed.as_ref().map(|(digest, _)| digest);
    let objects = run.contents.as_ref().map(|contents| &contents.objects);
    let common_inputs = [
        ("their command", Some(format!("`{}`", whole_run.command))),
        ("their commit", header.commit.as_ref().map(|commit| abbreviated(&commit.id).to_owned())),
        ("their scenarios", Some(short_hash(&whole_run.scenarios.join(" ")))),
        ("the version of Gauntlet", header.versions.get("gauntlet").cloned()),
        (
            "the version of Kubernetes",
            // A scenario name with `@` selects its own version of Kubernetes, so the shards' versions may then differ.
            run.kubernetes.clone().filter(|_| whole_run.scenarios.iter().all(|name| !name.contains('@'))),
        ),
        ("the system's directory", digest.map(|digest| abbreviated(&digest.system).to_owned())),
        (
            "the rendered overlay",
            // A chart may generate different Secrets each time that it is rendered.
            digest.filter(|_| !whole_run.has_chart).map(|digest| abbreviated(&digest.overlay).to_owned()),
        ),
        ("their objects", objects.map(|digests| short_hash(&format!("{digests:?}")))),
    ];
    let image_inputs = run.resolved_images.iter().filter_map(|(name, resolved)| match resolved {
        ResolvedImage::Real { digest, .. } => Some((format!("the image {name}"), digest.clone())),
        ResolvedImage::Packaged { .. } => Some((format!("the image {name}"), "a packaged program".to_owned())),
        _ => None,
    });
    common_inputs.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?))).chain(image_inputs).collect()
}

/// Combines the shards' headers, starting from the first shard's header. Also returns whether the merged run may have
/// no scenarios. `None` if there is no shard.
fn header(shards: &[RunModel], run: RunId) -> Option<(RunHeader, bool)> {
    let mut headers: Vec<(&RunHeader, &Whole)> = shards.iter().filter_map(shard_header).collect();
    headers.sort_by_key(|(_, whole_run)| whole_run.shard.number);
    let (first, whole_run) = *headers.first()?;
    let mut header = RunHeader {
        run,
        scenarios: whole_run.scenarios.clone(),
        part_of: None,
        rerun: whole_run.command.clone(),
        ..first.clone()
    };
    for (other, _) in &headers[1..] {
        header.expected_ms.extend(other.expected_ms.clone());
        header.versions.extend(other.versions.clone());
    }
    if headers.iter().any(|(other, _)| other.seed != first.seed) {
        let seeds = headers.iter().map(|(other, _)| other.seed.to_string()).collect();
        header.remarks.push(Finding::from(SeveralSeeds { seeds }));
    }
    Some((header, whole_run.allow_empty))
}

/// Removes duplicate reports that the deployment did not start. Each shard reports such a failure as an extra scenario,
/// outside of its plan. If a scenario of that name has already failed in another shard, the duplicate is dropped. Any
/// other unplanned result is kept, and gets a name such as `NAME#2` if its name is taken.
fn deduplicate_start_failures(parts: &mut [Part], models: &[RunModel]) {
    let is_planned = |run: &RunModel, name: &String| run.header.iter().any(|header| header.scenarios.contains(name));
    let outcomes = || models.iter().flat_map(|run| run.outcomes.iter().map(move |outcome| (run, outcome)));
    let planned_outcomes =
        || outcomes().filter(|(run, outcome)| is_planned(run, &outcome.scenario)).map(|(_, outcome)| outcome);
    let mut failed_names: BTreeSet<String> = planned_outcomes()
        .filter(|outcome| outcome.verdict == Verdict::Failed)
        .map(|outcome| outcome.scenario.clone())
        .collect();
    let mut used_names: BTreeSet<String> = planned_outcomes().map(|outcome| outcome.scenario.clone()).collect();
    for (part, run) in parts.iter_mut().zip(models) {
        for outcome in run.outcomes.iter().filter(|outcome| !is_planned(run, &outcome.scenario)) {
            let old_name = &outcome.scenario;
            let is_failed = outcome.verdict == Verdict::Failed;
            let is_duplicate = is_failed && !failed_names.insert(old_name.clone());
            let numbered_names =
                (2..u32::MAX).map(|number| format!("{}#{number}", old_name.split('#').next().unwrap_or(old_name)));
            let new_name = std::iter::once(old_name.clone())
                .chain(numbered_names)
                .find(|name| !used_names.contains(name))
                .unwrap_or_default();
            used_names.insert(new_name.clone());
            part.records.retain_mut(|record| match &mut record.event {
                Event::Checked { scenario, .. } | Event::ScenarioFinished { scenario, .. } if scenario == old_name => {
                    scenario.clone_from(&new_name);
                    !is_duplicate
                }
                _ => true,
            });
        }
    }
}

/// The exit code that the unsharded run would have had. The run is inconclusive if a shard was interrupted or killed.
fn exit(shards: &[RunModel], allow_empty: bool) -> ExitCode {
    let verdicts = || shards.iter().flat_map(|run| &run.outcomes).map(|outcome| &outcome.verdict);
    let has_exited_with = |run: &RunModel, exit| run.finished.is_some_and(|finished| finished.exit == exit);
    let is_inconclusive = !shards.iter().all(|run| has_exited_with(run, ExitCode::Passed))
        || (judged_nothing(verdicts()) && !allow_empty);
    // `interrupted` is `false`, because an interrupted shard makes the merged run inconclusive instead.
    match gauntlet_recording::run::exit_code(verdicts(), is_inconclusive, false) {
        ExitCode::Inconclusive if shards.iter().any(|run| has_exited_with(run, ExitCode::BadInput)) => {
            ExitCode::BadInput
        }
        exit => exit,
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::tests::{finished, header, observations, skipped};
    use gauntlet_findings::Outcome;
    use gauntlet_recording::Observations;

    /// Builds one shard of a run that has the scenarios `a` and `b`. Only the first scenario in `results` is in the
    /// shard's plan. An outcome of `None` means that the scenario was skipped.
    fn part(shard: &str, results: &[(&str, Option<Outcome>)], exit: Option<ExitCode>) -> Part {
        let Event::RunStarted(mut header) = header(&[results[0].0]) else { unreachable!("a header") };
        let scenarios = vec!["a".to_owned(), "b".to_owned()];
        let command = "gauntlet run shop".to_owned();
        header.part_of =
            Some(Whole { shard: shard.parse().unwrap(), scenarios, command, allow_empty: false, has_chart: false });
        let results = results.iter().map(|(name, outcome)| match outcome.map(observations) {
            Some(seen) => finished(name, seen.judge(), seen),
            None => finished(name, skipped(), Observations::default()),
        });
        let events = [Event::RunStarted(header)]
            .into_iter()
            .chain(results)
            .chain(exit.map(|exit| Event::RunFinished { exit, took_ms: 1 }));
        Part { directory: shard.to_owned(), records: events.map(|event| Record::new(1, event)).collect() }
    }

    fn merged(parts: Vec<Part>) -> (Vec<String>, ExitCode) {
        let run = RunModel::from_records(&merge(parts, RunId::new(0, 1)).unwrap());
        (
            run.outcomes.iter().map(|outcome| format!("{} {}", outcome.scenario, outcome.verdict.word())).collect(),
            run.finished.unwrap().exit,
        )
    }

    const PASSED: Option<ExitCode> = Some(ExitCode::Passed);
    const FAILED: Option<ExitCode> = Some(ExitCode::Failed);
    const CHECK_PASSED: Option<Outcome> = Some(Outcome::Passed);
    const CHECK_FAILED: Option<Outcome> = Some(Outcome::Failed);

    #[test]
    fn the_exit_code_is_that_of_the_whole_run() {
        for (first, (second, exit), expected) in [
            (CHECK_PASSED, (None, PASSED), ExitCode::Passed),
            (None, (None, PASSED), ExitCode::Inconclusive),
            (CHECK_PASSED, (CHECK_FAILED, FAILED), ExitCode::Failed),
            (CHECK_PASSED, (CHECK_PASSED, None), ExitCode::Inconclusive),
            (CHECK_PASSED, (CHECK_PASSED, Some(ExitCode::Interrupted)), ExitCode::Inconclusive),
        ] {
            let (verdicts, code) =
                merged(vec![part("1/2", &[("a", first)], PASSED), part("2/2", &[("b", second)], exit)]);
            assert_eq!((verdicts.len(), code), (2, expected), "{verdicts:?}");
        }
    }

    #[test]
    fn a_deployment_that_does_not_start_fails_once_and_is_never_hidden() {
        let merged_with = |own, exit| {
            merged(vec![part("1/2", &[("a", own)], exit), part("2/2", &[("b", None), ("a", CHECK_FAILED)], FAILED)]).0
        };
        assert_eq!(merged_with(CHECK_FAILED, FAILED), ["a failed", "b skipped"]);
        assert_eq!(merged_with(CHECK_PASSED, PASSED), ["a passed", "b skipped", "a#2 failed"]);
    }

    #[test]
    fn shards_of_another_command_are_refused() {
        let mut other = part("2/2", &[("b", CHECK_PASSED)], PASSED);
        let Event::RunStarted(RunHeader { part_of: Some(whole), .. }) = &mut other.records[0].event else {
            unreachable!("a shard")
        };
        whole.command.push_str(" --strict");
        let error = merge(vec![part("1/2", &[("a", CHECK_PASSED)], PASSED), other], RunId::new(0, 1)).unwrap_err();
        assert!(error.starts_with("the shards differ in their command"), "{error}");
    }
}
