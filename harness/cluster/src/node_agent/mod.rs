//! Node agents: a pod on every node of a real cluster, providing capabilities that the Kubernetes API lacks.
//!
//! - [`manifest`]: the agents' manifests; [`rules`]: each node's rules for a traffic fault (pure)
//! - [`answers`]: interpreting the agents' responses (pure)
//!
//! Each agent holds a *lease*, a timer that Gauntlet renews every few seconds. If the lease expires, the agent heals
//! all faults by itself, so that no fault remains if Gauntlet dies.

mod answers;
pub mod manifest;
pub mod rules;

use crate::access::Access;
use crate::exec::{self, ContainerRef};
use crate::progress::Logged;
use crate::provider::beyond_api::{Containers, ProcessAction, ProcessRequest, ProcessState, Traffic};
use crate::traffic::{Counters, DialOutcome, TrafficFault};
use crate::view::{Snapshot, View};
use crate::{apply, not_yet, ready};
use answers::{process_state, unexpected, was_in_effect, was_kept_down};
use async_trait::async_trait;
use futures::future::join_all;
use gauntlet_findings::Error;
use gauntlet_findings::error::WithContext;
use gauntlet_model::Capability;
use gauntlet_recording::node_agent::{Container, Request, Response, Rule};
use k8s_openapi::api::core::v1::Namespace;
use kube::{Api, ResourceExt};
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::net::SocketAddr;
use std::sync::{Arc, Weak};
use std::time::Duration;
use tokio::sync::Mutex;
use tokio::task::JoinSet;

/// The default time for the agents to become ready on all nodes, including the time to pull their image.
const RUN_WITHIN: Duration = Duration::from_secs(180);

/// The timeout for one request to an agent. Each request starts a command in the agent's pod, which may be slow on a
/// busy node.
const ANSWERS_WITHIN: Duration = Duration::from_secs(45);

/// The interval between lease renewals, short enough for several attempts before the lease expires.
const RENEW_EVERY: Duration = Duration::from_secs(6);

/// Timeout for one renewal: an unresponsive node must not let the other nodes' leases expire.
const RENEWS_WITHIN: Duration = Duration::from_secs(6);

/// How long to wait for the watch cache to catch up with the API server.
const SEEN_WITHIN: Duration = Duration::from_secs(10);

/// How often a request to an agent is attempted. Its exec stream can break, and all requests are safe to repeat.
const MAX_ATTEMPTS: u32 = 4;

/// The pause before the second attempt; it grows by this much with each further attempt.
const RETRY_PAUSE: Duration = Duration::from_millis(700);

/// The capabilities that node agents provide.
pub const GIVE: [Capability; 2] = [Capability::CrashContainer, Capability::ShapeNetwork];

/// The agents on the nodes of a cluster.
pub struct NodeAgents {
    inner: Arc<Inner>,
    /// The tasks that renew the leases and keep the traffic rules up to date. Dropping this field stops them.
    _renewal: JoinSet<()>,
}

struct Inner {
    access: Access,
    namespace: String,
    view: View,
    /// The node and identity of each crashed container, recorded when it was crashed.
    kept_down: Mutex<BTreeMap<ContainerKey, (String, Container)>>,
    /// The processes that this Gauntlet process has paused, by container and process name.
    paused: Mutex<BTreeSet<(Container, Option<String>)>>,
    active: Mutex<BTreeMap<String, ActiveFault>>,
}

/// Namespace, pod and container.
type ContainerKey = (String, String, String);

/// An active traffic fault.
struct ActiveFault {
    fault: TrafficFault,
    /// The rules last sent to each node. The list is empty for a node that may have rules but has not confirmed them.
    sent: BTreeMap<String, Vec<Rule>>,
}

impl NodeAgents {
    /// Like [`NodeAgents::deploy_within`], with a timeout that allows for one image pull.
    ///
    /// # Errors
    /// The agents cannot be created, or do not start in time.
    pub async fn deploy(access: &Access, run: &str, image: &str) -> Result<Self, Error> {
        Self::deploy_within(access, run, image, RUN_WITHIN).await
    }

