//! What a check says about itself: what it reads, and which intervals it applies to.

use super::facts::Facts;
use super::reader::Judge;
use super::recording::Effect;
use super::terms::Terms;

/// What a check needs beyond the samples that are always taken: the status of stores more often or in more detail, or a
/// probe that would disturb other experiments.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub enum Source {
    /// The status of the stores.
    Stores,
    /// The status of the sharded stores.
    Shards,
    /// The status with the Sentinels.
    Sentinels,
    /// The status with the values of the promised settings.
    Settings,
    /// The quorums that the stores report.
    Quorums,
    Histories,
    Restarts,
    Evictions,
    Disks,
    Files,
    Terminations,
    Changes,
    Logins,
    Datasets,
    Certificates,
    SpareNode,
}

/// A fault as it is written in a file.
#[derive(Debug, Clone, Copy)]
pub struct Shape {
    pub effect: Effect,
    pub is_on_nodes: bool,
    /// Whether pods are deleted without their grace period.
    pub is_abrupt: bool,
    /// Whether a target is `all` or `majority`.
    pub hits_majority: bool,
    /// Whether every target is a `replica`.
    pub spares_primary: bool,
}

/// The faults without which a check has nothing to judge.
#[derive(Clone, Copy)]
pub struct Wanted {
    pub fits: fn(Shape) -> bool,
    /// As in "`CHECK` needs …".
    pub words: &'static str,
}

/// What else has to be in a check's file.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Requirement {
    /// The faults last until the deployment has settled, unless the file gives them another end.
    Settling,
    /// The same, and no other end will do.
    OnlySettling,
    /// The step has this action under `meanwhile`.
    Action(&'static str),
    /// The experiment has `clients.timeout`.
    Timeout,
    /// The experiment has this check under `before`.
    Before(&'static str),
}

#[derive(Clone, Copy)]
pub struct Definition {
    /// The parts, each of which is asked until it is decided.
    pub judges: &'static [Judge],
    pub reads: &'static [Source],
    /// `None` if the check applies to any fault.
    pub wanted: Option<Wanted>,
    pub requirements: &'static [Requirement],
    /// Whether the check also applies before the first fault.
    pub needs_no_fault: bool,
    /// Whether the check applies to a step without faults, although it asks something of faults.
    follows_actions: bool,
    /// Whether an experiment that names the check has it judge all steps as one interval, and not each step.
    pub spans_steps: bool,
    /// Adds the limits that the check sets for the judge.
    pub terms: fn(&Facts<'_>, &mut Terms),
}

impl Definition {
    pub(super) const fn new(judges: &'static [Judge]) -> Self {
        Self {
            judges,
            reads: &[],
            wanted: None,
            requirements: &[],
            needs_no_fault: false,
            follows_actions: false,
            spans_steps: false,
            terms: |_, _| (),
        }
    }

    pub(super) const fn reads(self, reads: &'static [Source]) -> Self {
        Self { reads, ..self }
    }

    pub(super) const fn after(self, wanted: Wanted) -> Self {
        Self { wanted: Some(wanted), ..self }
    }

    pub(super) const fn requires(self, requirements: &'static [Requirement]) -> Self {
        Self { requirements, ..self }
    }

    pub(super) const fn also_before(self) -> Self {
        Self { needs_no_fault: true, follows_actions: true, ..self }
    }

    pub(super) const fn also_after_actions(self) -> Self {
        Self { follows_actions: true, ..self }
    }

    pub(super) const fn over_all_steps(self) -> Self {
        Self { spans_steps: true, ..self }
    }

    pub(super) const fn with_terms(self, terms: fn(&Facts<'_>, &mut Terms)) -> Self {
        Self { terms, ..self }
    }

    /// Whether the check has something to judge after an action, without any fault.
    pub fn applies_to_actions(&self) -> bool {
        self.follows_actions || (self.wanted.is_none() && !self.requirements.contains(&Requirement::Settling))
    }

    /// Whether the check has something to judge after these faults.
    pub fn applies_to(&self, mut faults: impl Iterator<Item = Shape>) -> bool {
        self.wanted.is_none_or(|wanted| faults.any(wanted.fits))
    }
}
