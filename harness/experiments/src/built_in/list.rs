//! The names under which the built-in experiments run.

use super::{BuiltIn, Subjects, promises};
use crate::autoscaler;
use gauntlet_chaos::api_outage::ApiOutage;
use gauntlet_chaos::full_volume::VolumesFull;
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_chaos::load::LoadPods;
use gauntlet_chaos::outage::NodeOutage;
use gauntlet_chaos::traffic::{CutTraffic, DisturbTraffic};
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::expectation::{
    BOUNDS_REQUESTS, DRAINS, KEEPS_DATA, OUTLASTS_DEPENDENCIES, REAPPLIES, REPLACES, SCALES, SCALES_DOWN, UPGRADES,
    USES_CLAIMS,
};
use gauntlet_core::scenario::ClusterNeed;
use gauntlet_core::{Capability, Info};

/// The text of the experiment with this name.
macro_rules! text {
    ($name:literal) => {
        include_str!(concat!("../../../../scenarios/experiments/", $name, ".yaml"))
    };
}

/// They judge where pods and primaries are, and so come before the faults that move those.
static OF_PLACEMENT: &[&BuiltIn] = &[&NODE_LOSS, &STORE_PARTITION, &STORE_POWER_LOSS];

/// They find many of the defects in the track record.
static REPLACEMENTS: &[&BuiltIn] = &[&RELEASE_REAPPLY, &RELEASE_RESTART, &POD_KILL];

static OF_MEMBERS: &[&BuiltIn] = &[
    &REDIS_FAILOVER,
    &NATS_PEER_LOSS,
    &NATS_QUORUM_LOSS,
    &NATS_PARTITION,
    &ETCD_MEMBER_LOSS,
    &POSTGRES_RESTART,
    &POSTGRES_FAILOVER,
    &POSTGRES_NODE_FAILOVER,
    &MYSQL_RESTART,
];

/// They leave a node empty.
static EVICTIONS: &[&BuiltIn] = &[&NODE_FREEZE, &NODE_ISOLATION, &DRAIN_QUORUM, &DRAIN_NODES];

/// Those that come before the backups on one deployment, in order.
pub fn first() -> Vec<&'static BuiltIn> {
    [OF_PLACEMENT, REPLACEMENTS, OF_MEMBERS, EVICTIONS].concat()
}

/// Those that come after the backups.
pub static LATER: &[&BuiltIn] = &[
    &WORKER_LOSS,
    &RELEASE_ROLLBACK,
    &DEPENDENCY_OUTAGE,
    &DEPENDENCY_SLOW,
    &DNS_OUTAGE,
    &API_OUTAGE,
    &CERTIFICATE_RENEWAL,
    &AUTOSCALER_LOAD,
    &AUTOSCALER_SCALE_DOWN,
];

/// Those that need a cluster of their own.
pub static LAST: &[&BuiltIn] = &[&DISK_FULL, &ZONE_LOSS, &RELEASE_UPGRADE];

pub fn all() -> Vec<&'static BuiltIn> {
    [&first(), LATER, LAST].concat()
}

pub static STORE_PARTITION: BuiltIn = BuiltIn {
    info: Info {
        name: "store.partition",
        summary: "a primary is cut off from its peers, then one is frozen: one primary remains, \
                  with no more losses than allowed",
        needs: &[CutTraffic::NEEDS],
        needs_contract: false,
        is_optional: true,
        expected: HumanDuration::from_secs(90),
        ..Info::USUAL
    },
    files: &[text!("primary-partition")],
    subjects: Subjects::Stores {
        protocols: &["redis", "postgres"],
        words: "Redis or PostgreSQL that is meant to survive the loss of a member",
    },
};

pub static REDIS_FAILOVER: BuiltIn = BuiltIn {
    info: Info {
        name: "redis.failover",
        summary: "a primary is killed and kept down: a replica takes over in time and nothing replicated is lost",
        needs: &[HoldContainer::NEEDS],
        needs_contract: false,
        expected: HumanDuration::from_secs(50),
        ..Info::USUAL
    },
    files: &[text!("sentinel-loss"), text!("failover"), text!("primary-replacement")],
    subjects: Subjects::Stores { protocols: &["redis"], words: "Redis that is meant to survive the loss of a member" },
};

