//! Interprets a node agent's responses.

use embedded_processes::ProcessState;
use gauntlet_findings::Error;
use gauntlet_recording::node_agent::Response;
use std::time::Duration;

/// How long a program may run before it is assumed to have begun working, for example by listening on a port where its
/// peers notice it.
const BEGUN_AFTER: Duration = Duration::from_millis(250);

/// Fails if the node agent reports that the fault had already ended when Gauntlet came to heal it. The fault's effect
/// is proven when it is injected, and that proof is not enough if the fault ended early.
pub fn was_in_effect(node: &str, answer: &Response) -> Result<(), Error> {
    match answer {
        Response::NotInEffect => Err(Error::harness(format!(
            "the fault was over on {node} before it was healed: the node agent's lease expired, or the agent restarted"
        ))),
        _ => Ok(()),
    }
}

/// Fails if a killed container was not kept down. To keep a container down, the node agent pauses the replacement that
/// the kubelet starts. If the replacement ran for longer than `BEGUN_AFTER` before it was paused, it may have served
/// requests, so later observations prove nothing.
pub fn was_kept_down(node: &str, container: &str, answer: &Response) -> Result<(), Error> {
    match answer {
        Response::Released { ran_ms } if u128::from(*ran_ms) > BEGUN_AFTER.as_millis() => Err(Error::harness(format!(
            "{container} was not kept down: its replacement on {node} may have run for {ran_ms} ms before \
             it was paused, because the node was busy"
        ))),
        _ => Ok(()),
    }
}

/// Interprets the response to a request about a single process as the state of that process.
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
