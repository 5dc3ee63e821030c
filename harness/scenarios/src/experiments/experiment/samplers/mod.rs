//! Samplers write to the recording what the watch of the cluster does not show. Those of an interval may delay its
//! first fault until they have a baseline, but have no say in when a fault ends.
//!
//! - `throughout`: what every experiment samples all the time

//! - `stores`: the status of stores; `pods`: restarts, evictions and files; `terminations`: how pods end
//! - [`disks`]: what a power loss has cost; `releases`: settings, logins and data; `certificates`: what servers present

mod certificates;
pub mod disks;
mod pods;
mod releases;
mod stores;
mod terminations;
mod throughout;

use super::stage::Stage;
use crate::experiments::schedule::Step;
use futures::FutureExt;
use futures::future::{BoxFuture, try_join, try_join_all};
use gauntlet_checks::experiment::Source;
use gauntlet_faults::victims::without_namespace;
use gauntlet_findings::Error;
use parking_lot::Mutex;
use std::collections::BTreeSet;
use std::time::Duration;
use tokio::sync::{mpsc, watch};

pub(super) use throughout::throughout;

/// The pause between two samples.
const PAUSE: Duration = Duration::from_millis(700);

/// How far an interval has come.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Moment {
    #[default]
    Begun,
    Healed,
    /// The wait for the recovery has ended.
    Recovered,
    Over,
}

/// What one sampler knows of its interval.
struct Cue<'a> {
    stage: Stage<'a>,
    /// The names of the workloads that the interval's faults name.
    targets: &'a [&'a str],
    moments: watch::Receiver<Moment>,
    /// The interval's faults begin once all samplers have dropped this.
    preparing: Mutex<Option<mpsc::Sender<()>>>,
}

impl Cue<'_> {
    /// Lets the faults begin, and waits for a moment. Returns `false` if the interval is over without it.
    async fn reach(&self, moment: Moment) -> bool {
        self.preparing.lock().take();
        self.moments.clone().wait_for(|now| *now >= moment).await.is_ok_and(|now| *now != Moment::Over)
    }

    /// Lets the faults begin, and takes samples until the interval is over. A sample that is under way at a new moment
    /// is dropped, since it may hang on what a fault has taken.
    async fn repeat<F: Future<Output = Result<(), Error>>>(&self, sample: impl Fn() -> F) -> Result<(), Error> {
        self.preparing.lock().take();
        let mut moments = self.moments.clone();
        while *moments.borrow_and_update() != Moment::Over {
            let once = async {
                sample().await?;
                tokio::time::sleep(PAUSE).await;
                Ok::<(), Error>(())
            };
            tokio::select! {
                sampled = once => sampled?,
                _ = moments.changed() => {}
            }
        }
        Ok(())
    }
}

/// Runs the samplers of these sources beside `work`, which takes the `steps` and announces the interval's moments
/// through `moments`.
///
/// # Errors
/// `work` or a sampler has failed.
pub(super) async fn beside<T>(
    stage: Stage<'_>,
    sources: &BTreeSet<Source>,
    steps: &[&Step],
    moments: &watch::Sender<Moment>,
    work: BoxFuture<'_, Result<T, Error>>,
) -> Result<T, Error> {
    let (preparing, mut prepared) = mpsc::channel(1);
    let faults = steps.iter().flat_map(|step| &step.faults);
    let targets: Vec<&str> = faults.flat_map(|timed| timed.fault.workloads()).map(without_namespace).collect();
    let cue = || Cue {
        stage,
        targets: &targets,
        moments: moments.subscribe(),
        preparing: Mutex::new(Some(preparing.clone())),
    };
    let mut samplers: Vec<_> = sources.iter().filter_map(|source| sampler(*source, cue())).collect();
    samplers
        .extend(stores::sampled(stage, sources).map(|(store, detail)| stores::follow(cue(), store, detail).boxed()));
    drop(preparing);
    let work = async {
        prepared.recv().await;
        let ended = work.await;
        moments.send_replace(Moment::Over);
        Ok(ended)
    };
    try_join(work, try_join_all(samplers)).await?.0
}

fn sampler(source: Source, cue: Cue<'_>) -> Option<BoxFuture<'_, Result<(), Error>>> {
    Some(match source {
        Source::Histories => pods::histories(cue).boxed(),
        Source::Restarts => pods::restarts(cue).boxed(),
        Source::Evictions => pods::evictions(cue).boxed(),
        Source::Files => pods::files(cue).boxed(),
        Source::Disks => disks::follow(cue).boxed(),
        Source::Terminations => terminations::follow(cue).boxed(),
        Source::Changes => releases::changes(cue).boxed(),
        Source::Logins => releases::logins(cue).boxed(),
        Source::Datasets => releases::datasets(cue).boxed(),
        Source::SpareNode => releases::spare_node(cue).boxed(),
        Source::Certificates => certificates::follow(cue).boxed(),
        // Each store has one sampler for all of its sources, and quorums are read once for an experiment.
        Source::Stores | Source::Shards | Source::Sentinels | Source::Settings | Source::Quorums => return None,
    })
}
