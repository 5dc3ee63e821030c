//! Why a scenario does not apply to a deployment.

use super::words::plural;
use gauntlet_core::inapplicable::{Component, ContractEntry, Inapplicable, StoreType};

/// The cause as a sentence, in which `it` is the deployment or the scenario.
pub fn inapplicable(cause: &Inapplicable) -> String {
    match cause {
        Inapplicable::NoContract => "it checks promises of a contract; `gauntlet init` proposes one".to_owned(),
        Inapplicable::NoPreviousRelease => "--from names no release to upgrade".to_owned(),
        Inapplicable::NotInContract { entry } => not_in_contract(*entry).to_owned(),
        Inapplicable::NotDeployed { component } => not_deployed(*component).to_owned(),
        Inapplicable::NoMigrationFrom { overlay } => {
            format!("the contract has no `migrations` from `{overlay}` to this overlay")
        }
        Inapplicable::NoStore { store_type } => format!("this overlay has no {} that clients use", name(*store_type)),
        Inapplicable::NoBackup { store_type } => format!("this overlay has no {} with a backup", name(*store_type)),
        // Its failover is tested without a promise too.
        Inapplicable::NoFailover { store_type: StoreType::Postgres } => {
            "this overlay has no replicated PostgreSQL with automatic failover".to_owned()
        }
        Inapplicable::NoFailover { store_type } => {
            format!("this overlay has no {} that promises to survive the loss of a member", name(*store_type))
        }
        Inapplicable::NoCli { store } => format!("the contract does not say how to query {store} (`cli`)"),
        Inapplicable::NoWorkload { store } => format!("this overlay has no workload for {store}"),
        Inapplicable::TooFewMembers { store, members } => {
            format!("{store} with {} cannot survive the loss of one", plural(*members as usize, "member"))
        }
        Inapplicable::TooFewEndpoints { store, endpoints, members } => {
            let endpoints = plural(*endpoints, "endpoint");
            format!("the contract has {endpoints} of {store}, so not all {members} members can be queried")
        }
        Inapplicable::TooFewStreamReplicas { replicas } => {
            format!("streams with {} cannot survive losing one", plural(*replicas as usize, "replica"))
        }
        Inapplicable::StreamsNotOnEveryServer => {
            "not every server has every stream, so some streams may keep their quorum".to_owned()
        }
        Inapplicable::OneNode => "the cluster has one worker node, so its pods have no other to move to".to_owned(),
        Inapplicable::TooFewZones => {
            "the nodes are not in two zones or more, of which one has several nodes".to_owned()
        }
        Inapplicable::ProtectedNode { pod } => format!("{pod} runs on a node that must not be disturbed"),
        Inapplicable::RbacNotEnforced => "the cluster does not enforce RBAC: every request is allowed".to_owned(),
        Inapplicable::TokensNotChecked => {
            "the program that checks tokens does not run: a stand-in answers every request".to_owned()
        }
        Inapplicable::NoRolloutsController { rollout } => {
            format!("the controller of Argo Rollouts does not run: {rollout} has no pods, so no weight can be checked")
        }
        Inapplicable::Recorded(text) => text.clone(),
    }
}

fn not_in_contract(entry: ContractEntry) -> &'static str {
    match entry {
        ContractEntry::Access => "the contract does not say what accounts may do",
        ContractEntry::Canaries => "the contract lists no `canaries`",
        ContractEntry::ClientCertificates => "the contract promises no store whose clients have certificates",
        ContractEntry::Conformance => "the contract promises nothing that manifests alone show",
        ContractEntry::Connections => "the contract does not say how many PostgreSQL connections pods keep open",
        ContractEntry::ControlPlane => "this overlay promises nothing about the cluster's control plane",
        ContractEntry::ControlPlaneRestore => "this overlay promises no restore of the cluster's control plane",
        ContractEntry::DatabaseMigration => "the contract names no image that migrates a database",
        ContractEntry::Drain => "the contract promises nothing about draining nodes",
        ContractEntry::Migrations => "the contract has no `migrations` to this overlay",
        ContractEntry::Monitoring => "the contract promises no monitoring",
        ContractEntry::Network => "this overlay promises nothing about network connectivity",
        ContractEntry::NetworkRestrictions => "the contract restricts no ingress or egress",
        ContractEntry::EventStreams => "no pipeline of the contract has `events`",
        ContractEntry::PodSecurity => "the contract promises no security of pods",
        ContractEntry::Procedures => "the contract lists no `procedures`",
        ContractEntry::Tokens => "the contract does not say which requests need a token",
        ContractEntry::Troubleshooting => "the contract lists no symptoms with their causes",
        ContractEntry::Volumes => "the contract has no promises about volumes",
        ContractEntry::Workers => "the contract names no workers that process clients' jobs",
        ContractEntry::Zones => "no promise of this overlay is about zones",
    }
}

