//! The sentences for anomalies in client histories, and for histories with insufficient data.

use super::{Anomalies, Anomaly, AnomalyKind, Counted, Evidence, Shortfall};
use crate::history::Step;
use gauntlet_findings::Finding;
use gauntlet_findings::findings;
use gauntlet_findings::words::{count, milliseconds};

findings! {
    /// Too little was observed for a conclusion.
    pub Insufficient { reasons: Vec<Shortfall> } = "insufficient" => shortfalls(reasons);
}

impl From<Shortfall> for Finding {
    fn from(reason: Shortfall) -> Self {
        Insufficient { reasons: vec![reason] }.into()
    }
}

/// Describes one anomaly.
fn anomaly(anomaly: &Anomaly) -> String {
    match anomaly {
        Anomaly::Lost { what, found: None, .. } => format!("{what} was acknowledged but is missing"),
        Anomaly::Lost { what, found: Some(found), .. } => {
            format!("{what} was acknowledged, but {found} was found instead")
        }
        Anomaly::Phantom { what, found, refused: true } => {
            format!("{what} holds {found}, which had been refused")
        }
        Anomaly::Phantom { what, found, refused: false } => {
            format!("{what} holds {found}, which no client wrote")
        }
        Anomaly::Duplicate { what, times } => format!("{what} appears {times} times"),
        Anomaly::Reordered { earlier, later } => {
            format!("{earlier} was stored before {later}, but is ordered after it")
        }
        Anomaly::Moved { what, acknowledged, found } => {
            format!("{what} was acknowledged with sequence {acknowledged}, but is stored with sequence {found}")
        }
        Anomaly::SharedPosition { position, first, second } => format!("{first} and {second} both got {position}"),
        Anomaly::AckedWithoutQuorum { what, .. } => {
            format!("{what} was acknowledged while there was no quorum")
        }
        Anomaly::StaleRead { what, confirmed, found: Some(found), .. } => {
            format!("{what} was read in version {found} after version {confirmed} was acknowledged")
        }
        Anomaly::StaleRead { what, confirmed, found: None, .. } => {
            format!("{what} was missing after version {confirmed} was acknowledged")
        }
        Anomaly::ReadWentBack { what, before, found: Some(found), .. } => {
            format!("{what} was read in version {found} after version {before} had been read")
        }
        Anomaly::ReadWentBack { what, before, found: None, .. } => {
            format!("{what} was missing after version {before} had been read")
        }
        Anomaly::ReadBeforeWrite { what, found, .. } => format!("{what} was read in {found} before that was written"),
        Anomaly::NotVisible { what, after_us, .. } => {
            format!("{what} was not found {} after it was acknowledged", milliseconds(*after_us))
        }
        Anomaly::WrongValue { what, written, found } => format!("{what} was written as {written} and read as {found}"),
        Anomaly::WrongTotal { expected, total, .. } => {
            format!("the account balances sum to {total}, expected {expected}")
        }
        Anomaly::Undelivered { what } => format!("{what} was never delivered to the consumer"),
        Anomaly::Redelivered { what, .. } => format!("{what} was delivered again after it was acknowledged"),
        Anomaly::FloorWentBack { before, now, .. } => {
            format!("the consumer's ack floor went back to {now} after everything up to {before} was acknowledged")
        }
        Anomaly::NotEnded { what, state } => {
            format!("{what} was accepted and never ended; its state is {state}")
        }
        Anomaly::RepeatedRun { what, after_end: true, .. } => {
            format!("{what} was run again after its end was confirmed")
        }
        Anomaly::RepeatedRun { what, after_end: false, .. } => {
            format!("{what} was run again while it was running")
        }
        Anomaly::Contradiction { what, kind, proof, .. } => {
            format!("{what} {}: {}", verb(*kind, 1), proof.iter().map(evidence).collect::<Vec<_>>().join(", "))
        }
    }
}

/// Describes one operation, such as `read a and b (from 3 ms to 5 ms)`.
fn evidence(Evidence { step, found, began_us, ended_us }: &Evidence) -> String {
    let what = match step {
        Step::Read if found.is_empty() => "read nothing".to_owned(),
        Step::Read => format!("read {}", found.join(" and ")),
        change => change.to_string(),
    };
    match (began_us.map(milliseconds), ended_us.map(milliseconds)) {
        (Some(began), Some(ended)) => format!("{what} (from {began} to {ended})"),
        (Some(began), None) => format!("{what} (from {began}, outcome unknown)"),
        (None, _) => format!("{what} (in the end)"),
    }
}

