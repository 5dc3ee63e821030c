//! Findings: everything that a run reports about a deployment. An observation of a check, the proof of a fault, a lint
//! finding, a remark and the reason for a skip all have the same form: a code, values and a message.
//!
//! Each kind of finding is declared with [`findings!`](crate::findings) next to the module that produces it. To inspect
//! a finding, compare its `code` and read its `values`; never parse its message. This file declares only the findings
//! that many checks share.

use crate::duration::micros;
use crate::words::{self, seconds};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::collections::BTreeMap;
use std::fmt;
use std::time::Duration;

/// One observation that a run reports, as a code, values and a message.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, schemars::JsonSchema)]
pub struct Finding {
    /// The kind of finding, such as `timed-out`. A code must not change once runs have been recorded with it.
    pub code: String,
    /// What was observed. Names that end in `_us` are times in microseconds; absent values are left out.
    pub values: BTreeMap<String, Value>,
    /// The values as a sentence, in lower case and without a full stop. Further lines have details and hints.
    pub message: String,
    /// A one-sentence summary for a check that fails with this finding. It may use the placeholders of the check's
    /// kind, such as `{subject}`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub summary: Option<String>,
}

/// A kind of finding, as [`findings!`](crate::findings) declares it.
pub trait Kind {
    const CODE: &'static str;
}

impl Finding {
    /// Creates a finding. Used by the [`findings!`](crate::findings) macro.
    #[doc(hidden)]
    pub fn new(code: &str, values: Vec<(&str, Value)>, message: String) -> Self {
        let values = values.into_iter().filter(|(_, value)| !value.is_null());
        let values = values.map(|(name, value)| (name.to_owned(), value)).collect();
        Self { code: code.to_owned(), values, message, summary: None }
    }

    /// A finding that quotes an error message, or the response of an API, a store or a program.
    pub fn quote(text: impl Into<String>) -> Self {
        Quoted { text: text.into() }.into()
    }

    /// A finding that a condition was met after this time.
    pub fn took(time: Duration, limit: Option<Duration>) -> Self {
        Took { us: micros(time), limit_us: limit.map(micros) }.into()
    }

    pub fn is<K: Kind>(&self) -> bool {
        self.code == K::CODE
    }

    /// The values, if the finding is of this kind.
    pub fn read<K: Kind + DeserializeOwned>(&self) -> Option<K> {
        self.is::<K>().then(|| serde_json::from_value(value(&self.values)).ok()).flatten()
    }

    /// Sets [`Self::summary`].
    #[must_use]
    pub fn summarized(self, summary: impl Into<String>) -> Self {
        Self { summary: Some(summary.into()), ..self }
    }

    /// Attaches an example, if one is given, such as one of the lost records. The example is stored as the value
    /// `example`, and appended to the message as a new line.
    #[must_use]
    pub fn example(mut self, example: Option<String>) -> Self {
        if let Some(example) = example {
            self.message = format!("{}\n    for example: {example}", self.message);
            self.values.insert("example".to_owned(), example.into());
        }
        self
    }

    /// Adds a line of advice to the message.
    #[must_use]
    pub fn hint(self, advice: &str) -> Self {
        Self { message: format!("{}\nhint: {advice}", self.message), ..self }
    }
}

