//! Why a scenario has its verdict.

use gauntlet_findings::Outcome;
use gauntlet_recording::verdict::{Claim, Control, FaultRecord, Reason, SkipReason};
use gauntlet_recording::{CheckResult, Observations, Verdict, coverage};

/// Lists the reasons why a scenario did not pass, one sentence each. For an inconclusive scenario, errors and missing
/// proofs (for example, that a fault took effect) come first, followed by the checks that may have failed.
pub fn reasons(verdict: &Verdict, observations: &Observations) -> Vec<String> {
    let results_with = |outcome: Outcome| observations.checks.iter().filter(move |result| result.outcome == outcome);
    let failed = || results_with(Outcome::Failed).map(|result| format!("{}: {}", result.check.title(), result.finding));
    match verdict {
        Verdict::Passed(_) => vec![],
        Verdict::Failed => failed().collect(),
        Verdict::Inconclusive { reasons } => {
            let in_doubt_lines = failed().map(|failed| format!("inconclusive, may have failed: {failed}"));
            reasons.iter().map(|reason| self::reason(reason, observations)).chain(in_doubt_lines).collect()
        }
        Verdict::Skipped { reason } => vec![skipped(reason)],
    }
}

/// Lists what remains unclear in a failed scenario. Errors and missing proofs come first. They are followed by the
/// failed checks whose results cannot be trusted because of these errors or missing proofs.
pub fn left_open(observations: &Observations) -> Vec<String> {
    let unproven =
        observations.unproven().into_iter().map(|why| format!("not completed: {}", reason(&why, observations)));
    let in_doubt = observations.checks.iter().filter(|result| result.is_failed() && observations.is_in_doubt(result));
    let in_doubt_lines =
        in_doubt.map(|result| format!("inconclusive, may have failed: {}: {}", result.check.title(), result.finding));
    unproven.chain(in_doubt_lines).collect()
}

/// Says why a check is inconclusive.
pub fn inconclusive_check(result: &CheckResult) -> String {
    if coverage::is_untested(&result.check) {
        return result.finding.to_string();
    }
    format!("inconclusive: {}: {}", result.check.title(), result.finding)
}

fn reason(reason: &Reason, observations: &Observations) -> String {
    match reason {
        Reason::Unproven { fault, claim } => {
            let fault = observations.faults.iter().find(|record| record.id == *fault);
            fault.map_or_else(|| claimed(*claim).to_owned(), |fault| unproven(fault, *claim))
        }
        Reason::NoFault => "no fault was injected, so nothing was tested".to_owned(),
        Reason::NoCheck => "no promise was checked".to_owned(),
        Reason::NothingConfirmed => "none of the checked promises is confirmed in the contract".to_owned(),
        Reason::Undecided { check } => {
            let result = observations
                .checks
                .iter()
                .find(|result| result.check == *check && result.outcome == Outcome::Inconclusive);
            result.map_or_else(|| format!("inconclusive: {}", check.id), inconclusive_check)
        }
        Reason::NotRun { reason: reason @ (SkipReason::MissingCapabilities { .. } | SkipReason::Unsuited { .. }) } => {
            format!("the scenario could not run: {}\nhint: to go on without it, name it in --skip", skipped(reason))
        }
        Reason::NotRun { reason } => format!(
            "the scenario was selected by name, but did not run: {}\nhint: to skip such scenarios, use --allow-empty",
            skipped(reason)
        ),
        Reason::Error { message } => message.clone(),
    }
}

fn unproven(fault: &FaultRecord, claim: Claim) -> String {
    let why = match claim {
        Claim::Effect => fault.effect.to_string(),
        Claim::Healed => fault.healed.to_string(),
        Claim::Control => control(&fault.control),
    };
    format!("not proven that the fault `{}` {}: {why}", fault.description, claimed(claim))
}

/// Describes a claim that must be proven about a fault.
pub fn claimed(claim: Claim) -> &'static str {
    match claim {
        Claim::Effect => "took effect",
        Claim::Healed => "was healed",
        Claim::Control => "had a healthy baseline",
    }
}

/// Describes the result of the control: the same load without the fault.
pub fn control(control: &Control) -> String {
    match control {
        Control::NotRun => "the load did not run without the fault".to_owned(),
        Control::Clean { finding } => finding.to_string(),
        Control::NotClean { client: Some(client), finding } => {
            format!("without the fault, {client}: {finding}")
        }
        Control::NotClean { client: None, finding } => finding.to_string(),
    }
}

/// Why a scenario did not run.
pub fn skipped(reason: &SkipReason) -> String {
    match reason {
        SkipReason::NotApplicable { cause } => cause.to_string(),
        SkipReason::AllChecksSkipped { reasons } => {
            reasons.iter().map(ToString::to_string).collect::<Vec<String>>().join("; ")
        }
        SkipReason::MissingCapabilities { provider, capabilities } => {
            let missing = capabilities.iter().map(|missing| match &missing.message {
                None => missing.capability.to_string(),
                Some(message) => format!("{} ({message})", missing.capability),
            });
            let missing = missing.collect::<Vec<String>>().join("; ");
            format!("clusters of the provider `{provider}` do not support {missing}")
        }
        SkipReason::Unsuited { capability } => {
            format!("this cluster does not support `{capability}`: an attempt to use it failed")
        }
        SkipReason::NotStarted => "the deployment does not come up".to_owned(),
        SkipReason::OverBudget => "--budget left no time".to_owned(),
        SkipReason::Stopped => "the run stopped because an earlier scenario did not pass".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::Finding;
    use gauntlet_model::Capability;
    use gauntlet_recording::Check;
    use gauntlet_recording::verdict::{FaultId, MissingCapability};

    #[test]
    fn a_missing_proof_names_the_fault_and_the_reason() {
        let fault = FaultRecord::new(FaultId::new("crash-container", 1), "kill a", Control::NotRun);
        let check = Check::new("s", "a-new-check", "p").inconclusive(Finding::quote("no answer"));
        let seen = Observations { faults: vec![fault], checks: vec![check], ..Observations::default() };
        let expected = [
            "not proven that the fault `kill a` took effect: never checked",
            "not proven that the fault `kill a` was healed: never checked",
            "not proven that the fault `kill a` had a healthy baseline: the load did not run without the fault",
            "inconclusive: a-new-check: no answer",
        ];
        assert_eq!(reasons(&seen.judge(), &seen), expected);
    }

    #[test]
    fn errors_are_listed_before_checks_that_seem_to_fail() {
        let check = Check::new("s", "c", "p").failed(Finding::quote("seen"));
        let seen = Observations { checks: vec![check], ..Observations::default() };
        assert_eq!(
            reasons(&Verdict::error("lost the cluster"), &seen),
            ["lost the cluster", "inconclusive, may have failed: c: seen"]
        );
    }

    #[test]
    fn a_skip_names_everything_that_is_missing() {
        let missing =
            |capability, message: Option<&str>| MissingCapability { capability, message: message.map(Into::into) };
        let capabilities =
            vec![missing(Capability::CrashContainer, None), missing(Capability::RestoreData, Some("not allowed"))];
        let reason = SkipReason::MissingCapabilities { provider: "there".into(), capabilities };
        assert!(skipped(&reason).ends_with("do not support crash-container; restore-data (not allowed)"));
    }
}
