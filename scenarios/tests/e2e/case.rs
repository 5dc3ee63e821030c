//! What a test deploys: a system, one of its overlays, and perhaps a mutant.

use crate::machine;
use crate::run::needs_cluster;
use gauntlet_core::Error;
use gauntlet_core::contract::Deployment;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_engine::system::System;
use gauntlet_engine::{RerunCommand, Scenario};
use gauntlet_systems::{Found, Mutant};
use scenarios::registry;
use scenarios::replacement::overlay_before;
use std::sync::Arc;

/// The fixed date of all tests, so that a contract's accepted failures do not expire.
const DAY: &str = "2026-01-01";

#[derive(Clone)]
pub struct Case {
    /// The name of a bundled system, or a folder.
    pub system: String,
    pub found: Arc<Found>,
    /// `None` for the default overlay.
    pub overlay: Option<String>,
    pub mutant: Option<Mutant>,
    /// How many of the machine's cluster slots its cluster takes.
    pub slots: usize,
}

impl Case {
    /// A healthy system, with enough slots for any scenario.
    pub fn load(system: &str) -> Result<Self, Error> {
        let found = Arc::new(gauntlet_systems::load(system, &registry::sections())?);
        // Cordum's clients keep a processor busy. With fewer than two, its stores are slower than it promises.
        let slots = if system == "cordum" { 4 } else { 2 };
        Ok(Self { system: system.to_owned(), found, overlay: None, mutant: None, slots })
    }

    pub fn with_overlay(&self, overlay: Option<&str>) -> Self {
        Self { overlay: overlay.map(str::to_owned), ..self.clone() }
    }

    pub fn with_mutant(&self, mutant: &Mutant) -> Self {
        Self { overlay: mutant.overlay.clone(), mutant: Some(mutant.clone()), ..self.clone() }
    }

    pub fn deployment(&self) -> Deployment<'_> {
        self.found.contract.deployment(self.overlay.as_deref()).expect("the contract has the overlay")
    }

    /// The system with its model, once the machine has the programs that render it.
    pub async fn modelled_system(&self, is_simulated: bool) -> Result<System, Error> {
        let deployment = self.deployment();
        machine::require_kustomize().await;
        if deployment.overlay.has_chart {
            machine::require_helm().await;
        }
        let overlay = deployment.overlay_name.to_owned();
        let mutant = self.mutant.as_ref().map(|mutant| mutant.folder.clone());
        let system = System::new(self.found.contract.clone(), self.found.folder.clone(), overlay, mutant);
        system.accepting(DAY, vec![]).modelled(is_simulated, &registry::sections()).await
    }

    /// The system as the engine takes it, once the machine has what these scenarios need for it.
    pub async fn prepare(&self, scenarios: &[&'static dyn Scenario]) -> Result<System, Error> {
        let mut system = self.modelled_system(true).await?;
        if scenarios.iter().any(|scenario| scenario.info().cluster == ClusterNeed::PreviousRelease) {
            let previous = release_before(&system, scenarios).await?;
            system.previous = Some(Arc::new(previous.modelled(true, &registry::sections()).await?));
        }
        if scenarios.iter().copied().any(needs_cluster) {
            machine::require_cluster(&system, scenarios).await?;
        } else {
            machine::require_control_plane().await;
        }
        Ok(system)
    }

    /// The command line that repeats the run.
    pub fn rerun_command(&self) -> RerunCommand {
        let mutant = self.mutant.as_ref().map(|mutant| format!(" --mutant {}", mutant.id())).unwrap_or_default();
        let command = format!("gauntlet run {} --overlay {}{mutant}", self.system, self.deployment().overlay_name);
        RerunCommand { command, ..RerunCommand::default() }
    }
}

/// The previous release: a migration's source overlay, or else the unmutated overlay. Without a mutant, which is a
/// change itself, its pod templates are changed.
async fn release_before(system: &System, scenarios: &[&'static dyn Scenario]) -> Result<System, Error> {
    let deployment = system.deployment().ok_or_else(|| Error::harness("there is no such overlay"))?;
    let mut before = scenarios.iter().map(|scenario| overlay_before(scenario.info().name, deployment));
    if let Some(other) = before.find(|overlay| *overlay != system.overlay) {
        return Ok(system.at_overlay(other));
    }
    let healthy = system.at_overlay(&system.overlay);
    if system.mutant.is_some() {
        return Ok(healthy);
    }
    let rendered = healthy.render().await?;
    let mut objects = rendered.objects.clone();
    // The pod template of a Job is immutable.
    let workloads = objects.iter_mut().filter(|object| object["kind"] != "Job");
    for template in workloads.filter_map(|object| object.pointer_mut("/spec/template")) {
        template["metadata"]["annotations"]["release"] = "before".into();
    }
    Ok(healthy.with_objects(objects, rendered.by.clone()))
}
