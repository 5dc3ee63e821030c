//! Finds the contract among the files of a directory.

use super::CONTRACT;
use gauntlet_manifests::yaml;
use std::path::{Path, PathBuf};

/// Whether a file is a contract. The name alone does not tell, since a manifest may be called `system.yaml` too.
pub fn is_contract(file: &Path) -> bool {
    let name = file.file_name().unwrap_or_default().to_ascii_lowercase();
    (name == CONTRACT || name == "system.yml") && has_overlays(file)
}

/// Whether a file has the key that every contract has. A file with a syntax error counts if a line begins with that
/// key, so that the error is reported as the contract's.
pub fn has_overlays(file: &Path) -> bool {
    let Ok(text) = gauntlet_machine::confinement::text_of(file) else { return false };
    match yaml::parse::<serde_json::Value>("", &text) {
        Ok(document) => document.get("overlays").is_some(),
        Err(_) => text.lines().any(|line| line.starts_with("overlays:")),
    }
}

/// The contracts in a directory, in any spelling of their name. More than one is an error of the user's.
pub fn contracts_in(directory: &Path) -> Vec<PathBuf> {
    let mut files = gauntlet_machine::confinement::entries(directory).unwrap_or_default();
    files.retain(|file| is_contract(file));
    files
}

/// The file to read as a directory's contract. A `system.yaml` counts whatever it contains, and even before access to
/// the directory has been granted.
pub fn contract_of(directory: &Path) -> Option<PathBuf> {
    let usual = directory.join(CONTRACT);
    contracts_in(directory).pop().or_else(|| usual.is_file().then_some(usual))
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_machine::confinement::grants::Scratch;

    #[test]
    fn another_spelling_counts_only_for_a_contract() {
        for (name, text, is_found) in [
            ("system.yml", "overlays: {live: {path: .}}", true),
            ("System.YAML", "overlays:\n  live: [", true),
            ("system.yml", "{apiVersion: v1, kind: Namespace}", false),
            ("systems.yaml", "overlays: {}", false),
        ] {
            let directory = Scratch::new().unwrap();
            let file = directory.path().join(name);
            std::fs::write(&file, text).unwrap();
            assert_eq!(contract_of(directory.path()), is_found.then_some(file), "{name}: {text}");
        }
    }
}
