//! The pods that Gauntlet creates as sources and destinations for `network.matrix`, the NetworkPolicy test.
//!
//! There are pods without labels, *look-alikes* (a workload's labels in another namespace) and *stub pods*.
//! [`ProbeIdentity`] describes each kind. A stub pod probes in place of other pods: those of a Job or CronJob, those
//! that reject the probe container, or those of a *peer* (pods outside the system, such as an ingress controller).
//!
//! A stub pod has the labels, namespace and service account of the pods that it stands for. It must not be taken for
//! one of them:
//! - It must not receive their traffic. Its readiness gate is never set, so no Service routes to it. If a Service with
//!   `publishNotReadyAddresses` would select it, the stub pod is not created.
//! - Their controller must not adopt it. Controllers adopt only pods without a controller, so the stub pod's owner
//!   reference names a ConfigMap of Gauntlet as its controller.

use super::plan::{OWN_PORT, Plan, ProbeIdentity};
use gauntlet_cluster::{agent_pod, ownership};
use gauntlet_manifests::pod_template::service_account;
use gauntlet_manifests::selector::{self, Labels};
use gauntlet_model::contract::OverlayContract;
use gauntlet_model::contract::network::Network;
use serde_json::{Value, json};
use std::collections::BTreeSet;

/// Name prefix of harness objects in namespaces that Gauntlet does not own.
pub const PREFIX: &str = "gauntlet-matrix-";

/// The names of the objects that this scenario creates. They contain part of the run's id, so that concurrent runs do
/// not collide, even when they create pods in the same namespace.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Names {
    /// The namespace that the run creates for the [`ProbeIdentity::Foreign`] pod, the look-alikes and the [`CANARIES`].
    pub namespace: String,
    prefix: String,
}

impl Names {
    pub fn for_run(run: &str) -> Self {
        Self {
            namespace: ownership::name(run, "network-matrix"),
            prefix: format!("{PREFIX}{}-", ownership::short(run)),
        }
    }

    /// The name of an object in a namespace that Gauntlet may not own.
    fn prefixed(&self, what: &str) -> String {
        format!("{}{what}", self.prefix)
    }

    /// The name of the ConfigMap that controls stub pods.
    pub fn owner(&self) -> String {
        self.prefixed("stubs")
    }
}

/// The agent container in harness pods.
pub const CONTAINER: &str = "agent";

/// Harness pods and containers exit after this many seconds, even if the run dies.
pub const LIVES_FOR: u64 = 900;

/// The names of the canary pods: a client and a server. The scenario denies their connection with a NetworkPolicy, to
/// prove that the cluster enforces policies.
pub const CANARIES: [&str; 2] = ["canary-asks", "canary-answers"];

/// The labels of the canary server.
pub fn canary_labels() -> Labels {
    [("gauntlet.test/canary".to_owned(), "answers".to_owned())].into()
}

/// A harness pod.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Party {
    pub who: ProbeIdentity,
    pub namespace: String,
    pub name: String,
    pub labels: Labels,
    pub listen: Vec<u16>,
}

/// The pods without labels and the look-alikes that a plan needs. Stub pods are built separately, since some of them
/// copy a pod or a pod template that must first be read from the cluster.
pub fn for_plan(deployment: OverlayContract<'_>, plan: &Plan, names: &Names) -> Vec<Party> {
    let harness_pod = |who: ProbeIdentity, namespace: &str, name: String| Party {
        who,
        namespace: namespace.to_owned(),
        name,
        labels: Labels::new(),
        listen: vec![OWN_PORT],
    };
    let mut parties = vec![harness_pod(ProbeIdentity::Foreign, &names.namespace, "foreign".to_owned())];
    for name in plan.look_alikes() {
        let ports = deployment.workload(name).into_iter().flat_map(|workload| &workload.ports);
        parties.push(Party {
            labels: deployment.workload(name).map(|workload| workload.labels.clone()).unwrap_or_default(),
            listen: ports.map(|port| port.port.value).collect(),
            ..harness_pod(ProbeIdentity::LookAlike(name.to_owned()), &names.namespace, format!("like-{name}"))
        });
    }
    for source in &plan.sources {
        if let ProbeIdentity::Stranger(namespace) = &source.who {
            parties.push(harness_pod(source.who.clone(), namespace, names.prefixed("stranger")));
        }
    }
    parties
}

/// Stub pods for peers, whose namespaces may already exist and contain other pods.
pub fn peers(network: &Network, plan: &Plan, names: &Names) -> Vec<StubPod> {
    let peer_names = plan.sources.iter().filter_map(|source| match &source.who {
        ProbeIdentity::Peer(name) => Some(name),
        _ => None,
    });
    let peers = peer_names.filter_map(|name| network.peers.iter().find(|peer| peer.name.value == *name));
    peers
        .map(|peer| StubPod {
            who: ProbeIdentity::Peer(peer.name.value.clone()),
            namespace: peer.namespace.clone(),
            name: names.prefixed(&peer.name.value),
            labels: peer.labels.clone(),
            account: None,
        })
        .collect()
}

