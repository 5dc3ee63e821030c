//! Why a scenario does not apply to a deployment: data that reports turn into sentences.

use serde::{Deserialize, Serialize};

/// Why a scenario has nothing to test in a deployment.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(tag = "kind", rename_all = "kebab-case")]
pub enum Inapplicable {
    /// The scenario checks promises, and there are none.
    NoContract,
    /// The run has no release to upgrade from.
    NoPreviousRelease,
    /// The contract has no such entry for this overlay.
    NotInContract { entry: ContractEntry },
    /// The deployment has no such component.
    NotDeployed { component: Component },
    /// The contract has migrations to this overlay, but none from that one.
    NoMigrationFrom { overlay: String },

    /// Clients use no store of this type.
    NoStore { store_type: StoreType },
    /// No store of this type has a backup.
    NoBackup { store_type: StoreType },
    /// No store of this type is meant to survive the loss of a member.
    NoFailover { store_type: StoreType },
    /// The contract has no `cli` with which to query the store.
    NoCli { store: String },
    /// The workload of the store is not in this overlay.
    NoWorkload { store: String },
    /// The store has no quorum without one of its members.
    TooFewMembers { store: String, members: u32 },
    /// The contract does not have an endpoint for each member of the store.
    TooFewEndpoints { store: String, endpoints: usize, members: u32 },
    /// Streams have no quorum without one of their replicas.
    TooFewStreamReplicas { replicas: u32 },
    /// Some streams may keep their quorum while most servers are down.
    StreamsNotOnEveryServer,

    /// Pods have to move to another worker node, and the cluster has only one.
    OneNode,
    /// The nodes are not in two zones or more, of which one has several nodes.
    TooFewZones,
    /// The pod runs on a node that must not be disturbed.
    ProtectedNode { pod: String },
    /// The cluster allows every request.
    RbacNotEnforced,
    /// A stand-in runs in place of the program that checks tokens.
    TokensNotChecked,
    /// No controller has written the status of this Rollout.
    NoRolloutsController { rollout: String },

    /// Free text recorded by an older version of Gauntlet.
    #[serde(untagged)]
    Recorded(String),
}

/// What a scenario needs the contract to state.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum ContractEntry {
    /// What accounts may do.
    Access,
    Canaries,
    /// A store whose clients have certificates.
    ClientCertificates,
    /// Anything that can be compared with manifests alone.
    Conformance,
    /// How many PostgreSQL connections pods keep open.
    Connections,
    /// That the control plane survives the loss of a node.
    ControlPlane,
    /// That the control plane is restored from a snapshot.
    ControlPlaneRestore,
    /// An image that migrates a database.
    DatabaseMigration,
    Drain,
    /// A pipeline with server-sent events.
    EventStreams,
    /// The steps from another overlay to this one.
    Migrations,
    Monitoring,
    Network,
    /// Restricted ingress or egress.
    NetworkRestrictions,
    PodSecurity,
    Procedures,
    /// Which requests need a token.
    Tokens,
    Troubleshooting,
    Volumes,
    /// Workers that process clients' jobs.
    Workers,
    Zones,
}

/// What a scenario needs the deployment to have.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum Component {
    /// A workload that is not a job.
    ServingWorkload,
    /// A workload with several replicas.
    ReplicatedWorkload,
    /// A workload with several pods that asks to be spread over zones.
    ZoneSpreadWorkload,
    Deployment,
    /// A Deployment that keeps old pods while a release starts.
    RollingDeployment,
    /// A job, or an init container of a Deployment, that migrates a database.
    DatabaseMigration,
    Autoscaler,
    /// An autoscaler that can scale up on CPU usage.
    CpuAutoscaler,
    Ingress,
    /// An Ingress that leads to a Service of the deployment.
    IngressToService,
    /// The Argo Rollout that the contract names.
    Rollout,
    /// The Secret with the certificate that the contract names, or a request to issue it.
    Certificate,
    Quorum,
    /// A store that has to write to disk.
    DurableStore,
    /// Persistent volumes of a store that has to write to disk.
    DurableStoreVolumes,
    /// A backup of a Redis Cluster or of JetStream that can be queried.
    QueryableBackup,
}

/// The type of store that a scenario tests.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[serde(rename_all = "kebab-case")]
pub enum StoreType {
    Etcd,
    NatsJetstream,
    Postgres,
    RedisCluster,
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::verdict::{Observations, SkipReason};
    use serde_json::json;

    #[test]
    fn the_cause_of_a_skip_is_recorded_as_data() {
        for (cause, recorded) in [
            (Inapplicable::NoContract, json!({"kind": "no-contract"})),
            (
                Inapplicable::NotInContract { entry: ContractEntry::PodSecurity },
                json!({"kind": "not-in-contract", "entry": "pod-security"}),
            ),
            (
                Inapplicable::TooFewMembers { store: "config".to_owned(), members: 2 },
                json!({"kind": "too-few-members", "store": "config", "members": 2}),
            ),
        ] {
            let reason = SkipReason::NotApplicable { cause };
            let recorded = json!({"kind": "not-applicable", "cause": recorded});
            assert_eq!(json!(reason), recorded);
            assert_eq!(serde_json::from_value::<SkipReason>(recorded).unwrap(), reason);
        }
    }

    #[test]
    fn the_sentences_of_older_runs_are_read() {
        let text = "it has no Ingress";
        let cause = Inapplicable::Recorded(text.to_owned());
        let seen = json!({"faults": [], "checks": [], "inapplicable": text});
        assert_eq!(serde_json::from_value::<Observations>(seen).unwrap().inapplicable, Some(cause.clone()));
        let reason = json!({"kind": "not-applicable", "message": text});
        assert_eq!(serde_json::from_value::<SkipReason>(reason).unwrap(), SkipReason::NotApplicable { cause });
    }
}
