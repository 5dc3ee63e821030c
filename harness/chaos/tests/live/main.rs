//! Faults on an embedded cluster, with their proofs: needs root, `runc`, `nft` and `redis-server`.
//!
//! Not an ordinary test harness, because the cluster's server is this program started again.

mod cut_file;
mod kind;
mod node_agents;
mod outage;
mod support;
mod traffic;

use gauntlet_chaos::fault::FaultContext;
use gauntlet_chaos::outage::Outage;
use libtest_mimic::{Failed, Trial};
use support::{Outcome, on_a_cluster};

fn main() -> std::process::ExitCode {
    gauntlet_provider_embedded::dispatch();
    // This program is the agent inside the cluster, too.
    if let Some(arguments) = gauntlet_agent::agent_arguments() {
        return gauntlet_agent::dispatch(arguments);
    }
    let arguments = live_test::waiting_arguments();
    // The proof of each node outage waits for 20 s, so tests with two outages run nightly. The first word names the
    // cluster.
    let trials = vec![
        slow_trial("docker_stops_and_freezes_nodes_with_proof", async |it| kind::takes_and_gives_back(&it).await),
        slow_trial("nodes_tolerate_repeated_docker_operations", async |it| kind::finds_nodes_changed(&it).await),
        slow_trial("shaping_finds_the_device_that_a_node_has_now", async |it| kind::finds_devices_changed(&it).await),
        slow_trial("failed_docker_calls_are_healed_or_journalled", async |it| kind::refuses(&it).await),
        slow_trial("frozen_nodes_prove_no_second_outage_and_are_healed_by_any_process", async |it| {
            outage::of_a_frozen_node(&it).await
        }),
        slow_trial("networks_of_docker_are_disconnected_and_shaped_with_proof", async |it| {
            kind::disconnects_and_shapes(&it).await
        }),
        slow_trial("another_address_makes_docker_restart_the_node", async |it| {
            kind::finds_addresses_changed(&it).await
        }),
        trial("stopped_nodes_are_healed_with_proof", async |it| outage::of_a_node(&it, Outage::Stop).await),
        trial("disconnected_nodes_are_healed_with_proof", async |it| outage::of_a_node(&it, Outage::Disconnect).await),
        trial("api_servers_are_stopped_and_healed_with_proof", async |it| outage::of_the_api_server(&it).await),
        trial("traffic_is_cut_degraded_and_healed_with_proof", async |it| traffic::all(&it).await),
        trial("agents_inject_faults_that_the_api_cannot", async |it| node_agents::all(&it).await),
        trial("files_are_repaired_although_an_abandoned_pod_holds_their_volume", async |it| {
            cut_file::abandoned(&it).await
        }),
    ];
    libtest_mimic::run(&arguments, trials).exit_code()
}

fn trial(name: &'static str, test: impl AsyncFnOnce(FaultContext) -> Outcome + Send + 'static) -> Trial {
    live_test::trial(name, move || run(name, test))
}

fn slow_trial(name: &'static str, test: impl AsyncFnOnce(FaultContext) -> Outcome + Send + 'static) -> Trial {
    live_test::trial(name, move || {
        live_test::only_when_asked();
        run(name, test)
    })
}

fn run(name: &'static str, test: impl AsyncFnOnce(FaultContext) -> Outcome) -> Result<(), Failed> {
    live_test::require_root();
    tokio::runtime::Builder::new_multi_thread().enable_all().build()?.block_on(on_a_cluster(name, test))
}
