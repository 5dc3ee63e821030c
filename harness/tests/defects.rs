//! Deployments with a known defect, each before and after its fix. `track-record/` has those of `docs/track-record.md`, and
//! `defects/` has others.
//!
//! A line of a folder's `index.tsv` has four columns: the name of a subfolder; the arguments, with `{}` for `before` or `after`;
//! a pattern that names the defect in the output; and `found` or `missed`. A fixed version must pass in either case.

#[allow(dead_code)] // not every function is used here
mod support;

use live_test::Trial;
use regex::Regex;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use support::{Ended, Place, ended};

struct Defect {
    folder: PathBuf,
    arguments: String,
    pattern: Regex,
    is_found: bool,
}

impl Defect {
    fn run(&self, version: &str) -> (i32, String) {
        let (place, arguments) = (Place::new(), self.arguments.replace("{}", version));
        let mut command = place.command(&[]);
        command.args(arguments.split(' ')).current_dir(&self.folder);
        if arguments.starts_with("run") {
            command.arg("--report").arg(place.path("reports"));
        }
        let Ended { code, stdout, stderr } = ended(command.output().expect("the program starts"));
        (code, stdout + &stderr)
    }

    fn ends_as_recorded(&self) {
        if !self.arguments.contains("--rules-only") {
            live_test::only_when_asked();
            live_test::require_root();
        }
        let (code, output) = self.run("before");
        // A chart that does not render is invalid input.
        let is_found = [1, 2].contains(&code) && self.pattern.is_match(&output);
        assert_eq!(is_found, self.is_found, "exit code {code}, pattern {}:\n{output}", self.pattern);
        let (code, output) = self.run("after");
        assert_eq!(code, 0, "the fixed version does not pass:\n{output}");
    }
}

fn trials(collection: &str) -> Vec<Trial> {
    let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests").join(collection);
    let trial = |line: &str| {
        let [name, arguments, pattern, result @ ("found" | "missed")] = line.split('\t').collect::<Vec<_>>()[..] else {
            panic!("{collection}/index.tsv has an invalid line: {line}");
        };
        let defect = Defect {
            folder: folder.join(name),
            arguments: arguments.to_owned(),
            pattern: Regex::new(pattern).expect("a regular expression"),
            is_found: result == "found",
        };
        live_test::trial(format!("{collection}::{name} is {result} and its fix passes"), move || {
            defect.ends_as_recorded();
            Ok(())
        })
    };
    let index = std::fs::read_to_string(folder.join("index.tsv")).expect("the index is there");
    index.lines().map(trial).collect()
}

fn main() -> ExitCode {
    let trials = ["defects", "track-record"].into_iter().flat_map(trials).collect();
    libtest_mimic::run(&live_test::Arguments::from_args(), trials).exit_code()
}
