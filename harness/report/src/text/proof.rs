//! Text for proofs that a fault took effect, that it was healed, or that the control was clean.

use super::words::{count, is, list, milliseconds, plural, seconds};
use gauntlet_core::matrix::Seen;
use gauntlet_core::proof::{Connections, NodeContainers};
use gauntlet_core::{Observed, Proof, Unproven};

/// Describes the observation, or why there is none.
pub fn proof(proof: &Proof) -> String {
    match proof {
        Proof::Shown(shown) => observed(shown),
        Proof::Missing(why) => unproven(why),
    }
}

/// Describes the observation behind a proof.
pub fn observed(observed: &Observed) -> String {
    match observed {
        Observed::ContainerKilled { container, is_successor_paused } => {
            let successor = if *is_successor_paused { ", and its replacement is paused" } else { "" };
            format!("{container} ended with exit code 137 (SIGKILL){successor}")
        }
        Observed::ContainerRuns { container, restarts } => format!("{container} runs again (restart {restarts})"),
        Observed::PodsGone { gone, of } => format!("{gone} of {} {} gone", plural(*of, "pod"), is(*gone as u64)),
        Observed::ReplicasRestored { workload, replicas } => format!("{workload} has {} again", pods(*replicas)),
        Observed::CpuUsed { autoscaler, percent } => {
            format!("{autoscaler} sees pods use {percent} % of the CPU that they request")
        }
        Observed::Unschedulable { node, is_set } => format!("{node} has unschedulable={is_set}"),
        Observed::NodesOut { nodes, us, connections } => {
            format!("{} renewed no lease for {}, and {}", list(nodes), seconds(*us), unanswered(connections))
        }
        Observed::NodesBack { nodes, containers } => {
            format!("{} renewed the lease; {}", list(nodes), node_containers(*containers))
        }
        Observed::NodesStartContainers { nodes, last_seen } => {
            format!("containers start again on {}, but {last_seen}", list(nodes))
        }
        Observed::ApiRefuses { message } => format!("the API server refuses a new connection: {message}"),
        Observed::ApiBack => "the API server is ready, nodes renew their leases, and watches are current".to_owned(),
        Observed::ControlPlaneMembers { nodes, are_running } => {
            format!("etcd {} on {}", if *are_running { "runs" } else { "does not run" }, list(nodes))
        }
        Observed::ControlPlaneDataGone { members } => format!("none of the {members} etcd members runs or has data"),
        Observed::Cut { connections, dropped } => {
            format!("{}; packets dropped: {}", unanswered(connections), count(*dropped))
        }
        Observed::PacketsDropped { dropped, of } => format!("packets dropped: {} of {}", count(*dropped), count(*of)),
        Observed::Delayed { connections, us, packets } => {
            format!("{} take {} or more; packets delayed: {}", tried(connections), milliseconds(*us), count(*packets))
        }
        Observed::Answered { connections, within_us } => {
            format!("{} are answered{} again", tried(connections), within(*within_us))
        }
        Observed::Canary { pod, target, seen, has_policy } => {
            let policy = if *has_policy { "under a policy that denies it" } else { "without a policy" };
            format!("{pod} → {target}: {} {policy}", answers(seen))
        }
        Observed::RolloutBegun { workloads } => format!("the rollout of {} has begun", plural(*workloads, "workload")),
        Observed::ReleaseCannotStart { deployments } => {
            format!("new pods of {} cannot start", plural(*deployments, "Deployment"))
        }
        Observed::ReleaseRolledOut { deployments } => {
            format!("new pods of {} have taken over", plural(*deployments, "Deployment"))
        }
        Observed::ReleaseGone => "no pod of the release is left".to_owned(),
        Observed::ImagesRestored => "all Deployments run the previous images".to_owned(),
        Observed::MigrationKilled { pod } => format!("{pod} was killed in the middle of a step"),
        Observed::LeasesNotRenewed { nodes } => format!("no lease is renewed by {}", nodes.join(" or ")),
        Observed::MigrationFailed { attempts } => format!("failed attempts in the middle of a step: {attempts}"),
        Observed::StepFailed => "a step failed, which a separate check judges".to_owned(),
        Observed::FieldsChanged => "the object's fields have changed".to_owned(),
        Observed::FieldsRestored => "the object's fields are restored".to_owned(),
        Observed::ClaimsGone { claims } => {
            format!("no pod runs and {} {} gone", plural(*claims, "claim"), is(*claims as u64))
        }
        Observed::NewVolumes { pods: running } => format!("new volumes are bound for {}", pods(*running)),
        Observed::VolumeFull { fits, needed, message } => {
            format!(
                "writes to the volume fail after {} bytes ({message}); the backup took {}",
                count(*fits),
                count(*needed)
            )
        }
        Observed::SmallVolumesGone => "the pods with the small volumes are gone".to_owned(),
        Observed::FileTruncated { file, size, of } => format!("{file} has {} of {} bytes", count(*size), count(*of)),
        Observed::FileCorrupted { file, size } => {
            format!("{file} has different content at the same size of {} bytes", count(*size))
        }
        Observed::FileRestored { file, size } => format!("{file} has its {} bytes again", count(*size)),
        Observed::StoreEmpty => "none of the previous data can be read".to_owned(),
        Observed::StoreTakesData => "the store accepts writes".to_owned(),
        Observed::NothingToHeal => "the new pods stay, so there is nothing to heal".to_owned(),
        Observed::NoClients => "the deployment has nothing that clients could use: only pods are watched".to_owned(),
        Observed::AutoscalersActive { autoscalers } => format!("metrics are available to {}", list(autoscalers)),
        Observed::BackupTaken { size } => {
            format!("the job succeeded without any fault and took {} bytes", count(*size))
        }
        Observed::BackupsRestored => "everything was restored from the same backups without damage".to_owned(),
        Observed::Recorded(text) => text.clone(),
    }
}

