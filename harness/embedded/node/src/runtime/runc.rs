//! Runs containers with `runc` or `crun`.
//!
//! The runtime program starts a container and exits; the container's first process then becomes a child of this
//! process, which is a subreaper. Signalling, waiting and removal do not need the program.

use std::collections::HashMap;
use std::collections::hash_map::Entry;
use std::fs;
use std::os::fd::OwnedFd;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use crate::runtime::session::{ExecOptions, ExecOutput, ExecSession, LogOptions, LogStream};
use async_trait::async_trait;
use embedded_processes::stress::{Stress, StressState};
use parking_lot::Mutex;
use tokio::fs::File;
use tokio::io::AsyncReadExt;
use tokio::net::unix::pipe;
use tokio::process::Command;
use tokio::sync::{oneshot, watch};
use tokio::task::JoinHandle;

use super::api::{ContainerRuntime, RuntimeError, Started};
use super::attach::Streams;
use super::cgroup::Cgroups;
use super::child::{handle_of, reap};
use super::config::{ContainerConfig, Exit, Interaction, Limits, Root, SyncObserver};
use super::image_volumes;
use super::log::{self, Logs};
use super::pod_memory::PodMemory;
use super::socket::RuntimeSocket;
use super::stress::Stressors;
use super::usage::{self, Usage};
use super::written::{self, WrittenFile};
use super::{exec, locked_flags, overlay, rootfs, spec, standstill, syncs};
use crate::programs::find_program;

/// Programs that can run containers, the preferred one first: `crun` refuses hosts that mix cgroup versions.
const PROGRAMS: [&str; 2] = ["runc", "crun"];

/// How long to keep reading a container's output after it exits. Only a process that has escaped from the container
/// could keep the output open.
const OUTPUT_DRAIN_TIMEOUT: Duration = Duration::from_secs(1);

/// Runs containers of one cluster.
pub struct Runc {
    program: PathBuf,
    /// Bundles and the runtime program's own state.
    directory: PathBuf,
    cgroups: Option<Cgroups>,
    launcher: Arc<exec::Launcher>,
    logs: Logs,
    containers: Mutex<HashMap<String, Container>>,
    /// By the uid of the pod.
    pod_memories: Mutex<HashMap<String, PodMemory>>,
}

struct Container {
    /// A pidfd for the first process, safe against PID reuse.
    handle: Arc<OwnedFd>,
    pid: i32,
    /// `None` if the container exited before it was inspected.
    processes: Option<standstill::Container>,
    config: Arc<ContainerConfig>,
    exit: watch::Receiver<Option<Exit>>,
    /// Set for containers with stdin or a TTY.
    streams: Option<Arc<Streams>>,
    stressors: Arc<tokio::sync::Mutex<Stressors>>,
}

/// This process's ends of a container's streams.
struct Ends {
    output: Output,
    /// Set for containers with stdin and no TTY.
    stdin: Option<pipe::Sender>,
}

enum Output {
    Pipes(OwnedFd, OwnedFd),
    Terminal(OwnedFd),
}

impl Runc {
    /// `directory` is for the containers' bundles and the runtime's state. `cgroup` is the cluster's cgroup, such as
    /// `gauntlet/<cluster>`.
    pub fn new(directory: PathBuf, cgroup: &str) -> Result<Self, RuntimeError> {
        let program = PROGRAMS.iter().find_map(|name| find_program(name)).ok_or_else(|| RuntimeError::CannotRun {
            message: format!("no container runtime: neither of {} is installed", PROGRAMS.join(", ")),
        })?;
        fs::create_dir_all(&directory).map_err(RuntimeError::io(format!("creating {}", directory.display())))?;
        nix::sys::prctl::set_child_subreaper(true)
            .map_err(|errno| RuntimeError::io("becoming the subreaper of containers")(errno.into()))?;
        let launcher = exec::Launcher::start().map_err(RuntimeError::io("starting the exec launcher"))?;
        let cgroups = Cgroups::detect(cgroup);
        if cgroups.is_none() {
            tracing::warn!("cgroups cannot be written here: containers run without limits of CPU and memory");
        }
        let launcher = Arc::new(launcher);
        let logs = Logs::default();
        let containers = Mutex::default();
        Ok(Self { program, directory, cgroups, launcher, logs, containers, pod_memories: Mutex::default() })
    }

