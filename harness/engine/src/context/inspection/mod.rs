//! What a scenario without faults can do: start Gauntlet's own pods, wait, and read the results of background checks.
//!
//! - `noticed`: background checks that run in every scenario
//! - `faults`: the faults so far; `intervals`: when they were in place, and what they hit
//! - `steady_state`: waits for the steady state; `back_off`: waits that do not count the back-off that faults have
//!   caused
//! - `inconclusive`: failures that the deployment did not cause

mod back_off;
mod faults;
mod inconclusive;
mod intervals;
pub(crate) mod noticed;
mod steady_state;

use super::ResultContext;
use crate::release::Release;
use crate::startup::Start;
use faults::Faults;
use gauntlet_manifests::endpoint::Endpoint;
use gauntlet_model::Contract;
use noticed::Noticed;
use std::collections::BTreeSet;
use std::ops::Deref;
use std::sync::Arc;

/// The context of an inspection, and of the clients of any scenario. It cannot inject faults or roll out releases.
#[derive(Clone)]
pub struct InspectionContext {
    pub(crate) reporting: ResultContext,
    pub(crate) noticed: Noticed,
    pub(crate) faults: Faults,

    /// How many runs have used the cluster before this one.
    pub(crate) earlier_runs: u32,

    /// Whether this is a smoke test, which runs only the most important part of the scenario.
    pub is_smoke_test: bool,
}

impl Deref for InspectionContext {
    type Target = ResultContext;

    fn deref(&self) -> &ResultContext {
        &self.reporting
    }
}

impl InspectionContext {
    /// A copy of the context with a different contract for the same overlay.
    #[must_use]
    pub fn with_contract(&self, contract: Contract) -> Self {
        let mut ctx = self.clone();
        ctx.reporting.deployed.live.contract = Arc::new(contract);
        ctx
    }

    /// A copy of the context whose clients use these endpoints.
    #[must_use]
    pub fn with_endpoints(&self, endpoints: Vec<Endpoint>) -> Self {
        let mut ctx = self.clone();
        ctx.reporting.deployed.live.endpoints = endpoints.into();
        ctx
    }

    /// Picks one of `candidates` using the seed. A note lists the choice and all candidates, because the candidates
    /// depend on the live system, so another run with the same seed may pick differently.
    pub fn choose<'a, T>(&self, label: &str, candidates: &'a [T], name: impl Fn(&T) -> String) -> Option<&'a T> {
        let chosen = self.seed.choose(label, candidates)?;
        let names: Vec<String> = candidates.iter().map(&name).collect();
        self.note(format!("chosen by the seed: {} of {}", name(chosen), names.join(", ")));
        Some(chosen)
    }

    pub(super) fn start<'a>(&'a self, release: &'a Release, namespaces: &'a BTreeSet<String>) -> Start<'a> {
        Start {
            scenario: self.info.name,
            system: &release.system,
            workloads: &release.workloads,
            namespaces,
            has_given_size: false,
            cluster: self.cluster(),
            view: self.view(),
            redactor: &self.redactor,
        }
    }
}
