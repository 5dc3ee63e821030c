//! Lists the known differences between the embedded cluster and the recordings, each with a reason. The list can only
//! shrink: a test fails if a listed difference no longer occurs.

use std::collections::BTreeMap;

use serde::Deserialize;

/// The known differences, by the recording's file name without its extension.
pub type Known = BTreeMap<String, Differences>;

/// The known differences of one recording. Each entry of `at` and `races` is a prefix of a difference's message, such
/// as `step 9 (status): /body/status/replicas`.
#[derive(Debug, PartialEq, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Differences {
    pub file: String,
    pub reason: String,
    /// The differences that occur in every replay.
    #[serde(default)]
    pub at: Vec<String>,
    /// The differences that occur only in some replays, because the recording shows a short-lived state.
    #[serde(default)]
    pub races: Vec<String>,
}

/// Parses the list from YAML. It is an error if an entry has no reason, lists no differences, names an unknown
/// recording, or names the same recording as an earlier entry.
pub fn parse(text: &str, recordings: &[String]) -> Result<Known, String> {
    let mut known = Known::new();
    for entry in serde_saphyr::from_str::<Vec<Differences>>(text).map_err(|error| error.to_string())? {
        let file = entry.file.clone();
        if entry.reason.trim().is_empty() || (entry.at.is_empty() && entry.races.is_empty()) {
            return Err(format!("{file} has no reason, or does not say where it differs"));
        }
        if !recordings.contains(&file) {
            return Err(format!("there is no recording {file}"));
        }
        if known.insert(file.clone(), entry).is_some() {
            return Err(format!("{file} is listed twice"));
        }
    }
    Ok(known)
}

/// Fails if a `found` difference is not `known`, or if a difference that should always occur was not found.
pub fn verdict(found: &[String], known: Option<&Differences>) -> Result<(), String> {
    let (at, races) = known.map_or((&[][..], &[][..]), |known| (&known.at, &known.races));
    let listed = |found: &&str| at.iter().chain(races).any(|place| found.starts_with(place.as_str()));
    let unknown: Vec<&str> = found.iter().map(String::as_str).filter(|found| !listed(found)).collect();
    if !unknown.is_empty() {
        const SHOWN: usize = 25;
        let more = unknown.len().saturating_sub(SHOWN);
        let more = if more > 0 { format!("\n... and {more} more") } else { String::new() };
        let shown = unknown[..unknown.len().min(SHOWN)].join("\n");
        return Err(format!("{} differences:\n{shown}{more}", unknown.len()));
    }
    match at.iter().find(|at| !found.iter().any(|found| found.starts_with(at.as_str()))) {
        Some(at) => Err(format!("matches at {at:?}, though known to differ: take that off known-differences.yaml")),
        None => Ok(()),
    }
}
