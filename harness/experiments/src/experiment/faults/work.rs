//! What some faults do after their injection. Such a fault does not end before its work.

use crate::eviction::{DRAIN_COMPLETES, EMPTY_WITHIN, empty_node, spare_node};
use crate::job_end::await_end;
use gauntlet_core::{Check, Error};
use gauntlet_engine::ScenarioContext;

pub enum Work {
    /// These cordoned nodes are emptied.
    Evictions(Vec<String>),
    /// The deployed release comes up again.
    Release,
    /// The next release takes its place, and comes up.
    Upgrade,
    /// A Job runs to its end. It may fail, since other faults may be in place.
    Job { namespace: String, name: String },
}

impl Work {
    /// Results have the promise of the step's check of the `steady` state. Returns `false` if one is broken.
    pub async fn complete(self, ctx: &ScenarioContext, steady: &Check) -> Result<bool, Error> {
        match self {
            Self::Evictions(nodes) => {
                for node in &nodes {
                    if !empty_node(ctx, node, EMPTY_WITHIN, &ctx.check(DRAIN_COMPLETES, &steady.promise)).await? {
                        return Ok(false);
                    }
                }
            }
            Self::Release => return ctx.check_release(ctx.deployed_release(), steady).await,
            Self::Upgrade => {
                ctx.adopt_next_release()?;
                let before = ctx.view().snapshot();
                let is_up = ctx.check_release(ctx.next_release()?, steady).await?;
                spare_node::check_rollouts(ctx, &before);
                return Ok(is_up);
            }
            Self::Job { namespace, name } => {
                let within = ctx.deployment().contract.steady_state.within.0;
                ctx.note(match await_end(ctx, &namespace, &name, within).await {
                    Ok(end) => format!("the job {name} has {}", if end.succeeded { "succeeded" } else { "failed" }),
                    Err(error) => error.message,
                });
            }
        }
        Ok(true)
    }
}
