//! `troubleshooting.symptoms`: each documented cause produces its symptom, which clears once the cause is corrected.

use super::controller::Controller;
use super::groups::groups;
use super::probe::SymptomProbe;
use super::section::{Sign, Symptom};
use crate::procedures::follow::NodesStay;
use futures::future::join_all;
use gauntlet_chaos::Fault;
use gauntlet_chaos::outage::NodeOutage;
use gauntlet_cluster::poll::TimedOut;
use gauntlet_core::contract::Deployment;
use gauntlet_core::contract::cause::CauseKind;
use gauntlet_core::contract::section::Section;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::event::Phase;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::words::list;
use gauntlet_core::{Capability, Check, CheckKind, Control, Error, Finding, Info, Subject, check_kinds, findings};
use gauntlet_engine::{Plan, Scenario, ScenarioContext};
use gauntlet_experiments::experiment::nodes::most_disruptive;
use std::collections::BTreeSet;
use std::time::Duration;

check_kinds! {
    SYMPTOM_GOES = "symptom-goes", "the symptom `{subject}` disappears once its cause is corrected",
        "the symptom `{subject}` did not disappear when its cause was corrected: {finding}";
    SYMPTOM_SHOWS = "symptom-shows", "the documented cause of `{subject}` produces it",
        "the documented cause of `{subject}` did not produce it: {finding}";
}

findings! {
    SymptomsAbsent { symptoms: Vec<String> } = "symptoms-absent" => {
        let symptoms: Vec<String> = symptoms.iter().map(|symptom| format!("`{symptom}`")).collect();
        format!("no sign of {} without the fault", list(&symptoms))
    };
    SymptomBefore { state: String } = "symptom-before" => format!("the symptom appears without its cause: {state}");
    NoCpuUsage { message: String } = "no-cpu-usage" => format!("CPU usage is not known: {message}");
    SymptomsNotTried { symptoms: Vec<String> } = "symptoms-not-tried"
        => format!("the system did not recover, so these symptoms were not tried: {}", symptoms.join(", "));
    NoTroubleshootingPromised = "no-troubleshooting-promised" => "the contract lists no symptoms with their causes";
}

/// How long a symptom may take to appear: programs retry their dependencies for a minute, and back-off only starts
/// after the second exit.
const SHOWS_WITHIN: Duration = Duration::from_secs(150);

/// How long the system may take to settle before a mistake is injected.
const SETTLES_WITHIN: Duration = Duration::from_secs(90);

/// How long a symptom may take to clear once everything is ready again.
const CLEARS_WITHIN: Duration = Duration::from_secs(90);

pub struct TroubleshootingSymptoms;

impl Scenario for TroubleshootingSymptoms {
    fn info(&self) -> Info {
        Info {
            name: "troubleshooting.symptoms",
            summary: "documented causes produce their symptoms, which clear once the cause is corrected",
            deadline: HumanDuration::from_secs(2400),
            expected: HumanDuration::from_secs(600),
            ..Info::USUAL
        }
    }

    fn section(&self) -> Option<Section> {
        Some(Section::new::<Symptom>())
    }

    fn plan<'a>(&'a self, deployment: Deployment<'a>) -> Result<Vec<Plan<'a>>, Finding> {
        let promises = deployment.entries::<Symptom>().map(|entry| &entry.promise);
        if deployment.entries::<Symptom>().next().is_none() {
            return Err(NoTroubleshootingPromised.into());
        }
        Ok(vec![Plan::new(|ctx| self.run(ctx)).judges(promises)])
    }
}

impl TroubleshootingSymptoms {
    async fn run(&self, ctx: &ScenarioContext) -> Result<(), Error> {
        let from_outside =
            |symptom: &Symptom| matches!(symptom.seen, Sign::RouteSilent(_) | Sign::RouteStatus(_) | Sign::JobsWait(_));
        let controller = match ctx.deployment().entries::<Symptom>().any(from_outside) {
            true => Some(Controller::start(ctx).await?),
            false => None,
        };
        let tried = try_all(ctx, controller.as_ref()).await;
        let removed = match controller {
            Some(controller) => controller.remove().await,
            None => Ok(()),
        };
        tried.and(removed)
    }
}

