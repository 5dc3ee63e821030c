//! When a fault begins and ends. In YAML, the timing keys share a mapping with the fault: `{crash: db, for: 5s}`.

use gauntlet_faults::Fault;
use gauntlet_faults::target::Target;
use gauntlet_findings::duration::HumanDuration;
use schemars::{JsonSchema, Schema, SchemaGenerator};
use serde::de::value::MapAccessDeserializer;
use serde::de::{DeserializeSeed, Error, IntoDeserializer, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Value, json};
use std::borrow::Cow;
use std::fmt;

/// A fault, together with when it begins and ends within its step.
#[derive(Debug, Clone)]
pub struct TimedFault {
    pub fault: Fault,
    pub timing: Timing,
}

/// One fault, and optionally when it begins and ends. A fault without a target may be a plain word.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub struct Timing {
    /// The name by which other faults of the step refer to this fault.
    pub id: Option<String>,
    /// The fault begins once this condition holds. By default it begins after the previous fault.
    pub after: Option<Condition>,
    /// An extra delay before the fault begins.
    pub plus: Option<HumanDuration>,
    /// The fault ends after this time, but not before its effect is proven.
    #[serde(rename = "for")]
    pub length: Option<HumanDuration>,
    /// The fault ends once this condition holds. By default it ends after `meanwhile`, or else at `settled`.
    pub until: Option<Condition>,
    /// The longest wait for a condition other than `began` and `ended`. Defaults to `steadyState.within`,
    /// except for `settled`.
    pub at_most: Option<HumanDuration>,
}

/// A moment of a step.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "kebab-case")]
#[schemars(rename = "FaultCondition")]
pub enum Condition {
    /// The fault with this `id` has begun.
    Began(String),
    /// The fault with this `id` has ended.
    Ended(String),
    /// The pods that the fault with this `id` has hit are not ready, and their PDBs have counted that.
    Unready(String),
    /// The drain with this `id` has been refused an eviction, or has emptied its nodes.
    Stalled(String),
    /// All pods of this workload are ready.
    Ready(String),
    /// The store of this workload has a different primary or leader than when the step began.
    NewPrimary(String),
    /// The deployment has reacted to the fault, or has had the time to. Only for `until`.
    Settled,
}

impl Condition {
    /// The workload that the condition refers to; `None` if it refers to another fault.
    pub fn workload(&self) -> Option<&str> {
        match self {
            Self::Ready(name) | Self::NewPrimary(name) => Some(name),
            _ => None,
        }
    }

    /// The id of the fault that the condition refers to.
    pub fn fault(&self) -> Option<&String> {
        match self {
            Self::Began(id) | Self::Ended(id) | Self::Unready(id) | Self::Stalled(id) => Some(id),
            Self::Ready(_) | Self::NewPrimary(_) | Self::Settled => None,
        }
    }
}

impl TimedFault {
    pub fn conditions(&self) -> impl Iterator<Item = &Condition> {
        self.timing.after.iter().chain(&self.timing.until)
    }

    /// The workloads that the fault and its conditions name.
    pub fn workloads(&self) -> Vec<&str> {
        self.fault.workloads().into_iter().chain(self.conditions().filter_map(Condition::workload)).collect()
    }

    /// The ids in the fault's `same-pod` targets.
    pub fn same_pods(&self) -> impl Iterator<Item = &String> {
        self.fault.targets().filter_map(|target| if let Target::SamePod(id) = target { Some(id) } else { None })
    }

    /// The ids of the faults to which this fault refers.
    pub fn references(&self) -> impl Iterator<Item = &String> {
        self.conditions().filter_map(Condition::fault).chain(self.same_pods())
    }

    pub fn has_own_end(&self) -> bool {
        self.timing.length.is_some() || self.timing.until.is_some()
    }
}

impl From<Fault> for TimedFault {
    fn from(fault: Fault) -> Self {
        Self { fault, timing: Timing::default() }
    }
}

impl Serialize for TimedFault {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        let mut keys = match json!(self.fault) {
            fault if self.timing == Timing::default() => return fault.serialize(serializer),
            Value::String(word) => json!({word: null}),
            fault => fault,
        };
        for (key, value) in json!(self.timing).as_object().into_iter().flatten().filter(|(_, value)| !value.is_null()) {
            keys[key] = value.clone();
        }
        keys.serialize(serializer)
    }
}

/// Implemented by hand, because serde's `flatten` would lose the positions of errors and accept unknown keys.
impl<'de> Deserialize<'de> for TimedFault {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(TimedFaultVisitor)
    }
}

struct TimedFaultVisitor;

impl<'de> Visitor<'de> for TimedFaultVisitor {
    type Value = TimedFault;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a fault, such as `kill: web`")
    }

    fn visit_str<E: Error>(self, word: &str) -> Result<TimedFault, E> {
        Fault::deserialize(word.into_deserializer()).map(TimedFault::from)
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<TimedFault, A::Error> {
        let mut timing = Timing::default();
        let mut fault = None;
        while let Some(key) = map.next_key::<String>()? {
            match key.as_str() {
                "id" => timing.id = map.next_value()?,
                "after" => timing.after = map.next_value()?,
                "plus" => timing.plus = map.next_value()?,
                "for" => timing.length = map.next_value()?,
                "until" => timing.until = map.next_value()?,
                "atMost" => timing.at_most = map.next_value()?,
                _ if fault.is_some() => {
                    return Err(Error::custom(format!(
                        "unexpected key `{key}`: an entry has one fault, and may have id, after, plus, for, until \
                         and atMost"
                    )));
                }
                _ => {
                    let entry = Resumed { key: Some(key), map: &mut map };
                    fault = Some(Fault::deserialize(MapAccessDeserializer::new(entry))?);
                }
            }
        }
        Ok(TimedFault { fault: fault.ok_or_else(|| Error::custom("this entry names no fault"))?, timing })
    }
}

/// A map whose first key was already read. It yields that key again, and then the rest.
pub(super) struct Resumed<A> {
    pub key: Option<String>,
    pub map: A,
}

impl<'de, A: MapAccess<'de>> MapAccess<'de> for Resumed<A> {
    type Error = A::Error;

    fn next_key_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<Option<S::Value>, A::Error> {
        match self.key.take() {
            Some(key) => seed.deserialize(key.into_deserializer()).map(Some),
            None => self.map.next_key_seed(seed),
        }
    }

    fn next_value_seed<S: DeserializeSeed<'de>>(&mut self, seed: S) -> Result<S::Value, A::Error> {
        self.map.next_value_seed(seed)
    }
}

/// The schema is an object with the timing keys, plus one key for each kind of fault.
impl JsonSchema for TimedFault {
    fn schema_name() -> Cow<'static, str> {
        "ExperimentFault".into()
    }

    fn json_schema(generator: &mut SchemaGenerator) -> Schema {
        let mut schema = Timing::json_schema(generator);
        let mut keys = schema.as_value()["properties"].clone();
        let mut words = Vec::new();
        let faults = Fault::json_schema(generator).to_value();
        for fault in faults["oneOf"].as_array().into_iter().flatten() {
            if let Some(word) = fault["const"].as_str() {
                keys[word] = json!({"type": "null", "description": fault["description"]});
                words.push(word);
            }
            for (name, key) in fault["properties"].as_object().into_iter().flatten() {
                keys[name] = key.clone();
                keys[name]["description"] = fault["description"].clone();
            }
        }
        schema.insert("type".to_owned(), json!(["object", "string"]));
        schema.insert("pattern".to_owned(), format!("^({})$", words.join("|")).into());
        schema.insert("properties".to_owned(), keys);
        schema
    }
}
