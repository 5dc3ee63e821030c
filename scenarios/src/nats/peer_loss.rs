//! `nats.peer-loss`: a stream's leader is killed and held down; once it is back and all replicas are current, each
//! other peer in turn. Publishers and consumers must be served again within a budget derived from NATS's election
//! timeouts, no acknowledged message may be lost or duplicated, and all replicas must become current again.

use super::checks::{self, Window};
use super::members::Members;
use super::peers::NatsStatus;
use super::{AT_WORK, JetStream, LOAD};
use crate::untested::{Tested, record_other_stores};
use crate::workload::{Fleet, start_load};
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_core::contract::Deployment;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::event::Phase;
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Control, Error, Finding, Info, Situation};
use gauntlet_engine::{Scenario, ScenarioContext};

pub struct PeerLoss;

impl Scenario for PeerLoss {
    fn info(&self) -> Info {
        Info {
            name: "nats.peer-loss",
            summary: "each NATS server in turn is killed, a stream's leader first: service resumes and nothing is lost",
            needs: &[HoldContainer::NEEDS],
            cluster: ClusterNeed::Shared,
            deadline: HumanDuration::from_secs(1200),
        }
    }

    fn applies(&self, deployment: Deployment<'_>) -> Result<(), Finding> {
        JetStream::applies(deployment)
    }

    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let jetstream = JetStream::of(ctx.deployment()).ok_or_else(|| Error::harness("no JetStream cluster"))?;
        record_other_stores(ctx, jetstream.store, Tested::Failover);
        let (control, fleet) = start_load(ctx, LOAD).await?;
        let Some(members) = Members::of(ctx, jetstream, &fleet).await? else { return Ok(()) };
        let answer = checks::stream_replicas(ctx, jetstream, &fleet).await?;
        let (mut windows, mut has_recovered) = (Vec::new(), false);
        for victim in order(ctx, &answer, &members, &fleet.stream())? {
            let Some(window) = lose(ctx, jetstream, &members, &fleet, &victim, &control).await? else {
                return Ok(());
            };
            has_recovered = checks::recovery(ctx, jetstream, &fleet, &window.situation).await;
            windows.push(window);
            // Kill the next peer only if the previous one has recovered.
            if !has_recovered {
                break;
            }
        }
        let histories = fleet.finish_after_recovery(has_recovered).await?;

        ctx.phase(Phase::Judge);
        checks::await_service(ctx, jetstream, &histories, &windows);
        checks::histories(ctx, jetstream, &histories, &windows);
        Ok(())
    }
}

/// The order in which pods are killed: the leader of the stream under load first, then the others in random order.
fn order(
    ctx: &ScenarioContext,
    answer: &NatsStatus,
    members: &Members<'_>,
    stream: &str,
) -> Result<Vec<String>, Error> {
    let leader = members.leader_of(answer, stream)?;
    let mut rest: Vec<String> = members.pods().into_iter().filter(|pod| *pod != leader).collect();
    let mut order = vec![leader];
    while let Some(next) = ctx.choose(&format!("victim {}", order.len()), &rest, String::clone).cloned() {
        rest.retain(|pod| *pod != next);
        order.push(next);
    }
    Ok(order)
}

/// Holds one peer down until clients are served without it, then heals it. `None` if the fault had no effect.
async fn lose(
    ctx: &ScenarioContext,
    jetstream: JetStream<'_>,
    members: &Members<'_>,
    fleet: &Fleet<'_>,
    victim: &str,
    control: &Control,
) -> Result<Option<Window>, Error> {
    let budget = jetstream.budget();
    if let (Some(server), Ok(answer)) = (members.server_of(victim), checks::ask(jetstream, fleet).await) {
        ctx.note(format!(
            "victim: {victim}, which leads {:?}, budget {}",
            answer.led_by(server),
            HumanDuration(budget)
        ));
    }
    let (situation, lost) = (Situation::PodDown(victim.to_owned()), [victim.to_owned()]);
    let before = checks::running_but(ctx, members, &lost);
    let fault = HoldContainer::new(members.namespace(), victim, members.container());
    let observed = ctx.with_fault(fault, control, async {
        // Wait until all clients are served again or the budget has expired; the histories show which were not.
        fleet.await_service(AT_WORK, jetstream.patience()).await?;
        let now = checks::running_but(ctx, members, &lost);
        checks::survivors(ctx, jetstream, (&before, &now), situation.clone());
        Ok(())
    });
    let Some(observed) = observed.await? else { return Ok(None) };
    let unsure = Some(jetstream.unsure(observed.injected_us, observed.effective_us));
    Ok(Some(Window { situation, from_us: observed.injected_us, to_us: observed.observed_us, budget, unsure }))
}
