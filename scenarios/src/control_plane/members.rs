//! The etcd members of the control plane, and the check that it is whole again after a fault.

use crate::clients::now_us;
use crate::driver::checks::{MEMBERS_AGREE, MEMBERS_CATCH_UP};
use crate::stores::etcd::answers::{CatchUp, EtcdStatus};
use futures::future::{join_all, try_join_all};
use gauntlet_cluster::ControlPlane;
use gauntlet_cluster::nodes::{self, Heartbeat};
use gauntlet_cluster::poll::TimedOut;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::{Check, CheckKind, Error, Metric, Situation, Subject, names};
use gauntlet_engine::ScenarioContext;
use std::time::{Duration, Instant};

/// The control plane as the subject of checks.
const SUBJECT: &str = "control plane";

/// The members of a cluster that is in use have long found each other.
const AGREE_WITHIN: Duration = Duration::from_secs(60);

/// The control plane, and the promise that its checks count for.
pub struct Members<'a> {
    ctx: &'a ScenarioContext,
    pub control_plane: &'a dyn ControlPlane,
    promise: &'a str,
}

impl<'a> Members<'a> {
    pub fn new(ctx: &'a ScenarioContext, promise: &'a str) -> Result<Self, Error> {
        Ok(Self { ctx, control_plane: ctx.cluster().control_plane()?, promise })
    }

    pub fn check(&self, name: CheckKind, situation: &Situation) -> Check {
        self.ctx.check(name, self.promise).about(Subject::store(SUBJECT)).when(situation.clone())
    }

    fn count(&self) -> u32 {
        u32::try_from(self.control_plane.nodes().len()).unwrap_or(u32::MAX)
    }

    async fn status(&self) -> EtcdStatus {
        let nodes = self.control_plane.nodes();
        let members = join_all(nodes.iter().map(|node| self.control_plane.member(node))).await;
        EtcdStatus::from_nodes(nodes.iter().cloned().zip(members))
    }

    /// Waits until all members follow one leader, and returns its node.
    pub async fn await_leader(&self) -> Result<String, TimedOut<String>> {
        let look = async || self.status().await.leader(self.count());
        self.ctx.poll_until("all members to follow one leader", AGREE_WITHIN, look).await
    }

    /// Checks that all members follow one leader, and returns its node.
    pub async fn check_agreement(&self) -> Option<String> {
        let agreed = self.await_leader().await;
        let check = self.check(MEMBERS_AGREE, &Situation::NoFault);
        self.ctx.record(match &agreed {
            Ok(_) => check.held(AsExpected),
            Err(late) => check.broken(late.finding(None)),
        });
        agreed.ok()
    }

    /// Checks that the control plane is whole and current again within that time.
    pub async fn check_return(&self, situation: &Situation, within: Duration) -> bool {
        let started = Instant::now();
        let check = self.check(MEMBERS_CATCH_UP, situation);
        let returned = self.await_return(started + within).await;
        self.ctx.record(match &returned {
            Ok(()) => {
                let metric = Metric::seconds(names::REJOIN_TIME, started.elapsed().as_secs_f64());
                check.held(AsExpected).with(metric.limit(within.as_secs_f64()))
            }
            Err(late) => check.broken(late.finding(Some(within))).at(now_us() / 1000),
        });
        returned.is_ok()
    }

    async fn await_return(&self, until: Instant) -> Result<(), TimedOut<String>> {
        let ctx = self.ctx;
        let catch_up = CatchUp::default();
        let left = || until.saturating_duration_since(Instant::now());
        let look = async || catch_up.check(&self.status().await, self.count());
        ctx.poll_until("all members to catch up", left(), look).await?;
        // Until a kubelet reports, its pods have the status from before the fault. It renews its lease as often as it
        // reports, so a report lies between two renewals.
        let mut last = ctx.poll_until("the API to answer", left(), || self.heartbeats()).await?;
        for _ in 0..2 {
            let look = async || all_renewed(ctx.cluster().workers(), &last, self.heartbeats().await?);
            last = ctx.poll_until("all nodes to renew their leases", left(), look).await?;
        }
        ctx.poll_until("watches to resume", left(), || ctx.view().check_current(ctx.access())).await?;
        // Failed requests were expected.
        let _ = ctx.access().retry_stats.take_summary();
        Ok(())
    }

    async fn heartbeats(&self) -> Result<Vec<Heartbeat>, String> {
        let all = self.ctx.cluster().workers().iter().map(|node| nodes::heartbeat(self.ctx.access(), node));
        try_join_all(all).await.map_err(|error| error.message)
    }
}

/// Returns `now` if every node has renewed its lease since `last`.
fn all_renewed(nodes: &[String], last: &[Heartbeat], now: Vec<Heartbeat>) -> Result<Vec<Heartbeat>, String> {
    match nodes.iter().zip(last.iter().zip(&now)).find(|(_, (last, now))| last.renewed == now.renewed) {
        Some((node, _)) => Err(format!("{node} has not renewed its lease")),
        None => Ok(now),
    }
}
