//! When the deployment has settled after the loss of nodes.

use super::stores;
use crate::clients::client::SERVICES;
use crate::experiments::drain::member_down::await_absence;
use crate::experiments::experiment::stage::Stage;
use crate::experiments::placement::pods::node_of;
use gauntlet_checks::experiment::nodes::{PROPAGATION, spread};
use gauntlet_checks::experiment::recording::InjectedFault;
use gauntlet_checks::experiment::{Reader, Undecided};
use gauntlet_cluster::clock::now_us;
use gauntlet_findings::Error;
use gauntlet_findings::duration::micros;
use std::time::Duration;

/// How long the cluster may take to mark a node unreachable: its controller waits 40 s or 50 s for a heartbeat
/// (`--node-monitor-grace-period`), and checks every 5 s.
const NOTICED_WITHIN: Duration = Duration::from_secs(90);

/// How long the controllers may take to count the pods of an unreachable node as unhealthy.
const COUNTED_WITHIN: Duration = Duration::from_secs(30);

/// How many responses to wait for from each Service after the loss is detected. This is about 15 s of traffic.
const ANSWERS: u64 = 300;

/// The timeout for those responses. A Service with all of its pods on the lost node does not respond until the node is
/// back.
const ANSWERS_WITHIN: Duration = Duration::from_secs(20);

/// Waits until Kubernetes has noticed the loss, stores have failed over, and Services have answered without the nodes.
pub(super) async fn settle(stage: Stage<'_>, fault: &InjectedFault) -> Result<(), Error> {
    let ctx = stage.experiment.ctx;
    let what = format!("{} to be marked unreachable", fault.nodes.join(" and "));
    let noticed =
        |reader: &Reader<'_>| reader.recording.noticed_us(fault).ok_or(Undecided::Lacks("not yet".to_owned()));
    let noticed_us = stage.within(&what, NOTICED_WITHIN, noticed).await;
    let noticed_us = noticed_us.ok_or_else(|| Error::harness(format!("timed out waiting for {what}")))?;
    stores::await_slots(stage, fault, noticed_us).await?;
    if ctx.overlay_contract().pdbs().next().is_some() {
        let snapshot = ctx.view().snapshot();
        let pods = ctx.workloads.iter().flat_map(|workload| workload.pods(&snapshot));
        let lost: Vec<_> =
            pods.filter(|pod| node_of(pod).is_some_and(|node| fault.nodes.contains(node))).cloned().collect();
        ctx.poll_until("PDBs to count the lost pods", COUNTED_WITHIN, || await_absence(ctx, &lost)).await.ok();
    }
    let state = stage.read(|reader| reader.recording.state_at(fault.injected_us).clone());
    if !spread(&stage.experiment.recorder.facts.services, &state, &fault.nodes).is_empty() {
        stage.experiment.fleet.progress_of(|name| name == SERVICES, ANSWERS, ANSWERS_WITHIN).await?;
    }
    // Nothing signals that the last node has learnt of the loss.
    tokio::time::sleep(Duration::from_micros((noticed_us + micros(PROPAGATION)).saturating_sub(now_us()))).await;
    Ok(())
}
