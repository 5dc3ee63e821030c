//! The pods that a fault hits, by role. Roles are resolved when the fault begins, so a schedule can be replayed on
//! other pods.

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::value::MapAccessDeserializer;
use serde::de::{Error, MapAccess, SeqAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::borrow::Cow;
use std::fmt;

/// Why a fault refuses a target that is not [whole](Target::may_be_whole).
pub const ONLY_NAMES: &str = "this fault hits whole workloads, so give only their names";

/// Pods by their role. The plain name of a workload stands for `one`, and a list for all its entries at once.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[schemars(rename = "FaultTarget")]
pub enum Target {
    /// One pod of this workload, which the seed chooses.
    One(String),
    /// All pods of this workload.
    All(String),
    /// Enough pods of this workload that the remaining pods are not a majority.
    Majority(String),
    /// A primary or the leader of the store that this workload runs.
    Primary(String),
    /// One of that store's other members.
    Replica(String),
    /// Each pod of this workload in turn, primaries first: the step is taken once for each.
    Each(String),
    /// Enough Sentinels of this workload's store that the remaining ones are not a majority. Only for a `crash`.
    MostSentinels(String),
    /// The pods that the earlier fault with this `id` has hit, or those that have replaced them.
    SamePod(String),
    /// The pod with this name, such as a member of a StatefulSet.
    Pod(String),
    /// The node with this name, for a fault on nodes.
    Node(String),
}

impl Target {
    /// The name of the target's workload, pod or node, or the id of a fault.
    pub fn name(&self) -> &str {
        match self {
            Self::SamePod(name) | Self::Pod(name) | Self::Node(name) => name,
            _ => self.workload().unwrap_or_default(),
        }
    }

    /// Whether a fault that hits whole workloads can take this target.
    pub fn may_be_whole(&self) -> bool {
        matches!(self, Self::One(_) | Self::All(_))
    }

    /// Whether the target's pods belong to this workload, judging only by names.
    pub fn is_within(&self, workload: &str) -> bool {
        match self {
            Self::Pod(pod) => {
                pod.rsplit_once('-').is_some_and(|(set, ordinal)| set == workload && ordinal.parse::<u32>().is_ok())
            }
            _ => self.workload() == Some(workload),
        }
    }

    /// The same role in this workload. A target without a workload stays as it is.
    #[must_use]
    pub fn of_workload(&self, name: &str) -> Self {
        let role = match self {
            Self::One(_) => Self::One,
            Self::All(_) => Self::All,
            Self::Majority(_) => Self::Majority,
            Self::Primary(_) => Self::Primary,
            Self::Replica(_) => Self::Replica,
            Self::Each(_) => Self::Each,
            Self::MostSentinels(_) => Self::MostSentinels,
            Self::SamePod(_) | Self::Pod(_) | Self::Node(_) => return self.clone(),
        };
        role(name.to_owned())
    }

    /// `NAME`, or `NAMESPACE/NAME`.
    pub fn workload(&self) -> Option<&str> {
        match self {
            Self::One(name) | Self::All(name) | Self::Majority(name) | Self::Primary(name) | Self::Replica(name) => {
                Some(name)
            }
            Self::Each(name) | Self::MostSentinels(name) => Some(name),
            Self::SamePod(_) | Self::Pod(_) | Self::Node(_) => None,
        }
    }
}

/// Targets that are hit at once.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Targets(pub Vec<Target>);

impl Targets {
    pub fn names(&self) -> impl Iterator<Item = &str> {
        self.0.iter().map(Target::name)
    }
}

impl From<Target> for Targets {
    fn from(target: Target) -> Self {
        Self(vec![target])
    }
}

impl FromIterator<Target> for Targets {
    fn from_iter<I: IntoIterator<Item = Target>>(targets: I) -> Self {
        Self(targets.into_iter().collect())
    }
}

impl Serialize for Targets {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match &self.0[..] {
            [Target::One(name)] => name.serialize(serializer),
            [target] => target.serialize(serializer),
            several => serializer.collect_seq(several.iter().cloned().map(Self::from)),
        }
    }
}

impl<'de> Deserialize<'de> for Targets {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(TargetsVisitor)
    }
}

struct TargetsVisitor;

impl<'de> Visitor<'de> for TargetsVisitor {
    type Value = Targets;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a workload, a role such as `{primary: db}`, or a list of them")
    }

    fn visit_str<E: Error>(self, name: &str) -> Result<Targets, E> {
        Ok(Target::One(name.to_owned()).into())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Targets, A::Error> {
        let target = Target::deserialize(MapAccessDeserializer::new(&mut map))?;
        match map.next_key::<String>()? {
            Some(key) => Err(Error::custom(format!("a target has one key, so `{key}` does not belong here"))),
            None => Ok(target.into()),
        }
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut items: A) -> Result<Targets, A::Error> {
        let mut all = Vec::new();
        while let Some(Targets(more)) = items.next_element()? {
            all.extend(more);
        }
        if all.is_empty() { Err(Error::custom("the list of targets is empty")) } else { Ok(Targets(all)) }
    }
}

impl JsonSchema for Targets {
    fn schema_name() -> Cow<'static, str> {
        "FaultTargets".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let role = generator.subschema_for::<Target>();
        let name = generator.subschema_for::<String>();
        json_schema!({"anyOf": [role, name, {"type": "array", "items": {"anyOf": [role, name]}}]})
    }
}
