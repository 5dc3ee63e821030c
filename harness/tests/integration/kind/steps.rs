//! Failed launch steps are reported and leave nothing behind.

use super::machine::{Machine, NOWHERE};
use crate::support::assert_says;
use crate::support::elsewhere::Elsewhere;

fn a_failed_step_is_reported_and_nothing_is_left() {
    for step in ["docker build", "kind create cluster"] {
        let machine = Machine::new(NOWHERE);
        machine.run(&[], &[("FAKE_FAIL", step)]).assert_stdout(3, &[&format!("no luck with {step}")]);
        machine.assert_deleted();
    }
}

fn a_failed_creation_is_not_repeated_for_each_scenario() {
    let machine = Machine::new(NOWHERE);
    let ended = machine.run(&["--repeat", "3"], &[("FAKE_FAIL", "kind create")]);
    ended.assert_stdout(3, &["no luck with kind create", "3 inconclusive"]);
    let calls = machine.calls();
    assert_eq!(calls.iter().filter(|call| call.starts_with("kind create")).count(), 1, "{calls:?}");
}

fn an_invalid_kubeconfig_is_reported_and_nothing_is_left() {
    let machine = Machine::new(NOWHERE);
    machine.place.write("kubeconfig", "no: [kubeconfig");
    let kubeconfig = machine.place.path("kubeconfig").display().to_string();
    let ended = machine.run(&[], &[("FAKE_KUBECONFIG", &kubeconfig)]);
    ended.assert_stdout(2, &["the kubeconfig"]);
    assert!(machine.was_called("kind create"), "{:?}", machine.calls());
    machine.assert_nothing_is_left();
}

fn a_failed_deletion_is_reported_and_retried_by_clean() {
    for step in ["docker ps", "docker image ls", "docker image rm"] {
        // Without a kubeconfig the launch fails, so the cluster is deleted at once.
        let machine = Machine::new(NOWHERE);
        let ended = machine.run(&[], &[("FAKE_FAIL", step)]);
        let says = ["cannot delete the cluster gauntlet-", &format!("no luck with {step}"), "gauntlet clean"];
        assert_says(&ended, 3, &says);
        assert!(!machine.left().is_empty(), "{step}: the cluster is forgotten");
        machine.clean().assert_code(0);
        machine.assert_nothing_is_left();
    }
}

fn node_and_agent_timeouts_are_reported_and_nothing_is_left() {
    let cluster = Elsewhere::start();
    for (more, expected) in [
        (&["--nodes", "9", "--ready-within", "3s"][..], "waited 3s for the nodes of gauntlet-"),
        // The agent's image cannot be pulled.
        (
            &["--agent-image", "example.com/no-agent:1", "--ready-within", "15s"],
            "cannot deploy the node agents: waited 15s for the agents on the nodes to run",
        ),
    ] {
        let machine = Machine::new(&cluster.kubeconfig);
        let ended = machine.run(more, &[]);
        ended.assert_stdout(3, &[expected]);
        assert!(ended.words().contains(" of 10 nodes have joined") || !more.contains(&"9"), "{}", ended.stdout);
        machine.assert_deleted();
    }
}

fn deletion_falls_back_to_labels_and_reports_stuck_containers() {
    let machine = Machine::new(NOWHERE);
    let ended = machine.run(&[], &[("FAKE_FAIL", "kind delete")]);
    ended.assert_code(3);
    assert!(ended.stdout.contains(NOWHERE), "the run ends for want of a kubeconfig: {}", ended.stdout);
    assert!(machine.was_called("docker rm --force --volumes gauntlet-"), "{:?}", machine.calls());
    machine.assert_nothing_is_left();

    // Now neither kind nor Docker can delete the nodes, but a later `gauntlet clean` succeeds.
    let ended = machine.run(&[], &[("FAKE_FAIL", "kind delete"), ("FAKE_STUCK", "1")]);
    let says = [
        "cannot delete the cluster gauntlet-",
        "containers are left after 30s: gauntlet-",
        "remove them with `docker rm --force --volumes gauntlet-",
    ];
    assert_says(&ended, 3, &says);
    assert!(!machine.left().is_empty());
    machine.clean().assert_code(0);
    machine.assert_nothing_is_left();
}

fn image_load_failures_are_reported_and_nothing_is_left() {
    let cluster = Elsewhere::start();
    for (step, of) in [
        // Loading can fail for the user's archives, which are loaded first, or for images exported from Docker.
        ("kind load image-archive more.tar", ""),
        ("kind load image-archive /", "cannot load gauntlet.invalid/gauntlet/agent:"),
        ("docker image save", "cannot load gauntlet.invalid/gauntlet/agent:"),
    ] {
        let machine = Machine::new(&cluster.kubeconfig);
        std::fs::write(machine.place.path("more.tar"), "more").unwrap();
        let ended = machine.run(&["--image-archive", "more.tar"], &[("FAKE_FAIL", step)]);
        ended.assert_stdout(3, &[&format!("no luck with {step}"), of]);
        machine.assert_deleted();
    }
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        a_failed_step_is_reported_and_nothing_is_left,
        a_failed_creation_is_not_repeated_for_each_scenario,
        an_invalid_kubeconfig_is_reported_and_nothing_is_left,
        a_failed_deletion_is_reported_and_retried_by_clean,
        #[slow]
        node_and_agent_timeouts_are_reported_and_nothing_is_left,
        #[slow]
        deletion_falls_back_to_labels_and_reports_stuck_containers,
        #[slow]
        image_load_failures_are_reported_and_nothing_is_left,
    ]
}
