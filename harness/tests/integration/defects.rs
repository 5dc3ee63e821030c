//! Runs Gauntlet on deployments with a known defect, each before and after its fix. `tests/track-record` has the
//! defects that `docs/track-record.md` describes, and `tests/defects` has further ones.
//!
//! A line of a directory's `index.tsv` has these columns:
//! 1. the name of a subdirectory
//! 2. the arguments, with `{}` for `before` or `after`
//! 3. a pattern that names the defect in the output
//! 4. `found` or `missed`; the fixed version must pass in either case
//! 5. if it is missed: the verdict that Gauntlet prints instead, with exit code 0
//! 6. if it is missed: why

use crate::support::{Ended, Place, finish, in_harness};
use live_test::Test;
use regex::Regex;
use std::path::PathBuf;

struct Defect {
    directory: PathBuf,
    arguments: String,
    pattern: Regex,
    expected: Expected,
}

enum Expected {
    Found,
    Missed { verdict: String, reason: String },
}

impl Defect {
    fn run(&self, version: &str) -> (i32, String) {
        let place = Place::new();
        let arguments = self.arguments.replace("{}", version);
        let mut command = place.command(&[]);
        command.args(arguments.split(' ')).current_dir(&self.directory);
        if arguments.starts_with("run") {
            command.arg("--report").arg(place.path("reports"));
        }
        let Ended { code, stdout, stderr } = finish(&mut command);
        (code, unwrapped(&stdout) + &stderr)
    }

    fn is_slow(&self) -> bool {
        !self.arguments.contains("--rules-only")
    }

    fn ends_as_recorded(&self) {
        if self.is_slow() {
            live_test::require_root();
        }
        let (code, output) = self.run("before");
        match &self.expected {
            Expected::Found => {
                // A chart that does not render is invalid input.
                let is_found = [1, 2].contains(&code) && self.pattern.is_match(&output);
                assert!(is_found, "exit code {code}, pattern {}:\n{output}", self.pattern);
            }
            Expected::Missed { verdict, reason } => {
                let is_missed = code == 0 && output.contains(verdict);
                assert!(is_missed, "expected `{verdict}`, since {reason}; exit code {code}:\n{output}");
            }
        }
        let (code, output) = self.run("after");
        assert_eq!(code, 0, "the fixed version does not pass:\n{output}");
    }
}

/// Undoes the summary's line wrapping, since the patterns match within one line. An indented line counts as wrapped if
/// its first word would not have fitted on the previous line.
fn unwrapped(summary: &str) -> String {
    const WIDTH: usize = 80;
    let mut text = String::new();
    let mut previous = 0;
    for line in summary.lines() {
        let first = line.split_whitespace().next().map_or(0, |word| word.chars().count());
        let is_continued = line.starts_with(' ') && previous + first >= WIDTH;
        text.extend(if is_continued { [" ", line.trim_start()] } else { ["\n", line] });
        previous = line.chars().count();
    }
    text + "\n"
}

fn directory(collection: &str) -> PathBuf {
    in_harness("tests").join(collection)
}

fn test_from_line(collection: &str, line: &str) -> Test {
    let columns: Vec<&str> = line.split('\t').collect();
    let [name, arguments, pattern, result, ref details @ ..] = columns[..] else {
        panic!("{collection}/index.tsv has a line with too few columns: {line}");
    };
    let expected = match (result, details) {
        ("found", []) => Expected::Found,
        ("missed", &[verdict, reason]) => Expected::Missed { verdict: verdict.into(), reason: reason.into() },
        _ => panic!("{collection}/index.tsv: expected `found`, or `missed` with a verdict and a reason: {line}"),
    };
    let defect = Defect {
        directory: directory(collection).join(name),
        arguments: arguments.to_owned(),
        pattern: Regex::new(pattern).expect("a regular expression"),
        expected,
    };
    let is_slow = defect.is_slow();
    let test = Test::new(module_path!(), &format!("{collection}/{name} is {result} and its fix passes"), move || {
        defect.ends_as_recorded()
    });
    if is_slow { test.slow() } else { test }
}

pub fn tests() -> Vec<Test> {
    live_test::concat(["defects", "track-record"].map(|collection| {
        let index = std::fs::read_to_string(directory(collection).join("index.tsv")).expect("the index is there");
        index.lines().map(|line| test_from_line(collection, line)).collect()
    }))
}
