//! Non-root users get a verdict too.

use crate::support::host::assert_nothing_is_left;
use crate::support::{Ended, Place, finish, releases};
use live_test::ordinary_user::OrdinaryUser;

const POD: &str = "apiVersion: v1
kind: Pod
metadata: {name: tool}
spec:
  containers:
    - {name: tool, image: busybox, command: [sleep, infinity], resources: {limits: {memory: 64Mi}}}
";

/// The scenarios that demand most of a cluster: policies, crashed containers, network partitions, drains, lost volumes
/// and restores.
const DEMANDING: [&str; 9] = [
    "network.matrix",
    "redis.failover",
    "drain.quorum",
    "nats.peer-loss",
    "nats.quorum-loss",
    "nats.partition",
    "backup.redis",
    "backup.nats",
    "incomplete-backups",
];

/// Runs Gauntlet as `user` and asserts that the run passes and leaves nothing but its report.
fn passed(user: &OrdinaryUser, arguments: &[&str]) -> Ended {
    let mut command = user.command(env!("CARGO_BIN_EXE_gauntlet").as_ref()).expect("a copy of the program");
    let state = user.home().join("state");
    command.arg("run").args(arguments).env("GAUNTLET_STATE_DIR", &state).env("CI", "1").env("GAUNTLET_PULL", "never");
    // Gauntlet unpacks the bundled systems into the cache directory.
    command.env("XDG_CACHE_HOME", user.home().join("cache"));
    let ended = finish(&mut command);
    ended.assert_code(0);
    let run = ended.stderr.lines().find_map(|line| line.strip_prefix("run ")?.split(':').next());
    assert_nothing_is_left(&state, run.expect("a run prints its id first"), std::time::Duration::from_secs(10));
    ended
}

fn an_ordinary_user_gets_a_verdict() {
    releases::install_for_ordinary_users();
    let place = Place::new();
    let user = OrdinaryUser::with_home(&place.path("home")).expect("a home");
    std::fs::write(user.home().join("pod.yaml"), POD).expect("the manifest can be written");
    passed(&user, &["pod.yaml", "--smoke", "--nodes", "1"]);
}

fn an_ordinary_user_gets_the_verdicts_of_demanding_scenarios() {
    releases::install_for_ordinary_users();
    let place = Place::new();
    // Only root can install the programs that Cordum needs, so a first run as root installs them.
    place.gauntlet(&["run", "cordum", "--only", "deployment.ready"]).assert_code(0);
    let user = OrdinaryUser::with_home(&place.path("home")).expect("a home");
    let ended = passed(&user, &["cordum", "--exact", "--only", &DEMANDING.join(",")]);
    assert!(ended.stdout.contains(&format!("{} passed", DEMANDING.len())), "{}", ended.stdout);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        #[slow]
        #[alone]
        an_ordinary_user_gets_the_verdicts_of_demanding_scenarios,
        an_ordinary_user_gets_a_verdict,
    ]
}