/// The canaries, as pods.
pub fn canaries(image: &str, names: &Names) -> Vec<Value> {
    let [client, server] = CANARIES;
    let canary = |name, labels: Labels, listen: &[u16]| pod(image, &names.namespace, name, &labels, listen);
    vec![canary(client, Labels::new(), &[]), canary(server, canary_labels(), &[OWN_PORT])]
}

/// Namespaces that the harness pods need.
pub fn namespaces<'a>(parties: &'a [Party], peers: &'a [StubPod], names: &'a Names) -> BTreeSet<&'a str> {
    let party_namespaces = parties.iter().map(|party| party.namespace.as_str());
    party_namespaces.chain(peers.iter().map(|peer| peer.namespace.as_str())).chain([names.namespace.as_str()]).collect()
}

impl Party {
    pub fn pod(&self, image: &str) -> Value {
        pod(image, &self.namespace, &self.name, &self.labels, &self.listen)
    }
}

/// The identity of a stub pod.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct StubPod {
    pub who: ProbeIdentity,
    pub namespace: String,
    pub name: String,
    /// Labels of the pod template.
    pub labels: Labels,
    pub account: Option<String>,
}

impl StubPod {
    /// `template` is the pod template of the replaced pods, or one of those pods.
    pub fn new(who: ProbeIdentity, workload: &str, namespace: &str, template: &Value, names: &Names) -> Self {
        let labels = labels_of(&template["metadata"]["labels"]);
        Self {
            who,
            namespace: namespace.to_owned(),
            name: names.prefixed(&format!("stub-{workload}")),
            labels: labels.into_iter().filter(|(key, _)| !is_controller_label(key)).collect(),
            account: Some(service_account(&template["spec"])).filter(|name| *name != "default").map(str::to_owned),
        }
    }

    /// The stub pod, controlled by the harness ConfigMap with that name and uid.
    pub fn pod(&self, image: &str, (owner, uid): (&str, &str)) -> Value {
        let mut pod = pod(image, &self.namespace, &self.name, &self.labels, &[]);
        if let Some(account) = &self.account {
            pod["spec"]["serviceAccountName"] = account.as_str().into();
        }
        pod["metadata"]["ownerReferences"] = json!([{
            "apiVersion": "v1", "kind": "ConfigMap", "name": owner, "uid": uid, "controller": true,
        }]);
        pod["spec"]["readinessGates"] = json!([{"conditionType": "gauntlet.test/never"}]);
        pod
    }
}

/// Whether a label is one that controllers add to their pods.
fn is_controller_label(key: &str) -> bool {
    const CONTROLLER_LABELS: [&str; 6] = [
        "pod-template-hash",
        "controller-revision-hash",
        "controller-uid",
        "job-name",
        "statefulset.kubernetes.io/pod-name",
        "apps.kubernetes.io/pod-index",
    ];
    CONTROLLER_LABELS.contains(&key) || key.starts_with("batch.kubernetes.io/")
}

