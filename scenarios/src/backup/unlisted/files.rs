//! The files that a backup job has written to its claims, and whether one of them can be a dump.

use crate::backup::take::{self, Entry};
use gauntlet_cluster::claims::Claim;
use gauntlet_cluster::jobs::Ended;
use gauntlet_core::manifests::list;
use gauntlet_core::{Check, CheckResult, Finding, check_kinds, findings, words};
use gauntlet_engine::ScenarioContext;
use k8s_openapi::jiff::Timestamp;
use serde_json::{Value, json};
use std::collections::BTreeSet;

check_kinds! {
    pub BACKUP_NOT_EMPTY = "backup-not-empty", "the backup of {subject} is not empty",
        "a backup of {subject} reported success and is empty: {finding}";
}

findings! {
    FilesWritten { files: Vec<String> } = "files-written" => match files.is_empty() {
        true => "the job left no file on a volume that outlasts its pod".to_owned(),
        false => format!("the job left {}", words::list(files)),
    };
    MayBeUploaded = "may-be-uploaded" => "the job left no dump on a claim, but may have sent it elsewhere";
    VolumeNotListed { volume: String, why: String } = "volume-not-listed"
        => format!("the files on the volume {volume} were not listed: {why}");
}

/// Nothing, when it is compressed or encrypted, has up to this many bytes. The dump of an empty store has more.
const EMPTY_UP_TO: u64 = 64;

/// Extensions of the files that lie beside a dump.
const NO_DUMPS: [&str; 8] = ["log", "err", "md5", "sha1", "sha256", "sha256sum", "sha512", "prom"];

/// Volumes that keep nothing of what a pod writes.
const TRANSIENT: [&str; 6] = ["emptyDir", "ephemeral", "configMap", "secret", "projected", "downwardAPI"];

/// The files that have changed since a job with this pod `spec` started.
///
/// # Errors
/// Why one of its volumes was not listed.
pub async fn written(ctx: &ScenarioContext, namespace: &str, spec: &Value, job: &Ended) -> Result<Vec<Entry>, Finding> {
    let started = job.started.parse::<Timestamp>().map_err(|error| Finding::quote(error.to_string()))?.as_second();
    let lasting: Vec<&Value> =
        list(spec, "volumes").filter(|it| TRANSIENT.iter().all(|kind| it[*kind].is_null())).collect();
    let mut files = Vec::new();
    for volume in lasting {
        let name = volume["name"].as_str().unwrap_or_default();
        let not_listed = |why: &str| Finding::from(VolumeNotListed { volume: name.to_owned(), why: why.to_owned() });
        let claim =
            volume["persistentVolumeClaim"]["claimName"].as_str().ok_or_else(|| not_listed("it is no claim"))?;
        if is_shared(ctx, namespace, claim) {
            return Err(not_listed("other workloads use it too"));
        }
        let image = ctx.cluster().agent_image().to_owned();
        let run = ctx.run.clone();
        let claim =
            Claim { namespace: namespace.to_owned(), claim: claim.to_owned(), image, run, security: security(spec) };
        files.extend(take::entries(ctx, &claim).await.map_err(|error| not_listed(&error.message))?);
    }
    files.retain(|entry| !entry.folder && entry.changed >= started);
    Ok(files)
}

fn is_shared(ctx: &ScenarioContext, namespace: &str, claim: &str) -> bool {
    let snapshot = ctx.view().snapshot();
    let serving = ctx.workloads.iter().filter(|it| it.is_serving() && it.namespace == namespace);
    let volumes =
        serving.flat_map(|it| it.pods(&snapshot)).flat_map(|pod| &pod.spec).flat_map(|it| it.volumes.iter().flatten());
    volumes.flat_map(|it| &it.persistent_volume_claim).any(|it| it.claim_name == claim)
}

/// That of the job's own pods: another `fsGroup` would change who may write to the volume.
fn security(spec: &Value) -> Value {
    let mut security = spec["securityContext"].clone();
    let mut users = list(spec, "containers").map(|it| &it["securityContext"]["runAsUser"]);
    if let Some(user) = users.find(|user| !user.is_null()) {
        security["runAsUser"] = user.clone();
    }
    security["runAsNonRoot"] = json!(security["runAsUser"] != 0);
    security
}

/// The sizes of the files that may be dumps.
fn sizes(files: &[Entry]) -> impl Iterator<Item = u64> {
    files.iter().filter(|it| it.path.rsplit_once('.').is_none_or(|(_, end)| !NO_DUMPS.contains(&end))).map(|it| it.size)
}

/// Whether there are dumps, and nothing is in any of them.
pub fn are_empty(files: &[Entry]) -> bool {
    sizes(files).max().is_some_and(|size| size <= EMPTY_UP_TO)
}

/// The files that are named like one of the dumps among `good`, apart from the digits of a time.
pub fn named_like(good: &[Entry], mut files: Vec<Entry>) -> Vec<Entry> {
    let form = |file: &Entry| file.path.replace(|letter: char| letter.is_ascii_digit(), "");
    let is_dump = |file: &&Entry| sizes(std::slice::from_ref(file)).any(|size| size > EMPTY_UP_TO);
    files.retain(|file| good.iter().filter(is_dump).any(|dump| form(dump) == form(file)));
    files
}

/// The first few, with their sizes.
pub fn named(files: &[Entry]) -> BTreeSet<String> {
    files.iter().take(5).map(|it| format!("{} ({} bytes)", it.path, it.size)).collect()
}

/// Judges what a job has written that succeeded without a fault.
pub fn judge(check: &Check, files: &[Entry], may_upload: bool) -> CheckResult {
    let finding = FilesWritten { files: named(files).into_iter().collect() };
    if sizes(files).any(|size| size > EMPTY_UP_TO) {
        check.held(finding)
    } else if may_upload {
        check.not_judged(MayBeUploaded)
    } else {
        check.broken(finding)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::Outcome;

    #[test]
    fn a_file_looks_like_a_dump_if_only_its_time_differs() {
        let entry = |path: &str| Entry { path: path.into(), folder: false, size: 100, changed: 0 };
        let left = ["a-12.gz", "a-12.gz.part", "a.log"].map(entry).to_vec();
        assert_eq!(named_like(&["a-9.gz", "a.log"].map(entry), left), [entry("a-12.gz")]);
    }

    #[test]
    fn neither_an_empty_archive_nor_a_log_is_a_backup() {
        for (files, may_upload, expected) in [
            (&[("a.sql.gz", 370), ("done", 0)][..], false, Outcome::Held),
            (&[("a.sql.gz", 20), ("a.log", 900)], false, Outcome::Broken),
            (&[], false, Outcome::Broken),
            (&[], true, Outcome::NotJudged),
        ] {
            let entry = |&(path, size): &(&str, u64)| Entry { path: path.into(), folder: false, size, changed: 0 };
            let files: Vec<Entry> = files.iter().map(entry).collect();
            assert_eq!(judge(&Check::new("s", "c", "p"), &files, may_upload).outcome, expected, "{files:?}");
        }
    }
}
