//! Proposes a contract from manifests, for a person to confirm. The proposal omits the
//! [built-in checks](gauntlet_findings::built_in_check), since every run performs them anyway. Its promises, example
//! limits and network entries are marked `unconfirmed: true`. Such entries are checked and reported, but do not affect
//! the verdict.
//!
//! - [`inventory`], [`pdbs`]: workloads; the quorums that PDBs imply
//! - [`stores`]: the data stores that are recognised in the manifests, and their quorums
//! - [`network`]: NetworkPolicies as rows of a table
//! - [`images`]: the stubs that `--stubs` adds
//! - [`needs`]: objects that the manifests use but do not define; [`generated`]: values for such Secrets
//! - [`definitions`]: definitions for third-party kinds
//! - [`row`]: how an entry is written
//! - [`model`]: what a run tests: the user's contract, completed in memory with entries inferred from the manifests

mod definitions;
mod generated;
mod images;
mod inventory;
mod model;
mod needs;
mod network;
mod pdbs;
mod row;
mod startup_timeout;
mod stores;
mod undecided;

pub use images::add_stubs;
pub use inventory::unlisted_entry;
pub use model::operators::{AbsentOperators, Dependents, OperatorAbsent};
pub use model::{Model, check_names};
pub use network::network_peers;
pub use row::LeftOut;
pub use row::flow;
pub use stores::{add_default_objective, infer_stores, services_of_stores};

use crate::contract::model::LoadRestrictor;
use crate::contract::section::Section;
use gauntlet_manifests::workload::Workload;
use gauntlet_manifests::{Manifest, Manifests};
use row::{Draft, Row, section};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::fmt::Write as _;

/// The names and paths that a proposal is built with.
#[derive(Debug, Clone, Copy)]
pub struct Source<'a> {
    /// The name of the system.
    pub name: &'a str,
    /// The name of the overlay.
    pub overlay: &'a str,
    /// The overlay, relative to the contract.
    pub path: &'a str,
    /// The values files of a Helm chart, relative to the contract.
    pub values: &'a [String],
    /// The path for definitions of third-party kinds, relative to the contract.
    pub definitions: &'a str,
    /// The kustomize load restrictor with which the overlay renders.
    pub restrictor: LoadRestrictor,
}

/// A proposal.
#[derive(Debug, Clone, PartialEq)]
pub struct Proposal {
    /// The text of the contract.
    pub text: String,
    /// Definitions of third-party kinds that the manifests do not define.
    pub definitions: Vec<Value>,
    /// Parts of the manifests that the contract omits, in contract order.
    pub left_out: Vec<LeftOut>,
}

/// The JSON schema of contracts, which a proposal expects in its directory.
pub const SCHEMA_FILE: &str = "system.schema.json";

/// The id of the promise about node drains, which proposed quorums belong to.
const DRAIN: &str = "drain";

/// The number of workloads. Without any, nothing can be proposed.
pub fn workloads(manifests: &[Manifest]) -> usize {
    Manifests::new(manifests).workloads.len()
}

/// Counts the objects of each kind that every run checks even without a contract. A proposal has no entries for these
/// kinds.
pub fn judged_without_contract(manifests: &[Manifest]) -> BTreeMap<&str, usize> {
    const KINDS: [&str; 7] = [
        "GRPCRoute",
        "HTTPRoute",
        "HorizontalPodAutoscaler",
        "Ingress",
        "LimitRange",
        "PodDisruptionBudget",
        "ResourceQuota",
    ];
    let mut counts = BTreeMap::new();
    for manifest in manifests.iter().filter(|manifest| KINDS.contains(&manifest.kind())) {
        *counts.entry(manifest.kind()).or_default() += 1;
    }
    counts
}

/// Proposes the contract that the manifests appear to satisfy.
pub fn propose(source: Source<'_>, manifests: &[Manifest], sections: &[Section]) -> Proposal {
    let manifests = Manifests::new(manifests);
    let stores = stores::propose(&manifests, sections);
    let network = network::propose(&manifests);
    let definitions = definitions::propose(&manifests);
    let quorums: Vec<Row> = stores.quorums.into_iter().chain(pdbs::quorums(&manifests)).collect();
    let drains = quorums.iter().any(Row::is_on);
    let mut promises: Vec<Row> = stores.promises.iter().map(|(id, says)| promise(id, says)).collect();
    if drains {
        promises.push(promise(DRAIN, "Every store keeps its quorum while nodes are drained one after the other"));
    }
    if network.restricts() {
        promises.push(promise("network", "Only the listed connections are allowed, on the listed ports"));
    }

    let mut text = Draft { text: head(source), left_out: vec![] };
    text.push_str("\n");
    match promises.is_empty() {
        true => text.push_str("promises: []\n"),
        false => section(&mut text, "", "promises", "", &promises),
    }
    needs::write(&mut text, &manifests, (!definitions.is_empty()).then_some(source.definitions), stores.secrets);
    text.push_str("\n");
    section(&mut text, "", "workloads", "", &workload_rows(&manifests, network.restricts(), sections));
    section(&mut text, "", "stores", "", &stores.stores);
    section(&mut text, "", "quorums", "", &quorums);
    network.write(&mut text);
    section(&mut text, "", "backups", BACKUPS, &backups(&manifests));
    steady_state(&mut text, &manifests);
    objectives(&mut text, drains, &stores.failover, &stores.consensus);
    let Draft { text, left_out } = text;
    Proposal { text, definitions, left_out }
}

