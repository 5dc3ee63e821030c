//! A watch cache of a cluster's objects, with functions that wait for conditions on those objects.

use crate::access::{Access, error_message};
use crate::poll::{NotYet, TimedOut};
use crate::progress::{Progress, Waiting};
use futures::future::BoxFuture;
use futures::stream::BoxStream;
use futures::{FutureExt, StreamExt};
use gauntlet_findings::Error;
use k8s_openapi::api::apps::v1::{DaemonSet, Deployment, ReplicaSet, StatefulSet};
use k8s_openapi::api::batch::v1::Job;
use k8s_openapi::api::core::v1::{Node, Pod, ReplicationController};
use k8s_openapi::api::policy::v1::PodDisruptionBudget;
use kube::api::{ApiResource, DynamicObject, ListParams};
use kube::runtime::reflector::Store;
use kube::runtime::utils::Backoff;
use kube::runtime::watcher::Event;
use kube::runtime::{WatchStreamExt, reflector, watcher};
use kube::{Api, Client, Resource, ResourceExt};
use serde::de::DeserializeOwned;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::time::Duration;
use tokio::sync::watch;
use tokio::task::JoinSet;

/// Watches all kinds that determine whether a system is healthy.
pub struct View {
    pods: Store<Pod>,
    deployments: Store<Deployment>,
    stateful_sets: Store<StatefulSet>,
    daemon_sets: Store<DaemonSet>,
    replica_sets: Store<ReplicaSet>,
    replication_controllers: Store<ReplicationController>,
    jobs: Store<Job>,
    pdbs: Store<PodDisruptionBudget>,
    nodes: Store<Node>,
    changed: watch::Receiver<u64>,
    /// Stops the watches when the view is dropped.
    _watches: JoinSet<()>,
}

/// The contents of a [`View`] at one moment.
#[derive(Debug, Default, Clone)]
pub struct Snapshot {
    pub pods: Vec<Arc<Pod>>,
    pub deployments: Vec<Arc<Deployment>>,
    pub stateful_sets: Vec<Arc<StatefulSet>>,
    pub daemon_sets: Vec<Arc<DaemonSet>>,
    pub replica_sets: Vec<Arc<ReplicaSet>>,
    pub replication_controllers: Vec<Arc<ReplicationController>>,
    pub jobs: Vec<Arc<Job>>,
    pub pdbs: Vec<Arc<PodDisruptionBudget>>,
    pub nodes: Vec<Arc<Node>>,
}

impl Snapshot {
    /// The current pod of that name.
    pub fn pod(&self, namespace: &str, name: &str) -> Option<&Arc<Pod>> {
        let mut named = self.pods.iter().filter(|pod| pod.metadata.name.as_deref() == Some(name));
        named.find(|pod| pod.metadata.namespace.as_deref() == Some(namespace))
    }
}

impl View {
    /// Starts the watches. Existing objects appear only once the initial lists have arrived. Conditions are not
    /// evaluated before then.
    pub fn watch(access: &Access) -> Self {
        let client = &access.client;
        let (changes, changed) = watch::channel(0);
        let mut watches = JoinSet::new();
        Self {
            pods: watch_into_store(client, &changes, &mut watches),
            deployments: watch_into_store(client, &changes, &mut watches),
            stateful_sets: watch_into_store(client, &changes, &mut watches),
            daemon_sets: watch_into_store(client, &changes, &mut watches),
            replica_sets: watch_into_store(client, &changes, &mut watches),
            replication_controllers: watch_into_store(client, &changes, &mut watches),
            jobs: watch_into_store(client, &changes, &mut watches),
            pdbs: watch_into_store(client, &changes, &mut watches),
            nodes: watch_into_store(client, &changes, &mut watches),
            changed,
            _watches: watches,
        }
    }

    pub fn snapshot(&self) -> Snapshot {
        Snapshot {
            pods: self.pods.state(),
            deployments: self.deployments.state(),
            stateful_sets: self.stateful_sets.state(),
            daemon_sets: self.daemon_sets.state(),
            replica_sets: self.replica_sets.state(),
            replication_controllers: self.replication_controllers.state(),
            jobs: self.jobs.state(),
            pdbs: self.pdbs.state(),
            nodes: self.nodes.state(),
        }
    }

    /// Waits for the initial lists: from then on, an object that is not in the view does not exist.
    pub async fn complete(&self) {
        // The writers live as long as the view, so waiting for them cannot fail.
        let _ = tokio::join!(
            self.pods.wait_until_ready(),
            self.deployments.wait_until_ready(),
            self.stateful_sets.wait_until_ready(),
            self.daemon_sets.wait_until_ready(),
            self.replica_sets.wait_until_ready(),
            self.replication_controllers.wait_until_ready(),
            self.jobs.wait_until_ready(),
            self.pdbs.wait_until_ready(),
            self.nodes.wait_until_ready(),
        );
    }

