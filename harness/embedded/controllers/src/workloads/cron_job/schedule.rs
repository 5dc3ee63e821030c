//! When a CronJob fires.
//!
//! A schedule matches every instant whose wall-clock time fits, as in `robfig/cron`, which Kubernetes uses: a time that
//! daylight saving skips does not fire that day, and a time that it repeats fires twice. `croner` fires once in both
//! cases, so it is given one fixed offset at a time.

use chrono::{DateTime, FixedOffset, SecondsFormat, TimeDelta, Utc};
use croner::Cron;
use croner::parser::{CronParser, Seconds, Year};
use embedded_apimachinery::object::str_at;
use embedded_apimachinery::{time_zone, timestamp};
use jiff::tz::TimeZone;
use jiff::{SignedDuration, Timestamp, Zoned};
use serde_json::Value;

const SECOND: SignedDuration = SignedDuration::from_secs(1);

/// How many changes of the offset a search passes: twenty years of daylight saving.
const MOST_TRANSITIONS: usize = 40;

pub struct Schedule {
    rule: Rule,
    zone: TimeZone,
}

enum Rule {
    Cron(Box<Cron>),
    /// `@every 5m`: counted from the last time.
    Every(TimeDelta),
}

/// Why a schedule is invalid.
#[derive(Debug, PartialEq)]
pub enum Problem {
    UnknownTimeZone(String),
    Unparseable(String),
}

/// The most recent scheduled time, and how many have passed.
#[derive(Debug, PartialEq)]
pub struct Due {
    pub at: DateTime<Utc>,
    pub missed: i64,
}

impl Schedule {
    /// Parses `spec.schedule` and `spec.timeZone`, which defaults to UTC.
    pub fn of(cron_job: &Value) -> Result<Self, Problem> {
        let zone = match str_at(cron_job, "/spec/timeZone") {
            "" => TimeZone::UTC,
            name => time_zone::named(name).ok_or_else(|| Problem::UnknownTimeZone(name.to_owned()))?,
        };
        let text = str_at(cron_job, "/spec/schedule").trim();
        let rule = match text.strip_prefix("@every ") {
            Some(duration) => {
                let every = parse_duration(duration).filter(|every| *every >= TimeDelta::seconds(1));
                Rule::Every(every.ok_or_else(|| Problem::Unparseable(format!("failed to parse duration {text}")))?)
            }
            None => Rule::Cron(Box::new(parse_cron(text)?)),
        };
        Ok(Self { rule, zone })
    }

    /// The first scheduled time after `after`.
    pub fn next(&self, after: DateTime<Utc>) -> Option<DateTime<Utc>> {
        match &self.rule {
            Rule::Cron(cron) => utc(self.first_match(cron, instant(after)?.checked_add(SECOND).ok()?)?),
            Rule::Every(every) => after.checked_add_signed(*every),
        }
    }

    /// The most recent scheduled time after `since` that is not after `now`.
    pub fn due(&self, since: DateTime<Utc>, now: DateTime<Utc>) -> Option<Due> {
        let first = self.next(since).filter(|first| *first <= now)?;
        let gap = (self.next(first)? - first).num_seconds().max(1);
        let missed = (now - first).num_seconds() / gap + 1;
        let at = match &self.rule {
            Rule::Cron(cron) => utc(self.last_match(cron, instant(now)?)?)?.max(first),
            Rule::Every(_) => timestamp::later(first, gap * (missed - 1)),
        };
        Some(Due { at, missed })
    }

    /// Formats a time for the annotation of Jobs, in the schedule's time zone.
    pub fn local(&self, time: DateTime<Utc>) -> String {
        let offset = instant(time).and_then(|time| FixedOffset::east_opt(self.zone.to_offset(time).seconds()));
        let local = offset.map_or(time.fixed_offset(), |offset| time.with_timezone(&offset));
        local.to_rfc3339_opts(SecondsFormat::Secs, true)
    }

