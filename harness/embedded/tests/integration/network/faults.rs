//! Network faults between pods, with real traffic.

use std::net::{Ipv4Addr, SocketAddr};
use std::time::{Duration, Instant};

use embedded_apimachinery::resource::{NETWORK_POLICIES, PODS};
use embedded_network::PodAttachment;
use embedded_traffic::{Effect, Party, TrafficFault};

use super::cluster::{Cluster, network_test, node};
use super::probe::{Connection, ProbeResult, serve, tcp, udp, udp_socket};

const SOON: Duration = Duration::from_secs(10);
const NEVER: Duration = Duration::from_millis(400);

fn pod(name: &str) -> Party {
    Party::pod("ns", name)
}

fn partition(from: Party, to: Party) -> TrafficFault {
    TrafficFault { from: vec![from], to: vec![to], both_ways: true, ports: vec![], effect: Effect::Partition }
}

/// Attaches the pods `a` and `client` to node 1 and `b` to node 2, and starts echo servers in all three.
async fn three(cluster: &Cluster) -> [PodAttachment; 3] {
    let mut pods = Vec::new();
    for (name, on) in [("a", 1), ("b", 2), ("client", 1)] {
        let attached = cluster.attach(name, node(on)).await.unwrap();
        serve(&attached, &[80, 81], &[53]).await;
        pods.push(attached);
    }
    pods.try_into().unwrap()
}

async fn a_partition_affects_only_the_named_parties_until_it_is_healed(cluster: &Cluster) {
    let [a, b, client] = three(cluster).await;
    let at = |pod: &PodAttachment, port: u16| SocketAddr::from((pod.address, port));
    let mut established = Connection::open(&a, at(&b, 80)).await;
    assert!(established.works(SOON).await);
    cluster.network.disturb("one", partition(pod("a"), pod("b"))).await.unwrap();
    assert_eq!(cluster.network.counters("one").await.unwrap().dropped, 0);
    assert!(!established.works(NEVER).await, "an established connection still works");
    assert_eq!(tcp(&a, at(&b, 80), NEVER).await, ProbeResult::Timeout);
    assert_eq!(tcp(&b, at(&a, 80), NEVER).await, ProbeResult::Timeout);
    assert_eq!(udp(&a, at(&b, 53), NEVER).await, ProbeResult::Timeout);
    for target in [&a, &b] {
        assert_eq!(tcp(&client, at(target, 80), SOON).await, ProbeResult::Open);
        // Connect from the node, as the kubelet's probes do.
        assert!(cluster.probe(at(target, 80)).await.is_ok());
    }
    let counters = cluster.network.counters("one").await.unwrap();
    assert!(counters.dropped >= 3 && counters.seen == counters.dropped, "{counters:?}");
    cluster.network.restore("one").await.unwrap();
    cluster.network.restore("one").await.unwrap();
    assert_eq!(tcp(&a, at(&b, 80), SOON).await, ProbeResult::Open);
    assert!(established.works(SOON).await, "the retransmission did not arrive");
    assert!(cluster.network.counters("one").await.is_err());
}

async fn a_connection_that_a_service_sent_to_a_lost_pod_stays_with_it(cluster: &Cluster) {
    let [a, b, client] = three(cluster).await;
    for pod in [&a, &b] {
        serve(pod, &[53], &[]).await;
    }
    let service = Ipv4Addr::new(10, 96, 0, 20);
    let web = SocketAddr::from((service, 80));
    let until_open = async |from: &PodAttachment| {
        let begun = Instant::now();
        while tcp(from, web, NEVER).await != ProbeResult::Open {
            assert!(begun.elapsed() < SOON, "the Service has no reachable endpoint");
        }
    };
    cluster.serve("web", service, &[b.address]);
    // Wait from pod `a`, not from the client, so that the fault drops no packet of the client other than the SYN below.
    until_open(&a).await;
    cluster.network.disturb("lost", partition(pod("client"), pod("b"))).await.unwrap();
    let from = client.clone();
    let early = tokio::spawn(async move { tcp(&from, web, SOON * 6).await });
    let begun = Instant::now();
    while cluster.network.counters("lost").await.unwrap().dropped == 0 {
        assert!(begun.elapsed() < SOON, "no SYN was dropped");
    }
    cluster.set_endpoints("web", &[a.address]);
    until_open(&client).await;
    // The client retransmits its SYN within three seconds, so four seconds show whether it would reach `a` instead.
    assert!(tokio::time::timeout(Duration::from_secs(4), early).await.is_err(), "it went to another pod");
}

