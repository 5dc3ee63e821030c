//! `experiment.custom`: runs the experiments that a contract describes.
//!
//! - `section`: their description
//! - `faults`: from that to the faults

mod faults;
mod section;

use crate::clients::StatedLimits;
use crate::dependency::dns;
use crate::experiment::{self, Experiment, Faults, Observed, Stage};
use gauntlet_cluster::ready::is_ready;
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::section::Section;
use gauntlet_core::contract::user_test::When;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::verdict::MissingCapability;
use gauntlet_core::{Check, Error, Finding, Info, Situation, Subject, check_kinds, findings, suggest};
use gauntlet_engine::{Plan, Scenario, ScenarioContext, any_of};
use section::{Action, Described, Fault, Limits};

check_kinds! {
    PODS_READY = "pods-ready", "enough pods of {subject} are ready in time{during}",
        "too few pods of {subject} became ready{during}: {finding}";
}

findings! {
    NoExperiments = "no-experiments" => "the contract lists no `experiments`";
    FaultNotSupported { lack: MissingCapability } = "fault-not-supported" => {
        let why = lack.message.as_ref().map_or(String::new(), |why| format!(": {why}"));
        format!("a fault needs `{}`, which this cluster lacks{why}", lack.capability)
    };
}

pub struct CustomExperiments;

impl Scenario for CustomExperiments {
    fn info(&self) -> Info {
        Info {
            name: "experiment.custom",
            summary: "the contract's own experiments: their checks hold, and pods and clients recover after each step",
            deadline: HumanDuration::from_secs(3600),
            ..Info::USUAL
        }
    }

    fn section(&self) -> Option<Section> {
        Some(Section::new::<Described>())
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let plans = deployment.entries::<Described>().map(|entry| {
            Plan::new(move |ctx| run(ctx, entry)).about(Subject::entry(entry.name.as_str())).judges([&entry.promise])
        });
        any_of(plans, NoExperiments)
    }

    fn further_needs(&self, deployment: Deployment<'_>) -> Vec<gauntlet_core::Capability> {
        deployment.entries::<Described>().flat_map(all_faults).filter_map(faults::needs).collect()
    }
}

fn all_faults(entry: &Described) -> impl Iterator<Item = &Fault> {
    entry.steps.iter().flat_map(|step| &step.faults)
}

async fn run(ctx: &ScenarioContext, entry: &Described) -> Result<(), Error> {
    let capabilities = ctx.cluster().capabilities();
    if let Some(capability) = all_faults(entry).filter_map(faults::needs).find(|it| !capabilities.contains(it)) {
        ctx.inapplicable(FaultNotSupported {
            lack: MissingCapability { capability, message: ctx.cluster().missing_reason(capability) },
        });
        return Ok(());
    }
    check_services(ctx)?;
    let needs_witness = all_faults(entry).any(|fault| matches!(fault, Fault::DnsOutage));
    let witness = if needs_witness { dns::start_probe_pod(ctx).await? } else { None };
    experiment::run(ctx, Steps(entry)).await?;
    dns::remove(witness).await
}

/// Checks those of all experiments, so that a mistake in the last does not wait for the others.
fn check_services(ctx: &ScenarioContext) -> Result<(), Error> {
    let known = || ctx.endpoints.iter().map(|endpoint| endpoint.name.as_str());
    for entry in ctx.deployment().entries::<Described>() {
        let mut names = entry.steps.iter().flat_map(|step| &step.services).map(|limits| limits.name.as_str());
        if let Some(name) = names.find(|name| !known().any(|it| it == *name)) {
            let error = Error::input(format!("the experiment {}: clients request no Service {name}", entry.name.value));
            return Err(suggest::sentence(name, known()).into_iter().fold(error, Error::hint));
        }
    }
    Ok(())
}

struct Steps<'a>(&'a Described);

impl Steps<'_> {
    fn in_step(&self, step: usize) -> Situation {
        let place = format!("step {} of the experiment {}", step + 1, self.0.name.value);
        Situation::described("experiment-step", format!("during {place}"), format!("after {place}"))
    }

    fn check(&self, ctx: &ScenarioContext, step: usize) -> Check {
        ctx.check(PODS_READY, self.0.promise.as_str()).when(self.in_step(step))
    }

    async fn take(&self, ctx: &ScenarioContext, action: &Action, step: usize) -> Result<(), Error> {
        match action {
            Action::Wait(time) => tokio::time::sleep(time.0).await,
            Action::Test(name) => {
                let test = ctx.deployment().tests().find(|test| test.name.value == name.value);
                let test = test.ok_or_else(|| Error::input(format!("this overlay has no test {}", name.value)))?;
                ctx.run_test(test, When::During, self.in_step(step)).await?;
            }
            Action::AwaitReady { workload: name, pods, within } => {
                let workload = faults::workload(ctx, name)?;
                let unmet = |snapshot: &Snapshot| {
                    let (current, all) =
                        workload.counts(snapshot).map_or((0, 1), |(ready, all)| (ready as usize, all as usize));
                    let ready = workload.pods(snapshot).filter(|pod| is_ready(pod)).count();
                    let (ready, wanted) = pods.map_or((ready.min(current), all), |wanted| (ready, wanted));
                    Vec::from_iter((ready < wanted).then(|| format!("{ready} of {wanted} are ready")))
                };
                let check = self.check(ctx, step).about(Subject::workload(name.as_str()));
                ctx.check_until(check, &format!("pods of {} to be ready", name.value), within.0, unmet).await;
            }
        }
        Ok(())
    }
}

impl Experiment for Steps<'_> {
    type Seen = ();

    async fn prepare(&mut self, _: &Stage<'_>) -> Result<usize, Error> {
        Ok(self.0.steps.len())
    }

    async fn faults(&mut self, on: &Stage<'_>, step: usize) -> Result<Faults, Error> {
        let mut all = Vec::new();
        for (number, fault) in self.0.steps[step].faults.iter().enumerate() {
            all.push(faults::build(on.ctx, fault, &format!("{} {step} {number}", self.0.name.value)).await?);
        }
        Ok(all)
    }

    fn situation(&self, step: usize) -> Situation {
        self.in_step(step)
    }

    async fn observe(&mut self, on: &Stage<'_>, step: usize) -> Result<(), Error> {
        for action in &self.0.steps[step].meanwhile {
            self.take(on.ctx, action, step).await?;
        }
        Ok(())
    }

    async fn recover(&mut self, on: &mut Stage<'_>, step: usize, _: &Observed<()>) -> Result<bool, Error> {
        let within = self.0.steps[step].recovers_within.unwrap_or(on.ctx.deployment().contract.steady_state.within);
        on.check_recovery(self.0.promise.as_str(), &self.in_step(step), within.0).await
    }

    fn limits(&self, _: &ScenarioContext, step: usize) -> Vec<StatedLimits> {
        let stated = |limits: &Limits| StatedLimits {
            subject: limits.name.value.clone(),
            promise: self.0.promise.as_str().to_owned(),
            unavailable_at_most: limits.unavailable_at_most.map(|limit| limit.0),
            errors_at_most: limits.errors_at_most,
        };
        self.0.steps[step].services.iter().map(stated).collect()
    }
}
