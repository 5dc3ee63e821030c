//! So many Sentinels are killed and kept down that the others cannot agree on a failover. Once they may start, all must
//! find the primary, its replicas and each other again.

use super::live::Nodes;
use super::sentinels::{Sentinels, View, needed};
use crate::driver::Members;
use crate::experiment::victims::name_in;
use crate::experiment::{Experiment, Observer, Stage, Times};
use crate::schedule::{Fault, Sidecar, Step, Target};
use crate::stores::replicas::{self, IN_SYNC_WITHIN};
use async_trait::async_trait;
use gauntlet_core::contract::store::{Part, Store};
use gauntlet_core::{Check, CheckResult, Error, Finding, Situation, Subject, check_kinds, findings};
use gauntlet_engine::ScenarioContext;
use std::time::Duration;

check_kinds! {
    SENTINEL_QUORUM = "sentinel-quorum", "the Sentinels of {subject} can agree on a failover{after}",
        "the Sentinels of {subject} cannot agree on a failover{after}: {finding}";
}

findings! {
    SentinelsNeeded { needed: usize, of: usize } = "sentinels-needed"
        => format!("a failover needs {needed} of {of} Sentinels");
    SentinelLostWithPrimary { of: usize } = "sentinel-lost-with-primary"
        => format!("a failover needs all {of} Sentinels, and one of them is lost with the pod of the primary");
    SentinelsNotAsked { why: String } = "sentinels-not-asked"
        => format!("the loss of its Sentinels' quorum cannot be judged: {why}");
}

pub async fn run(ctx: &ScenarioContext, store: &Store, promise: &str) -> Result<(), Error> {
    let members = Members::new(ctx, store)?;
    let in_sync = replicas::check(members, promise);
    let Some((primary, _)) = replicas::prove(&Nodes(members), &in_sync).await else { return Ok(()) };
    let sentinels = Sentinels(members);
    let all = sentinels.each();
    let asked = match all.first() {
        Some((pod, part)) => {
            let answered = ctx.poll_until("a Sentinel to answer", IN_SYNC_WITHIN, || sentinels.view(pod, part)).await;
            answered.map_err(|late| late.last_seen)
        }
        None => Err("their containers were not found".to_owned()),
    };
    let view = match asked {
        Ok(view) => view,
        Err(why) => {
            ctx.cannot_test(Subject::store(&store.name.value), SentinelsNotAsked { why });
            return Ok(());
        }
    };
    let mut loss = QuorumLoss { sentinels, count: all.len(), view, check: in_sync.named(SENTINEL_QUORUM) };
    if !loss.await_agreement().await {
        return Ok(());
    }
    ctx.record(spare(&loss.check, loss.view.quorum, all.len(), all.iter().any(|(pod, _)| *pod == primary)));
    loss.check = loss.check.when(Situation::QuorumLost);
    let experiment = Experiment::new(promise, Situation::QuorumLost, [step(members, &all)]);
    experiment.run(ctx, &mut loss).await
}

/// Whether a failover can do without one of so many Sentinels.
fn spare(check: &Check, quorum: usize, of: usize, is_beside_primary: bool) -> CheckResult {
    let needed = needed(quorum, of);
    let hint = "run at least three Sentinels, with a `quorum` below their number";
    match needed < of {
        true => check.held(SentinelsNeeded { needed, of }),
        false if is_beside_primary => check.broken(Finding::from(SentinelLostWithPrimary { of }).hint(hint)),
        false => check.warning(Finding::from(SentinelsNeeded { needed, of }).hint(hint)),
    }
}

/// Leaves no majority.
fn step(members: Members<'_>, all: &[(String, Part)]) -> Step {
    let lost = &all[..all.len().div_ceil(2)];
    Step::new(lost.chunk_by(|one, other| one.1 == other.1).map(|alike| {
        let Part { workload, container, .. } = &alike[0].1;
        let of = alike.iter().map(|_| Target::One(name_in(members.ctx, members.namespace(), workload))).collect();
        Fault::HoldSidecar(Sidecar { of, container: container.clone() })
    }))
}

struct QuorumLoss<'a> {
    sentinels: Sentinels<'a>,
    count: usize,
    /// That of one Sentinel before the fault.
    view: View,
    check: Check,
}

impl QuorumLoss<'_> {
    /// The time in which Sentinels notice a change, and act on it.
    fn within(&self) -> Duration {
        Duration::from_millis(self.view.down_after_ms) + IN_SYNC_WITHIN
    }

    /// Records a result only if they do not agree.
    async fn await_agreement(&self) -> bool {
        let ctx = self.sentinels.0.ctx;
        let agreed = ctx.poll_until("the Sentinels to agree", self.within(), || self.agree()).await;
        agreed.map_err(|late| ctx.record(self.check.broken(late.finding(None)))).is_ok()
    }

    async fn agree(&self) -> Result<(), String> {
        let members = self.sentinels.0;
        let primaries = Nodes(members).primaries().await.unwrap_or_default();
        for (pod, part) in self.sentinels.each() {
            let view = self.sentinels.view(&pod, &part).await?;
            let problem = if !view.is_calm || members.pod_at(&view.host).is_some_and(|it| primaries != [it]) {
                format!("watches {}, which it does not reach or which is not the only primary", view.host)
            } else if view.replicas.saturating_add(1) < members.pods().len() {
                format!("knows only {} of the replicas", view.replicas)
            } else if view.sentinels < self.count {
                format!("knows {} of {} Sentinels", view.sentinels, self.count)
            } else if !self.sentinels.has_quorum(&pod, &part, &view.name).await? {
                let needed = needed(view.quorum, view.sentinels);
                format!("needs {needed} of the {} Sentinels that it has ever seen, and reaches fewer", view.sentinels)
            } else {
                continue;
            };
            return Err(format!("the Sentinel in {pod} {problem}"));
        }
        Ok(())
    }

    /// Those that are kept down do not answer.
    async fn is_lost(&self) -> Result<(), String> {
        for (pod, part) in self.sentinels.each() {
            if self.sentinels.has_quorum(&pod, &part, &self.view.name).await == Ok(true) {
                return Err(format!("the Sentinel in {pod} still has a quorum"));
            }
        }
        Ok(())
    }
}

#[async_trait]
impl Observer for QuorumLoss<'_> {
    async fn during(&mut self, stage: &Stage<'_>, _: usize) -> Result<bool, Error> {
        if let Err(late) = stage.ctx.poll_until("the quorum to be lost", self.within(), || self.is_lost()).await {
            stage.ctx.record(self.check.unknown(SentinelsNotAsked { why: late.last_seen }));
        }
        Ok(true)
    }

    async fn healed(&mut self, stage: &mut Stage<'_>, _: usize, _: Times) -> Result<bool, Error> {
        let do_agree = self.await_agreement().await;
        if do_agree {
            let needed = needed(self.view.quorum, self.count);
            stage.ctx.record(self.check.held(SentinelsNeeded { needed, of: self.count }));
        }
        Ok(do_agree)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_quorum_must_outlast_the_pod_of_the_primary() {
        let check = Check::new("redis.failover", SENTINEL_QUORUM, "p");
        for (quorum, of, is_beside, is_broken) in
            [(2, 3, true, false), (3, 3, true, true), (1, 2, true, true), (3, 3, false, false)]
        {
            assert_eq!(spare(&check, quorum, of, is_beside).is_broken(), is_broken, "{quorum} of {of}");
        }
    }
}
