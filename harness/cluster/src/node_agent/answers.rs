//! Interprets a node agent's responses.

use embedded_processes::ProcessState;
use gauntlet_core::Error;
use gauntlet_core::node_agent::Response;
use std::time::Duration;

/// The time after which a started program is assumed to be working: a server listens, and its peers notice it.
const BEGUN_AFTER: Duration = Duration::from_millis(250);

/// Fails if the node agent reports that the fault ended before it was healed. The proof taken at the injection then
/// does not cover the whole fault.
pub fn was_in_effect(node: &str, answer: &Response) -> Result<(), Error> {
    match answer {
        Response::NotInEffect => Err(Error::harness(format!(
            "the fault was over on {node} before it was healed: the node agent's lease expired, or the agent restarted"
        ))),
        _ => Ok(()),
    }
}

/// Fails if a killed container was not kept down. The node agent pauses the new container that replaces the killed one.
/// If the pause came so late that the new container may have started working, later observations prove nothing.
pub fn was_kept_down(node: &str, container: &str, answer: &Response) -> Result<(), Error> {
    match answer {
        Response::Released { ran_ms } if u128::from(*ran_ms) > BEGUN_AFTER.as_millis() => Err(Error::harness(format!(
            "{container} was not kept down: its replacement on {node} may have run for {ran_ms} ms before \
             it was paused, because the node was busy"
        ))),
        _ => Ok(()),
    }
}

/// The state of the one process that a request was about.
pub fn process_state(node: &str, answer: &Response) -> Result<ProcessState, Error> {
    match answer {
        Response::NotInEffect | Response::Processes { running: 0, still: 0 } => Ok(ProcessState::Missing),
        Response::Processes { running: 0, .. } => Ok(ProcessState::Paused),
        Response::Processes { .. } => Ok(ProcessState::Running),
        Response::Text(state) => serde_json::from_str(state).map_err(|_| unexpected(node, answer)),
        other => Err(unexpected(node, other)),
    }
}

pub fn unexpected(node: &str, answer: &Response) -> Error {
    Error::harness(format!("unexpected response from the node agent on {node}: {answer:?}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_container_whose_replacement_ran_too_long_was_not_kept_down() {
        for (answer, is_kept_down) in [
            (Response::Released { ran_ms: 0 }, true),
            (Response::Released { ran_ms: 250 }, true),
            (Response::Released { ran_ms: 251 }, false),
            (Response::Done, true),
        ] {
            assert_eq!(was_kept_down("node1", "redis", &answer).is_ok(), is_kept_down, "{answer:?}");
        }
    }

    #[test]
    fn a_fault_that_ended_early_is_an_error() {
        assert!(was_in_effect("node1", &Response::Released { ran_ms: 0 }).is_ok());
        assert!(was_in_effect("node1", &Response::NotInEffect).is_err());
    }
}
