//! Whether a program to which no client writes keeps its files on its volume claim, by what its node sees.

use crate::experiment::moments::{Moments, Stop};
use gauntlet_cluster::{images, ready};
use gauntlet_core::checks::kinds::CLAIM_USED;
use gauntlet_core::coverage::ContainerFile;
use gauntlet_core::expectation::USES_CLAIMS;
use gauntlet_core::manifests::list;
use gauntlet_core::{Check, CheckResult, Subject, findings};
use gauntlet_engine::ScenarioContext;
use gauntlet_engine::confirmed::Unusable;
use kube::ResourceExt;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

findings! {
    ClaimUsed { mounted: String } = "claim-used"
        => format!("there are files in {mounted}; their content is not checked");
    ClaimUnused { workload: String, directory: String, mounted: String } = "claim-unused" => format!(
        "{workload} writes to {directory}, which is on no volume claim, while its claim at {mounted} stays empty"
    );
}

/// Directories, at any depth, whose files are not meant to last.
const SCRATCH_DIRECTORIES: [&str; 9] = ["__pycache__", ".cache", "cache", "conf", "dev", "etc", "log", "logs", "run"];
const SCRATCH_EXTENSIONS: [&str; 3] = ["conf", "lock", "pid"];

pub async fn claim_used(ctx: &ScenarioContext, moments: Moments<'_>) -> Result<(), Stop> {
    let mut claims = Claims::default();
    claims.look(ctx).await;
    moments.recovered().await?;
    claims.look(ctx).await;
    for ((_, name), usage) in claims.0 {
        ctx.check_input(ClaimUsage { check: check(ctx, &name), usage });
    }
    Ok(())
}

#[derive(Serialize, Deserialize)]
pub struct ClaimUsage {
    check: Check,
    usage: Usage,
}

impl ClaimUsage {
    pub fn check(&self) -> Option<CheckResult> {
        self.usage.judge(&self.check)
    }
}

/// Where the workloads that have a claim were seen to keep files, by namespace and name.
#[derive(Default)]
struct Claims(BTreeMap<(String, String), Usage>);

impl Claims {
    /// Adds the files that ready pods have now.
    async fn look(&mut self, ctx: &ScenarioContext) {
        let snapshot = ctx.view().snapshot();
        let workloads = ctx.workloads.iter().filter(|it| it.is_serving() && !has_driver(ctx, &it.name));
        let pods: Vec<_> = workloads
            .flat_map(|it| it.pods(&snapshot).filter(|pod| ready::is_ready(pod)).map(move |pod| (it, pod)))
            .collect();
        for (workload, pod) in pods {
            let spec = json!(pod.spec);
            for container in list(&spec, "containers") {
                let claims = claim_paths(&spec, container);
                if claims.is_empty() || images::is_substitute(container, &ctx.deployment().contract.images) {
                    continue;
                }
                let usage = self.0.entry((workload.namespace.clone(), workload.name.clone())).or_default();
                let name = container["name"].as_str().unwrap_or_default();
                match ctx.cluster().files(&workload.namespace, &pod.name_any(), name).await {
                    Ok(files) => usage.add(&claims, &files),
                    Err(error) => ctx.record(check(ctx, &workload.name).not_judged(error)),
                }
            }
        }
    }
}

fn check(ctx: &ScenarioContext, workload: &str) -> Check {
    ctx.check(CLAIM_USED, USES_CLAIMS.id).about(Subject::workload(workload))
}

/// A store whose gap is accepted counts as a program without a driver.
fn has_driver(ctx: &ScenarioContext, workload: &str) -> bool {
    let open = ctx.unusable_stores().iter().filter(|(store, why)| {
        matches!(why, Unusable::Untestable(_)) && !ctx.accepts_untested(Subject::store(&store.name.value))
    });
    ctx.deployment().stores().chain(open.map(|(store, _)| store)).any(|store| store.involves(workload))
}