const HEAD: &str = "\
# Proposed from the manifests of `document`. Built-in checks are judged without being listed: that the deployment
# starts, stays ready, restarts and drains. Unconfirmed entries are reported but do not affect the verdict. Check them against
# your documentation, then delete `unconfirmed: true`, or confirm them all with `gauntlet init --accept`.
";
const OBJECTIVES: &str = "
# Manifests do not contain these limits, so they are examples: replace them with what you promise.
objectives:
";
const BACKUPS: &str = "\
Backups found. Each is tested once its restore is described: its store, the files of one run, and the restore steps.";

/// Whether a comment line of a proposal is only advice about unconfirmed entries.
pub fn is_advice(line: &str) -> bool {
    let normalized = |text: &str| text.split_whitespace().filter(|word| *word != "#").collect::<Vec<&str>>().join(" ");
    let line = normalized(line);
    // A shorter line may be the user's own text.
    let is_sentence = line.split(' ').count() > 2;
    is_sentence && [HEAD, OBJECTIVES].iter().any(|advice| normalized(advice).contains(&line))
}

fn head(source: Source<'_>) -> String {
    let mut overlay = json!({source.overlay: {"path": source.path, "default": true}});
    if !source.values.is_empty() {
        overlay[source.overlay]["values"] = source.values.into();
    }
    if source.restrictor == LoadRestrictor::Off {
        overlay[source.overlay]["loadRestrictor"] = source.restrictor.as_str().into();
    }
    let name = flow(&source.name.into());
    let path = flow(&source.path.into());
    let schema = format!("# yaml-language-server: $schema={SCHEMA_FILE}");
    format!("{schema}\n{HEAD}name: {name}\ntitle: {name}\ndocument: {path}\noverlays: {}\n", flow(&overlay))
}

fn promise(id: &str, says: &str) -> Row {
    Row::new("").with("id", id).with("says", says).with("unconfirmed", true)
}

/// The workload entries. An entry lists ports only if they are needed: by the clients of a store, or by the network
/// table.
fn workload_rows<'a>(manifests: &Manifests<'a>, has_network: bool, sections: &[Section]) -> Vec<Row> {
    let row = |workload: &Workload<'a>| inventory::row(workload, manifests, has_network, sections);
    let usable = manifests.workloads.iter().map(row);
    let others = manifests.unusable.iter().map(|(workload, why)| row(workload).off(why.clone()));
    usable.chain(others).collect()
}

/// Keywords that identify backups, in job names or in their commands.
const BACKUP_NAMES: [&str; 3] = ["backup", "snapshot", "dump"];
const BACKUP_COMMANDS: [&str; 6] = ["pg_dump", "pg_basebackup", "mysqldump", "mongodump", "--rdb", "snapshot save"];

/// Backup entries, all commented out: a backup proves nothing without a restore procedure, which cannot be inferred.
fn backups(manifests: &Manifests<'_>) -> Vec<Row> {
    let is_backup = |workload: &&Workload<'_>| {
        let commands = workload.commands();
        workload.kind == "CronJob"
            && (BACKUP_NAMES.iter().any(|word| workload.name.contains(word))
                || BACKUP_COMMANDS.iter().any(|word| commands.contains(word)))
    };
    let row = |workload: &Workload<'_>| {
        let pvc = workload.needs().into_iter().find(|needed| needed.kind == "PersistentVolumeClaim");
        Row::new(workload.manifest.origin())
            .with("name", workload.name)
            .with("store", "STORE")
            .with("workload", workload.name)
            .with("schedule", workload.manifest.object["spec"]["schedule"].clone())
            .with("pvc", pvc.map_or("PVC", |needed| needed.name))
            .with("files", "FILES-{time}")
            .with("restore", json!([]))
            .off("the store, the files and the restore steps are not known")
    };
    manifests.workloads.iter().filter(is_backup).map(row).collect()
}

fn steady_state(text: &mut Draft, manifests: &Manifests<'_>) {
    let jobs: Vec<&str> = manifests.workloads.iter().filter(|w| w.kind == "Job").map(|w| w.name).collect();
    if !jobs.is_empty() {
        let _ = writeln!(text, "\nsteadyState: {}", flow(&json!({"completedJobs": jobs})));
    }
}

fn objectives(text: &mut Draft, drains: bool, failover: &[Row], consensus: &[Row]) {
    if drains || !failover.is_empty() || !consensus.is_empty() {
        text.push_str(OBJECTIVES);
    }
    if drains {
        text.push_str(
            "  drain: {within: 5m, unavailableAtMost: [], plainLossPercent: 1, promise: drain, unconfirmed: true}\n",
        );
    }
    section(text, "  ", "failover", "", failover);
    section(text, "  ", "consensus", "", consensus);
}

#[cfg(test)]
mod tests;
