//! Converts a schedule that a run of early schema 3 has saved for a replay, such as `found-1.yaml`.

use super::renames::FAULTS_OF_EXPERIMENTS;

/// Such a file had one experiment below this key, and each fault on a line of its own.
const WRAPPER: &str = "experiments:";

/// The text of the file `name` in today's format, with the same line numbers. Any other file is returned as it is.
pub fn converted(name: &str, text: String) -> String {
    let is_saved = ["found-", "schedule-"].iter().any(|start| name.starts_with(start));
    let mut lines = text.lines().filter(|line| !line.starts_with('#'));
    if !is_saved || lines.next() != Some(WRAPPER) {
        return text;
    }
    let convert = |line: &str| {
        let line = line.strip_prefix("  - ").or(line.strip_prefix("    ")).unwrap_or(line);
        let mut line = if line == WRAPPER { String::new() } else { line.to_owned() };
        for (old, new) in FAULTS_OF_EXPERIMENTS {
            line = line.replacen(&format!("- {{{old}:"), &format!("- {{{new}:"), 1);
        }
        line + "\n"
    };
    text.lines().map(convert).collect()
}
