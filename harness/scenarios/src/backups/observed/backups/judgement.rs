//! Restores the files that the Jobs have left. This shows which CronJobs are backups, and whether those backups contain
//! the test data.

use super::Observed;
use crate::backups::comparison::{DATA_RESTORED, Restored, is_restored};
use crate::backups::observed::no_backup::{self, BACKUP_NOT_EMPTY, FilesWritten, Left, Ruling};
use crate::backups::observed::pairing::{Copies, Origin};
use crate::backups::observed::restores::{self, Restore};
use crate::backups::observed::source::Source;
use crate::backups::observed::trial::Trial;
use crate::backups::observed::{databases, files};
use crate::backups::procedure::{Backups, Round};
use crate::backups::take::{BACKUP_JOB, BACKUP_NOT_SUSPENDED, Target};
use gauntlet_checks::input::Read;
use gauntlet_findings::{Finding, findings, words};
use gauntlet_manifests::{Manifest, Manifests, list};
use gauntlet_model::Capability;
use gauntlet_model::contract::store::Store;
use gauntlet_recording::Subject;
use gauntlet_recording::inventory::backed_up::OtherBackup;
use gauntlet_recording::inventory::{Kind, Retention, summary};
use gauntlet_stores::driver::restore::{Contents, NotRestored};
use std::collections::{BTreeMap, BTreeSet};

findings! {
    DumpSucceeded { cron_job: String } = "dump-succeeded" => format!("a job of {cron_job} succeeded without a fault");
    CronJobSuspended { cron_job: String } = "cron-job-suspended" => format!("the CronJob {cron_job} is suspended")
        => "{finding}";
    DumpedStoreUnusable { why: String } = "dumped-store-unusable"
        => format!("its store cannot be read, so there is nothing to compare with: {why}");
    DumpDamaged { path: String, why: String } = "dump-damaged" => format!("{path} is damaged: {why}");
    DumpNotRestored { path: String, why: String } = "dump-not-restored"
        => format!("{path} cannot be restored into an empty server: {why}");
    DumpOfNothing = "dump-of-nothing" => "its dumps have none of the data that the store held when the Jobs began";
    DumpOfOtherDatabase { saved: Vec<String>, used: Vec<String> } = "dump-of-other-database" => format!(
        "the backup has the database {}, but the application uses {}",
        words::list(saved),
        words::list(used)
    );
    DumpOfOtherStore { cron_job: String, saved: Vec<String>, store: String } = "dump-of-other-store"
        => format!("{cron_job} leaves a backup of {}, and no CronJob leaves one of {store}", words::list(saved))
        => "{finding}";
    NoBackupOfStore { amount: String } = "no-backup-of-store" => format!("no CronJob backs up its data ({amount})");
    DumpOfUnseenData = "dump-of-unseen-data"
        => "its dump contains data that Gauntlet's credentials cannot read in any store";
    DumpDiffers { store: String } = "dump-differs"
        => format!("the first backup of {store} was complete, but the second was not: the second may be an old copy");
    AgeUnknown = "age-unknown"
        => "the backup contains none of Gauntlet's test data, so an old copy of it would pass too";
}

/// What the restores of one round have shown about one CronJob.
#[derive(Default)]
struct Evidence {
    /// The stores that the CronJob has backed up.
    saves: BTreeSet<String>,
    /// The path of each dump, with the reason why it could not be restored. `None` if it was restored.
    dumps: BTreeMap<String, Option<NotRestored>>,
    /// Whether a dump contains data that Gauntlet cannot see in any store with its credentials.
    has_unseen_data: bool,
}