/// The ConfigMap that controls stub pods.
pub fn owner(name: &str, namespace: &str) -> Value {
    json!({"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, "namespace": namespace}})
}

/// Reads a map of labels. A null value, which Helm templates can produce, becomes an empty string, as in the API.
fn labels_of(map: &Value) -> Labels {
    let entries = map.as_object().into_iter().flatten();
    entries.map(|(key, value)| (key.clone(), value.as_str().unwrap_or_default().to_owned())).collect()
}

/// Whether a Service would send traffic to a stub pod with these labels. A stub pod is never ready, so the Service
/// must both select it and set `publishNotReadyAddresses`.
pub fn would_receive(service: &Value, labels: &Labels) -> bool {
    let selector = labels_of(&service["spec"]["selector"]);
    service["spec"]["publishNotReadyAddresses"] == true && !selector.is_empty() && selector::carries(labels, &selector)
}

/// An idle agent pod that listens on some ports.
pub fn pod(image: &str, namespace: &str, name: &str, labels: &Labels, listen: &[u16]) -> Value {
    let mut args = vec!["idle".to_owned(), format!("--seconds={LIVES_FOR}")];
    if !listen.is_empty() {
        let ports: Vec<String> = listen.iter().map(ToString::to_string).collect();
        args.push(format!("--listen={}", ports.join(",")));
    }
    let mut container = agent_pod::container(CONTAINER, image);
    container["args"] = args.into();
    container["resources"] =
        json!({"requests": {"cpu": "10m", "memory": "16Mi"}, "limits": {"cpu": "200m", "memory": "64Mi"}});
    let mut security = agent_pod::security();
    if let Some(sysctl) = agent_pod::sysctl_for(listen.iter().copied()) {
        security["sysctls"] = json!([sysctl]);
    }
    json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": name, "namespace": namespace, "labels": labels},
        "spec": {
            "automountServiceAccountToken": false,
            "restartPolicy": "Never",
            "terminationGracePeriodSeconds": 1,
            "securityContext": security,
            "containers": [container],
        },
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::network::plan::Additions;

    fn stub() -> StubPod {
        let labels = json!({"app": "backup", "batch.kubernetes.io/job-name": "b-1", "job-name": "b-1"});
        let template = json!({"metadata": {"labels": labels}, "spec": {"serviceAccountName": "shop"}});
        StubPod::new(
            ProbeIdentity::Jobs("backup".to_owned()),
            "backup",
            "shop",
            &template,
            &Names::for_run("20260101-000000-4f78"),
        )
    }

    #[test]
    fn stub_has_the_identity_but_no_traffic_and_is_not_adopted() {
        let pod = stub().pod("agent:1", ("stubs", "u-1"));
        assert_eq!(pod["metadata"]["labels"], json!({"app": "backup"}));
        assert_eq!(pod["spec"]["containers"][0]["image"], "agent:1");
        assert_eq!(pod["spec"]["serviceAccountName"], "shop");
        assert_eq!(pod["metadata"]["ownerReferences"][0]["controller"], true);
        assert_eq!(pod["spec"]["securityContext"], agent_pod::security());
        assert_eq!(pod["spec"]["readinessGates"][0]["conditionType"], "gauntlet.test/never");
    }

    #[test]
    fn a_prober_may_listen_on_a_low_port() {
        for (ports, expected) in [(&[8080, 443][..], true), (&[8080], false)] {
            let pod = pod("agent:1", "shop", "like-proxy", &Labels::new(), ports);
            assert_eq!(pod["spec"]["securityContext"]["sysctls"].is_array(), expected, "{ports:?}");
        }
    }

    #[test]
    fn only_a_service_with_not_ready_addresses_would_reach_a_stub() {
        let service = |publishes: bool, app: &str| {
            json!({
                "spec": {"publishNotReadyAddresses": publishes, "selector": {"app": app}},
            })
        };
        for (service, receives) in [
            (service(true, "backup"), true),
            (service(false, "backup"), false),
            (service(true, "other"), false),
            (json!({"spec": {"publishNotReadyAddresses": true}}), false),
        ] {
            assert_eq!(would_receive(&service, &stub().labels), receives, "{service}");
        }
    }

    /// The harness pods and the stub pods of peers that a run creates for the bundled matrix.
    fn planned(names: &Names) -> (Vec<Party>, Vec<StubPod>) {
        let contract = crate::systems::load("cordum").unwrap().contract;
        let deployment = contract.for_overlay(None).unwrap();
        let network = contract.network.as_ref().unwrap();
        let plan = Plan::new(deployment, network, &[], &Additions::default());
        (for_plan(deployment, &plan, names), peers(network, &plan, names))
    }

    #[test]
    fn look_alikes_listen_on_the_imitated_workloads_ports() {
        let names = Names::for_run("20260101-000000-4f78");
        let (parties, peers) = planned(&names);
        let redis = parties.iter().find(|party| party.name == "like-cordum-redis").unwrap();
        assert_eq!(redis.namespace, "gauntlet-4f78-network-matrix");
        assert_eq!(redis.listen, [6379, 16379, 9121]);
        assert_eq!(
            namespaces(&parties, &peers, &names).into_iter().collect::<Vec<_>>(),
            ["cordum", "gauntlet-4f78-network-matrix", "ingress-nginx", "monitoring"]
        );
    }
    #[test]
    fn two_runs_on_one_cluster_have_nothing_of_the_same_name() {
        let placed = |run: &str| -> BTreeSet<(String, String)> {
            let (parties, peers) = planned(&Names::for_run(run));
            let own = parties.into_iter().map(|party| (party.namespace, party.name));
            own.chain(peers.into_iter().map(|stub| (stub.namespace, stub.name))).collect()
        };
        assert!(placed("20260101-000000-4f78").is_disjoint(&placed("20260101-000000-a3b1")));
    }

    #[test]
    fn a_label_without_a_value_does_not_lose_the_others() {
        let expected = [("app", "web"), ("version", "")].map(|(key, value)| (key.to_owned(), value.to_owned()));
        assert_eq!(labels_of(&json!({"app": "web", "version": null})), Labels::from(expected));
    }
}
