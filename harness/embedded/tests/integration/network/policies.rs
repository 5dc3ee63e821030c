//! Compares the enforcement of NetworkPolicies with a naive reference implementation, and tests how soon policies take
//! effect.

use std::net::{Ipv4Addr, SocketAddr};
use std::sync::Arc;
use std::time::{Duration, Instant};

use embedded_apimachinery::resource::{NAMESPACES, NETWORK_POLICIES, SERVICES};
use embedded_network::address::{CONTROL_PLANE, DNS_SERVER, DNS_SERVICE, METADATA, OUTSIDE};
use embedded_network::{Delays, PodAttachment};
use proptest::strategy::{Strategy, ValueTree};
use proptest::test_runner::TestRunner;
use serde_json::{Value, json};
use tokio::task::JoinSet;

use super::cluster::{Cluster, network_test, node};
use super::probe::{Connection, ProbeResult, serve, tcp, udp};
use super::support::{World, naive, random};

/// Timeouts: long for allowed connections, since the machine may be busy, and short for denied ones.
const ALLOWED: Duration = Duration::from_secs(10);
const DENIED: Duration = Duration::from_millis(400);

const WORLDS: usize = 8;

fn policy(name: &str, spec: Value) -> Value {
    json!({"metadata": {"namespace": "ns", "name": name}, "spec": spec})
}

impl Cluster {
    fn restrict(&self, policy: Value) {
        let namespace = policy["metadata"]["namespace"].as_str().unwrap().to_owned();
        self.make(&NETWORK_POLICIES, &namespace, policy);
    }

    fn lift(&self, namespace: &str, name: &str) {
        self.store.remove(&NETWORK_POLICIES, &embedded_apimachinery::ObjectKey::new(namespace, name));
    }

    /// Waits until all current policies are enforced. It does so by attaching a pod, since all current policies apply
    /// to a pod once it is attached.
    async fn settled(&self, pod: &str) {
        self.attach(pod, node(2)).await.unwrap();
    }
}

/// One probe: source, destination and expected result.
struct Cell {
    from: PodAttachment,
    to: SocketAddr,
    protocol: &'static str,
    allowed: bool,
}

impl Cell {
    /// Runs the probe; describes the mismatch, if any.
    async fn check(self) -> Option<String> {
        let within = if self.allowed { ALLOWED } else { DENIED };
        let seen = match self.protocol {
            "TCP" => tcp(&self.from, self.to, within).await,
            _ => udp(&self.from, self.to, within).await,
        };
        // Some ports have no listener: a refusal shows that the packet arrived.
        let passed = seen != ProbeResult::Timeout;
        let text =
            || format!("{} to {} {}: {seen:?}, allowed: {}", self.from.address, self.to, self.protocol, self.allowed);
        (passed != self.allowed).then(text)
    }
}

fn cells(world: &World, pods: &[PodAttachment]) -> Vec<Cell> {
    let mut cells = Vec::new();
    let others = [(OUTSIDE, 80), (METADATA, 80), (CONTROL_PLANE, 443)];
    for from in pods {
        let targets = pods
            .iter()
            .flat_map(|pod| [("TCP", 80), ("TCP", 81), ("TCP", 8080), ("UDP", 53)].map(|(p, n)| (pod.address, p, n)));
        let others = others.map(|(address, port)| (address, "TCP", port));
        for (address, protocol, port) in targets.chain(others).filter(|(address, ..)| *address != from.address) {
            let allowed = naive::allows(world, from.address, address, protocol, port);
            cells.push(Cell { from: from.clone(), to: (address, port).into(), protocol, allowed });
        }
    }
    cells
}

async fn connections_match_a_naive_reading_of_random_policies(cluster: &Cluster) {
    let mut runner = TestRunner::deterministic();
    let mut open = 0;
    let mut shut = 0;
    for round in 0..WORLDS {
        let mut world = random::world().new_tree(&mut runner).unwrap().current();
        for (name, labels) in &world.namespaces {
            if cluster.store.get(&NAMESPACES, "", name).is_none() {
                cluster.make(&NAMESPACES, "", json!({"metadata": {"name": name, "labels": labels}}));
            }
        }
        let mut pods = Vec::new();
        for pod in &mut world.pods {
            pod.name = format!("{}-{round}", pod.name);
            let attached = cluster.attach_as(pod.object(), node(pod.node)).await.unwrap();
            serve(&attached, &[80, 8080], &[53]).await;
            pod.address = attached.address;
            pods.push(attached);
        }
        for policy in &world.policies {
            cluster.restrict(policy.clone());
        }
        cluster.settled(&format!("last-{round}")).await;
        let mut probes: JoinSet<Option<String>> = JoinSet::new();
        for cell in cells(&world, &pods) {
            *if cell.allowed { &mut open } else { &mut shut } += 1;
            probes.spawn(cell.check());
        }
        let wrong: Vec<String> = probes.join_all().await.into_iter().flatten().collect();
        assert!(wrong.is_empty(), "{wrong:#?}\n{world:#?}");
        for policy in &world.policies {
            let text = |key: &str| policy["metadata"][key].as_str().unwrap();
            cluster.lift(text("namespace"), text("name"));
        }
        for pod in &world.pods {
            cluster.network.detach(&pod.name).await.unwrap();
        }
    }
    // Both outcomes must be covered.
    assert!(open > 100 && shut > 50, "{open} open, {shut} shut");
}

