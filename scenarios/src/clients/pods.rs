//! The Kubernetes objects of a fleet: a namespace, pods, and NetworkPolicies that admit them.

use super::client::{Client, Placement};
use super::environment::{TLS, environment};
use gauntlet_cluster::agent_pod::{self, AGENT_LABEL, CLIENT};
use gauntlet_core::contract::Deployment;
use gauntlet_core::manifests::endpoint::Endpoint;
use gauntlet_core::manifests::selector::selects;
use serde_json::{Value, json};
use std::collections::BTreeMap;

pub(super) const CONTROL_PORT: u16 = 7070;

/// The fleet's own namespace. In the system's namespace its pods would be subject to quotas and defaults.
pub fn namespace(placement: &Placement) -> Value {
    let name = placement.namespace();
    json!({"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": name, "labels": {AGENT_LABEL: "clients"}}})
}

/// The Secret with the variables with which the client of an inferred store or of records logs in.
pub fn login(client: &Client<'_>, placement: &Placement, variables: Value) -> Value {
    json!({"apiVersion": "v1", "kind": "Secret", "stringData": variables,
        "metadata": {"name": login_name(client), "namespace": placement.namespace()}})
}

fn login_name(client: &Client<'_>) -> String {
    format!("login-{}", client.name())
}

/// The pod of one client.
pub fn pod(deployment: Deployment<'_>, client: &Client<'_>, placement: &Placement) -> Value {
    let name = placement.pod_name(client);
    let mut volumes = vec![json!({"name": "history", "emptyDir": {}}), json!({"name": "tmp", "emptyDir": {}})];
    let mut mounts =
        vec![json!({"name": "history", "mountPath": "/history"}), json!({"name": "tmp", "mountPath": "/tmp"})];
    if let Some(secret) = client.store().and_then(|store| store.client_tls.as_ref()) {
        let secret = client.secret(deployment, &secret.value).copy_name();
        volumes.push(json!({"name": "tls", "secret": {"secretName": secret, "defaultMode": 0o440}}));
        mounts.push(json!({"name": "tls", "mountPath": TLS, "readOnly": true}));
    }
    let mut container = agent_pod::container("agent", &placement.image);
    container["args"] = json!(["client", client.subcommand()]);
    container["env"] = environment(deployment, client, placement).into();
    if client.store().is_some_and(|store| store.is_inferred()) || matches!(client, Client::Records(_)) {
        container["envFrom"] = json!([{"secretRef": {"name": login_name(client)}}]);
    }
    container["resources"] =
        json!({"requests": {"cpu": "50m", "memory": "32Mi"}, "limits": {"cpu": "500m", "memory": "256Mi"}});
    if let Client::Services(_) | Client::Records(_) = client {
        // No CPU limit: this client sends at a steady rate, and throttling would distort its measurements.
        container["resources"] = json!({"requests": {"cpu": "100m", "memory": "32Mi"}, "limits": {"memory": "256Mi"}});
    }
    container["ports"] = json!([{"name": "control", "containerPort": CONTROL_PORT}]);
    container["readinessProbe"] = json!({"tcpSocket": {"port": CONTROL_PORT}, "periodSeconds": 1});
    container["volumeMounts"] = mounts.into();
    let mut spec = json!({
        "automountServiceAccountToken": false,
        "terminationGracePeriodSeconds": 1,
        "securityContext": agent_pod::security(),
        "containers": [container],
        "volumes": volumes,
    });
    if let Some(node) = &placement.node {
        spec["affinity"] = agent_pod::on_node(node);
        spec["tolerations"] = json!([{"operator": "Exists", "effect": "NoSchedule"}]);
    }
    json!({
        "apiVersion": "v1", "kind": "Pod",
        "metadata": {"name": name, "namespace": placement.namespace(), "labels": {AGENT_LABEL: CLIENT}},
        "spec": spec,
    })
}

/// NetworkPolicies that let the clients reach their targets. Only for workloads whose ingress the contract restricts:
/// elsewhere a policy would block all other traffic.
pub fn policies(deployment: Deployment<'_>, clients: &[Client<'_>]) -> Vec<Value> {
    let restricted = deployment.contract.network.iter().flat_map(|network| &network.restricted_ingress);
    let restricted: Vec<&str> = restricted.map(|name| name.as_str()).collect();
    let targets = clients.iter().filter_map(Client::workload).filter(|name| restricted.contains(name));
    let targets = targets.filter_map(|name| deployment.workload(name));
    targets.map(|target| let_in(&target.name.value, &target.namespace.value, &target.labels)).collect()
}

