//! Errors and notes that are reported before anything is started.

use super::machine::{Machine, NOWHERE};

fn all_missing_programs_are_reported_and_nothing_is_started() {
    let machine = Machine::new(NOWHERE);
    let empty = machine.place.path("empty").display().to_string();
    let ended = machine.run(&[], &[("PATH", &empty)]);
    for (gap, remedy) in [
        ("docker is not installed", "install Docker Engine"),
        ("kind is not installed", "install kind from"),
        ("kubectl is not installed", "install kubectl from"),
    ] {
        ended.assert_stderr(2, &[gap, remedy]);
    }

    let ended = machine.run(&[], &[("FAKE_KIND", "0.29.0"), ("FAKE_FAIL", "docker version")]);
    ended.assert_stderr(2, &["kind 0.29.0 is too old: 0.33.0 or later"]);
    assert!(ended.stderr.contains("no luck with docker version"), "an engine that does not answer: {}", ended.stderr);
    assert!(!machine.was_called("kind create"), "{:?}", machine.calls());
    assert!(!machine.place.path("reports").exists(), "a run was begun");
}

fn an_outdated_program_is_reported_with_the_required_version() {
    let machine = Machine::new(NOWHERE);
    let ended = machine.run(&[], &[("FAKE_DOCKER", "19.03.15"), ("FAKE_KUBECTL", "1.26.9")]);
    ended.assert_stderr(
        2,
        &["docker 19.3.15 is too old: 20.10.0 or later", "kubectl 1.26.9 is too old: 1.27.0 or later"],
    );
    assert!(!machine.was_called("kind create"), "{:?}", machine.calls());
}

fn missing_images_are_listed_before_anything_is_started() {
    let machine = Machine::new(NOWHERE);
    let fails = [("FAKE_FAIL", "kind create")];
    let message = "images not in the local Docker engine, which nodes pull unless an archive has them: redis:7.2\n";
    let ended = machine.run(&[], &fails);
    assert!(ended.stderr.contains(message), "{}", ended.stderr);
    machine.has_image("redis:7.2");
    let ended = machine.run(&[], &fails);
    assert!(!ended.stderr.contains("not in the local Docker engine"), "{}", ended.stderr);
}

fn invalid_options_are_reported_before_anything_is_started() {
    let machine = Machine::new(NOWHERE);
    for (more, message) in [
        (&["--kubernetes", "1.12"][..], "Kubernetes 1.12 is too old"),
        (&["--kubernetes", "1.35", "--node-image", "mine:1"], "cannot be used with"),
        (&["--node-image", ""], "a value is required for '--node-image <IMAGE>'"),
        (&["--kind-config", "no-such"], "cannot read the configuration of the cluster no-such"),
        (&["--image-archive", "no-such.tar"], "no such archive of images: no-such.tar"),
        (&["--ready-within", "5"], "invalid duration: give a time such as"),
        (&["--context", "staging"], "--context requires --cluster kubeconfig"),
    ] {
        machine.run(more, &[]).assert_stderr(2, &[message]);
        assert!(!machine.was_called("kind create"), "{more:?}: {:?}", machine.calls());
    }
}

fn a_recent_kind_is_required_only_for_pinned_images() {
    let machine = Machine::new(NOWHERE);
    let file = machine.place.path("mine.yaml");
    let text = "{kind: Cluster, apiVersion: kind.x-k8s.io/v1alpha4, nodes: [{role: control-plane, image: 'mine:1'}]}";
    std::fs::write(&file, text).unwrap();
    let file = file.display().to_string();
    let old = [("FAKE_KIND", "0.20.0"), ("FAKE_FAIL", "kind create")];
    for (more, image) in [
        (&["--node-image", "mine:2"][..], "mine:2"),
        (&["--kind-config", &file], "mine:1"),
        (&["--kind-config", &file, "--node-image", "mine:2"], "mine:2"),
    ] {
        let ended = machine.run(more, &old);
        assert!(ended.words().contains("no luck with kind create"), "{more:?}: {}{}", ended.stdout, ended.stderr);
        let config = machine.last_config();
        let nodes = config["nodes"].as_array().expect("it has nodes");
        assert!(nodes.iter().all(|node| node["image"] == image), "{more:?}: {config}");
        machine.assert_nothing_is_left();
    }
    for more in [&[][..], &["--kind-config", &file, "--kubernetes", "1.35"]] {
        machine.run(more, &old).assert_stderr(2, &["kind 0.20.0 is too old", "--node-image"]);
    }
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        all_missing_programs_are_reported_and_nothing_is_started,
        an_outdated_program_is_reported_with_the_required_version,
        missing_images_are_listed_before_anything_is_started,
        invalid_options_are_reported_before_anything_is_started,
        a_recent_kind_is_required_only_for_pinned_images,
    ]
}
