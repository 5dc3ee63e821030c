//! Dates in the names of backups. Pure.
//!
//! A schedule may run a Job once a day, but Gauntlet runs it three times in a minute. A Job that names its files after
//! the date would then find that today's files already exist, which never happens in production. So Gauntlet renames
//! the files to an earlier date before it starts the next Job.

use k8s_openapi::jiff::civil::Date;
use std::collections::BTreeMap;

const FORMATS: [&str; 7] = ["%Y-%m-%d", "%Y%m%d", "%Y_%m_%d", "%Y.%m.%d", "%d-%m-%Y", "%d.%m.%Y", "%m-%d-%Y"];

const WEEKDAYS: [&str; 7] = ["Mon", "Tue", "Wed", "Thu", "Fri", "Sat", "Sun"];

/// The number of digits in a timestamp that is precise to the day, the hour, the minute and the second.
const TO_DAY: usize = 8;
const TO_HOUR: usize = 10;
const TO_MINUTE: usize = 12;
const TO_SECOND: usize = 14;

fn digits(path: &str) -> usize {
    path.bytes().filter(u8::is_ascii_digit).count()
}

/// Whether the path has a timestamp that is fine enough to differ between two Jobs of this cron schedule.
pub fn is_dated(path: &str, schedule: &str) -> bool {
    // For the minute and the hour of the schedule: whether the field is one fixed number.
    let mut fields = schedule.split_whitespace().map(|field| field.parse::<u8>().is_ok());
    let needed = match (schedule, fields.next(), fields.next()) {
        ("@hourly", ..) | (_, Some(true), Some(false)) => TO_HOUR,
        (_, Some(false), Some(_)) => TO_MINUTE,
        _ => TO_DAY,
    };
    digits(path) >= needed || (needed == TO_DAY && WEEKDAYS.iter().any(|day| path.contains(day)))
}

/// Maps each file or directory whose name contains the date `today` to a new name with the `earlier` date. A path whose
/// timestamp includes seconds is left out, since a later Job never uses the same name.
pub fn backdated<'a>(paths: impl Iterator<Item = &'a str>, today: Date, earlier: Date) -> BTreeMap<String, String> {
    let renamed = |path: &str| {
        let dates = FORMATS.iter().map(|format| [today, earlier].map(|day| day.strftime(format).to_string()));
        let (at, [old, new]) = dates.filter_map(|dates| Some((path.find(&dates[0])?, dates))).min()?;
        let dated_prefix = &path[..path[at..].find('/').map_or(path.len(), |slash| at + slash)];
        (digits(&dated_prefix[at..]) < TO_SECOND)
            .then(|| (dated_prefix.to_owned(), dated_prefix.replacen(&old, &new, 1)))
    };
    paths.filter_map(renamed).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use k8s_openapi::jiff::civil::date;

    #[test]
    fn a_timestamp_has_to_be_as_fine_as_the_schedule() {
        for (path, schedule, expected) in [
            ("db-2027-03-01.sql", "0 2 * * *", true),
            ("db-2027-03-01.sql", "@daily", true),
            ("db-Mon.sql", "0 2 * * *", true),
            ("db-2027-03-01.sql", "0 * * * *", false),
            ("db-2027-03-01T14.sql", "@hourly", true),
            ("db-2027-03-01T14.sql", "*/5 * * * *", false),
            ("latest.sql", "0 2 * * *", false),
        ] {
            assert_eq!(is_dated(path, schedule), expected, "{path} {schedule}");
        }
    }

    #[test]
    fn the_outermost_name_with_the_date_is_changed() {
        for (path, expected) in [
            ("v/db-2027-03-01.sql", Some(("v/db-2027-03-01.sql", "v/db-2027-02-28.sql"))),
            ("v/20270301/db-2027-03-01.sql", Some(("v/20270301", "v/20270228"))),
            ("v/db-20270301T120000Z.sql", None),
            ("v/latest.sql", None),
        ] {
            let found = backdated([path].into_iter(), date(2027, 3, 1), date(2027, 2, 28));
            assert_eq!(found.iter().next().map(|(old, new)| (old.as_str(), new.as_str())), expected);
        }
    }
}
