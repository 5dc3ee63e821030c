//! Names of backup files: the contract's pattern with `{time}` and `{stream}`, and the timestamp in a name.

/// Substitutes the timestamp into the pattern.
pub fn fill(pattern: &str, time: &str) -> String {
    pattern.replace("{time}", time)
}

/// Returns the timestamp (`YYYYMMDDTHHMMSSZ`) in a path that matches the pattern. If the pattern has `{time}` more than
/// once, the path must have the same timestamp in each place.
pub fn time_in<'a>(pattern: &str, path: &'a str) -> Option<&'a str> {
    let (before, after) = pattern.split_once("{time}")?;
    let rest = path.strip_prefix(before)?;
    let time = rest.get(..TIME.len()).filter(|text| is_time(text))?;
    (fill(after, time) == rest[TIME.len()..]).then_some(time)
}

/// The patterns of all files of one backup. If `pattern` contains `{stream}`, there is one pattern for each stream.
pub fn stream_patterns(pattern: &str, streams: &[String]) -> Vec<String> {
    if pattern.contains("{stream}") {
        streams.iter().map(|stream| pattern.replace("{stream}", stream)).collect()
    } else {
        vec![pattern.to_owned()]
    }
}

const TIME: &str = "00000000T000000Z";

fn is_time(text: &str) -> bool {
    text.bytes()
        .zip(TIME.bytes())
        .all(|(actual, wanted)| if wanted == b'0' { actual.is_ascii_digit() } else { actual == wanted })
}

/// Converts a Kubernetes timestamp (`2026-02-13T12:00:00Z`) to the form used in file names, which sorts chronologically
/// as text.
pub fn compact(time: &str) -> String {
    let whole = time.split('.').next().unwrap_or_default().trim_end_matches('Z');
    format!("{}Z", whole.replace(['-', ':'], ""))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_time_is_parsed_from_a_matching_name() {
        for (pattern, path, time) in [
            ("redis-{time}.rdb", "redis-20260213T120000Z.rdb", Some("20260213T120000Z")),
            ("redis-{time}.rdb", "redis-20260213T120000Z.shard-1.rdb", None),
            ("redis-{time}.rdb", "redis-20260213T120000.rdb", None),
            ("redis-{time}.rdb", "redis-1770984000.rdb", None),
            ("redis-{time}.rdb", ".redis-20260213T120000Z.rdb", None),
            ("n-{time}/A.snapshot", "n-20260213T120000Z/A.snapshot", Some("20260213T120000Z")),
            ("n-{time}/A.snapshot", "n-20260213T120000Z/B.snapshot", None),
            ("{time}/{time}.x", "20260213T120000Z/20260213T120000Z.x", Some("20260213T120000Z")),
            ("{time}/{time}.x", "20260213T120000Z/20260213T120001Z.x", None),
        ] {
            assert_eq!(time_in(pattern, path), time, "{pattern} {path}");
        }
    }

    #[test]
    fn every_stream_has_an_artefact_of_its_own() {
        let streams = ["A".to_owned(), "B".to_owned()];
        assert_eq!(stream_patterns("n-{time}/{stream}.s", &streams), ["n-{time}/A.s", "n-{time}/B.s"]);
        assert_eq!(stream_patterns("r-{time}", &streams), ["r-{time}"]);
    }

    #[test]
    fn times_of_the_cluster_compare_with_those_of_names() {
        assert_eq!(compact("2026-02-13T12:00:00Z"), "20260213T120000Z");
        assert_eq!(compact("2026-02-13T12:00:00.123456Z"), "20260213T120000Z");
    }
}
