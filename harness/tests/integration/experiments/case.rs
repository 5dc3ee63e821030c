//! What a test deploys: a system, one of its overlays, and perhaps a mutant.

use crate::support::machine;
use gauntlet_engine::RerunCommand;
use gauntlet_engine::system::System;
use gauntlet_findings::Error;
use gauntlet_model::contract::OverlayContract;
use gauntlet_scenarios::registry;
use gauntlet_systems::{Found, Mutant};

pub struct Case {
    /// The name of a bundled system, or a directory.
    system: String,
    found: Found,
    /// `None` for the default overlay.
    overlay: Option<String>,
    mutant: Option<Mutant>,
}

impl Case {
    /// The default overlay of a bundled system.
    pub fn bundled(system: &str) -> Result<Self, Error> {
        let found = gauntlet_systems::load(system, &registry::sections())?;
        Ok(Self { system: system.to_owned(), found, overlay: None, mutant: None })
    }

    /// The default overlay of a system in `scenarios/tests/deployments`.
    pub fn small(system: &str) -> Result<Self, Error> {
        Self::bundled(&format!("{}/../scenarios/tests/deployments/{system}", env!("CARGO_MANIFEST_DIR")))
    }

    pub fn with_overlay(self, overlay: &str) -> Self {
        Self { overlay: Some(overlay.to_owned()), ..self }
    }

    /// The system's mutant with the id `SCENARIO/NAME`, and the case that deploys it.
    pub fn with_mutant(self, id: &str) -> Result<(Mutant, Self), Error> {
        let mutant = gauntlet_systems::mutant(&self.found.directory, id)?;
        Ok((mutant.clone(), Self { overlay: mutant.overlay.clone(), mutant: Some(mutant), ..self }))
    }

    fn overlay_contract(&self) -> OverlayContract<'_> {
        self.found.contract.for_overlay(self.overlay.as_deref()).expect("the contract has the overlay")
    }

    /// Installs kustomize if it is missing, and returns the system together with the model that is derived from its
    /// manifests.
    pub async fn modelled_system(&self, is_simulated: bool) -> Result<System, Error> {
        machine::require_kustomize().await;
        let overlay = self.overlay_contract().overlay_name.to_owned();
        let mutant = self.mutant.as_ref().map(|mutant| mutant.directory.clone());
        let system = System::new(self.found.contract.clone(), self.found.directory.clone(), overlay, mutant);
        system.expecting_failures(vec![]).modelled(is_simulated, &registry::sections()).await
    }

    /// The command line that repeats the run.
    pub fn rerun_command(&self) -> RerunCommand {
        let mutant = self.mutant.as_ref().map(|mutant| format!(" --mutant {}", mutant.id())).unwrap_or_default();
        let command =
            format!("gauntlet run {} --overlay {}{mutant}", self.system, self.overlay_contract().overlay_name);
        RerunCommand { command, ..RerunCommand::default() }
    }
}
