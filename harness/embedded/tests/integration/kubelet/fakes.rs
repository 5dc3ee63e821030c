//! Fakes of a container runtime and a pod network that start no processes, and a test node that uses them.

use std::collections::HashMap;
use std::net::{IpAddr, SocketAddr};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use async_trait::async_trait;
use embedded_apimachinery::resource::{CORE_EVENTS, PODS};
use embedded_apimachinery::{Object, Store, object};
use embedded_node::agent::NodeAgent;
use embedded_node::agent::context::{Machine, Node};
use embedded_node::agent::network::{Attachment, PodNetwork};
use embedded_node::agent::pulls::Pulls;
use embedded_node::agent::speed::Speeds;
use embedded_node::agent::volumes::attached::AttachedVolumes;
use embedded_node::agent::volumes::host_path::HostPaths;
use embedded_node::agent::volumes::synced::SyncedFiles;
use embedded_node::image::Catalogue;
use embedded_node::runtime::session::{ExecOptions, ExecSession, LogOptions, LogStream};
use embedded_node::runtime::{ContainerConfig, ContainerRuntime, Exit, RuntimeError, Started};
use parking_lot::Mutex;
use serde_json::{Value, json};
use tokio::net::TcpStream;
use tokio::sync::{mpsc, oneshot, watch};
use tokio_util::sync::CancellationToken;

use crate::support::named_after;

pub const NODE: &str = "node-1";
/// A second node, with only the pods that a test puts there.
pub const OTHER_NODE: &str = "node-2";
pub const NODE_ADDRESS: [u8; 4] = [10, 200, 0, 1];
pub const POD_ADDRESS: [u8; 4] = [10, 244, 1, 2];

/// How long a test waits for what is bound to happen.
const DEADLINE: Duration = Duration::from_secs(20);

/// A fake runtime in which a container's arguments decide its behaviour: `exit N` exits immediately, `refuse` cannot be
/// started, `stubborn` ignores SIGTERM, and anything else runs until it is signalled. An exec of `exit N` exits
/// immediately too, and any other exec hangs.
#[derive(Default)]
pub struct FakeRuntime {
    containers: Mutex<HashMap<String, watch::Sender<Option<Exit>>>>,
    /// All calls, in order.
    asked: Mutex<Vec<String>>,
    configs: Mutex<Vec<ContainerConfig>>,
}

impl FakeRuntime {
    pub fn asked(&self) -> Vec<String> {
        self.asked.lock().clone()
    }

    pub fn configs(&self) -> Vec<ContainerConfig> {
        self.configs.lock().clone()
    }

    fn note(&self, what: String) {
        self.asked.lock().push(what);
    }
}

/// Returns `<name>-<run>` from a container id of the form `<uid>-<name>-<run>`. `<run>` counts the container's
/// restarts.
fn name_and_run(id: &str) -> &str {
    &id["uid-00000000-".len()..]
}

fn exit(code: i32, signal: Option<i32>) -> Exit {
    Exit { code, signal, oom_killed: false, at: SystemTime::now() }
}

#[async_trait]
impl ContainerRuntime for FakeRuntime {
    async fn start(&self, config: &ContainerConfig) -> Result<Started, RuntimeError> {
        self.note(format!("start {}", name_and_run(&config.id)));
        self.configs.lock().push(config.clone());
        let words: Vec<&str> = config.args.iter().map(String::as_str).collect();
        let ended = match words.as_slice() {
            ["refuse"] => return Err(RuntimeError::CannotRun { message: "no such program".into() }),
            ["exit", code] => Some(exit(code.parse().unwrap(), None)),
            _ => None,
        };
        let (sender, receiver) = watch::channel(ended);
        self.containers.lock().insert(config.id.clone(), sender);
        Ok(Started { pid: 1, exit: receiver })
    }

    async fn signal(&self, id: &str, signal: i32) -> Result<(), RuntimeError> {
        self.note(format!("signal {signal} {}", name_and_run(id)));
        let stubborn = self.configs.lock().iter().any(|config| config.id == id && config.args == ["stubborn"]);
        if signal == 15 && stubborn {
            return Ok(());
        }
        if let Some(container) = self.containers.lock().get(id) {
            container.send_if_modified(|ended| {
                let code = if signal == 15 { 0 } else { 128 + signal };
                ended.is_none().then(|| *ended = Some(exit(code, Some(signal)))).is_some()
            });
        }
        Ok(())
    }

    fn ids(&self) -> Vec<String> {
        self.containers.lock().keys().cloned().collect()
    }

    async fn freeze(&self, id: &str) -> Result<(), RuntimeError> {
        self.note(format!("freeze {}", name_and_run(id)));
        Ok(())
    }

