//! Text for backup and restore findings: backup files, restores of damaged files, and differences in the test dataset.

use super::item::in_dataset;
use super::words::{count, list, seconds, was};
use gauntlet_core::dataset::damage::Damage;
use gauntlet_core::dataset::{Change, Difference, Property};
use gauntlet_core::finding::{DatasetComparison, DatasetItems, JobEnd, LeftFiles, NotArchived, NotSaved};

pub fn job_end(end: &JobEnd) -> String {
    match end {
        JobEnd::Succeeded => "the job reported success".to_owned(),
        JobEnd::Failed { message } => format!("the job failed ({message})"),
        JobEnd::Running { after_us } => format!("the job had not finished after {}", seconds(*after_us)),
    }
}

pub fn not_saved(cause: &NotSaved) -> String {
    match cause {
        NotSaved::Failed { exit_code, message } => format!("exited with code {exit_code}: {message}"),
        NotSaved::Empty => "reported success and saved nothing".to_owned(),
        NotSaved::UnknownSize { printed } => format!("left a file of unknown size: {printed}"),
    }
}

pub fn not_archived(cause: &NotArchived) -> String {
    match cause {
        NotArchived::Disabled => "archive_mode is off".to_owned(),
        NotArchived::TimedOut { file, after_us, last } => {
            format!("{file} was not archived within {}; the last archived file is {last:?}", seconds(*after_us))
        }
    }
}

pub fn left_files(files: &LeftFiles) -> String {
    match files {
        LeftFiles::Listed { names } if names.is_empty() => " and left no backup files".to_owned(),
        LeftFiles::Listed { names } => format!(" and left the backup files {}", list(names)),
        LeftFiles::Unknown { message } => format!("; its files could not be listed: {message}"),
    }
}

/// The clause that describes a damaged file from which a restore reported success.
pub fn damaged(file: &str, damage: Damage) -> String {
    match damage {
        Damage::Half => format!("with half of {file} missing"),
        Damage::Empty => format!("although {file} was empty"),
        Damage::LastByte => format!("although the last byte of {file} was changed"),
    }
}

/// Describes how the test dataset differs after a restore, with examples.
pub fn dataset(comparison: &DatasetComparison) -> String {
    let DatasetComparison { total, missing, changed, added, places, examples, .. } = comparison;
    let all = format!("{} {}", count(*total as u64), items(comparison.items));
    if comparison.is_same() {
        return format!("all of {all}");
    }
    let added = if *added == 0 { String::new() } else { format!(", {added} are new") };
    let places: Vec<String> = places.iter().map(|(place, n)| format!("{n} of {place}")).collect();
    let (places, examples) = (places.join(", "), examples.iter().map(difference).collect::<Vec<String>>().join("; "));
    format!("of {all}, {missing} are missing and {changed} differ{added} ({places}): {examples}")
}

/// Summarizes the dataset's differences in one sentence about the store.
pub fn not_restored(comparison: &DatasetComparison, store: &str) -> String {
    let DatasetComparison { total, missing, changed, added, .. } = comparison;
    let (number, added) = ((missing + changed) as u64, *added as u64);
    let (items, after) = (items(comparison.items), format!("after the restore of {store}"));
    let how = if *changed == 0 { "missing" } else { "missing or changed" };
    let wrong = format!("{} of {} {items} {} {how} {after}", count(number), count(*total as u64), was(number));
    match (number, added) {
        (_, 0) => wrong,
        (0, _) => format!("{} unexpected {items} {} found {after}", count(added), was(added)),
        _ => format!("{wrong}, and {} {} unexpected", count(added), was(added)),
    }
}

fn items(items: DatasetItems) -> &'static str {
    match items {
        DatasetItems::Keys => "keys",
        DatasetItems::MessagesAndConsumers => "streams, messages and consumers",
        DatasetItems::TablesAndSequences => "tables and sequences",
    }
}

fn difference(difference: &Difference) -> String {
    let what = in_dataset(&difference.what);
    match &difference.change {
        Change::Gone => format!("{what} is missing"),
        Change::New => format!("{what} is new"),
        Change::Outlived => format!("{what} exists although it had expired"),
        Change::Changed { property, before, now } => format!("{what}: {} is {now}, was {before}", name(*property)),
        Change::Other { property } => format!("{what} has a different {}", name(*property)),
        Change::ExpiryMoved { ms } => format!("the expiry of {what} moved by {ms} ms"),
    }
}

fn name(property: Property) -> &'static str {
    match property {
        Property::Type => "type",
        Property::Value => "value",
        Property::Expiry => "expiry",
        Property::Replicas => "number of replicas",
        Property::Subjects => "list of subjects",
        Property::Subject => "subject",
        Property::Payload => "header or payload",
        Property::Configuration => "configuration",
        Property::Acknowledged => "number of acknowledged messages",
        Property::Delivered => "number of delivered messages",
        Property::PendingAcks => "number of pending acknowledgements",
        Property::Definition => "definition",
        Property::Rows => "number of rows",
        Property::Content => "content",
        Property::Position => "last value",
        Property::Revision => "revision",
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::collections::BTreeMap;

    #[test]
    fn added_items_are_counted_separately_from_missing_and_changed_ones() {
        for ((missing, changed, added), expected) in [
            ((180, 0, 0), "180 of 180 keys were missing after the restore of etcd"),
            ((0, 1, 0), "1 of 180 keys was missing or changed after the restore of etcd"),
            (
                (60, 120, 60),
                "180 of 180 keys were missing or changed after the restore of etcd, and 60 were unexpected",
            ),
            ((0, 0, 2), "2 unexpected keys were found after the restore of etcd"),
        ] {
            let (items, places, examples) = (DatasetItems::Keys, BTreeMap::new(), vec![]);
            let comparison = DatasetComparison { items, total: 180, missing, changed, added, places, examples };
            assert_eq!(not_restored(&comparison, "etcd"), expected);
        }
    }

    #[test]
    fn a_damaged_file_is_described_with_its_damage() {
        for (damage, expected) in [
            (Damage::Half, "with half of a.db missing"),
            (Damage::Empty, "although a.db was empty"),
            (Damage::LastByte, "although the last byte of a.db was changed"),
        ] {
            assert_eq!(damaged("a.db", damage), expected);
        }
    }
}