pub static NATS_PEER_LOSS: BuiltIn = BuiltIn {
    info: Info {
        name: "nats.peer-loss",
        summary: "each NATS server in turn is killed, a stream's leader first: service resumes and nothing is lost",
        needs: &[HoldContainer::NEEDS],
        needs_contract: false,
        ..Info::USUAL
    },
    files: &[text!("voter-loss")],
    subjects: Subjects::Stores {
        protocols: &["nats"],
        words: "JetStream cluster that is meant to survive the loss of a member",
    },
};

pub static NATS_QUORUM_LOSS: BuiltIn = BuiltIn {
    info: Info {
        name: "nats.quorum-loss",
        summary: "most NATS servers are down for longer than probes tolerate: nothing is acknowledged, nothing is lost",
        needs: &[HoldContainer::NEEDS],
        needs_contract: false,
        takes_long: true,
        ..Info::USUAL
    },
    files: &[text!("quorum-loss")],
    subjects: Subjects::Stores {
        protocols: &["nats"],
        words: "JetStream cluster that is meant to survive the loss of a member",
    },
};

pub static NATS_PARTITION: BuiltIn = BuiltIn {
    info: Info {
        name: "nats.partition",
        summary: "servers are cut off from peers, then from clients: the minority acknowledges nothing, \
                  the majority goes on",
        needs: &[CutTraffic::NEEDS],
        needs_contract: false,
        takes_long: true,
        ..Info::USUAL
    },
    files: &[text!("voter-partition")],
    subjects: Subjects::Stores {
        protocols: &["nats"],
        words: "JetStream cluster that is meant to survive the loss of a member",
    },
};

pub static ETCD_MEMBER_LOSS: BuiltIn = BuiltIn {
    info: Info {
        name: "etcd.member-loss",
        summary: "each member of an etcd is lost in turn, then its quorum: writes go on, or none is acknowledged, \
                  and nothing is lost",
        needs: &[HoldContainer::NEEDS],
        needs_contract: false,
        ..Info::USUAL
    },
    files: &[text!("voter-loss"), text!("quorum-loss")],
    subjects: Subjects::Stores { protocols: &["etcd"], words: "etcd that is meant to survive the loss of a member" },
};

pub static POSTGRES_RESTART: BuiltIn = BuiltIn {
    info: Info {
        name: "postgres.restart",
        summary: "the pods of a database are lost: it serves again, with everything that it had committed",
        ..Info::USUAL
    },
    files: &[text!("store-restart")],
    subjects: Subjects::Stores { protocols: &["postgres"], words: "PostgreSQL that clients use" },
};

pub static POSTGRES_FAILOVER: BuiltIn = BuiltIn {
    info: Info {
        name: "postgres.failover",
        summary: "the primary of a database is killed and kept down: a replica takes over in time with all \
                  that was committed",
        needs: &[HoldContainer::NEEDS],
        needs_contract: false,
        ..Info::USUAL
    },
    files: &[text!("failover"), text!("primary-replacement")],
    subjects: Subjects::Stores {
        protocols: &["postgres"],
        words: "PostgreSQL that is meant to survive the loss of a member",
    },
};

pub static POSTGRES_NODE_FAILOVER: BuiltIn = BuiltIn {
    info: Info {
        name: "postgres.node-failover",
        summary: "the node of a database's primary is stopped: a replica takes over in time with all \
                  that was committed",
        needs: &[NodeOutage::NEEDS],
        needs_contract: false,
        // `postgres.failover` alone covers most of what the two find.
        takes_long: true,
        ..Info::USUAL
    },
    files: &[text!("node-failover")],
    subjects: Subjects::Stores {
        protocols: &["postgres"],
        words: "PostgreSQL that is meant to survive the loss of a member",
    },
};

