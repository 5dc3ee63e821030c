//! Tests a network matrix of thousands of cells in a real browser: its content matches the events, keys and filters
//! find the differences, and it is neither slow nor wider than a phone screen.

use super::chromium::{self, report, with_script};
use gauntlet_findings::Outcome;
use gauntlet_model::connections::effect::{ConnectionEnd, Effect, PolicyEffect};
use gauntlet_model::contract::network::{Expected, Protocol};
use gauntlet_recording::event::{Event, Record};
use gauntlet_recording::matrix::{Cell, CellFinding, Matrix, ProbeResult};
use gauntlet_recording::scenario::ClusterNeed;
use gauntlet_recording::{Observations, Seed, Verdict};
use serde_json::Value;

const SOURCES: usize = 40;
const DESTINATIONS: usize = 20;
const PORTS: [u16; 3] = [80, 6379, 9121];
const SCENARIO: &str = "network.matrix";

/// Returns one cell of the matrix. Two cells differ from what is expected: source 7 reaches destination 3 on the denied
/// port 6379, and the probe from source 30 to destination 12 on port 80 is inconclusive.
fn cell(from: usize, to: usize, port: u16) -> Cell {
    let (differs, outcome) = match (from, to, port) {
        (7, 3, 6379) => (true, Some(Outcome::Failed)),
        (30, 12, 80) => (true, Some(Outcome::Inconclusive)),
        (_, _, 9121) => (false, None),
        _ => (false, Some(Outcome::Passed)),
    };
    let policies = vec!["web-in".to_owned()];
    let policy = PolicyEffect { end: ConnectionEnd::Destination, effect: Effect::Allowed, policies };
    let row = format!("row {port}");
    let (expected, seen) = match port {
        80 => (Expected::Allowed(row), if differs { ProbeResult::Timeout } else { ProbeResult::Open }),
        6379 => (Expected::Denied(row), if differs { ProbeResult::Open } else { ProbeResult::Timeout }),
        _ => (Expected::Open("no row speaks of it".to_owned()), ProbeResult::Timeout),
    };
    Cell {
        from: format!("source-{from}"),
        to: format!("a destination with a long name {to}"),
        port,
        protocol: Protocol::Tcp,
        expected,
        seen: [(seen, 3)].into(),
        outcome,
        finding: differs.then(|| CellFinding::Unexpected { count: 3, of: 3, example: "<b>so</b>".to_owned(), seen }),
        policies: if differs { vec![policy] } else { vec![] },
    }
}

fn page() -> String {
    let cells = (0..SOURCES)
        .flat_map(|from| (0..DESTINATIONS).flat_map(move |to| PORTS.map(|port| cell(from, to, port))))
        .collect();
    let scenario = || SCENARIO.to_owned();
    let events = [
        Event::ScenarioStarted {
            scenario: scenario(),
            summary: "every source probes every destination".to_owned(),
            cluster: ClusterNeed::Shared,
            seed: Seed(1),
            deadline_ms: 1,
        },
        Event::NetworkMatrix { scenario: scenario(), matrix: Matrix { cells } },
        Event::ScenarioFinished {
            scenario: scenario(),
            verdict: Verdict::error("made up"),
            observations: Observations::default(),
            took_ms: 1,
            rerun: String::new(),
            diagnostics: None,
        },
    ];
    let records: Vec<Record> = events.into_iter().map(|event| Record::new(1_000, event)).collect();
    report(&records)
}

/// Loads the HTML report and runs `script`, and returns the results that it stores in `seen`.
fn seen(script: &str) -> Value {
    let script = format!(
        "const grid = Gauntlet.matrices[0], seen = {{}}, set = (field, value) => {{ field.value = value; field.dispatchEvent(new Event('input')); }};
         const press = (key) => grid.tds[grid.current[0]][grid.current[1]].dispatchEvent(new KeyboardEvent('keydown', {{ key, bubbles: true }}));
         const where = () => [...grid.current]; const description = () => grid.words.textContent;
         {script}; document.body.dataset.seen = JSON.stringify(seen);"
    );
    let loaded = chromium::load(&with_script(&page(), &script));
    assert_eq!(loaded.console, Vec::<String>::new());
    loaded.json("seen")
}

fn the_grid_shows_the_outcome_of_every_cell() {
    let script = "const shapes = {}; for (const td of document.querySelectorAll('.grid tbody td')) shapes[td.textContent] = (shapes[td.textContent] || 0) + 1;
        seen.shapes = shapes; seen.columns = grid.ports.length; seen.groups = grid.heads.length";
    let seen = seen(script);
    let connections = SOURCES * DESTINATIONS;
    let expected = serde_json::json!({
        "columns": DESTINATIONS * PORTS.len(), "groups": DESTINATIONS,
        "shapes": {"●": connections - 1, "·": connections - 1, "✕": 1, "?": 1, "○": connections},
    });
    assert_eq!(seen, expected);
}

