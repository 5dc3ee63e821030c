//! Where Services and host ports lead: traffic policies, session affinity, and UDP flows.

use std::collections::BTreeSet;
use std::net::SocketAddr;
use std::time::Duration;

use embedded_apimachinery::resource::{ENDPOINT_SLICES, PODS, SERVICES};
use embedded_network::PodAttachment;
use serde_json::json;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::UdpSocket;
use tokio::time::timeout;

use super::basics::{DEADLINE, WEB, ask, eventually, greet};
use super::cluster::{Cluster, network_test, node};
use super::probe::udp_socket;

/// Attaches the pod `client` to the first node, and a server to each node that greets with its name.
async fn client_and_servers(cluster: &Cluster) -> [PodAttachment; 3] {
    let client = cluster.attach("client", node(1)).await.unwrap();
    let near = cluster.attach("near", node(1)).await.unwrap();
    let far = cluster.attach("far", node(2)).await.unwrap();
    greet(&near, "near").await;
    greet(&far, "far").await;
    [client, near, far]
}

/// The names of the servers that answer 40 connections of a pod.
async fn servers(cluster: &Cluster, pod: &str) -> Vec<String> {
    let mut names = BTreeSet::new();
    for _ in 0..40 {
        names.extend(ask(cluster, pod, (WEB, 80)).await.unwrap().split(' ').next().map(str::to_owned));
    }
    Vec::from_iter(names)
}

/// Sends datagrams from one socket until `receiver` gets one.
async fn send_until_received(sender: &UdpSocket, to: SocketAddr, receiver: &UdpSocket) {
    let sending = async {
        while timeout(Duration::from_millis(5), receiver.recv(&mut [0; 8])).await.is_err() {
            sender.send_to(b"metric", to).await.unwrap();
        }
    };
    timeout(DEADLINE, sending).await.expect("the flow has not moved to the receiver");
}

async fn a_udp_flow_leaves_an_endpoint_that_is_gone(cluster: &Cluster) {
    let [client, near, far] = client_and_servers(cluster).await;
    let sender = udp_socket(&client, 4000).await;
    cluster.serve("web", WEB, &[]);
    for endpoint in [near, far] {
        let receiver = udp_socket(&endpoint, 53).await;
        cluster.set_endpoints("web", &[endpoint.address]);
        send_until_received(&sender, (WEB, 53).into(), &receiver).await;
    }
}

async fn a_local_service_leads_to_the_endpoints_of_the_clients_node(cluster: &Cluster) {
    let [_, near, far] = client_and_servers(cluster).await;
    cluster.attach("other", node(2)).await.unwrap();
    cluster.serve("web", WEB, &[]);
    cluster.store.edit(&SERVICES, "ns", "web", |service| service["spec"]["internalTrafficPolicy"] = json!("Local"));
    let on = |pod: &PodAttachment, node: &str| json!({"addresses": [pod.address], "nodeName": node});
    let endpoints = json!([on(&near, "node-1"), on(&far, "node-2")]);
    cluster.store.edit(&ENDPOINT_SLICES, "ns", "web", |slice| slice["endpoints"] = endpoints.clone());
    eventually(cluster, (WEB, 80).into(), Result::is_ok).await;
    assert_eq!([servers(cluster, "client").await, servers(cluster, "other").await], [["near"], ["far"]]);
}

async fn session_affinity_holds_until_its_timeout(cluster: &Cluster) {
    let [_, near, far] = client_and_servers(cluster).await;
    cluster.serve("web", WEB, &[]);
    cluster.store.edit(&SERVICES, "ns", "web", |service| service["spec"]["sessionAffinity"] = json!("ClientIP"));
    cluster.set_endpoints("web", &[near.address, far.address]);
    eventually(cluster, (WEB, 80).into(), Result::is_ok).await;
    assert_eq!(servers(cluster, "client").await.len(), 1);
    let remembered = cluster.network.rules().await.unwrap();
    assert!(remembered.contains("10.244.1.2 timeout 3h expires"), "{remembered}");
}

async fn a_host_port_leads_to_the_pod_of_its_node(cluster: &Cluster) {
    let [client, _, far] = client_and_servers(cluster).await;
    cluster.store.edit(&PODS, "ns", "far", |pod| {
        pod["spec"] = json!({"containers": [{"ports": [{"containerPort": 53, "hostPort": 8053}]}]});
        pod["status"] = json!({"podIP": far.address});
    });
    let host_port = SocketAddr::from((node(2).address(), 8053));
    eventually(cluster, host_port, |reply| *reply == Ok(format!("far {}", client.address))).await;
    assert_eq!(ask(cluster, "far", host_port).await, Ok(format!("far {}", node(2).address())));
    let refused = Err(std::io::ErrorKind::ConnectionRefused);
    assert_eq!(ask(cluster, "client", (node(1).address(), 8053)).await, refused);
    cluster.store.edit(&PODS, "ns", "far", |pod| pod["status"]["phase"] = json!("Failed"));
    eventually(cluster, host_port, |reply| *reply == refused).await;
}