pub static MYSQL_RESTART: BuiltIn = BuiltIn {
    info: Info {
        name: "mysql.restart",
        summary: "the pods of a database are lost: it serves again, with everything that it had committed",
        ..Info::USUAL
    },
    files: &[text!("store-restart")],
    subjects: Subjects::Stores { protocols: &["mysql"], words: "MySQL or MariaDB that clients use" },
};

pub static NODE_LOSS: BuiltIn = BuiltIn {
    info: Info {
        name: "node.loss",
        summary: "a node is stopped and comes back: Services with several replicas answer, pods are ready again",
        needs: &[NodeOutage::NEEDS],
        needs_contract: false,
        deadline: HumanDuration::from_secs(1500),
        expected: HumanDuration::from_secs(75),
        ..Info::USUAL
    },
    files: &[text!("node-loss")],
    subjects: Subjects::Deployment(|deployment| promises::listing(deployment, &[KEEPS_DATA])),
};

pub static NODE_FREEZE: BuiltIn = BuiltIn {
    info: Info {
        name: "node.freeze",
        summary: "a node is frozen until its pods are evicted, then resumes: they are replaced, and none is left over",
        needs: &[NodeOutage::NEEDS],
        needs_contract: false,
        deadline: HumanDuration::from_secs(1500),
        expected: HumanDuration::from_secs(75),
        // `node.loss` alone covers most of what the three find.
        takes_long: true,
        ..Info::USUAL
    },
    files: &[text!("node-freeze")],
    subjects: Subjects::Deployment(|deployment| promises::listing(deployment, &[])),
};

pub static NODE_ISOLATION: BuiltIn = BuiltIn {
    info: Info {
        name: "node.isolation",
        summary: "a node is cut off until its pods are evicted, then reconnected: they are replaced, \
                  and none is left over",
        needs: &[NodeOutage::NEEDS],
        needs_contract: false,
        deadline: HumanDuration::from_secs(1500),
        expected: HumanDuration::from_secs(75),
        takes_long: true,
        ..Info::USUAL
    },
    files: &[text!("node-isolation")],
    subjects: Subjects::Deployment(|deployment| promises::listing(deployment, &[])),
};

pub static DRAIN_NODES: BuiltIn = BuiltIn {
    info: Info {
        name: "drain.nodes",
        summary: "every node is drained in turn: drains complete, Services with several replicas answer",
        needs: &[Capability::DrainNodes],
        needs_contract: false,
        deadline: HumanDuration::from_secs(1800),
        expected: HumanDuration::from_secs(55),
        ..Info::USUAL
    },
    files: &[text!("node-drain")],
    subjects: Subjects::Deployment(|deployment| promises::listing(deployment, &[DRAINS])),
};

pub static RELEASE_REAPPLY: BuiltIn = BuiltIn {
    info: Info {
        name: "release.reapply",
        summary: "the same release is applied again and restarted: clients keep their access and their data",
        needs_contract: false,
        expected: HumanDuration::from_secs(40),
        ..Info::USUAL
    },
    files: &[text!("reapply")],
    subjects: Subjects::Deployment(|deployment| promises::listing(deployment, &[REAPPLIES])),
};

pub static RELEASE_RESTART: BuiltIn = BuiltIn {
    info: Info {
        name: "release.restart",
        summary: "all workloads are restarted: the restart completes, Services with several replicas answer",
        needs_contract: false,
        expected: HumanDuration::from_secs(40),
        ..Info::USUAL
    },
    files: &[text!("rolling-restart")],
    subjects: Subjects::Deployment(promises::release_restart),
};

pub static POD_KILL: BuiltIn = BuiltIn {
    info: Info {
        name: "pod.kill",
        summary: "a pod of each workload is lost: it is replaced, Services with several replicas answer",
        needs_contract: false,
        deadline: HumanDuration::from_secs(3600),
        expected: HumanDuration::from_secs(30),
        ..Info::USUAL
    },
    files: &[text!("pod-kill")],
    subjects: Subjects::Deployment(|deployment| promises::listing(deployment, &[REPLACES, USES_CLAIMS])),
};

