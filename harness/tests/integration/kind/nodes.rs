//! Cleanup of node faults that a killed run left on a retained cluster.

use super::machine::Machine;
use crate::support::elsewhere::Elsewhere;
use gauntlet_engine::directory::RunRecord;
use gauntlet_faults::Disturbance;
use gauntlet_faults::kinds::api_outage::StopApi;
use gauntlet_faults::kinds::node_outage::{NodeOutage, Outage};
use gauntlet_recording::RunId;

fn clean_heals_node_faults_of_a_killed_run() {
    let cluster = Elsewhere::start();
    let machine = Machine::new(&cluster.kubeconfig);
    machine.run(&["--keep"], &[]).assert_stdout(3, &["its status could not be read"]);
    let id = machine.created().concat();

    // Recreate the state of a run that was killed while its faults were active.
    let outage =
        |node: &str, outage| -> Box<dyn Disturbance> { Box::new(NodeOutage::new(vec![node.to_owned()], outage)) };
    let dead = RunRecord::create(&machine.place.path("state"), &RunId::new(0, 1), "kind", true).expect("a record");
    for (disturbance, command) in [
        (outage("node-1", Outage::Stop), "kill node-1"),
        (outage("node-2", Outage::Freeze), "pause node-2"),
        (outage("node-3", Outage::Disconnect), "network disconnect kind node-3"),
        (Box::new(StopApi::new(vec![])), "version"),
        // The run was killed before it injected this fault.
        (outage("node-5", Outage::Stop), "version"),
    ] {
        dead.journal().expect("a journal").begin(&id, disturbance.as_ref()).expect("it is on record");
        machine.docker(command);
    }
    drop(dead);

    // Nothing is healed while the API server's node is paused.
    let leading = format!("gauntlet-{id}-control-plane");
    machine.docker(&format!("pause {leading}"));
    machine.clean().assert_stderr(3, &[&format!("{leading} is paused"), &format!("`docker unpause {leading}`")]);
    machine.docker(&format!("unpause {leading}"));

    // Delete the saved kubeconfig, so that `clean` has to fetch it from kind.
    std::fs::remove_file(machine.place.path("state/kind").join(&id).join("kubeconfig")).expect("it was there");

    // A fault that cannot be healed stays in the journal, and the others are healed.
    let cleaned = machine.clean_with(&[("FAKE_FAIL", "docker unpause")]);
    cleaned.assert_stderr(3, &["cannot heal `node-outage node-2`"]);
    assert_eq!(machine.node("node-2"), "paused kind");
    machine.clean().assert_stdout(0, &["healed the faults of a dead run in cluster"]);
    for node in ["node-1", "node-2", "node-3"] {
        assert_eq!(machine.node(node), "running kind", "{node}: {:?}", machine.calls());
    }
    let accepts_again = |call: &String| call.starts_with("docker exec node-2 ") && call.contains("iptables -w -D");
    assert!(machine.calls().iter().any(accepts_again), "{:?}", machine.calls());
    assert!(machine.was_called(&format!("docker exec {leading} sh -c")), "the API server: {:?}", machine.calls());
    assert!(!machine.was_called("docker start node-5"), "{:?}", machine.calls());
    assert_eq!(machine.clean().stdout, "nothing to clean\n");
    assert_eq!(machine.gauntlet(&["cluster", "down", &id]).code, 0);
    machine.assert_nothing_is_left();
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        #[slow]
        clean_heals_node_faults_of_a_killed_run,
    ]
}
