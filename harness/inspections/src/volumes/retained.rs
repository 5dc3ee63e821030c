//! Checks that a volume's data survives the deletion of its claim: a new claim binds the volume and reads the data.

use super::own::OwnVolumes;
use super::{class, differing, one_of_each_class};
use gauntlet_cluster::access::RUN_LABEL;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::property::PropertyDifference;
use gauntlet_core::{Check, CheckResult, Error, findings};
use k8s_openapi::api::core::v1::{PersistentVolume, PersistentVolumeClaim};
use kube::ResourceExt;
use serde_json::json;
use std::time::Duration;

findings! {
    VolumeLeft { volume: String } = "volume-left"
        => format!("the volume {volume} of this run is left on the cluster: delete it, and its data");
    VolumeDeleted = "volume-deleted" => "the volume was deleted with its claim";
    pub VolumeDataLost { written: String, read: Option<String> } = "volume-data-lost" => match read {
        Some(read) => format!("a file has {read:?} in place of {written:?}"),
        None => "the volume exists, but its files are gone".to_owned(),
    };
}

const RETAIN: &str = "Retain";

const RELEASED_WITHIN: Duration = Duration::from_secs(60);

/// Includes the time to delete the data.
const DELETED_WITHIN: Duration = Duration::from_secs(120);

const NOTE: &str = "gauntlet";

/// `number` keeps the names of this promise's test objects unique.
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
        if let Err(late) = started {
            // The claim may be bound anyway.
            if let Ok(volume) = own.volume_of(&claim).await {
                reclaim(own, &claim, &volume).await?;
            }
            return Ok(check.unknown(late.finding(None)));
        }
        let volume = own.volume_of(&claim).await?;
        let outlived = outlive(own, check, like, &claim, &volume).await;
        reclaim(own, &claim, &volume).await?;
        if let Some(result) = outlived? {
            return Ok(result);
        }
    }
    Ok(check.held(AsExpected))
}

fn other_policy(of: &str, volume: &PersistentVolume) -> Option<PropertyDifference> {
    let policy = volume.spec.as_ref().and_then(|spec| spec.persistent_volume_reclaim_policy.as_deref());
    let policy = policy.unwrap_or(RETAIN);
    (policy != RETAIN)
        .then(|| PropertyDifference::new(format!("persistentVolumeReclaimPolicy of the {of}"), RETAIN, policy))
}

/// Deletes the claim and reads the data through a new one. Returns a result only if the check is broken or unknown.
async fn outlive(
    own: &OwnVolumes<'_>,
    check: &Check,
    like: &PersistentVolumeClaim,
    claim: &str,
    volume: &str,
) -> Result<Option<CheckResult>, Error> {
    // Cleanup finds the volume by this label.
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
        Ok(false) => return Ok(Some(check.broken(VolumeDeleted))),
        Err(late) => return Ok(Some(check.unknown(late.finding(None)))),
    }
    let successor = successor(claim);
    own.claim(&successor, like, Some(volume)).await?;
    let reference = json!({"namespace": own.namespace, "name": successor, "uid": null, "resourceVersion": null});
    own.change_volume(volume, &json!({"spec": {"claimRef": reference}})).await?;
    own.pod(&successor, Some(&successor), None).await?;
    if let Err(late) = own.runs(&successor).await {
        return Ok(Some(check.unknown(late.finding(None))));
    }
    Ok(match own.read(&successor, NOTE).await? {
        Some(text) if text == claim => None,
        read => Some(check.broken(VolumeDataLost { written: claim.to_owned(), read })),
    })
}

/// The claim that gets the volume of a deleted one.
fn successor(claim: &str) -> String {
    format!("{claim}-heir")
}

/// `Ok(true)` once the volume is `Released`; `Ok(false)` if it was deleted.
async fn released(own: &OwnVolumes<'_>, volume: &str) -> Result<bool, String> {
    let volume = own.volume(volume).await.map_err(|error| error.message)?;
    let Some(volume) = volume else { return Ok(false) };
    let phase = volume.status.and_then(|status| status.phase).unwrap_or_default();
    if phase == "Released" { Ok(true) } else { Err(format!("it is {phase}")) }
}

/// Sets the reclaim policy to `Delete` and deletes the claims, so that the provisioner deletes the volume and its data.
pub async fn reclaim(own: &OwnVolumes<'_>, claim: &str, volume: &str) -> Result<(), Error> {
    own.change_volume(volume, &json!({"spec": {"persistentVolumeReclaimPolicy": "Delete"}})).await?;
    for name in [claim.to_owned(), successor(claim)] {
        own.end(&name).await?;
        own.delete_claim(&name).await?;
    }
    let look = async || match own.volume(volume).await {
        Ok(None) => Ok(()),
        Ok(Some(_)) => Err("it still exists".to_owned()),
        Err(error) => Err(error.message),
    };
    if own.ctx.poll_until("the volume to be deleted", DELETED_WITHIN, look).await.is_err() {
        own.ctx.remark(VolumeLeft { volume: volume.to_owned() });
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_retain_policy_counts_as_retained() {
        for (policy, found) in [("Retain", None), ("Delete", Some("Delete")), ("Recycle", Some("Recycle"))] {
            let volume = json!({"spec": {"persistentVolumeReclaimPolicy": policy}});
            let difference = other_policy("volume of db", &serde_json::from_value(volume).unwrap());
            assert_eq!(difference.map(|difference| difference.found), found.map(String::from), "{policy}");
        }
    }
}