    /// Whether this host lets us limit what containers use.
    pub fn enforces_limits(&self) -> bool {
        self.cgroups.is_some()
    }

    /// The runtime as nodes report it: `runc://1.1.5`.
    pub fn version(&self) -> String {
        let name = self.program.file_name().unwrap_or_default().to_string_lossy().into_owned();
        let output = std::process::Command::new(&self.program).arg("--version").output();
        let text = output.map(|output| String::from_utf8_lossy(&output.stdout).into_owned()).unwrap_or_default();
        let version = text.lines().next().and_then(|line| line.split_whitespace().nth(2)).unwrap_or("unknown");
        format!("{name}://{version}")
    }

    fn bundle(&self, id: &str) -> PathBuf {
        self.directory.join("bundles").join(id)
    }

    fn state(&self) -> PathBuf {
        self.directory.join("state")
    }

    fn command(&self) -> Command {
        let mut command = Command::new(&self.program);
        command.arg("--root").arg(self.state()).kill_on_drop(true);
        command
    }

    /// Creates the container's OCI bundle, which consists of a root file system and `config.json`. Returns its path.
    fn prepare(&self, config: &ContainerConfig) -> std::io::Result<PathBuf> {
        let bundle = self.bundle(&config.id);
        let root = bundle.join("rootfs");
        fs::create_dir_all(&root)?;
        let targets: Vec<&Path> = config.mounts.iter().map(|mount| mount.target.as_path()).collect();
        let system = match &config.root {
            Root::Machine { .. } => rootfs::build(&root, &config.user, &targets)?,
            Root::Layers { layers, volumes } => {
                overlay::mount_root(&bundle, &root, layers)?;
                let volumes = volumes.iter().filter(|_| config.read_only_root);
                volumes.map(|path| overlay::volume(&root, path)).collect::<std::io::Result<_>>()?
            }
        };
        let cgroup = self.cgroups.as_ref().map(|cgroups| cgroups.path(&config.cgroup));
        let (Root::Machine { volumes } | Root::Layers { volumes, .. }) = &config.root;
        let config =
            &ContainerConfig { mounts: image_volumes::mounts(config, volumes, &bundle, &root)?, ..config.clone() };
        let mut spec = spec::render(config, &system, cgroup.as_deref());
        let mut pod_memories = self.pod_memories.lock();
        let memory = match pod_memories.entry(config.pod.clone()) {
            Entry::Occupied(entry) => entry.into_mut(),
            Entry::Vacant(entry) => entry.insert(PodMemory::new(self.directory.join("shm").join(&config.pod))?),
        };
        spec::share_memory(&mut spec, &memory.ipc(), &memory.shm);
        drop(pod_memories);
        locked_flags::keep(&mut spec);
        fs::write(bundle.join("config.json"), spec.to_string())?;
        if let Some(parent) = config.log_path.parent() {
            fs::create_dir_all(parent)?;
        }
        Ok(bundle)
    }

    /// Starts the container and cleans up on failure; returns its first PID and this process's ends of its streams.
    async fn create(
        &self,
        config: &ContainerConfig,
        observer: Option<&Arc<dyn SyncObserver>>,
    ) -> Result<(i32, Ends), RuntimeError> {
        let launched = match self.prepare(config) {
            Ok(bundle) => self.launch(config, &bundle, observer).await,
            Err(error) => Err(RuntimeError::io(format!("preparing container {}", config.id))(error)),
        };
        if launched.is_err() {
            self.remove(&config.id).await?;
            // The runtime may have created the cgroup already.
            self.cgroups.iter().for_each(|cgroups| cgroups.remove(&config.cgroup));
        }
        launched
    }

