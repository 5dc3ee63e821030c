//! Temporary outage of the API server, controllers and scheduler, as when their machine restarts.
//!
//! All three stop, and restart from the store's contents. In this process controllers and scheduler could work without
//! the API server; on a real cluster they cannot. Kubelets keep running, as on a disconnected node: they probe and
//! restart containers, and report pod status once the API server is back. Nothing writes to the store meanwhile, so
//! Service rules and DNS answers do not change. The scheduler can be stopped before the others.

use std::sync::Arc;

use async_trait::async_trait;
use embedded_node::agent::NodeAgent;
use embedded_node::agent::power::Phase;
use tokio::sync::{Mutex, RwLock, watch};
use tokio_util::sync::CancellationToken;

use crate::admin::ControlPlaneFaults;

/// The parts of the control plane that can be stopped separately.
#[derive(Default)]
pub(crate) struct Switches {
    /// The API server and the controllers.
    pub api: Arc<Switch>,
    pub scheduler: Arc<Switch>,
}

/// Whether some parts of the control plane are up.
pub(crate) struct Switch {
    is_up: watch::Sender<bool>,
    /// Each part holds it for reading while it runs.
    running: RwLock<()>,
}

impl Default for Switch {
    fn default() -> Self {
        Self { is_up: watch::Sender::new(true), running: RwLock::default() }
    }
}

impl Switch {
    /// Runs a part of the control plane until `shutdown`, whenever this is on. `start` is called anew each time; what it returns is
    /// to end when the token that it is given is cancelled.
    ///
    /// # Errors
    /// The part failed.
    pub async fn run_while_up<E, F: Future<Output = Result<(), E>>>(
        &self,
        shutdown: CancellationToken,
        start: impl Fn(CancellationToken) -> F,
    ) -> Result<(), E> {
        loop {
            tokio::select! {
                () = shutdown.cancelled() => return Ok(()),
                () = self.switched(true) => {}
            }
            let _running = self.running.read().await;
            if !*self.is_up.borrow() {
                continue;
            }
            let life = shutdown.child_token();
            let part = start(life.clone());
            let mut part = std::pin::pin!(part);
            tokio::select! {
                ended = &mut part => return ended,
                () = self.switched(false) => life.cancel(),
            }
            part.await?;
        }
    }

    /// Switches off, and returns once no part runs any more.
    async fn stop(&self) {
        self.is_up.send_replace(false);
        drop(self.running.write().await);
    }

    async fn switched(&self, is_up: bool) {
        // The sender is `self`, so there is always a value to come.
        let _ = self.is_up.subscribe().wait_for(|now| *now == is_up).await;
    }
}

/// Stops and starts the API server, for its own process and for the kubelets.
pub(crate) struct Faults {
    pub switches: Switches,
    pub agent: NodeAgent,
    /// The names of all nodes.
    pub nodes: Vec<String>,
    /// Nodes whose kubelets lost the API by this. Others were off or disconnected already, and stay so.
    pub without_api: Mutex<Vec<String>>,
}

#[async_trait]
impl ControlPlaneFaults for Faults {
    async fn stop_scheduler(&self) -> Result<(), String> {
        let _alone = self.without_api.lock().await;
        self.switches.scheduler.stop().await;
        Ok(())
    }

    async fn stop_api(&self) -> Result<(), String> {
        let mut without_api = self.without_api.lock().await;
        self.switches.scheduler.is_up.send_replace(false);
        self.switches.api.is_up.send_replace(false);
        for node in &self.nodes {
            if self.agent.power(node)?.phase() == Phase::On {
                self.agent.disconnect_node(node).await?;
                without_api.push(node.clone());
            }
        }
        Ok(())
    }

    async fn start_api(&self) -> Result<(), String> {
        let mut without_api = self.without_api.lock().await;
        self.switches.api.is_up.send_replace(true);
        self.switches.scheduler.is_up.send_replace(true);
        for node in std::mem::take(&mut *without_api) {
            if self.agent.power(&node)?.phase() == Phase::Disconnected {
                self.agent.return_node(&node).await?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use std::convert::Infallible;
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::*;

    #[tokio::test]
    async fn a_part_ends_with_the_api_server_and_starts_anew_with_it() {
        let (switch, shutdown) = (Arc::new(Switch::default()), CancellationToken::new());
        let (started, lives) = (Arc::new(AtomicU32::new(0)), watch::Sender::new(false));
        let task = tokio::spawn({
            let (switch, shutdown, started, lives) = (switch.clone(), shutdown.clone(), started.clone(), lives.clone());
            async move {
                let part = |life: CancellationToken| {
                    started.fetch_add(1, Ordering::Relaxed);
                    lives.send_replace(true);
                    let lives = lives.clone();
                    async move {
                        life.cancelled().await;
                        lives.send_replace(false);
                        Ok::<_, Infallible>(())
                    }
                };
                switch.run_while_up(shutdown, part).await
            }
        });
        let mut seen = lives.subscribe();
        for is_up in [true, false, true] {
            switch.is_up.send_replace(is_up);
            seen.wait_for(|lives| *lives == is_up).await.unwrap();
        }
        shutdown.cancel();
        task.await.unwrap().unwrap();
        assert_eq!(started.load(Ordering::Relaxed), 2);
    }

    #[tokio::test]
    async fn stop_waits_until_the_part_has_exited() {
        let (switch, shutdown) = (Arc::new(Switch::default()), CancellationToken::new());
        let lives = watch::Sender::new(false);
        let task = tokio::spawn({
            let (switch, shutdown, lives) = (switch.clone(), shutdown.clone(), lives.clone());
            async move {
                let part = |life: CancellationToken| {
                    let lives = lives.clone();
                    async move {
                        lives.send_replace(true);
                        life.cancelled().await;
                        // Others get their turn before it has ended.
                        tokio::task::yield_now().await;
                        lives.send_replace(false);
                        Ok::<_, Infallible>(())
                    }
                };
                switch.run_while_up(shutdown, part).await
            }
        });
        lives.subscribe().wait_for(|lives| *lives).await.unwrap();
        switch.stop().await;
        assert!(!*lives.borrow());
        shutdown.cancel();
        task.await.unwrap().unwrap();
    }
}
