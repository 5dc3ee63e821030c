//! The observed network matrix: every source against every destination and port, with each cell's expectation, probe
//! results and outcome.
//!
//! - [`judge`]: the outcome of one cell from its probes
//! - [`probes`]: all recorded probes, from which the matrix and its results are derived

pub mod judge;
pub mod probes;
pub mod sentences;

use gauntlet_findings::Outcome;
use gauntlet_model::connections::effect::PolicyEffect;
use gauntlet_model::contract::network::{Expected, Protocol};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The result of one probe.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize, strum::Display)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "snake_case")]
#[strum(serialize_all = "lowercase")]
pub enum ProbeResult {
    /// The target answered.
    Open,
    /// The host refused the connection.
    Refused,
    /// There was no response.
    Timeout,
    /// The name did not resolve.
    Unresolved,
    /// The probe itself failed; nothing is known of the target.
    #[strum(to_string = "probe failed")]
    ProbeFailed,
}

/// The connections from one source to one port of one destination. The source and the destination may each consist of
/// several pods.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Cell {
    pub from: String,
    pub to: String,
    pub port: u16,
    pub protocol: Protocol,
    #[serde(flatten)]
    pub expected: Expected,
    /// Probe counts by result.
    pub seen: BTreeMap<ProbeResult, u32>,
    /// The cell's outcome. `None` if the document does not decide the connection, in which case the cell is only
    /// reported.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub outcome: Option<Outcome>,
    /// The reason for the outcome; absent if the result was as expected.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub finding: Option<CellFinding>,
    /// How NetworkPolicies treat the connection at each end that is a pod. Only set if the cell is not as expected.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub policies: Vec<PolicyEffect>,
}

/// Why a cell did not pass, or was skipped.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum CellFinding {
    /// `count` probes had a forbidden result; `example`, as `pod → address`, is one of them.
    Unexpected {
        count: u32,
        of: u32,
        example: String,
        seen: ProbeResult,
    },
    /// An inconclusive probe, with the reason.
    Unclear {
        example: String,
        doubt: Doubt,
    },
    NotProbed {
        reason: NotProbed,
    },
    /// The result is as expected, but no person has confirmed the network table that expects it.
    AsUnconfirmed,
}

/// Why a probe is inconclusive.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, strum::Display)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Doubt {
    /// Refused, which may be a closed port or a policy rejection.
    #[strum(to_string = "refused, by the host or by a policy")]
    RefusedByHostOrPolicy,
    #[strum(to_string = "the name was not resolved")]
    Unresolved,
    #[strum(to_string = "the probe itself failed")]
    ProbeFailed,
    /// Timed out, and the target answered no other client either.
    #[strum(to_string = "no answer, but the target answered no other client either")]
    NeverAnswered,
    #[strum(to_string = "no answer, but the target had answered no other client before")]
    NotAnsweredBefore,
    #[strum(to_string = "no answer, but the target answered no other client afterwards")]
    NotAnsweredAfter,
}

/// Why there was nothing to probe.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, strum::Display)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum NotProbed {
    #[strum(to_string = "not probed")]
    NoProbe,
    /// The Service does not offer this port.
    #[strum(to_string = "the Service does not expose this port")]
    PortNotOffered,
    /// The source would connect to itself.
    #[strum(to_string = "the source would connect to itself")]
    SourceIsDestination,
}

impl Cell {
    /// Whether the cell was probed and is not as expected.
    pub fn differs(&self) -> bool {
        matches!(self.outcome, Some(Outcome::Failed | Outcome::Inconclusive | Outcome::Warning))
    }
}

/// All cells, grouped by source.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Matrix {
    pub cells: Vec<Cell>,
}

/// How many cells there are of each kind.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Tally {
    pub passed: usize,
    pub failed: usize,
    pub inconclusive: usize,
    pub warnings: usize,
    pub open: usize,
}

impl Matrix {
    /// Adjusts the outcomes for a contract whose table of allowed connections no person has confirmed yet. Passed cells
    /// lose their outcome, and failed or inconclusive cells become warnings.
    pub fn unconfirmed(mut self) -> Self {
        for cell in &mut self.cells {
            match cell.outcome {
                None => {}
                Some(Outcome::Passed) => (cell.outcome, cell.finding) = (None, Some(CellFinding::AsUnconfirmed)),
                Some(_) => cell.outcome = Some(Outcome::Warning),
            }
        }
        self
    }

    pub fn tally(&self) -> Tally {
        let count = |outcome| self.cells.iter().filter(|cell| cell.outcome == outcome).count();
        Tally {
            passed: count(Some(Outcome::Passed)),
            failed: count(Some(Outcome::Failed)),
            inconclusive: count(Some(Outcome::Inconclusive)),
            warnings: count(Some(Outcome::Warning)),
            open: count(None),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    pub(super) fn cell(seen: &[(ProbeResult, u32)], outcome: Option<Outcome>) -> Cell {
        Cell {
            from: "a".into(),
            to: "b".into(),
            port: 80,
            protocol: Protocol::Tcp,
            expected: Expected::Denied("row".into()),
            seen: seen.iter().copied().collect(),
            outcome,
            finding: None,
            policies: vec![],
        }
    }

    #[test]
    fn a_cell_is_parsed_back_from_json() {
        let cell = cell(&[(ProbeResult::Open, 1), (ProbeResult::ProbeFailed, 2)], Some(Outcome::Failed));
        let text = serde_json::to_string(&cell).unwrap();
        assert!(text.contains(r#""expected":"denied","row":"row""#), "{text}");
        assert_eq!(serde_json::from_str::<Cell>(&text).unwrap(), cell);
    }

    #[test]
    fn an_unconfirmed_table_has_nothing_passed_or_failed() {
        let outcomes = [Some(Outcome::Passed), Some(Outcome::Failed), Some(Outcome::Inconclusive), None];
        let matrix = Matrix { cells: outcomes.map(|outcome| cell(&[(ProbeResult::Open, 1)], outcome)).to_vec() };
        let tally = matrix.unconfirmed().tally();
        assert_eq!(tally, Tally { warnings: 2, open: 2, ..Tally::default() });
    }
}
