//! The checks of an outage of DNS.

use crate::experiments::experiment::moments::{Moments, Stop};
use crate::experiments::experiment::turn::Turn;
use gauntlet_checks::status::{Condition, ONE_PRIMARY};
use gauntlet_cluster::ready::statuses;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::view::Snapshot;
use gauntlet_findings::built_in_check::HAS_ONE_PRIMARY;
use gauntlet_findings::findings;
use gauntlet_stores::driver::Members;
use gauntlet_stores::driver::replicated::{self, Election, Question};
use gauntlet_stores::driver::watch::{IN_SYNC_WITHIN, expect};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::time::{Duration, Instant};

findings! {
    StartedAfterOutage { pods: String } = "started-after-outage"
        => format!("not tested whether these pods start during a DNS outage, since they started too late: {pods}");
}

const START_WITHIN: Duration = Duration::from_secs(60);

/// Waits until each workload that has lost a pod has a replacement pod with at least one started container.
pub async fn new_pods_start(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    let ctx = turn.experiment.ctx;
    let before = ctx.view().snapshot();
    moments.injected().await?;
    let is_new = |pod: &Pod| before.pods.iter().all(|old| old.uid() != pod.uid());
    let has_started = |pod: &Pod| is_new(pod) && statuses(pod).any(|container| container.container_id.is_some());
    let have_started = |now: &Snapshot| {
        let stays =
            |old: &Pod| now.pods.iter().any(|pod| pod.uid() == old.uid() && pod.metadata.deletion_timestamp.is_none());
        let waits = |workload: &&WorkloadRef| {
            workload.is_serving()
                && workload.pods(&before).any(|old| old.metadata.deletion_timestamp.is_none() && !stays(old))
                && !workload.pods(now).any(|pod| has_started(pod))
        };
        let waiting: Vec<&str> = ctx.workloads.iter().filter(waits).map(|workload| workload.name.as_str()).collect();
        if waiting.is_empty() { Ok(()) } else { Err(waiting.join(", ")) }
    };
    if let Err(late) = ctx.view().wait_for("new pods to start", START_WITHIN, ctx.progress(), have_started).await {
        ctx.remark(StartedAfterOutage { pods: late.last_seen });
    }
    Ok(())
}

pub async fn stores_have_one_primary(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    let ctx = turn.experiment.ctx;
    moments.healed().await?;
    let healed = Instant::now();
    // If the recovery has failed, the time that it took counts against the wait for a primary.
    let time_spent = if moments.recovered().await? { Duration::ZERO } else { healed.elapsed() };
    for store in replicated::stores(ctx.overlay_contract(), |election| election != Election::ByMembers) {
        let question = Question::new(Members::new(ctx, store)?);
        let check = question.check(ONE_PRIMARY, HAS_ONE_PRIMARY.id).when(turn.settings.situation.clone());
        let expected =
            expect(check, Condition::OnePrimary { throughout: false }, IN_SYNC_WITHIN.saturating_sub(time_spent));
        moments.require(question.judge(expected).await);
    }
    Ok(())
}
