//! Tests runs on an existing cluster that has other users. An embedded cluster plays that role, and Gauntlet reaches it
//! only through a kubeconfig context.

use crate::support;
use crate::support::elsewhere::{CLUSTER, Elsewhere};
use live_test::ordinary_user::OrdinaryUser;
use std::process::Command;

fn a_run_needs_confirmation_spares_foreign_namespaces_and_cleans_up(cluster: &Elsewhere) {
    let kinds = cluster.names("crd");
    let namespaces = cluster.names("namespaces");

    let refused = cluster.run("run", &["cordum", "--only", "redis.failover"]);
    refused.assert_stderr(2, &["create   namespaces cordum", "hint: add --yes"]);

    let objects = |plan: &str| {
        let count = plan.split_once(" objects: ").and_then(|(before, _)| before.rsplit(' ').next()?.parse().ok());
        count.unwrap_or_else(|| panic!("the plan counts no objects: {plan}"))
    };
    let alone: usize = objects(&refused.stderr);
    let upgrade = cluster.run("run", &["cordum", "--from", "base", "--only", "release.upgrade"]);
    assert!(alone < objects(&upgrade.stderr), "the previous release: {}", upgrade.stderr);

    cluster.kubectl(&["create", "namespace", "cordum"]);
    cluster.kubectl(&["-n", "cordum", "create", "configmap", "precious"]);
    let refused = cluster.run("run", &["cordum", "--yes", "--only", "redis.failover"]);
    refused.assert_stdout(2, &["cordum (not created by Gauntlet)"]);
    cluster.run("clean", &["--yes"]);
    cluster.kubectl(&["-n", "cordum", "get", "configmap", "precious"]);
    cluster.kubectl(&["delete", "namespace", "cordum"]);
    assert_eq!(cluster.names("namespaces"), namespaces, "a refused run left something");

    // The Kubernetes API cannot crash a container, so the scenario is skipped. The system is still deployed first.
    let skipped = cluster.run("run", &["gorax", "--yes", "--only", "worker.loss"]);
    assert_eq!(skipped.code, 3, "a run that judged nothing: {}{}", skipped.stdout, skipped.stderr);
    assert!(skipped.words().contains("do not support crash-container"), "{}", skipped.stdout);
    assert_eq!(cluster.names("namespaces"), namespaces, "the run left a namespace");
    assert_eq!(cluster.names("crd"), kinds, "the run left kinds");
}

fn without_an_image_for_the_agent_nothing_is_created(cluster: &Elsewhere) {
    let namespaces = cluster.names("namespaces");
    let which = ["--cluster", "kubeconfig", "--context", CLUSTER, "--kubeconfig", &cluster.kubeconfig];
    let refused = cluster.place.gauntlet(&[&["run", "guestbook", "--yes"], &which[..]].concat());
    refused.assert_stderr(2, &["gauntlet agent-image REGISTRY/"]);
    assert_eq!(cluster.names("namespaces"), namespaces);
}

fn a_backup_is_deployed_as_suspended() {
    let cluster = Elsewhere::start();
    let cron_job = include_str!("backups/wrong.yaml").split("---\n").next().unwrap();
    let upload = cron_job.replace("gzip > schema.gz", "curl --upload-file - https://files.invalid");
    let manifests = [include_str!("backups/postgres.yaml"), &upload].join("---\n");
    std::fs::write(cluster.place.path("shop.yaml"), manifests).unwrap();
    let options = ["shop.yaml", "--namespace", "shop", "--yes", "--keep", "--only", "backup,deployment.ready"];
    let ended = cluster.run("run", &options);
    assert!(ended.words().contains("deployed as suspended"), "{}{}", ended.stdout, ended.stderr);
    let found = cluster.kubectl(&["-n", "shop", "get", "cronjobs,jobs", "-o", "jsonpath={.items[*].spec.suspend}"]);
    assert_eq!(found, "true");
}

fn orphans_of_a_killed_run_are_found_by_label(cluster: &Elsewhere) {
    let namespaces = cluster.names("namespaces");
    let (_, mut child) =
        support::run_until(cluster.gauntlet("run", &["guestbook", "--yes"]), "wait for the steady state");
    support::end_with(&mut child, nix::sys::signal::Signal::SIGKILL);

    let refused = cluster.run("clean", &[]);
    assert_eq!(refused.code, 2, "not confirmed: {}{}", refused.stdout, refused.stderr);
    cluster.run("clean", &["--yes"]).assert_stdout(0, &["removed namespace guestbook"]);
    assert_eq!(cluster.names("namespaces"), namespaces);
    let again = cluster.run("clean", &[]);
    assert_eq!((again.code, again.stdout.as_str()), (0, "nothing to clean\n"));
}

