//! Finds systems under test: bundled ones by name, others by the directory of their contract.
//!
//! The bundled systems are compiled into the binary ([`bundled`]), so the binary needs no other files. A binary that
//! runs inside a Gauntlet checkout uses the checkout's files instead, so that errors name the file to edit.

mod bundled;
mod contract_file;
mod mutants;

pub use contract_file::{contract_of, contracts_in, has_overlays, is_contract};
pub use mutants::{Mutant, mutant, mutants};

use gauntlet_findings::{Error, suggest};
use gauntlet_machine::confinement::grants;
use gauntlet_model::Contract;
use gauntlet_model::contract::section::Section;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;

/// The usual file name of a contract. A directory that contains this file is a system.
pub const CONTRACT: &str = "system.yaml";

/// The JSON schema of a contract, with which editors complete and check it.
pub const SCHEMA: &str = include_str!("../../../scenarios/systems/system.schema.json");

/// A system under test and its directory.
#[derive(Debug)]
pub struct Found {
    pub contract: Contract,
    pub directory: PathBuf,
}

/// The directory of the bundled systems.
fn directory() -> Result<PathBuf, Error> {
    static DIRECTORY: LazyLock<Result<PathBuf, Error>> = LazyLock::new(find_or_unpack);
    DIRECTORY.clone()
}

fn find_or_unpack() -> Result<PathBuf, Error> {
    if let Some(directory) = std::env::current_exe().ok().and_then(|program| in_checkout(&program)) {
        return Ok(directory);
    }
    let cache = bundled::cache(|name| std::env::var_os(name).map(PathBuf::from));
    bundled::unpack(&cache).map_err(|error| {
        Error::input(format!("cannot write the bundled systems to {}: {error}", cache.display()))
            .hint("set XDG_CACHE_HOME to a directory that can be written")
    })
}

/// The `scenarios/systems` directory of the Gauntlet checkout that contains `program`, if there is one.
fn in_checkout(program: &Path) -> Option<PathBuf> {
    let checkouts = program.ancestors().filter(|directory| directory.join("harness/systems/Cargo.toml").is_file());
    checkouts.map(|root| root.join("scenarios/systems")).find(|directory| directory.is_dir())
}

/// Names of the bundled systems.
///
/// # Errors
/// They cannot be written to the user's cache.
pub fn names() -> Result<Vec<String>, Error> {
    directory().map(|directory| names_in(&directory))
}

fn names_in(directory: &Path) -> Vec<String> {
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
    let mut names: Vec<String> = entries
        .filter(|entry| entry.path().join(CONTRACT).is_file())
        .filter_map(|entry| entry.file_name().into_string().ok())
        .collect();
    names.sort();
    names
}

/// Loads a bundled system by its name, or any system by the directory of its contract. Also adds the system's
/// repository to the paths that Gauntlet's file sandbox (the crate `confinement`) allows it to read.
///
/// # Errors
/// There is no such system, or its contract is invalid; the error lists every problem with its position.
pub fn load(system: &str, sections: &[Section]) -> Result<Found, Error> {
    let bundled = directory();
    let Some(directory) = find(system, bundled.as_deref().ok()) else { return Err(unknown(system, &bundled?)) };
    match bundled {
        Ok(bundled) if directory.starts_with(&bundled) => grants::allow_path(&bundled),
        _ => grants::allow_repository(&directory),
    }
    if let [one, other, ..] = &contracts_in(&directory)[..] {
        let message = format!("{} and {} are both contracts", one.display(), other.display());
        return Err(Error::input(message).hint("keep one of them"));
    }
    let file = contract_of(&directory).unwrap_or_else(|| directory.join(CONTRACT));
    let text = gauntlet_machine::confinement::text_of(&file)?;
    let mut contract = Contract::parse_with(&file.display().to_string(), &text, sections)
        .map_err(|problems| Error::input(format!("the contract cannot be used:\n{problems}")))?;
    if !contract.name.is_written()
        && let Ok(absolute) = directory.canonicalize()
        && let Some(name) = absolute.file_name()
    {
        contract.name.value = name.to_string_lossy().into_owned();
    }
    for overlay in contract.overlays.values_mut() {
        let path = &overlay.path.value;
        overlay.has_chart = directory.join(path).join("Chart.yaml").is_file() || path.ends_with(".tgz");
    }
    Ok(Found { contract, directory })
}

/// As [`load`], but ignores the contract's sections that are not in `sections`. For the tests of crates that know only
/// some sections.
pub fn load_only(system: &str, sections: &[Section]) -> Result<Found, Error> {
    static PARSED: LazyLock<serde_json::Value> = LazyLock::new(|| SCHEMA.parse().expect("the schema is JSON"));
    let ignored_section =
        Section { key: "", read: |_, _| Ok(()), validate: |_| {}, schema: |_| None, recognise: |_| vec![] };
    let keys = PARSED["properties"].as_object().into_iter().flat_map(serde_json::Map::keys);
    load(
        system,
        &keys.map(|key| Section { key, ..ignored_section }).chain(sections.iter().copied()).collect::<Vec<_>>(),
    )
}

/// Whether this file belongs to a bundled system, and so is as trusted as the program.
pub fn is_bundled(file: &Path) -> bool {
    let real = |path: &Path| path.canonicalize().ok();
    let bundled = directory().ok().and_then(|bundled| real(&bundled));
    real(file).zip(bundled).is_some_and(|(file, bundled)| file.starts_with(bundled))
}

/// Whether `system` is the name of a bundled system, or a directory that contains a contract.
pub fn is_known(system: &str) -> bool {
    find(system, directory().as_deref().ok()).is_some()
}

fn find(system: &str, bundled: Option<&Path>) -> Option<PathBuf> {
    let is_name = !system.contains('/') && !system.is_empty();
    let named = bundled.filter(|_| is_name).map(|bundled| bundled.join(system));
    let mut directories = named.into_iter().chain([PathBuf::from(system)]);
    directories.find(|directory| contract_of(directory).is_some())
}

fn unknown(system: &str, bundled: &Path) -> Error {
    let error = Error::input(format!("no system is called `{system}`, and no directory of that name has a {CONTRACT}"));
    let names = names_in(bundled);
    suggest::sentence(system, names.iter().map(String::as_str)).into_iter().fold(error, Error::hint)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_program_uses_the_systems_of_the_checkout_that_it_was_built_in() {
        let root = tempfile::tempdir().unwrap();
        let program = root.path().join("target/debug/gauntlet");
        assert_eq!(in_checkout(&program), None);
        for directory in ["harness/systems", "scenarios/systems"] {
            std::fs::create_dir_all(root.path().join(directory)).unwrap();
        }
        std::fs::write(root.path().join("harness/systems/Cargo.toml"), "").unwrap();
        assert_eq!(in_checkout(&program), Some(root.path().join("scenarios/systems")));
    }

    #[test]
    fn a_misspelt_system_gets_a_suggestion() {
        let error = load("cordun", &[]).unwrap_err();
        assert_eq!(error.hints, ["did you mean `cordum`?"]);
    }
}
