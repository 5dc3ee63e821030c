//! Turns the faults that a contract describes into those of the running deployment.

use super::section::{Calls, CallsAre, Fault as Described};
use crate::dependency::edges::Dependency;
use crate::dependency::{calls, dns};
use gauntlet_chaos::Fault;
use gauntlet_chaos::api_outage::ApiOutage;
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_chaos::outage::NodeOutage;
use gauntlet_chaos::replace::{KillPods, PodId, RollingRestart};
use gauntlet_chaos::traffic::DisturbTraffic;
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::startup::WorkloadRef;
use gauntlet_cluster::traffic::Effect;
use gauntlet_core::{Capability, Error};
use gauntlet_engine::ScenarioContext;
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::sync::Arc;

/// What a cluster must be able to do for the fault.
pub fn needs(fault: &Described) -> Option<Capability> {
    match fault {
        Described::Kill(_) | Described::Restart(_) => None,
        Described::Hold(_) => Some(HoldContainer::NEEDS),
        Described::StopNodeOf(_) | Described::FreezeNodeOf(_) | Described::IsolateNodeOf(_) => Some(NodeOutage::NEEDS),
        Described::Calls(Calls { are: CallsAre::Delayed(_), .. }) => Some(Capability::DelayTraffic),
        Described::Calls(_) | Described::DnsOutage => Some(DisturbTraffic::NEEDS),
        Described::ApiOutage => Some(ApiOutage::NEEDS),
    }
}

/// `label` distinguishes the fault's random choice from those of others.
///
/// # Errors
/// The overlay lacks its workload, or that has no ready pod on a node that may be disturbed.
pub async fn build(ctx: &ScenarioContext, fault: &Described, label: &str) -> Result<Box<dyn Fault>, Error> {
    let node = |name: &str| {
        let node = pod(ctx, name, label)?.spec.as_ref().and_then(|spec| spec.node_name.clone());
        let node = node.filter(|node| ctx.cluster().workers().contains(node));
        node.ok_or_else(|| Error::harness(format!("the node of {name} must not be disturbed")))
    };
    Ok(match fault {
        Described::Kill(name) => Box::new(KillPods::new(vec![PodId::from_pod(pod(ctx, name, label)?.as_ref())])),
        Described::Hold(name) => {
            let pod = pod(ctx, name, label)?;
            let listed = ctx.deployment().workload(name);
            let containers: Vec<&str> =
                pod.spec.iter().flat_map(|spec| &spec.containers).map(|it| it.name.as_str()).collect();
            let main = listed.map(|it| it.main_container()).filter(|main| containers.contains(main));
            let container = main.or(containers.first().copied()).unwrap_or_default();
            Box::new(HoldContainer::new(pod.namespace().unwrap_or_default(), pod.name_any(), container))
        }
        Described::Restart(name) => Box::new(RollingRestart::new(vec![workload(ctx, name)?])),
        Described::StopNodeOf(name) => Box::new(NodeOutage::stop(node(name)?)),
        Described::FreezeNodeOf(name) => Box::new(NodeOutage::freeze(node(name)?)),
        Described::IsolateNodeOf(name) => Box::new(NodeOutage::disconnect(node(name)?)),
        Described::Calls(Calls { from, to, are }) => {
            let dependency = Dependency { caller: workload(ctx, from)?, callee: workload(ctx, to)?, ports: [].into() };
            Box::new(calls::disturbed(ctx, &dependency, effect(*are)))
        }
        Described::DnsOutage => Box::new(dns::unresolved(ctx).await?),
        Described::ApiOutage => Box::new(ApiOutage::new(vec![])),
    })
}

fn effect(are: CallsAre) -> Effect {
    match are {
        CallsAre::Refused => Effect::Refuse,
        CallsAre::Unanswered => Effect::Cut,
        CallsAre::Reset => Effect::Reset,
        CallsAre::Delayed(by) => Effect::Delay { ms: by.0.as_millis() as u32, jitter_ms: 0 },
        CallsAre::Lossy(share) => Effect::Loss { percent: share.0.round() as u8 },
    }
}

/// # Errors
/// The overlay lacks it.
pub fn workload(ctx: &ScenarioContext, name: &str) -> Result<WorkloadRef, Error> {
    let listed =
        ctx.deployment().workload(name).ok_or_else(|| Error::input(format!("this overlay has no workload {name}")))?;
    Ok(WorkloadRef::new(listed.kind.as_str(), listed.namespace.as_str(), name))
}

/// Names of replicas are random, so the seed chooses by ordinal or else by node.
fn pod(ctx: &ScenarioContext, name: &str, label: &str) -> Result<Arc<Pod>, Error> {
    let workload = workload(ctx, name)?;
    let snapshot = ctx.view().snapshot();
    let mut pods: Vec<&Arc<Pod>> = workload.pods(&snapshot).filter(|pod| is_ready(pod)).collect();
    pods.sort_by_key(|pod| (pod.spec.as_ref().map(|spec| (&spec.hostname, &spec.node_name)), &pod.metadata.name));
    let chosen = ctx.choose(label, &pods, |pod| pod.name_any());
    chosen.map(|pod| Arc::clone(pod)).ok_or_else(|| Error::harness(format!("{name} has no ready pod")))
}
