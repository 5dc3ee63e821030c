//! Identifies the key, message, job or other thing in a store that a result is about, such as a message that was lost.

use serde::{Deserialize, Serialize};
use std::fmt;

/// Something that a store holds. Names, ids and values are quoted from the store unchanged.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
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

    /// A record of an HTTP API, by its id.
    Record { id: String },
    /// An accepted job.
    Job { id: String },
    /// The completion of a job.
    JobEnd { id: String },
    /// A job id that the system gave to more than one submission.
    SharedJobId { id: String },
    /// Some jobs, by their ids.
    Jobs { ids: Vec<String> },
    /// All jobs that the system knows.
    JobList,
}

impl Item {
    /// Formats the item like `Display`, but omits the word "key", for sentences that already say that they list keys.
    pub fn in_dataset(&self) -> String {
        match self {
            Self::Key { key } => key.clone(),
            other => other.to_string(),
        }
    }

    /// Formats the item so that it can follow the words "the final state of" in a message.
    pub fn as_a_whole(&self) -> String {
        match self {
            Self::Stream { name } => name.clone(),
            Self::JobList => "jobs".to_owned(),
            other => other.to_string(),
        }
    }
}

impl fmt::Display for Item {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&match self {
            Self::Store { name } | Self::Relation { name } => name.clone(),
            Self::Key { key } => format!("key {key}"),
            Self::Write { key, value } => format!("key {key} = {value}"),
            Self::Value { value } => value.clone(),
            Self::KeyAtRevision { key, revision } => format!("key {key} of revision {revision}"),
            Self::Revision { revision } => format!("revision {revision}"),
            Self::Register { name } => format!("register {name}"),
            Self::Version { version } => format!("version {version}"),
            Self::Stream { name } => format!("stream {name}"),
            Self::Message { id } => format!("message {id}"),
            Self::MessageAt { sequence } => format!("message {sequence}"),
            Self::Sequence { sequence } => format!("sequence {sequence}"),
            Self::Consumer { name } => format!("consumer {name}"),
            Self::Record { id } => format!("record {id}"),
            Self::Job { id } => format!("job {id}"),
            Self::JobEnd { id } => format!("the end of job {id}"),
            Self::SharedJobId { id } => format!("id {id} given to different submissions"),
            Self::Jobs { ids } => ids.join(", "),
            Self::JobList => "the list of jobs".to_owned(),
        })
    }
}
