//! Stops a run at a failure until its user has looked at the cluster.

use crate::bus::Emitter;
use gauntlet_cluster::Cluster;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::{Event, findings};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Instant;
use tokio::io::{AsyncBufReadExt, BufReader};

findings! {
    PausedInFault { scenario: String, time: String } = "paused-in-fault"
        => format!("{scenario} was paused for {time} with its fault in place, which its times include");
}

/// The pause of one scenario.
#[derive(Default)]
pub(crate) struct Pause {
    /// Something is broken for certain.
    is_due: AtomicBool,
    has_begun: AtomicBool,
}

impl Pause {
    pub fn set_due(&self) {
        self.is_due.store(true, Ordering::Relaxed);
    }

    pub fn has_begun(&self) -> bool {
        self.has_begun.load(Ordering::Relaxed)
    }

    /// Waits for a line on standard input if the pause is due and has not been taken. `faults` are those in place.
    /// Without input it never returns: the run is then ended by a signal.
    pub async fn take(&self, scenario: &str, faults: &[String], cluster: &dyn Cluster, emitter: &Emitter) {
        if !self.is_due.load(Ordering::Relaxed) || self.has_begun.swap(true, Ordering::Relaxed) {
            return;
        }
        let state = match faults {
            [] => "no fault is in place, since the failure has shown without one or only afterwards".to_owned(),
            _ => format!("still in place: {}", faults.join("; ")),
        };
        let kubeconfig = cluster.access().kubeconfig.display();
        let ending = if faults.is_empty() { "" } else { " without its verdict" };
        let keys = format!("press Enter to go on, or Ctrl-C to clean up and end{ending}");
        let text = format!("paused: {scenario} fails; {state}\n  export KUBECONFIG={kubeconfig}\n{keys}");
        emitter.emit(Event::Note { scenario: None, text });
        let began = Instant::now();
        if !matches!(BufReader::new(tokio::io::stdin()).read_line(&mut String::new()).await, Ok(1..)) {
            let text = "standard input has ended: the run stays paused until SIGINT or SIGTERM".to_owned();
            emitter.emit(Event::Note { scenario: None, text });
            std::future::pending::<()>().await;
        }
        if !faults.is_empty() {
            let remark =
                PausedInFault { scenario: scenario.to_owned(), time: HumanDuration(began.elapsed()).to_string() };
            emitter.emit(Event::Remark { remark: remark.into() });
        }
    }
}
