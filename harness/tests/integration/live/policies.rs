//! `network.matrix` without a contract, and the blocked calls that `deployment.ready` sees.

use super::coverage::assert_ends;
use crate::support::run_as_root;

const GUARDED: &str = include_str!("../../../../scenarios/tests/deployments/guarded-redis/deploy/redis.yaml");

fn blocked_needs_fail_and_likely_mistakes_warn() {
    let ended = run_as_root(&[("all.yaml", include_str!("policies.yaml"))], "all.yaml --only network.matrix");
    ended.assert_code(1);
    let output = ended.words();
    for expected in [
        "cart 8080/tcp: expected allowed, seen timeout",
        "dns 53/udp: expected allowed, seen timeout",
        "shards 16379/tcp: expected allowed, seen timeout",
        "admin → cart 8080/tcp is blocked",
        "NetworkPolicy debugging opens it to everybody",
        "NetworkPolicy shards lets a stranger reach this store",
    ] {
        assert!(output.contains(expected), "{expected:?} is not in the output:\n{output}");
    }
    for wrong in ["check failed: admin", "check failed: cart", "cart → dns"] {
        assert!(!output.contains(wrong), "{wrong:?} is in the output:\n{output}");
    }
}

fn a_guarded_store_passes_without_a_warning() {
    run_as_root(&[("all.yaml", GUARDED)], "all.yaml --only network.matrix --strict").assert_code(0);
}

fn a_blocked_call_fails_a_smoke_test_only_if_the_manifests_state_its_address() {
    let objects: Vec<&str> = include_str!("policies.yaml").split("---\n").take(5).collect();
    let unstated = objects.join("---\n");
    assert_ends(&unstated, "--smoke", 0, &["dropped by the ingress rules of NetworkPolicy cart"]);
    let stated = unstated.replace("-sm 3 cart", "-sm 3 http://cart:80");
    assert_ends(&stated, "--smoke", 1, &["the address is in its command of call"]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        #[slow]
        blocked_needs_fail_and_likely_mistakes_warn,
        a_guarded_store_passes_without_a_warning,
        #[slow]
        a_blocked_call_fails_a_smoke_test_only_if_the_manifests_state_its_address,
    ]
}
