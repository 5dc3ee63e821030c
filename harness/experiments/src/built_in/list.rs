//! The names under which the built-in experiments run.

use super::{BuiltIn, Subjects};
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_chaos::outage::NodeOutage;
use gauntlet_chaos::traffic::CutTraffic;
use gauntlet_core::duration::HumanDuration;
use gauntlet_core::{Capability, Info, expectation};
use std::sync::OnceLock;

/// The text of the experiment with this name.
macro_rules! text {
    ($name:literal) => {
        include_str!(concat!("../../../../scenarios/experiments/", $name, ".yaml"))
    };
}

/// Those that lose members of a store, in the order in which they run.
pub static OF_MEMBERS: [&BuiltIn; 9] = [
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

pub fn all() -> Vec<&'static BuiltIn> {
    [&[&NODE_LOSS, &NODE_FREEZE, &NODE_ISOLATION, &DRAIN_NODES, &STORE_PARTITION][..], &OF_MEMBERS].concat()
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
    entries: OnceLock::new(),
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
    entries: OnceLock::new(),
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
    entries: OnceLock::new(),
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
    entries: OnceLock::new(),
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
    entries: OnceLock::new(),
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
    entries: OnceLock::new(),
};

pub static POSTGRES_RESTART: BuiltIn = BuiltIn {
    info: Info {
        name: "postgres.restart",
        summary: "the pods of a database are lost: it serves again, with everything that it had committed",
        ..Info::USUAL
    },
    files: &[text!("store-restart")],
    subjects: Subjects::Stores { protocols: &["postgres"], words: "PostgreSQL that clients use" },
    entries: OnceLock::new(),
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
    entries: OnceLock::new(),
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
    entries: OnceLock::new(),
};

pub static MYSQL_RESTART: BuiltIn = BuiltIn {
    info: Info {
        name: "mysql.restart",
        summary: "the pods of a database are lost: it serves again, with everything that it had committed",
        ..Info::USUAL
    },
    files: &[text!("store-restart")],
    subjects: Subjects::Stores { protocols: &["mysql"], words: "MySQL or MariaDB that clients use" },
    entries: OnceLock::new(),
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
    subjects: Subjects::Deployment { judges: &[expectation::KEEPS_DATA] },
    entries: OnceLock::new(),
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
    subjects: Subjects::Deployment { judges: &[] },
    entries: OnceLock::new(),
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
    subjects: Subjects::Deployment { judges: &[] },
    entries: OnceLock::new(),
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
    subjects: Subjects::Deployment { judges: &[expectation::DRAINS] },
    entries: OnceLock::new(),
};
