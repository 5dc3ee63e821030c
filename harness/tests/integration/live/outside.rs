//! External clients that connect through an Ingress and a Gateway, on an embedded cluster where nginx stands in for the
//! controller.

use crate::support::{Ended, Place, in_harness};

fn ready(overlay: &str) -> Ended {
    live_test::require_root();
    live_test::require_program("curl");
    let system = in_harness("tests/outside");
    let system = system.to_str().expect("the path is UTF-8");
    Place::new().gauntlet(&["run", system, "--overlay", overlay, "--smoke"])
}

fn clients_are_answered_over_every_protocol() {
    // This test runs alone. Beside other tests, its many TLS clients cannot keep their rate, and the run is
    // inconclusive.
    let ended = ready("only");
    ended.assert_code(0);
    // Gauntlet skips an endpoint that has no address, so the run could pass without sending any request.
    assert!(!ended.words().contains("skipped: the endpoint"), "{}", ended.stdout);
}

fn another_certificate_than_that_of_the_ingress_is_found() {
    ready("other-certificate").assert_stdout(1, &["the certificate is not that of the Secret"]);
}

fn a_route_that_its_controller_refuses_is_found_though_a_proxy_answers() {
    ready("refused-route").assert_stdout(1, &["HTTPRoute outside/cart is not accepted"]);
}

fn a_promise_with_endpoints_that_have_no_address_passes_only_in_part() {
    ready("no-address").assert_stdout(0, &["passed, but not all checks ran: outside"]);
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![
        #[slow]
        #[alone]
        clients_are_answered_over_every_protocol,
        #[slow]
        another_certificate_than_that_of_the_ingress_is_found,
        #[slow]
        a_promise_with_endpoints_that_have_no_address_passes_only_in_part,
        #[slow]
        a_route_that_its_controller_refuses_is_found_though_a_proxy_answers,
    ]
}
