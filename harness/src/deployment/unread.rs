//! Refuses to start a run if an application that it must deploy could not be read, unless the user accepts that with
//! `--expect-failure`.

use super::selection::controllers::is_declaration;
use gauntlet_cluster::apply::name_of;
use gauntlet_findings::built_in_check::COMPLETE;
use gauntlet_findings::{Error, ExitCode, Finding, findings};
use gauntlet_manifests::Manifest;
use serde_json::Value;

findings! {
    UnreadExpected { what: String, reason: String } = "unread-expected"
        => format!("not tested (expected: {reason}): {what}");
}

/// Turns the errors of applications that could not be read into remarks, if the user accepts an incomplete deployment.
/// `expected_failures` are the values of `--expect-failure`.
///
/// # Errors
/// The input is invalid, or the user has not accepted an incomplete deployment. The error lists everything that could
/// not be read.
pub fn remarks(unread: Vec<Error>, expected_failures: &[String]) -> Result<Vec<Finding>, Error> {
    let lines: Vec<String> = unread.iter().map(|error| error.message.clone()).collect();
    let reason =
        expected_failures.iter().find_map(|acceptance| acceptance.strip_prefix(COMPLETE.id)?.strip_prefix('='));
    let Some(worst) = unread.into_iter().min_by_key(|error| error.exit_code() != ExitCode::BadInput) else {
        return Ok(vec![]);
    };
    let error = Error { message: lines.join("\n  "), ..worst };
    match reason {
        _ if error.exit_code() == ExitCode::BadInput => Err(error),
        None => Err(error
            .hint(format!("nothing was deployed; to test what was read: --expect-failure '{}=REASON'", COMPLETE.id))),
        Some(reason) => {
            Ok(lines.into_iter().map(|what| UnreadExpected { what, reason: reason.into() }.into()).collect())
        }
    }
}

/// Returns an error for each Flux or Argo CD declaration, such as a HelmRelease, among the objects that were `left_out`
/// when a contract's overlay was rendered. A run with a contract does not read the applications that these objects
/// declare.
pub fn of_overlay(left_out: &[Value]) -> Vec<Error> {
    let error = |manifest: Manifest| {
        Error::harness(format!("{} was not read: the overlay of a contract is not followed", name_of(&manifest.object)))
            .hint("set the overlay's `path` to what it deploys, or run these manifests without the contract")
    };
    Manifest::rendered(left_out).into_iter().filter(is_declaration).map(error).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_expected_gap_lets_a_run_begin() {
        let gap = || Error::harness("no answer");
        for (unread, given, expected) in [
            (vec![], "other=why", Ok(0)),
            (vec![gap()], "other=why", Err(ExitCode::Inconclusive)),
            (vec![gap()], "coverage.complete=why", Ok(1)),
            (vec![gap(), Error::input("no such path")], "coverage.complete=why", Err(ExitCode::BadInput)),
        ] {
            assert_eq!(
                remarks(unread, &[given.into()]).map(|remarks| remarks.len()).map_err(|error| error.exit_code()),
                expected
            );
        }
    }
}