    /// Checks that all watches have caught up with the API server. After an interruption, each watch reconnects at a
    /// different time, so some may still be behind.
    ///
    /// # Errors
    /// A watch is behind, or an API request failed.
    pub async fn check_current(&self, access: &Access) -> Result<(), String> {
        let client = &access.client;
        tokio::try_join!(
            compare(client, &self.pods),
            compare(client, &self.deployments),
            compare(client, &self.stateful_sets),
            compare(client, &self.daemon_sets),
            compare(client, &self.replica_sets),
            compare(client, &self.replication_controllers),
            compare(client, &self.jobs),
            compare(client, &self.pdbs),
            compare(client, &self.nodes),
        )?;
        Ok(())
    }

    /// Returns a receiver that is notified whenever a watched object changes.
    pub fn changes(&self) -> watch::Receiver<u64> {
        self.changed.clone()
    }

    /// Waits until `condition` returns `Ok`. Until then, the condition's `Err` describes the current state. The
    /// condition is evaluated at every change, and also once a second because it may depend on time.
    ///
    /// # Errors
    /// The deadline passed. The error says what was awaited, and what was last seen.
    pub async fn until<T: Send>(
        &self,
        what: &str,
        deadline: Duration,
        progress: &dyn Progress,
        condition: impl FnMut(&Snapshot) -> Result<T, NotYet> + Send,
    ) -> Result<T, Error> {
        self.wait_for(what, deadline, progress, condition).await.map_err(|late| Error::harness(late.to_string()))
    }

    /// Like [`Self::until`], but returns a [`TimedOut`], for callers that record a timeout as a test result and not as
    /// an error.
    ///
    /// # Errors
    /// The deadline passed.
    pub async fn wait_for<T: Send>(
        &self,
        what: &str,
        deadline: Duration,
        progress: &dyn Progress,
        mut condition: impl FnMut(&Snapshot) -> Result<T, NotYet> + Send,
    ) -> Result<T, TimedOut<NotYet>> {
        let mut waiting = Waiting::start(what, deadline, progress);
        let mut value = None;
        let mut is_met = |snapshot: &Snapshot| condition(snapshot).map(|found| value = Some(found));
        self.watch_until(&mut waiting, deadline, &mut is_met).await;
        value.ok_or_else(|| {
            let last_seen = NotYet(waiting.last_seen().to_owned());
            TimedOut::new(&waiting, last_seen)
        })
    }

    /// Returns when `is_met` succeeds or the deadline passes. Not generic, so that it is compiled only once.
    fn watch_until<'a>(
        &'a self,
        waiting: &'a mut Waiting<'_>,
        deadline: Duration,
        is_met: &'a mut (dyn FnMut(&Snapshot) -> Result<(), NotYet> + Send),
    ) -> BoxFuture<'a, ()> {
        let work = async move {
            let mut changes = self.changes();
            let met = async {
                self.complete().await;
                loop {
                    changes.mark_unchanged();
                    match is_met(&self.snapshot()) {
                        Ok(()) => return,
                        Err(NotYet(lacking)) => waiting.seen(&lacking),
                    }
                    // `changed` cannot fail, because the view's watches hold the sender. A timeout just causes the next
                    // evaluation.
                    let _ = tokio::time::timeout(Duration::from_secs(1), changes.changed()).await;
                }
            };
            let until = tokio::time::Instant::now() + deadline;
            let _ = tokio::time::timeout_at(until, met).await;
        };
        work.boxed()
    }
}

/// Returns the configuration for all of Gauntlet's watches. The server closes a watch after 20 s, and the client
/// restarts a watch that has been silent for 25 s. A dead connection is therefore noticed before it makes a wait time
/// out.
pub fn watches() -> watcher::Config {
    watcher::Config::default().timeout(20)
}

/// Exponential backoff for a failing watch. It is capped at 5 s, so that a run that waits for the API server to restart
/// notices the restart soon.
struct Pauses(Duration);

impl Pauses {
    const FIRST: Duration = Duration::from_millis(500);
    const LONGEST: Duration = Duration::from_secs(5);
}

impl Iterator for Pauses {
    type Item = Duration;

    fn next(&mut self) -> Option<Duration> {
        let pause = self.0;
        self.0 = (pause * 2).min(Self::LONGEST);
        Some(pause)
    }
}

impl Backoff for Pauses {
    fn reset(&mut self) {
        self.0 = Self::FIRST;
    }
}