    /// Deploys an agent on every node and waits until all of them respond.
    ///
    /// # Errors
    /// The agents cannot be created, or do not start in time.
    pub async fn deploy_within(access: &Access, run: &str, image: &str, within: Duration) -> Result<Self, Error> {
        apply::apply(access, run, manifest::objects(run, image)).await?;
        let agents = Self::new(access, run);
        let inner = &agents.inner;
        let all_agents_run = |snapshot: &Snapshot| {
            let set = snapshot.daemon_sets.iter().find(|set| set.namespace().as_ref() == Some(&inner.namespace));
            let set = set.ok_or_else(|| not_yet!("they are not seen yet"))?;
            manifest::all_run(set).map_err(|ready_count| {
                let agent_pods = snapshot.pods.iter().filter(|pod| pod.namespace().as_ref() == Some(&inner.namespace));
                let errors: Vec<String> = agent_pods.filter_map(|pod| ready::pod_problem(pod)).collect();
                if errors.is_empty() { ready_count } else { not_yet!("{ready_count}; {}", errors.join("; ")) }
            })
        };
        inner.view.until("the agents on the nodes to run", within, &Logged, all_agents_run).await?;
        inner.request_all(&Request::Renew).await?;
        Ok(agents)
    }

    /// The agents that a run has deployed; `None` if there are none.
    ///
    /// # Errors
    /// The agents' namespace cannot be looked up.
    pub async fn find(access: &Access, run: &str) -> Result<Option<Self>, Error> {
        let api: Api<Namespace> = Api::all(access.client.clone());
        let found = api.get_opt(&manifest::namespace(run)).await;
        if found.with_context(|| "cannot look for agents on the nodes")?.is_none() {
            return Ok(None);
        }
        let agents = Self::new(access, run);
        agents.inner.view.complete().await;
        Ok(Some(agents))
    }

    fn new(access: &Access, run: &str) -> Self {
        let inner = Arc::new(Inner {
            access: access.clone(),
            namespace: manifest::namespace(run),
            view: View::watch(access),
            kept_down: Mutex::default(),
            paused: Mutex::default(),
            active: Mutex::default(),
        });
        let mut renewal = JoinSet::new();
        renewal.spawn(inner.clone().renew());
        renewal.spawn(inner.clone().keep_rules_current());
        Self { inner, _renewal: renewal }
    }

    /// Returns the packet filter rules and routes of each node's host network, as text with one section for each node.
    pub async fn networks(&self) -> String {
        let nodes: Vec<String> = self.inner.agents().into_keys().collect();
        let request = Request::Network;
        let answers = join_all(nodes.iter().map(|node| self.inner.request(node, &request))).await;
        let sections = nodes.iter().zip(answers).map(|(node, answer)| match answer {
            Ok(Response::Text(text)) => format!("## {node}\n{text}\n"),
            Ok(other) => format!("## {node}\n{}\n", unexpected(node, &other).message),
            Err(error) => format!("## {node}\n{}\n", error.message),
        });
        sections.collect()
    }
}

#[async_trait]
impl Containers for NodeAgents {
    async fn crash(&self, namespace: &str, pod: &str, container: &str) -> Result<(), Error> {
        let (node, uid) = self.inner.await_node_and_uid(namespace, pod).await?;
        let target = Container { pod: uid, container: container.to_owned() };
        let key = (namespace.to_owned(), pod.to_owned(), container.to_owned());
        self.inner.kept_down.lock().await.insert(key, (node.clone(), target.clone()));
        self.inner.request(&node, &Request::Crash(target)).await.map(drop)
    }

