//! The deployment guides of two bundled systems, Gorax and KOSMOS, contain faulty NetworkPolicies. Tests that these
//! policies block exactly the connections that are documented in each system's findings.

use super::case::Case;
use super::run::run;
use gauntlet_provider_embedded::Embedded;
use gauntlet_recording::Verdict;
use gauntlet_recording::matrix::probes::Reached;
use live_test::{Failed, Test};
use std::collections::BTreeSet;

/// The connections, by source and port, that each system's policies block if they are copied unchanged from its
/// deployment guide. These are findings 3 to 5 of Gorax, and 2 to 4 of KOSMOS.
const BLOCKED_AS_PRINTED: [(&str, &[(&str, u16)]); 2] = [
    ("gorax", &[("ingress-nginx", 8080), ("prometheus", 8080), ("prod-gorax-api", 53), ("prod-gorax-api", 5432)]),
    (
        "kosmos",
        &[("postgres", 53), ("dragonfly", 53), ("nats", 53), ("minio", 53), ("prometheus", 8000), ("traefik", 8000)],
    ),
];

pub fn tests() -> Vec<Test> {
    Vec::from(BLOCKED_AS_PRINTED.map(|(system, blocked)| {
        let name = format!("{system}_breaks_as_its_findings_say");
        Test::new(module_path!(), &name, move || blocks_only(system, blocked)).slow()
    }))
}

fn blocks_only(system: &str, expected: &[(&str, u16)]) -> Result<(), Failed> {
    let case = Case::bundled(system)?.with_overlay("printed");
    let judged = run(&case, "network.matrix", Embedded::default())?;
    judged.expect(judged.verdict == Verdict::Failed, "a failure")?;
    let mut blocked = BTreeSet::new();
    for result in
        judged.observations.checks.iter().filter(|check| check.is_failed() && check.check.id.name() == "reachability")
    {
        if let Some(Reached { unexpected, .. }) = result.finding.read() {
            blocked.extend(unexpected.into_iter().map(|cell| (cell.from, cell.port)));
        }
    }
    let expected: BTreeSet<_> = expected.iter().map(|(from, port)| ((*from).to_owned(), *port)).collect();
    judged.expect(blocked == expected, &format!("{expected:?} to be blocked, not {blocked:?}"))
}
