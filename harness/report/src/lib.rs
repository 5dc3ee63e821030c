//! Reports. They are built from events alone, so every report can be regenerated from a run's `events.jsonl`.
//!
//! - [`model`]: the run model, built once from events for all reports; [`timeline`]: the events of one scenario
//! - [`reporter`]: feeds events to the reports while a run is in progress
//! - [`text`]: the sentences of all reports
//! - [`table`]: the summary at the end of a run; [`terminal`]: live progress; `wrap`: fits both into a terminal
//! - [`matrix`]: the network matrix as text
//! - [`repeats`]: pass rates of repeated scenarios
//! - [`failed_promise`]: failed promises
//! - [`promises`]: the result of each promise
//! - [`recheck`]: results of a recheck
//! - [`diff`]: two runs side by side
//! - [`merge`]: combines the shards of a run into one run; [`history`]: many runs side by side
//! - [`scope`]: what a run has tested, and the most important limitation of its verdict
//! - [`coverage`]: how each workload was tested; [`conclusion`]: the verdict of a run in one line
//! - `exposure`: the faults, and pairs of faults, that a search injected into each workload
//! - [`junit`]: JUnit XML for CI systems; [`markdown`]: CI job summaries
//! - [`json`]: the documents of `--output json`
//! - [`lint`]: lint findings
//! - [`audit`]: which checks detected the deliberately broken variants (mutants) of a system
//! - [`stream`]: events as they happen, for other programs
//! - [`html`]: the HTML report
//! - [`times`]: durations of stages and phases
//! - [`promise_result`]: the results that a promise can have
//! - `lists`: distinct and grouped items

pub mod audit;
pub mod conclusion;
pub mod coverage;
pub mod diff;
mod exposure;
pub mod failed_promise;
pub mod history;
pub mod html;
pub mod json;
pub mod junit;
pub mod lint;
mod lists;
pub mod markdown;
pub mod matrix;
pub mod merge;
pub mod model;
pub mod promise_result;
pub mod promises;
pub mod recheck;
pub mod repeats;
pub mod reporter;
pub mod scope;
pub mod stream;
pub mod table;
pub mod terminal;
pub mod text;
pub mod timeline;
pub mod times;
mod wrap;

pub use model::RunModel;
pub use reporter::{Reporter, Reporters};