/// Where a container of this pod may write to claims.
fn claim_paths<'a>(pod: &Value, container: &'a Value) -> Vec<&'a str> {
    let is_writable = |claim: &Value| claim.is_object() && claim["readOnly"] != true;
    let is_claim =
        |name: &Value| list(pod, "volumes").any(|it| it["name"] == *name && is_writable(&it["persistentVolumeClaim"]));
    let mounts = list(container, "volumeMounts").filter(|it| it["readOnly"] != true && is_claim(&it["name"]));
    mounts.filter_map(|mount| mount["mountPath"].as_str()).collect()
}

/// Where the pods of one workload keep files.
#[derive(Default, Serialize, Deserialize)]
struct Usage {
    /// Whether the claim at each path has files.
    claims: BTreeMap<String, bool>,
    /// The files elsewhere that may be data, by directory.
    elsewhere: BTreeMap<String, BTreeSet<String>>,
}

impl Usage {
    fn add(&mut self, claims: &[&str], files: &[ContainerFile]) {
        for claim in claims {
            *self.claims.entry((*claim).to_owned()).or_default() |= files.iter().any(|file| file.mount == *claim);
        }
        for file in files.iter().filter(|it| it.is_new && !claims.contains(&it.mount.as_str()) && !is_scratch(&it.path))
        {
            let directory = Path::new(&file.path).parent().unwrap_or(Path::new("/"));
            self.elsewhere.entry(directory.display().to_string()).or_default().insert(file.path.clone());
        }
    }

    /// `None` if the program has written nothing, so that it is not known where it would.
    fn judge(&self, check: &Check) -> Option<CheckResult> {
        let claim =
            |has_files: bool| self.claims.iter().find(|(_, it)| **it == has_files).map(|(path, _)| path.clone());
        let directory = self.elsewhere.iter().rev().max_by_key(|(_, files)| files.len()).map(|(path, _)| path.clone());
        match claim(false).zip(directory) {
            Some((mounted, directory)) => {
                Some(check.warning(ClaimUnused { workload: check.subject_name().to_owned(), directory, mounted }))
            }
            None => claim(true).map(|mounted| check.held(ClaimUsed { mounted })),
        }
    }
}

/// Directories below `/tmp` may have data: Kafka and ZooKeeper keep theirs there by default.
fn is_scratch(path: &str) -> bool {
    let (directory, name) = path.rsplit_once('/').unwrap_or(("", path));
    directory.ends_with("/tmp")
        || directory.split('/').any(|part| SCRATCH_DIRECTORIES.contains(&part) || part.starts_with("hsperfdata_"))
        || name.rsplit_once('.').is_some_and(|(_, extension)| SCRATCH_EXTENSIONS.contains(&extension))
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_core::Outcome;

    #[test]
    fn an_empty_claim_is_a_warning_only_if_data_is_written_elsewhere() {
        let journal = ("/", "/data/db/journal", true);
        for (files, expected) in [
            (vec![], None),
            (vec![journal], Some(Outcome::Warning)),
            (vec![journal, ("/claim", "/claim/seed", false)], Some(Outcome::Held)),
            (vec![("/claim/hidden", "/claim/hidden/rows", true)], Some(Outcome::Warning)),
            (vec![("/", "/tmp/kafka-logs/meta.properties", true)], Some(Outcome::Warning)),
            (vec![("/site", "/site/index.html", false)], None),
            (vec![("/", "/tmp/ready", true), ("/", "/var/log/web/access", true), ("/", "/web.pid", true)], None),
        ] {
            let file = |&(mount, path, is_new): &(&str, &str, bool)| ContainerFile {
                mount: mount.into(),
                path: path.into(),
                is_new,
            };
            let mut usage = Usage::default();
            usage.add(&["/claim"], &files.iter().map(file).collect::<Vec<_>>());
            usage.add(&["/claim"], &[]);
            assert_eq!(usage.judge(&Check::new("a", CLAIM_USED, "p")).map(|it| it.outcome), expected, "{files:?}");
        }
    }
}
