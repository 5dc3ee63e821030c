//! What the manifests say of a CronJob. It decides whether the CronJob is run, and never what it has produced.

use super::script::Script;
use super::volumes;
use gauntlet_cluster::{images, jobs};
use gauntlet_core::contract::store::Store;
use gauntlet_core::contract::workload::WorkloadEntry;
use gauntlet_core::manifests::image::without_tag;
use gauntlet_core::manifests::workload::Workload;
use gauntlet_core::manifests::{Manifest, Manifests, list};
use gauntlet_core::{Subject, findings, words};
use gauntlet_engine::ScenarioContext;
use gauntlet_engine::confirmed::Unusable;
use gauntlet_stores::driver::{self, Members};

findings! {
    pub NoDump { cron_job: String } = "no-dump"
        => format!("nothing shows that the CronJob {cron_job} dumps one of the deployment's stores");
}

/// Programs with which a job may send its dump elsewhere.
const UPLOADS: &[&str] = &[
    "aws",
    "az",
    "azcopy",
    "b2",
    "borg",
    "curl",
    "gcloud",
    "git",
    "gsutil",
    "kopia",
    "kubectl",
    "lftp",
    "mc",
    "pg_restore",
    "python",
    "python3",
    "rclone",
    "restic",
    "rsync",
    "s3cmd",
    "s5cmd",
    "scp",
    "sftp",
    "ssh",
    "wget",
];

/// Why a CronJob may be a backup.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Evidence {
    /// It runs the dump program of a store.
    Program,
    /// It or its image is named like one.
    Name,
    /// It names a store and has a claim. Only a dump makes it a backup.
    Access,
}

pub struct Candidate<'a> {
    pub workload: &'a WorkloadEntry,
    pub evidence: Evidence,
    /// The stores that it may save, also those that clients cannot use.
    pub stores: Vec<&'a Store>,
    /// Whether it names a Service of each of them, or may copy the files of its claim.
    pub names_stores: bool,
    /// The other CronJobs that dump one of them, each with that store. They may save what this one leaves out.
    pub siblings: Vec<(String, &'a Store)>,
    /// Whether it asks for tables without their rows, or has a script that cannot be read.
    pub may_omit_rows: bool,
    pub may_upload: bool,
    pub is_suspended: bool,
    pub is_stand_in: bool,
    pub calls_stand_in: bool,
}

pub fn is_named_backup(name: &str) -> bool {
    name.contains("backup") && !name.contains("restore")
}

impl<'a> Candidate<'a> {
    /// `None` if nothing suggests a backup.
    pub fn new(ctx: &'a ScenarioContext, workload: &'a WorkloadEntry) -> Option<Self> {
        let rendered = Manifest::rendered(ctx.deployed_objects());
        let manifests = Manifests::new(&rendered);
        let all = manifests.workloads.iter().chain(manifests.unusable.iter().map(|(it, _)| it));
        let is_own = |it: &&Workload<'_>| it.name == workload.name.value && it.namespace == workload.namespace.value;
        let (own, others): (Vec<_>, Vec<_>) = all.filter(|it| it.kind == "CronJob").partition(is_own);
        let mut candidate = Self::from_job(ctx, workload, &manifests, own.first()?)?;
        for job in others {
            let other = Self::from_job(ctx, workload, &manifests, &job);
            let Some(other) = other.filter(|it| it.evidence == Evidence::Program && !it.is_suspended) else { continue };
            let shared =
                other.stores.into_iter().filter(|store| candidate.stores.iter().any(|it| it.name == store.name));
            candidate.siblings.extend(shared.map(|store| (job.name.to_owned(), store)));
        }
        Some(candidate)
    }

