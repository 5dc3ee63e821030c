//! The names under which the built-in experiments run.

use super::BuiltIn;
use gauntlet_chaos::hold::HoldContainer;
use gauntlet_chaos::outage::NodeOutage;
use gauntlet_chaos::traffic::CutTraffic;
use gauntlet_core::Info;
use gauntlet_core::duration::HumanDuration;
use std::sync::OnceLock;

/// The text of the experiment with this name.
macro_rules! text {
    ($name:literal) => {
        include_str!(concat!("../../experiments/", $name, ".yaml"))
    };
}

/// In the order in which they run.
pub static ALL: [&BuiltIn; 10] = [
    &STORE_PARTITION,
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
    protocols: &["redis", "postgres"],
    store_type: "Redis or PostgreSQL that is meant to survive the loss of a member",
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
    protocols: &["redis"],
    store_type: "Redis that is meant to survive the loss of a member",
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
    protocols: &["nats"],
    store_type: "JetStream cluster that is meant to survive the loss of a member",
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
    protocols: &["nats"],
    store_type: "JetStream cluster that is meant to survive the loss of a member",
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
    protocols: &["nats"],
    store_type: "JetStream cluster that is meant to survive the loss of a member",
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
    protocols: &["etcd"],
    store_type: "etcd that is meant to survive the loss of a member",
    entries: OnceLock::new(),
};

pub static POSTGRES_RESTART: BuiltIn = BuiltIn {
    info: Info {
        name: "postgres.restart",
        summary: "the pods of a database are lost: it serves again, with everything that it had committed",
        ..Info::USUAL
    },
    files: &[text!("store-restart")],
    protocols: &["postgres"],
    store_type: "PostgreSQL that clients use",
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
    protocols: &["postgres"],
    store_type: "PostgreSQL that is meant to survive the loss of a member",
    entries: OnceLock::new(),
};

pub static POSTGRES_NODE_FAILOVER: BuiltIn = BuiltIn {
    info: Info {
        name: "postgres.node-failover",
        summary: "the node of a database's primary is stopped: a replica takes over in time with all that was committed",
        needs: &[NodeOutage::NEEDS],
        needs_contract: false,
        // `postgres.failover` alone covers most of what the two find.
        takes_long: true,
        ..Info::USUAL
    },
    files: &[text!("node-failover")],
    protocols: &["postgres"],
    store_type: "PostgreSQL that is meant to survive the loss of a member",
    entries: OnceLock::new(),
};

pub static MYSQL_RESTART: BuiltIn = BuiltIn {
    info: Info {
        name: "mysql.restart",
        summary: "the pods of a database are lost: it serves again, with everything that it had committed",
        ..Info::USUAL
    },
    files: &[text!("store-restart")],
    protocols: &["mysql"],
    store_type: "MySQL or MariaDB that clients use",
    entries: OnceLock::new(),
};