    async fn kill(&self, namespace: &str, pod: &str, uid: &str, down_for: Duration) -> Result<usize, Error> {
        let (node, _) = self.inner.await_node_and_uid(namespace, pod).await?;
        let found = self.inner.view.snapshot().pods.into_iter().find(|pod| pod.uid().as_deref() == Some(uid));
        let found = found.ok_or_else(|| Error::harness(format!("pod {pod} has been replaced")))?;
        let mut crashes = Vec::new();
        for status in ready::statuses(&found).filter(|status| ready::is_running(status)) {
            let target = Container { pod: uid.to_owned(), container: status.name.clone() };
            tokio::spawn(release_later(Arc::downgrade(&self.inner), node.clone(), target.clone(), down_for));
            crashes.push(Request::Crash(target));
        }
        let answers = join_all(crashes.iter().map(|crash| self.inner.request(&node, crash))).await;
        answers.into_iter().collect::<Result<Vec<Response>, Error>>().map(|answers| answers.len())
    }

    async fn process(&self, request: ProcessRequest<ContainerRef<'_>>) -> Result<ProcessState, Error> {
        let ProcessRequest { container: ContainerRef { namespace, pod, container }, process, action } = request;
        let Some((node, pod)) = place(&self.inner.view.snapshot(), namespace, pod) else {
            return Ok(ProcessState::Missing);
        };
        let request = ProcessRequest { container: Container { pod, container: container.to_owned() }, process, action };
        let answer = self.inner.request(&node, &request).await?;
        let state = process_state(&node, &answer)?;
        let key = (request.container, request.process);
        let mut paused = self.inner.paused.lock().await;
        if action == ProcessAction::Pause {
            paused.insert(key);
        } else if action == ProcessAction::Resume && paused.remove(&key) {
            was_in_effect(&node, &answer)?;
        }
        Ok(state)
    }

    async fn release(&self, namespace: &str, pod: &str, container: &str) -> Result<(), Error> {
        let key = (namespace.to_owned(), pod.to_owned(), container.to_owned());
        let mut kept_down = self.inner.kept_down.lock().await;
        let current_pod = place(&self.inner.view.snapshot(), namespace, pod);
        let Some((node, target)) = kept_down.get(&key).cloned() else {
            // An earlier Gauntlet process may have crashed the container.
            let Some((node, pod)) = current_pod else { return Ok(()) };
            let target = Container { pod, container: container.to_owned() };
            return self.inner.request(&node, &Request::Release(target)).await.map(drop);
        };
        // The crashed container's pod is gone or replaced. Release the container later, so that it does not start again
        // before its node has removed the pod.
        if current_pod.is_none_or(|(_, uid)| uid != target.pod) {
            kept_down.remove(&key);
            tokio::spawn(release_later(Arc::downgrade(&self.inner), node, target, SEEN_WITHIN));
            return Ok(());
        }
        let answer = self.inner.request(&node, &Request::Release(target)).await?;
        kept_down.remove(&key);
        was_in_effect(&node, &answer)?;
        was_kept_down(&node, container, &answer)
    }

    async fn is_paused(&self, namespace: &str, pod: &str, container: &str) -> Result<bool, Error> {
        let (node, pod) = self.inner.await_node_and_uid(namespace, pod).await?;
        let target = Container { pod, container: container.to_owned() };
        match self.inner.request(&node, &Request::Look(target)).await? {
            Response::Processes { running, still } => Ok(running == 0 && still > 0),
            other => Err(unexpected(&node, &other)),
        }
    }
}

#[async_trait]
impl Traffic for NodeAgents {
    async fn disturb(&self, id: &str, fault: &TrafficFault) -> Result<(), Error> {
        let what = format!("the parties of fault {id} to be found");
        let rules =
            self.inner.view.until(&what, SEEN_WITHIN, &Logged, |snapshot| rules::by_node(fault, snapshot)).await?;
        let mut active = self.inner.active.lock().await;
        let sent = active.remove(id).map(|before| before.sent).unwrap_or_default();
        let result = self.inner.send_rules(id, &sent, &rules).await;
        active.insert(id.to_owned(), ActiveFault { fault: fault.clone(), sent: rules });
        result
    }

