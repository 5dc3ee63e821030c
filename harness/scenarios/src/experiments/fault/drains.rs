//! The drain of nodes.

use super::{Injection, Work};
use gauntlet_cluster::nodes::check_drainable;
use gauntlet_engine::ScenarioContext;
use gauntlet_faults::drain::Drain;
use gauntlet_findings::Error;

pub(super) async fn drained(ctx: &ScenarioContext, nodes: &[String]) -> Result<Injection, Error> {
    for node in nodes {
        check_drainable(ctx.access(), ctx.view(), node).await?;
    }
    Ok(Injection::of(nodes.iter().map(Drain::new)).then(Work::Evictions(nodes.to_vec())))
}
