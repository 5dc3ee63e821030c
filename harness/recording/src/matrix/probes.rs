//! All recorded network probes. The matrix and each source's result are derived from these alone.

use super::judge::{self, Enforcement, Probed};
use super::{Cell, CellFinding, Matrix, NotProbed};
use crate::check::{Check, CheckResult, Subject};
use gauntlet_findings::finding::Finding;
use gauntlet_findings::{Outcome, findings};
use gauntlet_model::connections::effect::PolicyEffect;
use gauntlet_model::contract::network::{Expected, Protocol};
use serde::{Deserialize, Serialize};

findings! {
    #[derive(Deserialize)]
    pub Reached { allowed: u32, denied: u32, skipped: u32, unexpected: Vec<Cell>, more: u32 } = "reached"
        => {
            let lines = unexpected
                .iter()
                .map(super::sentences::unexpected)
                .chain((*more > 0).then(|| format!("and {more} more")));
            match unexpected.is_empty() {
                true => format!("{allowed} allowed and answered, {denied} denied and silent, {skipped} skipped"),
                false => lines.collect::<Vec<String>>().join("\n"),
            }
        }
        => unexpected
            .first()
            .map_or(String::new(), |first| super::sentences::reached(first, unexpected.len() - 1 + *more as usize));
}

/// Maximum number of cells listed in a result; the matrix has all of them.
const EXAMPLES: usize = 5;

/// The probes of every cell, grouped by source.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct MatrixProbes {
    pub check: Check,
    pub enforcement: Enforcement,
    pub cells: Vec<ProbedCell>,
}

/// The probes of one cell.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct ProbedCell {
    pub from: String,
    pub to: String,
    pub port: u16,
    pub protocol: Protocol,
    #[serde(flatten)]
    pub expected: Expected,
    /// Why the cell was not probed, if it was not.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub not_probed: Option<NotProbed>,
    /// Whether the destination must listen on the port, because the contract documents it. This is false if a stub runs
    /// in place of the program and the manifests do not declare the port, since the stub does not listen there.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub must_listen: bool,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub probes: Vec<Probed>,
    /// How NetworkPolicies treat the connection. Only set if the cell is not as expected.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub policies: Vec<PolicyEffect>,
}

impl ProbedCell {
    pub fn judged(&self, enforcement: Enforcement) -> Cell {
        let (outcome, finding) = match self.not_probed {
            Some(reason) => (None, Some(CellFinding::NotProbed { reason })),
            None => judge::judge(&self.expected, &self.probes, enforcement, self.must_listen),
        };
        let differs = matches!(outcome, Some(Outcome::Failed | Outcome::Inconclusive));
        Cell {
            from: self.from.clone(),
            to: self.to.clone(),
            port: self.port,
            protocol: self.protocol,
            expected: self.expected.clone(),
            seen: judge::tally(&self.probes),
            outcome,
            finding,
            policies: if differs { self.policies.clone() } else { vec![] },
        }
    }
}

impl MatrixProbes {
    pub fn matrix(&self) -> Matrix {
        Matrix { cells: self.cells.iter().map(|cell| cell.judged(self.enforcement)).collect() }
    }

    /// Returns one result for each source. A source gets no result if the contract neither allows nor denies any of its
    /// connections.
    pub fn check(&self) -> Vec<CheckResult> {
        let matrix = self.matrix();
        let sources = matrix.cells.chunk_by(|one, next| one.from == next.from);
        sources.filter_map(|cells| self.result(cells)).collect()
    }

