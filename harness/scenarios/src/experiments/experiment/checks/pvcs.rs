//! Checks whether a program keeps its files on its PVC, by inspecting the files from the node. This covers programs
//! whose storage Gauntlet's clients cannot test by writing data.

use crate::experiments::experiment::moments::{Moments, Stop};
use gauntlet_checks::kinds::PVC_USED;
use gauntlet_checks::volumes::{PvcUsage, Usage};
use gauntlet_cluster::{images, ready};
use gauntlet_engine::ScenarioContext;
use gauntlet_engine::confirmed::Unusable;
use gauntlet_findings::built_in_check::USES_PVCS;
use gauntlet_manifests::list;
use gauntlet_recording::coverage::ContainerFile;
use gauntlet_recording::{Check, Subject};
use kube::ResourceExt;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::Path;

/// Directories, at any depth, whose files are not meant to last.
const SCRATCH_DIRECTORIES: [&str; 9] = ["__pycache__", ".cache", "cache", "conf", "dev", "etc", "log", "logs", "run"];
const SCRATCH_EXTENSIONS: [&str; 3] = ["conf", "lock", "pid"];

pub async fn pvc_used(ctx: &ScenarioContext, moments: Moments<'_>) -> Result<(), Stop> {
    let mut pvcs = Pvcs::default();
    pvcs.inspect(ctx).await;
    moments.recovered().await?;
    pvcs.inspect(ctx).await;
    for ((_, name), usage) in pvcs.0 {
        ctx.check_input(PvcUsage { check: check(ctx, &name), usage });
    }
    Ok(())
}

/// For each workload with a PVC, where its pods were seen to keep files. The key is the workload's namespace and name.
#[derive(Default)]
struct Pvcs(BTreeMap<(String, String), Usage>);

impl Pvcs {
    /// Adds the files that ready pods have now.
    async fn inspect(&mut self, ctx: &ScenarioContext) {
        let snapshot = ctx.view().snapshot();
        let workloads =
            ctx.workloads.iter().filter(|workload| workload.is_serving() && !has_driver(ctx, &workload.name));
        let pods: Vec<_> = workloads
            .flat_map(|workload| {
                workload.pods(&snapshot).filter(|pod| ready::is_ready(pod)).map(move |pod| (workload, pod))
            })
            .collect();
        for (workload, pod) in pods {
            let spec = json!(pod.spec);
            for container in list(&spec, "containers") {
                let pvcs = pvc_paths(&spec, container);
                if pvcs.is_empty() || images::is_substitute(container, &ctx.overlay_contract().contract.images) {
                    continue;
                }
                let usage = self.0.entry((workload.namespace.clone(), workload.name.clone())).or_default();
                let name = container["name"].as_str().unwrap_or_default();
                match ctx.cluster().files(&workload.namespace, &pod.name_any(), name).await {
                    Ok(files) => add_files(usage, &pvcs, &files),
                    Err(error) => ctx.record(check(ctx, &workload.name).skipped(error)),
                }
            }
        }
    }
}

fn check(ctx: &ScenarioContext, workload: &str) -> Check {
    ctx.check(PVC_USED, USES_PVCS.id).about(Subject::workload(workload))
}

/// Whether the workload belongs to a store that Gauntlet has a driver for. A store that cannot be tested counts too,
/// unless it is listed as expected to be untested.
fn has_driver(ctx: &ScenarioContext, workload: &str) -> bool {
    let untestable = ctx.unusable_stores().iter().filter(|(store, why)| {
        matches!(why, Unusable::Untestable(_)) && !ctx.is_expected_untested(Subject::store(&store.name.value))
    });
    ctx.overlay_contract().stores().chain(untestable.map(|(store, _)| store)).any(|store| store.involves(workload))
}

/// Where a container of this pod may write to PVCs.
fn pvc_paths<'a>(pod: &Value, container: &'a Value) -> Vec<&'a str> {
    let is_writable = |pvc: &Value| pvc.is_object() && pvc["readOnly"] != true;
    let is_pvc = |name: &Value| {
        list(pod, "volumes").any(|volume| volume["name"] == *name && is_writable(&volume["persistentVolumeClaim"]))
    };
    let mounts = list(container, "volumeMounts").filter(|mount| mount["readOnly"] != true && is_pvc(&mount["name"]));
    mounts.filter_map(|mount| mount["mountPath"].as_str()).collect()
}

fn add_files(usage: &mut Usage, pvcs: &[&str], files: &[ContainerFile]) {
    for pvc in pvcs {
        *usage.pvcs.entry((*pvc).to_owned()).or_default() |= files.iter().any(|file| file.mount == *pvc);
    }
    for file in
        files.iter().filter(|file| file.is_new && !pvcs.contains(&file.mount.as_str()) && !is_scratch(&file.path))
    {
        let directory = Path::new(&file.path).parent().unwrap_or(Path::new("/"));
        usage.elsewhere.entry(directory.display().to_string()).or_default().insert(file.path.clone());
    }
}

/// Whether the path is a temporary file. A file directly in `/tmp` is temporary, but a subdirectory of `/tmp` may hold
/// real data: Kafka and ZooKeeper keep their data there by default.
fn is_scratch(path: &str) -> bool {
    let (directory, name) = path.rsplit_once('/').unwrap_or(("", path));
    directory.ends_with("/tmp")
        || directory.split('/').any(|part| SCRATCH_DIRECTORIES.contains(&part) || part.starts_with("hsperfdata_"))
        || name.rsplit_once('.').is_some_and(|(_, extension)| SCRATCH_EXTENSIONS.contains(&extension))
}

#[cfg(test)]
mod tests {
    use super::*;
    use gauntlet_findings::Outcome;

    #[test]
    fn an_empty_pvc_is_a_warning_only_if_data_is_written_elsewhere() {
        let journal = ("/", "/data/db/journal", true);
        for (files, expected) in [
            (vec![], None),
            (vec![journal], Some(Outcome::Warning)),
            (vec![journal, ("/claim", "/claim/seed", false)], Some(Outcome::Passed)),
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
            add_files(&mut usage, &["/claim"], &files.iter().map(file).collect::<Vec<_>>());
            add_files(&mut usage, &["/claim"], &[]);
            assert_eq!(
                usage.judge(&Check::new("a", PVC_USED, "p")).map(|result| result.outcome),
                expected,
                "{files:?}"
            );
        }
    }
}
