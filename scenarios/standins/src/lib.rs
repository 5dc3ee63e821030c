//! The programs that pods run from Gauntlet's own binary: the agent, and the stand-ins of the bundled systems.
//!
//! A system whose stand-ins need more than the agent's listener has a crate beside its contract, in
//! `scenarios/systems/<name>/standins`, and an arm in [`dispatch`].

use std::process::ExitCode;

/// Runs the agent or a stand-in, if this program was started as `PROGRAM agent …` or `PROGRAM standin …`. Returns its
/// exit code, and `None` for any other command line.
pub fn dispatch() -> Option<ExitCode> {
    if let Some(arguments) = gauntlet_agent::agent_arguments() {
        return Some(gauntlet_agent::dispatch(arguments));
    }
    let arguments = cordum_standins::standin_arguments()?;
    let name = match &arguments[..] {
        [name] => name.to_str(),
        _ => None,
    };
    Some(match name {
        Some(gorax_standins::API) => gorax_standins::run_api(),
        Some(gorax_standins::WORKER) => gorax_standins::run_worker(),
        Some(kosmos_standins::AGENT) => kosmos_standins::run_agent(),
        Some(kosmos_standins::ZEUS) => kosmos_standins::run_zeus(),
        Some(nexus_standins::RUNTIME) => nexus_standins::run_runtime(),
        Some(volundr_standins::API) => volundr_standins::run_api(),
        Some(volundr_standins::SKULD) => volundr_standins::run_skuld(),
        _ => cordum_standins::dispatch(arguments),
    })
}
