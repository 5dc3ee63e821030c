//! The power state of a node (on, disconnected, frozen or off) and its effect on work in progress.

use tokio::sync::watch;

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Phase {
    #[default]
    On,
    /// Everything keeps running, but the kubelet cannot reach the API server.
    Disconnected,
    /// Everything is paused, and no state is lost.
    Frozen,
    /// Nothing runs, and in-memory state is lost.
    Off,
}

impl Phase {
    /// Whether containers and kubelet run, connected or not.
    pub fn runs(self) -> bool {
        matches!(self, Self::On | Self::Disconnected)
    }
}

/// The power state of one node, which tasks can wait on.
#[derive(Debug, Default)]
pub struct Power {
    state: watch::Sender<State>,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct State {
    phase: Phase,
    /// The number of reboots. Work from before a reboot is not resumed.
    reboots: u64,
}

impl Power {
    pub fn phase(&self) -> Phase {
        self.state.borrow().phase
    }

    pub fn switch(&self, phase: Phase) {
        self.state.send_if_modified(|state| {
            let changed = state.phase != phase;
            state.reboots += u64::from(state.phase == Phase::Off && changed);
            state.phase = phase;
            changed
        });
    }

    /// Waits while the node is off.
    pub async fn started(&self) {
        let _ = self.state.subscribe().wait_for(|state| state.phase != Phase::Off).await;
    }

    /// Waits until the node can talk to the API, or is off.
    pub async fn connected(&self) {
        let _ = self.state.subscribe().wait_for(|state| matches!(state.phase, Phase::On | Phase::Off)).await;
    }

    /// Waits while the node is frozen. Returns whether it is running afterwards.
    pub async fn awake(&self) -> bool {
        let mut states = self.state.subscribe();
        // `self` owns the sender, so the channel cannot close.
        let state = states.wait_for(|state| state.phase != Phase::Frozen).await;
        state.is_ok_and(|state| state.phase.runs())
    }

    /// Waits until the node is frozen or off.
    pub async fn interrupted(&self) {
        let _ = self.state.subscribe().wait_for(|state| !state.phase.runs()).await;
    }

    /// Polls `work` only while the node runs, so `work` is paused while the node is frozen. If the node is powered off,
    /// even briefly, this drops `work` and returns `None`.
    pub async fn drive<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        self.drive_while(Phase::runs, work).await
    }

    /// As [`Power::drive`], for work that uses the API: it is also paused while the node is disconnected.
    pub async fn drive_connected<T>(&self, work: impl Future<Output = T>) -> Option<T> {
        self.drive_while(|phase| phase == Phase::On, work).await
    }

    async fn drive_while<T>(&self, may_run: fn(Phase) -> bool, work: impl Future<Output = T>) -> Option<T> {
        let mut states = self.state.subscribe();
        let reboots = states.borrow().reboots;
        let mut work = std::pin::pin!(work);
        loop {
            let state = *states.borrow_and_update();
            if state.phase == Phase::Off || state.reboots != reboots {
                return None;
            }
            tokio::select! {
                biased;
                _ = states.changed() => {}
                done = &mut work, if may_run(state.phase) => return Some(done),
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;
    use std::time::Duration;

    use tokio::time::{Instant, sleep, timeout};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn work_pauses_while_the_node_is_frozen() {
        let power = Arc::new(Power::default());
        let driver = power.clone();
        let work = tokio::spawn(async move {
            let start = Instant::now();
            driver.drive(sleep(Duration::from_secs(1))).await.map(|()| start.elapsed())
        });
        sleep(Duration::from_millis(1)).await;
        power.switch(Phase::Frozen);
        sleep(Duration::from_secs(60)).await;
        assert!(!work.is_finished());
        power.switch(Phase::On);
        let took = work.await.unwrap().expect("it was not dropped");
        assert!(took >= Duration::from_secs(60), "{took:?}");
    }

    #[tokio::test(start_paused = true)]
    async fn a_disconnected_node_works_on_but_not_with_the_api() {
        let power = Power::default();
        power.switch(Phase::Disconnected);
        assert!(power.awake().await);
        assert_eq!(power.drive(async { 7 }).await, Some(7));
        let second = Duration::from_secs(1);
        assert!(timeout(second, power.interrupted()).await.is_err());
        assert!(timeout(second, power.connected()).await.is_err());
        assert!(timeout(second, power.drive_connected(async { 7 })).await.is_err());
        power.switch(Phase::On);
        power.connected().await;
        assert_eq!(power.drive_connected(async { 7 }).await, Some(7));
    }

    #[tokio::test(start_paused = true)]
    async fn work_is_not_resumed_after_a_reboot() {
        let power = Arc::new(Power::default());
        let driver = power.clone();
        let work = tokio::spawn(async move { driver.drive(sleep(Duration::from_secs(1))).await });
        sleep(Duration::from_millis(1)).await;
        // Off and on again before the work could see it.
        power.switch(Phase::Off);
        power.switch(Phase::On);
        assert_eq!(work.await.unwrap(), None);
        assert_eq!(power.drive(async { 7 }).await, Some(7));
    }

    #[tokio::test(start_paused = true)]
    async fn waiters_see_phase_changes() {
        let power = Power::default();
        assert!(power.awake().await);
        assert!(timeout(Duration::from_secs(1), power.interrupted()).await.is_err());
        power.switch(Phase::Frozen);
        power.interrupted().await;
        assert!(timeout(Duration::from_secs(1), power.awake()).await.is_err());
        power.switch(Phase::Off);
        assert!(!power.awake().await);
    }
}
