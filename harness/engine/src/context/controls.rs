//! Lets scenarios share part of the *control*, the phase in which clients run without any fault. Once a set of clients
//! has written data and read it back, later scenarios of the run can skip that read-back.

use super::ScenarioContext;
use gauntlet_findings::Error;
use gauntlet_recording::Control;
use parking_lot::Mutex;
use std::collections::BTreeSet;
use std::sync::Arc;
use std::sync::atomic::Ordering;

/// The sets of clients that have read back all their writes. Scenarios share this record only if they belong to the
/// same repetition and use the same version of Kubernetes.
#[derive(Default)]
pub(crate) struct Controls(Mutex<BTreeSet<String>>);

impl ScenarioContext {
    /// Whether these `clients` have passed a control in an earlier scenario.
    pub fn has_control(&self, clients: &str) -> bool {
        self.shared_controls().0.lock().contains(clients)
    }

    /// The controls that this scenario may rely on. There are none once this scenario has disturbed the system, because
    /// an earlier control may then no longer hold.
    fn shared_controls(&self) -> Arc<Controls> {
        self.controls.clone().filter(|_| !self.faults.is_disturbed.load(Ordering::Relaxed)).unwrap_or_default()
    }

    /// Runs `read_back`, unless it passed for these `clients` in an earlier scenario. Returns the result of a read-back
    /// that did not pass, and `None` if it passed or was skipped.
    ///
    /// # Errors
    /// Any error that `read_back` returns.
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
