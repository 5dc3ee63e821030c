//! The network matrix as text: cell counts, then each unexpected cell with the policies that apply to it.

use gauntlet_findings::Outcome;
use gauntlet_recording::matrix::sentences::{connection, finding, policies, seen, tally};
use gauntlet_recording::matrix::{Cell, Matrix};
use std::fmt::Write as _;

/// The maximum number of unexpected cells to list. The remaining cells are only counted.
const MAX_LISTED_CELLS: usize = 40;

/// Renders the cell counts, followed by the cells whose result was not the expected one.
pub fn render(matrix: &Matrix) -> String {
    let mut text = format!("matrix of {}", tally(&matrix.tally()));
    let mut differing: Vec<&Cell> = matrix.cells.iter().filter(|cell| cell.differs()).collect();
    differing.sort_by_key(|cell| cell.outcome != Some(Outcome::Failed));
    for cell in differing.iter().take(MAX_LISTED_CELLS) {
        let _ = write!(text, "\n  {}", line(cell));
    }
    if differing.len() > MAX_LISTED_CELLS {
        let _ = write!(text, "\n  and {} more", differing.len() - MAX_LISTED_CELLS);
    }
    text
}

fn line(cell: &Cell) -> String {
    let mark = match cell.outcome {
        Some(Outcome::Failed) => "FAILED",
        Some(Outcome::Warning) => "warning",
        _ => "inconclusive",
    };
    let row = cell.expected.row();
    let expected = cell.expected.word();
    let found = finding(cell.finding.as_ref());
    let mut text = format!("{mark}: {}: expected {expected} ({row}), seen {}", connection(cell), seen(cell));
    if !found.is_empty() {
        let _ = write!(text, ": {found}");
    }
    for policy in policies(cell) {
        let _ = write!(text, "\n      {policy}");
    }
    text
}

#[cfg(test)]
pub(crate) mod tests {
    use super::*;
    use gauntlet_model::connections::effect::{ConnectionEnd, PolicyEffect};
    use gauntlet_model::contract::network::{Expected, Protocol};
    use gauntlet_recording::matrix::{CellFinding, ProbeResult};

    pub(crate) fn cell(from: &str, outcome: Option<Outcome>) -> Cell {
        Cell {
            from: from.into(),
            to: "db".into(),
            port: 5432,
            protocol: Protocol::Tcp,
            expected: Expected::Denied("Ingress Rules".into()),
            seen: [(ProbeResult::Open, 2)].into(),
            outcome,
            finding: Some(CellFinding::Unexpected {
                count: 2,
                of: 2,
                example: "web-0".into(),
                seen: ProbeResult::Open,
            }),
            policies: vec![PolicyEffect::not_selected(ConnectionEnd::Destination)],
        }
    }

    #[test]
    fn unexpected_cells_are_listed_with_their_policies() {
        let cells = vec![cell("api", Some(Outcome::Passed)), cell("web", Some(Outcome::Failed)), cell("job", None)];
        let text = render(&Matrix { cells });
        assert_eq!(
            text,
            "matrix of 3 cells: 1 as expected, 1 failed, 0 inconclusive, 1 skipped\n  FAILED: web → db 5432/tcp: \
             expected denied (Ingress Rules), seen open: 2 of 2 probes, such as web-0 (open)\n      \
             no policy selects the destination for ingress, so it is open there"
        );
    }
}
