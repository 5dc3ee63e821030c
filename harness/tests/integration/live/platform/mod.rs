//! Tests objects that controllers create, and Services that stand in for hosts outside of the cluster.

use crate::support::{Ended, Place, assert_says};
use gauntlet_cluster::host::apt;

const CONTROLLER: &str = include_str!("controller.yaml");
const REPLACEMENT: (&str, &str) = ("replacement.yaml", include_str!("replacement.yaml"));
const SHOP: (&str, &str) = ("shop.yaml", include_str!("shop.yaml"));

fn run(files: &[(&str, &str)], only: &str) -> Ended {
    live_test::require_root();
    tokio::runtime::Runtime::new().unwrap().block_on(apt::install(&["curl"])).unwrap();
    let mut arguments = vec!["run", "--pull", "never", "--parallel", "1", "--only", only];
    arguments.extend(files.iter().map(|(name, _)| *name));
    Place::with_files(files).gauntlet(&arguments)
}

fn bare_pods_and_late_workloads_are_disturbed_and_settings_are_not_awaited() {
    let ended = run(&[("all.yaml", CONTROLLER)], "deployment.ready,pod.kill");
    let says = [
        "also tested: Pod team/cache, Pod team/web-pods",
        "also tested: Deployment late/report",
        "only checked for completion: Pod team/seed",
        "get no status: Flag default/verbose",
        "2 passed",
    ];
    assert_says(&ended, 0, &says);
}

fn a_late_crash_loop_in_a_new_namespace_fails_with_its_log_redacted() {
    let ended = run(&[("all.yaml", &CONTROLLER.replace("sleep 9999", "exit 1"))], "deployment.ready");
    assert_says(&ended, 1, &["deployment.ready failed", "report", "using"]);
    assert!(![ended.stdout, ended.stderr].concat().contains("made-up-42-value"));
}

fn a_bare_pod_that_is_not_brought_back_fails() {
    let once = CONTROLLER.replace("&& pod web", "&& [ \"$is_first\" ] && pod web");
    assert_says(&run(&[("all.yaml", &once)], "pod.kill"), 1, &["pod.kill failed", "web-pods"]);
}

fn a_created_job_fails_also_while_it_is_retried_and_after_it_is_deleted() {
    for (settings, says) in
        [("backoffLimit: 9", "seed completes"), ("backoffLimit: 0, ttlSecondsAfterFinished: 0", "was deleted")]
    {
        let job = format!(
            "create apis/batch/v1/namespaces/team/jobs '{{metadata: {{name: seed}}, spec: {{{settings}, \
             template: {{spec: {{restartPolicy: Never, containers: [{{name: main, image: \"busybox:1.36\", \
             command: [sh, -c, sleep 2; exit 1]}}]}}}}}}}}' #"
        );
        let ended = run(&[("all.yaml", &CONTROLLER.replace("pod seed", &job))], "deployment.ready");
        assert_says(&ended, 1, &["seed", says]);
    }
}

fn a_start_that_needs_an_outside_host_shows_how_to_replace_it() {
    assert_says(&run(&[SHOP], "deployment.ready"), 3, &["gauntlet.test/replaces: carts.db.example.com"]);
}

fn a_replacement_is_reached_through_an_ip_block_and_is_a_dependency() {
    let ended = run(&[REPLACEMENT, SHOP], "deployment.ready,dependency.outage");
    assert_says(&ended, 0, &["answers instead: carts.db.example.com", "2 passed"]);
}

fn a_rule_for_pods_does_not_pass_for_one_that_leads_outside() {
    let inside = SHOP.1.replace("{ipBlock: {cidr: 172.20.0.0/24}}], ports: [{port: 6380}]", "{podSelector: {}}]");
    let ended = run(&[REPLACEMENT, (SHOP.0, &inside)], "deployment.ready");
    assert_says(&ended, 1, &["at every address outside of the cluster"]);
}

fn a_replacement_is_refused_where_pods_would_reach_the_real_host() {
    let ended = Place::with_files(&[REPLACEMENT, SHOP]).gauntlet(&["run", REPLACEMENT.0, SHOP.0, "--cluster", "kind"]);
    assert_says(&ended, 2, &["pods would reach the real host"]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        #[slow]
        bare_pods_and_late_workloads_are_disturbed_and_settings_are_not_awaited,
        #[slow]
        a_late_crash_loop_in_a_new_namespace_fails_with_its_log_redacted,
        #[slow]
        a_bare_pod_that_is_not_brought_back_fails,
        #[slow]
        a_created_job_fails_also_while_it_is_retried_and_after_it_is_deleted,
        #[slow]
        a_start_that_needs_an_outside_host_shows_how_to_replace_it,
        #[slow]
        a_replacement_is_reached_through_an_ip_block_and_is_a_dependency,
        #[slow]
        a_rule_for_pods_does_not_pass_for_one_that_leads_outside,
        a_replacement_is_refused_where_pods_would_reach_the_real_host,
    ]
}
