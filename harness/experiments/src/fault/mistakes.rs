//! Wrong values in an object: those that an experiment has, and the documented causes of symptoms.

use super::Injection;
use crate::mistake;
use crate::placement::most_disruptive;
use crate::troubleshooting::section::Symptom;
use gauntlet_chaos::mistake::Mistake;
use gauntlet_chaos::outage::NodeOutage;
use gauntlet_core::Error;
use gauntlet_core::contract::cause::Cause;
use gauntlet_engine::ScenarioContext;

/// Objects in other namespaces may belong to other users of the cluster.
pub(super) async fn in_deployment(ctx: &ScenarioContext, cause: &Cause) -> Result<Mistake, Error> {
    let namespace = cause.namespace.as_str();
    if ctx.current_workloads().iter().all(|workload| workload.namespace != namespace) {
        return Err(Error::input(format!(
            "a `mistake` names the namespace {namespace}, which is not the deployment's"
        )));
    }
    mistake::fault(ctx, cause).await
}

/// A symptom without a mistake is that of a lost node.
pub(super) async fn cause_of(ctx: &ScenarioContext, symptom: &str) -> Result<Injection, Error> {
    if let Some(cause) = &Symptom::named(ctx.deployment(), symptom)?.cause {
        return Ok(Injection::of([mistake::fault(ctx, cause).await?]));
    }
    let nodes: Vec<Vec<String>> = ctx.cluster().workers().iter().map(|node| vec![node.clone()]).collect();
    let node = most_disruptive(ctx, &nodes).and_then(|group| group.first());
    let node = node.ok_or_else(|| Error::harness("no node that may be disturbed runs pods of the deployment"))?;
    Ok(Injection::of([NodeOutage::stop(node.as_str())]))
}