    /// A source's result, with the outcome of its worst cell.
    fn result(&self, cells: &[Cell]) -> Option<CheckResult> {
        let cells_with = |outcome: Option<Outcome>| cells.iter().filter(move |cell| cell.outcome == outcome);
        let passed = cells_with(Some(Outcome::Passed)).count();
        let worst = [Outcome::Failed, Outcome::Inconclusive]
            .into_iter()
            .find(|outcome| cells_with(Some(*outcome)).next().is_some());
        let outcome = worst.or((passed > 0).then_some(Outcome::Passed))?;
        let unexpected: Vec<Cell> = worst.into_iter().flat_map(|worst| cells_with(Some(worst))).cloned().collect();
        let allowed =
            cells_with(Some(Outcome::Passed)).filter(|cell| matches!(cell.expected, Expected::Allowed(_))).count();
        let to_u32 = |n: usize| u32::try_from(n).unwrap_or(u32::MAX);
        let finding = Finding::from(Reached {
            allowed: to_u32(allowed),
            denied: to_u32(passed - allowed),
            skipped: to_u32(cells_with(None).count()),
            more: to_u32(unexpected.len().saturating_sub(EXAMPLES)),
            unexpected: unexpected.into_iter().take(EXAMPLES).collect(),
        });
        let check = self.check.clone().about(Subject::Source(cells[0].from.clone()));
        Some(check.with_outcome(outcome, finding))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::matrix::ProbeResult;
    use crate::matrix::judge::ControlProbes;

    fn cell(from: &str, expected: Expected, seen: ProbeResult) -> ProbedCell {
        let control = ControlProbes { before: Some(ProbeResult::Open), after: Some(ProbeResult::Open) };
        let to = "db".to_owned();
        let way = format!("{from}-0 → 10.0.0.1:5432");
        ProbedCell {
            from: from.to_owned(),
            to,
            port: 5432,
            protocol: Protocol::Tcp,
            expected,
            not_probed: None,
            must_listen: false,
            probes: vec![Probed { way, seen, control }],
            policies: vec![PolicyEffect::not_selected(gauntlet_model::connections::effect::ConnectionEnd::Destination)],
        }
    }

    fn probes(stranger: ProbeResult) -> MatrixProbes {
        let cells = vec![
            cell("api", Expected::Allowed("row".into()), ProbeResult::Open),
            cell("stranger", Expected::Denied("none".into()), stranger),
            cell("stranger", Expected::Denied("none".into()), ProbeResult::Timeout),
            cell("open", Expected::Open("silent".into()), ProbeResult::Open),
        ];
        let check = Check::new("network.matrix", "reachability", "p");
        MatrixProbes { check, enforcement: Enforcement::Drops, cells }
    }

    #[test]
    fn each_judged_source_has_the_outcome_of_its_worst_cell() {
        let outcomes = |seen| -> Vec<(Option<Subject>, Outcome)> {
            probes(seen).check().into_iter().map(|result| (result.check.subject, result.outcome)).collect()
        };
        let source = |name: &str| Some(Subject::Source(name.to_owned()));
        let passed = (source("api"), Outcome::Passed);
        assert_eq!(outcomes(ProbeResult::Timeout), [passed.clone(), (source("stranger"), Outcome::Passed)]);
        assert_eq!(outcomes(ProbeResult::Open), [passed.clone(), (source("stranger"), Outcome::Failed)]);
        assert_eq!(outcomes(ProbeResult::Unresolved), [passed, (source("stranger"), Outcome::Inconclusive)]);
    }

    #[test]
    fn a_result_counts_what_passed_and_names_what_did_not() {
        let Some(Reached { allowed, denied, unexpected, .. }) = probes(ProbeResult::Open).check()[1].finding.read()
        else {
            panic!("another finding")
        };
        assert_eq!((allowed, denied, unexpected.len()), (0, 1, 1));
        assert_eq!((unexpected[0].from.as_str(), unexpected[0].port), ("stranger", 5432));
    }

    #[test]
    fn an_inconclusive_connection_is_not_said_to_have_reached_its_destination() {
        let summary = |seen| crate::matrix::sentences::reached(&probes(seen).matrix().cells[1], 0);
        assert!(summary(ProbeResult::Open).starts_with("stranger reached db"));
        assert!(summary(ProbeResult::Unresolved).contains("could not be checked"));
    }

    #[test]
    fn policies_are_listed_only_for_cells_that_differ() {
        let policies = |seen| probes(seen).matrix().cells[1].policies.len();
        assert_eq!((policies(ProbeResult::Timeout), policies(ProbeResult::Open)), (0, 1));
    }
}