    async fn launch(
        &self,
        config: &ContainerConfig,
        bundle: &Path,
        observer: Option<&Arc<dyn SyncObserver>>,
    ) -> Result<(i32, Ends), RuntimeError> {
        let io = || RuntimeError::io(format!("starting container {}", config.id));
        let pipe = || nix::unistd::pipe2(nix::fcntl::OFlag::O_CLOEXEC).map_err(|errno| io()(errno.into()));
        let (out, out_write) = pipe()?;
        let (err, err_write) = pipe()?;
        let pid_file = bundle.join("pid");
        let log = bundle.join("runtime.log");
        let mut command = self.command();
        command.arg("--log").arg(&log).args(["run", "--detach", "--bundle"]).arg(bundle);
        // A session keyring for each container would count against the kernel's quota of 200 keys for each user
        // (`kernel.keys.maxkeys`), which all clusters of a machine share. So containers inherit this process's keyring
        // instead.
        command.arg("--no-new-keyring");
        command.arg("--pid-file").arg(&pid_file).arg(&config.id);
        command.stdin(Stdio::null()).stdout(Stdio::from(out_write)).stderr(Stdio::from(err_write));
        let Interaction { stdin: wants_input, tty, .. } = config.interaction;
        let console = if tty { Some(RuntimeSocket::bind(bundle, "console").map_err(io())?) } else { None };
        if let Some(console) = &console {
            command.arg("--console-socket").arg(console.path());
        }
        let mut stdin = None;
        if wants_input && !tty {
            let (read_end, write_end) = pipe()?;
            command.stdin(Stdio::from(read_end));
            stdin = Some(pipe::Sender::from_owned_fd(write_end).map_err(io())?);
        }
        let observed = match observer {
            Some(observer) => Some((syncs::enable(bundle).map_err(io())?, observer.clone())),
            None => None,
        };
        let status = command.spawn().map_err(io())?.wait().await.map_err(io())?;
        drop(command);
        if !status.success() {
            return Err(RuntimeError::CannotRun { message: start_error(&log, err).await });
        }
        if let Some((calls, observer)) = observed {
            calls.descriptor().and_then(|calls| syncs::follow(calls, observer)).map_err(io())?;
        }
        let pid = fs::read_to_string(&pid_file).map_err(io())?;
        let pid = pid.trim().parse().map_err(|error| io()(std::io::Error::other(error)))?;
        let output = match console {
            Some(console) => Output::Terminal(console.descriptor().map_err(io())?),
            None => Output::Pipes(out, err),
        };
        Ok((pid, Ends { output, stdin }))
    }

    /// Copies the container's output to its log and to attached clients.
    fn copy_output(
        &self,
        config: &ContainerConfig,
        ends: Ends,
    ) -> std::io::Result<(JoinHandle<()>, Option<Arc<Streams>>)> {
        let log = self.logs.create(&config.log_path)?;
        let streams = |stdin, terminal| Streams::new(config.interaction, stdin, terminal);
        match ends.output {
            Output::Terminal(terminal) => {
                let file = || std::io::Result::Ok(File::from_std(terminal.try_clone()?.into()));
                let input = file()?;
                let out = file()?;
                let terminal = Arc::new(terminal);
                let streams = streams(exec::feed(input), Some(terminal));
                let copy = log.copy(streams.shown(out, ExecOutput::Stdout), tokio::io::empty());
                Ok((tokio::spawn(copy), Some(streams)))
            }
            Output::Pipes(out, err) => {
                let out = pipe::Receiver::from_owned_fd(out)?;
                let err = pipe::Receiver::from_owned_fd(err)?;
                let Some(stdin) = ends.stdin else { return Ok((tokio::spawn(log.copy(out, err)), None)) };
                let streams = streams(exec::feed(stdin), None);
                let out = streams.shown(out, ExecOutput::Stdout);
                let err = streams.shown(err, ExecOutput::Stderr);
                Ok((tokio::spawn(log.copy(out, err)), Some(streams)))
            }
        }
    }

    /// Applies the pod's PID limit. The pod's cgroup exists once the runtime has created the container's.
    fn limit_processes(&self, config: &ContainerConfig) {
        let pod = Path::new(&config.cgroup).parent().map(|pod| pod.to_string_lossy().into_owned());
        if let Some(cgroups) = &self.cgroups
            && let Some(pod) = pod
            && let Some(limit) = config.limits.pod_processes
            && let Err(error) = cgroups.limit_processes(&pod, limit)
        {
            tracing::warn!("container {}: cannot set its pod's PID limit: {error}", config.id);
        }
    }

