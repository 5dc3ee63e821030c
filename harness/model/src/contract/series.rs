//! Example time series under which an alert must fire or stay silent.

use gauntlet_findings::Error;
use serde::Deserialize;

/// A series and its values, such as `redis_up{job="redis"} 0`.
///
/// ```
/// use gauntlet_model::contract::series::{Course, Series};
///
/// let series = Series::try_from("errors_total{job=\"shop\"} 0+10".to_owned()).unwrap();
/// assert_eq!(series.name, "errors_total{job=\"shop\"}");
/// assert_eq!(series.course, Course::Values { first: 0.0, each_minute: 10.0 });
/// ```
#[derive(Debug, Clone, PartialEq, Deserialize)]
#[serde(try_from = "String")]
pub struct Series {
    /// The metric with its labels, as Prometheus writes them.
    pub name: String,
    pub course: Course,
}

/// How the values of a series change over time.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Course {
    /// `_`: the series has no samples.
    Absent,
    /// `5` stays the same; `0+10` rises by 10 each minute.
    Values { first: f64, each_minute: f64 },
}

impl Course {
    /// Always the same value.
    pub const fn constant(value: f64) -> Self {
        Self::Values { first: value, each_minute: 0.0 }
    }

    fn parse(text: &str) -> Option<Self> {
        let number = |text: &str| text.parse().ok().filter(|number: &f64| number.is_finite());
        if text == "_" {
            return Some(Self::Absent);
        }
        if let Some(value) = number(text) {
            return Some(Self::constant(value));
        }
        // Skip the first character, which may be the sign of the first value.
        let (at, _) = text.char_indices().skip(1).find(|(_, c)| ['+', '-'].contains(c))?;
        let (first, each_minute) = text.split_at(at);
        Some(Self::Values { first: number(first)?, each_minute: number(each_minute)? })
    }
}

impl TryFrom<String> for Series {
    type Error = Error;

    fn try_from(text: String) -> Result<Self, Error> {
        let parsed = text.trim().rsplit_once(char::is_whitespace).and_then(|(name, values)| {
            let name = name.trim_end();
            let has_valid_name = !name.is_empty() && name.contains('{') == name.ends_with('}');
            Some(Self { name: name.to_owned(), course: Course::parse(values)? }).filter(|_| has_valid_name)
        });
        parsed.ok_or_else(|| {
            Error::input(format!(
                "`{text}` is not a series with its values; write `redis_up{{job=\"redis\"}} 0`, \
                 `errors_total 0+10` for one that rises by 10 each minute, or `up _` for one that is absent"
            ))
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_series_is_constant_or_changes_each_minute_or_is_absent() {
        for (text, name, course) in [
            ("up 0", "up", Course::constant(0.0)),
            ("up{job=\"a b\"} -1.5", "up{job=\"a b\"}", Course::constant(-1.5)),
            ("free 1e3", "free", Course::constant(1000.0)),
            ("free -5-2", "free", Course::Values { first: -5.0, each_minute: -2.0 }),
            ("up _", "up", Course::Absent),
        ] {
            assert_eq!(Series::try_from(text.to_owned()), Ok(Series { name: name.to_owned(), course }), "{text}");
        }
    }
}
