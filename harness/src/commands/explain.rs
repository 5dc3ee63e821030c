//! `gauntlet explain NAME`: prints the YAML definition of a built-in scenario.

use crate::cli::ExplainArgs;
use crate::console::{print_json, print_line};
use gauntlet_engine::Scenario;
use gauntlet_findings::{Error, ExitCode, suggest};
use gauntlet_scenarios::experiments::built_in;
use gauntlet_scenarios::registry;
use serde_json::json;

/// # Errors
/// No scenario has this name, or the scenario is written in Rust and has no YAML definition.
pub fn explain(arguments: &ExplainArgs) -> Result<ExitCode, Error> {
    let name = arguments.scenario.as_str();
    if let Some(scenario) = built_in::all().iter().find(|scenario| scenario.info().name == name) {
        print_line(scenario.text.trim_end());
        print_json(|| json!({"name": name, "summary": scenario.info().summary, "yaml": scenario.text}));
        return Ok(ExitCode::Passed);
    }
    let all: Vec<_> = registry::all().into_iter().map(Scenario::info).collect();
    let error = match all.iter().find(|info| info.name == name) {
        Some(info) => Error::input(format!("the scenario {name} has no file. What it does: {}", info.summary)),
        None => {
            let closest = suggest::sentence(name, all.iter().map(|info| info.name));
            closest.into_iter().fold(Error::input(format!("no scenario is named `{name}`")), Error::hint)
        }
    };
    let files: Vec<&str> = built_in::all().iter().map(|scenario| scenario.info().name).collect();
    Err(error.hint(format!("these scenarios are files: {}", files.join(", "))))
}
