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
    Some(match &arguments[..] {
        [service] if service == kosmos_standins::ROLLOUTS_CONTROLLER => kosmos_standins::run_rollouts_controller(),
        [service] if service == nexus_standins::RUNTIME => nexus_standins::run_runtime(),
        _ => cordum_standins::dispatch(arguments),
    })
}
