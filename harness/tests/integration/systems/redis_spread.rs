//! Tests the script that Cordum's init Job uses to choose Redis primaries and replicas on different nodes. A real run
//! sees only one placement of pods on nodes, so this test tries all of them.

use gauntlet_manifests::yaml;
use std::collections::BTreeSet;
use std::process::Command;
use test_servers::stdout_of;

const MANIFESTS: &str = include_str!("../../../../scenarios/systems/cordum/deploy/k8s/production/redis.yaml");

/// Lists every placement of six pods on four nodes in which the loss of any one node can be survived. A placement has
/// one digit for each pod, which is the number of its node.
fn placements() -> Vec<String> {
    let all = (0..4_u32.pow(6)).map(|n| (0..6).map(|pod| (n / 4_u32.pow(pod) % 4).to_string()).collect::<String>());
    let has_room = |nodes: &String| nodes.chars().all(|node| nodes.matches(node).count() <= 3);
    all.filter(|nodes| BTreeSet::from_iter(nodes.chars()).len() >= 3).filter(has_room).collect()
}

/// For each placement, the numbers of the pods in the order in which `redis-cli --cluster create` gets them.
fn orders(placements: &[String]) -> Vec<Vec<usize>> {
    let objects = yaml::parse_all("redis.yaml", MANIFESTS).unwrap();
    let script = objects.iter().find_map(|object| object["data"]["spread.sh"].as_str()).expect("the script");
    let arguments =
        |nodes: &String| nodes.chars().enumerate().map(|(pod, node)| format!("{node}/{pod} ")).collect::<String>();
    let script = format!("{script}\nfor pods in \"$@\"; do spread $pods; done");
    let output = stdout_of(Command::new("sh").args(["-euc", &script, "sh"]).args(placements.iter().map(arguments)));
    let pods: Vec<usize> = output.lines().map(|pod| pod.parse().unwrap()).collect();
    pods.chunks(6).map(<[usize]>::to_vec).collect()
}

fn no_primary_shares_a_node_with_its_replica_or_another_primary() {
    let placements = placements();
    let orders = orders(&placements);
    assert_eq!((placements.len(), orders.len()), (3360, 3360));
    for (nodes, order) in placements.iter().zip(orders) {
        assert_eq!(BTreeSet::from_iter(order.iter().copied()), BTreeSet::from_iter(0..6), "{nodes}");
        let node = |position: usize| nodes.as_bytes()[order[position]];
        // The first three become primaries. `redis-cli` gives them the fifth, sixth and fourth as replicas.
        for (one, other) in [(0, 1), (0, 2), (1, 2), (0, 4), (1, 5), (2, 3)] {
            assert_ne!(node(one), node(other), "pods on the nodes {nodes} are ordered {order:?}");
        }
    }
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![no_primary_shares_a_node_with_its_replica_or_another_primary]
}
