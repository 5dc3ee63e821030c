//! Groups of operations in a history that fail together.

use gauntlet_findings::Error;
use serde::{Deserialize, Serialize};

/// Operations that succeed or fail together. Serialized as one string, such as `shard:redis-0.redis:6379`.
#[derive(
    Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize, schemars::JsonSchema, strum::Display,
)]
#[serde(try_from = "String", into = "String")]
#[schemars(with = "String")]
pub enum OperationGroup {
    /// A shard of a store, by the address of its first primary.
    #[strum(to_string = "shard:{0}")]
    Shard(String),
    /// Publishes to a stream.
    #[strum(to_string = "stream:{0}")]
    Stream(String),
    /// Fetches and acknowledgements of the durable consumer of a stream.
    #[strum(to_string = "consumer:{0}")]
    Consumer(String),
    /// Queries for that consumer's ack floor.
    #[strum(to_string = "consumer-floor:{0}")]
    ConsumerFloor(String),
    /// All operations on one Service or store.
    #[strum(to_string = "service:{0}")]
    Service(String),
}

impl OperationGroup {
    /// The group of single-statement writes to a store.
    pub fn writes(store: &str) -> Self {
        Self::Service(format!("{store} (writes)"))
    }

    /// The group of reads from a store.
    pub fn reads(store: &str) -> Self {
        Self::Service(format!("{store} (reads)"))
    }

    /// The group of operations on shared records, which are updated and deleted after their creation.
    pub fn changes(store: &str) -> Self {
        Self::Service(format!("{store} (changed records)"))
    }

    /// The group of multi-statement transactions, and of the reads that check their invariant, such as the sum of all
    /// accounts.
    pub fn transactions(store: &str) -> Self {
        Self::Service(format!("{store} (transactions)"))
    }

    /// The group's name in messages for users.
    pub fn title(&self) -> String {
        match self {
            Self::Shard(owner) => format!("shard of {owner}"),
            Self::Stream(stream) => format!("stream {stream}"),
            Self::Consumer(stream) => format!("consumer of {stream}"),
            Self::ConsumerFloor(stream) => format!("state of the consumer of {stream}"),
            Self::Service(name) => name.clone(),
        }
    }
}

impl From<OperationGroup> for String {
    fn from(group: OperationGroup) -> Self {
        group.to_string()
    }
}

impl TryFrom<String> for OperationGroup {
    type Error = Error;

    fn try_from(text: String) -> Result<Self, Error> {
        match text.split_once(':').map(|(prefix, name)| (prefix, name.to_owned())) {
            Some(("shard", name)) => Ok(Self::Shard(name)),
            Some(("stream", name)) => Ok(Self::Stream(name)),
            Some(("consumer", name)) => Ok(Self::Consumer(name)),
            Some(("consumer-floor", name)) => Ok(Self::ConsumerFloor(name)),
            Some(("service", name)) => Ok(Self::Service(name)),
            _ => Err(Error::input(format!("`{text}` is no group of operations"))),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_group_is_parsed_back_from_its_string() {
        let name = || "redis-0.redis.shop.svc:6379".to_owned();
        for group in [
            OperationGroup::Shard(name()),
            OperationGroup::Stream("S".into()),
            OperationGroup::Consumer("S".into()),
            OperationGroup::ConsumerFloor("S".into()),
            OperationGroup::Service("gateway".into()),
        ] {
            let text = serde_json::to_string(&group).unwrap();
            assert_eq!(serde_json::from_str::<OperationGroup>(&text).unwrap(), group, "{text}");
        }
        assert_eq!(OperationGroup::Shard(name()).to_string(), "shard:redis-0.redis.shop.svc:6379");
    }
}