/// What the server at `to` tells a client on a node; `None` if it does not answer within `patience`.
async fn ask_from_node(cluster: &Cluster, index: u8, to: impl Into<SocketAddr>, patience: Duration) -> Option<String> {
    let mut stream = timeout(patience, cluster.connect_from_node(node(index), to.into())).await.ok()?.ok()?;
    let mut reply = String::new();
    stream.read_to_string(&mut reply).await.ok()?;
    Some(reply)
}

async fn each_node_has_its_own_ports_and_its_own_view_of_a_local_service(cluster: &Cluster) {
    let [_, near, _] = client_and_servers(cluster).await;
    for index in [1, 2] {
        let (_, namespace) = cluster.network.node(&format!("node-{index}")).unwrap();
        greet(&PodAttachment { netns: namespace.path().to_owned(), address: node(index).address() }, "host").await;
    }
    assert_eq!(ask_from_node(cluster, 1, (node(2).address(), 53), DEADLINE).await.unwrap(), "host 10.200.0.1");
    cluster.make(
        &PODS,
        "ns",
        json!({"metadata": {"name": "agent"}, "spec": {"hostNetwork": true, "nodeName": "node-2"}}),
    );
    cluster.serve("web", WEB, &[]);
    cluster.store.edit(&SERVICES, "ns", "web", |service| {
        for policy in ["internalTrafficPolicy", "externalTrafficPolicy"] {
            service["spec"][policy] = json!("Local");
        }
    });
    let endpoints = json!([{"addresses": [near.address], "nodeName": "node-1"}]);
    cluster.store.edit(&ENDPOINT_SLICES, "ns", "web", |slice| slice["endpoints"] = endpoints.clone());
    eventually(cluster, (WEB, 80).into(), Result::is_ok).await;
    let port_of = |index: u8| (node(index).address(), 30080);
    let own_port = async { while ask_from_node(cluster, 2, port_of(2), DEADLINE).await.is_none() {} };
    timeout(DEADLINE, own_port).await.expect("a node does not reach every endpoint through its own port");
    assert_eq!(ask_from_node(cluster, 2, port_of(1), DEADLINE).await.unwrap(), "near 10.200.0.2");
    assert_eq!(ask_from_node(cluster, 1, (WEB, 80), DEADLINE).await.unwrap(), "near 10.200.0.1");
    let moment = Duration::from_millis(200);
    assert_eq!(ask_from_node(cluster, 1, port_of(2), moment).await, None);
    assert_eq!(ask_from_node(cluster, 2, (WEB, 80), moment).await, None);
}

async fn a_node_tells_a_load_balancer_whether_it_has_an_endpoint(cluster: &Cluster) {
    let [_, near, far] = client_and_servers(cluster).await;
    cluster.serve("web", WEB, &[]);
    let unready = json!({"addresses": [far.address], "nodeName": "node-2", "conditions": {"ready": false}});
    let endpoints = json!([{"addresses": [near.address], "nodeName": "node-1"}, unready]);
    cluster.store.edit(&ENDPOINT_SLICES, "ns", "web", |slice| slice["endpoints"] = endpoints.clone());
    cluster.store.edit(&SERVICES, "ns", "web", |service| service["spec"]["healthCheckNodePort"] = json!(31000));
    for (index, status) in [(1, "HTTP/1.1 200"), (2, "HTTP/1.1 503")] {
        let connected = async {
            loop {
                if let Ok(stream) = cluster.network.connect((node(index).address(), 31000).into()).await {
                    return stream;
                }
            }
        };
        let mut stream = timeout(DEADLINE, connected).await.expect("the port stays closed");
        stream.write_all(b"GET /healthz HTTP/1.1\r\n\r\n").await.unwrap();
        let mut reply = String::new();
        stream.read_to_string(&mut reply).await.unwrap();
        assert!(reply.starts_with(status), "{reply}");
    }
}

pub fn tests() -> Vec<live_test::Test> {
    vec![
        network_test(a_udp_flow_leaves_an_endpoint_that_is_gone),
        network_test(a_local_service_leads_to_the_endpoints_of_the_clients_node),
        network_test(session_affinity_holds_until_its_timeout),
        network_test(a_host_port_leads_to_the_pod_of_its_node),
        network_test(a_node_tells_a_load_balancer_whether_it_has_an_endpoint),
        network_test(each_node_has_its_own_ports_and_its_own_view_of_a_local_service),
    ]
}
