//! Validates an experiment before a cluster starts: finds checks and placeholders that cannot work with the rest of the
//! experiment, such as `graceful-shutdown` in an experiment that has no `restart`.

use super::Schedule;
use super::action::Action;
use super::check::Precondition;
use super::step::Step;
use super::subject::{Feature, STORE, StoreFilter};
use super::timing::TimedFault;
use crate::experiments::certificate::section::Renewal;
use gauntlet_checks::experiment::{NamedCheck, Requirement};
use gauntlet_faults::Fault;
use gauntlet_faults::target::Target;
use gauntlet_model::contract::check::Validation;
use serde_json::json;
use std::collections::BTreeSet;

pub fn check(entry: &Schedule, validation: &mut Validation<'_>) {
    if entry.for_each.as_ref().is_some_and(|subjects| is_contradictory(&subjects.store)) {
        validation.add(&entry.name, "no store can fit this `forEach`, since its features exclude each other");
    }
    for precondition in &entry.before {
        if let Precondition::Check(check) = precondition.value
            && !check.definition().needs_no_fault
        {
            validation
                .add(precondition, format!("`{check}` judges what a fault does: name it under the `checks` of a step"));
        }
    }
    for check in &entry.checks {
        if entry.faults().next().is_none() && !check.definition().spans_steps {
            validation.add(check, format!("`{}` needs a step with `faults`, or belongs under a step", check.value));
            continue;
        }
        lacking_fault(check.value, entry.faults()).into_iter().for_each(|problem| validation.add(check, problem));
    }
    let has_renewals = !validation.contract.entries::<Renewal>().is_empty();
    let release_accepted = entry.before.iter().find(|check| check.value == Precondition::ReleaseAccepted);
    if let Some(check) = release_accepted.filter(|_| !entry.faults().any(|fault| matches!(fault, Fault::Upgrade))) {
        validation.add(check, "`release-accepted` needs a step with `upgrade`");
    }
    let faults = entry.steps.iter().flat_map(|step| &step.faults);
    let mut before_reapply = faults.take_while(|timed| !matches!(timed.fault, Fault::Reapply));
    if let Some(early) = before_reapply.find(|timed| matches!(timed.fault, Fault::HelmRollback)) {
        validation.add(early, "`helm-rollback` needs an earlier `reapply`, which makes the revision that it undoes");
    }
    // A check of all steps is looked at once for each of them.
    let mut reported = BTreeSet::new();
    for (index, step) in entry.steps.iter().enumerate() {
        let mut awaited = step.meanwhile.iter().filter_map(|action| action.workload());
        if let Some(name) = awaited.find(|name| entry.for_each.is_none() && name.value == STORE) {
            validation.add(name, NEEDS_FOR_EACH);
        }
        for timed in &step.faults {
            placeholder_problem(entry, timed).into_iter().for_each(|problem| validation.add(timed, problem));
        }
        for action in &step.meanwhile {
            let is_last = index + 1 == entry.steps.len();
            action_problem(step, action, is_last).into_iter().for_each(|problem| validation.add(action, problem));
        }
        for check in &entry.checks_of(step) {
            let mut requirements = check.definition().requirements.iter();
            let unmet = requirements.find_map(|requirement| unmet(entry, step, *requirement, has_renewals));
            let problem = lacking_fault(check.value, step.faults.iter().map(|timed| &timed.fault));
            let problem = problem.or(unmet.map(|what| format!("`{}` needs {what}", check.value)));
            if let Some(problem) = problem.filter(|problem| reported.insert((check.line, problem.clone()))) {
                validation.add(check, problem);
            }
        }
    }
}

const NEEDS_FOR_EACH: &str = "`$store` needs `forEach`, such as `forEach: {store: {has: [failover]}}`";

fn is_contradictory(filter: &StoreFilter) -> bool {
    let has = |features: &[Feature]| features.iter().any(|feature| filter.has.contains(feature));
    let kinds = [has(&[Feature::Failover, Feature::Sentinels]), has(&[Feature::FixedPrimary]), has(&[Feature::Voters])];
    has(&filter.lacks) || kinds.into_iter().filter(|is_wanted| *is_wanted).count() > 1
}

