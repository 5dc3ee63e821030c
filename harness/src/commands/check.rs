//! `gauntlet check RUN`: rechecks recorded histories and other saved inputs with the current checkers.

use crate::cli::CheckArgs;
use crate::console::{print_json, print_line};
use gauntlet_checks::Checked;
use gauntlet_checks::recheck::{Recheck, recheck};
use gauntlet_engine::directory::Directory;
use gauntlet_engine::{bus, histories};
use gauntlet_findings::{Error, ExitCode};
use gauntlet_recording::Verdict;
use gauntlet_recording::migration::Format;
use gauntlet_report::model::ScenarioOutcome;
use gauntlet_report::recheck::{self as report, Listed};
use gauntlet_report::{RunModel, json};

/// # Errors
/// The run cannot be read, has no saved inputs, or a scenario's inputs cannot be read. The other scenarios are still
/// rechecked.
pub fn check(arguments: &CheckArgs) -> Result<ExitCode, Error> {
    let path = super::run_directory(&arguments.run)?;
    let (records, format) = bus::read_with_format(&path.join("events.jsonl"))?;
    let run = RunModel::from_records(&records);
    let directory = Directory::existing(path);
    let outcomes = run.outcomes.iter().filter(|outcome| !matches!(outcome.verdict, Verdict::Skipped { .. }));
    // Skip the overall outcome of `gauntlet search`. A search saves histories only for the failures that it found, and
    // each of these failures has its own outcome.
    let outcomes = outcomes.filter(|outcome| outcome.observations.searched.is_none());
    let mut has_saved_inputs = false;
    let mut rechecked = Vec::<Recheck>::new();
    let mut unreadable = Vec::<Error>::new();
    for outcome in outcomes {
        match recheck_inputs(&directory, outcome, format) {
            Ok(checked) => {
                has_saved_inputs |= checked.is_some();
                let checked = checked.unwrap_or_default();
                rechecked.push(recheck(&outcome.scenario, &outcome.verdict, &outcome.observations, &checked));
            }
            Err(error) => unreadable.push(error.doing(format!("{} was not checked", outcome.scenario))),
        }
    }
    // Earlier versions saved the inputs of fewer checks, so the reader cannot know which results are only copied.
    let listed = Listed { unchanged: arguments.all, not_rechecked: arguments.all || format != Format::Current };
    if !has_saved_inputs && unreadable.is_empty() {
        if listed.not_rechecked {
            print_line(report::render(&rechecked, listed).trim_end());
        }
        let error = format!("{} contains nothing to recheck", directory.path().display());
        let hint = "scenarios save the inputs of their checks in scenarios/<name>/check-inputs.jsonl.gz";
        return Err(Error::input(error).hint(hint));
    }
    print_line(report::render(&rechecked, listed).trim_end());
    print_json(|| json::recheck(&rechecked, &Vec::from_iter(unreadable.iter().map(Error::to_string))));
    let differing = rechecked.iter().filter(|recheck| recheck.differs()).count();
    match (differing, rechecked.len()) {
        (_, 0) => {}
        (0, _) => print_line("rechecked: no result changed"),
        (n, all) => print_line(format!("rechecked: {n} of {all} scenarios differ")),
    }
    let Some(last_error) = unreadable.pop() else {
        return Ok(if differing == 0 { ExitCode::Passed } else { ExitCode::Failed });
    };
    Err(unreadable.into_iter().fold(last_error, |all, error| Error { message: format!("{error}\n{all}"), ..all }))
}

/// Rechecks the saved inputs of a scenario; `None` if it saved none.
fn recheck_inputs(
    directory: &Directory,
    outcome: &ScenarioOutcome,
    format: Format,
) -> Result<Option<Vec<Checked>>, Error> {
    let scenario = &outcome.scenario;
    let Some((inputs, histories)) = histories::saved_inputs(&directory.scenario(scenario), format)? else {
        return Ok(None);
    };
    let checked: Result<Vec<Checked>, Error> = inputs.iter().map(|saved| saved.judge(&histories)).collect();
    checked.map(Some).map_err(|error| error.doing("a saved input of a check cannot be read"))
}
