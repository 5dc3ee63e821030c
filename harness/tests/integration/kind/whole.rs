//! Tests complete runs on the kind provider.

use super::machine::Machine;
use crate::support::assert_says;
use crate::support::elsewhere::Elsewhere;

fn a_whole_run_creates_loads_and_deletes() {
    let cluster = Elsewhere::start();
    let machine = Machine::new(&cluster.kubeconfig);
    machine.has_image("redis:7.2");
    let archive = machine.place.path("more.tar");
    std::fs::write(&archive, "more").unwrap();
    let archive = archive.display().to_string();
    // The deployment is not a Redis cluster, so the scenario cannot begin. The run still sets up everything first. That
    // includes the node agents, because the scenario would be skipped without them.
    let ended = machine.run(&["--kubernetes", "1.35", "--image-archive", &archive], &[]);
    ended.assert_stdout(3, &["its status could not be read"]);
    let reached = "-worker (ingress-ready=true) is reached at http://127.0.0.1:32768 and https://127.0.0.1:32769";
    assert!(ended.stderr.contains(reached), "{}", ended.stderr);
    let calls = machine.calls();
    let position = |beginning: &str| {
        let found = calls.iter().position(|call| call.starts_with(beginning));
        found.unwrap_or_else(|| panic!("`{beginning}` was not called:\n{}", calls.join("\n")))
    };
    let steps = [
        "docker build --tag gauntlet.invalid/gauntlet/agent:",
        "kind create cluster --name gauntlet-",
        &format!("kind load image-archive {archive} --name gauntlet-"),
        "loaded more",
        // For a multi-platform image, the engine may have the content of only one platform.
        "docker image save --platform linux/amd64 --output",
        "loaded gauntlet.invalid/gauntlet/agent:",
        "loaded redis:7.2",
        "kind delete cluster --name gauntlet-",
        "docker image rm --force",
    ];
    let order: Vec<usize> = steps.iter().map(|step| position(step)).collect();
    assert!(order.is_sorted(), "{}", calls.join("\n"));
    // Images that existed before are not removed.
    std::fs::remove_file(machine.place.path("fake/images/redis_7.2")).unwrap();
    machine.assert_nothing_is_left();
}

fn a_retained_cluster_is_listed_and_deleted_by_name() {
    let cluster = Elsewhere::start();
    let machine = Machine::new(&cluster.kubeconfig);
    let ended = machine.run(&["--keep"], &[]);
    ended.assert_stdout(3, &["its status could not be read"]);
    let id = machine.created().concat();
    let record = machine.place.path("state/kind").join(&id);
    let reach = format!("reach it with KUBECONFIG={}", record.join("kubeconfig").display());
    assert_says(&ended, 3, &[&reach, &format!("end it with `gauntlet cluster down {id}`")]);
    assert!(!record.join("image.tar").exists(), "an archive is left");
    assert!(!machine.was_called("kind delete"), "{:?}", machine.calls());
    // `gauntlet clean` does not remove a retained cluster.
    assert_eq!(machine.clean().code, 0);
    assert!(machine.gauntlet(&["cluster", "list"]).stdout.contains(&id));
    machine.gauntlet(&["cluster", "down", &id]).assert_code(0);
    machine.assert_nothing_is_left();
}

fn two_clusters_run_in_parallel_and_both_are_deleted() {
    let one = Elsewhere::start();
    let two = Elsewhere::start();
    let machine = Machine::new(&one.kubeconfig);
    // Neither `kind create` returns until both clusters exist.
    let variables = [("FAKE_AT_ONCE", "2"), ("FAKE_KUBECONFIG_2", two.kubeconfig.as_str())];
    let ended = machine.run(&["--parallel", "2", "--repeat", "2"], &variables);
    ended.assert_stdout(3, &["its status could not be read"]);
    let calls = machine.calls();
    let created = machine.created();
    let log = calls.join("\n");
    assert_eq!(created.len(), 2, "{log}");
    assert_ne!(created[0], created[1]);
    let last = |beginning: &str| calls.iter().rposition(|call| call.starts_with(beginning)).expect(beginning);
    let first = |beginning: &str| calls.iter().position(|call| call.starts_with(beginning)).expect(beginning);
    assert!(last("kind create") < first("kind delete"), "{log}");
    for id in &created {
        assert!(machine.was_called(&format!("kind delete cluster --name gauntlet-{id} ")), "{log}");
    }
    // The clusters share an image, which is removed with the last of them.
    assert_eq!(calls.iter().filter(|call| call.starts_with("docker build")).count(), 1, "{log}");
    assert!(last("kind delete") < first("docker image rm"), "{log}");
    machine.assert_nothing_is_left();
}

fn all_nodes_are_requested_and_awaited() {
    let cluster = Elsewhere::start();
    let machine = Machine::new(&cluster.kubeconfig);
    let arguments = ["--kubernetes", "1.34", "--nodes", "5"];
    let ended = machine.run(&[&arguments[..], &["--ready-within", "3s"]].concat(), &[]);
    let there = cluster.names("nodes").len();
    assert!(ended.words().contains(&format!("{there} of 6 nodes have joined")), "{}", ended.stdout);
    machine.assert_nothing_is_left();
    for joined in there..6 {
        cluster.join(&format!("late-{joined}"));
    }
    let ended = machine.run(&arguments, &[("FAKE_FAIL", "kind load")]);
    assert!(ended.words().contains("no luck with kind load"), "not all nodes were there: {}", ended.stdout);
    let config = machine.last_config();
    let nodes = config["nodes"].as_array().expect("it has nodes");
    let roles: Vec<&str> = nodes.iter().filter_map(|node| node["role"].as_str()).collect();
    assert_eq!(roles, ["control-plane", "worker", "worker", "worker", "worker", "worker"]);
    let is_asked_for = |node: &serde_json::Value| node["image"].as_str().is_some_and(|image| image.contains(":v1.34."));
    assert!(nodes.iter().all(is_asked_for), "{config}");
    machine.assert_nothing_is_left();
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        #[slow]
        a_whole_run_creates_loads_and_deletes,
        #[slow]
        a_retained_cluster_is_listed_and_deleted_by_name,
        #[slow]
        two_clusters_run_in_parallel_and_both_are_deleted,
        #[slow]
        all_nodes_are_requested_and_awaited,
    ]
}
