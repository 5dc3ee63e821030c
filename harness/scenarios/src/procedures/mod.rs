//! Runs documented commands verbatim.
//!
//! - `follow`: runs them, and judges their exit status and effect
//! - `groups`: which run concurrently
//! - `effect`: whether they had their expected effect
//! - `manifests`: the folder that they apply

mod effect;
pub(crate) mod follow;
mod groups;
mod manifests;
pub mod section;

use crate::procedures::section::Procedure;
use follow::Commands;
use gauntlet_clients::{Load, SERVED, start_all};
use gauntlet_cluster::host::programs::Tool;
use gauntlet_core::checks::kinds::STEADY_STATE;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::section::Section;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::{Capability, Error, Finding, Info, Situation, expectation, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};

/// Commands of the document were run.
const PROCEDURES_FOLLOWED: Situation =
    Situation::planned("procedures-followed", "while documented commands are run", "after the documented commands");

findings! {
    NoProceduresPromised = "no-procedures-promised" => "the contract lists no `procedures`";
}

pub struct ProceduresPrinted;

impl Scenario for ProceduresPrinted {
    fn info(&self) -> Info {
        Info {
            name: "procedures.printed",
            summary: "documented commands are run as they are printed: each succeeds and does what it says, \
                      Services answer",
            needs: &[Capability::DrainNodes],
            deadline: HumanDuration::from_secs(1800),
            ..Info::USUAL
        }
    }

    fn tools(&self) -> &'static [Tool] {
        &[Tool::Kubectl]
    }

    fn section(&self) -> Option<Section> {
        Some(Section::new::<Procedure>())
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let promises = deployment.entries::<Procedure>().map(|entry| &entry.promise);
        if deployment.entries::<Procedure>().next().is_none() {
            return Err(NoProceduresPromised.into());
        }
        Ok(vec![Plan::new(|ctx| self.run(ctx)).judges(promises)])
    }

    fn needs_second_node(&self, deployment: Deployment<'_>) -> bool {
        deployment.entries::<Procedure>().any(Procedure::needs_node)
    }
}

impl ProceduresPrinted {
    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let Some((control, fleet)) = Box::pin(start_all(ctx, Load::LIGHT, vec![])).await? else { return Ok(()) };
        fleet.enter(PROCEDURES_FOLLOWED, vec![]);
        let mut running = Some(fleet);
        let check = ctx.check(STEADY_STATE, expectation::RESTARTS.id).when(PROCEDURES_FOLLOWED);
        // Healing undoes the procedures, so all clients must recover and end before it.
        let observe = async {
            let is_steady = ctx.check_steady_state(&check, ctx.deployment().contract.steady_state.within.0).await;
            let Some(fleet) = running.take() else { return Ok(()) };
            if is_steady {
                fleet.await_services(SERVED).await?;
            }
            fleet.finish_after_recovery(is_steady).await.map(drop)
        };
        ctx.with_fault(Commands::new(ctx).await?, &control, observe).await?;
        if let Some(fleet) = running {
            fleet.finish().await?;
        }
        Ok(())
    }
}
