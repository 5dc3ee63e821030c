//! Text for the things in a store that anomalies, shortfalls and differences of datasets refer to.

use gauntlet_core::item::Item;

/// Names an item in a sentence.
pub fn item(item: &Item) -> String {
    match item {
        Item::Store { name } | Item::Relation { name } => name.clone(),
        Item::Key { key } => format!("key {key}"),
        Item::Write { key, value } => format!("key {key} = {value}"),
        Item::Value { value } => value.clone(),
        Item::KeyAtRevision { key, revision } => format!("key {key} of revision {revision}"),
        Item::Revision { revision } => format!("revision {revision}"),
        Item::Register { name } => format!("register {name}"),
        Item::Version { version } => format!("version {version}"),
        Item::Stream { name } => format!("stream {name}"),
        Item::Message { id } => format!("message {id}"),
        Item::MessageAt { sequence } => format!("message {sequence}"),
        Item::Sequence { sequence } => format!("sequence {sequence}"),
        Item::Consumer { name } => format!("consumer {name}"),
        Item::Job { id } => format!("job {id}"),
        Item::JobEnd { id } => format!("the end of job {id}"),
        Item::SharedJobId { id } => format!("id {id} given to different submissions"),
        Item::Jobs { ids } => ids.join(", "),
        Item::JobList => "the list of jobs".to_owned(),
        Item::Recorded(text) => text.clone(),
    }
}

/// Names an item of a dataset, in a sentence that already mentions keys.
pub fn in_dataset(what: &Item) -> String {
    match what {
        Item::Key { key } => key.clone(),
        other => item(other),
    }
}

/// Names an item after "the final state of".
pub fn as_a_whole(what: &Item) -> String {
    match what {
        Item::Stream { name } => name.clone(),
        Item::JobList => "jobs".to_owned(),
        other => item(other),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_item_has_its_wording() {
        let a = || "a".to_owned();
        for (text, expected) in [
            (item(&Item::Store { name: a() }), "a"),
            (item(&Item::Key { key: a() }), "key a"),
            (item(&Item::Write { key: a(), value: "v".into() }), "key a = v"),
            (item(&Item::Value { value: a() }), "a"),
            (item(&Item::KeyAtRevision { key: a(), revision: 7 }), "key a of revision 7"),
            (item(&Item::Revision { revision: 7 }), "revision 7"),
            (item(&Item::Register { name: a() }), "register a"),
            (item(&Item::Version { version: 7 }), "version 7"),
            (item(&Item::Relation { name: a() }), "a"),
            (item(&Item::Message { id: a() }), "message a"),
            (item(&Item::MessageAt { sequence: 7 }), "message 7"),
            (item(&Item::Sequence { sequence: 7 }), "sequence 7"),
            (item(&Item::Consumer { name: a() }), "consumer a"),
            (item(&Item::Job { id: a() }), "job a"),
            (item(&Item::JobEnd { id: a() }), "the end of job a"),
            (item(&Item::SharedJobId { id: a() }), "id a given to different submissions"),
            (item(&Item::Jobs { ids: vec![a(), "b".into()] }), "a, b"),
            (item(&Item::JobList), "the list of jobs"),
            (item(&Item::Recorded("key k".into())), "key k"),
            (in_dataset(&Item::Key { key: a() }), "a"),
            (in_dataset(&Item::Stream { name: a() }), "stream a"),
            (as_a_whole(&Item::Stream { name: a() }), "a"),
            (as_a_whole(&Item::JobList), "jobs"),
        ] {
            assert_eq!(text, expected);
        }
    }
}
