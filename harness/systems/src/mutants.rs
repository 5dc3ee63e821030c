//! Mutants of a system: overlays that are each deliberately broken in one way, and the check that must detect each.
//!
//! A mutant is a kustomization or a chart in `mutants/SCENARIO/NAME` beside the contract. Its optional annotations are:
//!
//! - `gauntlet.test/breaks`: the promise that it breaks
//! - `gauntlet.test/check`: the check that has to notice it, such as `redis.failover/replica-takeover`
//! - `gauntlet.test/overlay`: the overlay that it is a variant of, if that is not the default overlay
//! - `gauntlet.test/load-restrictor`: `LoadRestrictionsNone` if the mutant reads files outside of its directory,
//!   but its overlay does not allow that

use gauntlet_checks::kinds::{JOB_ENDS, MANIFESTS_ACCEPTED, WORKLOAD_STARTS};
use gauntlet_findings::{Error, suggest};
use gauntlet_manifests::yaml;
use gauntlet_model::Situation;
use gauntlet_recording::Check;
use serde_json::Value;
use std::path::{Path, PathBuf};

const BREAKS: &str = "gauntlet.test/breaks";
const CHECK: &str = "gauntlet.test/check";
const OVERLAY: &str = "gauntlet.test/overlay";

/// An overlay that is broken in one way on purpose.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Mutant {
    /// The scenario that must fail on this mutant.
    pub scenario: String,
    /// Unique among the mutants of that scenario.
    pub name: String,
    /// The kustomization to deploy in place of the overlay's own.
    pub directory: PathBuf,
    /// The promise that the mutant violates. If `None`, any check of the scenario may detect the mutant.
    pub promise: Option<String>,
    /// The id of the check that must detect the mutant. If `None`, any check of the promise may.
    pub check: Option<String>,
    /// The overlay that the mutant is based on. `None` means the default overlay.
    pub overlay: Option<String>,
}

impl Mutant {
    /// `SCENARIO/NAME`, as used on the command line.
    pub fn id(&self) -> String {
        format!("{}/{}", self.scenario, self.name)
    }

    /// Whether a failure of this check counts as detecting the mutant, regardless of the check's promise. A failure to
    /// start does not count, unless the mutant names that check or the mutant's scenario is `deployment.ready`.
    pub fn is_noticed_by(&self, check: &Check) -> bool {
        let is_startup_check = [MANIFESTS_ACCEPTED, WORKLOAD_STARTS, JOB_ENDS].into_iter().any(|kind| check.is(kind))
            && check.situation == Some(Situation::NoFault);
        match &self.check {
            Some(id) => *id == check.id.to_string(),
            None => !is_startup_check || self.scenario == "deployment.ready",
        }
    }

    fn read(root: &Path, scenario: &str, name: &str) -> Result<Self, Error> {
        let directory = root.join(scenario).join(name);
        let is_chart = directory.join("Chart.yaml").is_file();
        let file = directory.join(if is_chart { "Chart.yaml" } else { "kustomization.yaml" });
        let text = gauntlet_machine::confinement::text_of(&file)?;
        let parsed: Value =
            yaml::parse(&file.display().to_string(), &text).map_err(|problem| Error::input(problem.to_string()))?;
        let metadata = if is_chart { &parsed } else { &parsed["metadata"] };
        let annotation_of = |annotation: &str| metadata["annotations"][annotation].as_str().map(str::to_owned);
        let promise = annotation_of(BREAKS);
        let check = annotation_of(CHECK);
        let overlay = annotation_of(OVERLAY);
        Ok(Self { scenario: scenario.to_owned(), name: name.to_owned(), directory, promise, check, overlay })
    }
}

/// Every mutant of the system in a directory, by scenario and name.
///
/// # Errors
/// A mutant's kustomization is missing or is not valid YAML.
pub fn mutants(directory: &Path) -> Result<Vec<Mutant>, Error> {
    let root = directory.join("mutants");
    names(&root).iter().map(|(scenario, name)| Mutant::read(&root, scenario, name)).collect()
}

