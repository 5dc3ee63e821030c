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
use askama::Template;
use gauntlet_findings::terminal::without_controls;

/// Renders the HTML.
pub fn render(run: &RunModel) -> Result<String, String> {
    Ok(without_controls(&render_page(&view::HtmlReport::new(run))?))
}

/// Renders any page of Gauntlet.
pub(crate) fn render_page(template: &impl Template) -> Result<String, String> {
    template.render().map_err(|error| format!("cannot write the HTML report: {error}"))
}

/// Serializes `data` as JSON that is safe inside a `<script>` element.
fn embedded(data: &impl serde::Serialize) -> String {
    let json = serde_json::to_string(data).unwrap_or_else(|_| "null".to_owned());
    json.replace('<', "\\u003c").replace('>', "\\u003e").replace('&', "\\u0026")
}

#[cfg(test)]
mod tests;