/// NetworkPolicies that let the clients reach Services whose pods have restricted ingress. `existing` are all policies
/// of the cluster.
pub fn policies_of_services(endpoints: &[Endpoint], existing: &[Value]) -> Vec<Value> {
    let restricts = |policy: &Value, endpoint: &Endpoint| {
        let labels = endpoint.labels.iter().map(|(key, value)| (key.as_str(), value.as_str())).collect();
        let types = policy["spec"]["policyTypes"].as_array();
        policy["metadata"]["namespace"] == endpoint.namespace.as_str()
            && types.is_none_or(|types| types.iter().any(|kind| kind == "Ingress"))
            && selects(&policy["spec"]["podSelector"], &labels)
    };
    // The deployment itself must admit traffic from outside.
    let inside = endpoints.iter().filter(|endpoint| !endpoint.is_outside());
    let restricted = inside.filter(|endpoint| existing.iter().any(|policy| restricts(policy, endpoint)));
    // A Service may have several endpoints.
    let restricted: BTreeMap<_, _> = restricted.map(|it| ((&it.namespace, &it.service), &it.labels)).collect();
    restricted.into_iter().map(|((namespace, service), labels)| let_in(service, namespace, labels)).collect()
}

fn let_in(name: &str, namespace: &str, labels: &BTreeMap<String, String>) -> Value {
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
    use crate::clients::client::{Load, SecretRef};
    use gauntlet_core::Seed;
    use std::collections::BTreeSet;

    fn contract() -> gauntlet_core::Contract {
        crate::systems::load("cordum").unwrap().contract
    }

    fn placement() -> Placement {
        let load = Load::every_ms(20);
        Placement {
            run: "20260101-000000-4f78".into(),
            fleet: "fault".into(),
            node: Some("quiet".into()),
            image: "agent".into(),
            load,
            seed: Seed(1),
            settled_within: None,
            addresses: BTreeMap::new(),
            tokens: Default::default(),
        }
    }

    #[test]
    fn pinned_client_has_one_endpoint_and_no_consumer() {
        let contract = contract();
        let deployment = contract.deployment(None).unwrap();
        let pinned = Client::pinned(deployment);
        let names: Vec<&str> = pinned.iter().map(Client::name).collect();
        assert_eq!(names, ["cordum-nats-0", "cordum-nats-1", "cordum-nats-2"]);
        let placement = Placement { load: Load { consume: true, pinned: true, ..placement().load }, ..placement() };
        let variables = environment(deployment, &pinned[1], &placement);
        let value = |name: &str| variables.iter().find(|v| v["name"] == name).unwrap()["value"].clone();
        assert_eq!(value("NATS_URL"), "tls://cordum-nats-1.cordum-nats.cordum.svc:4222");
        assert!(value("GAUNTLET_CLIENT_CONFIG").as_str().unwrap().contains(r#""consumer":null"#));
    }

    #[test]
    fn the_seed_decides_which_server_a_client_knows_first() {
        let contract = contract();
        let deployment = contract.deployment(None).unwrap();
        let nats = Client::all(deployment)[1];
        let servers = |seed: u64| {
            let variables = environment(deployment, &nats, &Placement { seed: Seed(seed), ..placement() });
            let url = variables.iter().find(|v| v["name"] == "NATS_URL").unwrap()["value"].as_str().unwrap().to_owned();
            url.split(',').map(str::to_owned).collect::<Vec<String>>()
        };
        assert_eq!(servers(7), servers(7));
        let first: BTreeSet<String> = (0..20).map(|seed| servers(seed).remove(0)).collect();
        assert_eq!(first.len(), 3, "{first:?}");
    }

    #[test]
    fn client_gets_secrets_by_reference_and_runs_on_the_reserved_node() {
        let contract = contract();
        let deployment = contract.deployment(None).unwrap();
        let redis = Client::all(deployment)[0];
        let pod = pod(deployment, &redis, &placement());
        let variables = pod["spec"]["containers"][0]["env"].as_array().unwrap();
        let password = variables.iter().find(|v| v["name"] == "REDIS_PASSWORD").unwrap();
        assert_eq!(password["valueFrom"]["secretKeyRef"]["name"], "cordum-cordum-redis-secret");
        assert_eq!(pod["spec"]["affinity"], agent_pod::on_node("quiet"));
        assert_eq!(pod["spec"]["securityContext"], agent_pod::security());
        assert_eq!(pod["metadata"]["namespace"], "gauntlet-4f78-fault");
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
        let deployment = contract.deployment(None).unwrap();
        let names: Vec<String> = policies(deployment, &Client::all(deployment))
            .iter()
            .filter_map(|policy| policy["metadata"]["name"].as_str().map(str::to_owned))
            .collect();
        assert_eq!(names, ["gauntlet-clients-cordum-redis", "gauntlet-clients-cordum-nats"]);
    }
}
