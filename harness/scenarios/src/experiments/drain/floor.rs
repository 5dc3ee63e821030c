//! Turns the quorums of a deployment into *floors*: minimum numbers of ready pods. Stores report their own quorums, and
//! a contract can only add further quorums.

use crate::clients::Fleet;
use crate::experiments::eviction::pdbs::selects;
use gauntlet_checks::experiment::facts;
use gauntlet_checks::experiment::quorums::QUORUM_KEPT;
use gauntlet_checks::pdbs::QuorumCover;
use gauntlet_cluster::ready;
use gauntlet_cluster::view::Snapshot;
use gauntlet_engine::ScenarioContext;
use gauntlet_findings::built_in_check::SERVES;
use gauntlet_findings::{Error, Finding, findings};
use gauntlet_model::contract::store::Store;
use gauntlet_model::contract::workload::WorkloadEntry;
use gauntlet_model::contract::{OverlayContract, policy};
use gauntlet_recording::Subject;
use gauntlet_recording::status::Quorum;
use gauntlet_stores::driver::Members;
use gauntlet_stores::driver::replicated::{self, Election, Question};
use k8s_openapi::api::core::v1::Pod;
use kube::ResourceExt;
use std::sync::Arc;
use std::time::Duration;

findings! {
    QuorumUnknown { why: String } = "quorum-unknown" =>
        format!("the members do not report the size of their quorum: {why}");
    PdbIgnoresRoles { pdb: String, allowed: usize } = "pdb-ignores-roles" => format!(
        "the PDB {pdb} lets {allowed} pods be evicted at once: they may be a whole shard, or too many \
         primaries for a failover"
    ) => "{finding}";
}

/// How long a store may take to report its quorum. This allows for a leader election that an earlier scenario may have
/// caused.
const ANSWERS_WITHIN: Duration = Duration::from_secs(30);

/// How many pods of some workloads have to stay ready.
#[derive(Clone)]
pub struct Floor<'a> {
    pub workloads: Vec<&'a WorkloadEntry>,
    /// The number of pods in the steady state.
    pub members: u32,
    pub needed: u32,
    pub promise: &'a str,
}

impl<'a> Floor<'a> {
    /// `None` if the overlay lacks the workload.
    pub fn from_contract(deployment: OverlayContract<'a>, quorum: &'a policy::Quorum) -> Option<Self> {
        let workload = deployment.workload(&quorum.workload.value)?;
        let members = deployment.replicas(workload);
        Some(Self {
            workloads: vec![workload],
            members,
            needed: quorum.min_ready.value,
            promise: quorum.promise.as_str(),
        })
    }

    fn from_store(deployment: OverlayContract<'a>, quorum: &Quorum, pods: &[Arc<Pod>]) -> Self {
        let member_snapshot = Snapshot { pods: pods.to_vec(), ..Snapshot::default() };
        let runs_member =
            |entry: &&WorkloadEntry| entry.kind.is_serving() && !ready::pods_of(entry, &member_snapshot).is_empty();
        let [members, needed] =
            [quorum.pods.len(), quorum.needed].map(|count| u32::try_from(count).unwrap_or(u32::MAX));
        Self { workloads: deployment.workloads().filter(runs_member).collect(), members, needed, promise: SERVES.id }
    }

    /// The names of the floor's workloads, separated by commas.
    pub fn name(&self) -> String {
        self.workloads.iter().map(|workload| workload.name.as_str()).collect::<Vec<_>>().join(", ")
    }

    pub fn pods(&self, snapshot: &Snapshot) -> Vec<Arc<Pod>> {
        self.workloads.iter().flat_map(|workload| ready::pods_of(workload, snapshot)).collect()
    }

    /// The floor as checks read it.
    pub fn recorded(&self) -> facts::Floor {
        let workloads = self.workloads.iter().map(|entry| (entry.namespace.value.clone(), entry.name.value.clone()));
        facts::Floor {
            workloads: workloads.collect(),
            members: self.members,
            needed: self.needed,
            promise: self.promise.to_owned(),
        }
    }

    /// How many members may be down at once.
    pub fn spare(&self) -> u32 {
        self.members.saturating_sub(self.needed)
    }
}

/// The stores in which one member can take over from another.
pub fn stores(deployment: OverlayContract<'_>) -> Vec<&Store> {
    replicated::stores(deployment, |election| election != Election::None)
}

