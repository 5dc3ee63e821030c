//! Faults on an embedded cluster, with their proofs: needs root, `runc`, `nft` and `redis-server`.

mod containers;
mod kill;
mod kind;
mod node_agents;
mod outage;
mod overlap;
mod support;
mod traffic;
mod truncate_file;

pub fn tests() -> Vec<live_test::Test> {
    live_test::concat([
        kind::tests(),
        outage::tests(),
        traffic::tests(),
        node_agents::tests(),
        truncate_file::tests(),
        kill::tests(),
        overlap::tests(),
        containers::tests(),
    ])
}
