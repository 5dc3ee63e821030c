//! Pods on two nodes write to one volume, and each reads what the other one wrote.

use super::own::OwnVolumes;
use super::{OneNode, differing, one_of_each_class};
use gauntlet_core::duration::micros;
use gauntlet_core::finding::AsExpected;
use gauntlet_core::property::PropertyDifference;
use gauntlet_core::words::seconds;
use gauntlet_core::{Check, CheckResult, Error, Finding, findings};
use k8s_openapi::api::core::v1::PersistentVolumeClaim;
use kube::ResourceExt;
use std::time::Duration;

findings! {
    PodNotRunning { pod: String, after_us: u64, last_seen: String } = "pod-not-running"
        => format!("waited {} for {pod} to run; last seen: {last_seen}", seconds(*after_us));
    VolumeNotShared { reader: String, writer: String, after_us: u64, last_seen: String } = "volume-not-shared"
        => format!("waited {} for {reader} to read what {writer} wrote; last seen: {last_seen}", seconds(*after_us));
}

const MODE: &str = "ReadWriteMany";

/// Network file systems cache negative lookups for a while.
const SEEN_WITHIN: Duration = Duration::from_secs(60);

/// The result of testing one storage class.
enum Tried {
    Shared,
    /// The volume is not shared. An overloaded host is no excuse: pods without the volume ran, and writes had returned.
    NotShared(Finding),
    /// The test could not run, with the reason.
    Untried(Finding),
}

/// `number` keeps the names of this promise's test objects unique.
pub async fn judge(
    own: &OwnVolumes<'_>,
    check: &Check,
    claims: &[PersistentVolumeClaim],
    number: usize,
) -> Result<CheckResult, Error> {
    let differences = other_modes(claims);
    if !differences.is_empty() {
        return Ok(differing(check, differences));
    }
    let [first, second, ..] = own.ctx.cluster().workers() else {
        return Ok(check.unknown(OneNode));
    };
    for (class, like) in one_of_each_class(claims).into_iter().enumerate() {
        match share(own, like, &format!("shared-{number}-{class}"), [first, second]).await? {
            Tried::Shared => {}
            Tried::NotShared(state) => return Ok(check.broken(state)),
            Tried::Untried(why) => return Ok(check.unknown(why)),
        }
    }
    Ok(check.held(AsExpected))
}

/// A difference for each claim that does not request `ReadWriteMany`.
fn other_modes(claims: &[PersistentVolumeClaim]) -> Vec<PropertyDifference> {
    let others = claims.iter().filter_map(|claim| {
        let modes = claim.spec.as_ref().and_then(|spec| spec.access_modes.clone()).unwrap_or_default();
        let is_other = !modes.iter().any(|mode| mode == MODE);
        is_other
            .then(|| PropertyDifference::new(format!("accessModes of {}", claim.name_any()), MODE, modes.join(", ")))
    });
    others.collect()
}

async fn share(
    own: &OwnVolumes<'_>,
    like: &PersistentVolumeClaim,
    claim: &str,
    nodes: [&String; 2],
) -> Result<Tried, Error> {
    // Pods without the volume show that nothing else keeps pods from these nodes.
    let alone = [format!("{claim}-control-1"), format!("{claim}-control-2")];
    for (pod, node) in alone.iter().zip(nodes) {
        own.pod(pod, None, Some(node)).await?;
    }
    for pod in &alone {
        if let Err(late) = own.runs(pod).await {
            return Ok(Tried::Untried(late.finding(None)));
        }
    }
    own.claim(claim, like, None).await?;
    let pods = [format!("{claim}-1"), format!("{claim}-2")];
    // Sequentially, so that a single-node volume binds to the first pod's node.
    for (pod, node) in pods.iter().zip(nodes) {
        own.pod(pod, Some(claim), Some(node)).await?;
        if let Err(late) = own.runs(pod).await {
            let pod = pod.clone();
            let after_us = micros(late.after);
            let last_seen = late.last_seen;
            return Ok(Tried::NotShared(Finding::from(PodNotRunning { pod, after_us, last_seen })));
        }
    }
    let [one, other] = &pods;
    for pod in [one, other] {
        own.write(pod, pod, pod).await?;
    }
    for (reader, writer) in [(one, other), (other, one)] {
        let what = format!("{reader} to read what {writer} wrote");
        let look = async || match own.read(reader, writer).await {
            Ok(Some(text)) if text == *writer => Ok(Ok(())),
            Ok(Some(text)) => Err(format!("it reads {text:?}")),
            Ok(None) => Err("it finds no such file".to_owned()),
            Err(error) => Ok(Err(error)),
        };
        match own.ctx.poll_until(&what, SEEN_WITHIN, look).await {
            Ok(read) => read?,
            Err(late) => {
                let reader = reader.clone();
                let writer = writer.clone();
                let after_us = micros(late.after);
                let last_seen = late.last_seen;
                return Ok(Tried::NotShared(Finding::from(VolumeNotShared { reader, writer, after_us, last_seen })));
            }
        }
    }
    Ok(Tried::Shared)
}

#[cfg(test)]
mod tests {
    use super::super::tests::claim;
    use super::*;

    #[test]
    fn a_claim_for_one_node_is_not_shared_whatever_its_class_can_do() {
        let claims =
            [claim("a", "files", &["ReadWriteOnce", "ReadWriteMany"]), claim("b", "files", &["ReadWriteOnce"])];
        assert_eq!(other_modes(&claims), [PropertyDifference::new("accessModes of b", MODE, "ReadWriteOnce")]);
    }
}