async fn a_pod_that_starts_is_never_briefly_open(cluster: &Cluster) {
    let client = cluster.attach("client", node(1)).await.unwrap();
    cluster
        .restrict(policy("deny", json!({"podSelector": {"matchLabels": {"app": "db"}}, "policyTypes": ["Ingress"]})));
    for n in 2..6 {
        let uid = format!("db-{n}");
        let labels = json!({"app": "db"});
        let pod = json!({"metadata": {"namespace": "ns", "name": uid, "uid": uid, "labels": labels}});
        // The client starts connecting before the pod exists, and keeps trying until after the pod has begun to listen.
        let to = SocketAddr::from((Ipv4Addr::new(10, 244, 2, n), 80));
        let knock = tokio::spawn({
            let client = client.clone();
            async move {
                let until = Instant::now() + DENIED;
                while Instant::now() < until {
                    let namespace = embedded_network::netns::NetNs::open(&client.netns).unwrap();
                    let short = tokio::time::timeout(Duration::from_millis(20), namespace.connect(to));
                    // Other errors are expected, since there is no route until the pod exists. Any answer from the pod,
                    // even a refusal, means that the policy was not enforced.
                    match short.await {
                        Ok(Ok(_)) => return Err("it is open"),
                        Ok(Err(error)) if error.source.kind() == std::io::ErrorKind::ConnectionRefused => {
                            return Err("it refuses, so it was reached");
                        }
                        _ => {}
                    }
                }
                Ok(())
            }
        });
        let attached = cluster.attach_as(pod, node(2)).await.unwrap();
        assert_eq!(SocketAddr::from((attached.address, 80)), to);
        serve(&attached, &[80], &[]).await;
        assert_eq!(knock.await.unwrap(), Ok(()));
    }
    cluster.lift("ns", "deny");
    assert_eq!(tcp(&client, (Ipv4Addr::new(10, 244, 2, 2), 80).into(), ALLOWED).await, ProbeResult::Open);
}

/// Sends datagrams until one is answered or, if `answered` is false, until one goes unanswered.
async fn until_answered(from: &PodAttachment, to: SocketAddr, answered: bool) {
    let start = Instant::now();
    while (udp(from, to, Duration::from_millis(20)).await == ProbeResult::Open) != answered {
        assert!(start.elapsed() < ALLOWED, "still not answered={answered}");
    }
}

async fn changes_of_policies_and_labels_take_effect(cluster: &Cluster) {
    let client = cluster.attach("client", node(1)).await.unwrap();
    let server = cluster.attach("server", node(2)).await.unwrap();
    serve(&server, &[], &[53]).await;
    let to = SocketAddr::from((server.address, 53));
    cluster.restrict(policy("deny", json!({"podSelector": {}, "policyTypes": ["Ingress"]})));
    until_answered(&client, to, false).await;
    let allow = json!({"podSelector": {}, "ingress": [{"from": [{"podSelector": {"matchLabels": {"in": "yes"}}}]}]});
    cluster.restrict(policy("allow", allow));
    let relabel = |labels: Value| {
        cluster
            .store
            .edit(&embedded_apimachinery::resource::PODS, "ns", "client", |pod| pod["metadata"]["labels"] = labels);
    };
    relabel(json!({"in": "yes"}));
    until_answered(&client, to, true).await;
    relabel(json!({}));
    until_answered(&client, to, false).await;
    cluster.lift("ns", "allow");
    cluster.lift("ns", "deny");
    until_answered(&client, to, true).await;
}

async fn a_policy_change_interrupts_established_connections(cluster: &Cluster) {
    let client = cluster.attach("client", node(1)).await.unwrap();
    let server = cluster.attach("server", node(2)).await.unwrap();
    serve(&server, &[80], &[]).await;
    // Policies allow only destination port 80, but replies pass anyway.
    let quiet = json!({"podSelector": {}, "policyTypes": ["Ingress", "Egress"],
        "ingress": [{"ports": [{"port": 80}]}], "egress": [{"ports": [{"port": 80}]}]});
    cluster.restrict(policy("web", quiet));
    cluster.settled("a").await;
    let mut established = Connection::open(&client, (server.address, 80).into()).await;
    assert!(established.works(ALLOWED).await);
    cluster.restrict(policy("deny", json!({"podSelector": {}})));
    cluster.lift("ns", "web");
    cluster.settled("b").await;
    assert!(!established.works(DENIED).await);
    // The node still reaches both.
    assert!(cluster.probe((server.address, 80).into()).await.is_ok());
}

