//! The faults that some checks need.

use super::definition::Wanted;
use super::recording::Effect::{self, CutFromClients, CutFromPeers, Down, Evicted, Replaced, RolledOut, Silent};

pub(super) const PRIMARY_AWAY: Wanted = Wanted {
    fits: |fault| matches!(fault.effect, Down | Silent | CutFromPeers) && !fault.spares_primary && !fault.hits_majority,
    words: "a fault that keeps a primary away from its replicas, such as `crash: {primary: db}`",
};
pub(super) const PRIMARY_ENDED: Wanted = Wanted {
    fits: |fault| matches!(fault.effect, Down | Replaced) && !fault.spares_primary,
    words: "a fault that ends a primary, such as `kill: {primary: db}`",
};
pub(super) const MEMBERS_AWAY: Wanted = Wanted {
    fits: |fault| matches!(fault.effect, Down | Silent),
    words: "a fault that keeps members down or frozen, such as `stop-node-of`",
};
pub(super) const NO_QUORUM: Wanted = Wanted {
    fits: |fault| matches!(fault.effect, Down | Silent | CutFromPeers | CutFromClients),
    words: "a fault that leaves members without a quorum, such as `crash: {majority: db}`",
};
pub(super) const PARTITION: Wanted = Wanted {
    fits: |fault| matches!(fault.effect, CutFromPeers | CutFromClients),
    words: "a majority and a minority: `partition-from-peers` or `partition-from-clients`",
};
pub(super) const NODE_OUTAGE: Wanted = Wanted {
    fits: |fault| fault.is_on_nodes && matches!(fault.effect, Down | Silent),
    words: "a lost node: `stop-node-of`, `freeze-node-of` or `isolate-node-of`",
};
/// On a node that still runs, the old pod would keep writing to the volume.
pub(super) const NODE_OFF: Wanted =
    Wanted { fits: |fault| fault.is_on_nodes && fault.effect == Down, words: "a node without power: `stop-node-of`" };
/// If only some members lost power, the others would still have the data that those had not synced.
pub(super) const POWER_LOSS: Wanted = Wanted {
    fits: |fault| fault.is_on_nodes && fault.effect == Down && fault.hits_majority,
    words: "a power loss of every member of a store, such as `stop-node-of: {all: db}`",
};
pub(super) const PODS_KILLED: Wanted = Wanted {
    fits: |fault| matches!(fault.effect, Down | Replaced),
    words: "a fault that ends pods, such as `crash` or `kill`",
};
pub(super) const PODS_REPLACED: Wanted = Wanted {
    fits: |fault| matches!(fault.effect, Replaced | Evicted | RolledOut | Effect::Upgraded),
    words: "a fault that replaces pods, such as `kill` or `restart`",
};
pub(super) const PODS_TERMINATE: Wanted = Wanted {
    fits: |fault| (PODS_REPLACED.fits)(fault) && !fault.is_abrupt,
    words: "a fault that gives pods their grace period, such as `restart` or `stop`",
};
pub(super) const EVICTIONS: Wanted =
    Wanted { fits: |fault| fault.effect == Evicted, words: "evictions: `drain-node-of` or `exhaust-pdbs`" };
pub(super) const DRAIN: Wanted =
    Wanted { fits: |fault| fault.effect == Evicted && fault.is_on_nodes, words: "a drain: `drain-node-of`" };
pub(super) const ROLLOUT: Wanted = Wanted {
    fits: |fault| matches!(fault.effect, RolledOut | Effect::Upgraded | Effect::BadRelease),
    words: "a rollout, such as `restart` or `upgrade`",
};
pub(super) const UPGRADE: Wanted = Wanted { fits: |fault| fault.effect == Effect::Upgraded, words: "an `upgrade`" };
pub(super) const BAD_RELEASE: Wanted = Wanted {
    fits: |fault| fault.effect == Effect::BadRelease,
    words: "a release to roll back: `bad-release` or `fail-migrations`",
};
pub(super) const API_OUTAGE: Wanted = Wanted {
    fits: |fault| fault.effect == Effect::ApiDown,
    words: "an outage of the API server: `api-outage-after-kill`",
};
pub(super) const FULL_VOLUME: Wanted =
    Wanted { fits: |fault| fault.effect == Effect::VolumesFull, words: "a full volume: `fill-volumes-of`" };
pub(super) const RENEWAL: Wanted =
    Wanted { fits: |fault| fault.effect == Effect::Renewed, words: "a new certificate: `renew-certificate`" };
pub(super) const HIGH_LOAD: Wanted =
    Wanted { fits: |fault| fault.effect == Effect::HighLoad, words: "a load that needs all pods: `cpu-load`" };
pub(super) const MODERATE_LOAD: Wanted =
    Wanted { fits: |fault| fault.effect == Effect::ModerateLoad, words: "a load that ends: `moderate-cpu-load`" };
pub(super) const LOW_LOAD: Wanted =
    Wanted { fits: |fault| fault.effect == Effect::LowLoad, words: "a load that rises: `load-below-target`" };
