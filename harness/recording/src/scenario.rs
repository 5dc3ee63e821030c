//! Static scenario metadata, and scenario selection from the command line.

use gauntlet_findings::duration::HumanDuration;
use gauntlet_model::capability::Capability;
use serde::{Deserialize, Serialize};

/// Which cluster a scenario may run on.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum ClusterNeed {
    /// A cluster shared with other scenarios; each leaves it healed.
    Shared,
    /// A cluster on which the deployment has just started, so that data from its set-up may not be on disk yet.
    JustStarted,
    /// A dedicated cluster whose zones have several nodes each.
    Zones,
    /// A dedicated cluster that runs the previous release, to be upgraded.
    PreviousRelease,
    /// A dedicated cluster on which each volume is a file system that can be filled.
    SeparateVolumes,
}

impl ClusterNeed {
    /// Whether the cluster must be created for the scenario and cannot be reused by others.
    pub fn is_particular(self) -> bool {
        matches!(self, Self::Zones | Self::PreviousRelease | Self::SeparateVolumes)
    }
}

/// A scenario's name, summary and requirements, fixed at compile time.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Info {
    /// `family.name`, for example `redis.failover`.
    pub name: &'static str,
    /// The group to which the scenario belongs. A filter that matches the group's name selects all of its scenarios.
    pub group: Option<&'static str>,
    /// One sentence that says what the scenario does and what it expects.
    pub summary: &'static str,
    pub needs: &'static [Capability],
    pub cluster: ClusterNeed,
    /// The time limit for each subject, such as each store, that the scenario tests. If it is exceeded, the verdict is
    /// inconclusive.
    pub deadline: HumanDuration,
    /// How long the scenario usually takes for each subject, excluding cluster start-up. Used to balance shards and to
    /// estimate the remaining time.
    pub expected: HumanDuration,
    /// Whether the scenario needs a contract. Other scenarios also run on plain manifests.
    pub needs_contract: bool,
    /// Whether the scenario is a smoke test: it is quick, and most broken deployments fail it.
    pub is_smoke_test: bool,
    /// Whether the scenario is slow. A run without any promises from a contract should finish within minutes, so it
    /// omits a slow scenario unless the user selects it.
    pub takes_long: bool,
    /// Whether only a running cluster can show if the scenario has anything to test. If `takes_long` is set too, the
    /// scenario runs only if the user selects it or it checks one of the contract's promises.
    pub is_optional: bool,
    /// Whether the scenario starts Jobs of the deployment that may change external systems. Runs on an existing cluster
    /// omit such a scenario unless it is selected.
    pub may_reach_outside: bool,
    /// Whether the scenario only observes the deployment, without injecting faults, replacing pods or putting load on
    /// them.
    pub disturbs_nothing: bool,
    /// Whether the scenario removes the deployment or may change it permanently, so that no other scenario can run on
    /// the cluster afterwards.
    pub spends_deployment: bool,
    /// Whether the limits on downtime and failed requests do not apply, because the scenario's faults may overlap and
    /// cause more downtime than those limits allow for. Requests during the faults are measured but cannot fail a
    /// check. Data loss and recovery are checked as usual.
    pub suspends_availability: bool,
}

impl Info {
    /// The names that select the scenario.
    pub fn names(&self) -> Vec<&'static str> {
        std::iter::once(self.name).chain(self.group).collect()
    }

    /// Defaults that suit most scenarios. Each scenario sets its own `name` and `summary`.
    pub const USUAL: Self = Self {
        name: "",
        group: None,
        summary: "",
        needs: &[],
        cluster: ClusterNeed::Shared,
        deadline: HumanDuration::from_secs(1200),
        expected: HumanDuration::from_secs(60),
        needs_contract: true,
        is_smoke_test: false,
        takes_long: false,
        is_optional: false,
        may_reach_outside: false,
        disturbs_nothing: false,
        spends_deployment: false,
        suspends_availability: false,
    };
}

/// Scenario filters, with the same semantics as in `cargo test`.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct Selection {
    /// A scenario is selected when its name contains any of these, or when there are none.
    pub filters: Vec<String>,
    /// Whether a pattern in `filters` or `skip` must equal the whole name, instead of being a part of it.
    pub exact: bool,
    pub skip: Vec<String>,
}

impl Selection {
    /// Whether the filters select the scenario with these [names](Info::names).
    pub fn selects(&self, names: &[&str]) -> bool {
        let matches = |pattern: &String| names.iter().any(|name| self.matches(pattern, name));
        (self.filters.is_empty() || self.filters.iter().any(matches)) && !self.skip.iter().any(matches)
    }

    /// Filters that select none of `names`: most likely typos.
    pub fn idle_filters<'a>(&'a self, names: &[&str]) -> Vec<&'a str> {
        let hits = |filter: &str| names.iter().any(|name| self.matches(filter, name));
        self.filters.iter().map(String::as_str).filter(|filter| !hits(filter)).collect()
    }

    fn matches(&self, pattern: &str, name: &str) -> bool {
        if self.exact { name == pattern } else { name.contains(pattern) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn selection(filters: &[&str], exact: bool, skip: &[&str]) -> Selection {
        let owned = |list: &[&str]| list.iter().map(|s| (*s).to_owned()).collect();
        Selection { filters: owned(filters), exact, skip: owned(skip) }
    }

    #[test]
    fn selection_means_what_it_means_to_cargo_test() {
        for (filters, exact, skip, selected) in [
            (&[][..], false, &[][..], true),
            (&["redis"], false, &[], true),
            (&["drain"], false, &[], false),
            (&["drain", "redis"], false, &[], true),
            (&["redis"], true, &[], false),
            (&["redis.failover"], true, &[], true),
            (&[], false, &["fail"], false),
            (&[], true, &["fail"], true),
            (&["redis"], false, &["failover"], false),
        ] {
            assert_eq!(selection(filters, exact, skip).selects(&["redis.failover"]), selected, "{filters:?} {skip:?}");
        }
    }

    #[test]
    fn a_filter_that_selects_nothing_is_named() {
        assert_eq!(selection(&["redis", "rediss"], false, &[]).idle_filters(&["redis.failover"]), ["rediss"]);
    }
}