/// Describes why a proof is missing.
pub fn unproven(reason: &Unproven) -> String {
    match reason {
        Unproven::NotChecked => "never checked".to_owned(),
        Unproven::NotRecorded => "the state before the fault was not recorded".to_owned(),
        Unproven::Message { text } | Unproven::Recorded(text) => text.clone(),
        Unproven::TimedOut { awaited, after_us, last_seen } => {
            format!("waited {} for {awaited}; last seen: {last_seen}", seconds(*after_us))
        }
        Unproven::Instead { observed: seen } => observed(seen),
        Unproven::Successor { container, is_paused: false } => format!("a replacement of {container} is running"),
        Unproven::Successor { container, is_paused: true } => format!("{container} was started again, but is paused"),
        Unproven::LeaseRenewed { node, at } => format!("the lease of {node} was renewed at {at}"),
        Unproven::NoAnswerBefore { within_us } => {
            format!("no connection was answered{} before the fault, so there is nothing to compare", within(*within_us))
        }
        Unproven::StillAnswered { connections, within_us } => {
            format!("{} are still answered{}", tried(connections), within(*within_us))
        }
        Unproven::NothingDelayed { of } => format!("packets delayed: 0 of {}", count(*of)),
        Unproven::Shaping { node, is_shaped: false } => format!("the traffic of {node} is not shaped"),
        Unproven::Shaping { node, is_shaped: true } => format!("the traffic of {node} is still shaped"),
        Unproven::NoWorkloadChanged => "the release changes no workload".to_owned(),
        Unproven::KilledTooLate { pod } => format!("{pod} may have finished its step before it was killed"),
        Unproven::Fields { are_as_before: true } => "the object's fields have not changed".to_owned(),
        Unproven::Fields { are_as_before: false } => "the object's fields are not restored".to_owned(),
        Unproven::NoClaims { stateful_set } => format!("the pods of {stateful_set} had no claims to lose"),
        Unproven::VolumeNotFull { fits, needed } => {
            format!("the volume took {} bytes, the backup {}", count(*fits), count(*needed))
        }
        Unproven::File { file, size, original, original_size, is_same_content } => {
            let content = if *is_same_content { "the same" } else { "different" };
            let (size, original_size) = (count(*size), count(*original_size));
            format!(
                "{file} has {size} bytes, the original {original} had {original_size}, and the content is {content}"
            )
        }
        Unproven::ClientsStalled { operations, is_after_backup } => {
            let when = if *is_after_backup { "after the backup" } else { "without the fault" };
            format!("not every client succeeded {} times {when}", count(*operations))
        }
    }
}

fn within(us: Option<u64>) -> String {
    us.map_or(String::new(), |us| format!(" within {}", milliseconds(us)))
}

fn pods(replicas: i32) -> String {
    plural(usize::try_from(replicas).unwrap_or(0), "pod")
}

/// Describes the connections as the subject of a sentence.
fn tried(connections: &Connections) -> String {
    let Connections { paths, from, to, port } = connections;
    match paths {
        1 => format!("connections from {from} to {to} port {port}"),
        _ => format!("connections on {paths} paths (such as {from} to {to} port {port})"),
    }
}

fn unanswered(connections: &Connections) -> String {
    format!("{} are no longer answered", tried(connections))
}

fn node_containers(containers: NodeContainers) -> String {
    let NodeContainers { before, kept, pods_gone } = containers;
    format!("containers restarted: {} of {before}, pods that left: {pods_gone}", before.saturating_sub(kept))
}

