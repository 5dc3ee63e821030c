//! Finds and reads the user's tests for a deployment, including the manifest files that the tests refer to.

use super::Test;
use super::names::{DIRECTORY, is_test_directory, is_test_file, resembles_test_directory};
use crate::experiments::schedule::{self, Schedule};
use gauntlet_cluster::notice::notice;
use gauntlet_cluster::render;
use gauntlet_findings::Error;
use gauntlet_findings::problem::Problem;
use gauntlet_recording::migration;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// The maximum length of a test's name, which becomes part of pod names.
const LONGEST_NAME: usize = 40;

/// Reads the tests in the [`DIRECTORY`] subdirectory of each of these directories, and names the files that look like
/// tests but are not read.
///
/// # Errors
/// A file cannot be read, or is invalid regardless of the deployment.
pub fn find(beside: &[PathBuf]) -> Result<Vec<&'static Test>, Error> {
    let mut tests = Vec::new();
    for directory in beside.iter().flat_map(|parent| directories_in(parent)) {
        let hint = format!("each YAML file in {} is a test: keep other files in a subdirectory", directory.display());
        for path in gauntlet_machine::confinement::entries(&directory)? {
            if is_test_file(&path) {
                let is_manifest = || render::read(&path).is_ok_and(|read| !read.objects.is_empty());
                tests.push(read(&path).map_err(|error| if is_manifest() { error.hint(&hint) } else { error })?);
                continue;
            }
            let files = if path.is_dir() { gauntlet_machine::confinement::entries(&path)? } else { vec![path] };
            for file in files.iter().filter(|file| has_steps(file)) {
                let [file, directory] = [file, &directory].map(|path| path.display());
                notice(format!("{file} is not run: a test is a .yaml file directly in {directory}"));
            }
        }
    }
    Ok(tests)
}

/// The directories of tests in `parent`. Says so if one has another name than [`DIRECTORY`], or only comes close.
fn directories_in(parent: &Path) -> Vec<PathBuf> {
    let listed = gauntlet_machine::confinement::entries(&Path::new(".").join(parent)).unwrap_or_default();
    let mut names = BTreeSet::from([DIRECTORY.as_ref()]);
    // `parent` itself may not be readable, if it is outside of the input's repository.
    names.extend(listed.iter().filter_map(|path| path.file_name()));
    let mut directories = Vec::new();
    for path in names.into_iter().map(|name| parent.join(name)).filter(|path| path.is_dir()) {
        let has_tests =
            || gauntlet_machine::confinement::entries(&path).unwrap_or_default().iter().any(|file| has_steps(file));
        if path.ends_with(DIRECTORY) {
            directories.push(path);
        } else if is_test_directory(&path) {
            notice(format!("reading the tests in {}", path.display()));
            directories.push(path);
        } else if resembles_test_directory(&path) && has_tests() {
            notice(format!("the tests in {} are not run: rename it to {DIRECTORY}", path.display()));
        }
    }
    directories
}

/// Whether a file appears to be a test, whatever its name.
fn has_steps(file: &Path) -> bool {
    gauntlet_machine::confinement::text_of(file).is_ok_and(|text| text.contains("steps:") || text.contains("\"steps\""))
}

/// Reads the test in this file. If the file has one experiment, the test takes that experiment's name. Otherwise the
/// test is named after the file.
pub fn read(path: &Path) -> Result<&'static Test, Error> {
    let file = path.strip_prefix(".").unwrap_or(path).display().to_string();
    let text = gauntlet_machine::confinement::text(&file, gauntlet_machine::confinement::open(path)?)?;
    let text = migration::schedule::converted(&path.file_name().unwrap_or_default().to_string_lossy(), text);
    let entries = schedule::parse(&file, &text).map_err(|problem| unusable(&problem))?;
    if entries.is_empty() {
        return Err(Error::input(format!("the test {file} is empty")).hint("give it `steps`, or remove it"));
    }
    let stem = path.file_stem().unwrap_or_default().to_string_lossy();
    let mut names = BTreeSet::new();
    if let Some(entry) = entries.iter().find(|entry| entry.name.value != stem && !names.insert(entry.name.as_str())) {
        return Err(unusable(&entry.name.problem(&file, "another experiment of this file has this name")));
    }
    let name = if let [only] = &entries[..] { only.name.value.clone() } else { stem.into_owned() };
    let entries = entries.into_iter().map(with_objects).collect::<Result<_, _>>()?;
    Ok(Test::new(&name, &file, entries))
}

fn unusable(problem: &Problem) -> Error {
    Error::input(format!("the test cannot be used:\n{problem}"))
}

/// Loads each step's `file` of objects into its `resource`. A step that sets both is rejected later.
fn with_objects(mut entry: Schedule) -> Result<Schedule, Error> {
    let directory = Path::new(&entry.file).parent().unwrap_or(Path::new(""));
    for action in entry.steps.iter_mut().flat_map(|step| &mut step.meanwhile) {
        let location = action.problem(&entry.file, "");
        let Some((resource, file)) = action.value.source_mut() else { continue };
        let Some(name) = file.take_if(|_| resource.is_null()) else { continue };
        let path = directory.join(&name);
        let text = gauntlet_machine::confinement::text_of(&path);
        let text = text.map_err(|error| unusable(&Problem { message: error.message, ..location }))?;
        let objects = gauntlet_manifests::yaml::parse_all(&path.display().to_string(), &text);
        *resource = objects.map_err(|problem| unusable(&problem))?.into();
    }
    Ok(entry)
}

/// The name in lower case, with `-` in place of characters that are not allowed in a path, an option or a pod name.
pub(super) fn scenario_name(written: &str) -> String {
    let plain = |letter: char| if letter.is_ascii_alphanumeric() || "._".contains(letter) { letter } else { '-' };
    let name: String = written.chars().map(plain).take(LONGEST_NAME).collect();
    let name = name.trim_matches(|letter: char| !letter.is_ascii_alphanumeric());
    if name.is_empty() { "test".to_owned() } else { name.to_ascii_lowercase() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_name_of_a_file_becomes_one_of_a_scenario() {
        for (written, expected) in
            [("scale-in", "scale-in"), ("web.tls", "web.tls"), ("-My Test#2,", "my-test-2"), ("..", "test")]
        {
            assert_eq!(scenario_name(written), expected);
        }
    }
}