fn other_users_do_not_list_running_clusters_as_dead(cluster: &Elsewhere) {
    let user = OrdinaryUser::with_home(&cluster.place.path("home")).expect("a home");
    let mut list = user.command(env!("CARGO_BIN_EXE_gauntlet").as_ref()).expect("a copy of the program");
    list.args(["cluster", "list"]).env("GAUNTLET_STATE_DIR", cluster.place.path("state"));
    let listed = support::finish(&mut list);
    listed.assert_code(0);
    assert!(listed.stdout.contains("elsewhere") && !listed.stdout.contains("dead  "), "{}", listed.stdout);
}

/// A List with a pod. The pod has its own ServiceAccount, since the namespace's default one may not exist yet.
const LIST: &str = "apiVersion: v1
kind: List
items:
  - {apiVersion: v1, kind: ServiceAccount, metadata: {name: tool}}
  - apiVersion: v1
    kind: Pod
    metadata: {name: tool}
    spec:
      serviceAccountName: tool
      containers: [{name: tool, image: busybox, command: [sleep, infinity]}]
";

fn kubectl_applies_lists_and_talks_to_containers_over_pipes_and_terminals(cluster: &Elsewhere) {
    let applied = cluster.kubectl_reading(LIST, &["apply", "--filename", "-"]);
    assert_eq!(applied, "serviceaccount/tool created\npod/tool created\n");
    cluster.kubectl(&["wait", "--for=condition=Ready", "pod/tool", "--timeout=60s"]);

    let run = ["run", "cat", "--image=busybox", "--restart=Never", "--stdin", "--quiet", "--", "cat"];
    let output = cluster.kubectl_reading("from a pipe\n", &run);
    assert!(output.contains("from a pipe\n"), "{output}");

    // `script` gives kubectl a terminal, which this test may not have.
    live_test::require_program("script");
    let kubectl = cluster.kubectl.display();
    let exec = format!("{kubectl} --kubeconfig {} exec --stdin --tty tool -- tty", cluster.kubeconfig);
    let mut script = Command::new("script");
    script.args(["--quiet", "--return", "--command", &exec, "/dev/null"]);
    let ended = support::finish(&mut script);
    assert!(ended.code == 0 && ended.stdout.contains("/dev/pts/"), "{}{}", ended.stdout, ended.stderr);
}

/// The missing permissions listed in the output.
fn gaps(output: &str) -> Vec<&str> {
    let after = output.split("the cluster does not allow you to:\n").nth(1).unwrap_or_default();
    after.lines().map_while(|line| line.strip_prefix("  ")).collect()
}

fn the_listed_permissions_suffice_and_a_missing_one_skips_only_its_scenarios() {
    let cluster = Elsewhere::start();
    let restricted_user = cluster.restricted_user("restricted");
    let chosen = ["nexus", "--yes", "--allow-node-faults", "--allow-empty", "--only", "network.matrix,drain.quorum"];

    let refused = support::finish(&mut restricted_user.gauntlet("run", &chosen));
    refused.assert_code(2);
    let gaps = gaps(&refused.stderr);
    assert!(gaps.contains(&"create pods/eviction, only for drain-nodes"), "{gaps:#?}");
    assert!(gaps.contains(&"list, watch daemonsets (apps)"), "no scenario needs an agent on the nodes: {gaps:#?}");

    let listed = gaps.iter().filter(|gap| !gap.contains("pods/eviction"));
    restricted_user.allow(listed.map(|gap| gap.split(", only for").next().unwrap_or(gap)));
    let mut run = restricted_user.gauntlet("run", &chosen);
    let ran = support::finish(run.env("RUST_LOG", "gauntlet_cluster::access::retry=debug"));
    ran.assert_stdout(0, &["1 passed (manifests only), 1 skipped"]);
    let why = "drain-nodes (the cluster does not allow you to: create pods/eviction)";
    assert!(ran.words().contains(why), "{}", ran.stdout);
    // Ignore requests that were denied during cleanup. Cleanup tries to list every kind, including kinds that this user
    // may not list and that the run did not create.
    let before = ran.stderr.split("clean up:").next().unwrap_or_default();
    assert!(!before.contains("not allowed"), "something was done that was not listed: {before}");
    assert!(ran.stderr.contains("not allowed"), "forbidden requests are not logged: {}", ran.stderr);
}

/// Runs these tests one after another on one cluster. They can share it, since none leaves a namespace behind.
fn runs_leave_an_existing_cluster_as_they_found_it() {
    let cluster = Elsewhere::start();
    a_run_needs_confirmation_spares_foreign_namespaces_and_cleans_up(&cluster);
    without_an_image_for_the_agent_nothing_is_created(&cluster);
    orphans_of_a_killed_run_are_found_by_label(&cluster);
    super::host_commands::commands_keep_to_the_namespaces_of_the_run(&cluster);
    other_users_do_not_list_running_clusters_as_dead(&cluster);
    kubectl_applies_lists_and_talks_to_containers_over_pipes_and_terminals(&cluster);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        runs_leave_an_existing_cluster_as_they_found_it,
        #[slow]
        the_listed_permissions_suffice_and_a_missing_one_skips_only_its_scenarios,
        #[slow]
        a_backup_is_deployed_as_suspended,
    ]
}
