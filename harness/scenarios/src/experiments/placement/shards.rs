//! Determines on which nodes the members of a sharded store run, and whether the store can fail over if a node is lost.

use crate::replication::is_replicating;
use gauntlet_checks::experiment::facts::MIN_NODES;
use gauntlet_checks::experiment::store::Layout;
use gauntlet_engine::InspectionContext;
use gauntlet_findings::Error;
use gauntlet_recording::status::Status;
use gauntlet_stores::driver::members::Members;
use gauntlet_stores::driver::replicated::{self, Election, Question};

/// The layout of each sharded store, in which the remaining primaries elect the successor of a failed primary. If a
/// store's replicas are not in sync, records that as a check result and leaves the store out.
///
/// # Errors
/// A sharded store has no workload.
pub async fn all(ctx: &InspectionContext) -> Result<Vec<Layout>, Error> {
    let deployment = ctx.overlay_contract();
    let mut layouts = Vec::new();
    let has_nodes = ctx.cluster().workers().len() >= MIN_NODES;
    for store in replicated::stores(deployment, |election| has_nodes && election == Election::ByPrimaries) {
        let members = Members::new(ctx, store)?;

        if deployment.failover(&store.name).is_some()
            && is_replicating(ctx, members, replicated::promise(deployment, store)).await
        {
            layouts.push(layout(members, Question::new(members).status().await));
        }
    }
    Ok(layouts)
}

/// Returns a message if there is a node whose loss would leave a sharded store unable to fail over. Earlier failovers
/// may have moved the store's primaries onto that node.
pub async fn why_node_is_needed(ctx: &InspectionContext) -> Option<String> {
    let stores = match all(ctx).await {
        Ok(stores) => stores,
        Err(error) => return Some(error.message),
    };
    let is_needed = |node: &&String| stores.iter().any(|store| store.obstacle(std::slice::from_ref(node)).is_some());
    let node = ctx.cluster().workers().iter().find(is_needed)?;
    Some(format!("a store cannot fail over without {node}, which earlier faults may have caused"))
}

/// The roles and the nodes of a store's members.
pub fn layout(members: Members<'_>, status: Status) -> Layout {
    let nodes = members.names().into_iter().filter_map(|pod| Some((pod.clone(), members.node_of(&pod)?)));
    Layout { status, nodes: nodes.collect() }
}
