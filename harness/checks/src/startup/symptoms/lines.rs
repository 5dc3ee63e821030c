//! Tells the errors in a log from warnings, from stack traces and from the lines with which a program takes its leave.

use super::Symptom;
use super::phrases::{self, has_any};

/// Marks of a line after which the program carries on.
const CARRIES_ON: [&str; 10] = [
    "warn",
    "continuing",
    "carrying on",
    "ignoring",
    "ignored",
    "falling back",
    "skipping",
    "using default",
    "deprecat",
    "non-fatal",
];

/// Marks of the line with which the report of an error begins.
const BEGINS_ERROR: [&str; 6] = ["error", "fatal", "panic", "exception", "invalid option", "unrecognized option"];

/// Marks of other lines that report an error.
const COMPLAINS: [&str; 21] = [
    "abort",
    "can not",
    "can't",
    "cannot",
    "could not",
    "couldn't",
    "critical",
    "denied",
    "emerg",
    "fail",
    "gave up",
    "giving up",
    "invalid",
    "missing",
    "no such",
    "not found",
    "refused",
    "rejected",
    "timed out",
    "unable",
    "unavailable",
];

/// The beginnings of lines that add details to an error: those of PostgreSQL, and the stack traces of Go and Node.js.
const DETAILS: [&str; 12] = [
    "LINE ",
    "DETAIL:",
    "HINT:",
    "STATEMENT:",
    "CONTEXT:",
    "goroutine ",
    "created by ",
    "[signal ",
    "Require stack:",
    "- /",
    "Node.js v",
    "note: run with",
];

/// The words of a line that says only that the program ends.
const FAREWELL: &str = "a abort aborted aborting an app application boot code command critical down during err error \
    exit exited exiting failed failure fatal info is level log master msg non pid process reason server shut shutdown \
    shutting start starting startup status stopped stopping terminated terminating the to was with worker zero";

/// Those of the [`FAREWELL`] words that say so.
const ENDS: [&str; 6] = ["abort", "exit", "fail", "shut", "stop", "terminat"];

pub(super) fn is_warning(line: &str) -> bool {
    has_any(&line.to_lowercase(), &CARRIES_ON)
}

/// Whether the line at this position is a detail or a stack frame of the error before it.
fn is_detail(log: &[String], at: usize) -> bool {
    let line = &log[at];
    let is_indented = line.starts_with([' ', '\t']);
    let is_go_function = line.ends_with(')') && log.get(at + 1).is_some_and(|next| next.contains(".go:"));
    // Some runtimes indent the error itself: `  TypeError: …`.
    let label = line.split_once(": ").map(|(label, _)| label.trim()).filter(|label| !label.contains(' '));
    (is_indented && !label.is_some_and(begins_error))
        || is_go_function
        || !line.contains(char::is_alphanumeric)
        || DETAILS.iter().any(|start| line.starts_with(start))
}

fn begins_error(line: &str) -> bool {
    has_any(&line.to_lowercase(), &BEGINS_ERROR) && !is_warning(line)
}

fn is_error(line: &str) -> bool {
    let lower = line.to_lowercase();
    // A word such as `token` or `connection` makes no error of a line.
    let has_symptom =
        phrases::symptom(&lower).is_some_and(|symptom| !matches!(symptom, Symptom::Rejected | Symptom::Waiting));
    begins_error(line) || (!is_warning(line) && (has_symptom || has_any(&lower, &COMPLAINS)))
}

/// Whether the line says no more than that the program ends, or that one thing has failed: `migration 12 failed`.
fn is_farewell(line: &str) -> bool {
    let lower = line.to_lowercase();
    let words = phrases::words(&lower).filter(|word| !word.contains(char::is_numeric));
    let others = words.filter(|word| FAREWELL.split(' ').all(|known| known != *word));
    has_any(&lower, &ENDS) && others.count() <= 1 && phrases::symptom(&lower).is_none()
}

/// The position of the error with which the log ends. `None` if the program has written anything since, other than
/// details of that error and that it ends.
pub fn final_error(log: &[String]) -> Option<usize> {
    let last = (0..log.len()).rfind(|at| !is_detail(log, *at) && !is_farewell(&log[*at]))?;
    is_error(&log[last]).then_some(last)
}

/// The last errors of the log, back to the first line that is none. Programs often follow the reason with its
/// consequences. Empty if the last error is a mere farewell, or if there is none.
pub(super) fn report(log: &[String]) -> Vec<&String> {
    let lines = (0..log.len()).rev().filter(|at| !is_detail(log, *at)).map(|at| &log[at]);
    let lines = lines.filter(|line| !is_farewell(line)).skip_while(|line| !is_error(line));
    let mut report: Vec<&String> = lines.take_while(|line| is_error(line)).collect();
    report.reverse();
    report
}

/// The log lines that say why a program has exited: its last error with what follows it, or else its last line. Earlier
/// errors are ignored, since the program may have continued after them.
pub fn exit_reason(log: &[String]) -> &[String] {
    let first = (0..log.len()).rfind(|at| begins_error(&log[*at]) && !is_detail(log, *at));
    let first = first.or_else(|| log.iter().rposition(|line| !line.trim().is_empty()));
    &log[first.unwrap_or_default()..]
}