pub(super) fn not_deployed(component: Component) -> &'static str {
    match component {
        Component::ServingWorkload => "it only has jobs",
        Component::ReplicatedWorkload => "no workload has several replicas",
        Component::ZoneSpreadWorkload => "no workload with several pods asks to be spread over zones",
        Component::Deployment => "it has no Deployment",
        Component::RollingDeployment => "no Deployment keeps old pods while a release starts",
        Component::DatabaseMigration => "no job and no init container of a Deployment migrates a database",
        Component::Autoscaler => "it has no HorizontalPodAutoscaler",
        Component::CpuAutoscaler => "no autoscaler can scale up on CPU usage",
        Component::Ingress => "it has no Ingress",
        Component::IngressToService => "no Ingress leads to a Service of the deployment",
        Component::Rollout => "it has no Rollout of that name",
        Component::Certificate => {
            "it has no certificate: it names no Secret, or one that nothing in the manifests creates"
        }
        Component::Quorum => "this overlay has no quorum to keep",
        Component::DurableStore => "this overlay has no store that has to write to disk",
        Component::DurableStoreVolumes => "no store that has to write to disk has persistent volumes",
        Component::QueryableBackup => {
            "this overlay has no backup of a Redis Cluster or of JetStream that can be queried"
        }
    }
}

fn name(store_type: StoreType) -> &'static str {
    match store_type {
        StoreType::Etcd => "etcd",
        StoreType::NatsJetstream => "JetStream cluster",
        StoreType::Postgres => "PostgreSQL",
        StoreType::RedisCluster => "Redis Cluster",
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_sentence_names_what_is_missing() {
        let store = || "config".to_owned();
        for (cause, expected) in [
            (Inapplicable::NoPreviousRelease, "--from names no release to upgrade"),
            (Inapplicable::NotInContract { entry: ContractEntry::Monitoring }, "the contract promises no monitoring"),
            (Inapplicable::NotDeployed { component: Component::Ingress }, "it has no Ingress"),
            (
                Inapplicable::NoMigrationFrom { overlay: "single".to_owned() },
                "the contract has no `migrations` from `single` to this overlay",
            ),
            (Inapplicable::NoStore { store_type: StoreType::Etcd }, "this overlay has no etcd that clients use"),
            (
                Inapplicable::NoBackup { store_type: StoreType::NatsJetstream },
                "this overlay has no JetStream cluster with a backup",
            ),
            (
                Inapplicable::NoFailover { store_type: StoreType::Postgres },
                "this overlay has no replicated PostgreSQL with automatic failover",
            ),
            (
                Inapplicable::NoFailover { store_type: StoreType::RedisCluster },
                "this overlay has no Redis Cluster that promises to survive the loss of a member",
            ),
            (Inapplicable::NoCli { store: store() }, "the contract does not say how to query config (`cli`)"),
            (Inapplicable::NoWorkload { store: store() }, "this overlay has no workload for config"),
            (
                Inapplicable::TooFewMembers { store: store(), members: 1 },
                "config with 1 member cannot survive the loss of one",
            ),
            (
                Inapplicable::TooFewEndpoints { store: store(), endpoints: 2, members: 3 },
                "the contract has 2 endpoints of config, so not all 3 members can be queried",
            ),
            (Inapplicable::TooFewStreamReplicas { replicas: 2 }, "streams with 2 replicas cannot survive losing one"),
            (Inapplicable::OneNode, "the cluster has one worker node, so its pods have no other to move to"),
            (Inapplicable::ProtectedNode { pod: "db-0".to_owned() }, "db-0 runs on a node that must not be disturbed"),
            (Inapplicable::Recorded("as it was recorded".to_owned()), "as it was recorded"),
        ] {
            assert_eq!(inapplicable(&cause), expected);
        }
    }
}