    /// The first match at or after `from`.
    fn first_match(&self, cron: &Cron, mut from: Timestamp) -> Option<Timestamp> {
        for _ in 0..MOST_TRANSITIONS {
            let found = cron.find_next_occurrence(&self.at_fixed_offset(from), true).ok()?.timestamp();
            match self.zone.following(from).next().map(|transition| transition.timestamp()) {
                Some(transition) if transition <= found => from = transition,
                _ => return Some(found),
            }
        }
        None
    }

    /// The last match at or before `until`.
    fn last_match(&self, cron: &Cron, mut until: Timestamp) -> Option<Timestamp> {
        for _ in 0..MOST_TRANSITIONS {
            let found = cron.find_previous_occurrence(&self.at_fixed_offset(until), true).ok()?.timestamp();
            let mut transitions = self.zone.preceding(until.checked_add(SECOND).ok()?);
            match transitions.next().map(|transition| transition.timestamp()) {
                Some(transition) if found < transition => until = transition.checked_sub(SECOND).ok()?,
                _ => return Some(found),
            }
        }
        None
    }

    /// A time in a zone that always has the offset that the schedule's zone has at that time.
    fn at_fixed_offset(&self, time: Timestamp) -> Zoned {
        time.to_zoned(TimeZone::fixed(self.zone.to_offset(time)))
    }
}

/// A time in whole seconds. `None` after the year 9999.
fn instant(time: DateTime<Utc>) -> Option<Timestamp> {
    Timestamp::from_second(time.timestamp()).ok()
}

fn utc(time: Timestamp) -> Option<DateTime<Utc>> {
    DateTime::from_timestamp(time.as_second(), 0)
}

fn parse_cron(text: &str) -> Result<Cron, Problem> {
    let parser = CronParser::builder().seconds(Seconds::Disallowed).year(Year::Disallowed).sloppy_ranges(true).build();
    parser.parse(text).map_err(|error| Problem::Unparseable(error.to_string()))
}