fn answers(seen: &[Seen]) -> String {
    match seen {
        [first, others @ ..] if !others.is_empty() && others.iter().all(|other| other == first) => {
            format!("{first} ({} times)", seen.len())
        }
        _ => seen.iter().map(Seen::to_string).collect::<Vec<String>>().join(", then "),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn connections(paths: usize) -> Connections {
        Connections { paths, from: "a/x".into(), to: "a/y".into(), port: 80 }
    }

    #[test]
    fn a_proof_includes_its_numbers() {
        let canary = |seen: &[Seen], has_policy| Observed::Canary {
            pod: "x".into(),
            target: "y:80".into(),
            seen: seen.to_vec(),
            has_policy,
        };
        let containers = NodeContainers { before: 5, kept: 1, pods_gone: 2 };
        for (shown, expected) in [
            (Observed::PodsGone { gone: 1, of: 1 }, "1 of 1 pod is gone"),
            (Observed::PodsGone { gone: 2, of: 9 }, "2 of 9 pods are gone"),
            (
                Observed::Cut { connections: connections(1), dropped: 1200 },
                "connections from a/x to a/y port 80 are no longer answered; packets dropped: 1,200",
            ),
            (
                Observed::Answered { connections: connections(3), within_us: Some(75_000) },
                "connections on 3 paths (such as a/x to a/y port 80) are answered within 75 ms again",
            ),
            (
                Observed::NodesBack { nodes: vec!["n1".into(), "n2".into()], containers },
                "n1 and n2 renewed the lease; containers restarted: 4 of 5, pods that left: 2",
            ),
            (canary(&[Seen::Open; 3], false), "x → y:80: open (3 times) without a policy"),
            (
                canary(&[Seen::Refused, Seen::Timeout], true),
                "x → y:80: refused, then timeout under a policy that denies it",
            ),
        ] {
            assert_eq!(proof(&Proof::Shown(shown)), expected);
        }
    }

    #[test]
    fn proofs_about_containers_nodes_and_traffic_are_described() {
        for (data, expected) in [
            (
                Observed::ContainerKilled { container: "c".into(), is_successor_paused: true },
                "c ended with exit code 137 (SIGKILL), and its replacement is paused",
            ),
            (Observed::ContainerRuns { container: "c".into(), restarts: 2 }, "c runs again (restart 2)"),
            (Observed::ReplicasRestored { workload: "web".into(), replicas: 2 }, "web has 2 pods again"),
            (
                Observed::CpuUsed { autoscaler: "web".into(), percent: 90 },
                "web sees pods use 90 % of the CPU that they request",
            ),
            (Observed::Unschedulable { node: "n1".into(), is_set: true }, "n1 has unschedulable=true"),
            (
                Observed::NodesOut { nodes: vec!["n1".into()], us: 20_000_000, connections: connections(1) },
                "n1 renewed no lease for 20 s, and connections from a/x to a/y port 80 are no longer answered",
            ),
            (
                Observed::NodesStartContainers { nodes: vec!["n1".into()], last_seen: "x waits".into() },
                "containers start again on n1, but x waits",
            ),
            (Observed::ApiRefuses { message: "refused".into() }, "the API server refuses a new connection: refused"),
            (Observed::ControlPlaneMembers { nodes: vec!["a".into()], are_running: false }, "etcd does not run on a"),
            (Observed::ControlPlaneDataGone { members: 3 }, "none of the 3 etcd members runs or has data"),
            (Observed::ApiBack, "the API server is ready, nodes renew their leases, and watches are current"),
            (Observed::PacketsDropped { dropped: 3, of: 40 }, "packets dropped: 3 of 40"),
            (
                Observed::Delayed { connections: connections(1), us: 75_000, packets: 4 },
                "connections from a/x to a/y port 80 take 75 ms or more; packets delayed: 4",
            ),
        ] {
            assert_eq!(proof(&Proof::Shown(data)), expected);
        }
    }

    #[test]
    fn proofs_about_releases_data_and_controls_are_described() {
        for (data, expected) in [
            (Observed::RolloutBegun { workloads: 2 }, "the rollout of 2 workloads has begun"),
            (Observed::ReleaseCannotStart { deployments: 1 }, "new pods of 1 Deployment cannot start"),
            (Observed::ReleaseRolledOut { deployments: 2 }, "new pods of 2 Deployments have taken over"),
            (Observed::ReleaseGone, "no pod of the release is left"),
            (Observed::ImagesRestored, "all Deployments run the previous images"),
            (Observed::MigrationKilled { pod: "x".into() }, "x was killed in the middle of a step"),
            (Observed::MigrationFailed { attempts: 2 }, "failed attempts in the middle of a step: 2"),
            (Observed::StepFailed, "a step failed, which a separate check judges"),
            (Observed::FieldsChanged, "the object's fields have changed"),
            (Observed::FieldsRestored, "the object's fields are restored"),
            (Observed::ClaimsGone { claims: 3 }, "no pod runs and 3 claims are gone"),
            (Observed::NewVolumes { pods: 1 }, "new volumes are bound for 1 pod"),
            (
                Observed::VolumeFull { fits: 4096, needed: 8192, message: "no space".into() },
                "writes to the volume fail after 4,096 bytes (no space); the backup took 8,192",
            ),
            (Observed::SmallVolumesGone, "the pods with the small volumes are gone"),
            (Observed::FileTruncated { file: "f".into(), size: 5, of: 10 }, "f has 5 of 10 bytes"),
            (
                Observed::FileCorrupted { file: "f".into(), size: 10 },
                "f has different content at the same size of 10 bytes",
            ),
            (Observed::FileRestored { file: "f".into(), size: 10 }, "f has its 10 bytes again"),
            (Observed::StoreEmpty, "none of the previous data can be read"),
            (Observed::StoreTakesData, "the store accepts writes"),
            (Observed::NothingToHeal, "the new pods stay, so there is nothing to heal"),
            (Observed::NoClients, "the deployment has nothing that clients could use: only pods are watched"),
            (Observed::AutoscalersActive { autoscalers: vec!["web".into()] }, "metrics are available to web"),
            (Observed::BackupTaken { size: 10 }, "the job succeeded without any fault and took 10 bytes"),
            (Observed::BackupsRestored, "everything was restored from the same backups without damage"),
            (Observed::Recorded("as recorded".into()), "as recorded"),
        ] {
            assert_eq!(proof(&Proof::Shown(data)), expected);
        }
    }

    #[test]
    fn a_missing_proof_names_what_prevented_the_check() {
        for (data, expected) in [
            (Unproven::NotChecked, "never checked"),
            (Unproven::NotRecorded, "the state before the fault was not recorded"),
            (Unproven::Message { text: "forbidden".into() }, "forbidden"),
            (
                Unproven::TimedOut {
                    awaited: "pods to be gone".into(),
                    after_us: 30_000_000,
                    last_seen: "2 left".into(),
                },
                "waited 30 s for pods to be gone; last seen: 2 left",
            ),
            (
                Unproven::NoAnswerBefore { within_us: None },
                "no connection was answered before the fault, so there is nothing to compare",
            ),
            (
                Unproven::NoAnswerBefore { within_us: Some(75_000) },
                "no connection was answered within 75 ms before the fault, so there is nothing to compare",
            ),
            (Unproven::NoWorkloadChanged, "the release changes no workload"),
            (Unproven::KilledTooLate { pod: "x".into() }, "x may have finished its step before it was killed"),
            (Unproven::NoClaims { stateful_set: "db".into() }, "the pods of db had no claims to lose"),
            (Unproven::Recorded("as recorded".into()), "as recorded"),
        ] {
            assert_eq!(proof(&Proof::Missing(data)), expected);
        }
    }

    #[test]
    fn a_missing_proof_names_what_was_observed_instead() {
        for (data, expected) in [
            (Unproven::instead(Observed::PodsGone { gone: 0, of: 9 }), "0 of 9 pods are gone"),
            (Unproven::Successor { container: "c".into(), is_paused: false }, "a replacement of c is running"),
            (Unproven::Successor { container: "c".into(), is_paused: true }, "c was started again, but is paused"),
            (Unproven::LeaseRenewed { node: "n1".into(), at: "12:00".into() }, "the lease of n1 was renewed at 12:00"),
            (
                Unproven::StillAnswered { connections: connections(1), within_us: Some(75_000) },
                "connections from a/x to a/y port 80 are still answered within 75 ms",
            ),
            (Unproven::NothingDelayed { of: 1200 }, "packets delayed: 0 of 1,200"),
            (Unproven::Shaping { node: "n1".into(), is_shaped: false }, "the traffic of n1 is not shaped"),
            (Unproven::Shaping { node: "n1".into(), is_shaped: true }, "the traffic of n1 is still shaped"),
            (Unproven::Fields { are_as_before: true }, "the object's fields have not changed"),
            (Unproven::Fields { are_as_before: false }, "the object's fields are not restored"),
            (Unproven::VolumeNotFull { fits: 10, needed: 9 }, "the volume took 10 bytes, the backup 9"),
            (
                Unproven::File {
                    file: "f".into(),
                    size: 10,
                    original: "g".into(),
                    original_size: 12,
                    is_same_content: false,
                },
                "f has 10 bytes, the original g had 12, and the content is different",
            ),
            (
                Unproven::ClientsStalled { operations: 50, is_after_backup: false },
                "not every client succeeded 50 times without the fault",
            ),
            (
                Unproven::ClientsStalled { operations: 20, is_after_backup: true },
                "not every client succeeded 20 times after the backup",
            ),
        ] {
            assert_eq!(proof(&Proof::Missing(data)), expected);
        }
    }
}