    async fn thaw(&self, id: &str) -> Result<(), RuntimeError> {
        self.note(format!("thaw {}", name_and_run(id)));
        Ok(())
    }

    async fn remove(&self, id: &str) -> Result<(), RuntimeError> {
        self.note(format!("remove {}", name_and_run(id)));
        self.containers.lock().remove(id);
        Ok(())
    }

    async fn exec(&self, id: &str, options: &ExecOptions) -> Result<ExecSession, RuntimeError> {
        self.note(format!("exec {} {}", name_and_run(id), options.command.join(" ")));
        let (output, received) = mpsc::channel(1);
        let (exited, exit) = oneshot::channel();
        match options.command.as_slice() {
            [word, code] if word == "exit" => {
                let _ = exited.send(Ok(code.parse().unwrap()));
            }
            _ => {
                tokio::spawn(async move {
                    output.closed().await;
                    drop(exited);
                });
            }
        }
        Ok(ExecSession { stdin: None, output: received, resize: None, exit })
    }

    async fn logs(&self, _: &Path, _: &LogOptions) -> Result<LogStream, RuntimeError> {
        Ok(Box::pin(futures::stream::empty()))
    }
}

/// Records which pods are attached.
#[derive(Default)]
pub struct FakeNetwork {
    pub attached: Mutex<Vec<String>>,
}

#[async_trait]
impl PodNetwork for FakeNetwork {
    async fn attach(&self, pod_uid: &str, _: &str) -> Result<Attachment, String> {
        self.attached.lock().push(pod_uid.to_owned());
        Ok(Attachment { netns: PathBuf::from("/netns").join(pod_uid), address: IpAddr::from(POD_ADDRESS) })
    }

    fn host_namespace(&self, node: &str) -> Result<PathBuf, String> {
        Ok(Path::new("/netns").join(node))
    }

    async fn detach(&self, pod_uid: &str) -> Result<(), String> {
        self.attached.lock().retain(|uid| uid != pod_uid);
        Ok(())
    }

    async fn connect(&self, _: &str, to: SocketAddr) -> std::io::Result<TcpStream> {
        TcpStream::connect(to).await
    }

    async fn connect_from(&self, _: &str, to: SocketAddr) -> std::io::Result<TcpStream> {
        TcpStream::connect(to).await
    }
}

/// A test of a new [`TestNode`].
pub fn node_test(body: impl AsyncFnOnce(TestNode) + Send + 'static) -> live_test::Test {
    named_after(body, with_node)
}

#[tokio::main(flavor = "current_thread")]
async fn with_node(body: impl AsyncFnOnce(TestNode)) {
    body(TestNode::start()).await;
}

/// A node that gets its pods from an in-memory store instead of an API server.
pub struct TestNode {
    pub store: Arc<Store>,
    pub runtime: Arc<FakeRuntime>,
    pub network: Arc<FakeNetwork>,
    pub agent: NodeAgent,
    /// Holds one directory per pod.
    pub directory: tempfile::TempDir,
    /// Holds one directory per provisioned volume.
    pub provisioned: tempfile::TempDir,
    _disks: tempfile::TempDir,
    _shutdown: tokio_util::sync::DropGuard,
}

impl TestNode {
    pub fn start() -> Self {
        let [directory, provisioned, disks] = [(); 3].map(|()| tempfile::tempdir().unwrap());
        let store = Arc::<Store>::default();
        let runtime = Arc::<FakeRuntime>::default();
        let network = Arc::default();
        let machine = Arc::new(Machine {
            api: store.clone(),
            store: store.clone(),
            runtime: runtime.clone(),
            network: Arc::<FakeNetwork>::clone(&network),
            catalogue: Catalogue::new(Vec::new()).into(),
            directory: directory.path().to_owned(),
            host_paths: HostPaths::per_node(disks.path().to_owned(), [NODE, OTHER_NODE], provisioned.path().to_owned())
                .unwrap(),
            synced: Arc::new(SyncedFiles::new(disks.path().join("synced"))),
            attached: AttachedVolumes::default(),
            has_volumes_in_memory: false,
            pulls: Pulls::default(),
            speeds: Speeds::default(),
        });
        let allocatable = json!({"cpu": "8", "memory": "16Gi"});
        let nodes = [NODE, OTHER_NODE]
            .map(|name| Node::new(machine.clone(), name, IpAddr::from(NODE_ADDRESS), allocatable.clone()));
        let agent = NodeAgent::new(machine, nodes);
        let shutdown = CancellationToken::new();
        let running = agent.clone();
        let token = shutdown.clone();
        tokio::spawn(async move { running.run(token).await });
        let shutdown = shutdown.drop_guard();
        Self { store, runtime, network, agent, directory, provisioned, _disks: disks, _shutdown: shutdown }
    }