pub static DRAIN_QUORUM: BuiltIn = BuiltIn {
    info: Info {
        name: "drain.quorum",
        summary: "every budget is used up and nodes are drained: no eviction breaks a quorum, \
                      and clients lose nothing",
        needs: &[Capability::DrainNodes],
        needs_contract: false,
        deadline: HumanDuration::from_secs(1800),
        expected: HumanDuration::from_secs(150),
        ..Info::USUAL
    },
    files: &[text!("quorum-drain")],
    subjects: Subjects::Deployment(promises::drain_quorum),
};

pub static STORE_POWER_LOSS: BuiltIn = BuiltIn {
    info: Info {
        name: "store.power-loss",
        summary: "all nodes of the stores lose their power at once: they serve again, \
                      with what they had to write to disk",
        needs: &[NodeOutage::NEEDS, Capability::LoseUnsynced, Capability::MakeVolumes],
        deadline: HumanDuration::from_secs(1800),
        expected: HumanDuration::from_secs(80),
        ..Info::USUAL
    },
    files: &[text!("power-loss")],
    subjects: Subjects::Deployment(promises::store_power_loss),
};

pub static WORKER_LOSS: BuiltIn = BuiltIn {
    info: Info {
        name: "worker.loss",
        summary: "workers are killed under load: every accepted job finishes once, and is rerun only after a kill",
        needs: &[HoldContainer::NEEDS],
        // A real kubelet delays nine restarts by 20 minutes in all.
        deadline: HumanDuration::from_secs(2400),
        ..Info::USUAL
    },
    files: &[text!("worker-loss")],
    subjects: Subjects::Deployment(promises::worker_loss),
};

pub static RELEASE_ROLLBACK: BuiltIn = BuiltIn {
    info: Info {
        name: "release.rollback",
        summary: "a release does not start: the old pods go on serving, \
                      and a rollback restores everything without loss",
        deadline: HumanDuration::from_secs(1800),
        needs_contract: false,
        takes_long: true,
        expected: HumanDuration::from_secs(90),
        ..Info::USUAL
    },
    files: &[text!("rollback")],
    subjects: Subjects::Deployment(promises::release_rollback),
};

pub static DEPENDENCY_OUTAGE: BuiltIn = BuiltIn {
    info: Info {
        name: "dependency.outage",
        summary: "calls between workloads are refused, unanswered and reset: callers are not restarted, \
                      and recover by themselves",
        needs: &[DisturbTraffic::NEEDS],
        deadline: HumanDuration::from_secs(3600),
        needs_contract: false,
        is_optional: true,
        expected: HumanDuration::from_secs(45),
        ..Info::USUAL
    },
    files: &[text!("dependency-outage")],
    subjects: Subjects::Deployment(|deployment| promises::of_calls(deployment, OUTLASTS_DEPENDENCIES)),
};

pub static DEPENDENCY_SLOW: BuiltIn = BuiltIn {
    info: Info {
        name: "dependency.slow",
        summary: "calls between workloads are delayed: requests end, and are as fast as before afterwards",
        needs: &[DisturbTraffic::NEEDS, Capability::DelayTraffic],
        deadline: HumanDuration::from_secs(3600),
        needs_contract: false,
        takes_long: true,
        is_optional: true,
        expected: HumanDuration::from_secs(120),
        ..Info::USUAL
    },
    files: &[text!("dependency-delay")],
    subjects: Subjects::Deployment(|deployment| promises::of_calls(deployment, BOUNDS_REQUESTS)),
};

pub static DNS_OUTAGE: BuiltIn = BuiltIn {
    info: Info {
        name: "dns.outage",
        summary: "names do not resolve, also for new pods: everything recovers by itself, \
                      and no store has two primaries",
        needs: &[DisturbTraffic::NEEDS],
        needs_contract: false,
        is_optional: true,
        expected: HumanDuration::from_secs(80),
        ..Info::USUAL
    },
    files: &[text!("dns-outage")],
    subjects: Subjects::Deployment(promises::dns_outage),
};

