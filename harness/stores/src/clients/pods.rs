//! The Kubernetes objects of a client: a namespace, a pod, and NetworkPolicies that admit it.

use super::client::Client;
use super::environment::{TLS, environment};
use super::own;
use gauntlet_cluster::agent_pod::{self, AGENT_LABEL, CLIENT};
use gauntlet_cluster::ownership;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_manifests::selector::selects;
use gauntlet_model::contract::OverlayContract;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::hash::{BuildHasher, RandomState};
use std::sync::LazyLock;

pub const CONTROL_PORT: u16 = 7070;

/// The name of the Secret that holds the credentials of a store client or records client, as environment variables.
const CREDENTIALS: &str = "credentials";

/// Moves a client's objects into a dedicated namespace, adds the Namespace to `objects`, and returns its name. The
/// system's namespace is not used, since its quotas and defaults would apply to the client's pod. The namespace's name
/// contains a hash of the objects, so a running client is reused unless one of its Secrets has changed.
pub fn add_namespace(run: &str, client: &Client<'_>, objects: &mut Vec<Value>) -> String {
    // The hash is keyed randomly, so that the name reveals nothing about the Secrets.
    static KEY: LazyLock<RandomState> = LazyLock::new(RandomState::new);
    let digest = KEY.hash_one(json!(objects).to_string()) as u32;
    let name = ownership::name(run, &format!("{}-{digest:08x}", client.subcommand()));
    for object in objects.iter_mut() {
        object["metadata"]["namespace"] = json!(name);
    }
    let metadata = json!({"name": name, "labels": {AGENT_LABEL: "clients"}});
    objects.insert(0, json!({"apiVersion": "v1", "kind": "Namespace", "metadata": metadata}));
    name
}

pub fn credentials(variables: Value) -> Value {
    json!({"apiVersion": "v1", "kind": "Secret", "stringData": variables, "metadata": {"name": CREDENTIALS}})
}

pub fn name(client: &Client<'_>) -> String {
    format!("gauntlet-{}", client.name())
}

/// The command that starts the agent in the pod of a client.
pub fn agent(client: &Client<'_>) -> &'static [&'static str] {
    if matches!(client, Client::Own(_)) { own::AGENT } else { &["/gauntlet", "agent"] }
}

/// The pod of one client. `image` is the agent's image. If `node` is given, the pod runs on that node, which is
/// reserved for Gauntlet's own pods.
pub fn pod(deployment: OverlayContract<'_>, client: &Client<'_>, image: &str, node: Option<&str>) -> Value {
    let mut spec = match client {
        Client::Own(client) => own::spec(deployment, client, image),
        _ => spec(deployment, client, image),
    };
    spec["automountServiceAccountToken"] = false.into();
    spec["terminationGracePeriodSeconds"] = 1.into();
    let container = &mut spec["containers"][0];
    container["ports"] = json!([{"name": "control", "containerPort": CONTROL_PORT}]);
    container["startupProbe"] =
        json!({"tcpSocket": {"port": CONTROL_PORT}, "periodSeconds": 1, "failureThreshold": 90});
    if let Some(node) = node {
        spec["affinity"] = agent_pod::on_node(node);
        spec["tolerations"] = json!([{"operator": "Exists", "effect": "NoSchedule"}]);
    }
    json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": name(client), "labels": {AGENT_LABEL: CLIENT}},
        "spec": spec,
    })
}

/// The spec of a client that the agent itself implements.
fn spec(deployment: OverlayContract<'_>, client: &Client<'_>, image: &str) -> Value {
    let mut volumes = vec![json!({"name": "history", "emptyDir": {}}), json!({"name": "tmp", "emptyDir": {}})];
    let mut mounts =
        vec![json!({"name": "history", "mountPath": "/history"}), json!({"name": "tmp", "mountPath": "/tmp"})];
    if let Some(secret) = client.store().and_then(|store| store.client_tls.as_ref()) {
        let secret = client.secret(deployment, &secret.value).copy_name();
        volumes.push(json!({"name": "tls", "secret": {"secretName": secret, "defaultMode": 0o440}}));
        mounts.push(json!({"name": "tls", "mountPath": TLS, "readOnly": true}));
    }
    let mut container = agent_pod::container("agent", image);
    container["args"] = json!(["client", client.subcommand()]);
    container["env"] = environment(deployment, client).into();
    if client.store().is_some() || matches!(client, Client::Records(_)) {
        container["envFrom"] = json!([{"secretRef": {"name": CREDENTIALS}}]);
    }
    container["resources"] =
        json!({"requests": {"cpu": "50m", "memory": "32Mi"}, "limits": {"cpu": "500m", "memory": "256Mi"}});
    if let Client::Services | Client::Records(_) = client {
        // No CPU limit: this client sends at a steady rate, and throttling would distort its measurements.
        container["resources"] = json!({"requests": {"cpu": "100m", "memory": "32Mi"}, "limits": {"memory": "256Mi"}});
    }
    container["volumeMounts"] = mounts.into();
    json!({"securityContext": agent_pod::security(), "containers": [container], "volumes": volumes})
}

/// Builds NetworkPolicies that let the clients reach their targets, but only for workloads whose ingress the contract
/// restricts. For any other workload, a new policy would block all other traffic.
pub fn policies(deployment: OverlayContract<'_>, clients: &[Client<'_>]) -> Vec<Value> {
    let restricted = deployment.contract.network.iter().flat_map(|network| &network.restricted_ingress);
    let restricted: Vec<&str> = restricted.map(|name| name.as_str()).collect();
    let targets = clients.iter().filter_map(Client::workload).filter(|name| restricted.contains(name));
    let targets = targets.filter_map(|name| deployment.workload(name));
    targets.map(|target| ingress_policy(&target.name.value, &target.namespace.value, &target.labels)).collect()
}

