//! One step of a schedule: faults that may overlap, what happens while they last, and what must hold.
//! A step without faults has one action, and may have checks.

use super::action::Action;
use super::check::List;
use super::timing::{Condition, Resumed, TimedFault};
use gauntlet_checks::experiment::NamedCheck;
use gauntlet_faults::Fault;
use gauntlet_faults::kinds::calls::Calls;
use gauntlet_findings::duration::HumanDuration;
use gauntlet_manifests::yaml::{Located, field_names};
use gauntlet_model::contract::objective::Percent;
use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::de::value::MapAccessDeserializer;
use serde::de::{Error, IntoDeserializer, MapAccess, Visitor};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::{Value, json};
use std::fmt;
use std::num::NonZeroU8;
use std::sync::LazyLock;

/// The keys of a step with faults.
const STEP_KEYS: [&str; 7] = ["faults", "meanwhile", "checks", "services", "recoversWithin", "attempts", "optional"];

/// Faults that may overlap. The system recovers before the next step.
#[derive(Debug, Clone, Default, Serialize, Deserialize, JsonSchema)]
#[serde(remote = "Self", deny_unknown_fields, rename_all = "camelCase")]
#[schemars(rename = "ExperimentStep")]
pub struct Step {
    /// The faults. By default they begin in order, and end after the last entry of `meanwhile`. Without that key,
    /// they end once the deployment has settled.
    pub faults: Vec<Located<TimedFault>>,
    /// What is done and checked while the faults are in effect, in order.
    #[serde(default)]
    pub meanwhile: Vec<Located<Action>>,
    /// Further checks, in addition to the checks of data, availability and recovery that every step has.
    #[serde(default, deserialize_with = "super::check::list")]
    pub checks: Vec<Located<NamedCheck>>,
    /// Limits for Services from the first fault until pods and clients have recovered.
    #[serde(default)]
    pub services: Vec<Limits>,
    /// The time for the steady state to return after healing. Defaults to `steadyState.within`.
    #[serde(default)]
    pub recovers_within: Option<HumanDuration>,
    /// The step is taken up to this many times, if one of its checks asks for a further attempt. Defaults to 1.
    #[serde(default)]
    pub attempts: Option<NonZeroU8>,
    /// The step runs only if the run selects its scenarios explicitly, or if a contract has the experiment's promise.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub optional: bool,
}

impl Step {
    pub fn new(faults: impl IntoIterator<Item = impl Into<TimedFault>>) -> Self {
        let faults = faults.into_iter().map(|fault| Located::nowhere(fault.into())).collect();
        Self { faults, ..Self::default() }
    }

    /// The step's only action, if the step has no fault.
    pub fn action(&self) -> Option<&Located<Action>> {
        self.meanwhile.first().filter(|_| self.faults.is_empty())
    }

    /// A step without faults as it is written, given how its action is.
    pub(super) fn with_checks(&self, action: Value) -> Value {
        if self.checks.is_empty() {
            return action;
        }
        let mut step = if let Value::String(word) = action { json!({word: null}) } else { action };
        step["checks"] = json!(self.checks);
        step
    }

    /// Whether this fault lasts until the deployment has settled after it.
    pub fn settles(&self, timed: &TimedFault) -> bool {
        if timed.has_own_end() {
            return timed.timing.until == Some(Condition::Settled);
        }
        let is_awaited = self.meanwhile.iter().any(|action| matches!(action.value, Action::AwaitSettled));
        timed.fault.lasts() && (self.meanwhile.is_empty() || is_awaited)
    }

    /// The calls that the step's faults disturb.
    pub fn calls(&self) -> impl Iterator<Item = &Calls> {
        self.faults.iter().filter_map(|timed| if let Fault::Calls(calls) = &timed.fault { Some(calls) } else { None })
    }

    /// The index of the fault with this id.
    pub fn position(&self, id: &str) -> Option<usize> {
        self.faults.iter().position(|timed| timed.timing.id.as_deref() == Some(id))
    }
}

