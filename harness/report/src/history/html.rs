//! Histories as a self-contained page without scripts.

use super::{History, Trend};
use askama::Template;

#[derive(Template)]
#[template(path = "history.html")]
struct Page<'a> {
    histories: &'a [History],
}

/// # Errors
/// The template failed to render.
pub fn render(histories: &[History]) -> Result<String, String> {
    crate::html::render_page(&Page { histories })
}

/// The points of an SVG polyline that shows the trend. The chart is 120 wide and 20 high, with the value zero at the
/// bottom.
fn sparkline(trend: &Trend) -> String {
    let maximum = trend.values.iter().flatten().fold(f64::MIN_POSITIVE, |maximum, value| maximum.max(*value));
    let step = 120.0 / trend.values.len().saturating_sub(1).max(1) as f64;
    let point = |(index, value): (usize, &Option<f64>)| {
        Some(format!("{:.1},{:.1}", index as f64 * step, 20.0 - (*value)? / maximum * 20.0))
    };
    trend.values.iter().enumerate().filter_map(point).collect::<Vec<String>>().join(" ")
}

/// A sign for a verdict, so that colour is not the only cue.
fn sign(verdict: &str) -> &'static str {
    match verdict {
        "passed" => "✓",
        "failed" => "✕",
        "inconclusive" => "?",
        _ => "–",
    }
}
