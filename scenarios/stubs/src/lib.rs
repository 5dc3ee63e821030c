//! The programs that pods run from Gauntlet's own binary: the agent, and the stubs of the bundled systems.
//!
//! For most systems, the agent's general listener is enough as a stub. A system that needs more has its own crate in
//! `scenarios/systems/<name>/stubs`, and a match arm in [`dispatch`]. What these crates share is in `support/`.

use std::process::ExitCode;

/// Runs the agent or a stub, if this program was started as `PROGRAM agent …` or `PROGRAM stub …`. Returns its
/// exit code, and `None` for any other command line.
pub fn dispatch() -> Option<ExitCode> {
    if let Some(arguments) = gauntlet_agent::agent_arguments() {
        return Some(gauntlet_agent::dispatch(arguments));
    }
    if std::env::args_os().nth(1)? != "stub" {
        return None;
    }
    let arguments: Vec<_> = std::env::args_os().skip(2).collect();
    let name = match &arguments[..] {
        [name] => name.to_str(),
        _ => None,
    };
    Some(match name {
        Some(gorax_stubs::API) => gorax_stubs::run_api(),
        Some(gorax_stubs::WORKER) => gorax_stubs::run_worker(),
        Some(kosmos_stubs::AGENT) => kosmos_stubs::run_agent(),
        Some(kosmos_stubs::ZEUS) => kosmos_stubs::run_zeus(),
        Some(nexus_stubs::RUNTIME) => nexus_stubs::run_runtime(),
        Some(volundr_stubs::API) => volundr_stubs::run_api(),
        Some(volundr_stubs::SKULD) => volundr_stubs::run_skuld(),
        _ => cordum_stubs::dispatch(arguments),
    })
}