    /// The containers that run: their ids, control groups and processes.
    fn running(&self) -> Vec<(String, String, Option<standstill::Container>)> {
        let containers = self.containers.lock();
        let running = containers.iter().filter(|(_, container)| container.exit.borrow().is_none());
        let named = |(id, container): (&String, &Container)| {
            (id.clone(), container.config.cgroup.clone(), container.processes.clone())
        };
        running.map(named).collect()
    }

    /// Runs a blocking operation on a container's processes: through their cgroup, or with signals if there is none.
    async fn with_processes(
        &self,
        id: &str,
        doing: &str,
        by_cgroup: fn(&Cgroups, &str) -> std::io::Result<()>,
        by_signals: fn(&standstill::Container) -> std::io::Result<()>,
    ) -> Result<(), RuntimeError> {
        let container = self.containers.lock().get(id).map(|found| (found.config.clone(), found.processes.clone()));
        let Some((config, processes)) = container else { return Ok(()) };
        let cgroups = self.cgroups.clone();
        let work = move || match cgroups {
            Some(cgroups) => by_cgroup(&cgroups, &config.cgroup),
            None => processes.iter().try_for_each(by_signals),
        };
        let done = tokio::task::spawn_blocking(work).await;
        done.map_err(std::io::Error::other).flatten().map_err(RuntimeError::io(format!("{doing} container {id}")))
    }

    /// Reports the container's exit once its remaining output is logged.
    fn wait(&self, config: &ContainerConfig, pid: i32, output: JoinHandle<()>) -> watch::Receiver<Option<Exit>> {
        let (sender, receiver) = watch::channel(None);
        let cgroups = self.cgroups.clone();
        let cgroup = config.cgroup.clone();
        let (reaped, end) = oneshot::channel();
        let wait = move || {
            let _ = reaped.send((reap(pid), SystemTime::now()));
        };
        let name = format!("wait-{pid}");
        if let Err(error) = std::thread::Builder::new().name(name).stack_size(128 << 10).spawn(wait) {
            tracing::error!("no thread to wait for a container: {error}");
        }
        tokio::spawn(async move {
            // Without the thread above, the exit status is unknown.
            let Ok(((code, signal), at)) = end.await else { return };
            let _ = tokio::time::timeout(OUTPUT_DRAIN_TIMEOUT, output).await;
            let oom_killed = cgroups.is_some_and(|cgroups| cgroups.was_oom_killed(&cgroup));
            sender.send_replace(Some(Exit { code, signal, oom_killed, at }));
        });
        receiver
    }
}

impl Drop for Runc {
    /// Kills all containers: nothing could stop them afterwards.
    fn drop(&mut self) {
        for container in self.containers.lock().values() {
            let _ = rustix::process::pidfd_send_signal(&container.handle, rustix::process::Signal::KILL);
        }
        if let Some(cgroups) = &self.cgroups {
            cgroups.remove_own();
        }
    }
}

#[async_trait]
impl ContainerRuntime for Runc {
    async fn start(&self, config: &ContainerConfig) -> Result<Started, RuntimeError> {
        let (pid, ends) = match (self.create(config, config.syncs.as_ref()).await, &config.syncs) {
            // Try again without observing syncs, because the runtime program or the kernel may not support seccomp
            // notifications.
            (Err(RuntimeError::CannotRun { message }), Some(observer)) => {
                let created = self.create(config, None).await?;
                observer.unseen(message);
                created
            }
            (created, _) => created?,
        };
        self.limit_processes(config);
        let copied = self.copy_output(config, ends);
        let (output, streams) =
            copied.map_err(RuntimeError::io(format!("reading the output of container {}", config.id)))?;
        let handle = handle_of(pid).map_err(RuntimeError::io(format!("watching process {pid}")))?;
        let processes = standstill::Container::from_pid(pid).ok();
        let exit = self.wait(config, pid, output);
        let config = Arc::new(config.clone());
        let handle = Arc::new(handle);
        let container = Container {
            handle,
            pid,
            processes,
            config: config.clone(),
            exit: exit.clone(),
            streams,
            stressors: Arc::default(),
        };
        self.containers.lock().insert(config.id.clone(), container);
        Ok(Started { pid, exit })
    }

