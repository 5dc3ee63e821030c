//! Runs the five main experiments on the small systems in `scenarios/tests/deployments`. Each experiment must pass on
//! the healthy deployment and fail on a mutant: a copy with a planted defect that only the experiment reveals. The
//! script `kind/experiments` runs the same tests on kind.

use super::case::Case;
use super::judged::Judged;
use super::kind::{self, SharedKind};
use super::run::run;
use gauntlet_findings::Outcome;
use gauntlet_provider_embedded::Embedded;
use live_test::{Failed, Test};

/// How long DNS caches an answer. With the usual 5 to 30 seconds, each replaced pod would add that wait.
const DNS_TTL_SECONDS: u32 = 1;

struct Experiment {
    scenario: &'static str,
    system: &'static str,
    overlay: &'static str,
    /// Checks that must pass on the healthy deployment. The test asserts each one, because the scenario would also pass
    /// if it never ran them.
    checks: &'static [&'static str],
    mutant: &'static str,
}

/// The experiments, with the longest first.
const EXPERIMENTS: &[Experiment] = &[
    Experiment {
        scenario: "backup.redis",
        system: "redis-cluster",
        overlay: "backed-up",
        checks: &["backup-files", "restore-works", "data-restored", "served-again"],
        mutant: "one-shard-of-three",
    },
    Experiment {
        scenario: "nats.peer-loss",
        system: "jetstream",
        overlay: "cluster",
        checks: &["served-again", "replicas-current", "messages-intact", "consumer-resumes"],
        mutant: "purged-at-a-restart",
    },
    Experiment {
        scenario: "drain.quorum",
        system: "jetstream",
        overlay: "cluster",
        checks: &["eviction-refused", "drain-completes", "quorum-kept", "unavailability", "messages-intact"],
        mutant: "together-without-a-pdb",
    },
    Experiment {
        scenario: "redis.failover",
        system: "redis-cluster",
        overlay: "replicated",
        checks: &["replica-takeover", "primary-rejoins", "replicated-writes", "acknowledged-writes"],
        mutant: "successor-is-emptied",
    },
    Experiment {
        scenario: "network.matrix",
        system: "guarded-redis",
        overlay: "guarded",
        checks: &["reachability", "as-declared", "store-closed"],
        mutant: "open-to-all",
    },
];

pub fn tests() -> Vec<Test> {
    let tests = EXPERIMENTS.iter().flat_map(|experiment| {
        let Experiment { scenario, mutant, .. } = experiment;
        [
            Test::new(module_path!(), &format!("{scenario}::passes"), || experiment.passes()),
            Test::new(module_path!(), &format!("{scenario}::fails_on::{mutant}"), || experiment.fails_on_mutant()),
        ]
    });
    tests.collect()
}

impl Experiment {
    fn passes(&self) -> Result<(), Failed> {
        let judged = self.run(&self.healthy()?)?;
        judged.expect_pass()?;
        for check in self.checks {
            let id = format!("{}/{check}", self.scenario);
            let mut held = judged.observations.checks.iter().filter(|result| result.outcome == Outcome::Passed);
            judged.expect(held.any(|result| result.check.id.to_string() == id), &format!("{id} to hold"))?;
        }
        Ok(())
    }

    fn fails_on_mutant(&self) -> Result<(), Failed> {
        let (mutant, case) = self.healthy()?.with_mutant(&format!("{}/{}", self.scenario, self.mutant))?;
        let judged = self.run(&case)?;
        judged.expect_detection(&mutant)?;
        let has_fault = judged.observations.faults.iter().any(|fault| fault.effect.is_shown());
        judged.expect(has_fault, "a fault with a proven effect")
    }

    fn healthy(&self) -> Result<Case, Failed> {
        Ok(Case::small(self.system)?.with_overlay(self.overlay))
    }

    fn run(&self, case: &Case) -> Result<Judged, Failed> {
        if kind::images().is_some() {
            return run(case, self.scenario, SharedKind::new()?);
        }
        let provider = Embedded { dns_ttl: Some(DNS_TTL_SECONDS), ..Embedded::default() };
        run(case, self.scenario, provider)
    }
}
