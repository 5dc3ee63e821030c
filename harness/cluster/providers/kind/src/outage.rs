//! Node outages: a kind node is a container, which Docker kills, pauses, disconnects and restores.
//!
//! Docker's commands are not idempotent. So the node is inspected, only the missing steps are run, and a second
//! inspection decides the result.

use crate::command::Call;
use async_trait::async_trait;
use gauntlet_cluster::provider::beyond_api::NodeLifecycle;
use gauntlet_findings::Error;
use std::fmt;
use std::path::{Path, PathBuf};
use std::time::Duration;

/// How long a Docker command on a container may take.
const DONE_WITHIN: Duration = Duration::from_secs(60);

/// Overrides the name of kind's network; kind reads it too.
const NETWORK_VARIABLE: &str = "KIND_EXPERIMENTAL_DOCKER_NETWORK";

/// The file in which a node stores the address that it was configured for.
const CONFIGURED_ADDRESS_FILE: &str = "/kind/old-ipv4";

/// An iptables rule that drops all incoming packets of a node and its pods. Pausing the container is not enough: it
/// shares this machine's kernel, which would go on accepting TCP connections for it.
const DROP_RULE: &str = "PREROUTING -t mangle ! -i lo -m comment --comment gauntlet-freeze -j DROP";

/// The nodes of the kind clusters in a Docker engine.
pub struct Outages {
    pub docker: PathBuf,
}

#[async_trait]
impl NodeLifecycle for Outages {
    async fn stop(&self, node: &str) -> Result<(), Error> {
        bring_to(&self.docker, node, Goal::Stopped).await.map(drop)
    }

    /// Drops the traffic to a node, and suspends all its processes.
    async fn freeze(&self, node: &str) -> Result<(), Error> {
        bring_to(&self.docker, node, Goal::Frozen).await.map(drop)
    }

    async fn disconnect(&self, node: &str) -> Result<(), Error> {
        bring_to(&self.docker, node, Goal::Disconnected).await.map(drop)
    }

    async fn bring_back(&self, node: &str) -> Result<(), Error> {
        let docker = &self.docker;
        let steps = bring_to(docker, node, Goal::Healthy).await?;
        // A starting node detects an address change by itself.
        if steps.contains(&Step::Start) {
            return Ok(());
        }
        // Remove the drop rule even if the node was not paused: Gauntlet may have died in the middle of a freeze.
        let accept = format!("! iptables -w -C {DROP_RULE} 2> /dev/null || iptables -w -D {DROP_RULE}");
        run_docker(docker, &["exec", node, "sh", "-c", &accept]).await?;
        restart_if_address_changed(docker, node, &network()).await
    }
}

/// Restarts a node whose IP address has changed. Docker gives a reconnected node any free address, and a kind node
/// adapts to a new address only at startup. Comparing the addresses also works if an earlier Gauntlet process
/// reconnected the node and then died.
async fn restart_if_address_changed(docker: &Path, node: &str, network: &str) -> Result<(), Error> {
    let format = format!("{{{{(index .NetworkSettings.Networks \"{network}\").IPAddress}}}}");
    let address = run_docker(docker, &["inspect", "--format", &format, node]).await?;
    let configured = run_docker(docker, &["exec", node, "cat", CONFIGURED_ADDRESS_FILE]).await?;
    if address.trim() == configured.trim() {
        return Ok(());
    }
    run_docker(docker, &["restart", "-t", "0", node]).await.map(drop)
}

/// The network of the nodes.
fn network() -> String {
    std::env::var(NETWORK_VARIABLE).ok().filter(|name| !name.is_empty()).unwrap_or_else(|| "kind".to_owned())
}

/// The desired state of a node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Goal {
    Stopped,
    Frozen,
    Disconnected,
    Healthy,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Step {
    Kill,
    DropTraffic,
    Pause,
    Disconnect,
    Connect,
    Unpause,
    Start,
}

/// Whether a node's processes are running.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Power {
    Running,
    /// Docker also reports a paused container as running, but no command can be started in it.
    Paused,
    Off,
}

/// A node's state as Docker reports it.
#[derive(Debug, PartialEq, Eq)]
struct State {
    power: Power,
    is_connected: bool,
}

impl State {
    /// Parses a status followed by network names.
    fn read(output: &str, network: &str) -> Self {
        let mut words = output.split_whitespace();
        let power = match words.next() {
            Some("running") => Power::Running,
            Some("paused") => Power::Paused,
            _ => Power::Off,
        };
        Self { power, is_connected: words.any(|connected| connected == network) }
    }

