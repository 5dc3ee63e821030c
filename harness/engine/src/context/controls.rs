//! The part of the control that the scenarios of a run share: a load without any fault, which is read back.

use super::ScenarioContext;
use gauntlet_core::{Control, Error};
use parking_lot::Mutex;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// The clients whose load was read back whole, in one repetition on one version of Kubernetes.
#[derive(Default)]
pub(crate) struct Controls(Mutex<BTreeSet<String>>);

impl ScenarioContext {
    /// Whether the load of these `clients` was clean in an earlier scenario.
    pub fn has_control(&self, clients: &str) -> bool {
        self.shared_controls().0.lock().contains(clients)
    }

    /// After a fault, the system may no longer be the one that a control has seen.
    fn shared_controls(&self) -> Arc<Controls> {
        self.controls.clone().filter(|_| !self.faults.is_disturbed.load(Ordering::Relaxed)).unwrap_or_default()
    }

    /// Runs `read_back`, unless it was clean for these `clients` in an earlier scenario.
    /// Returns its result if that is not clean.
    ///
    /// # Errors
    /// Those of `read_back`.
    pub async fn read_back_once(
        &self,
        clients: String,
        read_back: impl Future<Output = Result<Control, Error>>,
    ) -> Result<Option<Control>, Error> {
        if self.has_control(&clients) {
            return Ok(None);
        }
        let control = read_back.await?;
        if !control.is_clean() {
            return Ok(Some(control));
        }
        self.shared_controls().0.lock().insert(clients);
        Ok(None)
    }
}
