//! A step while it runs, as its actions and the end of its faults see it.

use super::running::RunningExperiment;
use gauntlet_checks::experiment::recording::Observed;
use gauntlet_checks::experiment::{Reader, Undecided};
use gauntlet_findings::Error;
use std::time::Duration;

/// The conditions on the recording have shorter time limits of their own.
const MET_WITHIN: Duration = Duration::from_secs(3600);

/// One interval of a running experiment.
#[derive(Clone, Copy)]
pub(super) struct Stage<'a> {
    pub experiment: &'a RunningExperiment<'a>,
    /// The index of the interval in the recording.
    pub interval: usize,
}

impl Stage<'_> {
    pub fn read<T>(self, look: impl FnOnce(&Reader<'_>) -> T) -> T {
        self.experiment.recorder.read(self.interval, look)
    }

    pub fn observe(self, change: impl FnOnce(&mut Observed)) {
        self.experiment.recorder.observe(self.interval, change);
    }

    /// The nodes that the interval's faults keep off, frozen or cut off.
    pub fn lost_nodes(self) -> Vec<String> {
        self.read(|reader| {
            let outages = reader.faults().filter(|fault| fault.is_node_outage() && fault.healing_us.is_none());
            outages.flat_map(|fault| fault.nodes.clone()).collect()
        })
    }

    /// Waits until a condition on the recording is decided.
    ///
    /// # Errors
    /// A sampler has not delivered what the condition reads.
    pub async fn until<T: Send>(
        self,
        what: &str,
        condition: impl Fn(&Reader<'_>) -> Result<T, Undecided> + Send + Sync,
    ) -> Result<T, Error> {
        self.within(what, MET_WITHIN, condition).await.ok_or_else(|| Error::harness(format!("no sample shows {what}")))
    }

    /// As [`Self::until`], but gives up after this time.
    pub async fn within<T: Send>(
        self,
        what: &str,
        within: Duration,
        condition: impl Fn(&Reader<'_>) -> Result<T, Undecided> + Send + Sync,
    ) -> Option<T> {
        let look = async || match self.read(&condition) {
            Ok(found) => Ok(found),
            Err(Undecided::Lacks(what)) => Err(what),
            Err(_) => Err("not yet".to_owned()),
        };
        self.experiment.ctx.poll_until(what, within, look).await.ok()
    }
}

/// A condition that holds once nothing is `lacking`.
pub(super) fn nothing(lacking: &[impl AsRef<str>]) -> Result<(), Undecided> {
    let names: Vec<&str> = lacking.iter().map(AsRef::as_ref).collect();
    if names.is_empty() { Ok(()) } else { Err(Undecided::Lacks(names.join(", "))) }
}
