//! Decides how a result counts for the verdict, given the user's options and what Gauntlet knows of the run.
//!
//! - [`pressure`]: CPU pressure; [`limits`]: whether it explains an exceeded limit
//! - `late_rules`: whether late Service rules explain failed requests

mod late_rules;
pub mod limits;
pub mod pressure;

use crate::expected_failure;
use crate::kinds::ALWAYS_A_POD;
use gauntlet_findings::{Finding, Outcome};
use gauntlet_histories::checkers::TimeWindow;
use gauntlet_manifests::undeclared::{UndeclaredPort, UndeclaredPorts};
use gauntlet_model::contract::expected_failure::ExpectedFailure;
use gauntlet_model::proposal::OperatorAbsent;
use gauntlet_recording::CheckResult;
use pressure::Readings;

/// What can change the outcome of one result.
pub struct Circumstances<'a> {
    pub is_strict: bool,
    pub expected_failures: &'a [ExpectedFailure],
    /// Whether the contract marks the result's promise as unconfirmed.
    pub is_unconfirmed: bool,
    /// Set if every workload that the result is about depends on an operator that is not installed, and the result
    /// shows no defect of the workload itself.
    pub absent_operator: Option<OperatorAbsent>,
    /// Set if the result is about a Service behind which a stub answers on a port that no container declares.
    pub undeclared_port: Option<&'a UndeclaredPort>,
    pub pressure: &'a Readings,
    /// The times in which the rules of Services were out of date.
    pub late_rules: &'a [TimeWindow],
    pub now_us: u64,
}

/// The result as it counts.
pub fn graded(result: CheckResult, circumstances: Circumstances<'_>) -> CheckResult {
    let mut result = result.strict(circumstances.is_strict);
    // Neither a pass nor a failure shows how the workload would behave with its operator.
    if let Some(absent) = circumstances.absent_operator
        && matches!(result.outcome, Outcome::Passed | Outcome::Failed)
    {
        let seen = if result.is_failed() { Some(result.finding) } else { None };
        result =
            CheckResult { outcome: Outcome::Inconclusive, finding: OperatorAbsent { seen, ..absent }.into(), ..result };
    }
    // The real program may not listen on that port. Whether a Service has a ready pod does not depend on it.
    if let Some(port) = circumstances.undeclared_port
        && result.outcome == Outcome::Passed
        && !result.check.is(ALWAYS_A_POD)
    {
        let finding = Finding::from(UndeclaredPorts { ports: vec![port.clone()] });
        result = CheckResult { outcome: Outcome::Skipped, finding, ..result };
    }
    if circumstances.is_unconfirmed {
        result = result.unconfirmed();
    }
    let result = expected_failure::counted(circumstances.expected_failures, result);
    let result = limits::unless_overloaded(result, circumstances.pressure, circumstances.now_us);
    late_rules::unless_late(result, circumstances.late_rules)
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_recording::Check;

    #[test]
    fn a_warning_fails_a_strict_run_unless_its_promise_is_unconfirmed() {
        for (is_strict, is_unconfirmed, fails) in [(false, false, false), (true, false, true), (true, true, false)] {
            let circumstances = Circumstances {
                is_strict,
                expected_failures: &[],
                is_unconfirmed,
                absent_operator: None,
                undeclared_port: None,
                pressure: &Readings::default(),
                late_rules: &[],
                now_us: 0,
            };
            let warning = Check::new("s", "c", "p").warning(Finding::quote("risk"));
            assert_eq!(graded(warning, circumstances).is_failed(), fails, "{is_strict} {is_unconfirmed}");
        }
    }
}
