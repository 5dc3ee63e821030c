//! The pod of a primary is replaced in a store in which nothing promotes a replica. It must return with its data, and
//! its replicas must follow it again.

use super::replicas::{self, Position, Replicated, Standing};
use crate::driver;
use crate::experiment::victims::name_of_store;
use crate::experiment::{Experiment, Observer, Stage, Times};
use crate::schedule::{Fault, Step, Target};
use async_trait::async_trait;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::{Check, Error, Finding, Situation, check_kinds, findings};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;

check_kinds! {
    PRIMARY_RETURNS = "primary-returns", "the primary of {subject} returns with its data",
        "the primary of {subject} did not return with its data: {finding}";
}

findings! {
    NoManager { store: String } = "no-manager"
        => format!("not tested: a failover of {store}, since nothing was seen that promotes a replica");
    ReplicatedWriteLost { primary: String } = "replicated-write-lost"
        => format!("{primary} lacks a write that all its replicas had");
}

/// A server that does not write to disk at once is stopped in order, so that it can save its data.
///
/// # Errors
/// As [`Experiment::run`].
pub async fn run(servers: &dyn Replicated) -> Result<(), Error> {
    let members = servers.members();
    let store = members.store;
    let check = replicas::check(members, driver::durability(store));
    let Some((primary, written)) = replicas::prove(servers, &check).await else { return Ok(()) };
    members.ctx.remark(NoManager { store: store.name.value.clone() });
    let target = match members.workload.kind.as_str() {
        "StatefulSet" => Target::Pod(format!("{}/{primary}", members.namespace())),
        _ => Target::Primary(name_of_store(members)),
    };
    let is_durable = driver::for_store(store).synced_within().is_some();
    let fault = if is_durable { Fault::Kill(target.into()) } else { Fault::Stop(target.into()) };
    let old = members.pods().iter().find(|pod| pod.name_any() == primary).and_then(|pod| pod.uid());
    let situation = Situation::PodDown(primary);
    let experiment = Experiment::new(&check.promise, situation.clone(), [Step::new([fault])]);
    let mut observer = Return { servers, old, written, check: check.when(situation) };
    experiment.run(members.ctx, &mut observer).await
}

fn has_claim(pod: &Pod) -> bool {
    let mut volumes = pod.spec.iter().flat_map(|spec| spec.volumes.iter().flatten());
    volumes.any(|volume| volume.persistent_volume_claim.is_some())
}

struct Return<'a> {
    servers: &'a dyn Replicated,
    /// The uid of the pod that is replaced.
    old: Option<String>,
    /// A write that all replicas had before the fault.
    written: Position,
    /// That they are in sync after it.
    check: Check,
}

impl Return<'_> {
    /// The primary, and whether it has the write. Its pod may have another name now.
    async fn look(&self) -> Result<(String, bool), String> {
        if self.servers.members().ctx.view().snapshot().pods.iter().any(|pod| pod.uid() == self.old) {
            return Err("its old pod still exists".to_owned());
        }
        for pod in self.servers.members().names() {
            if self.servers.standing(&pod).await == Ok(Standing::Primary) {
                return self.servers.has_kept(&pod, &self.written).await.map(|has_kept| (pod, has_kept));
            }
        }
        Err("no server answers as a primary".to_owned())
    }
}

#[async_trait]
impl Observer for Return<'_> {
    /// Replicas of an empty primary may never be ready again, so this does not wait for the steady state.
    async fn healed(&mut self, stage: &mut Stage<'_>, _: usize, _: Times) -> Result<bool, Error> {
        let ctx = stage.ctx;
        let within = ctx.deployment().contract.steady_state.within.0;
        let found = ctx.poll_until("the primary to return", within, || self.look()).await;
        let is_cache = !self.servers.members().pods().iter().any(|pod| has_claim(pod));
        let has_returned = found.as_ref().is_ok_and(|(_, has_kept)| *has_kept || is_cache);
        let check = self.check.named(PRIMARY_RETURNS);
        let hint = "let it write to a volume claim: replicas copy an empty primary, or cannot follow it";
        ctx.record(match found {
            Ok((_, true)) => check.held(AsExpected),
            Ok((primary, false)) if is_cache => {
                check.warning(Finding::from(ReplicatedWriteLost { primary }).hint(hint))
            }
            Ok((primary, false)) => check.broken(Finding::from(ReplicatedWriteLost { primary }).hint(hint)),
            Err(late) => check.broken(late.finding(None)),
        });
        Ok(has_returned)
    }

    async fn after(&mut self, _: &Stage<'_>, _: usize, has_recovered: bool) -> Result<bool, Error> {
        Ok(has_recovered && replicas::prove(self.servers, &self.check).await.is_some())
    }
}
