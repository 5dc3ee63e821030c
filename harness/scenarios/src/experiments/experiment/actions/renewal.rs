//! The action that runs a renewal procedure of the contract.

use crate::experiments::certificate::section;
use crate::experiments::experiment::stage::Stage;
use gauntlet_checks::certificates::NEW_CERTIFICATE_SERVED;
use gauntlet_checks::experiment::recording::Renewal;
use gauntlet_cluster::kubectl::Kubectl;
use gauntlet_cluster::ownership;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::{Error, findings};
use gauntlet_model::contract::command::Command;
use gauntlet_recording::Check;

findings! {
    RenewalFailed { command: String, output: String } = "renewal-failed" => format!("`{command}` failed: {output}");
}

/// Runs the procedure whose number is that of the step's attempt, and returns whether the system is steady afterwards.
pub(super) async fn run(stage: Stage<'_>) -> Result<bool, Error> {
    let ctx = stage.experiment.ctx;
    let (attempt, terms) = stage.read(|reader| (usize::from(reader.interval.attempt), reader.interval.terms.clone()));
    let procedures: Vec<&section::Renewal> = ctx.overlay_contract().entries().collect();
    let Some(procedure) = procedures.get(attempt - 1) else { return Ok(true) };
    let check = ctx.check(NEW_CERTIFICATE_SERVED, &procedure.promise).when(terms.situation);
    let has_passed =
        run_commands(ctx, procedure, &check).await? && ctx.check_steady_state(&check, terms.recovers_within).await;
    let promise = procedure.promise.value.clone();
    let renewal = Renewal { promise, is_last: attempt == procedures.len(), has_failed: !has_passed };
    stage.observe(|observed| observed.renewal = Some(renewal));
    Ok(has_passed)
}

async fn run_commands(ctx: &ScenarioContext, procedure: &section::Renewal, check: &Check) -> Result<bool, Error> {
    let kubectl =
        Kubectl { access: ctx.access(), run: &ctx.run, namespaces: ownership::namespaces(ctx.deployed_objects()) };
    for printed in &procedure.commands {
        ctx.note(printed.as_str());
        let command = Command::parse(printed)?;
        let within = ctx.overlay_contract().contract.steady_state.within.0;
        let ended = kubectl.run(&command, ctx.contract_directory(), within).await?;
        if ended.exit_code != Some(0) {
            let failure = RenewalFailed { command: printed.value.clone(), output: ended.output_tail };
            return Ok(ctx.check_step(check, Err(failure.into())));
        }
    }
    Ok(true)
}