    async fn signal(&self, id: &str, signal: i32) -> Result<(), RuntimeError> {
        let doing = || RuntimeError::io(format!("signalling container {id}"));
        // SAFETY: the C library reserves only lower real-time signals, and this one goes to another process.
        #[allow(unsafe_code)]
        let real_time =
            (34..=64).contains(&signal).then(|| unsafe { rustix::process::Signal::from_raw_unchecked(signal) });
        let signal = rustix::process::Signal::from_named_raw(signal).or(real_time);
        let signal = signal.ok_or_else(|| doing()(std::io::ErrorKind::InvalidInput.into()))?;
        let Some(handle) = self.containers.lock().get(id).map(|container| container.handle.clone()) else {
            return Ok(());
        };
        match rustix::process::pidfd_send_signal(&handle, signal) {
            Ok(()) | Err(rustix::io::Errno::SRCH) => Ok(()),
            Err(errno) => Err(doing()(errno.into())),
        }
    }

    fn ids(&self) -> Vec<String> {
        self.containers.lock().keys().cloned().collect()
    }

    fn files(&self, id: &str) -> Option<PathBuf> {
        [overlay::WRITTEN, "rootfs"].into_iter().map(|name| self.bundle(id).join(name)).find(|path| path.exists())
    }

    async fn written(&self, id: &str) -> Result<Vec<WrittenFile>, RuntimeError> {
        let layer = self.files(id).ok_or_else(|| RuntimeError::NotRunning(id.to_owned()))?;
        let bundle = self.bundle(id);
        let listed = tokio::task::spawn_blocking(move || written::list(&bundle, layer)).await;
        listed.map_err(std::io::Error::other).flatten().map_err(RuntimeError::io(format!("listing the files of {id}")))
    }

    async fn usage(&self) -> HashMap<String, Usage> {
        let running = self.running();
        let cgroups = self.cgroups.clone();
        let work = move || match cgroups {
            Some(cgroups) => {
                let used = |(id, cgroup, _): (String, String, _)| Some((id, cgroups.usage(&cgroup)?));
                running.into_iter().filter_map(used).collect()
            }
            None => {
                let processes = usage::by_mount_namespace();
                let used = |(id, _, container): (String, _, Option<standstill::Container>)| {
                    Some((id, *processes.get(container?.namespace())?))
                };
                running.into_iter().filter_map(used).collect()
            }
        };
        tokio::task::spawn_blocking(work).await.unwrap_or_default()
    }

    async fn stress(&self, id: &str, stress: Stress, is_on: bool) -> Result<StressState, RuntimeError> {
        let parts = |found: &Container| (found.config.clone(), found.stressors.clone(), found.exit.clone());
        let Some((config, stressors, exit)) = self.containers.lock().get(id).map(parts) else {
            return Ok(StressState::Absent);
        };
        let mut stressors = stressors.lock().await;
        let Some(cgroups) = self.cgroups.as_ref().filter(|_| exit.borrow().is_none()) else {
            return Ok(StressState::Absent);
        };
        let state =
            stressors.set(cgroups, &config, stress, is_on).await.map_err(RuntimeError::io("the stress failed"))?;
        if state == StressState::OomKilled {
            // Kill the whole container, as on a real node with cgroup v2. There, the kubelet sets `memory.oom.group`,
            // so an OOM kill of one process kills all processes of the container.
            self.signal(id, nix::libc::SIGKILL).await?;
        }
        Ok(state)
    }

    async fn freeze(&self, id: &str) -> Result<(), RuntimeError> {
        self.with_processes(id, "freezing", Cgroups::freeze, standstill::Container::stop).await
    }

    async fn thaw(&self, id: &str) -> Result<(), RuntimeError> {
        self.with_processes(id, "thawing", Cgroups::thaw, standstill::Container::resume).await
    }

