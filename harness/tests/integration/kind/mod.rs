//! Tests the kind provider without kind or Docker: fake programs record their calls and fail on demand. The embedded
//! cluster serves the API.
//!
//! - [`machine`]: the fake programs
//! - [`refused`], [`steps`], [`whole`], [`ended`]: runs that are refused, fail to launch, complete, or are killed or
//!   interrupted
//! - [`nodes`]: leftover node faults; [`orphans`]: unrecorded clusters

mod ended;
mod machine;
mod nodes;
mod orphans;
mod refused;
mod steps;
mod whole;

pub fn tests() -> Vec<live_test::Test> {
    live_test::concat([
        ended::tests(),
        orphans::tests(),
        nodes::tests(),
        refused::tests(),
        steps::tests(),
        whole::tests(),
    ])
}
