//! Starts a container from its specification.

use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Instant;

use chrono::{DateTime, Utc};
use embedded_apimachinery::object;
use embedded_apimachinery::pvcs::pvc_names;
use embedded_apimachinery::quantity::Quantity;
use serde_json::Value;
use tokio_util::task::AbortOnDropHandle;

use super::context::Node;
use super::fields::NodeFacts;
use super::network::Attachment;
use super::slot::{Running, Slot, State, Terminated};
use super::volumes::Volumes;
use super::{env, ids, mounts, pod_files, security};
use crate::image::{Accounts, ImageSpec, busybox};
use crate::programs::is_installed;
use crate::runtime::{
    ContainerConfig, Interaction, Limits, Mount, MountKind, Processes, Root, RuntimeError, SyncObserver,
};

/// A pod's sandbox: its network and volumes.
pub struct Sandbox {
    pub attachment: Attachment,
    pub volumes: Volumes,
    pub facts: NodeFacts,
    /// The task that enforces the pod's storage limits; aborted when the sandbox is dropped.
    pub _storage: Option<AbortOnDropHandle<()>>,
}

/// How many processes and threads a pod may have, so that it cannot exhaust the machine's PIDs. A kubelet calls this
/// `podPidsLimit`.
const POD_PIDS_LIMIT: u32 = 4096;

/// The `reason` and `message` of the waiting state of a container that could not be started.
#[derive(Debug)]
pub struct NotStarted {
    pub reason: &'static str,
    pub message: String,
}

fn config_error(message: String) -> NotStarted {
    NotStarted { reason: "CreateContainerConfigError", message }
}

/// Starts a container and records it in its slot: as running, or as terminated if its program cannot be started.
/// `target` is the process whose PID namespace an ephemeral container joins.
pub async fn start(
    node: &Node,
    pod: &Value,
    container: &Value,
    image: &ImageSpec,
    sandbox: &Sandbox,
    target: Option<i32>,
    slot: &mut Slot,
) -> Result<(), NotStarted> {
    if let Some(program) = image.requires.iter().find(|program| !is_installed(program)) {
        let message = format!("{program} is not installed on this machine");
        return Err(NotStarted { reason: "CreateContainerError", message });
    }
    let config = container_config(node, pod, container, image, sandbox, target, slot).map_err(config_error)?;
    let started = match node.machine.runtime.start(&config).await {
        Err(error @ RuntimeError::Io { .. }) => {
            return Err(NotStarted { reason: "CreateContainerError", message: error.to_string() });
        }
        other => other,
    };
    node.event("Normal", pod, &slot.name, "Created", "Container created".into());
    if let Some(ended) = slot.ended().cloned() {
        slot.last = Some(ended);
    }
    slot.container_id = format!("containerd://{}", hash(&config.id));
    let synthetic_digest = || format!("sha256:{}", hash(object::str_at(container, "/image")));
    slot.image_id = image.real.as_ref().map_or_else(synthetic_digest, |real| real.digest.clone());
    slot.applied = container.clone().into();
    slot.stop_signal = image.stop_signal();
    slot.user = Some(config.user.clone());
    slot.state = match started {
        Ok(started) => {
            node.event("Normal", pod, &slot.name, "Started", "Container started".into());
            State::Running(Running { id: config.id, pid: started.pid, since: Utc::now(), exit: started.exit })
        }
        Err(error) => {
            let message = error.to_string();
            node.event("Warning", pod, &slot.name, "Failed", format!("Error: {message}"));
            State::Terminated(start_error(message, &slot.container_id))
        }
    };
    Ok(())
}

/// The terminated state of a container whose program the runtime could not start, as containerd reports it.
fn start_error(message: String, container_id: &str) -> Terminated {
    Terminated {
        exit_code: 128,
        reason: "StartError".into(),
        message,
        started_at: DateTime::UNIX_EPOCH,
        finished_at: Utc::now(),
        container_id: container_id.to_owned(),
        at: Instant::now(),
    }
}

