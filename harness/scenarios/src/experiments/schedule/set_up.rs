//! How a cluster has to be set up for an experiment. All experiments of a file share one cluster.

use super::{Placeholder, Schedule};
use gauntlet_faults::Fault;
use gauntlet_model::contract::check::Validation;
use gauntlet_recording::scenario::ClusterNeed;

/// A special cluster set-up that an experiment needs. A cluster has at most one.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum SetUp {
    JustStarted,
    PreviousRelease,
    SeparateVolumes,
    Zones,
    /// The experiment removes the deployment at its end.
    Disposable,
}

impl SetUp {
    /// Whether only one experiment can use the set-up. For example, after one experiment a deployment no longer counts
    /// as just started.
    pub fn is_used_up(self) -> bool {
        matches!(self, Self::JustStarted | Self::PreviousRelease)
    }

    pub fn cluster(self) -> ClusterNeed {
        match self {
            Self::JustStarted | Self::Disposable => ClusterNeed::JustStarted,
            Self::PreviousRelease => ClusterNeed::PreviousRelease,
            Self::SeparateVolumes => ClusterNeed::SeparateVolumes,
            Self::Zones => ClusterNeed::Zones,
        }
    }

    /// The key in an experiment file that asks for this set-up.
    fn key(self) -> &'static str {
        match self {
            Self::JustStarted => "atStart",
            Self::PreviousRelease => "upgrade",
            Self::SeparateVolumes => "fill-volumes-of",
            Self::Zones => "$busiest-zone",
            Self::Disposable => "helm-uninstalls",
        }
    }

    fn conflict_with(self, earlier: Self) -> Option<String> {
        if self == earlier {
            (self.is_used_up() || self == Self::Disposable)
                .then(|| format!("a test can have only one `{}`", self.key()))
        } else {
            Some(format!("a test cannot have both `{}` and `{}`", earlier.key(), self.key()))
        }
    }
}

impl Schedule {
    /// The set-ups that the experiment needs, one for each fault, check or setting that needs one.
    pub fn set_ups(&self) -> impl Iterator<Item = SetUp> {
        let of_faults = self.faults().filter_map(|fault| match fault {
            Fault::Upgrade => Some(SetUp::PreviousRelease),
            Fault::FillVolumesOf(_) => Some(SetUp::SeparateVolumes),
            _ => None,
        });
        let of_zone = self.steps.iter().filter(|step| step.placeholder() == Some(Placeholder::BusiestZone));
        let at_start = self.at_start.then_some(SetUp::JustStarted);
        let at_end = self.uninstalls().then_some(SetUp::Disposable);
        at_start.into_iter().chain(at_end).chain(of_faults).chain(of_zone.map(|_| SetUp::Zones))
    }
}

/// Reports an experiment whose set-up conflicts with that of an earlier experiment in the same file.
pub fn check(entry: &Schedule, validation: &mut Validation<'_>) {
    let overlays = validation.overlay_names(&entry.overlays);
    let earlier = validation.contract.entries::<Schedule>().iter().take_while(|other| !std::ptr::eq(*other, entry));
    let in_same_overlay =
        earlier.filter(|entry| validation.overlay_names(&entry.overlays).iter().any(|name| overlays.contains(name)));
    let mut needed: Vec<SetUp> = in_same_overlay.flat_map(Schedule::set_ups).collect();
    for set_up in entry.set_ups() {
        if let Some(conflict) = needed.iter().find_map(|earlier| set_up.conflict_with(*earlier)) {
            let hint = "they share one cluster: move one to a file of its own";
            return validation.add_hinted(&entry.name, conflict, hint);
        }
        needed.push(set_up);
    }
}

#[cfg(test)]
mod tests {
    use crate::experiments::schedule::testing;

    #[test]
    fn experiments_of_one_file_must_fit_on_one_cluster() {
        let upgrade = "steps: [{faults: [upgrade]}]";
        let fill = "steps: [{faults: [{fill-volumes-of: db}]}]";
        let start = "atStart: true, steps: [{faults: [{kill: db}]}]";
        for (first, second, overlay, expected) in [
            (fill, fill, "a", ""),
            (upgrade, upgrade, "b", ""),
            (upgrade, upgrade, "a", "only one `upgrade`"),
            (fill, "steps: [{faults: [upgrade, upgrade]}]", "b", "only one `upgrade`"),
            (start, start, "a", "only one `atStart`"),
            (upgrade, fill, "a", "both `upgrade` and `fill-volumes-of`"),
            (start, upgrade, "a", "both `atStart` and `upgrade`"),
        ] {
            let overlays = "name: a\noverlays: {a: {path: a, default: true}, b: {path: b}}";
            let text = format!("{{overlays: [a], {first}}}\n---\n{{overlays: [{overlay}], {second}}}");
            let problems = testing::problems(overlays, &text);
            assert!(problems.contains(expected) && problems.is_empty() == expected.is_empty(), "{text}: {problems}");
        }
    }
}
