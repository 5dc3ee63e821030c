//! Compares the output that a page shows with the output that a command has printed.

use std::sync::LazyLock;

use regex::Regex;

/// Marks omitted output in a page. On a line of its own, it matches any number of lines. Within a line, it matches any
/// text.
const ELLIPSIS: &str = "…";

/// The parts of the output that differ from run to run.
static VARIABLE: LazyLock<Regex> = LazyLock::new(|| {
    let run_id = r"\d{8}-\d{6}-[0-9a-f]{4}";
    let digest = r"\b[0-9a-f]{8,}\b";
    // Kubernetes generates the suffixes of names from these characters.
    let suffixes = r"(-[bcdfghjklmnpqrstvwxz2456789]{5,10})+\b";
    let duration = r"(\d+(\.\d+)? ?(ms|µs|min|s|m|h))+\b";
    let number = r"\d+(\.\d+)?";
    Regex::new(&[run_id, digest, suffixes, duration, number].join("|")).unwrap()
});

/// Checks that `printed` has the lines of `shown` in their order. Other lines may come only before the first line,
/// after the last line, and where a line is an [`ELLIPSIS`].
pub fn compare(shown: &str, printed: &str) -> Result<(), String> {
    let lines: Vec<&str> = shown.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
    if lines.iter().all(|line| *line == ELLIPSIS) {
        return Err("the page shows no output".to_owned());
    }
    let printed = VARIABLE.replace_all(printed, "#");
    let mut position = 0;
    for passage in lines.split(|line| *line == ELLIPSIS).filter(|passage| !passage.is_empty()) {
        let passage = passage.join("\n");
        let Some(found) = pattern_of(&passage).find_at(&printed, position) else {
            return Err(format!("the output lacks these lines, or has them in another order:\n{passage}"));
        };
        position = found.end();
    }
    Ok(())
}

/// A pattern for whole, consecutive lines. Any white space matches any other, because a longer number moves the columns
/// of a table and the places where lines wrap.
fn pattern_of(passage: &str) -> Regex {
    let masked = VARIABLE.replace_all(passage, "#");
    let words: Vec<String> = masked.split_whitespace().map(regex::escape).collect();
    let pattern = words.join(r"\s+").replace(ELLIPSIS, ".*");
    Regex::new(&format!("(?m)^ *{pattern} *$")).unwrap()
}

fn shown_lines_must_be_printed_in_order_and_only_variable_parts_may_differ() {
    for (shown, printed, is_match) in [
        ("b\nc", "a\nb\n\nc\nd", true),
        ("a\nc", "a\nb\nc", false),
        ("a\n…\nc", "a\nb\nc", true),
        ("a\n…\nb", "a\nb", true),
        ("c\n…\na", "a\nb\nc", false),
        ("a\n…\na", "a", false),
        ("passed", "not passed", false),
        ("web … (ready)", "web is up (ready)", true),
        ("web … ready", "web is up\nredis is ready", false),
        ("pod.kill  passed  59.1s", "  pod.kill passed 1m3s", true),
        ("pod.kill  passed  59.1s", "  pod.kill failed 59.1s", false),
        ("lost 52 of 105 in 547 ms", "lost 7 of 98\n  in 1.2 s", true),
        ("web-7d9f8b6c5-x2k4p is down", "web-5c6d7f9b44-qwzrt is down", true),
        ("web-7d9f8b6c5-x2k4p is down", "api-7d9f8b6c5-x2k4p is down", false),
        ("reports/20260101-101010-d892", "reports/20260202-202020-6e5d", true),
        ("sha256:d028595bd1a8…", "sha256:0f3c11aa92be7745", true),
        ("OUTPUT-PENDING", "PASSED: 1 passed", false),
        ("…", "PASSED: 1 passed", false),
        ("", "", false),
    ] {
        assert_eq!(compare(shown, printed).is_ok(), is_match, "{shown:?} and {printed:?}");
    }
}

pub fn tests() -> Vec<live_test::Test> {
    live_test::tests![shown_lines_must_be_printed_in_order_and_only_variable_parts_may_differ]
}
