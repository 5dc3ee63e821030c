//! Runs the agent's probes inside pods. The network probe tries to connect to targets, and classifies each failure
//! precisely enough to tell blocked traffic from other errors. Two other probes inspect how a container's processes are
//! confined.

use crate::access::{Access, error_message};
use crate::agent_pod;
use crate::exec::{self, ContainerRef};
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_model::contract::network::Protocol;
use gauntlet_recording::confinement::{Attempts, Confinement};
use gauntlet_recording::matrix::ProbeResult;
use k8s_openapi::api::core::v1::Pod;
use kube::Api;
use kube::api::{Patch, PatchParams};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use serde_json::{Value, json};
use std::fmt;
use std::time::Duration;

/// The agent's command in containers that run its image.
const AGENT: [&str; 2] = ["/gauntlet", "agent"];

/// Extra time for starting a command in a container on a loaded machine.
const STARTS_WITHIN: Duration = Duration::from_secs(45);

/// A probe's destination: `host:port`.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
pub struct Target {
    pub protocol: Protocol,
    pub address: String,
}

impl Target {
    pub fn new(host: &str, port: u16, protocol: Protocol) -> Self {
        let address = if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") };
        Self { protocol, address }
    }
}

impl fmt::Display for Target {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}/{}", self.address, self.protocol)
    }
}

/// Probes all targets concurrently from one agent container, each over a new connection. The results are in the order
/// of the targets.
///
/// # Errors
/// The prober could not be run, or its output is invalid.
pub async fn probe(
    access: &Access,
    place: ContainerRef<'_>,
    targets: &[Target],
    connect_timeout: Duration,
) -> Result<Vec<ProbeResult>, Error> {
    let command = command(targets, connect_timeout);
    let command: Vec<&str> = command.iter().map(String::as_str).collect();
    let output = exec::exec_read_only(access, place, &command, connect_timeout + STARTS_WITHIN).await?;
    if !output.success() {
        return Err(Error::harness(format!("the prober in {place} exited with {}: {}", output.code, output.stderr)));
    }
    answers(&output.stdout, targets).with_context(|| format!("the prober in {place} returned invalid output"))
}

fn command(targets: &[Target], connect_timeout: Duration) -> Vec<String> {
    let mut command: Vec<String> = AGENT.iter().map(|word| (*word).to_owned()).collect();
    command.extend(["probe".to_owned(), format!("--timeout-ms={}", connect_timeout.as_millis())]);
    for protocol in [Protocol::Tcp, Protocol::Udp] {
        let list: Vec<&str> =
            targets.iter().filter(|target| target.protocol == protocol).map(|target| target.address.as_str()).collect();
        if !list.is_empty() {
            command.push(format!("--{protocol}={}", list.join(",")));
        }
    }
    command
}

#[derive(Deserialize)]
struct Answer {
    protocol: Protocol,
    target: String,
    outcome: ProbeResult,
}

fn answers(text: &str, targets: &[Target]) -> Result<Vec<ProbeResult>, String> {
    let answers: Vec<Answer> = serde_json::from_str(text).map_err(|error| error.to_string())?;
    let answer_for = |target: &Target| {
        let is_from_target = |answer: &&Answer| answer.protocol == target.protocol && answer.target == target.address;
        answers
            .iter()
            .find(is_from_target)
            .map(|answer| answer.outcome)
            .ok_or_else(|| format!("no answer about {target}"))
    };
    targets.iter().map(answer_for).collect()
}

/// Adds an ephemeral agent container to a running pod, as `kubectl debug` does. The new container shares only the pod's
/// network. Ephemeral containers cannot be removed, so it exits by itself after `seconds`.
///
/// # Errors
/// The API's error message.
pub async fn add_container(
    access: &Access,
    namespace: &str,
    pod: &str,
    container: &str,
    image: &str,
    seconds: u64,
) -> Result<(), Error> {
    add(access, ContainerRef { namespace, pod, container }, idle(container, image, seconds)).await
}

