//! The Docker containers that are the nodes of kind clusters.

use crate::command::Call;
use gauntlet_findings::Error;
use gauntlet_findings::duration::HumanDuration;
use std::collections::BTreeSet;
use std::path::Path;
use std::time::Duration;
use tokio::time::Instant;

/// How long the Docker engine may take to list or remove containers.
const ANSWERS_WITHIN: Duration = Duration::from_secs(120);

/// How long `remove` keeps trying while containers are still listed, or new containers appear.
const GONE_WITHIN: Duration = Duration::from_secs(30);

/// How long the list of containers must stay empty if the Docker engine may still be creating one. The client that
/// requested the container is dead, so there is no other way to know when the engine is done.
pub const STILL_FOR: Duration = Duration::from_secs(5);

const POLL_INTERVAL: Duration = Duration::from_millis(200);

/// The label by which kind identifies a cluster's containers.
const CLUSTER_LABEL: &str = "io.x-k8s.kind.cluster";

/// The label with a container's role.
const ROLE_LABEL: &str = "io.x-k8s.kind.role";

/// One container.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Container {
    pub name: String,
    /// Docker's state: `running`, `paused`, `exited` and others.
    pub state: String,
    role: String,
}

impl Container {
    /// Parses a line with name, state and role.
    fn read(line: &str) -> Option<Self> {
        let mut words = line.split_whitespace().map(str::to_owned);
        Some(Self { name: words.next()?, state: words.next()?, role: words.next().unwrap_or_default() })
    }

    pub fn is_control_plane(&self) -> bool {
        self.role == "control-plane"
    }

    /// The command that gets the container running.
    fn remedy(&self) -> String {
        format!("docker {} {}", if self.state == "paused" { "unpause" } else { "start" }, self.name)
    }
}

/// The containers of a cluster.
pub async fn in_cluster(docker: &Path, name: &str) -> Result<Vec<Container>, Error> {
    let filter = format!("label={CLUSTER_LABEL}={name}");
    let format = format!("{{{{.Names}}}} {{{{.State}}}} {{{{.Label \"{ROLE_LABEL}\"}}}}");
    let list = ["ps", "--all", "--filter", &filter, "--format", &format];
    let found = Call::new(docker, list, ANSWERS_WITHIN).run().await?;
    Ok(found.lines().filter_map(Container::read).collect())
}

/// The names of all kind clusters that have containers, including those not created by Gauntlet.
pub async fn clusters(docker: &Path) -> Result<BTreeSet<String>, Error> {
    let filter = format!("label={CLUSTER_LABEL}");
    let format = format!("{{{{.Label \"{CLUSTER_LABEL}\"}}}}");
    let list = ["ps", "--all", "--filter", &filter, "--format", &format];
    let found = Call::new(docker, list, ANSWERS_WITHIN).run().await?;
    Ok(found.split_whitespace().map(str::to_owned).collect())
}

/// The published ports of a cluster's nodes: one line per node, with its name and ports.
pub async fn ports(docker: &Path, name: &str) -> Result<String, Error> {
    let filter = format!("label={CLUSTER_LABEL}={name}");
    let list = ["ps", "--filter", &filter, "--format", "{{.Names}} {{.Ports}}"];
    Call::new(docker, list, ANSWERS_WITHIN).run().await
}

/// Checks that a cluster's API can respond: a control plane node is running and not paused.
///
/// # Errors
/// No control plane node is running. The error has the nodes' states, and the commands that start them.
pub fn can_answer(name: &str, containers: &[Container]) -> Result<(), Error> {
    let control_plane: Vec<&Container> = containers.iter().filter(|container| container.is_control_plane()).collect();
    if control_plane.iter().any(|container| container.state == "running") {
        return Ok(());
    }
    let states: Vec<String> =
        control_plane.iter().map(|container| format!("{} is {}", container.name, container.state)).collect();
    let states = if states.is_empty() { "there is none".to_owned() } else { states.join(", ") };
    let error = Error::harness(format!("no node of the control plane of {name} runs: {states}"));
    Err(control_plane.iter().fold(error, |error, container| error.hint(format!("`{}`", container.remedy()))))
}

/// Removes a cluster's containers until none has been listed for `still_for`.
///
/// # Errors
/// The engine cannot be queried; or containers remain, with the command that removes them.
pub async fn remove(docker: &Path, name: &str, still_for: Duration) -> Result<(), Error> {
    let deadline = Instant::now() + GONE_WITHIN;
    let mut empty_since = None;
    loop {
        let found = in_cluster(docker, name).await?;
        let now = Instant::now();
        if found.is_empty() {
            if now - *empty_since.get_or_insert(now) >= still_for {
                return Ok(());
            }
        } else {
            empty_since = None;
            let names = found.iter().map(|container| &container.name);
            let removed = Call::new(docker, ["rm", "--force", "--volumes"], ANSWERS_WITHIN).with(names).run().await;
            // An error of `docker rm` is not final, since another process may be removing the containers too. The next
            // listing shows whether they are gone.
            if now >= deadline {
                return Err(leftover_error(&found, removed.err()));
            }
        }
        tokio::time::sleep(POLL_INTERVAL).await;
    }
}

fn leftover_error(found: &[Container], removal_error: Option<Error>) -> Error {
    let listed: Vec<String> =
        found.iter().map(|container| format!("{} ({})", container.name, container.state)).collect();
    let names: Vec<&str> = found.iter().map(|container| container.name.as_str()).collect();
    let removal_error = removal_error.map(|error| format!("; {}", error.message)).unwrap_or_default();
    let listed =
        format!("containers are left after {}: {}{removal_error}", HumanDuration(GONE_WITHIN), listed.join(", "));
    Error::harness(listed).hint(format!("remove them with `docker rm --force --volumes {}`", names.join(" ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn containers(lines: &[&str]) -> Vec<Container> {
        lines.iter().map(|line| Container::read(line).unwrap()).collect()
    }

    #[test]
    fn an_api_answers_where_a_node_of_the_control_plane_runs() {
        for (lines, expected) in [
            (&["c running control-plane", "w paused worker"][..], None),
            (&["c paused control-plane", "c2 running control-plane", "l running external-load-balancer"], None),
            // A paused node is not running, and a worker node does not serve the API.
            (&["c paused control-plane", "w running worker"], Some(("c is paused", "`docker unpause c`"))),
            (&["c exited control-plane", "w running worker"], Some(("c is exited", "`docker start c`"))),
            (&["c created control-plane"], Some(("c is created", "`docker start c`"))),
        ] {
            let error = can_answer("g", &containers(lines)).err();
            let actual = error.as_ref().map(|error| (error.message.as_str(), error.hints.concat()));
            let actual = actual.map(|(message, hints)| (message.rsplit(": ").next().unwrap(), hints));
            assert_eq!(actual, expected.map(|(message, hint)| (message, hint.to_owned())), "{lines:?}");
        }
        assert!(can_answer("g", &containers(&["w running worker"])).unwrap_err().message.ends_with("there is none"));
    }

    #[test]
    fn leftover_containers_are_reported_with_a_removal_command() {
        let found = containers(&["c removing control-plane", "w created worker"]);
        let error = leftover_error(&found, Some(Error::harness("docker is busy")));
        assert_eq!(error.message, "containers are left after 30s: c (removing), w (created); docker is busy");
        assert_eq!(error.hints, ["remove them with `docker rm --force --volumes c w`"]);
    }
}
