//! Text for proofs that a fault took effect, that it was healed, or that the control was clean.

use super::words::{count, is, list, milliseconds, plural, seconds};
use gauntlet_core::matrix::Seen;
use gauntlet_core::proof::{Connections, NodeContainers};
use gauntlet_core::{Observed, Proof};

/// Describes the observation, or why there is none.
pub fn proof(proof: &Proof) -> String {
    match proof {
        Proof::Shown(shown) => observed(shown),
        Proof::Missing(why) => why.clone(),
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
        Observed::Cut { connections, dropped } => {
            format!("{}; packets dropped: {}", unanswered(connections), count(*dropped))
        }
        Observed::PacketsDropped { dropped, of } => format!("packets dropped: {} of {}", count(*dropped), count(*of)),
        Observed::Delayed { connections, us, packets } => {
            format!("{} take {} or more; packets delayed: {}", tried(connections), milliseconds(*us), count(*packets))
        }
        Observed::Answered { connections, within_us } => {
            let within = within_us.map_or(String::new(), |us| format!(" within {}", milliseconds(us)));
            format!("{} are answered{within} again", tried(connections))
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

    #[test]
    fn a_proof_includes_its_numbers() {
        let connections = |paths| Connections { paths, from: "a/x".into(), to: "a/y".into(), port: 80 };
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
}
