//! The check that each documented cause produces its symptom, which clears once the cause is corrected.

use crate::experiment::moments::{Moments, Stop};
use crate::experiment::turn::Turn;
use crate::fault::Fault;
use crate::troubleshooting::controller::Controller;
use crate::troubleshooting::groups::groups;
use crate::troubleshooting::probe::SymptomProbe;
use crate::troubleshooting::section::{Sign, Symptom};
use futures::future::join_all;
use gauntlet_cluster::poll::TimedOut;
use gauntlet_core::contract::cause::CauseKind;
use gauntlet_core::{Capability, Check, CheckKind, Error, Finding, Subject, check_kinds, findings};
use gauntlet_engine::ScenarioContext;
use std::collections::BTreeSet;
use std::time::Duration;

check_kinds! {
    SYMPTOM_GOES = "symptom-goes", "the symptom `{subject}` disappears once its cause is corrected",
        "the symptom `{subject}` did not disappear when its cause was corrected: {finding}";
    SYMPTOM_SHOWS = "symptom-shows", "the documented cause of `{subject}` produces it",
        "the documented cause of `{subject}` did not produce it: {finding}";
}

findings! {
    NodesStay = "nodes-stay" => "nodes of this cluster cannot be stopped";
    SymptomBefore { state: String } = "symptom-before" => format!("the symptom appears without its cause: {state}");
    NoCpuUsage { message: String } = "no-cpu-usage" => format!("CPU usage is not known: {message}");
}

/// How long a symptom may take to appear: programs retry their dependencies for a minute, and back-off only starts
/// after the second exit.
const SHOWS_WITHIN: Duration = Duration::from_secs(150);

/// How long the system may take to settle before a mistake is injected.
const SETTLES_WITHIN: Duration = Duration::from_secs(90);

/// How long a symptom may take to clear once everything is ready again.
const CLEARS_WITHIN: Duration = Duration::from_secs(90);

/// The causes of all symptoms, in groups that do not affect each other.
pub(in crate::experiment) fn causes(ctx: &ScenarioContext) -> Vec<Vec<Fault>> {
    let mut causes = Vec::new();
    for group in groups(ctx.deployment()) {
        // A symptom without a mistake needs the loss of a node, and is alone in its group.
        if group[0].cause.is_none() && ctx.cluster().node_lifecycle().is_err() {
            ctx.record(check(ctx, SYMPTOM_SHOWS, group[0]).not_judged(NodesStay));
        } else {
            causes.push(group.iter().map(|entry| Fault::CauseOf(entry.symptom.value.clone())).collect());
        }
    }
    causes
}

pub async fn symptom_follows_cause(turn: &Turn<'_>, moments: Moments<'_>) -> Result<(), Stop> {
    let ctx = turn.stage.ctx;
    let mut symptoms = Vec::new();
    for timed in &turn.step.faults {
        if let Fault::CauseOf(words) = &timed.fault {
            symptoms.push(Symptom::named(ctx.deployment(), words)?);
        }
    }
    let is_seen_from_outside =
        |symptom: &&Symptom| matches!(symptom.seen, Sign::RouteSilent(_) | Sign::RouteStatus(_) | Sign::JobsWait(_));
    if !symptoms.iter().any(is_seen_from_outside) {
        return follow(turn, &absent(ctx, None, &symptoms).await?, moments).await;
    }
    let controller = Controller::start(ctx).await?;
    let followed = follow(turn, &absent(ctx, Some(&controller), &symptoms).await?, moments).await;
    controller.remove().await?;
    followed
}

async fn follow(turn: &Turn<'_>, probes: &[SymptomProbe<'_>], moments: Moments<'_>) -> Result<(), Stop> {
    let ctx = turn.stage.ctx;
    moments.injected().await?;
    let shown = join_all(probes.iter().map(|probe| await_symptom(ctx, probe))).await;
    moments.healed().await?;
    let recovery = match ctx.wait_for_steady_state(turn.terms.recovers_within).await {
        Ok(steady) => steady.map_err(|error| Finding::quote(error.message)),
        Err(late) => Err(late.finding(None)),
    };
    let cleared = probes.iter().zip(shown).map(async |(probe, has_shown)| {
        let gone = match &recovery {
            Ok(()) => wait(ctx, probe, false, CLEARS_WITHIN).await.map(drop).map_err(|late| late.finding(None)),
            Err(finding) => Err(finding.clone()),
        };
        // A symptom that never appeared cannot clear.
        (gone.is_ok() && !has_shown) || ctx.check_step(&check(ctx, SYMPTOM_GOES, probe.symptom), gone)
    });
    moments.require(!join_all(cleared).await.contains(&false));
    Ok(())
}

/// Returns whether the symptom has appeared.
async fn await_symptom(ctx: &ScenarioContext, probe: &SymptomProbe<'_>) -> bool {
    let check = check(ctx, SYMPTOM_SHOWS, probe.symptom);
    match wait(ctx, probe, true, SHOWS_WITHIN).await {
        Ok(state) => {
            ctx.note(format!("`{}` appeared: {state}", probe.symptom.symptom.value));
            ctx.check_step(&check, Ok(()))
        }
        Err(late) if may_be_ignored(probe.symptom, &ctx.cluster().capabilities()) => {
            ctx.record(check.unknown(late.finding(None)));
            false
        }
        Err(late) => ctx.check_step(&check, Err(late.finding(None))),
    }
}

fn check(ctx: &ScenarioContext, name: CheckKind, symptom: &Symptom) -> Check {
    ctx.check(name, symptom.promise.as_str()).about(Subject::entry(symptom.symptom.as_str()))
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