#[tokio::main(flavor = "multi_thread", worker_threads = 2)]
async fn a_new_pod_is_refused_until_it_is_known_as_a_peer() {
    let delays = Delays { peer_delay: Duration::from_millis(100), ..Delays::default() };
    let cluster = Cluster::start_with(delays).await;
    let client = cluster.attach("client", node(1)).await.unwrap();
    let server = cluster.attach("server", node(2)).await.unwrap();
    serve(&server, &[80, 81], &[]).await;
    let web = json!({"podSelector": {}, "ingress": [{"from": [{"podSelector": {}}], "ports": [{"port": 80}]}]});
    cluster.restrict(policy("web", web));
    cluster.settled("last").await;
    // The client is refused until the API reports that one of its containers has started.
    assert_eq!(tcp(&client, (server.address, 80).into(), ALLOWED).await, ProbeResult::Refused);
    assert_eq!(tcp(&client, (server.address, 81).into(), DENIED).await, ProbeResult::Timeout);
    let running = json!({"containerStatuses": [{"state": {"running": {}}}]});
    cluster.store.edit(&embedded_apimachinery::resource::PODS, "ns", "client", |pod| pod["status"] = running);
    let started = Instant::now();
    while tcp(&client, (server.address, 80).into(), ALLOWED).await != ProbeResult::Open {
        assert!(started.elapsed() < ALLOWED, "it is still refused");
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
    assert_eq!(tcp(&client, (server.address, 81).into(), DENIED).await, ProbeResult::Timeout);
    cluster.stop().await;
}

async fn policies_see_the_pods_behind_services_and_dns_as_a_pod(cluster: &Cluster) {
    cluster.make(
        &NAMESPACES,
        "",
        json!({"metadata": {"name": "kube-system", "labels": {"kubernetes.io/metadata.name": "kube-system"}}}),
    );
    let client = cluster.attach("client", node(1)).await.unwrap();
    let server = cluster.attach("server", node(2)).await.unwrap();
    serve(&server, &[53], &[53]).await;
    let web = Ipv4Addr::new(10, 96, 0, 20);
    cluster.serve("web", web, &[server.address, client.address]);
    cluster.serve("dns", DNS_SERVICE, &[DNS_SERVER]);
    serve(&client, &[53], &[]).await;
    assert!(cluster.store.get(&SERVICES, "ns", "dns").is_some());
    let to_dns = json!({"namespaceSelector": {"matchLabels": {"kubernetes.io/metadata.name": "kube-system"}},
        "podSelector": {"matchLabels": {"k8s-app": "kube-dns"}}});
    let spec = |egress: Value| json!({"podSelector": {}, "policyTypes": ["Egress"], "egress": egress});
    cluster.restrict(policy(
        "egress",
        spec(json!([{"to": [to_dns], "ports": [{"port": 53}, {"port": 53, "protocol": "UDP"}]}])),
    ));
    cluster.settled("a").await;
    // Use TCP, where an accepted connection shows that the DNS server was reached.
    assert_eq!(tcp(&client, (DNS_SERVICE, 80).into(), ALLOWED).await, ProbeResult::Open);
    assert_eq!(tcp(&client, (server.address, 53).into(), DENIED).await, ProbeResult::Timeout);
    assert_eq!(tcp(&client, (OUTSIDE, 80).into(), DENIED).await, ProbeResult::Timeout);
    cluster.lift("ns", "egress");
    cluster.restrict(policy("egress", spec(json!([{"to": [{"ipBlock": {"cidr": "192.0.2.0/24"}}]}]))));
    cluster.settled("b").await;
    assert_eq!(tcp(&client, (DNS_SERVICE, 80).into(), DENIED).await, ProbeResult::Timeout);
    assert_eq!(tcp(&client, (OUTSIDE, 443).into(), ALLOWED).await, ProbeResult::Open);
    assert_eq!(udp(&client, (OUTSIDE, 53).into(), ALLOWED).await, ProbeResult::Open);
    assert_eq!(tcp(&client, (METADATA, 80).into(), DENIED).await, ProbeResult::Timeout);
    // The client is one of the Service's endpoints: it reaches itself regardless of policies, but cannot reach
    // `server`. The timeout is longer than `DENIED`, so that the connections to itself open even on a busy machine.
    let mut own = JoinSet::new();
    for _ in 0..40 {
        let client = Arc::new(client.clone());
        own.spawn(async move { tcp(&client, (web, 80).into(), DENIED * 5).await });
    }
    let seen = own.join_all().await;
    assert!(seen.contains(&ProbeResult::Open) && seen.contains(&ProbeResult::Timeout), "{seen:?}");
}

pub fn tests() -> Vec<live_test::Test> {
    let on_default_cluster = vec![
        network_test(connections_match_a_naive_reading_of_random_policies),
        network_test(a_pod_that_starts_is_never_briefly_open),
        network_test(changes_of_policies_and_labels_take_effect),
        network_test(a_policy_change_interrupts_established_connections),
        network_test(policies_see_the_pods_behind_services_and_dns_as_a_pod),
    ];
    let others = live_test::tests![a_new_pod_is_refused_until_it_is_known_as_a_peer];
    live_test::concat([on_default_cluster, others])
}
