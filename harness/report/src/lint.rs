//! The result of `gauntlet lint`, and its formats: `text`, `json` and `junit`.

mod json;
mod junit;
#[cfg(test)]
mod tests;
mod text;

use gauntlet_findings::built_in_check::BuiltInCheck;
use gauntlet_findings::{Error, ExitCode};
use gauntlet_model::lint::Problem;

/// The result of one `gauntlet lint` command.
#[derive(Debug, Default)]
pub struct Report {
    pub applications: Vec<Summary>,
    /// The errors and warnings, including expected ones.
    pub found: Vec<Located>,
    /// Findings that could not be confirmed, for example because a missing object may come from outside of the
    /// manifests.
    pub unchecked: Vec<Located>,
    pub gaps: Vec<Gap>,
    /// Further lines for the terminal.
    pub remarks: Vec<String>,
    /// Whether warnings fail the command.
    pub is_strict: bool,
    /// Whether only the lint rules were applied, and no API server has validated the objects.
    pub is_rules_only: bool,
}

/// An application or an overlay.
#[derive(Debug)]
pub struct Summary {
    pub name: String,
    /// The number of objects; `None` if the application could not be read.
    pub objects: Option<usize>,
}

/// A finding and where it is.
#[derive(Debug, Clone)]
pub struct Located {
    /// The built-in check that this finding violates.
    pub breaks: BuiltInCheck,
    pub file: String,
    /// Counted from 1.
    pub line: usize,
    /// `Kind namespace/name`
    pub object: String,
    pub problem: Problem,
    /// The ids that `--expect-failure` accepts, one for each name under which the object is deployed. Empty if the
    /// finding cannot be marked as expected.
    pub ids: Vec<String>,
    /// The names of the applications that have this finding.
    pub applications: Vec<String>,
    /// The user's reason, if the finding is expected.
    pub expected_because: Option<String>,
}

/// A part of an application that was not checked.
#[derive(Debug)]
pub struct Gap {
    pub kind: GapKind,
    pub application: String,
    pub file: String,
    /// Counted from 1.
    pub line: usize,
    pub error: Error,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum GapKind {
    /// The application could not be read.
    NotRead,
    /// Gauntlet does not understand a setting of the application.
    Setting { affects_all: bool },
    /// No API server was available to validate the objects.
    Validation,
}

impl Gap {
    fn is_inconclusive(&self) -> bool {
        self.kind != GapKind::Setting { affects_all: false }
    }
}

impl Report {
    pub fn exit_code(&self) -> ExitCode {
        if self.found.iter().any(|finding| self.fails(finding)) {
            ExitCode::Failed
        } else if self.gaps.iter().any(Gap::is_inconclusive) {
            ExitCode::Inconclusive
        } else {
            ExitCode::Passed
        }
    }

    fn fails(&self, finding: &Located) -> bool {
        finding.expected_because.is_none() && (self.is_strict || !finding.problem.is_warning)
    }
}
