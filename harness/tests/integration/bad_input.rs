//! Tests that invalid input gives one clear error that says what to do next, exits with code 2, and leaves nothing
//! behind.

use crate::support::{Ended, Place};

/// Asserts exit code 2, these messages on stderr, and that no report or cluster state is left.
fn assert_refused(place: &Place, ended: &Ended, says: &[&str]) {
    ended.assert_stderr(2, says);
    assert!(!place.path("reports").exists(), "a report was begun");
    let clusters = std::fs::read_dir(place.path("state/clusters")).map_or(0, Iterator::count);
    assert_eq!(clusters, 0, "a cluster was left");
}

fn refused(arguments: &[&str], says: &[&str]) {
    let place = Place::new();
    let ended = place.gauntlet(arguments);
    assert_refused(&place, &ended, says);
}

/// Replaces `from` with `to` in the contract of the bundled system Cordum, and asserts that the run is refused.
fn refused_contract(from: &str, to: &str, says: &[&str]) {
    let place = Place::new();
    let system = place.system(|text| {
        assert!(text.contains(from), "the contract no longer contains {from:?}");
        text.replacen(from, to, 1)
    });
    let ended = place.gauntlet(&["run", system.to_str().unwrap(), "--only", "deployment.conformance"]);
    assert_refused(&place, &ended, says);
}

fn an_unknown_system_gets_the_likely_name() {
    refused(&["list", "--system", "cordun"], &["error: no system is called `cordun`", "hint: did you mean `cordum`?"]);
}

fn a_run_without_an_argument_tests_the_current_directory() {
    for command in ["run", "search"] {
        refused(&[command], &["has no kustomization.yaml and no manifests", "hint: give the path of"]);
    }
    let place = Place::with_files(&[
        ("deploy/settings.yaml", "{apiVersion: v1, kind: ConfigMap, metadata: {name: a}}"),
        ("reports/earlier/events.jsonl", ""),
        ("reports/earlier/schedule-a.yaml", "steps: []"),
    ]);
    place.gauntlet(&["run", "--list"]).assert_stdout(0, &["deployment.manifests"]);
    place.gauntlet(&["lint", "--rules-only"]).assert_stdout(0, &["no findings"]);
}

fn an_unknown_scenario_gets_the_likely_name() {
    refused(
        &["run", "cordum", "--only", "redis.failovr"],
        &["error: no scenario matches `redis.failovr`", "hint: did you mean `redis.failover`?"],
    );
}

fn a_scenario_in_the_place_of_the_deployment_gets_the_option_for_scenarios() {
    let says = ["`redis.failover` is not a directory, a file or a bundled system", "--only redis.failover"];
    refused(&["run", "redis.failover"], &says);
    refused(&["run", "nexuss"], &["`nexuss` is not a directory", "hint: did you mean `nexus`?"]);
}

fn manifests_without_a_contract_have_no_overlays_and_must_be_objects() {
    let place = Place::with_files(&[("shop.yaml", "a: 1\n")]);
    let file = place.path("shop.yaml").display().to_string();
    assert_refused(&place, &place.gauntlet(&["run", &file]), &["document 1 is not a Kubernetes object"]);
    let says = ["--overlay is for systems with a contract", "hint: name the directory of the overlay itself"];
    assert_refused(&place, &place.gauntlet(&["run", &file, "--overlay", "production"]), &says);
}

fn a_namespace_is_for_manifests_alone_and_has_a_name_that_kubernetes_takes() {
    let says = ["--namespace is for manifests alone", "has its namespaces in its contract"];
    refused(&["run", "nexus", "-n", "shop"], &says);
    refused(&["run", "shop.yaml", "-n", "My_Shop"], &["'My_Shop'", "lower-case letters"]);
}

fn a_filter_must_be_the_whole_name_when_exact() {
    refused(&["run", "cordum", "--exact", "--only", "redis"], &["no scenario matches `redis`"]);
}

fn an_unknown_overlay_gets_the_likely_name() {
    refused(
        &["run", "cordum", "--overlay", "prodction"],
        &["no overlay called `prodction`", "hint: did you mean `production`?"],
    );
}

fn an_unknown_mutant_gets_the_likely_name() {
    let says = ["no mutant is called `redis.failover/no-replica`", "hint: did you mean `redis.failover/no-replicas`?"];
    refused(&["run", "cordum", "--mutant", "redis.failover/no-replica"], &says);
}

fn an_unknown_flag_gets_the_likely_one() {
    refused(&["run", "cordum", "--sede", "1"], &["no option `--sede`", "--seed"]);
}

fn an_expected_digest_must_be_a_digest() {
    refused(&["run", "cordum", "--expect-digest", "system=xyz"], &["is not a digest"]);
}

fn a_provider_that_cannot_be_used_says_why() {
    refused(
        &["run", "cordum", "--cluster", "kubeconfig"],
        &["--cluster kubeconfig requires --context", "hint: add --context NAME"],
    );
    refused(&["run", "cordum", "--context", "prod"], &["--context requires --cluster kubeconfig"]);
    refused(
        &["run", "cordum", "--cluster", "kubeconfig", "--context", "prod", "--kubeconfig", "nowhere"],
        &["cannot use the kubeconfig nowhere"],
    );
    refused(
        &["run", "cordum", "--cluster", "embeded"],
        &["unknown cluster provider `embeded`", "did you mean `embedded`?"],
    );
    let existing = ["run", "cordum", "--cluster", "kubeconfig", "--context", "prod", "--parallel", "2"];
    refused(&existing, &["--parallel must be 1 with --cluster kubeconfig"]);
}