/// Describes the example anomalies and counts the rest.
pub fn examples(anomalies: &Anomalies) -> String {
    let shown: Vec<String> = anomalies.examples.iter().map(anomaly).collect();
    let more = anomalies.total().saturating_sub(shown.len() as u64);
    let rest = if more > 0 { format!(", and {} more", count(more)) } else { String::new() };
    format!("{}{rest}", shown.join("; "))
}

/// Counts anomalies in a sentence, such as `1 of 2,310 accepted jobs never ended`.
pub fn anomalies_among(all: u64, things: &str, anomalies: &Anomalies) -> String {
    let all = count(all);
    // Phantoms and regressions of the ack floor are not among the `all` things that were counted, so "1 of 2,310" would
    // be wrong for them.
    let is_share = |kind: AnomalyKind| !matches!(kind, AnomalyKind::Phantom | AnomalyKind::FloorWentBack);
    let counts: Vec<(AnomalyKind, u64)> = anomalies.counts.iter().map(|(kind, found)| (*kind, *found)).collect();
    match counts.as_slice() {
        [(kind, found)] if is_share(*kind) => format!("{} of {all} {things} {}", count(*found), verb(*kind, *found)),
        many => {
            let many = many.iter().map(|(kind, found)| format!("{} {}", count(*found), verb(*kind, *found)));
            format!("of {all} {things}, {}", many.collect::<Vec<String>>().join(", "))
        }
    }
}

/// Returns the verb phrase for `number` anomalies of this kind, such as `was lost` or `were lost`.
fn verb(kind: AnomalyKind, number: u64) -> &'static str {
    match (kind, number) {
        (AnomalyKind::Lost, 1) => "was lost",
        (AnomalyKind::Lost, _) => "were lost",
        (AnomalyKind::NotEnded, _) => "never ended",
        (AnomalyKind::Duplicate, _) => "appeared more than once",
        (AnomalyKind::RepeatedRun, 1) => "was run more than once",
        (AnomalyKind::RepeatedRun, _) => "were run more than once",
        (AnomalyKind::Reordered, 1) => "is out of order",
        (AnomalyKind::Reordered, _) => "are out of order",
        (AnomalyKind::AckedWithoutQuorum, 1) => "was acknowledged without a quorum",
        (AnomalyKind::AckedWithoutQuorum, _) => "were acknowledged without a quorum",
        (AnomalyKind::Undelivered, 1) => "was never delivered",
        (AnomalyKind::Undelivered, _) => "were never delivered",
        (AnomalyKind::Redelivered, 1) => "was delivered again after it was acknowledged",
        (AnomalyKind::Redelivered, _) => "were delivered again after they were acknowledged",
        (AnomalyKind::FloorWentBack, 1) => "time the consumer's ack floor went back",
        (AnomalyKind::FloorWentBack, _) => "times the consumer's ack floor went back",
        (AnomalyKind::StaleRead, 1) => "was stale",
        (AnomalyKind::StaleRead, _) => "were stale",
        (AnomalyKind::LostUpdate, _) => "lost an update",
        (AnomalyKind::Undeleted, 1) => "was read after it was deleted",
        (AnomalyKind::Undeleted, _) => "were read after they were deleted",
        (AnomalyKind::NotLinearizable, _) => "had operations that no order explains",
        (AnomalyKind::WrongValue, _) => "had a wrong value",
        (AnomalyKind::WrongTotal, _) => "had a wrong sum",
        (AnomalyKind::Phantom, 1) => "more was found that no client sent",
        (AnomalyKind::Phantom, _) => "more were found that no client sent",
    }
}

/// Returns a short label, such as `stale read`, for the earliest anomaly that has a timestamp. Some kinds of anomaly
/// have no label.
pub fn moment(anomalies: &[Anomaly]) -> Option<&'static str> {
    let first = anomalies.iter().filter(|one| one.at_us().is_some()).min_by_key(|one| one.at_us())?;
    match first.kind() {
        AnomalyKind::AckedWithoutQuorum => Some("acknowledged without a quorum"),
        AnomalyKind::Redelivered => Some("delivered again after it was acknowledged"),
        AnomalyKind::FloorWentBack => Some("the consumer's ack floor went back"),
        AnomalyKind::RepeatedRun => Some("run again"),
        AnomalyKind::StaleRead => Some("stale read"),
        AnomalyKind::LostUpdate => Some("lost update"),
        AnomalyKind::Undeleted => Some("deleted, but still read"),
        AnomalyKind::WrongTotal => Some("a transfer was partially applied"),
        _ => None,
    }
}

