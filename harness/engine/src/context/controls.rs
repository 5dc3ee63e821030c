//! One clean control serves the later scenarios of a run that have the same load on the same release.

use super::ScenarioContext;
use gauntlet_core::{Control, Error, Finding, findings};
use std::collections::BTreeMap;
use std::sync::atomic::Ordering;
use std::sync::{Mutex, PoisonError};

findings! {
    EarlierControl { scenario: String, control: Finding } = "earlier-control" => format!("{control}, in {scenario}");
}

/// The clean controls of one repetition on one version of Kubernetes, by their load.
#[derive(Default)]
pub(crate) struct Controls(Mutex<BTreeMap<String, Finding>>);

impl ScenarioContext {
    /// The clean control that an earlier scenario had for this `load`, or else the result of `run`.
    /// The description of the load must name everything that the control depends on.
    ///
    /// # Errors
    /// Those of `run`.
    pub async fn control(
        &self,
        load: String,
        run: impl Future<Output = Result<Control, Error>>,
    ) -> Result<Control, Error> {
        // After a fault, the system may no longer be the one that the control has seen.
        let Some(controls) = self.controls.as_ref().filter(|_| !self.is_disturbed.load(Ordering::Relaxed)) else {
            return run.await;
        };
        let clean = || controls.0.lock().unwrap_or_else(PoisonError::into_inner);
        let earlier = clean().get(&load).cloned();
        if let Some(finding) = earlier {
            return Ok(Control::Clean { finding });
        }
        let control = run.await?;
        if let Control::Clean { finding } = &control {
            clean().insert(load, EarlierControl { scenario: self.name.clone(), control: finding.clone() }.into());
        }
        Ok(control)
    }
}
