//! `gauntlet list`: lists the scenarios, each with the systems that it applies to, and then the bundled systems. With
//! `--system`, says which scenarios apply to that system. With `--built-in-checks`, lists the checks that apply to
//! every deployment.

use crate::cli::ListArgs;
use crate::console::{print_json, print_line};
use crate::deployment;
use gauntlet_engine::plan;
use gauntlet_engine::system::System;
use gauntlet_findings::built_in_check::{self, BuiltInCheck};
use gauntlet_findings::{Error, ExitCode};
use gauntlet_scenarios::registry;
use gauntlet_systems as systems;
use serde_json::{Value, json};

/// A bundled system, and its name.
type Bundled = (Result<systems::Found, Error>, String);

/// # Errors
/// The system does not exist.
pub async fn list(arguments: &ListArgs) -> Result<ExitCode, Error> {
    if arguments.built_in_checks {
        built_in_check::ALL.into_iter().map(check_as_text).for_each(print_line);
        print_json(|| json!({"built_in_checks": Vec::from_iter(built_in_check::ALL.into_iter().map(check_as_json))}));
        return Ok(ExitCode::Passed);
    }
    let load = |name: String| (systems::load(&name, &registry::sections()), name);
    let bundled: Vec<Bundled> = systems::names()?.into_iter().map(load).collect();
    let scenarios = match &arguments.system {
        Some(system) => list_system(system).await?,
        None => list_all(&bundled),
    };
    print_line("\nsystems:");
    let systems: Vec<Value> = bundled.iter().map(list_overlays).collect();
    print_line("\nto list the checks that apply to every deployment: gauntlet list --built-in-checks");
    print_json(|| json!({"scenarios": scenarios, "systems": systems}));
    Ok(ExitCode::Passed)
}

/// Prints a bundled system with its overlays, and returns the same as JSON.
fn list_overlays((loaded, name): &Bundled) -> Value {
    match loaded {
        Ok(found) => {
            let overlays: Vec<&str> = found.contract.overlays.keys().map(String::as_str).collect();
            print_line(format!("  {name:20} overlays: {}", overlays.join(", ")));
            json!({"name": name, "overlays": overlays})
        }
        Err(error) => {
            print_line(format!("  {name:20} {}", error.message));
            json!({"name": name, "overlays": [], "error": error.message})
        }
    }
}

fn check_as_json(check: BuiltInCheck) -> Value {
    json!({"id": check.id, "summary": check.says, "reason": check.reason, "url": check.url()})
}

/// Formats a built-in check with its reason and documentation link.
fn check_as_text(check: BuiltInCheck) -> String {
    format!("{}: {}\n  why: {}\n  {}", check.id, check.says, check.reason, check.url())
}

/// Prints each scenario and why it is skipped for this system, and returns the same as JSON.
async fn list_system(system: &str) -> Result<Vec<Value>, Error> {
    let found = systems::load(system, &gauntlet_scenarios::registry::sections())?;
    let scenarios = registry::of_system(&found.directory)?;
    let overlay = deployment::overlay(&found.contract, None)?.overlay_name;
    let system = System::new(found.contract.clone(), found.directory, overlay.to_owned(), None);
    let system = deployment::overlays::renderable(system, true).await?.modelled(true, &registry::sections()).await?;
    let deployment = deployment::overlay(&system.contract, Some(overlay))?;
    print_line(format!("scenarios for {} {}:", found.contract.name.value, deployment.overlay_name));
    let mut listed = Vec::new();
    for scenario in scenarios {
        let info = scenario.info();
        print_line(format!("  {:22} {}", info.name, info.summary));
        let skipped_because = plan::applies(scenario, deployment).err().map(|cause| cause.to_string());
        if let Some(cause) = &skipped_because {
            print_line(format!("  {:22} skipped: {cause}", ""));
        }
        listed.push(json!({"name": info.name, "summary": info.summary, "skipped_because": skipped_because}));
    }
    let unconfirmed: Vec<&str> = found.contract.unconfirmed_promises().collect();
    if !unconfirmed.is_empty() {
        print_line(format!("\nunconfirmed promises, which decide no verdict: {}", unconfirmed.join(", ")));
    }
    Ok(listed)
}

/// Prints each scenario with the bundled systems to which it applies in at least one overlay. Returns the same as JSON.
fn list_all(bundled: &[Bundled]) -> Vec<Value> {
    let systems: Vec<_> = bundled.iter().filter_map(|(loaded, name)| Some((loaded.as_ref().ok()?, name))).collect();
    print_line("scenarios:");
    let mut listed = Vec::new();
    for scenario in registry::all() {
        let info = scenario.info();
        let applies = |found: &systems::Found| {
            let mut overlays = found.contract.overlays.keys().filter_map(|name| found.contract.for_overlay(Some(name)));
            overlays.any(|deployment| plan::applies(scenario, deployment).is_ok())
        };
        let names: Vec<&str> =
            systems.iter().filter(|(found, _)| applies(found)).map(|(_, name)| name.as_str()).collect();
        let applies_everywhere = !scenario.info().needs_contract && names.len() == systems.len();
        let applies_to = match (applies_everywhere, scenario.info().needs_contract) {
            (true, _) => "every deployment".to_owned(),
            (_, true) => names.join(", "),
            (_, false) if names.is_empty() => "every deployment that it applies to".to_owned(),
            (_, false) => format!("{}, and every deployment that it applies to", names.join(", ")),
        };
        print_line(format!("  {:22} {}\n  {:22} for {applies_to}", info.name, info.summary, ""));
        listed.push(json!({
            "name": info.name,
            "summary": info.summary,
            "needs_contract": info.needs_contract,
            "systems": names,
        }));
    }
    listed
}
