//! Checks that a volume is bound to one node: the scheduler places its pod on no other, and on that node the pod finds
//! its data again. So a workload with such a volume runs nowhere while its node is lost or drained.

use super::own::OwnVolumes;
use super::retained::{VolumeDataLost, reclaim};
use super::{OneNode, differing, one_of_each_class};
use gauntlet_cluster::access::RUN_LABEL;
use gauntlet_cluster::view::Snapshot;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::property::PropertyDifference;
use gauntlet_core::{Check, CheckResult, Error, Finding};
use gauntlet_stores::volumes::{VolumeMoved, is_scheduled};
use k8s_openapi::api::core::v1::{PersistentVolume, PersistentVolumeClaim};
use kube::ResourceExt;
use serde_json::json;
use std::time::Duration;

/// How many other nodes are tried.
const OTHER_NODES: usize = 3;

const DECIDED_WITHIN: Duration = Duration::from_secs(60);

const NOTE: &str = "gauntlet";

/// `number` keeps the names of this promise's test objects unique.
pub async fn judge(
    own: &OwnVolumes<'_>,
    check: &Check,
    claims: &[PersistentVolumeClaim],
    number: usize,
) -> Result<CheckResult, Error> {
    let differences = without_affinity(own, claims).await?;
    if !differences.is_empty() {
        return Ok(differing(check, differences));
    }
    if own.ctx.cluster().workers().len() < 2 {
        return Ok(check.unknown(OneNode));
    }
    for (place, like) in one_of_each_class(claims).into_iter().enumerate() {
        let claim = format!("bound-{number}-{place}");
        own.claim(&claim, like, None).await?;
        own.pod(&claim, Some(&claim), None).await?;
        let stayed = stay(own, check, &claim).await;
        if let Ok(volume) = own.volume_of(&claim).await {
            reclaim(own, &claim, &volume).await?;
        }
        if let Some(result) = stayed? {
            return Ok(result);
        }
    }
    Ok(check.held(AsExpected))
}

/// A difference for each of the system's volumes that is not tied to a node.
async fn without_affinity(
    own: &OwnVolumes<'_>,
    claims: &[PersistentVolumeClaim],
) -> Result<Vec<PropertyDifference>, Error> {
    let mut differences = Vec::new();
    for claim in claims {
        let Some(name) = claim.spec.as_ref().and_then(|spec| spec.volume_name.as_ref()) else { continue };
        let volume = own.volume(name).await?;
        if !volume.is_some_and(|volume| names_a_node(&volume)) {
            let property = format!("a node in the nodeAffinity of the volume of {}", claim.name_any());
            differences.push(PropertyDifference::missing(property));
        }
    }
    Ok(differences)
}

/// Whether a volume requires more than a zone or a region. Drivers have their own labels for nodes.
fn names_a_node(volume: &PersistentVolume) -> bool {
    let required = volume.spec.as_ref().and_then(|spec| spec.node_affinity.as_ref()?.required.as_ref());
    let terms = required.iter().flat_map(|required| &required.node_selector_terms);
    let mut requirements = terms.flat_map(|term| term.match_expressions.iter().chain(&term.match_fields).flatten());
    requirements.any(|it| !it.key.ends_with("zone") && !it.key.ends_with("region"))
}

/// Recreates the claim's pod for other nodes, then for any node.
/// Returns a result only if the check is broken or unknown.
async fn stay(own: &OwnVolumes<'_>, check: &Check, claim: &str) -> Result<Option<CheckResult>, Error> {
    let broken = |state| Ok(Some(check.broken(state)));
    if let Err(late) = own.runs(claim).await {
        return Ok(Some(check.unknown(late.finding(None))));
    }
    // Cleanup finds the volume by this label.
    own.change_volume(&own.volume_of(claim).await?, &json!({"metadata": {"labels": {RUN_LABEL: own.ctx.run}}})).await?;
    own.write(claim, NOTE, claim).await?;
    let first = own.find(&own.ctx.view().snapshot(), claim).and_then(|pod| pod.spec.as_ref()?.node_name.clone());
    let others = own.ctx.cluster().workers().iter().filter(|node| Some(*node) != first.as_ref());
    for node in others.take(OTHER_NODES) {
        own.end(claim).await?;
        own.pod(claim, Some(claim), Some(node)).await?;
        let look = |snapshot: &Snapshot| is_scheduled(&*own.find(snapshot, claim).ok_or("it does not exist")?);
        let what = format!("the scheduler to decide on {claim}");
        match own.ctx.view().wait_for(&what, DECIDED_WITHIN, own.ctx.progress(), look).await {
            Ok(false) => {}
            Ok(true) => return broken(Finding::from(VolumeMoved { node: node.clone() })),
            Err(late) => return Ok(Some(check.unknown(late.finding(None)))),
        }
    }
    own.end(claim).await?;
    own.pod(claim, Some(claim), None).await?;
    if let Err(late) = own.runs(claim).await {
        return Ok(Some(check.unknown(late.finding(None))));
    }
    match own.read(claim, NOTE).await? {
        Some(text) if text == claim => Ok(None),
        read => broken(Finding::from(VolumeDataLost { written: claim.to_owned(), read })),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_zonal_disk_is_not_bound_to_a_node() {
        for (key, expected) in [("kubernetes.io/hostname", true), ("topology.kubernetes.io/zone", false)] {
            let term = json!({"matchExpressions": [{"key": key, "operator": "In", "values": ["a"]}]});
            let volume = json!({"spec": {"nodeAffinity": {"required": {"nodeSelectorTerms": [term]}}}});
            assert_eq!(names_a_node(&serde_json::from_value(volume).unwrap()), expected, "{key}");
        }
        assert!(!names_a_node(&PersistentVolume::default()));
    }
}
