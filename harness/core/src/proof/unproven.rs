//! Why a claim about a fault could not be proven.

use super::{Connections, Observed};
use crate::error::Error;
use serde::{Deserialize, Serialize};

/// Why a proof is missing. Times are in microseconds, sizes in bytes.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Unproven {
    /// The scenario ended before the claim was checked.
    NotChecked,
    /// The state to compare with was not recorded before the fault.
    NotRecorded,
    /// A message from an API, a store or a program, or an error message.
    Message { text: String },
    /// A wait timed out. The texts are those that it reported as progress.
    TimedOut { awaited: String, after_us: u64, last_seen: String },
    /// An observation that contradicts the claim.
    Instead { observed: Box<Observed> },

    /// The replacement of a killed container runs during the fault, or is paused after it.
    Successor { container: String, is_paused: bool },
    /// A node renewed its lease during its outage, at the time that the lease states.
    LeaseRenewed { node: String, at: String },

    /// No connection was answered before the fault; within that time, where the fault is a delay.
    NoAnswerBefore {
        #[serde(default, skip_serializing_if = "Option::is_none")]
        within_us: Option<u64>,
    },
    /// Connections are answered despite the fault; within that time, where the fault is a delay.
    StillAnswered {
        connections: Connections,
        #[serde(default, skip_serializing_if = "Option::is_none")]
        within_us: Option<u64>,
    },
    /// None of the counted packets was delayed.
    NothingDelayed { of: u64 },
    /// A node's traffic is not shaped during the fault, or is still shaped after it.
    Shaping { node: String, is_shaped: bool },

    /// A release changes no workload.
    NoWorkloadChanged,
    /// The pod that migrated a database may have finished its step before it was killed.
    KilledTooLate { pod: String },
    /// An object's fields have their previous values during the fault, or other values after it.
    Fields { are_as_before: bool },

    /// The pods of a StatefulSet have no claims to delete.
    NoClaims { stateful_set: String },
    /// A volume that should be too small took `fits`, and the backup needs `needed`.
    VolumeNotFull { fits: u64, needed: u64 },
    /// The file that was read is not in the expected state, compared with the undamaged one.
    File { file: String, size: u64, original: String, original_size: u64, is_same_content: bool },

    /// Without a fault: not every client completed this many operations.
    ClientsStalled { operations: u64, is_after_backup: bool },

    /// Free text recorded by an older version of Gauntlet.
    #[serde(untagged)]
    Recorded(String),
}

impl Unproven {
    pub fn instead(observed: Observed) -> Self {
        Self::Instead { observed: Box::new(observed) }
    }
}

impl From<Error> for Unproven {
    fn from(error: Error) -> Self {
        Self::Message { text: error.message }
    }
}
