//! The view of a network matrix. It first lists and explains the *differences*: the cells whose result was not the
//! expected one. The full grid follows, with a row for each source and a column for each port of each destination.

use crate::lists::{distinct, grouped};
use gauntlet_findings::Outcome;
use gauntlet_model::contract::network::Expected;
use gauntlet_recording::matrix::sentences::{finding, policies, port, seen, tally};
use gauntlet_recording::matrix::{Cell, Matrix};
use serde::Serialize;
use std::collections::BTreeMap;

/// The first `MAX_VISIBLE` differences are listed above the grid, and the reader can expand up to `MAX_EXPANDABLE`
/// more. The grid itself shows all differences.
const MAX_VISIBLE: usize = 12;
const MAX_EXPANDABLE: usize = 200;

pub struct MatrixView {
    pub counts: String,
    /// The differences that are always visible.
    pub differing: Vec<Difference>,
    /// Further differences, which the reader can expand.
    pub unfolded: Vec<Difference>,
    /// How many differing cells are in neither list.
    pub unlisted: usize,
    /// Destinations with the number of columns that each has.
    pub destinations: Vec<(String, usize)>,
    /// The port of each column, such as `6379/tcp`. The ports of one destination are adjacent.
    pub ports: Vec<String>,
    pub rows: Vec<Row>,
    /// Details of each cell, as JSON for the script.
    pub data: String,
}

/// Unexpected cells with the same source, destination and reason.
#[derive(Debug, PartialEq)]
pub struct Difference {
    pub word: &'static str,
    pub mark: &'static str,
    pub from: String,
    pub to: String,
    pub ports: Vec<String>,
    pub expected: String,
    pub seen: String,
    pub detail: String,
    pub policies: Vec<String>,
}

/// One source's row. A cell is `None` if the matrix does not have it.
pub struct Row {
    pub from: String,
    pub cells: Vec<Option<CellStyle>>,
}

/// A cell's appearance: a CSS class for colour, and a shape for colour-blind readers.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct CellStyle {
    pub class: &'static str,
    pub shape: &'static str,
}

/// The grid's data. Texts shared by several cells are stored once.
#[derive(Serialize)]
struct Grid<'a> {
    /// `destination port/protocol` by column.
    columns: Vec<String>,
    sources: Vec<&'a str>,
    texts: Vec<String>,
    /// The cells by row and column. Each has its verdict, the expected and the observed result (both as indexes into
    /// `texts`), and an explanation if the two results differ.
    cells: Vec<Vec<Option<CellData>>>,
}

#[derive(Serialize)]
struct CellData(&'static str, usize, usize, String, Vec<String>);

/// A column's key: a destination and one of its ports.
type Column<'a> = (&'a str, String);

impl MatrixView {
    pub fn new(matrix: &Matrix) -> Self {
        let mut differing = differences(matrix);
        let mut unfolded = differing.split_off(differing.len().min(MAX_VISIBLE));
        let unlisted = unfolded.split_off(unfolded.len().min(MAX_EXPANDABLE)).iter().map(|more| more.ports.len()).sum();
        let (sources, columns) = axes(matrix);
        let grid = cell_grid(matrix, &sources, &columns);
        let sign_of = |row: &Vec<Option<&Cell>>| row.iter().map(|cell| cell.map(sign)).collect();
        let rows = sources.iter().zip(&grid);
        Self {
            counts: tally(&matrix.tally()),
            differing,
            unfolded,
            unlisted,
            destinations: destinations(&columns),
            ports: columns.iter().map(|(_, port)| port.clone()).collect(),
            rows: rows.map(|(from, row)| Row { from: (*from).to_owned(), cells: sign_of(row) }).collect(),
            data: data(&sources, &columns, &grid),
        }
    }
}

/// The grid's rows (sources) and columns, in order of first appearance in the cells. The ports of one destination are
/// kept together.
fn axes(matrix: &Matrix) -> (Vec<&str>, Vec<Column<'_>>) {
    let sources = distinct(matrix.cells.iter().map(|cell| cell.from.as_str()));
    let destinations = grouped(matrix.cells.iter().map(|cell| (cell.to.as_str(), port(cell))));
    let columns = destinations.into_iter().flat_map(|(to, ports)| distinct(ports.into_iter().map(|port| (to, port))));
    (sources, columns.collect())
}

