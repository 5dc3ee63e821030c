//! The data of a volume stays when its claim is deleted: another claim gets the volume and finds it there.

use super::own::OwnVolumes;
use super::{class, difference, differing, one_of_each_class};
use gauntlet_cluster::access::RUN_LABEL;
use gauntlet_core::finding::{PropertyDifference, VolumeState};
use gauntlet_core::{Check, CheckResult, Error, Finding};
use k8s_openapi::api::core::v1::{PersistentVolume, PersistentVolumeClaim};
use kube::ResourceExt;
use serde_json::json;
use std::time::Duration;

const RETAIN: &str = "Retain";

const RELEASED_WITHIN: Duration = Duration::from_secs(60);

/// The data has to go, too.
const DELETED_WITHIN: Duration = Duration::from_secs(120);

const NOTE: &str = "gauntlet";

/// `number` tells what is made for this promise from what is made for others.
pub async fn judge(
    own: &OwnVolumes<'_>,
    check: &Check,
    claims: &[PersistentVolumeClaim],
    number: usize,
) -> Result<CheckResult, Error> {
    let mut differences = Vec::new();
    for claim in claims {
        let Some(name) = claim.spec.as_ref().and_then(|spec| spec.volume_name.as_ref()) else { continue };
        let volume = own.volume(name).await?;
        differences.extend(volume.and_then(|volume| other_policy(&format!("volume of {}", claim.name_any()), &volume)));
    }
    if !differences.is_empty() {
        return Ok(differing(check, differences));
    }
    for (place, like) in one_of_each_class(claims).into_iter().enumerate() {
        let claim = format!("retained-{number}-{place}");
        own.claim(&claim, like, None).await?;
        own.pod(&claim, Some(&claim), None).await?;
        let started = own.runs(&claim).await;
        if let Err(why) = started {
            // It may have its volume all the same.
            if let Ok(volume) = own.volume_of(&claim).await {
                give_back(own, &claim, &volume).await?;
            }
            return Ok(check.unknown(Finding::message(why)));
        }
        let volume = own.volume_of(&claim).await?;
        let outlived = outlive(own, check, like, &claim, &volume).await;
        give_back(own, &claim, &volume).await?;
        if let Some(result) = outlived? {
            return Ok(result);
        }
    }
    Ok(check.held(Finding::AsExpected))
}

fn other_policy(of: &str, volume: &PersistentVolume) -> Option<PropertyDifference> {
    let policy = volume.spec.as_ref().and_then(|spec| spec.persistent_volume_reclaim_policy.as_deref());
    let policy = policy.unwrap_or(RETAIN);
    (policy != RETAIN).then(|| difference(format!("persistentVolumeReclaimPolicy of the {of}"), RETAIN, policy))
}

/// Deletes the claim, and looks for the data with another one. The result where it is not there, or cannot be told.
async fn outlive(
    own: &OwnVolumes<'_>,
    check: &Check,
    like: &PersistentVolumeClaim,
    claim: &str,
    volume: &str,
) -> Result<Option<CheckResult>, Error> {
    // Whoever cleans up after this run finds it by its label.
    own.change_volume(volume, &json!({"metadata": {"labels": {RUN_LABEL: own.ctx.run}}})).await?;
    let of = format!("class {}", class(like).unwrap_or_default());
    if let Some(difference) = own.volume(volume).await?.and_then(|volume| other_policy(&of, &volume)) {
        return Ok(Some(differing(check, vec![difference])));
    }
    own.write(claim, NOTE, claim).await?;
    own.end(claim).await?;
    own.delete_claim(claim).await?;
    let released = own.ctx.poll_until("the volume to be released", RELEASED_WITHIN, || released(own, volume)).await;
    match released {
        Ok(true) => {}
        Ok(false) => return Ok(Some(check.broken(Finding::Volume { state: VolumeState::Deleted }))),
        Err(late) => return Ok(Some(check.unknown(late.finding(None)))),
    }
    let heir = heir(claim);
    own.claim(&heir, like, Some(volume)).await?;
    let reference = json!({"namespace": own.namespace, "name": heir, "uid": null, "resourceVersion": null});
    own.change_volume(volume, &json!({"spec": {"claimRef": reference}})).await?;
    own.pod(&heir, Some(&heir), None).await?;
    if let Err(why) = own.runs(&heir).await {
        return Ok(Some(check.unknown(Finding::message(why))));
    }
    Ok(match own.read(&heir, NOTE).await? {
        Some(text) if text == claim => None,
        read => {
            Some(check.broken(Finding::Volume { state: VolumeState::DataLost { written: claim.to_owned(), read } }))
        }
    })
}

/// The claim that gets the volume of a deleted one.
fn heir(claim: &str) -> String {
    format!("{claim}-heir")
}

/// Whether a volume is there without its claim; `false` where it is gone.
async fn released(own: &OwnVolumes<'_>, volume: &str) -> Result<bool, String> {
    let volume = own.volume(volume).await.map_err(|error| error.message)?;
    let Some(volume) = volume else { return Ok(false) };
    let phase = volume.status.and_then(|status| status.phase).unwrap_or_default();
    if phase == "Released" { Ok(true) } else { Err(format!("it is {phase}")) }
}

/// Lets whoever made the volume delete it with its data.
async fn give_back(own: &OwnVolumes<'_>, claim: &str, volume: &str) -> Result<(), Error> {
    own.change_volume(volume, &json!({"spec": {"persistentVolumeReclaimPolicy": "Delete"}})).await?;
    for name in [claim.to_owned(), heir(claim)] {
        own.end(&name).await?;
        own.delete_claim(&name).await?;
    }
    let look = async || match own.volume(volume).await {
        Ok(None) => Ok(()),
        Ok(Some(_)) => Err("it is still there".to_owned()),
        Err(error) => Err(error.message),
    };
    if own.ctx.poll_until("the volume to be deleted", DELETED_WITHIN, look).await.is_err() {
        own.ctx.remark(format!("the volume {volume} of this run is left on the cluster: delete it, and its data"));
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_volume_that_goes_with_its_claim_is_not_retained() {
        for (policy, found) in [("Retain", None), ("Delete", Some("Delete")), ("Recycle", Some("Recycle"))] {
            let volume = json!({"spec": {"persistentVolumeReclaimPolicy": policy}});
            let difference = other_policy("volume of db", &serde_json::from_value(volume).unwrap());
            assert_eq!(difference.map(|difference| difference.found).as_deref(), found, "{policy}");
        }
    }
}
