//! Tests how reports appear in a browser, in a CI log, and to third-party parsers.

mod browser;
mod browser_matrix;
mod browser_runs;
mod chromium;
mod ci_log;
mod python;
mod readers;

use gauntlet_recording::event::{self, Record};

/// The events of a recorded run that has failed.
fn records() -> Vec<Record> {
    event::parse(include_str!("failed.jsonl")).unwrap()
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::concat([
        browser::tests(),
        browser_matrix::tests(),
        browser_runs::tests(),
        readers::tests(),
        ci_log::tests(),
    ])
}