impl fmt::Display for Finding {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

/// Serializes a value for the [`findings!`](crate::findings) macro. If JSON cannot represent the value, the error
/// message is recorded instead.
#[doc(hidden)]
pub fn value(value: &impl Serialize) -> Value {
    serde_json::to_value(value).unwrap_or_else(|error| error.to_string().into())
}

/// Declares kinds of findings: each has a struct with its values, a code, and an expression that builds the message.
/// The expression sees the values by reference. A second `=>` gives the [summary](Finding::summary). Derive
/// `Deserialize` to [read](Finding::read) the values back.
///
/// ```
/// use gauntlet_findings::{Finding, findings};
///
/// findings! {
///     TooFewPods { ready: u32, promised: u32 } = "too-few-pods"
///         => format!("{ready} pods are ready, promised {promised}");
/// }
///
/// let finding = Finding::from(TooFewPods { ready: 1, promised: 2 });
/// assert!(finding.is::<TooFewPods>() && finding.values["ready"] == 1);
/// assert_eq!(finding.message, "1 pods are ready, promised 2");
/// ```
#[macro_export]
macro_rules! findings {
    ($(
        $(#[$meta:meta])* $vis:vis $name:ident $({ $($fields:tt)* })? = $code:literal
            => $message:expr $(=> $summary:expr)?;
    )*) => {$(
        $crate::findings!(@struct $(#[$meta])* $vis $name $({ $($fields)* })?);
        $crate::findings!(@impl $name { $($($fields)*)? } $code, $message $(, $summary)?);
    )*};
    (@struct $(#[$meta:meta])* $vis:vis $name:ident) => {
        $(#[$meta])* $vis struct $name;
    };
    (@struct $(#[$meta:meta])* $vis:vis $name:ident { $($(#[$doc:meta])* $field:ident: $type:ty),* $(,)? }) => {
        $(#[$meta])* $vis struct $name { $($(#[$doc])* $vis $field: $type),* }
    };
    (
        @impl $name:ident { $($(#[$doc:meta])* $field:ident: $type:ty),* $(,)? }
        $code:literal, $message:expr $(, $summary:expr)?
    ) => {
        impl $crate::finding::Kind for $name {
            const CODE: &'static str = $code;
        }

        impl From<$name> for $crate::finding::Finding {
            fn from(finding: $name) -> Self {
                let $name { $($field),* } = &finding;
                let values = vec![$((stringify!($field), $crate::finding::value($field))),*];
                Self::new($code, values, $message.into())$(.summarized($summary))?
            }
        }
    };
}

findings! {
    pub AsExpected = "as-expected" => "as expected";
    pub Quoted { text: String } = "quoted" => text;
    pub Took { us: u64, limit_us: Option<u64> } = "took"
        => format!("after {}{}", seconds(*us), words::allowed(*limit_us));
    /// A condition was not met in time. On an overloaded machine, such a result may be inconclusive.
    #[derive(Deserialize)]
    pub TimedOut {
        after_us: u64,
        /// The time limit. Set only if the wait lasted longer than the limit.
        limit_us: Option<u64>,
        last_seen: Option<String>,
    } = "timed-out" => {
        let last_seen = last_seen.as_ref().map_or(String::new(), |seen| format!("; last seen: {seen}"));
        format!("timed out after {}{}{last_seen}", seconds(*after_us), words::allowed(*limit_us))
    };
    pub OtherValue { expected: String, found: String } = "other-value" => format!("{found}, promised {expected}");
    /// A request got no response. `message` is the client's error.
    pub RequestFailed { url: String, message: String } = "request-failed" => format!("{url}: {message}");
    pub NoReadyPod = "no-ready-pod" => "none of its pods is ready";
    pub OneReadyPod = "one-ready-pod" => "its Service has only one ready pod, which serves every client";
    /// A limit was exceeded, and the machine's speed may be the cause.
    #[derive(Deserialize)]
    pub ExternalCause { cause: Finding, seen: Finding } = "external-cause" => {
        let (first, examples) = seen.message.split_at(seen.message.find('\n').unwrap_or(seen.message.len()));
        format!("{cause}: {first}; {RELIEF}{examples}")
    };
}

/// Advice for an overloaded machine.
pub const RELIEF: &str =
    "reduce its load, e.g. with fewer clusters at a time (`run --parallel`), or give it more processors";

/// `name: message; message` for each entry, one per line.
pub fn by_name(findings: &BTreeMap<String, Vec<Finding>>) -> String {
    let messages = |all: &[Finding]| all.iter().map(Finding::to_string).collect::<Vec<String>>().join("; ");
    words::lines(&findings.iter().map(|(name, all)| (name.clone(), messages(all))).collect())
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn timed_out() -> Finding {
        TimedOut { after_us: 2_000_000, limit_us: None, last_seen: Some("1 of 2 ready".into()) }.into()
    }

    #[test]
    fn a_finding_is_recorded_as_its_code_its_values_and_its_message() {
        let values = json!({"after_us": 2_000_000, "last_seen": "1 of 2 ready"});
        let message = "timed out after 2 s; last seen: 1 of 2 ready";
        assert_eq!(json!(timed_out()), json!({"code": "timed-out", "values": values, "message": message}));
    }

    #[test]
    fn values_are_read_back_only_as_their_own_kind() {
        let read = timed_out().read::<TimedOut>().unwrap();
        assert_eq!((read.after_us, read.limit_us), (2_000_000, None));
        assert!(Finding { code: "other".into(), ..timed_out() }.read::<TimedOut>().is_none());
    }
}
