//! Enforces NetworkPolicies. They are compiled to one nftables table, which is updated in one transaction whenever a
//! policy, a namespace or a pod changes.
//!
//! - [`model`]: the compiler's input
//! - [`compile()`]: the rules for a cluster (pure), whose meaning [`rules`] defines
//! - [`nft`]: the table for those rules (pure)
//! - `pods`: which pods are attached to the network, and what policies see of them
//! - `newcomers`: the simulated delay until policies allow the traffic of a new pod
//!
//! Kubernetes leaves some behaviour to the network plugin. This one behaves as follows:
//! - A change affects established connections: every packet from the initiating side is evaluated.
//! - Traffic between a pod and its own node is always allowed, which covers probes. So is the API server's proxy. A pod
//!   with `hostNetwork` on another node is a client like any host outside.
//! - Traffic that the cluster's namespace sends through a Service, such as a call of a webhook, comes from the
//!   control plane's address, and policies apply to it.
//! - `ipBlock` matches any address, including those of pods. The API server is matched by its own address, not by the
//!   address of its Service.
//! - The DNS server is not a pod here, but policies treat it as a pod in `kube-system` with the label
//!   `k8s-app: kube-dns`.
//!
//! A new pod is never unprotected, even briefly: addresses without compiled rules are denied, and attaching a pod waits
//! until its rules are loaded.

mod compile;
pub mod model;
mod newcomers;
pub mod nft;
mod pods;
pub mod rules;

use std::collections::BTreeMap;
use std::net::Ipv4Addr;
use std::sync::Arc;
use std::time::Duration;

use embedded_apimachinery::delays::{Delay, DelayKind, MetDelays};
use embedded_apimachinery::object;
use embedded_apimachinery::resource::{NAMESPACES, NETWORK_POLICIES, PODS};
use embedded_apimachinery::{Change, GroupResource, Store};
use tokio::sync::watch;
use tokio::time::{Instant, timeout};
use tokio_util::sync::CancellationToken;

use crate::address::DNS_SERVER;
use crate::delays::Delays;
use crate::dns::server::PORT as DNS_PORT;
use crate::error::{Doing, Result};
use crate::faults::Faults;
use crate::netns::NetNs;
use crate::nft::LoadedTable;
use model::{Cluster, NamedPort, Pod, Policy, Protocol};
use newcomers::Newcomers;
use pods::AttachedPods;

pub use compile::compile;

/// The operation that an error message names when the table cannot be loaded.
pub(crate) const WHAT: &str = "load the rules of network policies with `nft`";

/// Changes within this time are batched.
const BATCH_WINDOW: Duration = Duration::from_millis(3);

/// After a failed load, the rules are retried after this time even if nothing changes.
const RETRY: Duration = Duration::from_secs(1);

/// How long a starting pod waits at most until rules for its address are loaded.
const COVERED_WITHIN: Duration = Duration::from_secs(20);

/// The parts of a cluster's network that policies read and change.
pub(crate) struct Network<'a> {
    pub namespace: &'a NetNs,
    /// Lists the attached pods with their addresses.
    pub attached: &'a (dyn Fn() -> Vec<(String, Ipv4Addr)> + Sync),
    pub coverage: &'a Coverage,
    pub faults: &'a Faults,
    pub met_delays: &'a MetDelays,
}

/// Keeps the network's rules in sync with its policies, until `shutdown`.
pub(crate) async fn run(store: Arc<Store>, network: Network<'_>, delays: Delays, shutdown: CancellationToken) {
    let _enforcing = network.coverage.enforce();
    let mut watcher = store.watch(&[NETWORK_POLICIES, NAMESPACES, PODS]);
    let mut changes = Vec::new();
    let mut input = CompilerInput::default();
    let mut table = LoadedTable::new(WHAT);
    let mut newcomers = Newcomers::new(delays.peer_delay, delays.draw);
    let mut membership = network.coverage.membership.subscribe();
    loop {
        // Read the attached pods before draining the watcher, so that the changes include the object of every attached
        // pod.
        let wanted = *membership.borrow_and_update();
        let attached = (input.membership != Some(wanted)).then(|| (network.attached)());
        changes.extend(watcher.drain());
        let mut outdated = !table.is_known();
        outdated |= input.apply_changes(&changes, &store);
        changes.clear();
        if let Some(attached) = attached {
            outdated |= input.pods.set_attached(attached);
            input.membership = Some(wanted);
        }
        let now = Instant::now();
        outdated |= newcomers.update(input.pods.starts(), now);
        note_delays(&input.pods, &newcomers, network.met_delays);
        let mut wait = newcomers.next_within(now);
        if outdated {
            input.cluster.newcomers.clone_from(newcomers.addresses());
            input.cluster.pods = input.pods.all().cloned().chain([dns()]).collect();
            network.faults.follow(network.namespace, input.pods.addresses()).await;
            if let Err(error) = table.load(network.namespace, nft::table(&compile(&input.cluster))).await {
                tracing::error!(%error, "network policies are not up to date");
                wait = wait.min(RETRY);
            }
        }
        if table.is_known() {
            network.coverage.covered(wanted);
        }
        let changed = async {
            tokio::select! {
                change = watcher.next() => changes.push(change),
                _ = membership.changed() => {}
            }
            tokio::time::sleep(BATCH_WINDOW).await;
        };
        tokio::select! {
            () = shutdown.cancelled() => return,
            () = changed => {}
            () = tokio::time::sleep(wait) => {}
        }
    }
}