/// Describes why a history is insufficient for a verdict.
fn shortfalls(reasons: &[Shortfall]) -> String {
    reasons.iter().map(shortfall).collect::<Vec<String>>().join("; ")
}

fn shortfall(shortfall: &Shortfall) -> String {
    match shortfall {
        Shortfall::NoHistory { client } => format!("the client of {client} left no history"),
        Shortfall::TooFew { operations, seen, needed } => {
            format!("{} {}, {} needed", count(*seen), counted(operations), count(*needed))
        }
        Shortfall::NotReadToEnd { what } => format!("the final state of {} was not read completely", what.as_a_whole()),
        Shortfall::NotReadBack { count: n } => format!("{} acknowledged writes were not read back", count(*n)),
        Shortfall::NotListed { count: n } => {
            format!("`list` lacks {} records that can be read; it may need {{page}} or {{value}}", count(*n))
        }
        Shortfall::NotLookedUp { job } => format!("job {job} was accepted but its final state was not read"),
        Shortfall::NoJobLeft { accepted } => {
            format!("every accepted job ({}) was lost, so none could be checked", count(*accepted))
        }
        Shortfall::WithoutId { submission } => format!("submission {submission} was accepted without an id"),
        Shortfall::ConsumerSilent { consumer } => format!("the final state of consumer {consumer} is not known"),
        Shortfall::ConsumerBehind { consumer, undelivered, unacknowledged } => format!(
            "consumer {consumer} did not finish in time: {undelivered} undelivered, {unacknowledged} unacknowledged"
        ),
        Shortfall::Idle { group: None, ms } => format!("no client attempted an operation for {ms} ms"),
        Shortfall::Idle { group: Some(name), ms } => {
            format!("no client attempted an operation for {ms} ms ({})", name.title())
        }
    }
}

fn counted(counted: &Counted) -> String {
    match counted {
        Counted::Successes(None) => "successful operations".to_owned(),
        Counted::Successes(Some(name)) => format!("successful operations ({})", name.title()),
        Counted::Attempts => "operations were attempted".to_owned(),
        Counted::Writes => "writes were acknowledged".to_owned(),
        Counted::ReplicatedWrites => "writes were acknowledged by a replica".to_owned(),
        Counted::Transfers => "transfers were committed".to_owned(),
        Counted::Reads => "reads were answered".to_owned(),
        Counted::Publishes => "publishes were acknowledged".to_owned(),
        Counted::UnacknowledgedPublishes => "publishes were refused or got no answer".to_owned(),
        Counted::Acknowledgements => "message acknowledgements were confirmed".to_owned(),
        Counted::Jobs => "jobs were accepted".to_owned(),
        Counted::Evictions => "evictions were requested".to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::item::Item;

    #[test]
    fn anomalies_are_counted_by_what_is_wrong() {
        let job = |id: &str| Item::Job { id: id.into() };
        let not_ended = || Anomaly::NotEnded { what: job("a"), state: "running".into() };
        let lost = || Anomaly::Lost { what: job("b"), acked_us: 1, found: None };
        let run_again = || Anomaly::RepeatedRun { what: job("d"), at_us: 1, after_end: false };
        let stranger = || Anomaly::Phantom { what: job("c"), found: Item::Value { value: "x".into() }, refused: false };
        for (anomalies, text) in [
            (vec![not_ended()], "1 of 2,310 accepted jobs never ended"),
            (vec![lost(), lost()], "2 of 2,310 accepted jobs were lost"),
            (vec![run_again()], "1 of 2,310 accepted jobs was run more than once"),
            (vec![lost(), not_ended(), not_ended()], "of 2,310 accepted jobs, 1 was lost, 2 never ended"),
            (vec![stranger()], "of 2,310 accepted jobs, 1 more was found that no client sent"),
        ] {
            assert_eq!(anomalies_among(2_310, "accepted jobs", &Anomalies::new(&anomalies)), text);
        }
    }

    #[test]
    fn only_the_first_anomalies_are_listed() {
        let lost = |sequence: u64| Anomaly::Undelivered { what: Item::MessageAt { sequence } };
        let all: Vec<Anomaly> = (1..=5).map(lost).collect();
        let text = examples(&Anomalies::new(&all));
        assert!(text.starts_with("message 1 was never delivered to the consumer; message 2"), "{text}");
        assert!(text.ends_with(", and 2 more"), "{text}");
    }
}
