//! Tests that unusual settings of the host, or of the process that starts Gauntlet, do not leak into pods. Also tests
//! that a problem of the host is not reported as a failure of the deployment.

use super::verdicts::with_script;
use super::{assert_says, run, start};
use crate::support::{Ended, Place, finish};
use gauntlet_cluster::host::programs;
use serde_json::{Value, json};
use std::fs::{self, Permissions};
use std::os::unix::fs::PermissionsExt;
use std::process::Command;

const ARCHIVE: [&str; 2] = ["--image-archive", "layout"];

/// Runs `script` in a new mount namespace, and passes `command` to it as `"$@"`.
fn called_by(script: &str, command: &Command) -> Ended {
    let mut caller = Command::new("unshare");
    caller.args(["--mount", "bash", "-ec", script, "caller"]).arg(command.get_program()).args(command.get_args());
    caller.envs(command.get_envs().filter_map(|(name, value)| Some((name, value?))));
    finish(caller.current_dir(command.get_current_dir().unwrap()))
}

/// A Job that runs the image once. `container` has extra fields for the Job's container.
fn job(mut container: Value, volumes: Value) -> Value {
    container["name"] = "main".into();
    container["image"] = "shop/web:1".into();
    let pod = json!({"restartPolicy": "Never", "containers": [container], "volumes": volumes});
    json!({"apiVersion": "batch/v1", "kind": "Job", "metadata": {"name": "once"},
        "spec": {"backoffLimit": 0, "template": {"spec": pod}}})
}

fn start_job(place: &Place) -> Command {
    start(place, &[job(json!({}), json!([]))], &ARCHIVE)
}

/// Writes a fake `runc` that fails if its arguments match the shell `pattern`. Returns a script for [`called_by`] that
/// puts this `runc` on the `PATH`.
fn with_runtime_that_refuses(place: &Place, pattern: &str) -> &'static str {
    live_test::require_program("runc");
    let real = programs::find("runc").unwrap();
    let refusal = r#"echo 'msg="cannot read from the pipe"' > "$4"; exit 1"#;
    let script = format!("#!/bin/sh\ncase \"$*\" in {pattern}) {refusal};; esac\nexec {} \"$@\"\n", real.display());
    fs::write(place.path("runc"), script).unwrap();
    for path in [place.path(""), place.path("runc")] {
        fs::set_permissions(path, Permissions::from_mode(0o755)).unwrap();
    }
    r#"PATH=$PWD:$PATH exec "$@""#
}

fn a_pod_inherits_nothing_unusual_from_the_caller() {
    let place = with_script(
        r#"set -x; test "$(umask) $(ulimit -s) $(ulimit -f) $(ulimit -n)" = "0022 8192 unlimited $(ulimit -Hn)"
        grep 'SigBlk:.0*$' /proc/1/status; grep 'SigIgn:.*000[04]$' /proc/1/status; grep -x 200 /proc/1/oom_score_adj
        test -z "$LC_ALL$NOTIFY_SOCKET"; cat /etc/resolv.conf /var/run/secrets/kubernetes.io/serviceaccount/token"#,
    );
    let caller = r#"umask 077; ulimit -S -n 256 -s 65536 -f 4000000; echo 200 > /proc/self/oom_score_adj
        export GAUNTLET_STATE_DIR='my state,ü:1' TMPDIR="$PWD/my files"
        mkdir "$GAUNTLET_STATE_DIR" "$TMPDIR"
        mount --bind --options nosuid,nodev,noatime "$GAUNTLET_STATE_DIR" "$GAUNTLET_STATE_DIR"
        exec env --ignore-signal=HUP,INT,USR1,TERM,CHLD --block-signal=TERM,USR2,CHLD --unset HOME \
            LC_ALL=tr_TR.UTF-8 TZ=Asia/Kathmandu NOTIFY_SOCKET=/run/absent ETCD_NAME=other "$@""#;
    let job = job(json!({"securityContext": {"runAsUser": 1234}}), json!([]));
    assert_says(&called_by(caller, &start(&place, &[job], &ARCHIVE)), 0, &["1 passed"]);
}