/// Records, for each pod that has just started, how long it takes until policies allow its traffic as a peer.
fn note_delays(pods: &AttachedPods, newcomers: &Newcomers, met: &MetDelays) {
    for pod in pods.all() {
        if let Some(delay) = newcomers.drawn_delay(pod.address) {
            met.note(&pod.namespace, &pod.name, Delay::new(DelayKind::PolicyAdmission, &pod.name, delay));
        }
    }
}

/// The input of the compiler, which is updated incrementally. Most changes of a pod do not affect it, and are handled
/// without looking at the other pods.
#[derive(Default)]
struct CompilerInput {
    cluster: Cluster,
    pods: AttachedPods,
    /// The version of the set of attached pods that `pods` reflects.
    membership: Option<u64>,
}

impl CompilerInput {
    /// Updates the input from these changes, which `store` already contains. Returns whether the rules may be affected.
    fn apply_changes(&mut self, changes: &[Change], store: &Store) -> bool {
        let differs = |change: &Change, pointer: &str| {
            let [before, after] =
                [&change.before, &change.after].map(|object| object.as_deref().map(|object| object.pointer(pointer)));
            before != after
        };
        let any = |resource: GroupResource, pointer: &str| {
            changes.iter().any(|change| change.resource == resource && differs(change, pointer))
        };
        let policies = any(NETWORK_POLICIES, "/spec");
        let namespaces = any(NAMESPACES, "/metadata/labels");
        if policies {
            self.cluster.policies =
                store.list(&NETWORK_POLICIES, None).into_iter().map(|policy| Policy::from_object(&policy)).collect();
        }
        if namespaces {
            let labels =
                store.list(&NAMESPACES, None).into_iter().map(|ns| (object::name(&ns).to_owned(), object::labels(&ns)));
            self.cluster.namespaces = labels.collect();
        }
        let mut pods = false;
        for change in changes.iter().filter(|change| change.resource == PODS) {
            pods |= self.pods.apply_change(change);
        }
        policies || namespaces || pods
    }
}

/// The DNS server as the pod that policies see.
fn dns() -> Arc<Pod> {
    let port = |name: &str, protocol| NamedPort { name: name.to_owned(), protocol, number: DNS_PORT };
    Arc::new(Pod {
        namespace: "kube-system".into(),
        name: "kube-dns".into(),
        labels: BTreeMap::from([("k8s-app".into(), "kube-dns".into())]),
        address: DNS_SERVER,
        node: None,
        ports: vec![port("dns", Protocol::Udp), port("dns-tcp", Protocol::Tcp)],
    })
}

/// Tracks which pods the loaded rules cover.
#[derive(Default)]
pub(crate) struct Coverage {
    /// The version of the set of attached pods; each change increments it.
    membership: watch::Sender<u64>,
    rules: watch::Sender<InForce>,
}

#[derive(Clone, Copy, Default)]
struct InForce {
    /// Set once the task that updates the rules has stopped.
    ended: bool,
    membership: u64,
}

impl Coverage {
    /// Marks the rules as outdated because pods were attached or detached. Returns the new version.
    pub fn invalidate(&self) -> u64 {
        let mut now = 0;
        self.membership.send_modify(|count| {
            *count += 1;
            now = *count;
        });
        now
    }

    /// Waits until the loaded rules cover all current pods. If the task that updates the rules has not started yet,
    /// this waits for it. If that task has stopped, this returns at once.
    pub async fn await_current(&self) -> Result<()> {
        let wanted = self.invalidate();
        let mut rules = self.rules.subscribe();
        let covered = rules.wait_for(|rules| rules.ended || rules.membership >= wanted);
        match timeout(COVERED_WITHIN, covered).await {
            Ok(_) => Ok(()),
            Err(late) => Err(std::io::Error::from(late)).doing(|| "apply network policies to a pod"),
        }
    }

    fn covered(&self, membership: u64) {
        self.rules.send_modify(|rules| rules.membership = membership);
    }

    /// Marks the rules as enforced until the guard is dropped.
    fn enforce(&self) -> Enforcing<'_> {
        self.rules.send_modify(|rules| rules.ended = false);
        Enforcing(self)
    }
}

struct Enforcing<'a>(&'a Coverage);

impl Drop for Enforcing<'_> {
    fn drop(&mut self) {
        self.0.rules.send_modify(|rules| rules.ended = true);
    }
}