fn placeholder_problem(entry: &Schedule, timed: &TimedFault) -> Option<&'static str> {
    let workloads = timed.workloads();
    let of_sentinels = Target::MostSentinels(STORE.to_owned());
    let is_stray = |target: &Target| target.workload().is_none() && target.name() == STORE;
    if timed.fault.targets().any(is_stray)
        || matches!(&timed.fault, Fault::StartCronJob(cron_job) if cron_job.0 == STORE)
    {
        Some("`$store` stands for the whole name of a store's workload, and does not fit here")
    } else if entry.for_each.is_none() && workloads.contains(&STORE) {
        Some(NEEDS_FOR_EACH)
    } else if timed.fault.targets().any(|target| *target == of_sentinels)
        && !entry.features().contains(&Feature::Sentinels)
    {
        Some("`most-sentinels` needs `sentinels` under `forEach.store.has`")
    } else {
        None
    }
}

/// Why the check would have nothing to judge after these faults.
fn lacking_fault<'a>(check: NamedCheck, faults: impl Iterator<Item = &'a Fault>) -> Option<String> {
    let definition = check.definition();
    let mut shapes = faults.map(Fault::shape).peekable();
    if shapes.peek().is_none() {
        let wanted = definition.wanted.map_or("such as `stop: web` or `restart: web`", |wanted| wanted.words);
        let problem = format!("`{check}` judges what a fault does, so it needs a step with `faults`: {wanted}");
        return if definition.applies_to_actions() { None } else { Some(problem) };
    }
    let wanted = definition.wanted?;
    if definition.applies_to(shapes) { None } else { Some(format!("`{check}` needs {}", wanted.words)) }
}

/// What the step lacks for a requirement of its check, with the line to write.
fn unmet(entry: &Schedule, step: &Step, requirement: Requirement, has_renewals: bool) -> Option<String> {
    const SETTLED: &str = "the fault to last until the deployment has settled";
    let mut unsettled = step.faults.iter().filter(|timed| timed.fault.lasts() && !step.settles(timed));
    let has_action = |name: &str| step.meanwhile.iter().any(|action| json!(action.value) == name);
    match requirement {
        // A fault with its own end shows that the user has chosen its length.
        Requirement::Settling if step.faults.iter().all(|timed| !timed.has_own_end()) && unsettled.next().is_some() => {
            Some(format!(
                "{SETTLED}: write `- await-settled` as the first entry of `meanwhile`, or give the fault a `for`"
            ))
        }
        Requirement::OnlySettling if unsettled.any(|timed| timed.fault.is_load()) => {
            Some(format!("{SETTLED}: give it `until: settled`"))
        }
        Requirement::Action(name) if !has_action(name) && (has_renewals || json!(Action::RunRenewal) != name) => {
            let first = if step.faults.iter().any(|timed| timed.fault.lasts()) { "await-settled, " } else { "" };
            Some(format!("the step to take an action: write `meanwhile: [{first}{name}]`"))
        }
        Requirement::Timeout if entry.clients.timeout.is_none() => Some("`clients.timeout`".to_owned()),
        Requirement::Before(name) if entry.checks_before().all(|check| check.to_string() != name) => {
            Some(format!("`{name}` under `before`"))
        }
        _ => None,
    }
}

/// Why an action cannot be taken at its place.
fn action_problem(step: &Step, action: &Action, is_last_step: bool) -> Option<&'static str> {
    let lasting = || step.faults.iter().filter(|timed| !timed.has_own_end()).map(|timed| &timed.fault);
    match action {
        Action::HelmUninstalls if !is_last_step || !step.faults.is_empty() => {
            Some("`helm-uninstalls` is the last step")
        }
        Action::HelmUninstalls if !step.checks.is_empty() => Some("`helm-uninstalls` leaves nothing to check"),
        Action::AwaitSettled | Action::RunRenewal if step.faults.is_empty() => {
            Some("this action belongs under the `meanwhile` of a step with `faults`")
        }
        Action::EvictLostPods if !lasting().any(Fault::is_node_outage) => {
            Some("`evict-lost-pods` needs a lost node without `for` or `until` in its step")
        }
        Action::ForceDeleteLostPods if !lasting().any(|fault| matches!(fault, Fault::StopNodeOf(_))) => {
            Some("`force-delete-lost-pods` needs a `stop-node-of` without `for` or `until` in its step")
        }
        _ => None,
    }
}