fn destinations(columns: &[Column<'_>]) -> Vec<(String, usize)> {
    let together = columns.chunk_by(|(a, _), (b, _)| a == b);
    together.map(|columns| (columns[0].0.to_owned(), columns.len())).collect()
}

fn cell_grid<'a>(matrix: &'a Matrix, sources: &[&str], columns: &[Column<'_>]) -> Vec<Vec<Option<&'a Cell>>> {
    let rows: BTreeMap<&str, usize> = sources.iter().enumerate().map(|(row, from)| (*from, row)).collect();
    let places: BTreeMap<(&str, &str), usize> =
        columns.iter().enumerate().map(|(column, (to, port))| ((*to, port.as_str()), column)).collect();
    let mut grid = vec![vec![None; columns.len()]; sources.len()];
    for cell in &matrix.cells {
        grid[rows[cell.from.as_str()]][places[&(cell.to.as_str(), port(cell).as_str())]] = Some(cell);
    }
    grid
}

/// A cell's CSS class and its label.
fn verdict(cell: &Cell) -> (&'static str, &'static str) {
    match cell.outcome {
        Some(Outcome::Passed) => ("passed", "as expected"),
        Some(Outcome::Failed | Outcome::ExpectedFailure) => ("failed", "failed"),
        Some(Outcome::Warning) => ("warning", "warning"),
        Some(Outcome::Inconclusive | Outcome::Skipped) => ("inconclusive", "inconclusive"),
        None => ("open", "left open"),
    }
}

fn sign(cell: &Cell) -> CellStyle {
    let (class, shape) = match (cell.outcome, &cell.expected) {
        (Some(Outcome::Failed | Outcome::ExpectedFailure), _) => ("failed", "✕"),
        (Some(Outcome::Warning), _) => ("inconclusive", "!"),
        (Some(Outcome::Inconclusive | Outcome::Skipped), _) => ("inconclusive", "?"),
        (Some(Outcome::Passed), Expected::Allowed(_)) => ("allowed", "●"),
        (Some(Outcome::Passed), _) => ("denied", "·"),
        (None, _) => ("open", "○"),
    };
    CellStyle { class, shape }
}

fn expected(cell: &Cell) -> String {
    match cell.expected.row() {
        "" => cell.expected.word().to_owned(),
        row => format!("{} ({row})", cell.expected.word()),
    }
}

/// The differences, with failures first. Cells that have the same source, destination and result are merged into one
/// entry that lists their ports.
fn differences(matrix: &Matrix) -> Vec<Difference> {
    let mut differing: Vec<&Cell> = matrix.cells.iter().filter(|cell| cell.differs()).collect();
    differing.sort_by_key(|cell| cell.outcome != Some(Outcome::Failed));
    let mut merged: Vec<Difference> = Vec::new();
    for cell in differing {
        let current = difference(cell);
        let has_same_difference = |other: &&mut Difference| {
            (&other.from, &other.to, other.word) == (&current.from, &current.to, current.word)
                && (&other.expected, &other.seen, &other.policies)
                    == (&current.expected, &current.seen, &current.policies)
        };
        match merged.iter_mut().find(has_same_difference) {
            Some(other) => other.ports.extend(current.ports),
            None => merged.push(current),
        }
    }
    merged
}

fn difference(cell: &Cell) -> Difference {
    let (word, mark) = verdict(cell);
    Difference {
        word,
        mark,
        from: cell.from.clone(),
        to: cell.to.clone(),
        ports: vec![port(cell)],
        expected: expected(cell),
        seen: seen(cell),
        detail: finding(cell.finding.as_ref()),
        policies: policies(cell),
    }
}

fn data(sources: &[&str], columns: &[Column<'_>], grid: &[Vec<Option<&Cell>>]) -> String {
    let mut texts: BTreeMap<String, usize> = BTreeMap::new();
    let mut index = |text: String| {
        let next = texts.len();
        *texts.entry(text).or_insert(next)
    };
    let mut texts_of = |cell: &'_ Cell| (index(expected(cell)), index(seen(cell)));
    let cells = grid.iter().map(|row| {
        let cells = row.iter().map(|cell| {
            let cell = (*cell)?;
            let (expected, seen) = texts_of(cell);
            Some(CellData(verdict(cell).0, expected, seen, finding(cell.finding.as_ref()), policies(cell)))
        });
        cells.collect()
    });
    let cells = cells.collect();
    let mut by_index: Vec<(usize, String)> = texts.into_iter().map(|(text, index)| (index, text)).collect();
    by_index.sort_unstable();
    let grid = Grid {
        columns: columns.iter().map(|(to, port)| format!("{to} {port}")).collect(),
        sources: sources.to_vec(),
        texts: by_index.into_iter().map(|(_, text)| text).collect(),
        cells,
    };
    super::embedded(&grid)
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_model::connections::effect::{ConnectionEnd, PolicyEffect};
    use gauntlet_model::contract::network::Expected;

    fn cell(from: &str, to: &str, port: u16, outcome: Option<Outcome>) -> Cell {
        Cell {
            to: to.into(),
            port,
            expected: if port == 80 { Expected::Allowed("row".into()) } else { Expected::Denied("row".into()) },
            finding: None,
            policies: vec![],
            ..crate::matrix::tests::cell(from, outcome)
        }
    }

    #[test]
    fn cells_are_placed_regardless_of_order() {
        let passed = Some(Outcome::Passed);
        let cells = vec![
            cell("api", "db", 5432, passed),
            cell("api", "web", 80, passed),
            cell("web", "db", 9100, Some(Outcome::Failed)),
            cell("web", "db", 5432, None),
            cell("web", "web", 80, Some(Outcome::Inconclusive)),
        ];
        let view = MatrixView::new(&Matrix { cells });
        assert_eq!(view.destinations, [("db".to_owned(), 2), ("web".to_owned(), 1)]);
        assert_eq!(view.ports, ["5432/tcp", "9100/tcp", "80/tcp"]);
        let shapes: Vec<(&str, Vec<&str>)> = view
            .rows
            .iter()
            .map(|row| (row.from.as_str(), row.cells.iter().map(|cell| cell.map_or("", |sign| sign.shape)).collect()))
            .collect();
        assert_eq!(shapes, [("api", vec!["·", "", "●"]), ("web", vec!["○", "✕", "?"])]);
        let listed: Vec<(&str, &str)> = view.differing.iter().map(|one| (one.to.as_str(), one.word)).collect();
        assert_eq!(listed, [("db", "failed"), ("web", "inconclusive")], "failed ones first");
    }

    #[test]
    fn shared_texts_are_stored_once() {
        let cells = (1..=500).map(|port| cell("api", "db", port + 1000, Some(Outcome::Passed))).collect();
        let view = MatrixView::new(&Matrix { cells });
        assert_eq!(view.data.matches("denied (row)").count(), 1);
    }

    #[test]
    fn ports_with_the_same_difference_are_merged() {
        let mut cells: Vec<Cell> = (1..=3).map(|port| cell("api", "db", port, Some(Outcome::Failed))).collect();
        cells[1].policies = vec![PolicyEffect::not_selected(ConnectionEnd::Source)];
        let listed: Vec<Vec<String>> = differences(&Matrix { cells }).into_iter().map(|one| one.ports).collect();
        assert_eq!(listed, [vec!["1/tcp".to_owned(), "3/tcp".to_owned()], vec!["2/tcp".to_owned()]]);
    }

    #[test]
    fn the_list_of_differences_is_truncated() {
        let cells = (0..250).map(|n| cell("api", &format!("db-{n}"), 5432, Some(Outcome::Failed))).collect();
        let view = MatrixView::new(&Matrix { cells });
        assert_eq!((view.differing.len(), view.unfolded.len(), view.unlisted), (12, 200, 38));
    }
}
