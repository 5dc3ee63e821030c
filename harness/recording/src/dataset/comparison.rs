//! The result of comparing a store's restored data with its original data, and the finding that describes the
//! differences.

use super::{Change, Difference};
use gauntlet_findings::findings;
use gauntlet_findings::words::count;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

findings! {
    pub DatasetCompared { comparison: DatasetComparison } = "dataset-compared" => dataset(comparison);
}

/// How a store's current data differs from the original.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct DatasetComparison {
    pub items: DatasetItems,
    /// Number of original items.
    pub total: usize,
    /// Number of missing items.
    pub missing: usize,
    /// Number of changed items.
    pub changed: usize,
    /// Number of items that did not exist before.
    pub added: usize,
    /// The number of differing items in each shard, stream or schema.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub places: BTreeMap<String, usize>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub examples: Vec<Difference>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize, strum::Display)]
#[serde(rename_all = "kebab-case")]
#[strum(serialize_all = "lowercase")]
pub enum DatasetItems {
    Keys,
    /// Messages and consumers, and also the streams that hold them.
    #[strum(to_string = "streams, messages and consumers")]
    MessagesAndConsumers,
    #[strum(to_string = "tables and sequences")]
    TablesAndSequences,
}

impl DatasetComparison {
    pub fn is_same(&self) -> bool {
        self.missing + self.changed + self.added == 0
    }
}

/// Summarizes the differences for progress output.
impl std::fmt::Display for DatasetComparison {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{} of {} missing, {} changed", self.missing, self.total, self.changed)?;
        if self.added > 0 { write!(f, ", {} not there before", self.added) } else { Ok(()) }
    }
}

/// Describes how the test dataset differs after a restore, with examples.
fn dataset(comparison: &DatasetComparison) -> String {
    let DatasetComparison { total, missing, changed, added, places, examples, .. } = comparison;
    let all = format!("{} {}", count(*total as u64), comparison.items);
    if comparison.is_same() {
        return format!("all of {all}");
    }
    let added = if *added == 0 { String::new() } else { format!(", {added} are new") };
    let places: Vec<String> = places.iter().map(|(place, n)| format!("{n} of {place}")).collect();
    let places = places.join(", ");
    let examples = examples.iter().map(difference).collect::<Vec<String>>().join("; ");
    format!("of {all}, {missing} are missing and {changed} differ{added} ({places}): {examples}")
}

fn difference(difference: &Difference) -> String {
    let what = difference.what.in_dataset();
    match &difference.change {
        Change::Gone => format!("{what} is missing"),
        Change::New => format!("{what} is new"),
        Change::Outlived => format!("{what} exists although it had expired"),
        Change::Changed { property, before, now } => format!("{what}: {property} is {now}, was {before}"),
        Change::Other { property } => format!("{what} has a different {property}"),
        Change::ExpiryMoved { ms } => format!("the expiry of {what} moved by {ms} ms"),
    }
}