    async fn restore(&self, id: &str) -> Result<(), Error> {
        let mut active = self.inner.active.lock().await;
        let request = restore(id);
        let Some(active_fault) = active.get(id) else {
            // An earlier Gauntlet process may have injected the fault.
            return self.inner.request_all(&request).await;
        };
        let nodes: Vec<String> = active_fault.sent.keys().cloned().collect();
        let responses = join_all(nodes.iter().map(|node| self.inner.request(node, &request))).await;
        let answers = responses.into_iter().collect::<Result<Vec<Response>, Error>>()?;
        let sent = active.remove(id).map(|active_fault| active_fault.sent).unwrap_or_default();
        let mut confirmed = sent.iter().zip(&answers).filter(|((_, rules), _)| !rules.is_empty());
        confirmed.try_for_each(|((node, _), answer)| was_in_effect(node, answer))
    }

    async fn counters(&self, id: &str) -> Result<Counters, Error> {
        let active = self.inner.active.lock().await;
        let active_fault = active.get(id).ok_or_else(|| Error::harness(format!("there is no fault {id}")))?;
        let mut sum = Counters::default();
        for (node, rules) in &active_fault.sent {
            if rules.is_empty() {
                continue;
            }
            match self.inner.request(node, &Request::Count { id: id.to_owned() }).await? {
                Response::Packets { seen, dropped } => {
                    sum.seen += seen;
                    sum.dropped += dropped;
                }
                other => return Err(unexpected(node, &other)),
            }
        }
        Ok(sum)
    }

    async fn dial(&self, namespace: &str, pod: &str, to: SocketAddr, within: Duration) -> Result<DialOutcome, Error> {
        let (node, pod) = self.inner.await_node_and_uid(namespace, pod).await?;
        let within_ms = u64::try_from(within.as_millis()).unwrap_or(u64::MAX);
        match self.inner.request(&node, &Request::Dial { pod, address: to.to_string(), within_ms }).await? {
            Response::Dialled(dialled) => Ok(dialled),
            other => Err(unexpected(&node, &other)),
        }
    }
}

impl Inner {
    /// Waits until the pod is scheduled, and returns the name of its node and the pod's UID.
    async fn await_node_and_uid(&self, namespace: &str, name: &str) -> Result<(String, String), Error> {
        let what = format!("{namespace}/{name} to be on a node");
        let on_a_node = |now: &Snapshot| place(now, namespace, name).ok_or_else(|| not_yet!("no node has such a pod"));
        self.view.until(&what, SEEN_WITHIN, &Logged, on_a_node).await
    }

    async fn request_all(&self, request: &Request) -> Result<(), Error> {
        let nodes: Vec<String> = self.agents().into_keys().collect();
        join_all(nodes.iter().map(|node| self.request(node, request)))
            .await
            .into_iter()
            .try_for_each(|answer| answer.map(drop))
    }

    /// Returns the name of the running agent pod on each node, by node name.
    fn agents(&self) -> BTreeMap<String, String> {
        let pods = self.view.snapshot().pods.into_iter();
        let agent_pods = pods.filter(|pod| {
            let running = ready::phase_of(pod) == Some("Running");
            running && pod.namespace().as_ref() == Some(&self.namespace) && pod.metadata.deletion_timestamp.is_none()
        });
        agent_pods.filter_map(|pod| Some((pod.spec.as_ref()?.node_name.clone()?, pod.name_any()))).collect()
    }

    async fn request(&self, node: &str, request: &(impl Serialize + Sync)) -> Result<Response, Error> {
        let doing = || format!("cannot ask the agent on {node}");
        let text = serde_json::to_string(request).with_context(doing)?;
        let mut last_error = Error::harness(format!("{}: none runs there", doing()));
        for attempt in 0..MAX_ATTEMPTS {
            // An agent that has just been started may not listen yet.
            tokio::time::sleep(RETRY_PAUSE * attempt).await;
            let Some(pod) = self.agents().remove(node) else { break };
            match self.request_once(&pod, &text).await {
                Ok(Response::Failed(why)) => return Err(Error::harness(format!("the agent on {node}: {why}"))),
                Ok(answer) => return Ok(answer),
                Err(error) => last_error = error.doing(doing()),
            }
        }
        Err(last_error)
    }

