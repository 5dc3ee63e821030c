//! `nats.quorum-loss`: enough servers are killed to lose quorum, and held down for longer than any probe tolerates.
//! Nothing may be acknowledged meanwhile and the survivors must not restart. Once the others are back, service must
//! resume within the budget, with every acknowledged message intact.

use super::checks::{self, Window};
use super::members::Members;
use super::{AT_WORK, JetStream, LOAD, LOST_QUORUM};
use crate::running::{self, Running};
use crate::untested::{Tested, record_other_stores};
use crate::workload::checks::refusals;
use crate::workload::{now_us, start_load};
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_core::checkers::TimeWindow;
use gauntlet_core::checks::load::NOTHING_ACKNOWLEDGED;
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::event::Phase;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Error, Finding, Info, Situation, findings};
use gauntlet_engine::{Scenario, ScenarioContext};
use std::time::Duration;

findings! {
    StreamsNotOnEveryServer = "streams-not-on-every-server"
        => "not every server has every stream, so some streams may keep their quorum";
}

pub struct QuorumLoss;

impl Scenario for QuorumLoss {
    fn info(&self) -> Info {
        Info {
            name: "nats.quorum-loss",
            summary: "most NATS servers are down for longer than probes tolerate: nothing is acknowledged, nothing is lost",
            needs: &[HoldContainer::NEEDS],
            cluster: ClusterNeed::Shared,
            deadline: HumanDuration::from_secs(1200),
        }
    }

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), Finding> {
        JetStream::applies(deployment)?;
        match JetStream::of(deployment) {
            Some(jetstream) if jetstream.replicas != jetstream.servers => Err(StreamsNotOnEveryServer.into()),
            _ => Ok(()),
        }
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let jetstream = JetStream::of(ctx.deployment()).ok_or_else(|| Error::harness("no JetStream cluster"))?;
        record_other_stores(ctx, jetstream.store, Tested::Failover);
        let (control, fleet) = start_load(ctx, LOAD).await?;
        let Some(members) = Members::of(ctx, jetstream, &fleet).await? else { return Ok(()) };
        checks::stream_replicas(ctx, jetstream, &fleet).await?;

        let victims = victims(ctx, &members.pods());
        let hold = members.patience(&ctx.view().snapshot());
        let budget = jetstream.restore_budget();
        ctx.note(format!(
            "victims: {}, for {}, budget {}",
            victims.join(", "),
            HumanDuration(hold),
            HumanDuration(budget)
        ));
        let before = checks::running_but(ctx, &members, &victims);
        let fault = |victim: &String| HoldContainer::new(members.namespace(), victim, members.container());
        let observed = ctx.with_faults(victims.iter().map(fault).collect(), &control, async {
            await_restart(ctx, &members, &victims, &before, hold).await;
            Ok(())
        });
        let Some(observed) = observed.await? else { return Ok(()) };
        let _ = fleet.progress(AT_WORK, jetstream.patience()).await?;
        let to_us = now_us();
        let has_recovered = checks::recovery(ctx, jetstream, &fleet, &Situation::QuorumLost).await;
        let now = checks::running_but(ctx, &members, &victims);
        checks::survivors(ctx, jetstream, (&before, &now), Situation::QuorumLost);
        let histories = fleet.finish_after_recovery(has_recovered).await?;

        ctx.phase(Phase::Judge);
        let without = TimeWindow { from_us: observed.effective_us, to_us: observed.observed_us };
        let check = ctx.check(NOTHING_ACKNOWLEDGED, jetstream.promise()).when(Situation::QuorumLost);
        refusals(ctx, &histories, jetstream.name(), check, without);
        let alone_until_us = observed.effective_us + LOST_QUORUM.as_micros() as u64;
        let window = Window {
            situation: Situation::QuorumLost,
            // The first server to return restores quorum.
            from_us: observed.first_healed_us,
            to_us,
            budget,
            unsure: Some(jetstream.unsure(observed.injected_us, alone_until_us)),
        };
        checks::await_service(ctx, jetstream, &histories, std::slice::from_ref(&window));
        checks::histories(ctx, jetstream, &histories, &[window]);
        Ok(())
    }
}

/// The fewest pods whose loss breaks quorum, chosen at random.
pub(crate) fn victims(ctx: &ScenarioContext, pods: &[String]) -> Vec<String> {
    let mut left = pods.to_vec();
    let mut victims = Vec::new();
    while left.len() * 2 > pods.len() {
        let Some(next) = ctx.choose(&format!("victim {}", victims.len()), &left, String::clone).cloned() else { break };
        left.retain(|pod| *pod != next);
        victims.push(next);
    }
    victims
}

/// Waits until a survivor is restarted, which is a failure, or until no probe could still restart one.
pub(crate) async fn await_restart(
    ctx: &ScenarioContext,
    members: &Members<'_>,
    victims: &[String],
    before: &Running,
    hold: Duration,
) {
    let others: Vec<String> = members.pods().into_iter().filter(|pod| !victims.contains(pod)).collect();
    let restarted =
        ctx.view().until("the liveness probes' failure threshold to pass", hold, ctx.progress(), |snapshot| {
            let restarts = running::restarts(before, &members.running(&others, snapshot));
            let pods: Vec<String> = restarts.into_iter().map(|restart| restart.pod).collect();
            if pods.is_empty() { Err("the survivors are still running".to_owned()) } else { Ok(pods) }
        });
    if let Ok(pods) = restarted.await {
        ctx.suspect(format!("restarted, though no fault was injected there: {}", pods.join(", ")));
    }
}