/// Tries group after group, as long as the system recovers.
async fn try_all(ctx: &ScenarioContext, controller: Option<&Controller<'_>>) -> Result<(), Error> {
    let groups = groups(ctx.deployment());
    for (index, group) in groups.iter().enumerate() {
        if try_group(ctx, controller, group).await? {
            continue;
        }
        let others = groups[index + 1..].iter().flatten();
        let symptoms: Vec<String> = others.map(|other| other.symptom.value.clone()).collect();
        if !symptoms.is_empty() {
            ctx.remark(SymptomsNotTried { symptoms });
        }
        break;
    }
    Ok(())
}

fn check(ctx: &ScenarioContext, name: CheckKind, symptom: &Symptom) -> Check {
    ctx.check(name, symptom.promise.as_str()).about(Subject::entry(symptom.symptom.as_str()))
}

/// Produces symptoms concurrently and corrects their causes. Returns whether the system recovered.
async fn try_group(
    ctx: &ScenarioContext,
    controller: Option<&Controller<'_>>,
    group: &[&Symptom],
) -> Result<bool, Error> {
    ctx.phase(Phase::Control);
    let probes = absent(ctx, controller, group).await?;
    let symptoms = probes.iter().map(|probe| probe.symptom.symptom.value.clone()).collect();
    let control = Control::Clean { finding: Finding::from(SymptomsAbsent { symptoms }) };
    let mut mistakes = Vec::new();
    let mut nodes = Vec::new();
    for probe in &probes {
        match &probe.symptom.cause {
            Some(cause) => mistakes.push(gauntlet_experiments::mistake::fault(ctx, cause).await?),
            None if ctx.cluster().node_lifecycle().is_err() => {
                let why = Finding::from(NodesStay);
                ctx.record(check(ctx, SYMPTOM_SHOWS, probe.symptom).not_judged(why));
            }
            None => nodes.push(outage(ctx)?),
        }
    }
    // A node outage is always alone in its group, so all faults have one type.
    match (mistakes.is_empty(), nodes.is_empty()) {
        (false, _) => produce(ctx, &probes, mistakes, &control).await,
        (true, false) => produce(ctx, &probes, nodes, &control).await,
        (true, true) => Ok(true),
    }
}

/// The control: returns the symptoms that are absent without their causes, and records why the others are not tried.
async fn absent<'a>(
    ctx: &'a ScenarioContext,
    controller: Option<&'a Controller<'a>>,
    group: &[&'a Symptom],
) -> Result<Vec<SymptomProbe<'a>>, Error> {
    let mut probes = Vec::new();
    for symptom in group {
        let probe = SymptomProbe::new(ctx, controller, symptom);
        // The sign may be left over from before: autoscalers have no metrics for pods that have just started.
        let _ = wait(ctx, &probe, false, SETTLES_WITHIN).await;
        let before = match probe.observe().await {
            // A cluster need not have a metrics server.
            Err(error) if symptom.seen == Sign::HighCpu => {
                let why = Finding::from(NoCpuUsage { message: error.message });
                ctx.record(check(ctx, SYMPTOM_SHOWS, symptom).not_judged(why));
                continue;
            }
            before => before?,
        };
        if before.shows {
            let finding = Finding::from(SymptomBefore { state: before.state });
            ctx.record(check(ctx, SYMPTOM_SHOWS, symptom).unknown(finding));
        } else {
            ctx.note(format!("no sign of `{}`: {}", symptom.symptom.value, before.state));
            probes.push(probe);
        }
    }
    Ok(probes)
}

/// An outage of the node whose loss has the most impact.
fn outage(ctx: &ScenarioContext) -> Result<NodeOutage, Error> {
    let nodes: Vec<Vec<String>> = ctx.cluster().workers().iter().map(|node| vec![node.clone()]).collect();
    let node = most_disruptive(ctx, &nodes).and_then(|group| group.first());
    let node = node.ok_or_else(|| Error::harness("no node that may be disturbed runs pods of the deployment"))?;
    Ok(NodeOutage::stop(node.as_str()))
}