    fn from_job<'m>(
        ctx: &'a ScenarioContext,
        workload: &'a WorkloadEntry,
        manifests: &Manifests<'m>,
        job: &Workload<'m>,
    ) -> Option<Self> {
        let script = Script::from_job(manifests, job);
        let is_called = |it: &Workload<'m>| manifests.services(it).any(|service| script.mentions(service.name()));
        let servers = |store: &'a Store| manifests.workloads.iter().filter(move |it| store.runs_in(it.name));
        let untestable = ctx.unusable_stores().iter().filter(|(_, why)| matches!(why, Unusable::Untestable(_)));
        let mut stores: Vec<&Store> = ctx.deployment().stores().chain(untestable.map(|(store, _)| store)).collect();
        let runs_dump = narrow(&mut stores, |it| script.runs_any(driver::for_store(it).dump_commands()));
        let names_stores = narrow(&mut stores, |it| servers(it).any(is_called) || copies_files(ctx, job, &script, it));
        let of_servers = stores.iter().flat_map(|it| servers(it)).flat_map(|it| images::names(&it.manifest.object));
        let of_servers: Vec<&str> = of_servers.map(without_tag).collect();
        let has_other_image = images::names(&job.manifest.object).any(|it| !of_servers.contains(&without_tag(it)));
        let replaced = &ctx.deployment().contract.images;
        let is_stand_in = |it: &Workload<'m>| it.all_containers().any(|it| images::is_substitute(it, replaced));
        let is_saved = |it: &Workload<'m>| runs_dump && stores.iter().any(|store| store.runs_in(it.name));
        Some(Self {
            workload,
            evidence: evidence(job, runs_dump, names_stores)?,
            names_stores,
            siblings: Vec::new(),
            may_omit_rows: !runs_dump || stores.iter().any(|store| omits_rows(&script, store)),
            may_upload: has_other_image || script.runs_any(UPLOADS),
            is_suspended: jobs::is_suspended_by_author(&job.manifest.object),
            is_stand_in: is_stand_in(job),
            calls_stand_in: manifests.workloads.iter().any(|it| is_stand_in(it) && is_called(it) && !is_saved(it)),
            stores,
        })
    }

    pub fn siblings_for(&self, store: &str) -> Vec<String> {
        self.siblings.iter().filter(|(_, it)| it.name.value == store).map(|(name, _)| name.clone()).collect()
    }

    /// Whether it is a backup of a store even if no dump is recognised.
    pub fn is_of_store(&self) -> bool {
        self.evidence == Evidence::Program || (self.evidence == Evidence::Name && self.names_stores)
    }

    /// The names of its stores in words, or else its own.
    pub fn saves(&self) -> String {
        let stores: Vec<String> = self.stores.iter().map(|it| it.name.value.clone()).collect();
        if self.is_of_store() || self.names_stores { words::list(&stores) } else { self.workload.name.value.clone() }
    }

    pub fn subject(&self) -> Subject {
        Subject::store(self.saves())
    }
}

fn omits_rows(script: &Script, store: &Store) -> bool {
    let driver = driver::for_store(store);
    let options = driver.restores().map_or(&[][..], |it| it.row_options());
    options.iter().any(|option| script.passes(driver.dump_commands(), option))
}

/// Whether the job has a claim of the store, and another place for what it reads there.
fn copies_files(ctx: &ScenarioContext, job: &Workload<'_>, script: &Script, store: &Store) -> bool {
    let members = Members::new(ctx, store).ok().filter(|members| members.namespace() == job.namespace);
    let claims = list(job.spec(), "volumes").filter(|it| it["persistentVolumeClaim"].is_object());
    let (of_store, others): (Vec<_>, Vec<_>) =
        claims.partition(|volume| members.is_some_and(|it| volumes::is_mounted_by(&it, volume)));
    !of_store.is_empty() && (!others.is_empty() || script.runs_any(UPLOADS))
}

/// Keeps the stores that fit, if any does. Returns whether one does.
fn narrow<'a>(stores: &mut Vec<&'a Store>, fits: impl Fn(&'a Store) -> bool) -> bool {
    let is_any = stores.iter().any(|it| fits(it));
    stores.retain(|it| !is_any || fits(it));
    is_any
}

fn evidence(job: &Workload<'_>, runs_dump: bool, names_stores: bool) -> Option<Evidence> {
    let has_claim = list(job.spec(), "volumes").any(|it| it["persistentVolumeClaim"].is_object());
    if job.name.contains("restore") {
        None
    } else if runs_dump {
        Some(Evidence::Program)
    } else if images::names(&job.manifest.object).chain([job.name]).any(is_named_backup) {
        Some(Evidence::Name)
    } else {
        (names_stores && has_claim).then_some(Evidence::Access)
    }
}