/// A step without faults is written as its one action.
impl Serialize for Step {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.action() {
            Some(action) => self.with_checks(json!(action)).serialize(serializer),
            None => Self::serialize(self, serializer),
        }
    }
}

/// A step is either a mapping with `faults` or a single action, and its first key shows which. This is implemented by
/// hand, because serde's `untagged` would lose the positions and the reasons of errors.
impl<'de> Deserialize<'de> for Step {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let Located { value, line, column } = Located::<WrittenStep>::deserialize(deserializer)?;
        Ok(match value {
            WrittenStep::Faults(step) => step,
            WrittenStep::Action(value, checks) => {
                Self { meanwhile: vec![Located { value: *value, line, column }], checks, ..Self::default() }
            }
        })
    }
}

enum WrittenStep {
    Faults(Step),
    Action(Box<Action>, Vec<Located<NamedCheck>>),
}

impl<'de> Deserialize<'de> for WrittenStep {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        deserializer.deserialize_any(StepVisitor)
    }
}

struct StepVisitor;

impl<'de> Visitor<'de> for StepVisitor {
    type Value = WrittenStep;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a step, such as `faults: [{kill: web}]` or `scale: {workload: web, replicas: 3}`")
    }

    fn visit_str<E: Error>(self, word: &str) -> Result<WrittenStep, E> {
        Deserialize::deserialize(word.into_deserializer()).map(|action| WrittenStep::Action(action, vec![]))
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<WrittenStep, A::Error> {
        static FIRST_KEYS: LazyLock<Vec<&str>> = LazyLock::new(|| [field_names::<Action>(), &STEP_KEYS].concat());
        let mut key: String = map.next_key()?.ok_or_else(|| Error::custom("this step is empty"))?;
        let mut checks = Vec::new();
        if key == "checks" {
            checks = map.next_value::<List>()?.0;
            key = map.next_key()?.ok_or_else(|| Error::custom("a step needs `faults` or an action, such as `wait`"))?;
        }
        if !FIRST_KEYS.contains(&key.as_str()) {
            return Err(Error::unknown_field(&key, &FIRST_KEYS));
        }
        let whole = MapAccessDeserializer::new(Resumed { key: Some(key.clone()), map: &mut map });
        if STEP_KEYS.contains(&key.as_str()) {
            let mut step = Step::deserialize(whole)?;
            step.checks.extend(checks);
            return if step.faults.is_empty() {
                Err(Error::custom("`faults` is empty"))
            } else {
                Ok(WrittenStep::Faults(step))
            };
        }
        let action = Deserialize::deserialize(whole)?;
        while let Some(other) = map.next_key::<String>()? {
            let problem = match other.as_str() {
                "checks" => {
                    checks.extend(map.next_value::<List>()?.0);
                    continue;
                }
                _ if STEP_KEYS.contains(&other.as_str()) => "is only for a step with `faults`".to_owned(),
                _ => format!("belongs under `{key}`, or in a step of its own"),
            };
            return Err(Error::custom(format!("`{other}` {problem}")));
        }
        Ok(WrittenStep::Action(action, checks))
    }
}

/// The schema of an entry of `steps`.
pub(super) fn schema(generator: &mut SchemaGenerator) -> Schema {
    let action_with_checks = json_schema!({"type": "object", "required": ["checks"], "not": {"required": ["faults"]}});
    let forms = [generator.subschema_for::<Step>(), generator.subschema_for::<Action>(), action_with_checks];
    json_schema!({"type": "array", "items": {"anyOf": forms}})
}

/// What clients of a Service may notice.
#[derive(Debug, Clone, Serialize, Deserialize, JsonSchema)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
#[schemars(rename = "ExperimentLimits")]
pub struct Limits {
    /// The name of a Service, or of an entry of `endpoints`.
    pub name: Located<String>,
    /// The share of requests that may fail.
    #[serde(default)]
    pub errors_at_most: Option<Percent>,
    /// The longest time without an answer.
    #[serde(default)]
    pub unavailable_at_most: Option<HumanDuration>,
}
