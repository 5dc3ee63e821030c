//! Synchronizes checks with a step. Each check is a function that runs concurrently with the step and waits for its
//! moments in order, such as "injected" and "healed". The step does not move past a moment until every check waits for
//! a later one or has returned, so a fault lasts until its checks are decided.

use futures::future::{BoxFuture, join, join_all};
use gauntlet_findings::Error;
use tokio::sync::watch;

/// A point in a step that checks can wait for.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Moment {
    /// No fault is injected yet.
    #[default]
    Before,
    /// The faults at the start of the step are injected, and are proven to be in effect.
    Injected,
    Healed,
    /// The recovery has been checked.
    Recovered,
}

/// The times of one step, in microseconds since 1970.
#[derive(Debug, Clone, Copy, Default)]
pub struct Times {
    /// Right before the first fault.
    pub injected_us: u64,
    /// When the faults at the start of the step were proven.
    pub effective_us: u64,
    /// When the last healing began.
    pub observed_us: u64,
    /// When the first fault was proven to be healed.
    pub first_healed_us: u64,
    pub healed_us: u64,
}

/// Why a check ends early.
#[derive(Debug)]
pub enum Stop {
    /// The moment that the check waits for will not come, for example because the fault had no effect.
    Abandoned,
    Error(Error),
}

impl From<Error> for Stop {
    fn from(error: Error) -> Self {
        Self::Error(error)
    }
}

/// The future of a running check.
pub type Running<'a> = BoxFuture<'a, Result<(), Stop>>;

#[derive(Default)]
struct State {
    now: Moment,
    is_over: bool,
    /// The moment that each check waits for or is at; `None` once it has returned.
    checks: Vec<Option<Moment>>,
    times: Times,
    has_failed: bool,
    is_undecided: bool,
    error: Option<Error>,
}

/// The handle with which a step announces its moments.
#[derive(Default)]
pub struct Announcer(watch::Sender<State>);

/// The handle with which one check waits for the step's moments.
#[derive(Clone, Copy)]
pub struct Moments<'a> {
    state: &'a watch::Sender<State>,
    index: usize,
}

impl Announcer {
    /// Registers a check. The returned future must be passed to [`Self::beside`].
    pub fn add<'a>(&'a self, check: impl FnOnce(Moments<'a>) -> Running<'a>) -> BoxFuture<'a, ()> {
        let index = self.0.borrow().checks.len();
        self.0.send_modify(|state| state.checks.push(Some(Moment::Before)));
        let running = check(Moments { state: &self.0, index });
        Box::pin(async move {
            let stop = running.await.err();
            self.0.send_modify(|state| {
                state.checks[index] = None;
                if let Some(Stop::Error(error)) = stop {
                    state.error.get_or_insert(error);
                }
            });
        })
    }

    /// Runs the checks concurrently with the step, and abandons those that are still waiting when the step ends.
    pub async fn beside<T>(&self, checks: Vec<BoxFuture<'_, ()>>, step: BoxFuture<'_, T>) -> T {
        let step = async {
            let ended = step.await;
            self.0.send_modify(|state| state.is_over = true);
            ended
        };
        join(step, join_all(checks)).await.0
    }

    /// Waits until the checks have done their work at this moment. Returns whether the system may still recover.
    ///
    /// # Errors
    /// A check has returned an error.
    pub async fn announce(&self, moment: Moment) -> Result<bool, Error> {
        self.0.send_modify(|state| state.now = moment);
        let has_passed = |awaited: &Moment| *awaited != moment;
        // The wait cannot fail, because `self` holds the sender.
        drop(self.0.subscribe().wait_for(|state| state.checks.iter().flatten().all(has_passed)).await);
        let state = self.0.borrow();
        state.error.clone().map_or(Ok(!state.has_failed), Err)
    }

    pub fn set_times(&self, times: Times) {
        self.0.send_modify(|state| state.times = times);
    }

    /// Notes that a check has found that the system has not recovered.
    pub fn fail(&self) {
        self.0.send_modify(|state| state.has_failed = true);
    }

    /// Whether the system may still recover: no check has reported otherwise so far.
    pub fn may_recover(&self) -> bool {
        !self.0.borrow().has_failed
    }

    pub fn is_undecided(&self) -> bool {
        self.0.borrow().is_undecided
    }
}

impl Moments<'_> {
    /// Waits until the faults are proven to be in effect. The faults then stay in place until this check waits for a
    /// later moment or returns.
    pub async fn injected(self) -> Result<(), Stop> {
        self.reach(Moment::Injected).await
    }

    /// Waits until the faults are healed. The step does not judge the recovery until this check waits for a later
    /// moment or returns.
    pub async fn healed(self) -> Result<Times, Stop> {
        self.reach(Moment::Healed).await.map(|()| self.state.borrow().times)
    }

    /// Waits until the recovery is judged, and returns whether the system has recovered.
    pub async fn recovered(self) -> Result<bool, Stop> {
        self.reach(Moment::Recovered).await.map(|()| self.may_recover())
    }

    /// Whether the system may still recover: no check has reported otherwise so far.
    pub fn may_recover(self) -> bool {
        !self.state.borrow().has_failed
    }

    /// If `is_healthy` is false, notes that the system has failed to recover, so that no further step is taken.
    pub fn require(self, is_healthy: bool) {
        self.state.send_modify(|state| state.has_failed |= !is_healthy);
    }

    /// Asks for another attempt of the step, because the check is still undecided.
    pub fn ask_again(self) {
        self.state.send_modify(|state| state.is_undecided = true);
    }

    async fn reach(self, moment: Moment) -> Result<(), Stop> {
        self.state.send_modify(|state| state.checks[self.index] = Some(moment));
        let mut states = self.state.subscribe();
        let state = states.wait_for(|state| state.now >= moment || state.is_over).await;
        if state.is_ok_and(|state| state.now == moment && !state.is_over) { Ok(()) } else { Err(Stop::Abandoned) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use futures::FutureExt;
    use std::sync::Mutex;

    /// The order of events when a step announces these moments to one check.
    async fn order(announced: &[Moment]) -> Vec<String> {
        let log = Mutex::new(vec![]);
        let write = |line: &str| log.lock().unwrap().push(line.to_owned());
        let announcer = Announcer::default();
        let check = announcer.add(|moments| {
            Box::pin(async move {
                moments.injected().await?;
                tokio::task::yield_now().await;
                write("looked");
                moments.require(false);
                Ok(())
            })
        });
        let step = async {
            for moment in announced {
                let may_recover = announcer.announce(*moment).await.unwrap();
                write(&format!("{moment:?} {may_recover}"));
            }
        };
        announcer.beside(vec![check], step.boxed()).await;
        log.into_inner().unwrap()
    }

    #[tokio::test]
    async fn a_fault_lasts_until_its_check_is_decided() {
        let announced = [Moment::Before, Moment::Injected, Moment::Healed];
        assert_eq!(order(&announced).await, ["Before true", "looked", "Injected false", "Healed false"]);
    }

    #[tokio::test]
    async fn a_check_of_a_fault_that_was_not_proven_judges_nothing() {
        assert_eq!(order(&[Moment::Before]).await, ["Before true"]);
        assert_eq!(order(&[Moment::Before, Moment::Healed]).await, ["Before true", "Healed true"]);
    }
}