/// Durations as Go writes them: `1h30m`, `90s`.
fn parse_duration(text: &str) -> Option<TimeDelta> {
    let mut total = TimeDelta::zero();
    let mut rest = text.trim();
    while !rest.is_empty() {
        let digits = rest.find(|c: char| !c.is_ascii_digit())?;
        let number: i64 = rest[..digits].parse().ok()?;
        let unit = &rest[digits..];
        let end = unit.find(|c: char| c.is_ascii_digit()).unwrap_or(unit.len());
        let part = match &unit[..end] {
            "h" => TimeDelta::try_hours(number)?,
            "m" => TimeDelta::try_minutes(number)?,
            "s" => TimeDelta::try_seconds(number)?,
            _ => return None,
        };
        total = total.checked_add(&part)?;
        rest = &unit[end..];
    }
    Some(total)
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn at(text: &str) -> DateTime<Utc> {
        timestamp::parse(text).unwrap()
    }

    fn schedule(text: &str, zone: &str) -> Schedule {
        Schedule::of(&json!({"spec": {"schedule": text, "timeZone": zone}})).unwrap_or_else(|p| panic!("{text}: {p:?}"))
    }

    #[test]
    fn the_next_moment_follows_the_rule_in_its_time_zone() {
        for (text, zone, after, expected) in [
            ("* * * * *", "", "2030-01-01T00:00:30Z", "2030-01-01T00:01:00Z"),
            ("* * * * *", "", "2030-01-01T00:01:00Z", "2030-01-01T00:02:00Z"),
            ("0 3 * * *", "", "2030-01-01T03:00:00Z", "2030-01-02T03:00:00Z"),
            ("0 3 * * *", "Europe/Berlin", "2030-01-01T00:00:00Z", "2030-01-01T02:00:00Z"),
            ("0 3 * * *", "Europe/Berlin", "2030-07-01T00:00:00Z", "2030-07-01T01:00:00Z"),
            ("@hourly", "", "2030-01-01T00:00:30Z", "2030-01-01T01:00:00Z"),
            ("@every 1h30m", "", "2030-01-01T00:00:30Z", "2030-01-01T01:30:30Z"),
            ("0 0 1 * MON", "", "2030-01-01T00:00:00Z", "2030-01-07T00:00:00Z"),
            ("5/20 * * * *", "", "2030-01-01T00:06:00Z", "2030-01-01T00:25:00Z"),
        ] {
            assert_eq!(schedule(text, zone).next(at(after)), Some(at(expected)), "{text} {zone} after {after}");
        }
    }

    #[test]
    fn of_several_missed_moments_the_newest_is_due() {
        for (text, since, now, expected) in [
            ("* * * * *", "2030-01-01T00:00:30Z", "2030-01-01T00:00:59Z", None),
            ("* * * * *", "2030-01-01T00:00:30Z", "2030-01-01T00:01:00Z", Some(("2030-01-01T00:01:00Z", 1))),
            ("* * * * *", "2030-01-01T00:00:30Z", "2030-01-01T00:05:10Z", Some(("2030-01-01T00:05:00Z", 5))),
            ("0 3 * * *", "2030-01-01T00:00:00Z", "2030-01-03T04:00:00Z", Some(("2030-01-03T03:00:00Z", 3))),
            ("@every 10s", "2030-01-01T00:00:00Z", "2030-01-01T00:00:35Z", Some(("2030-01-01T00:00:30Z", 3))),
        ] {
            let expected = expected.map(|(time, missed)| Due { at: at(time), missed });
            assert_eq!(schedule(text, "").due(at(since), at(now)), expected, "{text} at {now}");
        }
    }

    /// In Berlin, 02:00 to 03:00 is skipped on 31 March 2030 and repeated on 27 October, both at 01:00 UTC.
    #[test]
    fn a_skipped_time_does_not_fire_and_a_repeated_time_fires_twice() {
        for (text, times) in [
            ("30 2 * * *", &["2030-03-30T01:30:00Z", "2030-04-01T00:30:00Z"][..]),
            ("30 2 * * *", &["2030-10-27T00:30:00Z", "2030-10-27T01:30:00Z", "2030-10-28T01:30:00Z"]),
            ("0 3 * * *", &["2030-03-30T02:00:00Z", "2030-03-31T01:00:00Z", "2030-04-01T01:00:00Z"]),
            ("0 * * * *", &["2030-10-27T00:00:00Z", "2030-10-27T01:00:00Z", "2030-10-27T02:00:00Z"]),
            ("0 0 29 2 *", &["2028-02-28T23:00:00Z", "2032-02-28T23:00:00Z"]),
        ] {
            let schedule = schedule(text, "Europe/Berlin");
            let long_before = at(times[0]) - TimeDelta::days(2);
            for pair in times.windows(2) {
                let (earlier, later) = (at(pair[0]), at(pair[1]));
                assert_eq!(schedule.next(earlier), Some(later), "{text} after {earlier}");
                for (now, expected) in [(later - TimeDelta::seconds(1), earlier), (later, later)] {
                    assert_eq!(schedule.due(long_before, now).map(|due| due.at), Some(expected), "{text} at {now}");
                }
            }
        }
    }

    #[test]
    fn local_times_have_the_offset_of_their_season() {
        for (zone, time, expected) in [
            ("", "2030-01-01T02:00:00Z", "2030-01-01T02:00:00Z"),
            ("Europe/Berlin", "2030-01-01T02:00:00Z", "2030-01-01T03:00:00+01:00"),
            ("Europe/Berlin", "2030-07-01T01:00:00Z", "2030-07-01T03:00:00+02:00"),
        ] {
            assert_eq!(schedule("0 3 * * *", zone).local(at(time)), expected);
        }
    }

    #[test]
    fn invalid_time_zones_and_schedules_are_distinct_errors() {
        let problem =
            |text: &str, zone: &str| Schedule::of(&json!({"spec": {"schedule": text, "timeZone": zone}})).err();
        assert_eq!(problem("* * * * *", "Mars/Base"), Some(Problem::UnknownTimeZone("Mars/Base".into())));
        assert!(matches!(problem("61 * * * *", ""), Some(Problem::Unparseable(_))));
        assert!(matches!(problem("@every never", ""), Some(Problem::Unparseable(_))));
        assert!(matches!(problem("@every 9999999999999h", ""), Some(Problem::Unparseable(_))));
    }
}
