//! The integration tests of the scenarios. Each scenario passes on healthy systems, fails on the mutants that it exists
//! to catch, and is inconclusive when its fault is made ineffective.
//!
//! By default these run: the [`small`] deployments, the short [`parts`], and what needs no cluster. The others take
//! hours, and are ignored.

mod bundled;
mod case;
mod ci_log;
mod contract;
mod ineffective;
mod judged;
mod kind;
mod machine;
mod manifests;
mod mutual_tls;
mod parts;
mod printed_policies;
mod redis_init;
mod redis_spread;
mod rendered;
mod run;
mod small;

use live_test::Trial;
use std::process::ExitCode;

fn main() -> ExitCode {
    // This program is also the cluster's server, and the agent and the stand-ins in its pods.
    gauntlet_provider_embedded::dispatch();
    if let Some(exit) = bundled_standins::dispatch() {
        return exit;
    }
    let _ = rustls::crypto::ring::default_provider().install_default();
    libtest_mimic::run(&live_test::waiting_arguments(), longest_first()).exit_code()
}

/// All tests, in the order in which they start.
fn longest_first() -> Vec<Trial> {
    let mut longest_part = parts::trials();
    let other_parts = longest_part.split_off(1);
    let functions = live_test::concat([
        redis_init::tests(),
        mutual_tls::tests(),
        rendered::tests(),
        redis_spread::tests(),
        contract::tests(),
        ci_log::tests(),
    ]);
    let functions = functions.into_iter().map(Trial::from).collect();
    let groups = [longest_part, small::trials(), other_parts, printed_policies::trials(), functions, bundled::trials()];
    groups.into_iter().flatten().collect()
}
