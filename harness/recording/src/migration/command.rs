//! Converts a command that a run of early schema 3 has recorded, so that today's command line accepts it.

use super::renames::{BUILT_IN_CHECKS, renamed};

/// Options that no longer exist, and that had a value.
const REMOVED_WITH_VALUE: [&str; 5] = ["--baseline", "--diagnostics-limit", "--disable", "--errors-at-most", "--level"];

/// How often `--until-fail` repeated the scenarios without `--repeat`.
const UNTIL_FAIL_REPETITIONS: &str = "1000";

/// The command with today's options. A command that needs no change keeps its quotes.
pub fn converted(command: &str) -> String {
    let Some(old) = shlex::split(command) else { return command.to_owned() };
    let mut new: Vec<String> = Vec::new();
    let mut words = old.iter().map(String::as_str);
    while let Some(word) = words.next() {
        match word {
            "--stand-ins" => new.push("--stubs".to_owned()),
            "--accept" => {
                let failure = words.next().unwrap_or_default();
                let (promise, rest) = failure.split_at(failure.find(['=', '/', ':']).unwrap_or(failure.len()));
                new.extend(["--expect-failure".to_owned(), format!("{}{rest}", renamed(BUILT_IN_CHECKS, promise))]);
            }
            "--until-fail" => {
                if !old.iter().any(|word| word == "--repeat") {
                    new.extend(["--repeat", UNTIL_FAIL_REPETITIONS].map(str::to_owned));
                }
                if !old.iter().any(|word| word == "--fail-fast") {
                    new.push("--fail-fast".to_owned());
                }
            }
            // The value of `--system` stands where the deployment is named today.
            "--system" | "--fail-on-regression" => {}
            _ if REMOVED_WITH_VALUE.contains(&word) => {
                words.next();
            }
            _ => new.push(word.to_owned()),
        }
    }
    if new == old {
        return command.to_owned();
    }
    shlex::try_join(new.iter().map(String::as_str)).unwrap_or_else(|_| command.to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn commands_have_todays_options() {
        for (old, new) in [
            ("gauntlet run --system shop --cluster kind", "gauntlet run shop --cluster kind"),
            (
                "gauntlet run a --accept 'kubernetes.uses-claims=x y'",
                "gauntlet run a --expect-failure 'kubernetes.uses-pvcs=x y'",
            ),
            ("gauntlet run a --baseline r1 --fail-on-regression --only b", "gauntlet run a --only b"),
            ("gauntlet run a --until-fail", "gauntlet run a --repeat 1000 --fail-fast"),
            ("gauntlet run a --repeat 5 --until-fail", "gauntlet run a --repeat 5 --fail-fast"),
            ("gauntlet run a --expect-digest system=1,overlay=2", "gauntlet run a --expect-digest system=1,overlay=2"),
        ] {
            assert_eq!(converted(old), new);
        }
    }
}
