//! Parses durations and sizes in the formats of `nats` options.

use std::time::Duration;

/// Parses a duration such as `500ms`, `1h30m` or `7d`. A bare number means seconds.
pub(super) fn duration(text: &str) -> Result<Duration, String> {
    const DAY: f64 = 86_400.0;
    let invalid = || format!("{text:?} is not a duration such as 5s, 1h30m or 7d");
    let mut rest = text;
    let mut seconds = 0.0;
    loop {
        let (number, after) = rest.split_at(rest.find(char::is_alphabetic).unwrap_or(rest.len()));
        let (unit, after) = after.split_at(after.find(|c: char| !c.is_alphabetic()).unwrap_or(after.len()));
        let unit = match unit {
            "ms" => 0.001,
            "s" | "" => 1.0,
            "m" => 60.0,
            "h" => 3600.0,
            "d" => DAY,
            "w" => 7.0 * DAY,
            "M" => 30.0 * DAY,
            "y" => 365.0 * DAY,
            _ => return Err(invalid()),
        };
        seconds += number.parse::<f64>().map_err(|_| invalid())? * unit;
        rest = after;
        if rest.is_empty() {
            return Duration::try_from_secs_f64(seconds).map_err(|_| invalid());
        }
    }
}

/// Parses a duration into nanoseconds for JetStream. `-1` becomes 0, which means no limit.
pub(super) fn nanoseconds(text: &str) -> Result<u64, String> {
    let duration = if text.trim_end_matches('s') == "-1" { Duration::ZERO } else { duration(text)? };
    u64::try_from(duration.as_nanos()).map_err(|_| format!("{text:?} is too long"))
}

/// Parses a size such as `512`, `10MB` or `1GiB`, in powers of 1024. `-1` means no limit.
pub(super) fn bytes(text: &str) -> Result<i64, String> {
    let (number, unit) = text.split_at(text.find(char::is_alphabetic).unwrap_or(text.len()));
    let unit = unit.to_lowercase();
    let power =
        ["", "k", "m", "g", "t"].iter().zip(0..).find(|(prefix, _)| **prefix == unit.trim_end_matches(['b', 'i']));
    let size =
        number.parse::<i64>().ok().zip(power).and_then(|(number, (_, power))| number.checked_mul(1024_i64.pow(power)));
    size.ok_or_else(|| format!("{text:?} is not a size such as 512, 10MB or 1GiB"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_have_the_units_of_nats() {
        for (text, ms) in [("5s", 5000), ("0.5", 500), ("250ms", 250), ("1h30m", 5_400_000), ("1d", 86_400_000)] {
            assert_eq!(duration(text), Ok(Duration::from_millis(ms)), "{text}");
        }
        assert!(["soon", "-1", "", "1x"].iter().all(|text| duration(text).is_err()));
        assert_eq!((nanoseconds("-1"), nanoseconds("2s")), (Ok(0), Ok(2_000_000_000)));
    }

    #[test]
    fn sizes_are_powers_of_1024() {
        assert_eq!(["512", "-1", "10MB", "1GiB"].map(bytes), [Ok(512), Ok(-1), Ok(10 << 20), Ok(1 << 30)]);
        assert!(["MB", "1PB", "9999999999TB"].iter().all(|text| bytes(text).is_err()));
    }
}