impl<'a> Observed<'a> {
    /// Restores the dumps of all Jobs, records a result for each CronJob, and compares the test data of each store.
    pub(super) async fn restore_all(&mut self, round: Round) -> Vec<Restored<'a>> {
        let mut evidence: Vec<Evidence> = self.trials.iter().map(|_| Evidence::default()).collect();
        let mut copies = Vec::new();
        for index in 0..self.sources.len() {
            copies.push(self.restore_for(index, round, &mut evidence).await);
        }
        for (trial, evidence) in self.trials.iter_mut().zip(&evidence) {
            trial.saves.extend(evidence.saves.iter().cloned());
        }
        // Collects the stores that may have another backup among the files that Gauntlet could not read.
        let mut undecided = BTreeSet::new();
        for (trial, evidence) in self.trials.iter().zip(&evidence) {
            if trial.last_success.is_some() && (round == Round::First || !trial.saves.is_empty()) {
                undecided.extend(self.judge_trial(trial, evidence, round));
            }
        }
        if round == Round::First {
            self.judge_suspended();
            self.judge_unsaved_stores();
        }
        let compared = copies.into_iter().enumerate().filter_map(|(index, copies)| {
            let has_undecided = undecided.contains(self.sources[index].name());
            self.compare(index, &copies?, has_undecided, round)
        });
        compared.collect()
    }

    /// Restores the dumps that may come from the store `self.sources[index]`. Returns `None` if there is nothing to
    /// compare them with.
    async fn restore_for(&self, index: usize, round: Round, evidence: &mut [Evidence]) -> Option<Copies> {
        let source = &self.sources[index];
        let store_backups = self.backups_of(source.members.store);
        if round == Round::Second && (store_backups.is_empty() || store_backups.iter().any(|trial| trial.is_stale)) {
            return None;
        }
        if let Err(why) = &self.before[index]
            && round == Round::Second
        {
            self.ctx.cannot_test(Subject::store(source.name()), DumpedStoreUnusable { why: why.to_string() });
        }
        let before = self.before[index].as_ref().ok()?;
        let is_other_of_same_kind =
            |other: &usize| *other != index && self.sources[*other].protocol() == source.protocol();
        let others: Vec<&Contents> = (0..self.sources.len())
            .filter(is_other_of_same_kind)
            .filter_map(|other| self.before[other].as_ref().ok())
            .collect();
        let mut copies = Copies::default();
        let restores = restores::all(source, &self.trials, &before.inventory.extensions).await;
        for Restore { trial, dump, contents } in restores {
            let origin = contents.as_ref().ok().map(|contents| copies.add(contents, before, &others));
            // An empty dump has no data that identifies its store. Attribute it to this store if there is no other
            // store of its kind, or if the Job calls this store.
            let may_be_from_store = others.is_empty() || self.trials[trial].candidate.calls(source.members.store);
            let evidence = &mut evidence[trial];
            if origin == Some(Origin::ThisStore) || (origin == Some(Origin::Empty) && may_be_from_store) {
                evidence.saves.insert(source.name().to_owned());
            }
            evidence.has_unseen_data |= origin == Some(Origin::Unseen);
            // Each dump is restored once for every store of its kind. Keep its error only if all of these restores
            // fail.
            let error = evidence.dumps.entry(dump.path).or_insert(contents.clone().err());
            *error = error.take().filter(|_| contents.is_err());
        }
        Some(copies)
    }

    /// Records the results for the files that a Job has left. If Gauntlet could not read or restore all of the Job's
    /// output, returns the stores that this output may be a backup of.
    fn judge_trial(&self, trial: &Trial<'_>, evidence: &Evidence, round: Round) -> Vec<String> {
        let ctx = self.ctx;
        let stores: Vec<String> = trial.candidate.stores().iter().map(|store| store.name.value.clone()).collect();
        let archive_errors = trial.unpacked.refused.iter().filter(|_| !stores.is_empty() || !trial.saves.is_empty());
        let restore_errors = evidence.dumps.iter().filter_map(|(path, error)| Some((path, error.as_ref()?)));
        let mut left = None;
        for (path, error) in restore_errors.chain(archive_errors.map(|(path, error)| (path, error))) {
            let path = path.clone();
            match error.clone() {
                NotRestored::Damaged(why) => {
                    ctx.check_step(&trial.check(DATA_RESTORED), Err(DumpDamaged { path, why }.into()));
                    return vec![];
                }
                NotRestored::NeedsDefinitions(why) => left = left.or(Some(Left::Rows(why))),
                NotRestored::Unknown(why) => left = Some(Left::Unreadable(DumpNotRestored { path, why }.into())),
            }
        }
        let left = left.unwrap_or_else(|| self.left_by(trial, evidence));
        let may_have_more = match &left {
            Left::Unreadable(_) => true,
            Left::Unrecognised(_) | Left::NothingVisible => {
                trial.saves.is_empty() && trial.candidate.is_named_like_backup
            }
            Left::Nothing(_) | Left::Rows(_) => false,
        };
        if trial.saves.is_empty() {
            self.judge_without_backup(trial, left);
        } else if let Left::Unreadable(why) = left {
            trial.cannot_test(with_contract_lines(trial, why));
        } else if round == Round::First {
            let files = trial.written.as_ref().map(files::named).unwrap_or_default();
            ctx.record(trial.check(BACKUP_JOB).passed(DumpSucceeded { cron_job: trial.name() }));
            ctx.record(trial.check(BACKUP_NOT_EMPTY).passed(FilesWritten { cron_job: trial.name(), files }));
        }
        if may_have_more { [stores, Vec::from_iter(trial.saves.clone())].concat() } else { vec![] }
    }

    /// Classifies the files of a Job whose dumps, if it has any, were all restored.
    fn left_by(&self, trial: &Trial<'_>, evidence: &Evidence) -> Left {
        let names = match &trial.written {
            Ok(written) => files::named(written),
            Err(why) => return Left::Unreadable(why.clone()),
        };
        let is_isolated = self.ctx.cluster().capabilities().contains(&Capability::DivertHosts);
        let can_see_all_output =
            trial.bucket.can_read_all_uploads() || (is_isolated && !trial.candidate.calls_others());
        let unreadable = trial.candidate.stores().into_iter().find_map(|store| self.why_unreadable(store));
        match (files::have_content(&trial.unpacked.files), unreadable.filter(|_| trial.saves.is_empty())) {
            (true, Some(why)) => Left::Unreadable(DumpedStoreUnusable { why }.into()),
            (true, None) if evidence.has_unseen_data && trial.saves.is_empty() => {
                Left::Unreadable(DumpOfUnseenData.into())
            }
            (true, None) => Left::Unrecognised(names),
            (false, _) if can_see_all_output => Left::Nothing(names),
            (false, _) => Left::NothingVisible,
        }
    }

    fn why_unreadable(&self, store: &Store) -> Option<String> {
        match self.sources.iter().position(|source| source.name() == store.name.value) {
            Some(index) => self.before[index].as_ref().err().map(ToString::to_string),
            None => Some(format!("Gauntlet's client cannot use {}", store.name.value)),
        }
    }

    fn judge_without_backup(&self, trial: &Trial<'_>, left: Left) {
        let may_be_only_backup = trial.candidate.stores().iter().any(|store| !self.has_backup(store));
        match no_backup::ruling(&trial.name(), trial.candidate.is_named_like_backup, may_be_only_backup, left) {
            Ruling::Remark(line) => self.ctx.remark(line),
            Ruling::Inconclusive(why) => trial.cannot_test(with_contract_lines(trial, why)),
            Ruling::Failed(why) => drop(self.ctx.check_step(&trial.check(BACKUP_NOT_EMPTY), Err(why))),
        }
    }

    /// Reports the stores that have no backup. Does nothing if no CronJob was found to back up any store.
    fn judge_unsaved_stores(&self) {
        for (source, before) in self.sources.iter().zip(&self.before) {
            let store = source.members.store;
            if self.backups().is_empty() || self.has_backup(store) || store.is_cache() {
                continue;
            }
            let check = self.check(store, BACKUP_NOT_EMPTY);
            let finding = |trial: &Trial<'_>| DumpOfOtherStore {
                cron_job: trial.name(),
                saved: Vec::from_iter(trial.saves.clone()),
                store: source.name().to_owned(),
            };
            let items = before.as_ref().map(|before| before.inventory.items.clone()).unwrap_or_default();
            if let Some(trial) = self.backups().into_iter().find(|trial| trial.is_meant_only_for(store)) {
                self.ctx.check_step(&check, Err(finding(trial).into()));
            } else if let Some(trial) = self.backups().into_iter().find(|trial| trial.candidate.calls(store)) {
                // The Job calls this store but left no dump of it, so its script may have ignored a failed dump.
                self.ctx.record(check.warning(finding(trial)));
            } else if items.iter().any(|item| item.retention != Retention::Cache && item.size > 0) {
                self.ctx.record_gap(Subject::store(source.name()), NoBackupOfStore { amount: summary(&items) }.into());
            }
        }
    }

    /// Reports the suspended CronJobs that may be the only backup of a store.
    fn judge_suspended(&self) {
        for candidate in &self.suspended {
            let Some(store) = candidate.stores().into_iter().find(|store| !self.has_backup(store)) else { continue };
            let cron_job = candidate.name().to_owned();
            self.ctx.record(
                self.check(store, BACKUP_NOT_SUSPENDED).warning(CronJobSuspended { cron_job: cron_job.clone() }),
            );
            self.ctx.cannot_test(Subject::workload(&cron_job), CronJobSuspended { cron_job });
        }
    }

    fn has_backup(&self, store: &Store) -> bool {
        self.has_documented_backup(store) || !self.backups_of(store).is_empty()
    }

    fn has_documented_backup(&self, store: &Store) -> bool {
        Target::all(self.ctx.overlay_contract()).any(|target| target.store.name.value == store.name.value)
    }

    /// Compares the test data in the restored `copies` with that of the store `self.sources[index]`. Returns `None` if
    /// no Job backs up this store, or if the comparison is not possible.
    fn compare(&self, index: usize, copies: &Copies, has_undecided: bool, round: Round) -> Option<Restored<'a>> {
        let source = &self.sources[index];
        let store = source.members.store;
        self.backups_of(store).first()?;
        let check = self.check(store, DATA_RESTORED);
        let (before, after) = match (&self.before[index], &self.after[index]) {
            (Ok(before), Ok(after)) => (before, after),
            (Err(why), _) | (_, Err(why)) => {
                self.ctx.cannot_test(Subject::store(source.name()), DumpedStoreUnusable { why: why.to_string() });
                return None;
            }
        };
        let other_backup = match has_undecided {
            _ if self.has_documented_backup(store) => OtherBackup::Documented,
            true => OtherBackup::Unreadable,
            false => OtherBackup::None,
        };
        let has_test_data = match (self.omission(source, before, copies), copies.dataset(before, after)) {
            (Some(omission), _) if other_backup == OtherBackup::None => self.ctx.check_step(&check, Err(omission)),
            (Some(omission), _) if other_backup == OtherBackup::Unreadable => {
                self.ctx.cannot_test(Subject::store(source.name()), omission);
                return None;
            }
            (_, Some(compared)) => is_restored(self.ctx, check.clone(), Read::Compared(compared)),
            (_, None) if round == Round::First => true,
            (_, None) => {
                self.ctx.record(check.skipped(AgeUnknown));
                true
            }
        };
        if !has_test_data && round == Round::Second {
            self.ctx.remark(DumpDiffers { store: source.name().to_owned() });
        }
        Some(Restored { store, check, inventory: Ok(copies.inventory()), other_backup, has_test_data })
    }

    /// Detects a backup that saved no database at all, or only databases that the application does not use. The second
    /// case is checked only if the store has no application data yet. If it has data, the comparison of inventories
    /// finds a missing database.
    fn omission(&self, source: &Source<'_>, before: &Contents, copies: &Copies) -> Option<Finding> {
        let saved = copies.names();
        if saved.is_empty() {
            return Some(DumpOfNothing.into());
        }
        let is_empty = before.inventory.items.iter().all(|item| item.kind == Kind::Database);
        let known = source.restores.databases().filter(|_| is_empty)?;
        let rendered = Manifest::rendered(self.ctx.deployed_objects());
        let named = databases::named(&Manifests::new(&rendered), source.members.store);
        let used = databases::used(&Vec::from_iter(before.datasets.keys()), known, &named);
        (!used.iter().any(|database| copies.has(database))).then(|| DumpOfOtherDatabase { saved, used }.into())
    }
}

/// Adds a hint to the finding. The hint shows the lines with which the user can describe the restore in the contract.
fn with_contract_lines(trial: &Trial<'_>, why: Finding) -> Finding {
    let name = trial.name();
    let mut volumes = list(&trial.candidate.pod, "volumes");
    let pvc = volumes.find_map(|volume| volume["persistentVolumeClaim"]["claimName"].as_str()).unwrap_or("PVC");
    let lines = [
        "say in a contract how it is restored from a PVC; `gauntlet init` writes the rest:".to_owned(),
        "backups:".to_owned(),
        format!("  - name: {name}"),
        format!("    store: {}", trial.candidate.stores().first().map_or("STORE", |store| store.name.as_str())),
        format!("    workload: {name}"),
        format!("    schedule: {:?}", trial.schedule()),
        format!("    pvc: {pvc}"),
        "    files: NAME-{time}.EXTENSION".to_owned(),
        "    restore: [{run-job: {from: RESTORING-CRONJOB, env: {BACKUP: '{time}'}}}]".to_owned(),
    ];
    why.hint(&lines.join("\n    "))
}