    async fn request_once(&self, pod: &str, request: &str) -> Result<Response, Error> {
        let place = ContainerRef { namespace: &self.namespace, pod, container: manifest::CONTAINER };
        let command = [crate::images::PROGRAM, "agent", "node", "ask", request];
        let output = exec::exec(&self.access, place, &command, ANSWERS_WITHIN).await?;
        if !output.success() {
            return Err(Error::harness(format!("it exited with {}: {}", output.code, output.stderr.trim())));
        }
        serde_json::from_str(&output.stdout).with_context(|| "cannot parse its response")
    }

    /// Sends the new `rules` to each node whose rules differ from those already `sent`. Removes the fault from nodes
    /// that no longer have any rules.
    async fn send_rules(
        &self,
        id: &str,
        sent: &BTreeMap<String, Vec<Rule>>,
        rules: &BTreeMap<String, Vec<Rule>>,
    ) -> Result<(), Error> {
        let changed = rules.iter().filter(|(node, rules)| sent.get(*node) != Some(rules));
        let disturb = |rules: &Vec<Rule>| Request::Disturb { id: id.to_owned(), rules: rules.clone() };
        let mut requests: Vec<(&String, Request)> = changed.map(|(node, rules)| (node, disturb(rules))).collect();
        requests.extend(sent.keys().filter(|node| !rules.contains_key(*node)).map(|node| (node, restore(id))));
        let answers = join_all(requests.iter().map(|(node, request)| self.request(node, request))).await;
        answers.into_iter().collect::<Result<Vec<Response>, Error>>().map(drop)
    }

    async fn renew(self: Arc<Self>) {
        loop {
            tokio::time::sleep(RENEW_EVERY).await;
            let Ok(request) = serde_json::to_string(&Request::Renew) else { return };
            let agents = self.agents();
            let responses = agents.iter().map(async |(node, pod)| {
                // No retry: the next renewal follows soon.
                match tokio::time::timeout(RENEWS_WITHIN, self.request_once(pod, &request)).await {
                    Ok(Ok(_)) => {}
                    Ok(Err(error)) => tracing::warn!(node, error = error.message, "a lease may run out"),
                    Err(_) => tracing::warn!(node, "a lease may run out: the agent did not answer in time"),
                }
            });
            join_all(responses).await;
        }
    }

    /// Keeps the rules up to date, so that a fault also applies to a pod that returns with a new address.
    async fn keep_rules_current(self: Arc<Self>) {
        let mut changes = self.view.changes();
        while changes.changed().await.is_ok() {
            let snapshot = self.view.snapshot();
            let mut active = self.active.lock().await;
            for (id, active_fault) in active.iter_mut() {
                let Ok(rules) = rules::by_node(&active_fault.fault, &snapshot) else { continue };
                if rules == active_fault.sent {
                    continue;
                }
                for node in rules.keys() {
                    active_fault.sent.entry(node.clone()).or_default();
                }
                match self.send_rules(id, &active_fault.sent, &rules).await {
                    Ok(()) => active_fault.sent = rules,
                    // A new pod gets its address before it has processes, and until it has some, the agent cannot
                    // install rules for it. The next change in the cluster triggers a retry.
                    Err(error) => tracing::debug!(error = error.message, "a fault is not up to date"),
                }
            }
        }
    }
}

/// Returns the name of the pod's node and the pod's UID, if the pod exists and is scheduled.
fn place(snapshot: &Snapshot, namespace: &str, name: &str) -> Option<(String, String)> {
    let pod = snapshot.pod(namespace, name)?;
    pod.spec.as_ref()?.node_name.clone().zip(pod.uid())
}

/// Releases a crashed container after a delay. If this process exits first, the node agent releases the container when
/// its lease expires.
async fn release_later(agents: Weak<Inner>, node: String, container: Container, after: Duration) {
    tokio::time::sleep(after).await;
    if let Some(agents) = agents.upgrade()
        && let Err(error) = agents.request(&node, &Request::Release(container)).await
    {
        tracing::debug!(error = error.message, "the container of a deleted pod was not released");
    }
}

fn restore(id: &str) -> Request {
    Request::Restore { id: id.to_owned() }
}