/// Injects the faults, waits for the symptoms, and heals the faults. Returns whether the system recovered.
async fn produce<F: Fault>(
    ctx: &ScenarioContext,
    probes: &[SymptomProbe<'_>],
    faults: Vec<F>,
    control: &Control,
) -> Result<bool, Error> {
    let observe = async {
        Ok(join_all(probes.iter().map(async |probe| {
            let shown = wait(ctx, probe, true, SHOWS_WITHIN).await;
            let check = check(ctx, SYMPTOM_SHOWS, probe.symptom);
            ctx.record(match &shown {
                Ok(state) => {
                    ctx.note(format!("`{}` appeared: {state}", probe.symptom.symptom.value));
                    check.held(AsExpected)
                }
                Err(late) if may_be_ignored(probe.symptom, &ctx.cluster().capabilities()) => {
                    check.unknown(late.finding(None))
                }
                Err(late) => check.broken(late.finding(None)),
            });
            shown.is_ok()
        }))
        .await)
    };
    let Some(observed) = ctx.with_faults(faults, control, observe).await? else { return Ok(true) };
    let recovered = match ctx.wait_for_steady_state(ctx.deployment().contract.steady_state.within.0).await {
        Ok(steady) => steady.map_err(|error| Finding::quote(error.message)),
        Err(late) => Err(late.finding(None)),
    };
    if let Err(finding) = recovered {
        for probe in probes {
            let check = check(ctx, SYMPTOM_GOES, probe.symptom);
            ctx.record(check.broken(finding.clone()));
        }
        return Ok(false);
    }
    let gone = join_all(probes.iter().zip(observed.seen).map(async |(probe, has_shown)| {
        let gone = wait(ctx, probe, false, CLEARS_WITHIN).await;
        let check = check(ctx, SYMPTOM_GOES, probe.symptom);
        match &gone {
            Err(late) => ctx.record(check.broken(late.finding(None))),
            Ok(_) if has_shown => ctx.record(check.held(AsExpected)),
            // A symptom that never appeared cannot clear.
            Ok(_) => {}
        }
        gone.is_ok()
    }));
    Ok(gone.await.into_iter().all(|is_gone| is_gone))
}

/// Whether the cluster may be why a cause has no symptom: the API accepts NetworkPolicies even if nothing enforces
/// them.
fn may_be_ignored(symptom: &Symptom, capabilities: &BTreeSet<Capability>) -> bool {
    let is_policy = symptom.cause.as_ref().is_some_and(|cause| cause.kind == CauseKind::NetworkPolicy);
    is_policy && !capabilities.contains(&Capability::EnforcePolicies)
}

/// Waits until the symptom is present or absent, as `shows` specifies. Returns the observed state.
async fn wait(
    ctx: &ScenarioContext,
    probe: &SymptomProbe<'_>,
    shows: bool,
    within: Duration,
) -> Result<String, TimedOut<String>> {
    let symptom = &probe.symptom.symptom.value;
    let what = format!("the symptom `{symptom}` to {}", if shows { "appear" } else { "clear" });
    let is_so = async || match probe.observe().await {
        Ok(seen) if seen.shows == shows => Ok(seen.state),
        Ok(seen) => Err(seen.state),
        Err(error) => Err(error.message),
    };
    ctx.poll_until(&what, within, is_so).await
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_policy_may_be_ignored_and_only_where_nothing_is_known_to_enforce_it() {
        let enforces = BTreeSet::from([Capability::EnforcePolicies]);
        for (kind, capabilities, expected) in [
            ("NetworkPolicy", &BTreeSet::new(), true),
            ("NetworkPolicy", &enforces, false),
            ("Service", &BTreeSet::new(), false),
        ] {
            let symptom =
                format!("{{symptom: s, cause: {{kind: {kind}, name: a, namespace: b}}, seen: not-ready, promise: p}}");
            let symptom: Symptom = gauntlet_core::yaml::parse("system.yaml", &symptom).unwrap();
            assert_eq!(may_be_ignored(&symptom, capabilities), expected, "{kind} {capabilities:?}");
        }
    }
}
