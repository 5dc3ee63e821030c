//! The agent as a standalone binary, for images and tests without the rest of Gauntlet. It accepts its arguments with
//! or without the leading `agent`.

use std::process::ExitCode;

fn main() -> ExitCode {
    match gauntlet_agent::agent_arguments() {
        Some(arguments) => gauntlet_agent::dispatch(arguments),
        None => gauntlet_agent::dispatch(std::env::args_os().skip(1)),
    }
}
