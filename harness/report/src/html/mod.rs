//! The HTML report: a self-contained file, built from the run's events alone.
//!
//! - [`overview`]: the timeline of the whole run; [`timeline`]: the chart data of one scenario
//! - [`matrix`]: the network matrix as a grid; [`graph`]: who calls whom
//! - [`view`], [`failures`], [`promises`], [`document`], [`scenario`], [`skipped`]: view models for the templates
//! - [`inline_code`]: backticks in messages
//! - [`assets`]: embedded styles and scripts
//! - `anchors`: HTML ids

mod anchors;
mod assets;
mod document;
mod failures;
mod graph;
mod inline_code;
mod matrix;
mod overview;
mod promises;
mod scenario;
mod skipped;
mod timeline;
mod view;

pub(crate) use assets::STYLE;

use crate::model::RunModel;
use crate::reporter::Reporter;
use askama::Template as _;
use gauntlet_findings::terminal::without_controls;
use std::path::PathBuf;

/// Writes `index.html` when the run has finished.
pub struct Writer {
    path: PathBuf,
}

impl Writer {
    pub fn new(path: PathBuf) -> Self {
        Self { path }
    }
}

impl Reporter for Writer {
    fn finish(&mut self, run: &RunModel) -> Result<(), String> {
        let text = render(run)?;
        std::fs::write(&self.path, text).map_err(|error| format!("cannot write {}: {error}", self.path.display()))
    }
}

/// Renders the HTML.
///
/// # Errors
/// The template failed to render.
pub fn render(run: &RunModel) -> Result<String, String> {
    let page = view::HtmlReport::new(run).render().map_err(|error| format!("cannot write the HTML report: {error}"))?;
    Ok(without_controls(&page))
}

/// Serializes `data` as JSON that is safe inside a `<script>` element.
fn embedded(data: &impl serde::Serialize) -> String {
    let json = serde_json::to_string(data).unwrap_or_else(|_| "null".to_owned());
    json.replace('<', "\\u003c").replace('>', "\\u003e").replace('&', "\\u0026")
}

#[cfg(test)]
mod tests;