    /// Creates the pod `ns/p` with one container `c`, whose command is `words`. `change` can edit the pod's spec first.
    pub fn create(&self, words: &[&str], change: impl FnOnce(&mut Value)) {
        let mut spec = json!({
            "nodeName": NODE, "restartPolicy": "Always", "terminationGracePeriodSeconds": 30,
            "containers": [{"name": "c", "image": "busybox:1", "command": words}],
        });
        change(&mut spec);
        let pod = json!({"apiVersion": "v1", "kind": "Pod", "metadata": {"name": "p"}, "spec": spec});
        self.store.add(&PODS, "ns", pod);
    }

    /// [Creates](Self::create) the pod, and waits until it is ready.
    pub async fn run(&self, words: &[&str], change: impl FnOnce(&mut Value)) -> Object {
        self.create(words, change);
        self.pod(object::pod_is_ready).await
    }

    /// The calls of the runtime that begin with `verb`, in order.
    pub fn calls(&self, verb: &str) -> Vec<String> {
        self.runtime.asked().into_iter().filter(|asked| asked.starts_with(verb)).collect()
    }

    /// Marks the pod for graceful deletion, by setting the fields that the API server would set.
    pub fn delete(&self, grace: i64) {
        self.store.edit(&PODS, "ns", "p", |pod| {
            let ends = chrono::Utc::now() + chrono::Duration::seconds(grace);
            pod["metadata"]["deletionTimestamp"] = embedded_apimachinery::timestamp::format(ends).into();
            pod["metadata"]["deletionGracePeriodSeconds"] = grace.into();
        });
    }

    pub fn force_delete(&self) {
        self.store.remove(&PODS, &object::ObjectKey::new("ns", "p"));
    }

    /// Waits until the pod satisfies `wanted`.
    pub async fn pod(&self, wanted: impl Fn(&Value) -> bool) -> Object {
        self.pod_named("p", wanted).await
    }

    /// Waits until the named pod satisfies `wanted`.
    pub async fn pod_named(&self, name: &str, wanted: impl Fn(&Value) -> bool) -> Object {
        self.until(name, |pod| pod.filter(|pod| wanted(pod)).cloned()).await
    }

    pub async fn gone(&self) {
        self.until("p", |pod| pod.is_none().then_some(())).await;
    }

    async fn until<T>(&self, name: &str, found: impl Fn(Option<&Object>) -> Option<T>) -> T {
        let mut watcher = self.store.watch(&[PODS]);
        let waiting = async {
            loop {
                if let Some(found) = found(Store::get(&self.store, &PODS, "ns", name).as_ref()) {
                    return found;
                }
                watcher.next().await;
            }
        };
        let waited = tokio::time::timeout(DEADLINE, waiting).await;
        waited.unwrap_or_else(|_| {
            panic!("last seen: {:#}", Store::get(&self.store, &PODS, "ns", name).unwrap_or_default()["status"])
        })
    }

    /// How often events with this reason were recorded.
    pub fn times(&self, reason: &str) -> i64 {
        let events = self.store.list(&CORE_EVENTS, None);
        let of_reason = events.iter().filter(|event| event["reason"] == reason);
        of_reason.map(|event| object::int_at(event, "/count").unwrap_or(1)).sum()
    }

    /// Waits for an event with this reason, and returns its message.
    pub async fn event(&self, reason: &str) -> String {
        let mut watcher = self.store.watch(&[CORE_EVENTS]);
        let waiting = async {
            loop {
                if let Some((_, message)) = self.events().into_iter().find(|(event_reason, _)| event_reason == reason) {
                    return message;
                }
                watcher.next().await;
            }
        };
        tokio::time::timeout(DEADLINE, waiting).await.unwrap_or_else(|_| panic!("no event has the reason {reason}"))
    }

    /// Reasons and messages of the events so far.
    pub fn events(&self) -> Vec<(String, String)> {
        let text = |event: &Object, pointer: &str| object::str_at(event, pointer).to_owned();
        self.store.list(&CORE_EVENTS, None).iter().map(|e| (text(e, "/reason"), text(e, "/message"))).collect()
    }
}

/// Returns the string at `pointer` within the pod's `status.containerStatuses[0]`.
pub fn container_status_field<'a>(pod: &'a Value, pointer: &str) -> &'a str {
    object::str_at(&pod["status"]["containerStatuses"][0], pointer)
}

pub fn phase(pod: &Value) -> &str {
    object::str_at(pod, "/status/phase")
}
