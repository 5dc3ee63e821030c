//! Checks that records from earlier client sessions, which were intact when this session began, are still intact at its
//! end.

use super::anomaly::Anomaly;
use crate::history::{History, Observation};
use crate::item::Item;

/// The result of checking the earlier records. The history does not show when a record was damaged.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Report {
    /// The number of earlier records that were read.
    pub read: u64,
    pub lost: Vec<Anomaly>,
    pub wrong: Vec<Anomaly>,
}

pub fn check(history: &History) -> Report {
    let mut report = Report::default();
    for observation in &history.observations {
        let Observation::EarlierRecord { id, value, seen_us, found } = observation else { continue };
        let what = Item::Record { id: id.clone() };
        report.read += 1;
        match found {
            None => report.lost.push(Anomaly::Lost { what, acked_us: *seen_us, found: None }),
            Some(found) if found == value => {}
            Some(found) => {
                report.wrong.push(Anomaly::WrongValue { what, written: value.clone(), found: found.clone() })
            }
        }
    }
    report
}
