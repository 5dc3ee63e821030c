//! Pods, Services, DNS, and what the host sees of them.

use std::net::{Ipv4Addr, SocketAddr};
use std::os::unix::fs::MetadataExt;
use std::process::Command;
use std::sync::Arc;
use std::time::{Duration, Instant};

use embedded_apimachinery::resource::SERVICES;
use embedded_apimachinery::{ObjectKey, Store};
use embedded_network::address::{DNS_SERVER, DNS_SERVICE, NODE_DNS_SERVER};
use embedded_network::netns::NetNs;
use embedded_network::{ClusterNetwork, Delays, PodAttachment};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpListener;
use tokio::time::timeout;
use tokio_util::sync::CancellationToken;

use super::cluster::{Cluster, network_test, node};
use super::probe::udp_socket;
use crate::support::host::{mounts_below, network_state};

pub const DEADLINE: Duration = Duration::from_secs(10);
pub const WEB: Ipv4Addr = Ipv4Addr::new(10, 96, 0, 20);

/// Starts a server in a pod that sends each client `name`, a space and the client's address.
pub async fn greet(pod: &PodAttachment, name: &'static str) {
    let namespace = NetNs::open(&pod.netns).unwrap();
    let listener: TcpListener = namespace.listen((Ipv4Addr::UNSPECIFIED, 53).into()).await.unwrap();
    tokio::spawn(async move {
        loop {
            let (mut stream, client) = listener.accept().await.unwrap();
            let _ = stream.write_all(format!("{name} {}", client.ip()).as_bytes()).await;
        }
    });
}

/// Connects from `pod` to a server, and returns the server's reply or the kind of the error.
pub async fn ask(cluster: &Cluster, pod: &str, to: impl Into<SocketAddr>) -> Result<String, std::io::ErrorKind> {
    let to = to.into();
    let dial =
        timeout(DEADLINE, cluster.network.connect_from(pod, to)).await.map_err(|_| std::io::ErrorKind::TimedOut)?;
    let mut stream = dial.map_err(|error| error.source.kind())?;
    let mut reply = String::new();
    stream.read_to_string(&mut reply).await.map_err(|error| error.kind())?;
    Ok(reply)
}

