//! Human-readable durations: `500ms`, `15s`, `2m`, `1m30s`, `1.5h`.

use schemars::{JsonSchema, Schema, SchemaGenerator, json_schema};
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use std::borrow::Cow;
use std::fmt;
use std::time::Duration;

/// A duration in whole microseconds, as findings, proofs and histories store it. Saturates at `u64::MAX`.
pub fn micros(time: Duration) -> u64 {
    u64::try_from(time.as_micros()).unwrap_or(u64::MAX)
}

/// A duration that is always written with its unit.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default)]
pub struct HumanDuration(pub Duration);

impl HumanDuration {
    pub const fn from_secs(secs: u64) -> Self {
        Self(Duration::from_secs(secs))
    }

    /// Reads a duration; units are ms, s, m and h, and every number has one. A fraction of a millisecond is rounded
    /// up.
    ///
    /// ```
    /// use gauntlet_findings::duration::HumanDuration;
    ///
    /// assert_eq!(HumanDuration::parse("1m30s"), Some(HumanDuration::from_secs(90)));
    /// assert_eq!(HumanDuration::parse("90"), None);
    /// ```
    pub fn parse(text: &str) -> Option<Self> {
        let mut rest = text;
        let mut total = Duration::ZERO;
        while !rest.is_empty() {
            let digits = rest.len() - rest.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.').len();
            let (number, after) = rest.split_at(digits);
            let unit = after.len() - after.trim_start_matches(|c: char| c.is_ascii_alphabetic()).len();
            total = total.checked_add(Duration::from_millis(times(number, millis(&after[..unit])?)?))?;
            rest = &after[unit..];
        }
        (!text.is_empty() && total <= MAX_DURATION).then_some(Self(total))
    }

    /// Formats for use in sentences: `12 s`, `0.4 s`. A non-zero duration is never rounded down to zero.
    pub fn in_words(self) -> String {
        let tenths = (self.0.as_millis() + 50) / 100;
        match (tenths / 10, tenths % 10) {
            (0, 0) if !self.0.is_zero() => "0.1 s".to_owned(),
            (seconds, 0) => format!("{seconds} s"),
            (seconds, tenths) => format!("{seconds}.{tenths} s"),
        }
    }
}

/// A hundred years. Longer durations are refused, so that sums, multiples and deadlines cannot overflow.
const MAX_DURATION: Duration = Duration::from_secs(100 * 365 * 24 * 3600);

/// Multiplies a decimal number, such as `1.5`, and rounds up.
fn times(number: &str, factor: u64) -> Option<u64> {
    let (whole, fraction) = number.split_once('.').unwrap_or((number, ""));
    let digits: u128 = format!("{whole}{fraction}").parse().ok()?;
    let scale = 10_u128.checked_pow(u32::try_from(fraction.len()).ok()?)?;
    u64::try_from(digits.checked_mul(factor.into())?.div_ceil(scale)).ok()
}

fn millis(unit: &str) -> Option<u64> {
    match unit {
        "ms" => Some(1),
        "s" => Some(1_000),
        "m" => Some(60_000),
        "h" => Some(3_600_000),
        _ => None,
    }
}

impl fmt::Display for HumanDuration {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ms = self.0.as_millis();
        match ms {
            _ if ms < 1_000 => write!(f, "{ms}ms"),
            _ if ms < 60_000 && !ms.is_multiple_of(1_000) => write!(f, "{}.{}s", ms / 1_000, ms % 1_000 / 100),
            _ if ms < 60_000 => write!(f, "{}s", ms / 1_000),
            _ if ms % 60_000 < 1_000 => write!(f, "{}m", ms / 60_000),
            _ => write!(f, "{}m{}s", ms / 60_000, ms % 60_000 / 1_000),
        }
    }
}

impl Serialize for HumanDuration {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.serialize_str(&format!("{}ms", self.0.as_millis()))
    }
}

impl<'de> Deserialize<'de> for HumanDuration {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        Self::parse(&text).ok_or_else(|| {
            serde::de::Error::custom(format!(
                "`{text}` is not a duration; write a number with its unit, such as 500ms, 15s, 1m30s or 1h"
            ))
        })
    }
}

impl JsonSchema for HumanDuration {
    fn inline_schema() -> bool {
        true
    }

    fn schema_name() -> Cow<'static, str> {
        "duration".into()
    }

    fn json_schema(_: &mut SchemaGenerator) -> Schema {
        json_schema!({"title": "duration", "type": "string", "pattern": "^(([0-9]+[.]?[0-9]*|[.][0-9]+)(ms|s|m|h))+$"})
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn sentences_have_seconds_with_a_space() {
        for (ms, expected) in
            [(0, "0 s"), (1, "0.1 s"), (400, "0.4 s"), (12_000, "12 s"), (12_340, "12.3 s"), (120_000, "120 s")]
        {
            assert_eq!(HumanDuration(Duration::from_millis(ms)).in_words(), expected);
        }
    }

    #[test]
    fn units_add_up() {
        assert_eq!(HumanDuration::parse("1m30s"), Some(HumanDuration::from_secs(90)));
        assert_eq!(HumanDuration::parse("500ms"), Some(HumanDuration(Duration::from_millis(500))));
        assert_eq!(HumanDuration::parse("1h"), Some(HumanDuration::from_secs(3600)));
    }

    #[test]
    fn a_number_may_have_a_fraction() {
        for (text, ms) in [("2.5m", 150_000), (".25s", 250), ("0.1h1.5s", 361_500), ("1.0s", 1_000), ("0.1ms", 1)] {
            assert_eq!(HumanDuration::parse(text), Some(HumanDuration(Duration::from_millis(ms))), "{text}");
        }
    }

    #[test]
    fn a_number_without_a_unit_is_refused() {
        for text in ["15", "", "s", "1x", "-1s", "1m30", ".s", "1.2.3s", "1,5m", "99999999999999999999s"] {
            assert_eq!(HumanDuration::parse(text), None, "{text:?}");
        }
    }

    #[test]
    fn display_is_compact() {
        for (ms, text) in [(250, "250ms"), (1_500, "1.5s"), (15_000, "15s"), (120_000, "2m"), (90_000, "1m30s")] {
            assert_eq!(HumanDuration(Duration::from_millis(ms)).to_string(), text);
        }
    }

    #[test]
    fn a_duration_that_would_overflow_a_deadline_is_refused() {
        assert_eq!(HumanDuration::parse("18446744073709551615ms"), None);
        assert!(HumanDuration::parse("87600h").is_some());
    }
}
