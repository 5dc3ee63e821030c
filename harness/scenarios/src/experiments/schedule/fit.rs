//! Validates an experiment before a cluster starts: finds checks and placeholders that cannot work with the rest of the
//! experiment, such as `graceful-shutdown` in an experiment that has no `restart`.

use super::Schedule;
use super::check::{ExperimentCheck, Precondition, StepCheck, name};
use super::loss::Loss;
use super::step::Step;
use super::subject::{Feature, STORE, StoreFilter};
use super::timing::TimedFault;
use crate::experiments::fault::{Fault, Target};
use gauntlet_model::contract::check::Validation;

pub fn check(entry: &Schedule, validation: &mut Validation<'_>) {
    if entry.for_each.as_ref().is_some_and(|subjects| is_contradictory(&subjects.store)) {
        validation.add(&entry.name, "no store can fit this `forEach`, since its features exclude each other");
    }
    for check in &entry.before {
        check.problem_with(entry.features()).into_iter().for_each(|problem| validation.add(check, problem));
    }
    for check in &entry.checks {
        experiment_check_problem(entry, check.value).into_iter().for_each(|problem| validation.add(check, problem));
    }
    let release_accepted = entry.before.iter().find(|check| check.value == Precondition::ReleaseAccepted);
    if let Some(check) = release_accepted.filter(|_| !entry.faults().any(|fault| matches!(fault, Fault::Upgrade))) {
        validation.add(check, "`release-accepted` needs a step with `upgrade`");
    }
    let faults = entry.steps.iter().flat_map(|step| &step.faults);
    let mut before_reapply = faults.take_while(|timed| !matches!(timed.fault, Fault::Reapply));
    if let Some(early) = before_reapply.find(|timed| matches!(timed.fault, Fault::HelmRollback)) {
        validation.add(early, "`helm-rollback` needs an earlier `reapply`, which makes the revision that it undoes");
    }
    for step in &entry.steps {
        let mut awaited = step.meanwhile.iter().filter_map(|action| action.workload());
        if let Some(name) = awaited.find(|name| entry.for_each.is_none() && name.value == STORE) {
            validation.add(name, NEEDS_FOR_EACH);
        }
        for timed in &step.faults {
            placeholder_problem(entry, timed).into_iter().for_each(|problem| validation.add(timed, problem));
        }
        for check in &step.checks {
            step_check_problem(entry, step, check.value).into_iter().for_each(|problem| validation.add(check, problem));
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
    if timed.fault.targets().any(is_stray) || matches!(&timed.fault, Fault::StartCronJob(name) if name == STORE) {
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

/// Why an experiment-wide check does not fit: the experiment has none of the faults that the check is about.
fn experiment_check_problem(entry: &Schedule, check: ExperimentCheck) -> Option<String> {
    let keys: &[&str] = match check {
        ExperimentCheck::QuorumKept => &["exhaust-pdbs", "drain-node-of"],
        ExperimentCheck::DrainObjective => {
            let drains_node = |step: &Step| match &step.faults[..] {
                [only] => matches!(&only.fault, Fault::DrainNodeOf(nodes) if matches!(nodes.0[..], [Target::Node(_)])),
                _ => false,
            };
            let problem = "`drain-objective` needs a step whose only fault is `drain-node-of` of one `node`";
            return (!entry.steps.iter().any(drains_node)).then(|| problem.to_owned());
        }
        ExperimentCheck::QuorumDuringRollout => &["restart", "bad-release", "upgrade"],
        ExperimentCheck::GracefulShutdown | ExperimentCheck::NeedsNoSpareNode => &["restart"],
        ExperimentCheck::PvcUsed | ExperimentCheck::DataKept | ExperimentCheck::HelmUninstalls => return None,
    };
    let has_one = entry.faults().any(|fault| keys.contains(&fault.key().as_str()));
    (!has_one).then(|| format!("`{}` needs a step with one of these faults: {}", name(check), keys.join(", ")))
}

fn step_check_problem(entry: &Schedule, step: &Step, check: StepCheck) -> Option<String> {
    if let Some(keys) = check.faults() {
        if !keys.contains(&step.faults.first()?.fault.key().as_str()) {
            return Some(format!("`{}` needs one of these faults first in its step: {}", name(check), keys.join(", ")));
        }
        return check_requirement_problem(entry, step, check).map(|problem| format!("`{}` {problem}", name(check)));
    }
    let [timed] = &step.faults[..] else { return Some("a step with this check has one fault".to_owned()) };
    let Some(loss) = step.loss() else {
        let fault = timed.fault.key();
        return Some(format!(
            "`checks` need a fault without `id` or times, and with one target. This `{fault}` is none of those that \
             they can judge: {}",
            Loss::ALL.map(Loss::example).join("; ")
        ));
    };
    if !loss.is_of_nodes() && !timed.workloads().contains(&STORE) {
        return Some("a step with `checks` has its fault on `$store` or on a `node`".to_owned());
    }
    check.problem_with(entry.features(), loss).or(lacking_evidence(entry, step, check).map(str::to_owned))
}

/// Why a check does not fit its step, given that the step begins with the right kind of fault.
fn check_requirement_problem(entry: &Schedule, step: &Step, check: StepCheck) -> Option<&'static str> {
    let has_kill = step.faults.iter().any(|timed| matches!(timed.fault, Fault::Kill(_)));
    let hits_all = step.faults[0].fault.targets().all(|target| matches!(target, Target::All(_)));
    match check {
        _ if step.faults.iter().any(|timed| timed.has_own_end()) => {
            Some("lets the faults last until it is decided, so they have no `for` or `until`")
        }
        StepCheck::RequestsEnd if entry.clients.timeout.is_none() => Some("needs `clients.timeout`"),
        StepCheck::NewPodsStart if !has_kill => Some("needs a `kill` in its step"),
        StepCheck::SyncedWritesKept if !hits_all => Some("needs every member of a store, such as `{all: db}`"),
        _ => None,
    }
}

/// Why a check would pass without testing anything. Some checks need the fault to hit a primary, or need another check
/// to keep the fault in place.
fn lacking_evidence(entry: &Schedule, step: &Step, check: StepCheck) -> Option<&'static str> {
    use StepCheck::{OnePrimary, PrimaryRejoins, PrimaryReturns, ReplicaTakeover, ServedAgain, SurvivorsKeepRunning};
    let hits_primary = step.faults[0].fault.targets().all(|target| matches!(target, Target::Primary(_)));
    let is_kept_down = step.loss() == Some(Loss::Member);
    match check {
        ReplicaTakeover | PrimaryRejoins | PrimaryReturns | OnePrimary if !hits_primary => {
            Some("this check needs the target `{primary: $store}`")
        }
        PrimaryRejoins | OnePrimary if !step.has(ReplicaTakeover) && (is_kept_down || check == PrimaryRejoins) => {
            Some("this check needs `replica-takeover` beside it, which lets the fault last until there is a successor")
        }
        SurvivorsKeepRunning if is_kept_down && !step.has(ServedAgain) => {
            Some("this check needs `served-again` beside it, which lets the fault last until the election is over")
        }
        PrimaryReturns if entry.before.iter().all(|check| check.value != Precondition::ReplicasInSync) => {
            Some("`primary-returns` needs `replicas-in-sync` under `before`")
        }
        _ => None,
    }
}
