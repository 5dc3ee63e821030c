//! Decides by their names which directories and files hold the user's tests, and which only come close.

use gauntlet_findings::suggest;
use std::path::Path;

/// The directory of tests, beside the manifests or the contract.
pub const DIRECTORY: &str = "gauntlet-tests";

/// Whether this is [`DIRECTORY`] in an ordinary spelling: in any case, with any separator, or in the singular.
pub fn is_test_directory(path: &Path) -> bool {
    let name = name_of(path);
    let rest = name.strip_prefix("gauntlet").map(|rest| rest.trim_start_matches(['-', '_', '.', ' ']));
    matches!(rest, Some("tests" | "test"))
}

/// Whether a directory's name comes close to [`DIRECTORY`].
pub(super) fn resembles_test_directory(path: &Path) -> bool {
    let name = name_of(path);
    name.contains("test") && name.contains("gauntlet")
        || suggest::misspelt(&name.replace('_', "-"), &[DIRECTORY]).is_some()
}

/// Whether a file of the directory is a test. macOS stores the attributes of a file under its name with `._` in front.
pub(super) fn is_test_file(path: &Path) -> bool {
    let name = name_of(path);
    !name.starts_with("._") && matches!(name.rsplit_once('.'), Some((_, "yaml" | "yml")))
}

fn name_of(path: &Path) -> String {
    path.file_name().unwrap_or_default().to_string_lossy().to_lowercase()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ordinary_spellings_are_accepted_and_slips_are_recognised() {
        for (name, is_accepted, resembles) in [
            ("gauntlet-tests", true, true),
            ("Gauntlet_Tests", true, true),
            ("gauntlet-test", true, true),
            ("guantlet-tests", false, true),
            ("gauntlet-tests.old", false, true),
            ("gauntlet", false, false),
            ("tests", false, false),
        ] {
            let path = Path::new(name);
            assert_eq!((is_test_directory(path), resembles_test_directory(path)), (is_accepted, resembles), "{name}");
        }
        for (name, is_test) in [("a.YAML", true), ("a.Yml", true), ("._a.yaml", false), ("a.yaml.txt", false)] {
            assert_eq!(is_test_file(Path::new(name)), is_test, "{name}");
        }
    }
}
