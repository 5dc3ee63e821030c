//! The dump of a message broker: its streams, with their messages and consumers.

use super::{Change, Difference, Property};
use gauntlet_histories::item::Item;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The stream that holds the test dataset, alongside the system's own streams.
pub const OWN: &str = "GAUNTLET_KEPT";

/// Streams by name.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct StreamsDump {
    pub streams: BTreeMap<String, Stream>,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stream {
    pub replicas: u64,
    pub subjects: Vec<String>,
    /// The messages, by sequence number.
    pub messages: BTreeMap<u64, Message>,
    pub consumers: BTreeMap<String, Consumer>,
}

/// A message of a stream. Its digest covers the headers, the payload and the subject. For the application's own
/// messages, the subject is left empty.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Message {
    pub subject: String,
    pub digest: String,
    /// Whether the message belongs to the test dataset, which only Gauntlet writes.
    pub in_dataset: bool,
}

#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Consumer {
    /// The consumer's configuration, without fields that the server adds.
    pub config: String,
    pub acknowledged: u64,
    pub delivered: u64,
    pub pending_acks: u64,
}

impl StreamsDump {
    /// The streams, messages and consumers that are missing or changed in `now`. Later messages and new consumers are
    /// ignored.
    pub fn against(&self, now: &Self) -> Vec<Difference> {
        let differences = self.streams.iter().flat_map(|(name, before)| match now.streams.get(name) {
            None => before.gone(name),
            Some(after) => before.differences(name, after),
        });
        differences.collect()
    }

    /// The size of the dump, as text.
    pub fn summary(&self) -> String {
        let streams = self.streams.len();
        format!("{} messages and {} consumers in {streams} streams", self.messages(), self.consumers())
    }

    pub fn messages(&self) -> usize {
        self.streams.values().map(|stream| stream.messages.len()).sum()
    }

    /// The number of messages in the test dataset.
    pub fn dataset_len(&self) -> usize {
        self.streams.values().flat_map(|stream| stream.messages.values()).filter(|message| message.in_dataset).count()
    }

    pub fn consumers(&self) -> usize {
        self.streams.values().map(|stream| stream.consumers.len()).sum()
    }
}

impl Stream {
    /// The differences for a missing stream, including its messages and consumers.
    fn gone(&self, name: &str) -> Vec<Difference> {
        let empty = Self { replicas: self.replicas, subjects: self.subjects.clone(), ..Self::default() };
        let mut differences = vec![Difference::new(name, Item::Stream { name: name.to_owned() }, Change::Gone)];
        differences.extend(self.differences(name, &empty));
        differences
    }

    fn differences(&self, name: &str, now: &Self) -> Vec<Difference> {
        let mut differences = Vec::new();
        let mut differs = |what: Item, change| differences.push(Difference::new(name, what, change));
        if self.replicas != now.replicas {
            differs(
                Item::Stream { name: name.to_owned() },
                Change::changed(Property::Replicas, self.replicas, now.replicas),
            );
        }
        if self.subjects != now.subjects {
            differs(Item::Stream { name: name.to_owned() }, Change::Other { property: Property::Subjects });
        }
        for (sequence, before) in &self.messages {
            let change = match now.messages.get(sequence) {
                None => Change::Gone,
                Some(after) if after.subject != before.subject => {
                    Change::changed(Property::Subject, &before.subject, &after.subject)
                }
                Some(after) if after.digest != before.digest => Change::Other { property: Property::Payload },
                Some(_) => continue,
            };
            differs(Item::MessageAt { sequence: *sequence }, change);
        }
        for (consumer, before) in &self.consumers {
            let change = match now.consumers.get(consumer) {
                None => Some(Change::Gone),
                Some(after) => before.changed(after),
            };
            if let Some(change) = change {
                differs(Item::Consumer { name: consumer.clone() }, change);
            }
        }
        differences
    }
}

impl Consumer {
    fn changed(&self, now: &Self) -> Option<Change> {
        if self.config != now.config {
            return Some(Change::Other { property: Property::Configuration });
        }
        let positions = [
            (Property::Acknowledged, self.acknowledged, now.acknowledged),
            (Property::Delivered, self.delivered, now.delivered),
            (Property::PendingAcks, self.pending_acks, now.pending_acks),
        ];
        let differs = positions.into_iter().find(|(_, before, now)| before != now);
        differs.map(|(property, before, now)| Change::changed(property, before, now))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn stream() -> Stream {
        let message = |subject: &str| Message { subject: subject.into(), digest: "d".into(), in_dataset: true };
        let consumer = Consumer { config: "c".into(), acknowledged: 1, delivered: 2, pending_acks: 1 };
        Stream {
            replicas: 3,
            subjects: vec!["s.>".into()],
            messages: BTreeMap::from([(1, message("s.a")), (2, message("s.b"))]),
            consumers: BTreeMap::from([("worker".into(), consumer)]),
        }
    }

    fn dump(stream: Stream) -> StreamsDump {
        StreamsDump { streams: BTreeMap::from([("S".into(), stream)]) }
    }

    fn changed(change: impl FnOnce(&mut Stream)) -> (Item, Change) {
        let mut after = stream();
        change(&mut after);
        let mut found = dump(stream()).against(&dump(after));
        assert_eq!(found.len(), 1, "{found:?}");
        let found = found.remove(0);
        (found.what, found.change)
    }

    #[test]
    fn later_messages_and_new_consumers_are_ignored() {
        let mut after = stream();
        after.messages.insert(3, Message { subject: "s.c".into(), digest: "d".into(), in_dataset: true });
        after.consumers.insert("other".into(), Consumer::default());
        assert!(dump(stream()).against(&dump(after)).is_empty());
    }

    #[test]
    fn every_part_of_messages_and_consumers_counts() {
        let message = |sequence| Item::MessageAt { sequence };
        let consumer = || Item::Consumer { name: "worker".into() };
        let whole = || Item::Stream { name: "S".into() };
        let other = |property| Change::Other { property };
        let worker = |change: fn(&mut Consumer)| changed(|s| change(s.consumers.get_mut("worker").unwrap()));
        for (found, what, change) in [
            (changed(|s| drop(s.messages.remove(&1))), message(1), Change::Gone),
            (
                changed(|s| s.messages.get_mut(&1).unwrap().subject = "s.x".into()),
                message(1),
                Change::changed(Property::Subject, "s.a", "s.x"),
            ),
            (changed(|s| s.messages.get_mut(&2).unwrap().digest = "e".into()), message(2), other(Property::Payload)),
            (changed(|s| drop(s.consumers.remove("worker"))), consumer(), Change::Gone),
            (worker(|c| c.acknowledged = 0), consumer(), Change::changed(Property::Acknowledged, 1, 0)),
            (worker(|c| c.config = "d".into()), consumer(), other(Property::Configuration)),
            (changed(|s| s.replicas = 1), whole(), Change::changed(Property::Replicas, 3, 1)),
            (changed(|s| s.subjects.clear()), whole(), other(Property::Subjects)),
        ] {
            assert_eq!(found, (what, change));
        }
        let gone = dump(stream()).against(&StreamsDump::default());
        let expected = [whole(), message(1), message(2), consumer()];
        assert_eq!(gone, expected.map(|what| Difference::new("S", what, Change::Gone)));
    }
}
