//! The things in a store that anomalies, shortfalls and differences of datasets refer to.

use serde::{Deserialize, Serialize};

/// Something that a store holds. Names, ids and values are as the store has them.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Item {
    /// Everything in a store: `redis`, `postgres` or `etcd`.
    Store { name: String },
    /// A key, whatever its value.
    Key { key: String },
    /// The write of a value to a key.
    Write { key: String, value: String },
    /// The value that a key holds.
    Value { value: String },
    /// A key of etcd, as written at a revision.
    KeyAtRevision { key: String, revision: u64 },
    /// The revision at which a key was read.
    Revision { revision: u64 },
    /// A row that is overwritten with increasing versions.
    Register { name: String },
    /// The version that a register holds.
    Version { version: u64 },
    /// A table, a materialized view or a sequence of PostgreSQL, by its schema-qualified name.
    Relation { name: String },

    /// A stream of JetStream.
    Stream { name: String },
    /// A message, by the id that its publisher gave it.
    Message { id: String },
    /// A message, by its position in its stream.
    MessageAt { sequence: u64 },
    /// A position in a stream.
    Sequence { sequence: u64 },
    /// A consumer of a stream.
    Consumer { name: String },

    /// An accepted job.
    Job { id: String },
    /// The completion of a job.
    JobEnd { id: String },
    /// A job's id that different submissions received.
    SharedJobId { id: String },
    /// Some jobs, by their ids.
    Jobs { ids: Vec<String> },
    /// All jobs that the system knows.
    JobList,

    /// Free text recorded by an older version of Gauntlet.
    #[serde(untagged)]
    Recorded(String),
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::checkers::Anomaly;
    use serde_json::json;

    #[test]
    fn items_are_read_as_data_and_as_the_text_of_older_runs() {
        for (recorded, what) in [
            (json!("job j"), Item::Recorded("job j".into())),
            (json!({"kind": "job", "id": "j"}), Item::Job { id: "j".into() }),
        ] {
            let recorded = json!({"anomaly": "duplicate", "what": recorded, "times": 2});
            let anomaly = Anomaly::Duplicate { what, times: 2 };
            assert_eq!(serde_json::to_value(&anomaly).unwrap(), recorded);
            assert_eq!(serde_json::from_value::<Anomaly>(recorded).unwrap(), anomaly);
        }
    }
}