async fn a_partition_may_be_one_way_and_of_some_ports_only(cluster: &Cluster) {
    let [a, b, _] = three(cluster).await;
    let at = |pod: &PodAttachment, port: u16| SocketAddr::from((pod.address, port));
    let one_way = TrafficFault { both_ways: false, ports: vec![80], ..partition(pod("a"), pod("b")) };
    cluster.network.disturb("f", one_way).await.unwrap();
    assert_eq!(tcp(&a, at(&b, 80), NEVER).await, ProbeResult::Timeout);
    assert_eq!(tcp(&a, at(&b, 81), SOON).await, ProbeResult::Open);
    assert_eq!(tcp(&b, at(&a, 80), SOON).await, ProbeResult::Open);
    let both = TrafficFault { ports: vec![80], ..partition(pod("a"), pod("b")) };
    cluster.network.disturb("f", both).await.unwrap();
    assert_eq!(tcp(&a, at(&b, 80), NEVER).await, ProbeResult::Timeout);
    assert_eq!(tcp(&b, at(&a, 80), NEVER).await, ProbeResult::Timeout);
    assert_eq!(tcp(&b, at(&a, 81), SOON).await, ProbeResult::Open);
    // A one-way partition without ports drops everything from `a` to `b`, including replies. So `b` cannot open a TCP
    // connection to `a` either, although its datagrams arrive.
    let all = TrafficFault { both_ways: false, ..partition(pod("a"), pod("b")) };
    cluster.network.disturb("f", all).await.unwrap();
    assert_eq!(tcp(&b, at(&a, 81), NEVER).await, ProbeResult::Timeout);
}

async fn nodes_are_partitioned_with_their_pods_and_only_then_with_probes(cluster: &Cluster) {
    let [a, b, client] = three(cluster).await;
    let at = |pod: &PodAttachment| SocketAddr::from((pod.address, 80));
    let nodes = partition(Party::node("node-1"), Party::node("node-2"));
    cluster.network.disturb("nodes", nodes).await.unwrap();
    assert_eq!(tcp(&a, at(&b), NEVER).await, ProbeResult::Timeout);
    assert_eq!(tcp(&client, at(&a), SOON).await, ProbeResult::Open);
    for pod in [&a, &b] {
        assert!(cluster.probe(at(pod)).await.is_ok(), "the node's own probes are dropped");
    }
    cluster.network.restore("nodes").await.unwrap();
    // 0.0.0.0/0 does not include nodes.
    cluster.network.disturb("all", partition(pod("b"), Party::address("0.0.0.0/0"))).await.unwrap();
    assert_eq!(tcp(&a, at(&b), NEVER).await, ProbeResult::Timeout);
    assert!(cluster.probe(at(&b)).await.is_ok());
    cluster.network.disturb("all", partition(pod("b"), Party::node("node-2"))).await.unwrap();
    assert!(tokio::time::timeout(NEVER, cluster.probe(at(&b))).await.is_err(), "its node was named");
}

async fn a_partition_follows_a_pod_that_comes_back_with_another_address(cluster: &Cluster) {
    let [_, b, client] = three(cluster).await;
    cluster.network.disturb("f", partition(pod("a"), pod("b"))).await.unwrap();
    cluster.store.remove(&PODS, &embedded_apimachinery::ObjectKey::new("ns", "a"));
    cluster.network.detach("a").await.unwrap();
    let again = serde_json::json!({"metadata": {"namespace": "ns", "name": "a", "uid": "a2"}});
    let again = cluster.attach_as(again, node(1)).await.unwrap();
    serve(&again, &[80], &[]).await;
    assert_eq!(tcp(&again, (b.address, 80).into(), NEVER).await, ProbeResult::Timeout);
    assert_eq!(tcp(&client, (again.address, 80).into(), SOON).await, ProbeResult::Open);
    let unknown = cluster.network.disturb("g", partition(pod("missing"), pod("b"))).await.unwrap_err();
    assert!(unknown.to_string().contains("ns/missing is not on the network"), "{unknown}");
}

async fn loss_drops_its_share(cluster: &Cluster) {
    let [a, b, _] = three(cluster).await;
    let loss = TrafficFault { effect: Effect::Loss { percent: 30 }, both_ways: false, ..partition(pod("a"), pod("b")) };
    cluster.network.disturb("f", loss).await.unwrap();
    let socket = udp_socket(&a, 0).await;
    for _ in 0..2000 {
        socket.send_to(&[0; 1000], (b.address, 53)).await.unwrap();
    }
    let counters = cluster.network.counters("f").await.unwrap();
    let share = counters.dropped as f64 / counters.seen as f64;
    assert!(counters.seen >= 2000 && (0.2..0.4).contains(&share), "{counters:?}");
}

/// The echo latency of a connection: the shortest of three, since the machine may be busy.
async fn round_trip(connection: &mut Connection) -> Duration {
    let mut shortest = Duration::MAX;
    for _ in 0..3 {
        let start = Instant::now();
        assert!(connection.works(SOON).await);
        shortest = shortest.min(start.elapsed());
    }
    shortest
}