fn the_first_difference_is_selected_and_keys_find_the_others() {
    let script = "seen.first = where(); seen.description = description();
        press('n'); seen.next = where(); seen.focused = document.activeElement === grid.tds[30][36];
        seen.label = document.activeElement.getAttribute('aria-label');
        press('p'); press('ArrowRight'); seen.right = where(); seen.held = description();
        press('ArrowDown'); seen.down = where(); press('Home'); seen.home = where(); press('End'); seen.end = where();
        seen.reachable = document.querySelectorAll('.grid td[tabindex]').length";
    let seen = seen(script);
    assert_eq!(seen["first"], serde_json::json!([7, 10]));
    let description = seen["description"].as_str().unwrap();
    for part in [
        "source-7 → a destination with a long name 3 6379/tcp",
        "expected denied (row 6379), seen open: 3 of 3 ",
        "ingress of the destination is allowed by web-in",
    ] {
        assert!(description.contains(part), "{part} is not in {description}");
    }
    assert_eq!((&seen["next"], &seen["focused"]), (&serde_json::json!([30, 36]), &true.into()));
    assert!(seen["label"].as_str().unwrap().starts_with("inconclusive: source-30 → "), "{seen}");
    assert_eq!(seen["right"], serde_json::json!([7, 11]));
    assert!(seen["held"].as_str().unwrap().starts_with("left open"), "{seen}");
    assert_eq!(seen["down"], serde_json::json!([8, 11]));
    assert_eq!((&seen["home"], &seen["end"]), (&serde_json::json!([8, 0]), &serde_json::json!([8, 59])));
    assert_eq!(seen["reachable"], 1, "the tab key stops once");
}

fn only_differences_are_shown_on_demand_and_names_narrow_it_further() {
    let script = "const shown = () => ({ cells: [...document.querySelectorAll('.grid tbody td')].filter((td) => td.offsetParent).length,
            heads: grid.heads.filter((head) => head.offsetParent).length, words: grid.output.textContent, at: where() });
        grid.only.checked = true; set(grid.only, 'on'); seen.only = shown();
        set(grid.from, 'SOURCE-30'); seen.from = shown();
        grid.only.checked = false; set(grid.only, 'on'); set(grid.to, 'name 12 '); seen.both = shown();
        set(grid.from, 'no-match'); seen.none = grid.places().length; set(grid.from, ''); set(grid.to, ''); seen.all = shown()";
    let seen = seen(script);
    let only = serde_json::json!({"cells": 4, "heads": 2, "words": "4 cells shown, 2 differ", "at": [7, 10]});
    assert_eq!(seen["only"], only);
    let from = serde_json::json!({"cells": 1, "heads": 1, "words": "1 cells shown, 1 differ", "at": [30, 36]});
    assert_eq!(seen["from"], from);
    let both = serde_json::json!({"cells": 3, "heads": 1, "words": "3 cells shown, 1 differ", "at": [30, 36]});
    assert_eq!(seen["both"], both);
    assert_eq!(seen["none"], 0);
    assert_eq!((seen["all"]["cells"].as_u64(), seen["all"]["heads"].as_u64()), (Some(2400), Some(20)));
}

/// With thousands of cells, filtering must stay fast and the HTML report small.
fn thousands_of_cells_stay_usable() {
    let bytes = page().len();
    assert!(bytes < 600_000, "{bytes} bytes");
    let script = "const begun = performance.now(); grid.only.checked = true; set(grid.only, 'on');
        for (let n = 0; n < 20; n += 1) { set(grid.from, 'source-' + n); } set(grid.from, '');
        document.body.offsetHeight; seen.each = (performance.now() - begun) / 22";
    let each = seen(script)["each"].as_f64().unwrap();
    assert!(each < 1_000.0, "{each} ms");
    eprintln!("{each:.1} ms to filter {} cells", SOURCES * DESTINATIONS * PORTS.len());
}

fn a_wide_matrix_does_not_widen_a_phone() {
    let seen = chromium::load_at_width(&page(), 390).json("width");
    assert!(seen["page"].as_f64().unwrap() <= 390.0, "{seen}");
}

pub fn tests() -> Vec<live_test::Test> {
    let tests = live_test::tests![
        the_grid_shows_the_outcome_of_every_cell,
        the_first_difference_is_selected_and_keys_find_the_others,
        only_differences_are_shown_on_demand_and_names_narrow_it_further,
        thousands_of_cells_stay_usable,
        a_wide_matrix_does_not_widen_a_phone,
    ];
    // These tests are marked as slow because a browser keeps a CPU busy.
    tests.into_iter().map(live_test::Test::slow).collect()
}
