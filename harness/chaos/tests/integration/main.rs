//! Faults on an embedded cluster, with their proofs: needs root, `runc`, `nft` and `redis-server`.
//!
//! Not an ordinary test harness, because the cluster's server is this program started again.

mod cut_file;
mod kill;
mod kind;
mod node_agents;
mod outage;
mod overlap;
mod support;
mod traffic;

fn main() -> std::process::ExitCode {
    gauntlet_provider_embedded::dispatch();
    // This program is the agent inside the cluster, too.
    if let Some(arguments) = gauntlet_agent::agent_arguments() {
        return gauntlet_agent::dispatch(arguments);
    }
    live_test::run([
        kind::tests(),
        outage::tests(),
        traffic::tests(),
        node_agents::tests(),
        cut_file::tests(),
        kill::tests(),
        overlap::tests(),
    ])
}