fn an_option_that_would_have_no_effect_is_refused() {
    let existing = ["run", "cordum", "--cluster", "kubeconfig", "--context", "prod"];
    for (arguments, says) in [
        ([&existing[..], &["--kubernetes", "1.31"]].concat(), "--kubernetes requires --cluster embedded or kind"),
        (vec!["run", "cordum", "--agent-image", "a"], "--agent-image requires --cluster kind or kubeconfig"),
        (vec!["run", "cordum", "--cluster", "kind", "--ideal"], "--ideal requires --cluster embedded"),
        ([&existing[..], &["--nodes", "2"]].concat(), "--nodes requires --cluster embedded or kind"),
        (vec!["clean", "--kubeconfig", "file"], "--kubeconfig requires --cluster kubeconfig"),
        (vec!["run", "cordum", "--from", "base", "--smoke"], "--from has no effect"),
        (vec!["run", "cordum", "--exact"], "--exact requires --only or --skip"),
    ] {
        refused(&arguments, &[says]);
    }
}

/// The fake API server accepts the connection but never answers, so a client without a timeout would hang.
fn a_silent_api_server_is_reported_within_ten_seconds() {
    let silent = std::net::TcpListener::bind("127.0.0.1:0").expect("a port");
    let address = silent.local_addr().expect("an address");
    let place = Place::new();
    let config = format!(
        "apiVersion: v1\nkind: Config\ncurrent-context: c\n\
         clusters: [{{name: c, cluster: {{server: 'https://{address}'}}}}]\nusers: [{{name: u, user: {{token: t}}}}]\n\
         contexts: [{{name: c, context: {{cluster: c, user: u}}}}]\n"
    );
    std::fs::write(place.path("kubeconfig"), config).expect("a file");
    let first = std::thread::spawn(move || (silent.accept(), std::time::Instant::now(), silent));
    let ended =
        place.gauntlet(&["run", "cordum", "--cluster", "kubeconfig", "--context", "c", "--kubeconfig", "kubeconfig"]);
    assert_refused(&place, &ended, &[&address.to_string(), "does not answer within 10 s", "hint:"]);
    // Counted from the connection, since the manifests are rendered first.
    let waited = first.join().expect("a connection").1.elapsed();
    assert!(waited.as_secs() < 15, "it took {waited:?}");
}

fn a_malformed_contract_is_reported_where_it_is_wrong() {
    refused_contract("document: cordum.md", "document: [", &["system.yaml:"]);
}

fn an_unknown_key_of_a_contract_is_located() {
    refused_contract("    minReady: 2", "    minRedy: 2", &["unknown key `minRedy`", "did you mean `minReady`?"]);
}

fn a_contradictory_contract_is_refused() {
    let says = ["`cordum-nats` needs 7 ready pods, but overlay `production` has 3"];
    refused_contract("    minReady: 2", "    minReady: 7", &says);
}

fn a_run_that_is_not_there_cannot_be_reported() {
    refused(&["report", "20000101-000000-0000"], &["no run `20000101-000000-0000`"]);
}

fn a_cluster_that_is_not_there_cannot_be_stopped() {
    refused(&["cluster", "down", "nowhere"], &["no cluster is called `nowhere`"]);
}

fn listing_runs_nothing() {
    let place = Place::new();
    let ended = place.gauntlet(&["run", "cordum", "--list", "--exact", "--only", "redis.failover"]);
    assert_eq!((ended.code, ended.stdout.as_str()), (0, "redis.failover\n"));
    assert!(!place.path("reports").exists());
}

fn a_closed_pipe_is_not_an_error() {
    let (reader, writer) = std::io::pipe().unwrap();
    drop(reader);
    let list = std::process::Command::new(env!("CARGO_BIN_EXE_gauntlet")).arg("list").stdout(writer).output().unwrap();
    assert_eq!(String::from_utf8_lossy(&list.stderr), "");
    assert!(list.status.success());
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        an_unknown_system_gets_the_likely_name,
        a_run_without_an_argument_tests_the_current_directory,
        an_unknown_scenario_gets_the_likely_name,
        a_scenario_in_the_place_of_the_deployment_gets_the_option_for_scenarios,
        manifests_without_a_contract_have_no_overlays_and_must_be_objects,
        a_namespace_is_for_manifests_alone_and_has_a_name_that_kubernetes_takes,
        a_filter_must_be_the_whole_name_when_exact,
        an_unknown_overlay_gets_the_likely_name,
        an_unknown_mutant_gets_the_likely_name,
        an_unknown_flag_gets_the_likely_one,
        an_expected_digest_must_be_a_digest,
        a_provider_that_cannot_be_used_says_why,
        an_option_that_would_have_no_effect_is_refused,
        #[busy]
        a_silent_api_server_is_reported_within_ten_seconds,
        a_malformed_contract_is_reported_where_it_is_wrong,
        an_unknown_key_of_a_contract_is_located,
        a_contradictory_contract_is_refused,
        a_run_that_is_not_there_cannot_be_reported,
        a_cluster_that_is_not_there_cannot_be_stopped,
        listing_runs_nothing,
        a_closed_pipe_is_not_an_error,
    ]
}