fn a_pod_mounts_the_nodes_devices_and_files_in_any_order() {
    let place = with_script("test -c /dev/null; test -f /etc/localtime; test -c /host/dev/urandom");
    let volumes = json!([
        {"name": "dev", "hostPath": {"path": "/dev"}},
        {"name": "zone", "hostPath": {"path": "/etc/localtime"}},
        {"name": "empty", "emptyDir": {}},
    ]);
    let mounts = [("dev", "/dev"), ("zone", "/etc/localtime"), ("dev", "/host/dev"), ("empty", "/host")];
    let mounts = mounts.map(|(name, path)| json!({"name": name, "mountPath": path}));
    assert_says(&run(&place, &[job(json!({"volumeMounts": mounts}), volumes)], &ARCHIVE), 0, &["1 passed"]);
}

fn a_runtime_that_starts_nothing_fails_the_self_test_of_a_run_and_of_doctor() {
    let place = with_script("true");
    let caller = with_runtime_that_refuses(&place, "*--detach*");
    for command in [start_job(&place), place.command(&["doctor"])] {
        assert_says(&called_by(caller, &command), 3, &["failed its self-test", "cannot read from the pipe"]);
    }
}

fn a_container_that_the_runtime_cannot_create_is_inconclusive() {
    let place = with_script("true");
    let ended = called_by(with_runtime_that_refuses(&place, "*-main-0"), &start_job(&place));
    assert_says(&ended, 3, &["once does not start", "the node's runtime could not create"]);
}

fn a_program_that_meets_the_machines_limit_of_open_files_is_inconclusive() {
    let place = with_script("ulimit -n 3000 || { echo too many open files; exit 1; }");
    let caller = r#"ulimit -n 1024; exec setpriv --bounding-set -sys_resource "$@""#;
    assert_says(&called_by(caller, &start_job(&place)), 3, &["only 1024 files", "ulimit -Hn"]);
}

fn a_machine_that_cannot_run_images_gets_its_remedy_from_a_run_and_from_doctor() {
    let overlay = "mkdir -p low up work; mount -t overlay -o lowerdir=low,upperdir=up,workdir=work none state; exec";
    for (caller, code, says) in [
        (overlay, 3, "--volume"),
        ("mount -t tmpfs -o noexec none state; exec", 2, "noexec"),
        ("exec setpriv --bounding-set -sys_admin", 2, "privileged"),
    ] {
        let place = with_script("true");
        let caller = format!("mkdir -p state; {caller} \"$@\"");
        assert_says(&called_by(&caller, &start_job(&place)), code, &[says]);
        assert_says(&called_by(&caller, &place.command(&["doctor"])), 3, &[says]);
    }
}

fn a_disk_that_fills_up_is_named() {
    let place = with_script("cat /dev/zero > /file 2> /dev/null");
    let caller = r#"mkdir -p state; mount -t tmpfs -o size=600m none state; exec "$@""#;
    assert_says(&called_by(caller, &start_job(&place)), 3, &["is full"]);
}

fn doctor_says_what_it_has_proved_and_leaves_no_cluster() {
    live_test::require_root();
    crate::support::releases::install_for_ordinary_users();
    let place = Place::new();
    assert_says(&place.gauntlet(&["doctor"]), 0, &["ok self-test a pod started"]);
    assert_eq!(place.path("state/clusters").read_dir().unwrap().count(), 0);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        #[slow]
        a_pod_inherits_nothing_unusual_from_the_caller,
        #[slow]
        a_pod_mounts_the_nodes_devices_and_files_in_any_order,
        #[slow]
        a_runtime_that_starts_nothing_fails_the_self_test_of_a_run_and_of_doctor,
        #[slow]
        a_container_that_the_runtime_cannot_create_is_inconclusive,
        #[slow]
        a_program_that_meets_the_machines_limit_of_open_files_is_inconclusive,
        #[slow]
        a_machine_that_cannot_run_images_gets_its_remedy_from_a_run_and_from_doctor,
        #[slow]
        a_disk_that_fills_up_is_named,
        doctor_says_what_it_has_proved_and_leaves_no_cluster,
    ]
}