    /// The steps that reach `goal`; none if it is already reached.
    fn steps(&self, goal: Goal) -> Vec<Step> {
        let wanted = match (goal, self.power) {
            (Goal::Stopped, Power::Running | Power::Paused) => vec![Step::Kill],
            // For a node that is off, these steps fail with an error from Docker that explains the problem.
            (Goal::Frozen, Power::Running | Power::Off) => vec![Step::DropTraffic, Step::Pause],
            (Goal::Disconnected, _) if self.is_connected => vec![Step::Disconnect],
            (Goal::Healthy, Power::Paused) => vec![Step::Unpause],
            (Goal::Healthy, Power::Off) => vec![Step::Start],
            _ => vec![],
        };
        let connects = goal == Goal::Healthy && !self.is_connected;
        connects.then_some(Step::Connect).into_iter().chain(wanted).collect()
    }
}

impl fmt::Display for State {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let power = match self.power {
            Power::Running => "running",
            Power::Paused => "paused",
            Power::Off => "off",
        };
        write!(f, "{power} and {}", if self.is_connected { "connected" } else { "not connected" })
    }
}

/// Brings a node from any state to `goal`. Returns the steps that were needed.
async fn bring_to(docker: &Path, node: &str, goal: Goal) -> Result<Vec<Step>, Error> {
    let network = network();
    let steps = state(docker, node, &network).await?.steps(goal);
    let result = run_steps(docker, node, &network, &steps).await;
    let final_state = state(docker, node, &network).await?;
    match (final_state.steps(goal).is_empty(), result) {
        // The goal is reached, so ignore any error: a Docker command also fails if another process made the same change
        // first.
        (true, _) => Ok(steps),
        (false, Err(error)) => Err(error),
        (false, Ok(())) => Err(Error::harness(format!("{node} is {final_state}, though Docker did all of {steps:?}"))),
    }
}

async fn run_steps(docker: &Path, node: &str, network: &str, steps: &[Step]) -> Result<(), Error> {
    let drop_traffic = format!("iptables -w -C {DROP_RULE} 2> /dev/null || iptables -w -I {DROP_RULE}");
    for step in steps {
        let arguments = match step {
            Step::Kill => vec!["kill", node],
            Step::DropTraffic => vec!["exec", node, "sh", "-c", &drop_traffic],
            Step::Pause => vec!["pause", node],
            Step::Disconnect => vec!["network", "disconnect", network, node],
            Step::Connect => vec!["network", "connect", network, node],
            Step::Unpause => vec!["unpause", node],
            Step::Start => vec!["start", node],
        };
        run_docker(docker, &arguments).await?;
    }
    Ok(())
}

async fn state(docker: &Path, node: &str, network: &str) -> Result<State, Error> {
    let format = "{{.State.Status}}{{range $name, $_ := .NetworkSettings.Networks}} {{$name}}{{end}}";
    let output = run_docker(docker, &["inspect", "--format", format, node]).await?;
    Ok(State::read(&output, network))
}

pub(crate) async fn run_docker(docker: &Path, arguments: &[&str]) -> Result<String, Error> {
    Call::new(docker, arguments, DONE_WITHIN).run().await
}

/// Runs a shell script on a node and returns its output. An error message describes the script with `doing`, such as
/// "stop the scheduler", instead of quoting the script.
pub(crate) async fn run_script(
    docker: &Path,
    node: &str,
    doing: &str,
    script: &str,
    arguments: &[&str],
) -> Result<String, Error> {
    let command = [&["exec", node, "sh", "-c", script, "sh"], arguments].concat();
    run_docker(docker, &command).await.map_err(|mut error| {
        error.message = error.message.replace(script, "…");
        error.doing(format!("cannot {doing} on {node}"))
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn steps_reach_every_goal_from_every_state() {
        use Step::{Connect, Disconnect, DropTraffic, Kill, Pause, Start, Unpause};
        // The steps that stop, freeze, disconnect and restore a node. A node that is off cannot be frozen.
        for (output, [stopped, frozen, disconnected, well]) in [
            ("running kind\n", [&[Kill][..], &[DropTraffic, Pause], &[Disconnect], &[]]),
            ("running other kind\n", [&[Kill], &[DropTraffic, Pause], &[Disconnect], &[]]),
            ("running\n", [&[Kill], &[DropTraffic, Pause], &[], &[Connect]]),
            ("running other\n", [&[Kill], &[DropTraffic, Pause], &[], &[Connect]]),
            ("paused kind\n", [&[Kill], &[], &[Disconnect], &[Unpause]]),
            ("paused\n", [&[Kill], &[], &[], &[Connect, Unpause]]),
            ("exited kind\n", [&[], &[DropTraffic, Pause], &[Disconnect], &[Start]]),
            ("created\n", [&[], &[DropTraffic, Pause], &[], &[Connect, Start]]),
        ] {
            let state = State::read(output, "kind");
            for (goal, expected) in [
                (Goal::Stopped, stopped),
                (Goal::Frozen, frozen),
                (Goal::Disconnected, disconnected),
                (Goal::Healthy, well),
            ] {
                assert_eq!(state.steps(goal), expected, "{output:?} {goal:?}");
            }
        }
    }
}