/// Waits until `condition` holds for the result of `ask`.
pub async fn eventually(
    cluster: &Cluster,
    to: SocketAddr,
    condition: impl Fn(&Result<String, std::io::ErrorKind>) -> bool,
) {
    let start = Instant::now();
    loop {
        let reply = ask(cluster, "client", to).await;
        if condition(&reply) {
            return;
        }
        assert!(start.elapsed() < DEADLINE, "{to} still replies {reply:?}");
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
}

async fn pods_reach_each_other_and_see_the_true_source(cluster: &Cluster) {
    let client = cluster.attach("client", node(1)).await.unwrap();
    for (uid, on) in [("near", 1), ("far", 2)] {
        let pod = cluster.attach(uid, node(on)).await.unwrap();
        greet(&pod, "hello").await;
        assert_eq!(ask(cluster, "client", (pod.address, 53)).await, Ok(format!("hello {}", client.address)));
        // A probe comes from the pod's own node.
        let mut probe = cluster.probe((pod.address, 53).into()).await.unwrap();
        let mut reply = String::new();
        probe.read_to_string(&mut reply).await.unwrap();
        assert_eq!(reply, format!("hello {}", node(on).address()));
    }
}

async fn traffic_within_a_node_passes_the_forward_hook(cluster: &Cluster) {
    cluster.attach("client", node(1)).await.unwrap();
    let pod = cluster.attach("near", node(1)).await.unwrap();
    greet(&pod, "hello").await;
    assert!(ask(cluster, "client", (pod.address, 53)).await.is_ok());
    let block = "table ip t { chain c { type filter hook forward priority 0; tcp dport 53 reject with tcp reset; }; }";
    let blocked = cluster.network.namespace().run(move || Ok(Command::new("nft").arg(block).status())).await;
    assert!(blocked.unwrap().unwrap().success());
    assert_eq!(ask(cluster, "client", (pod.address, 53)).await, Err(std::io::ErrorKind::ConnectionRefused));
}

async fn services_lead_to_ready_endpoints_and_refuse_without(cluster: &Cluster) {
    let client = cluster.attach("client", node(1)).await.unwrap();
    let one = cluster.attach("one", node(1)).await.unwrap();
    let two = cluster.attach("two", node(2)).await.unwrap();
    greet(&one, "one").await;
    greet(&two, "two").await;
    cluster.serve("web", WEB, &[one.address]);
    let web = SocketAddr::from((WEB, 80));
    eventually(cluster, web, |reply| *reply == Ok(format!("one {}", client.address))).await;
    // The node port, at any node's address.
    let node_port = SocketAddr::from((node(2).address(), 30080));
    assert_eq!(ask(cluster, "client", node_port).await, Ok(format!("one {}", client.address)));
    // From the node itself.
    assert!(cluster.network.connect(web).await.is_ok());
    // A port that the Service does not have is refused.
    assert_eq!(ask(cluster, "client", (WEB, 81)).await, Err(std::io::ErrorKind::ConnectionRefused));

    cluster.set_endpoints("web", &[two.address]);
    eventually(cluster, web, |reply| *reply == Ok(format!("two {}", client.address))).await;

    cluster.set_endpoints("web", &[one.address, two.address]);
    eventually(cluster, web, |reply| reply.as_ref().is_ok_and(|reply| reply.starts_with("one"))).await;
    eventually(cluster, web, |reply| reply.as_ref().is_ok_and(|reply| reply.starts_with("two"))).await;

    cluster.set_endpoints("web", &[]);
    eventually(cluster, web, |reply| *reply == Err(std::io::ErrorKind::ConnectionRefused)).await;
    // A connection from the node is refused too, as when the API server calls a webhook.
    let from_node = tokio::time::timeout(Duration::from_secs(5), cluster.network.connect(web)).await;
    assert!(from_node.is_ok_and(|connected| connected.is_err()));
}

/// The Tokio runtime has one thread, so blocking that thread simulates a control plane that gets no CPU.
#[tokio::main(flavor = "current_thread")]
async fn an_update_of_service_rules_that_was_held_up_is_recorded_as_late() {
    const HELD_UP: Duration = Duration::from_secs(2);
    let cluster = Cluster::start_with(Delays { sync_latency: Duration::from_millis(400), ..Delays::default() }).await;
    cluster.attach("client", node(1)).await.unwrap();
    let one = cluster.attach("one", node(1)).await.unwrap();
    let two = cluster.attach("two", node(2)).await.unwrap();
    greet(&one, "one").await;
    greet(&two, "two").await;
    let web = SocketAddr::from((WEB, 80));
    cluster.serve("web", WEB, &[one.address]);
    eventually(&cluster, web, Result::is_ok).await;
    let start = Instant::now();
    // The network must notice the changed endpoints before the thread is blocked. It misses them if it is still loading
    // the previous update, so retry.
    for (name, pod) in [("two", &two), ("one", &one)].into_iter().cycle() {
        cluster.set_endpoints("web", &[pod.address]);
        tokio::task::yield_now().await;
        std::thread::sleep(HELD_UP);
        eventually(&cluster, web, |reply| reply.as_ref().is_ok_and(|reply| reply.starts_with(name))).await;
        let late = cluster.network.late_updates().all();
        if late.iter().any(|update| update.end >= update.start + HELD_UP * 3 / 4) {
            break;
        }
        assert!(start.elapsed() < DEADLINE * 2, "no late update was recorded");
    }
    cluster.stop().await;
}

async fn a_pod_reaches_itself_through_its_service(cluster: &Cluster) {
    let pod = cluster.attach("client", node(2)).await.unwrap();
    greet(&pod, "me").await;
    cluster.serve("web", WEB, &[pod.address]);
    eventually(cluster, (WEB, 80).into(), |reply| *reply == Ok(format!("me {}", node(2).address()))).await;
}

/// The response code and the answer count of an A query sent from a pod, over UDP.
async fn query(pod: &PodAttachment, server: Ipv4Addr, name: &str) -> (u8, u16) {
    let mut packet = vec![0x12, 0x34, 1, 0, 0, 1, 0, 0, 0, 0, 0, 0];
    for label in name.split('.') {
        packet.push(u8::try_from(label.len()).unwrap());
        packet.extend_from_slice(label.as_bytes());
    }
    packet.extend_from_slice(&[0, 0, 1, 0, 1]);
    let socket = udp_socket(pod, 0).await;
    socket.connect((server, 53)).await.unwrap();
    socket.send(&packet).await.unwrap();
    let mut answer = [0; 512];
    timeout(DEADLINE, socket.recv(&mut answer)).await.expect("no answer in time").unwrap();
    (answer[3] & 0xf, u16::from_be_bytes([answer[6], answer[7]]))
}

async fn dns_answers_pods_through_its_service(cluster: &Cluster) {
    let pod = cluster.attach("client", node(1)).await.unwrap();
    let web = cluster.attach("web", node(2)).await.unwrap();
    cluster.serve("dns", DNS_SERVICE, &[DNS_SERVER]);
    // Wait over TCP until the Service's rules are loaded. Until then a connection fails at once, whereas a UDP query
    // would be lost silently.
    let start = Instant::now();
    while cluster.network.connect_from("client", (DNS_SERVICE, 80).into()).await.is_err() {
        assert!(start.elapsed() < DEADLINE, "DNS cannot be reached over TCP");
    }
    assert_eq!(query(&pod, DNS_SERVICE, "web.ns.svc.cluster.local").await, (3, 0));
    cluster.serve("web", WEB, &[web.address]);
    assert_eq!(query(&pod, DNS_SERVICE, "web.ns.svc.cluster.local").await, (0, 1));
    assert_eq!(query(&pod, NODE_DNS_SERVER, "web.ns.svc.cluster.local").await, (3, 0));
    assert_eq!(query(&pod, DNS_SERVICE, "example.org").await, (3, 0));
    cluster.store.remove(&SERVICES, &ObjectKey::new("ns", "web"));
    assert!(cluster.store.get(&SERVICES, "ns", "web").is_none());
    assert_eq!(query(&pod, DNS_SERVICE, "web.ns.svc.cluster.local").await, (3, 0));
}

#[tokio::main(flavor = "multi_thread", worker_threads = 2)]
async fn clusters_with_equal_addresses_do_not_meet() {
    let a = Cluster::start().await;
    let b = Cluster::start().await;
    for (cluster, name) in [(&a, "a"), (&b, "b")] {
        cluster.attach("client", node(1)).await.unwrap();
        let pod = cluster.attach("pod", node(1)).await.unwrap();
        assert_eq!(pod.address, Ipv4Addr::new(10, 244, 1, 3));
        greet(&pod, name).await;
    }
    for (cluster, name) in [(&a, "a"), (&b, "b")] {
        assert_eq!(ask(cluster, "client", (Ipv4Addr::new(10, 244, 1, 3), 53)).await, Ok(format!("{name} 10.244.1.2")));
    }
    a.stop().await;
    b.stop().await;
}

#[tokio::main(flavor = "multi_thread", worker_threads = 2)]
async fn the_host_is_not_changed_and_a_sweep_leaves_nothing() {
    live_test::require_root();
    live_test::require_program("nft");
    live_test::require_program("ip");
    let directory = tempfile::tempdir().unwrap();
    let mounts = || mounts_below(directory.path());
    let network_before = network_state();
    let mounts_before = mounts();
    let network = ClusterNetwork::create(directory.path()).await.unwrap();
    network.add_node("node-1", node(1)).await.unwrap();
    let shutdown = CancellationToken::new();
    let running = {
        let network = network.clone();
        let store = Arc::new(Store::default());
        let shutdown = shutdown.clone();
        tokio::spawn(async move { network.run(store, Delays::default(), shutdown).await.unwrap() })
    };
    let pod = network.attach("pod", node(1)).await.unwrap();
    assert_eq!(network_state(), network_before);
    assert_eq!(mounts().len(), mounts_before.len() + 1, "the cluster's namespace is mounted, and no pod's");
    let inode = || std::fs::metadata(&pod.netns).map(|file| file.ino()).ok();
    let attached = inode();
    network.detach("pod").await.unwrap();
    assert_ne!(inode(), attached, "the pod's namespace is still held");
    network.attach("other", node(1)).await.unwrap();
    shutdown.cancel();
    running.await.unwrap();
    // Simulates a crash: nothing is detached or destroyed.
    drop(network);
    let errors = embedded_network::sweep::sweep(directory.path());
    assert!(errors.is_empty(), "{errors:?}");
    assert_eq!(network_state(), network_before);
    assert_eq!(mounts(), mounts_before);
    assert!(!directory.path().exists());
}

async fn a_detached_pod_is_out_of_reach_and_its_address_is_not_given_to_the_next(cluster: &Cluster) {
    cluster.attach("client", node(1)).await.unwrap();
    let pod = cluster.attach("pod", node(1)).await.unwrap();
    // This server keeps the pod's namespace alive.
    greet(&pod, "hello").await;
    assert!(ask(cluster, "client", (pod.address, 53)).await.is_ok());
    cluster.network.detach("pod").await.unwrap();
    // Every client gets the ICMP error, however many connect within a second.
    let start = Instant::now();
    for _ in 0..30 {
        let reply = ask(cluster, "client", (pod.address, 53)).await;
        assert_eq!(reply.unwrap_err(), std::io::ErrorKind::HostUnreachable);
    }
    assert!(start.elapsed() < DEADLINE, "{:?}", start.elapsed());
    let next = cluster.attach("next", node(1)).await.unwrap();
    assert_ne!(next.address, pod.address);
}

pub fn tests() -> Vec<live_test::Test> {
    let on_default_cluster = vec![
        network_test(pods_reach_each_other_and_see_the_true_source),
        network_test(traffic_within_a_node_passes_the_forward_hook),
        network_test(services_lead_to_ready_endpoints_and_refuse_without),
        network_test(a_pod_reaches_itself_through_its_service),
        network_test(dns_answers_pods_through_its_service),
        network_test(a_detached_pod_is_out_of_reach_and_its_address_is_not_given_to_the_next),
    ];
    let others = live_test::tests![
        an_update_of_service_rules_that_was_held_up_is_recorded_as_late,
        clusters_with_equal_addresses_do_not_meet,
        the_host_is_not_changed_and_a_sweep_leaves_nothing,
    ];
    live_test::concat([on_default_cluster, others])
}