/// The mutant with that id.
///
/// # Errors
/// There is no such mutant, or its kustomization is not valid YAML.
pub fn mutant(directory: &Path, id: &str) -> Result<Mutant, Error> {
    let root = directory.join("mutants");
    let known = names(&root);
    if let Some((scenario, name)) = known.iter().find(|(scenario, name)| format!("{scenario}/{name}") == id) {
        return Mutant::read(&root, scenario, name);
    }
    let known: Vec<String> = known.into_iter().map(|(scenario, name)| format!("{scenario}/{name}")).collect();
    let error = Error::input(format!("no mutant is called `{id}`"));
    Err(suggest::sentence(id, known.iter().map(String::as_str)).into_iter().fold(error, Error::hint))
}

/// Scenario and name of each mutant, sorted.
fn names(root: &Path) -> Vec<(String, String)> {
    let list = |path: &Path| -> Vec<String> {
        let entries = gauntlet_machine::confinement::entries(path).unwrap_or_default();
        entries.iter().filter_map(|entry| Some(entry.file_name()?.to_str()?.to_owned())).collect()
    };
    let scenario_mutants =
        |scenario: String| list(&root.join(&scenario)).into_iter().map(move |name| (scenario.clone(), name));
    list(root).into_iter().flat_map(scenario_mutants).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_checks::kinds::STEADY_STATE;
    use gauntlet_machine::confinement::grants::Scratch;

    fn system(mutants: &[(&str, &str)]) -> Scratch {
        let root = Scratch::new().unwrap();
        for (id, text) in mutants {
            let directory = root.path().join("mutants").join(id);
            std::fs::create_dir_all(&directory).unwrap();
            std::fs::write(directory.join("kustomization.yaml"), text).unwrap();
        }
        root
    }

    #[test]
    fn annotations_name_the_promise_check_and_overlay() {
        let annotated = "metadata: {annotations: {gauntlet.test/breaks: p, gauntlet.test/check: a.b/c, \
                         gauntlet.test/overlay: staging}}";
        let root = system(&[("a.b/two", "resources: []"), ("a.b/one", annotated)]);
        let found = mutants(root.path()).unwrap();
        let ids: Vec<String> = found.iter().map(Mutant::id).collect();
        assert_eq!(ids, ["a.b/one", "a.b/two"]);
        let annotations = |mutant: &Mutant| [&mutant.promise, &mutant.check, &mutant.overlay].map(Clone::clone);
        assert_eq!(annotations(&found[0]), ["p", "a.b/c", "staging"].map(|text| Some(text.to_owned())));
        assert_eq!(annotations(&found[1]), [None, None, None]);
        assert_eq!(mutant(root.path(), "a.b/two").unwrap(), found[1]);
    }

    #[test]
    fn a_misspelt_mutant_gets_the_name_that_was_meant() {
        let root = system(&[("a.b/one-server", "resources: []")]);
        for id in ["a.b/one-servr", "../mutants/a.b/one-server"] {
            assert_eq!(mutant(root.path(), id).unwrap_err().message, format!("no mutant is called `{id}`"));
        }
        assert_eq!(mutant(root.path(), "a.b/one-servr").unwrap_err().hints, ["did you mean `a.b/one-server`?"]);
    }

    #[test]
    fn a_mutant_that_does_not_come_up_is_not_noticed_by_that_alone() {
        for (scenario, named, failed, expected) in [
            ("pod.kill", None, STEADY_STATE, true),
            ("pod.kill", None, WORKLOAD_STARTS, false),
            ("pod.kill", Some("pod.kill/workload-starts"), WORKLOAD_STARTS, true),
            ("pod.kill", Some("pod.kill/unavailability"), STEADY_STATE, false),
            ("deployment.ready", None, WORKLOAD_STARTS, true),
        ] {
            let name = String::new();
            let directory = PathBuf::new();
            let check = named.map(str::to_owned);
            let mutant = Mutant { scenario: scenario.to_owned(), name, directory, promise: None, check, overlay: None };
            let check = Check::new(scenario, failed, "p").when(Situation::NoFault);
            assert_eq!(mutant.is_noticed_by(&check), expected, "{scenario} {named:?} {failed:?}");
        }
    }
}