    async fn resize(&self, id: &str, limits: Limits) -> Result<(), RuntimeError> {
        if self.cgroups.is_none() {
            return Ok(());
        }
        let io = || RuntimeError::io(format!("resizing container {id}"));
        let file = self.bundle(id).join("resources.json");
        fs::write(&file, spec::resized(&limits).to_string()).map_err(io())?;
        let output = self.command().args(["update", "--resources"]).arg(file).arg(id).output().await.map_err(io())?;
        if output.status.success() {
            return Ok(());
        }
        Err(io()(std::io::Error::other(String::from_utf8_lossy(&output.stderr).trim())))
    }

    fn release_pod(&self, pod: &str) {
        self.pod_memories.lock().remove(pod);
    }

    async fn remove(&self, id: &str) -> Result<(), RuntimeError> {
        let container = self.containers.lock().remove(id);
        overlay::unmount_root(&self.bundle(id).join("rootfs"));
        for directory in [self.state().join(id), self.bundle(id)] {
            match tokio::fs::remove_dir_all(&directory).await {
                Err(error) if error.kind() != std::io::ErrorKind::NotFound => {
                    return Err(RuntimeError::io(format!("removing {}", directory.display()))(error));
                }
                _ => {}
            }
        }
        if let Some(cgroups) = &self.cgroups
            && let Some(container) = container
        {
            container.stressors.lock().await.end().await;
            cgroups.remove(&container.config.cgroup);
        }
        Ok(())
    }

    async fn exec(&self, id: &str, options: &ExecOptions) -> Result<ExecSession, RuntimeError> {
        let (handle, pid, config) = {
            let containers = self.containers.lock();
            let running = containers.get(id).filter(|c| c.exit.borrow().is_none());
            let running = running.ok_or_else(|| RuntimeError::NotRunning(id.to_owned()))?;
            (running.handle.clone(), running.pid, running.config.clone())
        };
        let cgroups = self.cgroups.as_ref().map(|cgroups| cgroups.procs(&config.cgroup)).unwrap_or_default();
        let target = exec::ExecTarget { launcher: self.launcher.clone(), handle, pid, config, cgroups };
        Ok(exec::start(target, options).await)
    }

    fn attach(&self, id: &str, options: &ExecOptions) -> Result<ExecSession, RuntimeError> {
        let containers = self.containers.lock();
        let running = containers.get(id).filter(|container| container.exit.borrow().is_none());
        let attached =
            running.and_then(|running| Some(running.streams.as_ref()?.attach(options.stdin, running.exit.clone())));
        attached.ok_or_else(|| RuntimeError::NotRunning(id.to_owned()))
    }

    async fn logs(&self, path: &Path, options: &LogOptions) -> Result<LogStream, RuntimeError> {
        let followed = if options.follow { self.logs.follow(path) } else { None };
        log::read(path, options, followed).map_err(RuntimeError::io(format!("reading {}", path.display())))
    }
}

/// The error message for a failed start, in containerd's wording. The reason is the runtime program's last log message,
/// or the last line of its `stderr` if it has logged nothing.
async fn start_error(log: &Path, stderr: OwnedFd) -> String {
    let mut text = fs::read_to_string(log).unwrap_or_default();
    if text.is_empty()
        && let Ok(mut stderr) = pipe::Receiver::from_owned_fd(stderr)
    {
        // If stderr cannot be read, the message says that the runtime gave no reason.
        let _ = tokio::time::timeout(OUTPUT_DRAIN_TIMEOUT, stderr.read_to_string(&mut text)).await;
    }
    let last = text.lines().rev().find_map(|line| {
        let message = line.split_once("msg=\"")?.1.rsplit_once('"')?.0;
        Some(message.replace("\\\"", "\"").replace("\\\\", "\\"))
    });
    let reason = last.unwrap_or_else(|| text.lines().last().unwrap_or("the runtime gave no reason").to_owned());
    format!(
        "failed to create containerd task: failed to create shim task: OCI runtime create failed: {reason}: unknown"
    )
}