/// The floors that evictions must respect. If a store's quorum cannot be turned into a floor, a result records why.
///
/// # Errors
/// A store has no workload.
pub async fn find<'a>(ctx: &'a ScenarioContext, fleet: &Fleet<'_>) -> Result<Vec<Floor<'a>>, Error> {
    let deployment = ctx.overlay_contract();
    let promised = deployment.quorums().filter_map(|quorum| Floor::from_contract(deployment, quorum));
    // A quorum whose promise is unconfirmed does not affect the verdict. Set it aside, so that it does not replace the
    // quorum that the store itself reports.
    let (unconfirmed, mut floors): (Vec<_>, Vec<_>) = promised.partition(|floor| ctx.is_unconfirmed(floor.promise));
    for store in stores(deployment) {
        let name = store.name.as_str();
        let members = Members::new(ctx, store)?;
        let ask = async || match Question::new(members).through(fleet).in_full().status().await {
            status if status.primaries().is_empty() => Err(status.silence().unwrap_or("it has no primary".to_owned())),
            status if status.quorums.is_empty() => Err("no replica follows its primary".to_owned()),
            status => Ok(status.quorums),
        };
        match ctx.poll_until(&format!("{name} to report its quorum"), ANSWERS_WITHIN, ask).await {
            Ok(quorums) => {
                let required_floor =
                    quorums.iter().filter_map(|quorum| required_floor(ctx, members.namespace(), quorum));
                required_floor.for_each(|floor| add(&mut floors, floor));
            }
            Err(late) => ctx.cannot_test(Subject::store(name), QuorumUnknown { why: late.last_seen }),
        }
    }
    Ok([floors, unconfirmed].concat())
}

/// Records whether PDBs can protect a store's quorum, and returns the quorum's floor. Returns `None` if the store
/// cannot spare a member, or if it has no PDB and is not required to have one.
fn required_floor<'a>(ctx: &'a ScenarioContext, namespace: &str, quorum: &Quorum) -> Option<Floor<'a>> {
    let mut pods = ctx.view().snapshot().pods.clone();
    pods.retain(|pod| pod.namespace().as_deref() == Some(namespace) && quorum.pods.contains(&pod.name_any()));
    let floor = Floor::from_store(ctx.overlay_contract(), quorum, &pods);
    let need = format!("it needs {} of {} pods, since {}", floor.needed, floor.members, quorum.because);
    let check = ctx.check(QUORUM_KEPT, floor.promise).about(Subject::workload(floor.name()));
    let has_pdb = ctx.view().snapshot().pdbs.iter().any(|pdb| pods.iter().any(|pod| selects(pdb, pod)));
    let cover = QuorumCover {
        check,
        need: need.clone(),
        needed: floor.needed,
        spare: floor.spare(),
        lacks_pdb: !has_pdb && !quorum.needs_pdb,
        beyond_critical: beyond_critical(quorum, &pods, &ctx.view().snapshot()),
    };
    let can_be_kept = cover.spare > 0 && !cover.lacks_pdb;
    ctx.check_input(cover);
    if !can_be_kept {
        return None;
    }
    ctx.note(format!("{}: {need}{}", floor.name(), if has_pdb { "" } else { "; no PDB selects them" }));
    Some(floor)
}

/// A warning if the PDB keeps the quorum, but allows enough evictions at once to take a critical set of members, such
/// as a whole shard. This is possible because a PDB counts pods and does not know their roles.
fn beyond_critical(quorum: &Quorum, pods: &[Arc<Pod>], snapshot: &Snapshot) -> Option<Finding> {
    let critical = quorum.critical.filter(|pods| *pods > 1)?;
    let pdb = snapshot.pdbs.iter().find(|pdb| pods.iter().all(|pod| selects(pdb, pod)))?;
    let allowed = usize::try_from(pdb.status.as_ref()?.disruptions_allowed?).ok()?;
    let finding = Finding::from(PdbIgnoresRoles { pdb: pdb.name_any(), allowed });
    let keeps_quorum = allowed + quorum.needed <= quorum.pods.len();
    (keeps_quorum && allowed >= critical).then(|| finding.hint(&format!("set maxUnavailable: {}", critical - 1)))
}

/// Adds a floor, unless there already is an equal or higher floor for the same workloads.
fn add<'a>(floors: &mut Vec<Floor<'a>>, floor: Floor<'a>) {
    if !floors.iter().any(|other| other.name() == floor.name() && other.needed >= floor.needed) {
        floors.push(floor);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_pdb_that_keeps_the_majority_may_still_give_up_a_shard() {
        let majority = Quorum::from_majority(vec![String::new(); 6], 6, "");
        let quorum = Quorum { critical: Some(2), ..majority };
        for (allowed, warns) in [(1, false), (2, true), (3, false)] {
            let pdb = serde_json::json!({"spec": {"selector": {}}, "status": {"disruptionsAllowed": allowed}});
            let pdbs = vec![Arc::new(serde_json::from_value(pdb).unwrap())];
            let snapshot = Snapshot { pdbs, ..Snapshot::default() };
            assert_eq!(beyond_critical(&quorum, &[Arc::default()], &snapshot).is_some(), warns, "{allowed}");
        }
    }

    #[test]
    fn a_contract_cannot_lower_the_quorum_of_a_store() {
        let contract = crate::systems::load("cordum").unwrap().contract;
        let deployment = contract.for_overlay(None).unwrap();
        let promised = Floor::from_contract(deployment, deployment.quorums().next().unwrap()).unwrap();
        for (needed, expected) in [(1, vec![2]), (2, vec![2]), (3, vec![2, 3])] {
            let mut floors = vec![promised.clone()];
            add(&mut floors, Floor { needed, promise: SERVES.id, ..promised.clone() });
            assert_eq!(floors.iter().map(|floor| floor.needed).collect::<Vec<_>>(), expected);
        }
    }
}