pub static API_OUTAGE: BuiltIn = BuiltIn {
    info: Info {
        name: "api.outage",
        summary: "the API server is down for two minutes: Services with several replicas answer, \
                      and controllers catch up",
        needs: &[ApiOutage::NEEDS],
        needs_contract: false,
        takes_long: true,
        expected: HumanDuration::from_secs(180),
        ..Info::USUAL
    },
    files: &[text!("api-outage")],
    subjects: Subjects::Deployment(|deployment| promises::listing(deployment, &[])),
};

pub static CERTIFICATE_RENEWAL: BuiltIn = BuiltIn {
    info: Info {
        name: "certificate.renewal",
        summary: "certificates in Secrets are replaced under load: servers present the new ones, \
                      without an interruption",
        needs_contract: false,
        takes_long: true,
        is_optional: true,
        ..Info::USUAL
    },
    files: &[text!("certificate-renewal")],
    subjects: Subjects::Deployment(promises::certificate_renewal),
};

pub static AUTOSCALER_LOAD: BuiltIn = BuiltIn {
    info: Info {
        name: "autoscaler.load",
        summary: "pods are under CPU load: autoscalers scale up to their maximum, and all pods become ready",
        needs: &[LoadPods::NEEDS],
        needs_contract: false,
        expected: HumanDuration::from_secs(90),
        ..Info::USUAL
    },
    files: &[text!("scale-up")],
    subjects: Subjects::Deployment(|deployment| autoscaler::promises(deployment, SCALES, "scaleUp")),
};

pub static AUTOSCALER_SCALE_DOWN: BuiltIn = BuiltIn {
    info: Info {
        name: "autoscaler.scale-down",
        summary: "CPU load ends: autoscalers remove the pods that they added, and not too soon",
        needs: &[LoadPods::NEEDS],
        deadline: HumanDuration::from_secs(2400),
        needs_contract: false,
        takes_long: true,
        expected: HumanDuration::from_secs(300),
        ..Info::USUAL
    },
    files: &[text!("scale-down")],
    subjects: Subjects::Deployment(|deployment| autoscaler::promises(deployment, SCALES_DOWN, "scaleDown")),
};

pub static DISK_FULL: BuiltIn = BuiltIn {
    info: Info {
        name: "disk.full",
        summary: "a store's volume is full, then has room: writes fail with an error, nothing is lost, \
                      and it serves again",
        needs: &[VolumesFull::NEEDS],
        cluster: ClusterNeed::SeparateVolumes,
        needs_contract: false,
        takes_long: true,
        is_optional: true,
        ..Info::USUAL
    },
    files: &[text!("full-volume")],
    subjects: Subjects::Deployment(promises::disk_full),
};

pub static ZONE_LOSS: BuiltIn = BuiltIn {
    info: Info {
        name: "zone.loss",
        summary: "all nodes of a zone are stopped and come back: Services with several replicas answer \
                      from other zones",
        needs: &[NodeOutage::NEEDS],
        cluster: ClusterNeed::Zones,
        deadline: HumanDuration::from_secs(1500),
        needs_contract: false,
        takes_long: true,
        is_optional: true,
        expected: HumanDuration::from_secs(150),
        ..Info::USUAL
    },
    files: &[text!("zone-loss")],
    subjects: Subjects::Deployment(promises::zone_loss),
};

pub static RELEASE_UPGRADE: BuiltIn = BuiltIn {
    info: Info {
        name: "release.upgrade",
        summary: "the deployment is rolled out over the release that --from names: it comes up, Services answer",
        cluster: ClusterNeed::PreviousRelease,
        deadline: HumanDuration::from_secs(1500),
        needs_contract: false,
        ..Info::USUAL
    },
    files: &[text!("upgrade")],
    subjects: Subjects::Deployment(|deployment| promises::listing(deployment, &[UPGRADES])),
};