/// NetworkPolicies that let the clients reach Services whose pods have restricted ingress. `existing` are all policies
/// of the cluster.
pub fn policies_of_services(endpoints: &[Endpoint], existing: &[Value]) -> Vec<Value> {
    let restricts = |policy: &Value, endpoint: &Endpoint| {
        let types = policy["spec"]["policyTypes"].as_array();
        policy["metadata"]["namespace"] == endpoint.namespace.as_str()
            && types.is_none_or(|types| types.iter().any(|kind| kind == "Ingress"))
            && selects(&policy["spec"]["podSelector"], &endpoint.labels)
    };
    // Gauntlet adds no policy for traffic from outside the cluster, since the deployment must admit that itself.
    let inside = endpoints.iter().filter(|endpoint| !endpoint.is_outside());
    let restricted = inside.filter(|endpoint| existing.iter().any(|policy| restricts(policy, endpoint)));
    // A Service may have several endpoints.
    let restricted: BTreeMap<_, _> =
        restricted.map(|endpoint| ((&endpoint.namespace, &endpoint.service), &endpoint.labels)).collect();
    restricted.into_iter().map(|((namespace, service), labels)| ingress_policy(service, namespace, labels)).collect()
}

/// A NetworkPolicy that admits Gauntlet's clients to the pods with these `labels`.
fn ingress_policy(name: &str, namespace: &str, labels: &BTreeMap<String, String>) -> Value {
    json!({
        "apiVersion": "networking.k8s.io/v1",
        "kind": "NetworkPolicy",
        "metadata": {
            "name": format!("gauntlet-clients-{name}"),
            "namespace": namespace,
            "labels": {AGENT_LABEL: "clients"},
        },
        "spec": {
            "podSelector": {"matchLabels": labels},
            "policyTypes": ["Ingress"],
            "ingress": [{
                "from": [{
                    "namespaceSelector": {"matchLabels": {AGENT_LABEL: "clients"}},
                    "podSelector": {"matchLabels": {AGENT_LABEL: CLIENT}},
                }],
            }],
        },
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::clients::client::SecretRef;

    fn contract() -> gauntlet_model::Contract {
        crate::systems::load("cordum").unwrap().contract
    }

    #[test]
    fn a_client_is_started_again_only_if_its_objects_have_changed() {
        let namespace =
            |password: &str| add_namespace("run", &Client::Services, &mut vec![credentials(json!({"KEY": password}))]);
        assert_eq!(namespace("old"), namespace("old"));
        assert_ne!(namespace("old"), namespace("new"));
    }

    #[test]
    fn client_gets_secrets_by_reference_and_runs_on_the_reserved_node() {
        let contract = contract();
        let deployment = contract.for_overlay(None).unwrap();
        let redis = Client::for_data(deployment)[0];
        let pod = pod(deployment, &redis, "agent", Some("quiet"));
        let variables = pod["spec"]["containers"][0]["env"].as_array().unwrap();
        let password = variables.iter().find(|v| v["name"] == "REDIS_PASSWORD").unwrap();
        assert_eq!(password["valueFrom"]["secretKeyRef"]["name"], "cordum-cordum-redis-secret");
        assert_eq!(pod["spec"]["affinity"], agent_pod::on_node("quiet"));
        assert_eq!(pod["spec"]["securityContext"], agent_pod::security());
        let copies: Vec<String> = redis.secrets(deployment).iter().map(SecretRef::copy_name).collect();
        assert_eq!(copies, ["cordum-cordum-client-tls", "cordum-cordum-redis-secret"]);
    }

    #[test]
    fn service_clients_are_admitted_where_ingress_is_restricted() {
        let endpoint = |name: &str| Endpoint {
            name: name.to_owned(),
            service: name.to_owned(),
            namespace: "shop".to_owned(),
            url: format!("http://{name}.shop.svc"),
            labels: [("app".to_owned(), name.to_owned())].into(),
            ..Endpoint::default()
        };
        let outside = Endpoint { url: "http://shop.example".to_owned(), ..endpoint("db") };
        let policy = |selector: Value, types: &str| {
            json!({
                "metadata": {"namespace": "shop"},
                "spec": {"podSelector": selector, "policyTypes": [types]},
            })
        };
        let pod = Endpoint { url: "tcp://10.244.1.2:5432".to_owned(), ..endpoint("db") };
        let endpoints = [endpoint("web"), pod, endpoint("db"), outside];
        let count = |policies: &[Value]| policies_of_services(&endpoints, policies).len();
        assert_eq!(count(&[policy(json!({"matchLabels": {"app": "db"}}), "Ingress")]), 1);
        assert_eq!(count(&[policy(json!({}), "Ingress")]), 2);
        assert_eq!(count(&[policy(json!({}), "Egress")]), 0);
    }

    #[test]
    fn policies_are_made_only_where_access_is_restricted_already() {
        let contract = contract();
        let deployment = contract.for_overlay(None).unwrap();
        let names: Vec<String> = policies(deployment, &Client::for_data(deployment))
            .iter()
            .filter_map(|policy| policy["metadata"]["name"].as_str().map(str::to_owned))
            .collect();
        assert_eq!(names, ["gauntlet-clients-cordum-redis", "gauntlet-clients-cordum-nats"]);
    }
}