async fn a_delay_affects_only_the_named_parties_until_it_is_healed(cluster: &Cluster) {
    const LATE: Duration = Duration::from_millis(300);
    let [a, b, client] = three(cluster).await;
    let mut named = Connection::open(&a, (b.address, 80).into()).await;
    let mut other = Connection::open(&client, (b.address, 80).into()).await;
    let effect = Effect::Delay { ms: 300 };
    cluster.network.disturb("late", TrafficFault { effect, ..partition(pod("a"), pod("b")) }).await.unwrap();
    // Both ways: an echo is delayed twice, also on an established connection.
    let late = round_trip(&mut named).await;
    assert!(late >= LATE * 2 && late < LATE * 10, "{late:?}");
    let untouched = round_trip(&mut other).await;
    assert!(untouched < LATE, "{untouched:?}");
    let start = Instant::now();
    assert_eq!(tcp(&a, (b.address, 81).into(), SOON).await, ProbeResult::Open);
    assert!(start.elapsed() >= LATE * 2);
    assert_eq!(udp(&a, (b.address, 53).into(), SOON).await, ProbeResult::Open);
    let counters = cluster.network.counters("late").await.unwrap();
    assert!(counters.delayed > 0 && counters.dropped == 0, "{counters:?}");
    // One way: replies are not delayed.
    let one_way = TrafficFault { both_ways: false, effect, ..partition(pod("a"), pod("b")) };
    cluster.network.disturb("late", one_way).await.unwrap();
    let late = round_trip(&mut named).await;
    assert!(late >= LATE && late < LATE * 2, "{late:?}");
    cluster.network.restore("late").await.unwrap();
    cluster.network.restore("late").await.unwrap();
    let healed = round_trip(&mut named).await;
    assert!(healed < LATE, "{healed:?}");
}

async fn delayed_packets_are_filtered_like_others(cluster: &Cluster) {
    let [a, b, _] = three(cluster).await;
    let effect = Effect::Delay { ms: 50 };
    cluster.network.disturb("late", TrafficFault { effect, ..partition(pod("a"), pod("b")) }).await.unwrap();
    // A second fault must count each delayed packet only once.
    let all = TrafficFault { effect: Effect::Loss { percent: 1 }, ..partition(pod("a"), pod("b")) };
    cluster.network.disturb("counted", TrafficFault { both_ways: false, ports: vec![53], ..all }).await.unwrap();
    let socket = udp_socket(&a, 0).await;
    let mut answer = [0; 8];
    for _ in 0..10 {
        socket.send_to(b"x", (b.address, 53)).await.unwrap();
        let answered = tokio::time::timeout(SOON, socket.recv(&mut answer)).await;
        let counted = cluster.network.counters("counted").await.unwrap();
        assert!(matches!(answered, Ok(Ok(1))) || counted.dropped > 0, "{answered:?} after {counted:?}");
    }
    assert_eq!(cluster.network.counters("counted").await.unwrap().seen, 10);
    let service = std::net::Ipv4Addr::new(10, 96, 1, 1);
    cluster.serve("b", service, &[b.address]);
    let tcp_53 =
        embedded_network::netns::NetNs::open(&b.netns).unwrap().listen(([0, 0, 0, 0], 53).into()).await.unwrap();
    tokio::spawn(async move { while tcp_53.accept().await.is_ok() {} });
    // Also connect through a Service. Its rules are loaded a moment after it is created.
    while tcp(&a, (service, 80).into(), Duration::from_secs(1)).await != ProbeResult::Open {}
    cluster.network.disturb("partition", partition(pod("a"), pod("b"))).await.unwrap();
    assert_eq!(tcp(&a, (b.address, 80).into(), NEVER).await, ProbeResult::Timeout);
    cluster.network.restore("partition").await.unwrap();
    assert_eq!(tcp(&a, (b.address, 80).into(), SOON).await, ProbeResult::Open);
    let deny = serde_json::json!({"metadata": {"name": "deny", "namespace": "ns"},
        "spec": {"podSelector": {}, "policyTypes": ["Ingress"]}});
    cluster.make(&NETWORK_POLICIES, "ns", deny);
    // Policies follow the API a moment later.
    while tcp(&a, (b.address, 80).into(), NEVER).await != ProbeResult::Timeout {}
    cluster.network.restore("late").await.unwrap();
    assert_eq!(tcp(&a, (b.address, 80).into(), NEVER).await, ProbeResult::Timeout);
}

pub fn tests() -> Vec<live_test::Test> {
    vec![
        network_test(a_partition_affects_only_the_named_parties_until_it_is_healed),
        network_test(a_connection_that_a_service_sent_to_a_lost_pod_stays_with_it),
        network_test(a_partition_may_be_one_way_and_of_some_ports_only),
        network_test(nodes_are_partitioned_with_their_pods_and_only_then_with_probes),
        network_test(a_partition_follows_a_pod_that_comes_back_with_another_address),
        network_test(loss_drops_its_share),
        network_test(a_delay_affects_only_the_named_parties_until_it_is_healed),
        network_test(delayed_packets_are_filtered_like_others),
    ]
}
