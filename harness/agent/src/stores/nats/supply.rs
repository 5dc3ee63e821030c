//! Creates the streams that a backup Job expects. The application would normally create them, but it cannot if a stub
//! runs in its place.
//!
//! NATS servers publish an *advisory* message for each JetStream API request and its response. This module records the
//! advisories in a stream, and learns from them which streams the backup did not find.

use std::collections::BTreeSet;

use anyhow::{Context, Result};
use serde_json::Value;

use super::dataset::connect;
use super::link::ensure_stream;
use crate::output;
use crate::stores::credentials::prefixed;

const ADVISORY_STREAM: &str = "GAUNTLET_REQUESTS";
const STREAM_NOT_FOUND: u64 = 10059;

/// Creates the streams that were requested but not found since the previous call, and prints their names. If there were
/// none, stops recording advisories. Set `begin` on the first call, which starts the recording and must keep it going.
pub async fn supply(begin: bool) -> Result<()> {
    let (settings, js) = connect().await?;
    let recorded = ensure_stream(&js, settings.stream(ADVISORY_STREAM, "$JS.EVENT.ADVISORY.API")).await;
    let recorded = recorded.context("requests cannot be recorded")?;
    let state = &recorded.cached_info().state;
    let mut names = BTreeSet::new();
    for sequence in state.first_sequence.max(1)..=state.last_sequence {
        names.extend(missing_stream(&recorded.get_raw_message(sequence).await?.payload));
    }
    for name in &names {
        let created = ensure_stream(&js, settings.stream(name, &prefixed(&format!("gauntlet-kept.for.{name}"))?)).await;
        created.with_context(|| format!("stream {name} cannot be created"))?;
    }
    if begin || !names.is_empty() {
        recorded.purge().await?;
    } else {
        js.delete_stream(ADVISORY_STREAM).await?;
    }
    output::json(&names)
}

/// If an advisory reports that a request did not find a stream, returns the name of that stream.
fn missing_stream(advisory: &[u8]) -> Option<String> {
    let advisory: Value = serde_json::from_slice(advisory).ok()?;
    let answer: Value = serde_json::from_str(advisory["response"].as_str()?).ok()?;
    let (verb, name) = advisory["subject"].as_str()?.strip_prefix("$JS.API.STREAM.")?.split_once('.')?;
    let is_missed = matches!(verb, "INFO" | "SNAPSHOT") && answer["error"]["err_code"] == STREAM_NOT_FOUND;
    (is_missed && !name.starts_with("GAUNTLET_")).then(|| name.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn only_a_stream_that_was_read_and_not_found_is_missed() {
        for (request, code, expected) in
            [("INFO.A", 10059, Some("A")), ("INFO.A", 10008, None), ("DELETE.A", 10059, None)]
        {
            let response = json!({"error": {"err_code": code}}).to_string();
            let advisory = json!({"subject": format!("$JS.API.STREAM.{request}"), "response": response});
            assert_eq!(missing_stream(advisory.to_string().as_bytes()).as_deref(), expected, "{request} {code}");
        }
    }
}