/// Checks that a store has the same objects and versions as a fresh list from the API.
async fn compare<K>(client: &Client, store: &Store<K>) -> Result<(), String>
where
    K: Resource<DynamicType = ()> + Clone + Send + Sync + 'static,
{
    let kind = ApiResource::erase::<K>(&());
    let api: Api<DynamicObject> = Api::all_with(client.clone(), &kind);
    let listed = api.list(&ListParams::default()).await.map_err(|error| error_message(&error))?;
    let listed: BTreeSet<_> = listed.items.iter().map(|object| (object.uid(), object.resource_version())).collect();
    let shown: BTreeSet<_> = store.state().iter().map(|object| (object.uid(), object.resource_version())).collect();
    if listed == shown { Ok(()) } else { Err(format!("the watch of {} is behind", kind.plural)) }
}

/// Keeps all objects of a kind up to date in a store.
fn watch_into_store<K>(client: &Client, changes: &watch::Sender<u64>, watches: &mut JoinSet<()>) -> Store<K>
where
    K: Resource<DynamicType = ()> + Clone + DeserializeOwned + Send + Sync + 'static,
{
    let (store, mut writer) = reflector::store();
    let mut events = watch_kind(client.clone(), ApiResource::erase::<K>(&()));
    let changes = changes.clone();
    watches.spawn(async move {
        while let Some(event) = events.next().await {
            match typed::<K>(event) {
                Ok(event) => {
                    writer.apply_watcher_event(&event);
                    changes.send_modify(|n| *n += 1);
                }
                Err(error) => tracing::warn!(error, "an object of the cluster cannot be read"),
            }
        }
    });
    store
}

/// Streams every version of every pod. This includes a pod's last version before its deletion, which snapshots may
/// miss.
pub fn pod_changes(access: &Access) -> BoxStream<'static, Pod> {
    let pods = watch_kind(access.client.clone(), ApiResource::erase::<Pod>(&())).filter_map(|event| async move {
        match typed::<Pod>(event).inspect_err(|error| tracing::warn!(error, "a pod cannot be read")).ok()? {
            Event::Apply(pod) | Event::InitApply(pod) | Event::Delete(pod) => Some(pod),
            Event::Init | Event::InitDone => None,
        }
    });
    pods.boxed()
}

/// Watches all changes of a kind as dynamic objects. Callers convert them to their type, because a generic watch for
/// each type would make up most of this crate's compiled code.
fn watch_kind(client: Client, kind: ApiResource) -> BoxStream<'static, Event<DynamicObject>> {
    let events = watcher(Api::all_with(client, &kind), watches()).backoff(Pauses(Pauses::FIRST));
    let events = events.filter_map(|event| async move {
        event.inspect_err(|error| tracing::debug!(%error, "a watch was interrupted")).ok()
    });
    events.boxed()
}

fn typed<K: Resource + DeserializeOwned>(event: Event<DynamicObject>) -> Result<Event<K>, String> {
    let object = |object: DynamicObject| object.try_parse().map_err(|error| error.to_string());
    Ok(match event {
        Event::Apply(applied) => Event::Apply(object(applied)?),
        Event::Delete(deleted) => Event::Delete(object(deleted)?),
        Event::Init => Event::Init,
        Event::InitApply(listed) => Event::InitApply(object(listed)?),
        Event::InitDone => Event::InitDone,
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::stream;
    use http_body_util::{BodyExt, Full, StreamBody};
    use hyper::body::{Bytes, Frame};
    use kube::client::Body;
    use std::convert::Infallible;
    use std::sync::atomic::{AtomicUsize, Ordering};

    /// A server that lists no pods and then sends nothing on any watch.
    fn silent(watched: Arc<AtomicUsize>) -> kube::Client {
        let service = tower::service_fn(move |request: http::Request<Body>| {
            let is_watch = request.uri().query().is_some_and(|query| query.contains("watch=true"));
            let body = if is_watch {
                watched.fetch_add(1, Ordering::SeqCst);
                StreamBody::new(stream::pending::<Result<Frame<Bytes>, Infallible>>()).boxed_unsync()
            } else {
                let list =
                    r#"{"kind": "PodList", "apiVersion": "v1", "metadata": {"resourceVersion": "1"}, "items": []}"#;
                Full::new(Bytes::from(list)).boxed_unsync()
            };
            async move { http::Response::builder().body(body) }
        });
        kube::Client::new(service, "default")
    }

    #[tokio::test(start_paused = true)]
    async fn a_silent_watch_is_restarted() {
        let watched = Arc::new(AtomicUsize::new(0));
        let (changed, _keep) = watch::channel(0);
        let mut tasks = JoinSet::new();
        let _store: Store<Pod> = watch_into_store(&silent(watched.clone()), &changed, &mut tasks);
        tokio::time::sleep(Duration::from_secs(60)).await;
        let times = watched.load(Ordering::SeqCst);
        assert!(times >= 2, "watched {times} times in a minute of silence");
    }
}