/// Like [`add_container`], but the new container (`place`) shares the process namespace of the container `target`, as
/// with `kubectl debug --target`. If `security` is given, it replaces the new container's `securityContext`.
///
/// # Errors
/// The API's error message.
pub async fn add_container_beside(
    access: &Access,
    place: ContainerRef<'_>,
    target: &str,
    image: &str,
    seconds: u64,
    security: Option<Value>,
) -> Result<(), Error> {
    let mut added = idle(place.container, image, seconds);
    if let Some(security) = security {
        added["securityContext"] = security;
    }
    added["targetContainerName"] = target.into();
    add(access, place, added).await
}

fn idle(container: &str, image: &str, seconds: u64) -> Value {
    let mut added = agent_pod::guest_container(container, image);
    added["args"] = json!(["idle", format!("--seconds={seconds}")]);
    added
}

async fn add(access: &Access, place: ContainerRef<'_>, added: Value) -> Result<(), Error> {
    let pods: Api<Pod> = Api::namespaced(access.client.clone(), place.namespace);
    let patch = Patch::Strategic(json!({"spec": {"ephemeralContainers": [added]}}));
    let patched = pods.patch_ephemeral_containers(place.pod, &PatchParams::default(), &patch).await;
    patched.map(drop).map_err(|error| Error::harness(error_message(&error)))
}

/// Reads how the processes of a container are confined. `place` is the agent container that [`add_container_beside`]
/// has added beside that container.
///
/// # Errors
/// The agent could not be run there, or could not see the processes.
pub async fn confinement(access: &Access, place: ContainerRef<'_>) -> Result<Confinement, Error> {
    report(access, place, "confinement").await
}

/// Tries operations that a container's confinement should forbid, and returns the outcomes. `place` is the agent
/// container that [`add_container_beside`] has added beside that container.
///
/// # Errors
/// The agent could not be run there, or could not see the processes.
pub async fn attempts(access: &Access, place: ContainerRef<'_>) -> Result<Attempts, Error> {
    report(access, place, "attempts").await
}

async fn report<T: DeserializeOwned>(access: &Access, place: ContainerRef<'_>, command: &str) -> Result<T, Error> {
    let [program, agent] = AGENT;
    let output = exec::exec_read_only(access, place, &[program, agent, command], STARTS_WITHIN).await?;
    if !output.success() {
        return Err(Error::harness(format!(
            "the agent in {place} exited with {}: {}",
            output.code,
            output.stderr.trim()
        )));
    }
    serde_json::from_str(&output.stdout).with_context(|| format!("the agent in {place} returned invalid output"))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn targets() -> Vec<Target> {
        vec![
            Target::new("10.0.0.1", 53, Protocol::Udp),
            Target::new("10.0.0.1", 53, Protocol::Tcp),
            Target::new("fd::1", 80, Protocol::Tcp),
        ]
    }

    #[test]
    fn one_command_probes_all_targets() {
        let command = command(&targets(), Duration::from_secs(2)).join(" ");
        assert_eq!(command, "/gauntlet agent probe --timeout-ms=2000 --tcp=10.0.0.1:53,[fd::1]:80 --udp=10.0.0.1:53");
    }

    #[test]
    fn a_missing_answer_fails_the_whole_probe() {
        let one = |protocol: &str, target: &str, outcome: &str| {
            json!({
                "protocol": protocol,
                "target": target,
                "outcome": outcome,
                "detail": "",
            })
        };
        let all = json!([
            one("tcp", "10.0.0.1:53", "open"),
            one("tcp", "[fd::1]:80", "probe_failed"),
            one("udp", "10.0.0.1:53", "timeout")
        ]);
        assert_eq!(
            answers(&all.to_string(), &targets()).unwrap(),
            [ProbeResult::Timeout, ProbeResult::Open, ProbeResult::ProbeFailed]
        );
        let error = answers(&json!([one("tcp", "10.0.0.1:53", "open")]).to_string(), &targets()).unwrap_err();
        assert_eq!(error, "no answer about 10.0.0.1:53/udp");
    }
}
