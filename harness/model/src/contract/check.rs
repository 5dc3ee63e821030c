//! Validates a contract: finds every dangling reference and contradiction, with its location.

mod contradictions;
mod names;
mod references;
mod requests;

use super::model::Contract;
use super::reference::{OverlayFilter, Ref};
use gauntlet_findings::problem::Problem;
use gauntlet_findings::suggest;
use gauntlet_manifests::yaml::Located;

/// Returns all problems of a parsed contract, in the order of their positions in the file.
pub(super) fn problems(
    file: &str,
    contract: &Contract,
    validators: impl Iterator<Item = fn(&mut Validation<'_>)>,
) -> Vec<Problem> {
    let mut validation = Validation { file, contract, problems: vec![] };
    names::check(&mut validation);
    references::check(&mut validation);
    contradictions::check(&mut validation);
    requests::check(&mut validation);
    validators.for_each(|validate| validate(&mut validation));
    validation.problems.sort_by_key(|problem| (problem.line, problem.column));
    validation.problems
}

/// The problems that one validator finds.
pub(super) fn problems_of(file: &str, contract: &Contract, validate: fn(&mut Validation<'_>)) -> Vec<Problem> {
    let mut validation = Validation { file, contract, problems: vec![] };
    validate(&mut validation);
    validation.problems
}

/// Collects problems of one contract.
pub struct Validation<'a> {
    file: &'a str,
    pub contract: &'a Contract,
    problems: Vec<Problem>,
}

impl<'a> Validation<'a> {
    /// Reports a problem at a value of the file.
    pub fn add<T>(&mut self, at: &Located<T>, message: impl Into<String>) {
        self.problems.push(at.problem(self.file, message));
    }

    /// As [`Self::add`], with advice.
    pub fn add_hinted<T>(&mut self, at: &Located<T>, message: impl Into<String>, hint: impl Into<String>) {
        let mut problem = at.problem(self.file, message);
        problem.suggestion = Some(hint.into());
        self.problems.push(problem);
    }

    /// Reports `reference` unless it is in `known`. `what` names its kind in the message.
    pub fn require_known(&mut self, what: &str, reference: &Ref, known: &[&str]) {
        if known.contains(&reference.as_str()) {
            return;
        }
        let mut problem = reference.problem(self.file, format!("no {what} is called `{}`", reference.value));
        problem.suggestion = suggest::sentence(&reference.value, known.iter().copied());
        self.problems.push(problem);
    }

    /// Reports a problem if the contract has no promise with this id.
    pub fn promise(&mut self, id: &Ref) {
        let known: Vec<&str> = self.contract.promises.iter().map(|promise| promise.id.as_str()).collect();
        self.require_known("promise", id, &known);
    }

    /// Reports a problem if the contract has no workload with this name.
    pub fn workload(&mut self, name: &Ref) {
        let known: Vec<&str> = self.contract.workloads.iter().map(|workload| workload.name.as_str()).collect();
        self.require_known("workload", name, &known);
    }

    /// Reports a problem if the contract has no store with this name.
    pub fn store(&mut self, name: &Ref) {
        let known: Vec<&str> = self.contract.stores.iter().map(|store| store.name.as_str()).collect();
        self.require_known("store", name, &known);
    }

    /// Reports the name if it is empty.
    pub fn not_empty(&mut self, name: &Located<String>) {
        if name.value.is_empty() {
            self.add(name, "a name is empty");
        }
    }

    pub(super) fn overlays(&mut self, only: &OverlayFilter) {
        let known: Vec<&str> = self.contract.overlays.keys().map(String::as_str).collect();
        for name in only {
            self.require_known("overlay", name, &known);
        }
    }

    /// The names of the overlays that the filter `only` selects. An empty filter selects all overlays.
    pub fn overlay_names(&self, only: &'a OverlayFilter) -> Vec<&'a str> {
        let all = self.contract.overlays.keys().map(String::as_str);
        all.filter(|name| only.is_empty() || only.iter().any(|o| o.value == *name)).collect()
    }
}
