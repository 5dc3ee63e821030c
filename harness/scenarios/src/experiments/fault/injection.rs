//! What is done on the cluster for one fault of an experiment.

/// The parts of a fault, which are injected together, and the work that follows.
#[derive(Default)]
pub struct Injection {
    pub parts: Vec<Box<dyn gauntlet_faults::Fault>>,
    pub work: Option<Work>,
    /// The namespace and the name of each Deployment whose rollout is undone before the parts are healed.
    pub rolled_back: Vec<(String, String)>,
}

impl Injection {
    pub(super) fn of<F: gauntlet_faults::Fault + 'static>(parts: impl IntoIterator<Item = F>) -> Self {
        let parts = parts.into_iter().map(|part| Box::new(part) as Box<dyn gauntlet_faults::Fault>);
        Self { parts: parts.collect(), ..Self::default() }
    }

    pub(super) fn then(self, work: Work) -> Self {
        Self { work: Some(work), ..self }
    }
}

/// The work that follows the injection of some faults, such as the evictions of a drain. The fault lasts until its work
/// is done.
pub enum Work {
    /// Evict the pods from these cordoned nodes.
    Evictions(Vec<String>),
    /// Evict pods until every PDB refuses a further eviction.
    Exhaustion,
    /// Wait until the deployed release is up again.
    Release,
    /// Make the next release the deployed release, and wait until it is up.
    Upgrade,
    /// Wait until this Job has finished. The Job is allowed to fail, since other faults may be in place.
    Job { namespace: String, name: String },
}