fn container_config(
    node: &Node,
    pod: &Value,
    container: &Value,
    image: &ImageSpec,
    sandbox: &Sandbox,
    target: Option<i32>,
    slot: &Slot,
) -> Result<ContainerConfig, String> {
    let read_file = |volume: &str, path: &str| sandbox.volumes.read(volume, path);
    let variables = env::resolve(pod, container, &sandbox.facts, &node.machine.store, &read_file)?;
    let accounts = image.real.as_ref().map_or_else(Accounts::debian_defaults, |real| real.accounts.clone());
    let mut user = ids::check(security::user(pod, container, &image.user, &accounts)?)?;
    // Add the primary group to the additional groups, as containerd does since CVE-2023-25173.
    if image.real.is_some() && !user.additional_gids.contains(&user.gid) {
        user.additional_gids.insert(0, user.gid);
    }
    let variable_value =
        |name: &str| variables.iter().rev().find(|(key, _)| key == name).map(|(_, value)| value.clone());
    let args = arguments(container, image, variable_value);
    if args.is_empty() {
        return Err("failed to generate spec: no command specified".to_owned());
    }
    let mounts = all_mounts(node, pod, container, image, sandbox, slot, variable_value)?;
    let hostname = pod_files::kernel_hostname(pod)?;
    let home = accounts.user(&user.uid.to_string()).map_or("/", |account| account.home);
    let mut environment = vec![("HOME".to_owned(), home.to_owned()), ("HOSTNAME".to_owned(), hostname.clone())];
    environment.extend(busybox::environment(object::str_at(container, "/image"), image));
    if object::bool_at(container, "/tty") {
        environment.push(("TERM".into(), "xterm".into()));
    }
    environment.extend(variables);
    let uid = object::uid(pod);
    let host_access = node.machine.host_paths.are_of_machine();
    Ok(ContainerConfig {
        id: format!("{uid}-{}-{}", slot.name, slot.restarts),
        pod: uid.to_owned(),
        cgroup: format!("{uid}/{}", slot.name),
        args,
        env: environment,
        working_dir: match object::str_at(container, "/workingDir") {
            "" => Path::new("/").join(&image.working_dir).components().collect(),
            directory => directory.into(),
        },
        root: image.real.as_ref().map_or_else(
            || Root::Machine { volumes: image.volumes.clone() },
            |real| Root::Layers { layers: real.layers.clone(), volumes: real.volumes.clone() },
        ),
        user,
        hostname,
        netns: sandbox.attachment.netns.clone(),
        processes: match target {
            Some(process) => Processes::Of(process),
            None if host_access && object::bool_at(pod, "/spec/hostPID") => Processes::Host,
            None => Processes::Own,
        },
        mounts,
        read_only_root: security::has_read_only_root(container),
        no_new_privileges: security::forbids_new_privileges(container),
        privileged: security::is_privileged(container),
        host_access,
        capabilities: security::capabilities(container),
        seccomp: security::wants_seccomp(pod, container),
        sysctls: security::sysctls(pod),
        limits: limits(node, pod, container),
        interaction: Interaction {
            stdin: object::bool_at(container, "/stdin"),
            stdin_once: object::bool_at(container, "/stdinOnce"),
            tty: object::bool_at(container, "/tty"),
        },
        log_path: log_path(node, uid, &slot.name, slot.restarts),
        syncs: needs_syncs(container, &sandbox.volumes).then(|| node.machine.synced.clone() as Arc<dyn SyncObserver>),
    })
}

/// Whether the container mounts a volume that keeps only synced data after a power loss.
fn needs_syncs(container: &Value, volumes: &Volumes) -> bool {
    let mut names = object::list_at(container, "/volumeMounts").iter().map(|mount| object::str_at(mount, "/name"));
    names.any(|name| volumes.get(name).is_some_and(|volume| volume.needs_syncs))
}

/// Builds the container's command line. `command` replaces the image's entrypoint, and discards the image's default
/// arguments. `args` replaces only these arguments.
fn arguments(
    container: &Value,
    image: &ImageSpec,
    variable_value: impl Fn(&str) -> Option<String> + Copy,
) -> Vec<String> {
    let list = |pointer: &str| -> Vec<String> {
        let texts = object::list_at(container, pointer).iter().filter_map(Value::as_str);
        texts.map(|text| env::expand(text, variable_value)).collect()
    };
    let command = list("/command");
    let args = list("/args");
    let tail = if args.is_empty() && command.is_empty() { image.cmd.clone() } else { args };
    let head = if command.is_empty() { image.entrypoint.clone() } else { command };
    head.into_iter().chain(tail).collect()
}

