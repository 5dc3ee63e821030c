//! Records, for each workload, what a scenario or a run has tested and what it could not test.

use crate::check::Check;
use gauntlet_findings::built_in_check;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;

/// What was tested of one workload.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Coverage {
    pub namespace: String,
    pub workload: String,
    /// What ran in the workload's containers.
    pub programs: BTreeSet<Program>,
    /// What Gauntlet's clients sent to the workload.
    pub requests: BTreeSet<Requests>,
    /// What is known about the workload's data: one entry from each scenario. Empty if the workload keeps no data.
    pub data: BTreeSet<Data>,
    /// The kinds of the faults that were proven to take effect on the workload.
    pub faults: BTreeSet<String>,
    pub gaps: BTreeSet<Gap>,
}

/// What runs in a container.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Program {
    /// The container's own image.
    Real,
    /// The program of the same name from this machine's packages.
    Packaged,
    Stub,
}

/// A kind of request, ordered from the most thorough test to the least.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Requests {
    Records,
    Jobs,
    /// Writes and reads in the protocol of a store.
    Writes,
    /// Requests for a URL that a contract or an Ingress names.
    Urls,
    /// The request of the workload's readiness probe, or the ping of a store's protocol.
    Probes,
    /// TCP connections on which nothing is sent.
    Connections,
}

/// What a scenario has found out about a workload's data, from the least to the most important.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Data {
    NotVerified,
    /// The workload is a store without a PVC, and nothing was verified.
    NoVolume,
    /// Only the location of the workload's files was checked.
    FilesOnly,
    /// Clients wrote to the workload during a fault, but any loss of data would have been tolerated.
    LossNotJudged,
    /// The writes that the workload acknowledged were read back.
    Verified,
    /// Nothing was lost, but a value was stale, wrong or stored twice.
    Wrong,
    Lost,
}

/// Why a part of a workload is not tested by any scenario. A gap does not affect the exit code.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Gap {
    Stub,
    /// The workload keeps data, but Gauntlet has no client that can write to it.
    NoDriver,
    /// The workload has a Service, and the contract describes no requests that write.
    NoRecords,
}

/// Merges the entries that describe the same workload, so that each workload has one entry.
pub fn merged<'a>(entries: impl IntoIterator<Item = &'a Coverage>) -> Vec<Coverage> {
    let mut all: Vec<Coverage> = Vec::new();
    for entry in entries {
        let Some(known) =
            all.iter_mut().find(|other| other.namespace == entry.namespace && other.workload == entry.workload)
        else {
            all.push(entry.clone());
            continue;
        };
        known.programs.extend(&entry.programs);
        known.requests.extend(&entry.requests);
        known.data.extend(&entry.data);
        known.faults.extend(entry.faults.iter().cloned());
        known.gaps.extend(&entry.gaps);
    }
    all
}

/// Whether the check only records that its subject could not be tested.
pub fn is_untested(check: &Check) -> bool {
    check.promise == built_in_check::COMPLETE.id
}

/// A non-empty file that was found in a writable location of a container.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct ContainerFile {
    /// The mount point of the file's volume; `/` for the container's own file system.
    pub mount: String,
    /// The file's absolute path in the container.
    pub path: String,
    /// Whether the file has changed since the container was created.
    pub is_new: bool,
}
