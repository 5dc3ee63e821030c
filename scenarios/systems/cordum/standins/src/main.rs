//! The stand-ins as a program of their own. Like every program that pods run, it is the agent too.

use std::process::ExitCode;

fn main() -> ExitCode {
    if let Some(arguments) = gauntlet_agent::agent_arguments() {
        return gauntlet_agent::dispatch(arguments);
    }
    match cordum_standins::standin_arguments() {
        Some(arguments) => cordum_standins::dispatch(arguments),
        None => cordum_standins::dispatch(std::env::args_os().skip(1)),
    }
}