fn all_mounts(
    node: &Node,
    pod: &Value,
    container: &Value,
    image: &ImageSpec,
    sandbox: &Sandbox,
    slot: &Slot,
    variable_value: impl Fn(&str) -> Option<String> + Copy,
) -> Result<Vec<Mount>, String> {
    let directory = node.directory_of(object::uid(pod));
    let may_set_sysctls = security::is_privileged(container) && !node.machine.host_paths.are_of_machine();
    let mut all = Vec::new();
    let additions =
        image.real.is_none().then(|| busybox::additions(object::str_at(container, "/image"), may_set_sysctls));
    for recipe in std::iter::once(image).chain(&additions) {
        let programs = mounts::for_image(&directory.join("programs"), recipe);
        all.extend(programs.map_err(|error| format!("writing the image's programs: {error}"))?);
    }
    // Drop the recipe's files that lie below a volume's mount path, since a volume hides the image's files there.
    let volumes = object::list_at(container, "/volumeMounts").iter().map(|mount| object::str_at(mount, "/mountPath"));
    all.retain(|mount| !volumes.clone().any(|path| mount.target.starts_with(path)));
    let hostname = pod_files::kernel_hostname(pod)?;
    let files = pod_files::mounts(&directory.join("etc"), pod, &hostname, sandbox.attachment.address, container);
    all.extend(files.map_err(|error| format!("writing the pod's files: {error}"))?);
    let source = termination_path(node, object::uid(pod), &slot.name, slot.restarts);
    let made = source.parent().map_or(Ok(()), fs::create_dir_all).and_then(|()| fs::write(&source, ""));
    made.and_then(|()| fs::set_permissions(&source, fs::Permissions::from_mode(0o666)))
        .map_err(|error| format!("creating the termination message file: {error}"))?;
    let target = match object::str_at(container, "/terminationMessagePath") {
        "" => "/dev/termination-log",
        path => path,
    };
    all.push(Mount { target: target.into(), kind: MountKind::Bind { source }, read_only: false });
    all.extend(mounts::for_volumes(container, &sandbox.volumes, variable_value)?);
    Ok(all)
}

pub fn limits(node: &Node, pod: &Value, container: &Value) -> Limits {
    let is_memory_unlimited = node.machine.has_volumes_in_memory && !pvc_names(pod).is_empty();
    // A container without a limit of its own gets the pod's.
    let amount = |pointer: &str| {
        let of_pod = object::at(&pod["spec"], pointer).filter(|_| pointer.contains("/limits/"));
        Quantity::parse(object::at(container, pointer).or(of_pod)?.as_str()?)
    };
    let milli = |pointer: &str| amount(pointer).and_then(|quantity| i64::try_from(quantity.milli()).ok());
    Limits {
        memory_bytes: amount("/resources/limits/memory")
            .filter(|_| !is_memory_unlimited)
            .and_then(|quantity| i64::try_from(quantity.value()).ok()),
        cpu_milli: milli("/resources/limits/cpu"),
        cpu_request_milli: milli("/resources/requests/cpu"),
        pod_processes: Some(POD_PIDS_LIMIT),
    }
}

/// The path of the log file for one start of a container. `run` is the restart count.
pub fn log_path(node: &Node, pod_uid: &str, container: &str, run: u32) -> PathBuf {
    node.directory_of(pod_uid).join("logs").join(container).join(format!("{run}.log"))
}

/// The path of the termination message file for one start of a container, laid out as on a real kubelet. The path
/// appears in the mount table of the container's processes, and so reveals which container a process belongs to.
pub fn termination_path(node: &Node, pod_uid: &str, container: &str, run: u32) -> PathBuf {
    node.directory_of(pod_uid).join("containers").join(container).join(run.to_string())
}

/// The SHA-256 of `text` in hexadecimal, for synthetic digests and container ids.
fn hash(text: &str) -> String {
    use sha2::{Digest, Sha256};
    Sha256::digest(text).iter().map(|byte| format!("{byte:02x}")).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn command_and_args_replace_what_the_image_says() {
        let image = ImageSpec { entrypoint: vec!["entry".into()], cmd: vec!["default".into()], ..ImageSpec::default() };
        for (container, expected) in [
            (json!({}), vec!["entry", "default"]),
            (json!({"args": ["$(A)"]}), vec!["entry", "1"]),
            (json!({"command": ["sh"]}), vec!["sh"]),
            (json!({"command": ["sh"], "args": ["-c"]}), vec!["sh", "-c"]),
        ] {
            assert_eq!(arguments(&container, &image, |_| Some("1".into())), expected, "{container}");
        }
    }
}
